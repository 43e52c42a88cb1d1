import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Command } from 'commander';
import { type Test, test } from 'tap';
import { emptyLog } from '../../lib/cluster/state/log';
import * as inspect from '../../lib/commands/check/inspect';
import * as statusQueries from '../../lib/commands/check/status/facts';
import * as terminal from '../../lib/commands/cli/terminal';
import { errorLine } from '../../lib/host/programs/error-line';
import { openLog } from '../../lib/ocf/log';
import * as secrets from '../../lib/ocf/secrets';
import { parseTable } from '../../lib/xcat/client';
import { goodFacts } from './commands/check/samples';
import { unwrapped } from './printed';
import { sourceTree } from './support';

// Rule 13 of the design, for each way by which a text leaves the program.

const lib = '../../lib';
const key = 'cVh3N0xtMlJ0OVp6QjRuS2Q4VnBZczFIZzZKZjNXYUU=';
const named = "/etc/named.conf:4: missing ';' before";
/** A reason as release 0.4.0 has stored it. */
const stored = `[config-invalid] named would not start: ${named} '${key.slice(0, 30)}...'`;
const masked = `${named} '***...'`;

test('a key that BIND or Kea quotes after a typing error is masked', async (t) => {
  const kea = 'Cannot make D2TsigKey: Incomplete input for base64: % (/etc/kea/kea-dhcp-ddns.conf:1:27)';
  const cases = [
    [`${named} '%...'`, key.slice(0, 30)],
    [`${named} '%";'`, '+Lm2Rt9//zB4nKd8w=='],
    [kea, key.slice(0, -1)],
    [kea, 'allinlowercase'],
    ['Syntax check failed with: /etc/kea/kea-dhcp-ddns.conf:2.10-56 (near 45): Invalid control in "%', key],
    ['bad certificate -----BEGIN PRIVATE KEY-----%', ' AAAA'],
  ];
  for (const [form, secret] of cases) t.equal(errorLine(form.replace('%', secret)), form.replace('%', '***'));
});

test('a key is masked before a long line is truncated', async (t) => {
  t.notMatch(errorLine(`error: ${'a '.repeat(71)}${key} ${'b '.repeat(99)}`), key.slice(0, 4));
});

test("an agent's log has no key", async (t) => {
  const file = join(t.testdir({}), 'pacemaker.log');
  openLog('fake', { HA_LOGFILE: file }).warning(stored);
  t.match(readFileSync(file, 'utf8'), masked);
});

test('an exit reason has no key', async (t) => {
  const agent = join(t.testdir({}), 'xcat-vip');
  symlinkSync(join(sourceTree, 'build/js/xcatha.js'), agent);
  const { stderr } = spawnSync(process.execPath, [agent, 'validate-all'], { env: { OCF_RESKEY_ip: key } });
  t.match(String(stderr), /^ocf-exit-reason:\[bad-parameter\] parameter ip="\*\*\*"/);
});

test("a command's output and its system log have no key", async (t) => {
  const script = `
    require('node:child_process').spawn = () => ({ on() {}, unref() {}, stdin: { on() {}, write: console.log } });
    const session = new (require('${join(sourceTree, 'build/js/lib/commands/cli/session.js')}').Session)('xcatha-setup');
    for (const write of [session.say, session.stdout.write, session.syslog]) write(process.argv[1]);`;
  const { stdout, stderr } = spawnSync(process.execPath, ['-e', script, stored], { env: {} });
  t.equal(`${stdout}${stderr}`.split(masked).length - 1, 3);
});

test('the note of a failed drill has no key', async (t) => {
  const words: string[] = [];
  const { noteFailedDrill } = t.mockRequire(`${lib}/readiness/failed-drill`, {
    [`${lib}/pacemaker/access`]: { runToolOk: async (_tool, args) => words.push(...args) },
  });
  await noteFailedDrill('mn2', stored);
  t.match(words.at(-1), /missing before \.\.\.$/);
});

/** What a read-only command prints while the CIB has a failure with the stored reason. */
async function printedBy(
  t: Test,
  name: 'status' | 'check',
  flags: object,
  changes = {},
  node = 'mn1',
): Promise<string> {
  const failure = `<failure op_key="xcat-network_monitor_10000" node="mn1" exitstatus="error" exitcode="1" task="monitor"
    exitreason="${stored}" call="9" last-rc-change="2026-11-25 04:00:00 +00:00"/>`;
  const renamed = (xml: string) => `${xml.replaceAll('mn1', node)}\n`;
  const mon = (xml: string) => renamed(xml.replace('</resources>', `</resources><failures>${failure}</failures>`));
  const facts = await goodFacts(changes, { cib: renamed, mon });
  const ofStatus = { log: emptyLog, readiness: [], retrying: {}, actionWaits: { known: [] }, isRetryTimerActive: {} };
  let printed = '';
  let work: (flags: object, ids: string[]) => Promise<number>;
  const { addStatusCommand, addCheckCommand } = t.mockRequire(`${lib}/commands/cli/${name}`, {
    [`${lib}/ocf/secrets`]: secrets,
    [`${lib}/commands/cli/command`]: {
      addReadOnlyCommand(program, ...args) {
        work = args.at(-1);
        return program;
      },
    },
    [`${lib}/commands/cli/terminal`]: { ...terminal, print: (text) => (printed += text) },
    [`${lib}/cluster/state/joining`]: { awaitJoin: async () => {} },
    [`${lib}/commands/check/inspect`]: { ...inspect, gatherSiteFacts: async () => facts },
    [`${lib}/commands/check/status/facts`]: { ...statusQueries, statusFacts: async () => ({ ...facts, ...ofStatus }) },
  });
  (addStatusCommand ?? addCheckCommand)(new Command());
  await work(flags, []);
  return unwrapped(printed);
}

for (const name of ['status', 'check'] as const) {
  test(`${name} does not show a key that an earlier release has left in the CIB`, async (t) => {
    for (const json of [false, true]) {
      const printed = await printedBy(t, name, { json });
      t.match(printed, masked);
      t.notMatch(printed, key.slice(0, 8));
    }
  });
}

for (const [name, rack] of [
  ['status', 1],
  ['check', 2],
] as const) {
  test(`${name} shows the names of nodes that look like keys, and still no key`, async (t) => {
    const [host, stem] = [`SR650v3r${rack}c9m01`, `SD650v3r${rack}c2n`];
    const nodes = ['01', '02', '07'].map((at) => ({ name: stem + at, status: 'powering-on', mayBeWorking: false }));
    const stuckBoots = { known: { nodes, backAt: 0, isRecent: false } };
    for (const json of [false, true]) {
      const printed = await printedBy(t, name, { json }, { stuckBoots }, host);
      t.match(printed, `rpower '${stem}[01-02],${stem}07' boot`);
      t.match(printed, ` on ${host}`);
      t.equal(printed.split('***').length, printed.split(masked).length, 'nothing else is masked');
      t.notMatch(printed, key.slice(0, 8));
    }
  });
}

test("names in xCAT's tables stay readable, and their secrets do not", async (t) => {
  const [node, group, image] = ['SD650v3r5c2n01', 'SD650v3r5c2x', 'SD650v3r5c2n-rhels9-netboot'];
  const secret = 'q7ZxLm2Rt9zB4nKd';
  const line = `chdef ${node},${group} provmethod=${image} bmc=${node}-bmc; fence-${node}-monitor-${node} ${node}/eth0`;
  t.match(secrets.maskKeys(line), /^chdef \*\*\*,\*\*\* provmethod=\*\*\*/);
  parseTable(`#node,groups,password,comments\n"${node}","all,${group}","${secret}","${key}"\n`);
  parseTable(`#imagename,environvar\n"${image}","TOKEN=${secret}"\n`);
  parseTable(`#key,username,password\n"omapi","xcat_key","${key}"\n`);
  t.equal(secrets.redact(line), line);
  t.equal(secrets.maskKeys(`${node} ${secret} ${key}`), `${node} *** ***`);
  for (const joint of ['', '/', '+', '-', '_', ' ', '='])
    for (const one of [key, key.slice(0, 30), secret, 'q7/Zx+Lm2Rt9//zB4nKd8w==', '9f86d081884c7d659a2feaa0c55ad0'])
      for (const text of [node + joint + one, one + joint + node])
        t.notMatch(secrets.maskKeys(text), one.slice(6, 12), text);
});

test("an agent's log leaves the names in /etc/hosts unmasked, but masks a key from a comment there", async (t) => {
  mkdirSync('/etc', { recursive: true });
  writeFileSync('/etc/hosts', `10.0.0.1 SD650v3r6c2n01.lab # ${key.slice(0, 30)}\n`);
  const file = join(t.testdir({}), 'pacemaker.log');
  const log = t.mockRequire(`${lib}/ocf/log`, {}).openLog('fake', { HA_LOGFILE: file });
  log.warning(`SD650v3r6c2n01 has ${key.slice(0, 30)}`);
  t.match(readFileSync(file, 'utf8'), 'SD650v3r6c2n01 has ***');
});
