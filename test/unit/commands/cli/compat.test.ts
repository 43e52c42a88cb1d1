import { join } from 'node:path';
import { test } from 'tap';
import { StepPlan } from '../../../../lib/changes/runner/step';
import type { CheckFacts } from '../../../../lib/commands/check/inspect';
import { describeResults, resultsAsJson } from '../../../../lib/commands/cli/check';
import { JsonReporter, planAsJson, runAsJson } from '../../../../lib/commands/cli/json';
import { setupPlan } from '../../../../lib/commands/setup/plan';
import type { PreparedSetup } from '../../../../lib/commands/setup/setup';
import { type Severity as State, severities as states } from '../../../../lib/findings/finding';
import { valueOrSkip } from '../../../../lib/inspection/fact';
import type { NodeRecord } from '../../../../lib/xcat/records/node-record';
import {
  constraint,
  type Defect,
  goodAddresses,
  inCib,
  inMon,
  meta,
  names,
  noTool,
  site,
  storage,
  tables,
} from '../check/defects/edits';
import { checked, goodFacts, passiveFacts, record } from '../check/samples';
import { sampleContext } from '../setup/samples';

interface Row {
  readonly id: string;
  readonly group: string;
  readonly state: State;
  readonly evidence: string;
  readonly advice: string;
  readonly replacedBy?: readonly string[];
}

type Fault = Pick<Defect, 'look' | 'edits' | 'on'>;

function rowsOf(facts: CheckFacts): Row[] {
  return JSON.parse(resultsAsJson(checked(facts), facts));
}

async function rowsWith({ look, edits, on }: Fault): Promise<Row[]> {
  const good = await (on === 'passive' ? passiveFacts : goodFacts)({}, edits);
  return rowsOf({ ...good, ...look?.(good) });
}

/** The aliases that are in one of these states, each with its state. */
function aliasesIn(rows: readonly Row[], ...wanted: State[]): Record<string, State> {
  const found = rows.filter(({ replacedBy, state }) => replacedBy && wanted.includes(state));
  return Object.fromEntries(found.map(({ id, state }) => [id, state]));
}

const otherNode = (changes: Partial<NodeRecord>): Fault => ({
  look: storage({ records: [record('mn1', changes), record('mn2')] }),
});
const network = (changes: Record<string, string>): Fault => ({
  look: tables({
    networks: [{ netname: 'net', net: '10.88.0.0', mask: '/24', tftpserver: '10.88.0.100', ...changes }],
  }),
});
const cfgloc = (engine: 'sqlite' | 'postgresql', host: string): Fault => ({
  look: () => ({ cfgloc: { known: { engine, host, word: engine } } }),
});
const attached = (good: CheckFacts) => ({
  paths: { known: valueOrSkip(good.paths).map((path) => ({ ...path, state: 'attached' as const })) },
});
const untrusted = (good: CheckFacts) => ({
  certificates: { known: valueOrSkip(good.certificates).map((one) => ({ ...one, trusted: false })) },
});
const withoutPaths = (good: CheckFacts) =>
  storage({ manifest: { ...valueOrSkip(good.storage).manifest, paths: [] } })(good);
const maintenanceMode = inMon('maintenance-mode="false"', 'maintenance-mode="true"');

/** A fault, and all aliases that report it. */
const faults: readonly (readonly [Fault, Record<string, State>])[] = [
  [{ look: noTool('ip') }, { 'tools-required': 'problem' }],
  [{ look: noTool('rsync') }, { 'tools-useful': 'warning' }],
  [{ look: noTool('sqlite3') }, { 'tools-database': 'warning' }],
  [{ edits: inCib('have-quorum="1"', 'have-quorum="0"') }, { 'cluster-quorum': 'problem' }],
  [{ edits: inMon('standby="false"', 'standby="true"') }, { 'cluster-standby': 'warning' }],
  [
    { edits: inMon('online="true" standby="false"', 'online="false" standby="true"') },
    { 'cluster-standby': 'warning' },
  ],
  [{ edits: inMon('maintenance="false"', 'maintenance="true"') }, { 'cluster-maintenance': 'warning' }],
  [{ edits: maintenanceMode }, { 'cluster-maintenance': 'warning' }],
  [{ edits: inMon(/managed="true"/g, 'managed="false"') }, { 'group-managed': 'warning' }],
  [
    { edits: { ...maintenanceMode, ...meta('is-managed', 'false') } },
    { 'cluster-maintenance': 'warning', 'group-managed': 'warning' },
  ],
  [{ edits: meta('target-role', 'Stopped') }, { 'group-managed': 'problem' }],
  [
    {
      edits: inMon(
        '</resources>',
        '</resources><failures><failure op_key="fence-mn1_monitor_60000" node="mn2" exitstatus="error" exitreason="" exitcode="1" task="monitor" last-rc-change="2026-11-25 04:06:07Z"/></failures>',
      ),
    },
    { 'fencing-running': 'problem' },
  ],
  [
    {
      edits: inMon(
        '</resources>',
        '</resources><fence_history><fence_event action="reboot" target="mn1" status="failed" completed="2026-11-25 04:06:07Z"/></fence_history>',
      ),
    },
    { 'fencing-history': 'problem' },
  ],
  [
    { edits: constraint('<rsc_location id="away" rsc="g-xcat" node="mn1" score="-INFINITY"/>') },
    { 'group-kept-off': 'problem' },
  ],
  [{ look: storage({ records: [record('mn2')] }) }, { 'nodes-joined': 'warning' }],
  [{ look: storage({ writable: false }) }, { 'storage-writable': 'problem' }],
  [{ look: withoutPaths }, { 'data-paths': 'problem' }],
  [{ look: attached, on: 'passive' }, { 'data-detached': 'problem' }],
  [otherNode({ set: 'set-0' }), { 'nodes-set': 'problem' }],
  [otherNode({ xcatVersion: '2.16.0' }), { 'nodes-xcat-version': 'problem' }],
  [otherNode({ distribution: 'debian 13' }), { 'nodes-distribution': 'problem' }],
  [otherNode({ databaseVersion: '15' }), { 'nodes-database-version': 'problem' }],
  [{ look: goodAddresses, on: 'passive' }, { 'vip-absent': 'problem' }],
  [{ look: names({ hosts: '10.88.0.99 xcatmn\n' }) }, { 'hosts-vip': 'problem' }],
  [{ look: names({ hosts: '10.88.0.1 mn1\n' }), on: 'passive' }, { 'hosts-vip': 'warning' }],
  [cfgloc('postgresql', '10.88.0.100'), { 'cfgloc-engine': 'problem' }],
  [cfgloc('sqlite', '10.88.0.1'), { 'cfgloc-host': 'problem' }],
  [{ look: site({ master: '10.88.0.1' }) }, { 'site-master': 'problem' }],
  [{ look: site({ nameservers: '10.88.0.1' }) }, { 'site-nameservers': 'problem' }],
  [{ look: site({ dhcpinterfaces: 'eth0:0' }) }, { 'site-dhcpinterfaces': 'problem' }],
  [network({ tftpserver: '10.88.0.1' }), { 'networks-tftpserver': 'problem' }],
  [network({ dhcpserver: '10.88.0.1' }), { 'networks-servers': 'warning' }],
  [{ look: tables({ noderes: [{ node: 'cn1', tftpserver: '10.88.0.1' }] }) }, { 'noderes-servers': 'warning' }],
  [
    { look: () => ({ units: { known: [{ unit: 'named', enabled: false, running: true }] } }), on: 'passive' },
    { 'services-stopped': 'problem' },
  ],
  [{ look: untrusted }, { 'certificates-pair': 'problem' }],
];

/** Faults that a successor reports, and that were never the subject of the checks it replaced. */
const otherFaults: readonly Fault[] = [
  { edits: inMon('online="true"', 'online="false"') },
  { look: storage({ mode: 0o700 }) },
  { look: () => ({ localSet: 'set-0' }) },
  otherNode({ hostname: 'other' }),
  { look: () => ({ addresses: { known: [] } }) },
  { look: names({ lost: ['/etc/resolv.conf has lost nameserver 10.88.0.100'] }) },
  { look: site({ ntpservers: '10.88.0.1' }) },
  network({ gateway: '10.88.0.1' }),
  { look: tables({ noderes: [] }) },
  { look: () => ({ services: { known: [{ name: 'xcatd', units: ['xcatd'], problem: 'it does not run' }] } }) },
  { look: () => ({ certificates: { known: [] } }) },
];

test("on a healthy pair no former check id reports a fault, and those for the other node's role are skipped", async (t) => {
  const active = rowsOf(await goodFacts());
  const passive = rowsOf(await passiveFacts());
  t.same(aliasesIn([...active, ...passive], 'unknown', 'warning', 'problem'), {});
  const serverOnly = ['nodes-database-version', 'cfgloc-host'];
  t.same(
    Object.keys(aliasesIn(active, 'skipped')).sort(),
    [...serverOnly, 'data-detached', 'vip-absent', 'services-stopped'].sort(),
  );
  t.match(aliasesIn(passive, 'ok', 'skipped'), { 'vip-absent': 'ok', 'site-master': 'skipped' });
});

test('a former check id reports its own faults, and so does one of the checks that replace it', async (t) => {
  for (const [fault, expected] of faults) {
    const rows = await rowsWith(fault);
    t.same(aliasesIn(rows, 'unknown', 'warning', 'problem'), expected, Object.keys(expected).join());
    for (const { id, advice, state, replacedBy = [] } of rows.filter((row) => row.id in expected)) {
      const isAsBad = (row: Row) => replacedBy.includes(row.id) && states.indexOf(row.state) >= states.indexOf(state);
      t.ok(advice, `${id} has advice`);
      t.ok(rows.some(isAsBad), `a successor of ${id} reports it`);
    }
  }
});

test('every alias is covered by a test fault', async (t) => {
  const covered = new Set(faults.flatMap(([, expected]) => Object.keys(expected)));
  t.same([...covered].sort(), Object.keys(aliasesIn(rowsOf(await goodFacts()), ...states)).sort());
});

test('a former check id does not report the other faults of the check that replaces it', async (t) => {
  for (const fault of otherFaults) {
    const rows = await rowsWith(fault);
    const reporting = rows.filter(({ state }) => state === 'warning' || state === 'problem');
    t.not(reporting.length, 0);
    t.same(aliasesIn(rows, 'unknown', 'warning', 'problem'), {}, `${reporting[0]?.evidence}`);
  }
});

test('fencing-running is skipped where fence-xcatha is the only device', async (t) => {
  const rows = await rowsWith({ edits: inCib(/<primitive id="fence-mn\d".*?<\/primitive>/gs, '') });
  t.match(aliasesIn(rows, 'skipped'), { 'fencing-running': 'skipped' });
});

test('an alias is unknown if its facts are unavailable', async (t) => {
  const rows = await rowsWith({ look: () => ({ tables: { why: 'tabdump timed out' } }) });
  t.match(
    rows.find(({ id }) => id === 'site-master'),
    { state: 'unknown', evidence: 'tabdump timed out' },
  );
});

test('aliases follow the checks in --json, keep their group, and stay out of the text', async (t) => {
  const facts = await goodFacts();
  const results = checked(facts);
  const rows = rowsOf(facts);
  const aliases = rows.slice(results.length);
  t.same(
    aliases.find(({ id }) => id === 'nodes-joined'),
    {
      id: 'nodes-joined',
      group: 'nodes',
      state: 'ok',
      evidence: 'mn1 and mn2',
      advice: '',
      replacedBy: ['group-nodes'],
    },
  );
  t.equal(new Set(rows.map(({ id }) => id)).size, rows.length, 'ids are unique');
  const text = describeResults(results, { write: () => {}, interactive: false, colour: false, columns: 80 }, 'all');
  t.match(text, `\n${results.length} checks: `);
  for (const { id, replacedBy } of aliases) {
    t.notMatch(text, ` ${id} `);
    t.ok(
      replacedBy?.every((successor) => text.includes(` ${successor} `)),
      `the successors of ${id} exist`,
    );
  }
});

function prepared(directory: string): PreparedSetup {
  const checked = setupPlan.map((step) => ({
    step,
    finding: step.id === 'vip' ? StepPlan.todo('start xcat-vip') : StepPlan.unneeded(`no ${step.id}`),
  }));
  return { context: sampleContext(join(directory, 'journal.json')), checked, warnings: [], notes: [] };
}

test('the JSON plan keeps the former steps hostname and xcat as aliases', async (t) => {
  const steps: Row[] = JSON.parse(planAsJson(prepared(t.testdir()))).steps;
  t.match(
    steps.filter(({ replacedBy }) => replacedBy),
    [
      { id: 'hostname', title: /host name/, state: 'todo', plan: ['start xcat-vip'], replacedBy: ['vip'] },
      { id: 'xcat', title: /xcatd/, state: 'unneeded', detail: 'no links', replacedBy: ['links'] },
    ],
  );
  t.strictSame(steps.find(({ id }) => id === 'xcat')?.plan, []);
  t.equal(steps.length, setupPlan.length + 2);
});

test('the JSON result has aliases only for the steps that were reached', async (t) => {
  const logged: string[] = [];
  const reporter = new JsonReporter(['vip', 'data', 'links'], (line) => logged.push(line));
  reporter.begin(1, 3, 'the address');
  reporter.end('passed', '');
  reporter.begin(2, 3, 'the data');
  reporter.end('failed', 'no space');
  const { steps } = JSON.parse(runAsJson(prepared(t.testdir()), reporter, new Error('no space')));
  t.match(steps, [
    { id: 'vip', result: 'passed', replacedBy: undefined },
    { id: 'hostname', result: 'passed', seconds: 0, replacedBy: ['vip'] },
    { id: 'data', result: 'failed' },
  ]);
  t.equal(steps.length, 3);
  t.equal(logged.length, 2, 'the system log has no aliases');
});
