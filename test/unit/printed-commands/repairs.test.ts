import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { exitReasonFinding } from '../../../lib/inspection/rules/group-state';
import { accessFindings } from '../../../lib/inspection/rules/storage';
import { nodeFinding } from '../../../lib/inspection/rules/takeover-obstacles';
import { parseReason, reasonWithIndex } from '../../../lib/ocf/problem-list';
import { notReportingFinding } from '../../../lib/readiness/verdict';
import { policyDenialCause } from '../../../lib/resources/services/xcatd/policy';
import { checked, goodFacts, passiveFacts } from '../commands/check/samples';
import { printedCommands } from '../printed';
import { sourceTree } from '../support';
import { Hosts } from './hosts';

// Printed commands that cannot lose data, and so have no row in table.ts. The chmod of files-unreadable is in services/boot-access.

/** Pastes the finding's only command. Returns the words that systemctl or journalctl receives. */
function systemdCall(t: Test, finding): string[] {
  const hosts = new Hosts(t);
  for (const name of ['systemctl', 'journalctl']) hosts.standIn(name, `printf '%s\\n' ${name} "$@"`);
  const [command, ...others] = printedCommands(finding);
  const { status, output } = hosts.paste('mn2', command);
  t.strictSame([status, others], [0, []], 'there is one command, and it succeeds', { output });
  return output.trimEnd().split('\n');
}

test('the command for a service without a process shows the journal of its unit', async (t) => {
  for (const [message, unit] of [
    ['goconserver has no process', 'goconserver'],
    ['http: unit apache2 has no process', 'apache2'],
    ['dhcpd: unit dhcpd@br\\x2d0 has no process', 'dhcpd@br\\x2d0'],
  ]) {
    const published = parseReason(reasonWithIndex([{ id: 'service-degraded', message, details: { unit } }]));
    const finding = exitReasonFinding(published.reason, 'mn2', published);
    t.strictSame(systemdCall(t, finding), ['journalctl', '-u', unit]);
  }
});

test('the command for a node that is offline starts Pacemaker', async (t) => {
  t.strictSame(systemdCall(t, nodeFinding('mn2', { online: false })), ['systemctl', 'start', 'pacemaker']);
});

test("the command for services on the passive node does not stop the active node's", async (t) => {
  const units = { known: [{ unit: 'xcatd', enabled: false, running: true }] };
  const finding = checked(await passiveFacts({ units })).find(({ id }) => id === 'services-running');
  t.strictSame(systemdCall(t, finding), ['systemctl', 'stop', 'xcatd']);
  const refusal = { status: 1, output: 'not done: this is for the passive node\n' };
  const hosts = new Hosts(t);
  t.strictSame(hosts.paste('mn1', printedCommands(finding)[0]), refusal);
  hosts.standIn('xcatha-failover', 'exit 2');
  t.strictSame(hosts.paste('mn2', printedCommands(finding)[0]), refusal, 'nor those of a host after a removal');
});

test('on a node that is not set up, that command says so, and stops the services without an error', async (t) => {
  const units = { known: [{ unit: 'xcatd', enabled: false, running: true }] };
  const facts = { ...(await passiveFacts({ units })), role: 'plain' };
  const [command] = printedCommands(checked(facts).find(({ id }) => id === 'services-running'));
  const hosts = new Hosts(t);
  t.strictSame(hosts.paste('mn2', command), {
    status: 1,
    output: 'not done: this is for the node that is not set up\n',
  });
  hosts.standIn('xcatha-failover', 'echo this node is not set up >&2; exit 2');
  hosts.standIn('systemctl', 'echo "$@"');
  t.strictSame(hosts.paste('mn2', command), { status: 0, output: 'stop xcatd\n' });
});

test('the commands for a wrong host name rename a node only while it keeps its role', async (t) => {
  for (const [facts, host, other, wrong, right] of [
    [await goodFacts(), 'mn1', 'mn2', 'mn1', 'xcatmn'],
    [await passiveFacts(), 'mn2', 'mn1', 'xcatmn', 'mn2'],
  ] as const) {
    const names = { known: { ...facts.names.known, hostname: wrong } };
    const [command] = printedCommands(checked({ ...facts, names }).find(({ id }) => id === 'hostname'));
    const hosts = new Hosts(t);
    hosts.standIn('hostname', 'echo "$@"');
    hosts.write({ [`${host}/etc/hostname`]: `${host}\n` });
    t.strictSame(hosts.paste(host, command), { status: 0, output: `${right}\n` });
    const refusal = { status: 1, output: `not done: this is for the ${facts.role} node\n` };
    t.strictSame(hosts.paste(other, command), refusal, 'on the other host');
    hosts.activate('mn2');
    t.strictSame(hosts.paste(host, command), refusal, 'after a takeover');
  }
});

test('the commands for the mode of the shared directory correct it, whatever its name', async (t) => {
  const directory = join(t.testdir({ "xCAT's data": {} }), "xCAT's data");
  chmodSync(directory, 0o776);
  for (const command of accessFindings(directory, { writable: true, mode: 0o776 }).flatMap(printedCommands))
    execFileSync('sh', ['-c', command]);
  t.equal(statSync(directory).mode & 0o777, 0o755);
});

test('the commands for a missing verdict start or show units that are shipped', async (t) => {
  const start = systemdCall(t, notReportingFinding('mn2', false));
  t.strictSame(start, ['systemctl', 'start', 'xcatha-compare.timer']);
  for (const finding of [notReportingFinding('mn2', true), notReportingFinding('mn2', undefined, 3600)]) {
    const [program, verb, ...units] = systemdCall(t, finding);
    t.strictSame([program, verb, ...units], ['systemctl', 'status', 'xcatha-compare.timer', 'xcatha-compare']);
    for (const unit of units)
      t.ok(existsSync(join(sourceTree, 'packaging/units', unit.replace(/^[^.]+$/, '$&.service'))), unit);
  }
});

/** The stand-in for xCAT on a database of its own: its chtab, and its judgement of the policy table. It runs only in Bun. */
function xcatDouble(t: Test) {
  const from = (file: string) => JSON.stringify(join(sourceTree, 'test/xcat-double', file));
  const top = t.testdir({
    tables: {},
    chtab: `#!/bin/sh\nexec "$BUN" "$TOP/chtab.ts" "$@"\n`,
    'chtab.ts': `import { changeTable } from ${from('commands/chtab')};
      process.exitCode = await changeTable(process.argv.slice(2));`,
    'policy.ts': `import { openDatabase } from ${from('database/database')};
      import { isAllowed } from ${from('protocol/policy')};
      const database = openDatabase();
      if (process.argv[2]) await database.replace('policy', JSON.parse(process.argv[2]));
      const admitted = [];
      for (const name of ['root', 'alice', 'bob'])
        if (await isAllowed(database, { name, host: 'localhost' }, 'tabdump')) admitted.push(name);
      console.log(JSON.stringify({ admitted, rows: await database.rows('policy') }));`,
  });
  chmodSync(join(top, 'chtab'), 0o755);
  const bun = join(sourceTree, 'node_modules/.bin/bun');
  const env = { PATH: top, HOME: top, TOP: top, BUN: bun, XCATCFG: `SQLite:${top}/tables` };
  const run = (program: string, ...args: string[]) => execFileSync(program, args, { env, cwd: top, encoding: 'utf8' });
  return {
    paste: (command: string) => run('/bin/sh', '-c', command),
    /** Who may run tabdump, and the table. Given rows replace it first. */
    policy: (rows?: object[]) => JSON.parse(run(bun, 'policy.ts', ...(rows ? [JSON.stringify(rows)] : []))),
  };
}

const root = { priority: '2', name: 'root', rule: 'allow' };
const alice = { priority: '-5', name: 'alice', rule: 'allow' };

for (const [fault, rows, others] of [
  ["root's own rule denies", [{ ...root, rule: 'deny' }], []],
  ['an earlier rule denies everybody', [{ priority: '1', name: '*', rule: 'deny' }, root], []],
  ['rule 0 denies everybody', [{ priority: '0', rule: 'deny' }, root], []],
  ['a rule denies all but one user', [alice, { priority: '1', rule: 'deny' }, root], ['alice']],
  ['root has no rule', [{ ...alice, priority: '1' }], ['alice']],
] as const) {
  test(`if ${fault}, the command of policy-denies admits root, and nobody else`, async (t) => {
    const { paste, policy } = xcatDouble(t);
    const before = policy([...rows]);
    t.strictSame(before.admitted, others);
    const [command] = printedCommands(exitReasonFinding(`[policy-denies] ${policyDenialCause(before.rows)}`, 'mn1'));
    t.equal(paste(command), '');
    const after = policy();
    t.strictSame(after.admitted, ['root', ...others]);
    t.equal(policyDenialCause(after.rows), undefined, 'the monitor agrees');
    paste(command);
    t.strictSame(policy(), after, 'a second time changes nothing');
  });
}
