import { type Test, test } from 'tap';
import { groupFailures } from '../../../../../lib/cluster/state/failures';
import { emptyLog } from '../../../../../lib/cluster/state/log';
import type * as Situations from '../../../../../lib/cluster/state/status';
import { buildStatusReport } from '../../../../../lib/commands/check/status/build-report';
import { statusCode } from '../../../../../lib/commands/check/status/report';
import { statusAsMetrics } from '../../../../../lib/commands/cli/metrics';
import { statusAsJson } from '../../../../../lib/commands/cli/status';
import { duplicateAddressStep } from '../../../../../lib/commands/setup/steps/activation';
import { nodeRunningGroup } from '../../../../../lib/inspection/rules/prerequisites';
import { reasonWithIndex } from '../../../../../lib/ocf/problem-list';
import { parseCib } from '../../../../../lib/pacemaker/cib';
import { checked, type Edits, goodFacts, recorded } from '../samples';

const same = (text: string) => text;
const members = ['xcat-vip', 'xcat-shareddata', 'xcat-network', 'xcat-db', 'xcat-services'];

/** The cluster as mn2 reads it, from what crm_mon and cibadmin printed there. */
async function clusterFrom(t: Test, name: string, { cib = same, mon = same }: Edits = {}, ping: object = { code: 1 }) {
  const texts = { cibadmin: cib(recorded(`cib-${name}.xml`)), crm_mon: mon(recorded(`crm_mon-${name}.xml`)) };
  const run = async (program: string) => (program in texts ? { code: 0, stdout: texts[program] } : ping);
  const { readClusterStatus } = t.mockRequire<typeof Situations>('../../../../../lib/cluster/state/status.js', {
    '../../../../../lib/host/programs/run.js': { run, runToEnd: run },
  });
  const situation = await readClusterStatus();
  return {
    cib: await parseCib(texts.cibadmin),
    node: 'mn2',
    clusterNodes: ['mn1', 'mn2'],
    situation,
    replications: [],
  };
}

async function reportsOn(cluster) {
  const facts = await goodFacts({ cluster: { known: cluster }, role: 'passive', forecast: undefined });
  const report = buildStatusReport({
    ...facts,
    services: { known: [] },
    log: emptyLog,
    readiness: [],
    retrying: { known: undefined },
    actionWaits: { known: [] },
    isRetryTimerActive: { known: true },
    lastBackup: undefined,
  });
  const metrics = statusAsMetrics(report, new Date());
  return { metrics, code: statusCode(report), status: JSON.parse(statusAsJson(report)), checks: checked(facts) };
}

// mn1 was the active node, and was shut down in maintenance mode.
const left = 'left-in-maintenance';

test('after the active node is shut down in maintenance mode, status and check report the outage', async (t) => {
  const cluster = await clusterFrom(t, left);
  const { code, status, checks } = await reportsOn(cluster);
  t.equal(code, 2);
  t.match(status, { state: 'stopped', activeNode: null, lastMove: null });
  t.strictSame(
    status.members.map(({ id, role, node }) => `${id} ${role} ${node}`),
    members.map((id) => `${id} Unknown mn1`),
  );
  t.match(status.notes, [/^mn1 has left the cluster .*maintenance-mode=false.* fences mn1/]);
  t.match(
    checks.find(({ id }) => id === 'group-started'),
    { state: 'problem', evidence: 'the management node does not run' },
  );
  t.notMatch(JSON.stringify(checks), 'is not registered');
  t.equal(nodeRunningGroup(cluster), 'mn1', 'commands do not take the group for stopped');
});

test('the outage is also reported if crm_mon lists the group as started on the offline node, as since Pacemaker 2.1.6', async (t) => {
  const listed = members
    .filter((id) => id !== 'xcat-network')
    .map((id) => `<resource id="${id}" role="Started" managed="false"><node name="mn1"/></resource>`);
  const mon = (text: string) => text.replace('</resources>', `<group id="g-xcat">${listed.join('')}</group>$&`);
  const { code, status } = await reportsOn(await clusterFrom(t, left, { mon }));
  t.strictSame([code, status.state, status.members.length], [2, 'stopped', members.length]);
});

test('the state is unknown if the address still answers, or the node has not left cleanly', async (t) => {
  const serving = await reportsOn(await clusterFrom(t, left, {}, { code: 0 }));
  t.match(serving, { code: 2, status: { state: 'unknown', clusterProblem: /its address still answers$/ } });
  const mon = (text: string) => text.replace(/(<node name="mn1"[^>]* unclean=)"false"/, '$1"true"');
  const lost = await reportsOn(await clusterFrom(t, left, { mon }));
  t.match(lost, { code: 2, status: { state: 'unknown', clusterProblem: /not yet fenced$/ } });
});

test('the advice depends on why the group is unmanaged', async (t) => {
  const unmanaged = (text: string) => text.replace('maintenance-mode="true"', 'maintenance-mode="false"');
  const ofNode = (text: string) => unmanaged(text).replace(/(<node name="mn1"[^>]* maintenance=)"false"/, '$1"true"');
  const noteWith = async (mon) => (await reportsOn(await clusterFrom(t, left, { mon }))).status.notes[0];
  t.match(await noteWith(unmanaged), /^mn1 has left the cluster .*resource manage xcat-vip/);
  t.match(await noteWith(ofNode), /^mn1 has left the cluster .*mn1 is in maintenance.*node ready mn1/);
});

test('a member that was stopped before its node left is stopped, and a deleted group is not registered', async (t) => {
  const stopped = (text: string) =>
    text.replace('operation_key="xcat-services_start_0" operation="start"', 'operation="stop"');
  const { resources } = (await clusterFrom(t, left, { cib: stopped })).situation;
  t.hasStrict(resources.at(-1), { id: 'xcat-services', role: 'Stopped' });
  t.strictSame(resources.at(-1)?.nodes, []);
  const deleted = (text: string) => text.replace(/<group id="g-xcat".*<\/group>/s, '');
  t.equal((await reportsOn(await clusterFrom(t, left, { cib: deleted }))).status.state, 'unregistered');
});

// The probe after a cleanup still returned 190. Both monitors have succeeded since, one in the same second.
const probed = 'degraded-probe';
const withoutMonitors = (text: string) => text.replace(/<lrm_rsc_op id="xcat-network_monitor_[^>]*>/g, '');

async function degraded(t: Test, edits?: Edits): Promise<string[]> {
  return groupFailures(await clusterFrom(t, probed, edits)).degraded.map(({ reason }) => reason.split(' ')[0]);
}

/** The probe's result becomes that of a monitor, and `attributes` are published by interval. */
function asMonitor(interval: number, attributes: Record<number, string> = {}): Required<Edits> {
  const pairs = Object.entries(attributes).map(
    ([ms, value]) => `<nvpair name="xcatha-degraded-xcat-network-${ms}" value="${value}"/>`,
  );
  const result = `<lrm_rsc_op operation="monitor" interval="${interval}" rc-code="190" last-rc-change="1898617021"/>`;
  const state = `<node_state uname="mn2">${pairs.join('')}<lrm_resource id="xcat-network">${result}</lrm_resource></node_state>`;
  return {
    cib: (text) => text.replace('</status>', `${state}$&`),
    mon: (text) => text.replace('op_key="xcat-network_monitor_0"', `op_key="xcat-network_monitor_${interval}"`),
  };
}

test("the deep monitor's report is not hidden by one that has only its first problem", async (t) => {
  const missing = { id: 'service-missing', message: 'no tftp' };
  const both = reasonWithIndex([missing, { id: 'site-invalid', message: 'in other words' }]);
  const edits = asMonitor(60_000, { 5000: reasonWithIndex([missing]), 60000: both });
  t.strictSame(
    groupFailures(await clusterFrom(t, probed, edits)).degraded.map(({ reason }) => reason),
    ['[service-missing] no tftp; in other words'],
  );
});

test("a probe's degraded result counts only until a monitor has run", async (t) => {
  t.strictSame(await degraded(t), []);
  t.strictSame(await degraded(t, { cib: withoutMonitors }), ['[config-replaced]']);
});

test('a superseded result does not return in maintenance mode, which erases the monitors', async (t) => {
  const mon = (text: string) => text.replaceAll('managed="true"', 'managed="false"');
  t.strictSame(await degraded(t, { cib: withoutMonitors, mon }), []);
});

test("a monitor's degraded result counts unless that monitor has been replaced or has another cause now", async (t) => {
  t.strictSame(await degraded(t, asMonitor(5000)), ['[config-replaced]']);
  t.strictSame(await degraded(t, asMonitor(7000)), [], 'its interval has changed');
  t.strictSame(await degraded(t, asMonitor(5000, { 5000: '[service-degraded] http' })), ['[service-degraded]']);
});

test("one monitor's result does not hide that of the other, and the same fault is reported once", async (t) => {
  const both = await degraded(t, asMonitor(5000, { 60000: '[config-invalid] dhcpd' }));
  t.strictSame(both, ['[config-invalid]', '[config-replaced]']);
  t.strictSame(await degraded(t, asMonitor(5000, { 60000: '[config-replaced] dhcpd' })), ['[config-replaced]']);
});

test('a resource with two reasons counts as one degraded resource', async (t) => {
  const cluster = await clusterFrom(t, probed, asMonitor(5000, { 60000: '[config-invalid] dhcpd' }));
  t.match((await reportsOn(cluster)).metrics, /^xcatha_degraded_resources 1$/m);
});

test('without ping, nothing is said about the address of a node that has left', async (t) => {
  const { code, status } = await reportsOn(await clusterFrom(t, left, {}, { code: 127, missing: true }));
  t.strictSame(
    [code, status.state, status.clusterProblem],
    [2, 'unknown', 'it ran on mn1, which has left the cluster'],
  );
});

test("the set-up's plan does not call a node active that has left", async (t) => {
  const plan = JSON.stringify(
    await duplicateAddressStep.check({ activeOn: nodeRunningGroup(await clusterFrom(t, left)) }),
  );
  t.match(plan, 'managed by the cluster');
  t.notMatch(plan, 'active on');
});
