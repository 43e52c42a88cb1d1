import { spawnSync } from 'node:child_process';
import { readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { Command } from 'commander';
import { type Test, test } from 'tap';
import * as inspect from '../../lib/check/inspect';
import * as report from '../../lib/check/status/report';
import * as terminal from '../../lib/cli/terminal';
import { emptyLog } from '../../lib/cluster/state/log';
import { errorLine } from '../../lib/host/programs/error-line';
import { openLog } from '../../lib/ocf/log';
import { goodFacts } from './check/samples';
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

test('a key is masked before a long line loses its middle', async (t) => {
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
    const session = new (require('${join(sourceTree, 'build/js/lib/cli/session.js')}').Session)('xcatha-setup');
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
async function printedBy(t: Test, name: 'status' | 'check', flags: object): Promise<string> {
  const failure = `<failure op_key="xcat-network_monitor_10000" node="mn1" exitstatus="error" exitcode="1" task="monitor"
    exitreason="${stored}" call="9" last-rc-change="2026-11-25 04:00:00 +00:00"/>`;
  const mon = (xml: string) => xml.replace('</resources>', `</resources><failures>${failure}</failures>`);
  const facts = await goodFacts({}, { mon });
  const ofStatus = { log: emptyLog, readiness: [], retrying: {}, leaseWaits: { known: [] }, isRetryTimerActive: {} };
  let printed = '';
  let work: (flags: object) => Promise<number>;
  const { addStatusCommand, addCheckCommand } = t.mockRequire(`${lib}/cli/${name}`, {
    [`${lib}/cli/command`]: { addReadOnlyCommand: (...args) => (work = args.at(-1)) },
    [`${lib}/cli/terminal`]: { ...terminal, print: (text) => (printed += text) },
    [`${lib}/cluster/state/joining`]: { awaitJoin: async () => {} },
    [`${lib}/check/inspect`]: { ...inspect, gatherSiteFacts: async () => facts },
    [`${lib}/check/status/report`]: { ...report, statusFacts: async () => ({ ...facts, ...ofStatus }) },
  });
  (addStatusCommand ?? addCheckCommand)(new Command());
  await work(flags);
  return printed;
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
