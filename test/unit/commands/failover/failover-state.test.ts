import { test } from 'tap';
import { buildModel } from '../../../../lib/cluster/configuration/model';
import { render } from '../../../../lib/cluster/configuration/render';
import { registeredParameters } from '../../../../lib/cluster/state/group';
import { classifyMoves, recordConstraint } from '../../../../lib/commands/failover/constraint';
import {
  conflictingMoves,
  type FailoverState,
  isAlreadyDone,
  requireTargetNodes,
} from '../../../../lib/commands/failover/failover-state';
import type { FailoverAction } from '../../../../lib/commands/failover/plan';
import type { SimulationResult } from '../../../../lib/inspection/placement/simulation';
import { reasonWithIndex } from '../../../../lib/ocf/problem-list';
import { clusterNodes } from '../../../../lib/pacemaker/cib';
import { localTimeText } from '../../../../lib/pacemaker/time';
import { cib, expected, failureOf, sectionOf, templates, usual } from '../../cluster/sources';
import { parseSituation } from '../../crm-mon';
import { failureFrom } from '../../support';
import { moveForecast } from '../check/samples';

interface Changes {
  readonly constraints?: string;
  readonly meta?: string;
  readonly status?: (text: string) => string;
  readonly node?: string;
}

const now = Date.UTC(2026, 10, 25, 12) / 1000;

/** A cluster with the group on mn1 and both nodes online, as it is found on `node`. */
async function situation(changes: Changes = {}): Promise<FailoverState> {
  const { constraints = '', meta = '', status = (text) => text, node = 'mn1' } = changes;
  const resources = sectionOf(render(buildModel(usual), 'cib', templates), 'resources');
  const group = resources.replace(/(<meta_attributes id="g-xcat-meta_attributes">)/, `$1${meta}`);
  const read = await cib(group, constraints);
  const healthy = expected('crm_mon-started.xml').replace(
    /(name="mn2".*?)online="false"(.*?)unclean="true"/,
    '$1online="true"$2unclean="false"',
  );
  return {
    node,
    cib: read,
    clusterNodes: clusterNodes(read),
    situation: await parseSituation(status(healthy)),
    replications: [],
    parameters: registeredParameters(read) ?? {},
    ...classifyMoves(read, now),
  };
}

function targets(
  found: FailoverState,
  direction: FailoverAction,
  outcome: Partial<SimulationResult> = {},
  force = false,
) {
  return requireTargetNodes(found, direction, moveForecast(found, outcome), force);
}

const location = (id: string, node: string, score: string, rsc = 'g-xcat') =>
  `<rsc_location id="${id}" rsc="${rsc}" node="${node}" score="${score}"/>`;

test('isAlreadyDone recognises when the node already has the requested role', async (t) => {
  t.equal(isAlreadyDone(await situation(), 'activate'), true);
  t.equal(isAlreadyDone(await situation(), 'deactivate'), false);
  t.equal(isAlreadyDone(await situation({ node: 'mn2' }), 'activate'), false);
  t.equal(isAlreadyDone(await situation({ node: 'mn2' }), 'deactivate'), true);
});

test('--activate targets this node, and --deactivate any other eligible node', async (t) => {
  t.same(targets(await situation({ node: 'mn2' }), 'activate'), ['mn2']);
  t.same(targets(await situation(), 'deactivate'), ['mn2']);
});

test("a move that the cluster's state prevents is refused before anything changes", async (t) => {
  const role = '<nvpair id="r" name="target-role" value="Stopped"/>';
  const maintenance = (text: string) => text.replace('maintenance-mode="false"', 'maintenance-mode="true"');
  const standby = (text: string) => text.replace(/(name="mn2".*?)standby="false"/, '$1standby="true"');
  const lone = (text: string) => text.replace(/(name="mn2".*?)online="true"/, '$1online="false"');
  const unmanaged = (text: string) => text.replace(/(<resource id="xcat-db"[^>]*)managed="true"/, '$1managed="false"');
  const cases: readonly (readonly [Changes, 'activate' | 'deactivate', string])[] = [
    [{ meta: role }, 'deactivate', 'group-stopped'],
    [{ status: maintenance }, 'deactivate', 'group-unmanaged'],
    [{ status: unmanaged }, 'deactivate', 'group-unmanaged'],
    [{ status: standby }, 'deactivate', 'no-other-node'],
    [{ status: lone }, 'deactivate', 'no-other-node'],
    [{ status: standby, node: 'mn2' }, 'activate', 'node-unfit'],
  ];
  for (const [changes, direction, id] of cases) {
    const found = await situation(changes);
    t.equal(await failureOf(() => targets(found, direction)), id, JSON.stringify(changes));
  }
  const found = await situation();
  const root = { name: 'cib', attributes: { 'have-quorum': '0' }, children: [], parent: undefined };
  const cutOff = { ...found, cib: { ...found.cib, configuration: { ...found.cib.configuration, parent: root } } };
  t.equal(await failureOf(() => targets(cutOff, 'deactivate')), 'no-quorum');
});

const withFencing = (text: string) => text.replace('stonith-enabled="false"', 'stonith-enabled="true"');

/** Adds a third node to the output of crm_mon, which has failed and is not yet fenced. */
const withLostMember = (text: string) =>
  withFencing(text).replace(
    '</nodes>',
    '<node name="q3" id="3" online="false" unclean="true" expected_up="true" type="member"/>$&',
  );

test('a running management node is not moved while any node awaits fencing, even by force', async (t) => {
  const [here, there] = [
    await situation({ status: withLostMember }),
    await situation({ status: withLostMember, node: 'mn2' }),
  ];
  const message = /q3 has failed and is not yet fenced.*stonith_admin --confirm q3/;
  t.match(await failureFrom(() => targets(here, 'deactivate', {}, true)), { id: 'no-other-node', message });
  t.match(await failureFrom(() => targets(there, 'activate', {}, true)), { id: 'node-unfit', message });
});

test('--activate is accepted if it is the active node that awaits fencing', async (t) => {
  const status = (text: string) =>
    withFencing(text).replace(/(name="mn1".*?)online="true"(.*?)unclean="false"/, '$1online="false"$2unclean="true"');
  t.same(targets(await situation({ status, node: 'mn2' }), 'activate'), ['mn2']);
});

test('a refused move does not advise setting up a third member', async (t) => {
  const status = (text: string) => text.replace(/(name="mn2".*?)standby="false"/, '$1standby="true"');
  const refusal = async (...banned: string[]) => {
    const constraints = banned.map((node) => location(`g-xcat-not-on-${node}`, node, '-INFINITY')).join('');
    const found = { ...(await situation({ status, constraints })), clusterNodes: ['mn1', 'mn2', 'q3'] };
    return (await failureFrom(() => targets(found, 'deactivate'))).message;
  };
  t.match(await refusal('q3'), 'mn2 is in standby');
  t.notMatch(await refusal('q3'), 'q3');
  t.match(await refusal('mn2', 'q3'), /no other node is set up: run xcatha-setup on the second management host$/);
});

test('a move that the scheduler would not complete is refused, and a forced one only if nothing would start', async (t) => {
  const [here, there] = [await situation(), await situation({ node: 'mn2' })];
  const missing = ['xcat-network'];
  t.match(await failureFrom(() => targets(here, 'deactivate', { missing }, true)), {
    id: 'no-other-node',
    message: /would not run xcat-network on mn2: see the scores: crm_simulate --live-check --show-scores/,
  });
  t.equal(await failureOf(() => targets(there, 'activate', { missing }, true)), 'node-unfit');
  t.equal(await failureOf(() => targets(here, 'deactivate', { missing, leavesAgain: true })), 'no-other-node');
  t.same(targets(here, 'deactivate', { missing, leavesAgain: true }, true), ['mn2']);
  const unknown = { outcomeOn: () => ({ why: 'crm_simulate timed out' }) };
  t.match(await failureFrom(() => requireTargetNodes(here, 'deactivate', unknown)), {
    message: /not known .* timed out/,
  });
  t.same(requireTargetNodes(here, 'deactivate', unknown, true), ['mn2']);
});

/** Adds the result of a degraded monitor on mn1 to the output of crm_mon. */
function degraded(reason: string, resource = 'xcat-db') {
  const failure = `<failure op_key="${resource}_monitor_60000" node="mn1" exitstatus="OCF_DEGRADED" exitreason="${reason}" exitcode="190" call="9" status="complete" last-rc-change="2026-11-25 11:00:00Z" queued="0" exec="0" interval="60000" task="monitor"/>`;
  return (text: string) =>
    text.replace(/<failures>[\s\S]*<\/failures>|(?=<status )/, `<failures>${failure}</failures>`);
}

test('a move is refused while the running group could not start again, unless it is forced', async (t) => {
  for (const id of ['db-access', 'db-config', 'bad-cfgloc']) {
    const status = degraded(`[${id}] why`);
    const [here, there] = [await situation({ status }), await situation({ status, node: 'mn2' })];
    const message = `no start can succeed: [${id}] why`;
    t.match(await failureFrom(() => targets(here, 'deactivate')), { id: 'no-other-node', message });
    t.match(await failureFrom(() => targets(there, 'activate')), { id: 'node-unfit', message });
    t.same(targets(here, 'deactivate', {}, true), ['mn2']);
  }
  for (const id of ['db-locked', 'db-connections', 'config-invalid', 'of-a-later-release'])
    t.same(targets(await situation({ status: degraded(`[${id}] why`) }), 'deactivate'), ['mn2'], id);
});

const noPort = 'table site has no row xcatdport, without which xcatd cannot start';
const siteInvalid = degraded(`[site-invalid] ${noPort}`, 'xcat-services');

test('a move is refused while the site table has a mistake, unless it is forced', async (t) => {
  const message = `xcatd would not work after a move: ${noPort}: correct or restore table site`;
  const asSecond = reasonWithIndex([
    { id: 'service-missing', message: 'no conserver' },
    { id: 'site-invalid', message: noPort },
  ]);
  for (const status of [siteInvalid, degraded(asSecond, 'xcat-services')]) {
    const [here, there] = [await situation({ status }), await situation({ status, node: 'mn2' })];
    t.match(await failureFrom(() => targets(here, 'deactivate')), { id: 'no-other-node', message });
    t.match(await failureFrom(() => targets(there, 'activate')), { id: 'node-unfit', message });
    t.same(targets(here, 'deactivate', {}, true), ['mn2']);
    t.same(targets(there, 'activate', {}, true), ['mn2']);
  }
});

test("xcatd's answer counts before the monitor has reported a mistake, or its repair", async (t) => {
  const unreported = { ...(await situation()), siteTable: { mistake: noPort } };
  t.match(await failureFrom(() => targets(unreported, 'deactivate')), { id: 'no-other-node', message: noPort });
  const repaired = { ...(await situation({ status: siteInvalid })), siteTable: { mistake: undefined } };
  t.same(targets(repaired, 'deactivate'), ['mn2']);
});

test('a mistake in the site table does not prevent the takeover from a node that has failed', async (t) => {
  const status = (text: string) =>
    siteInvalid(withFencing(text)).replace(/(name="mn1".*?)unclean="false"/, '$1unclean="true"');
  t.same(targets(await situation({ status, node: 'mn2' }), 'activate'), ['mn2']);
});

test('a move is not refused for a fault with which xcatd works no worse afterwards', async (t) => {
  for (const reason of [
    '[master-changed] site.master is not set, but the virtual address is 10.0.0.100',
    '[site-changed] site.tftpdir is /tftpbot, but tftp has other options',
    '[policy-denies] no policy rule lets root',
    '[certificate-expired] why',
    '[xcatd-busy] why',
    '[fails-everywhere] why',
  ])
    t.same(targets(await situation({ status: degraded(reason, 'xcat-services') }), 'deactivate'), ['mn2'], reason);
});

test('starting the group is not advised if an interrupted restore has stopped it', async (t) => {
  const found = await situation({ meta: '<nvpair id="r" name="target-role" value="Stopped"/>' });
  const refusal = (storage: object) => {
    const facts = { cluster: { known: found }, role: 'passive', unfinished: { known: false } };
    const data = { ...facts, storage: { known: storage } } as unknown as FailoverState['data'];
    return failureFrom(() => targets({ ...found, data }, 'activate'));
  };
  const { id, message } = await refusal({ unfinishedOn: 'mn2' });
  t.equal(id, 'group-stopped');
  t.match(message, /restore on mn2 has not finished.*xcatha-setup rollback$/);
  t.notMatch(message, /resource start/);
  t.match((await refusal({ manifest: {} })).message, /resource start g-xcat/);
});

/** A move constraint as crm_resource writes it with a lifetime. */
function withEnd(way: 'ban' | 'prefer', node: string, end: string): string {
  const id = way === 'ban' ? `cli-ban-g-xcat-on-${node}` : 'cli-prefer-g-xcat';
  const score = way === 'ban' ? '-INFINITY' : 'INFINITY';
  return `<rsc_location id="${id}" rsc="g-xcat" role="Started">
    <rule id="r-${id}" score="${score}" boolean-op="and"><expression id="e-${id}" attribute="#uname" operation="eq" value="${node}" type="string"/>
    <date_expression id="d-${id}" operation="lt" end="${end}"/></rule></rsc_location>`;
}

test("the group's move constraints are found, and other constraints are ignored", async (t) => {
  const constraints = [
    location('cli-ban-g-xcat-on-mn1', 'mn1', '-INFINITY'),
    location('cli-prefer-xcat-vip', 'mn1', 'INFINITY', 'xcat-vip'),
    location('cli-prefer-fs', 'mn1', 'INFINITY', 'fs'),
    location('g-xcat-not-on-mn3', 'mn3', '-INFINITY'),
    location('home', 'mn1', '50'),
    withEnd('prefer', 'mn2', '2026-11-25 13:00:00Z'),
  ];
  const { leftovers, others } = await situation({ constraints: constraints.join('') });
  t.same(leftovers, [], 'none is treated as left over');
  t.same(
    others.map(({ resource, way, node, ends }) => [resource, way, node, ends]),
    [
      ['g-xcat', 'from', 'mn1', undefined],
      ['xcat-vip', 'to', 'mn1', undefined],
      ['g-xcat', 'to', 'mn2', now + 3600],
    ],
  );
});

test('another move in progress is reported and left alone', async (t) => {
  const found = await situation({ constraints: withEnd('prefer', 'mn1', '2026-11-25 13:00:00Z'), node: 'mn2' });
  const { id, message } = await failureFrom(() => targets(found, 'activate'));
  t.equal(id, 'move-under-way');
  t.equal(
    message,
    `another move of g-xcat to mn1 has set the constraint cli-prefer-g-xcat, which expires at ${localTimeText(Date.parse('2026-11-25T13:00:00Z') / 1000)}: wait for the move, or, if it is no longer wanted, clear it with crm resource clear g-xcat`,
  );
  t.equal(await failureOf(() => targets(found, 'deactivate')), 'move-under-way');
});

test('for a ban without a lifetime, the advice is to clear it rather than wait', async (t) => {
  const found = await situation({ constraints: location('cli-ban-g-xcat-on-mn2', 'mn2', '-INFINITY') });
  t.match(await failureFrom(() => targets(found, 'deactivate')), {
    id: 'move-under-way',
    message:
      'a ban or another move of g-xcat away from mn2 has set the constraint cli-ban-g-xcat-on-mn2, which does not expire: if it is no longer wanted, clear it with crm resource clear g-xcat',
  });
});

test('another move conflicts only if it opposes the requested direction', async (t) => {
  const to = (node: string) => location('cli-prefer-g-xcat', node, 'INFINITY');
  const from = (node: string) => location(`cli-ban-g-xcat-on-${node}`, node, '-INFINITY');
  const cases: readonly (readonly [string, 'activate' | 'deactivate', number])[] = [
    [to('mn1'), 'activate', 0],
    [from('mn2'), 'activate', 0],
    [to('mn2'), 'activate', 1],
    [from('mn1'), 'activate', 1],
    [to('mn1'), 'deactivate', 1],
    [from('mn1'), 'deactivate', 0],
  ];
  for (const [constraints, direction, count] of cases) {
    t.equal(conflictingMoves(await situation({ constraints }), direction).length, count, `${constraints} ${direction}`);
  }
});

test('a move constraint is left over if it has expired or if a killed command on this node created it', async (t) => {
  process.env.HA_RSCTMP = t.testdir({});
  const ran = await situation({ constraints: withEnd('ban', 'mn2', '2026-11-25 11:59:59Z') });
  t.strictSame(ran.others, []);
  t.match(ran.leftovers, [{ id: 'cli-ban-g-xcat-on-mn2' }]);
  t.same(targets(ran, 'deactivate'), ['mn2'], 'an expired ban excludes no node');
  const killed = withEnd('ban', 'mn1', '2026-11-25 12:50:00Z');
  t.equal((await situation({ constraints: killed })).others.length, 1, 'not created by this node');
  recordConstraint({ resource: 'g-xcat', way: 'from', node: 'mn1' }, now - 600);
  const noted = await situation({ constraints: killed });
  t.strictSame(noted.others, []);
  t.match(noted.leftovers, [{ node: 'mn1' }]);
  const later = withEnd('ban', 'mn1', '2026-11-25 13:00:00Z');
  t.equal((await situation({ constraints: later })).others.length, 1, 'created later by another command');
  const stays = location('cli-ban-g-xcat-on-mn1', 'mn1', '-INFINITY');
  t.equal((await situation({ constraints: stays })).others.length, 1, "an administrator's permanent ban");
});

test('a killed move that had set both a preference and a ban leaves both over', async (t) => {
  process.env.HA_RSCTMP = t.testdir({});
  recordConstraint({ resource: 'g-xcat', way: 'to', node: 'mn2' }, now - 60);
  recordConstraint({ resource: 'g-xcat', way: 'from', node: 'mn1', isBrief: true }, now - 60);
  const constraints = withEnd('prefer', 'mn2', '2026-11-25 12:59:00Z') + withEnd('ban', 'mn1', '2026-11-25 12:04:00Z');
  t.match((await situation({ constraints })).leftovers, [{ node: 'mn2' }, { node: 'mn1' }]);
});

test('--activate is refused on a node that already runs part of the group', async (t) => {
  const partlyStarted = (text: string) =>
    text.replace(/(id="xcat-services"[^>]*) role="Started"([^>]*)>\s*<node [^>]*>/, '$1 role="Stopped"$2>');
  const found = await situation({ status: partlyStarted });
  t.equal(isAlreadyDone(found, 'activate'), false);
  const { id, message } = await failureFrom(() => targets(found, 'activate'));
  t.equal(id, 'already-there');
  t.match(message, /^mn1 already has g-xcat, but xcat-services is Stopped there: wait .* crm resource cleanup g-xcat/);
  t.same(targets(found, 'deactivate'), ['mn2']);
  const failing = (text: string) => text.replace(/(id="xcat-services"[^>]*) failed="false"/, '$1 failed="true"');
  const failed = await situation({ status: failing });
  t.equal(isAlreadyDone(failed, 'activate'), false);
  t.match(await failureFrom(() => targets(failed, 'activate')), { message: /xcat-services has failed there/ });
});
