import { test } from 'tap';
import { retryableIds } from '../../../../lib/cluster/state/group';
import { emptyLog } from '../../../../lib/cluster/state/log';
import { buildStatusReport } from '../../../../lib/commands/check/status/build-report';
import { statusCode } from '../../../../lib/commands/check/status/report';
import { describeStatus, statusAsJson } from '../../../../lib/commands/cli/status';
import { requireTargetNodes } from '../../../../lib/commands/failover/failover-state';
import { requiredCluster } from '../../../../lib/inspection/facts/cluster';
import { drbdFacts, fenced, type Pair } from '../../commands/check/drbd-samples';
import { checked, moveForecast } from '../../commands/check/samples';

/** What status, check and xcatha-failover say on a node of that pair. */
async function answers(pair: Pair) {
  const facts = await drbdFacts(pair);
  const report = buildStatusReport({
    ...facts,
    log: emptyLog,
    retrying: { known: undefined },
    actionWaits: { known: [] },
    readiness: [],
    isRetryTimerActive: { known: true },
  });
  const cluster = requiredCluster(facts.cluster);
  const results = checked(facts);
  let move: string;
  try {
    const found = { ...cluster, parameters: {}, leftovers: [], others: [] };
    move = `to ${requireTargetNodes(found, pair.on ? 'activate' : 'deactivate', moveForecast(cluster))}`;
  } catch (error) {
    move = String(error);
  }
  return {
    cluster,
    move,
    code: statusCode(report),
    text: describeStatus(report, { write: () => {}, interactive: false, colour: false, columns: 80 }, new Date()),
    json: JSON.parse(statusAsJson(report)),
    result: (id: string) => results.find((result) => result.id === id),
    wrong: results.filter(({ state }) => state !== 'ok' && state !== 'skipped').map(({ id }) => id),
  };
}

test('a pair in sync is reported as healthy on both nodes', async (t) => {
  for (const pair of [{}, { on: 'mn1' }, { drbd: 'Primary UpToDate Connected VerifyS UpToDate' }] as const) {
    const { code, text, json, wrong, move } = await answers(pair);
    t.same({ code, wrong, move }, { code: 0, wrong: [], move: 'to mn1' });
    t.match(text, /\nreplication +DRBD r0 in sync: mn\d \w+\/UpToDate, mn\d \w+\/UpToDate\n/);
    t.match(json.replication, [{ resource: 'r0', connection: 'Connected', inSync: true, percent: null }]);
  }
});

test('on the passive node, status says that the data is mounted on the active node', async (t) => {
  const { text, json } = await answers({ on: 'mn1' });
  t.match(text, /\ndata +\/shared\/xcat: not mounted here; the cluster mounts it on the active node\n/);
  t.equal(json.mountedElsewhere, true);
  t.equal((await answers({})).json.mountedElsewhere, false);
});

test('while the storage is being promoted, status reports that instead of the synchronisation', async (t) => {
  const drbd = 'Secondary UpToDate Connected SyncSource Inconsistent';
  const mon = (text: string) => text.replace(/role="Started"([^>]*>)\s*<node name="mn2"[^>]*>/g, 'role="Stopped"$1');
  const { code, json } = await answers({ drbd, mon, roles: { mn1: 'Unpromoted', mn2: 'Promoting' } });
  t.same([code, json.notes], [2, ['it starts when its storage is up: p is promoting on mn2']]);
});

const disconnected = 'UpToDate Connecting Off DUnknown';

test('while replication prevents a takeover, status and check say "cannot fail over" and a move is refused', async (t) => {
  const cases: [Pair, RegExp][] = [
    [{ drbd: `Primary ${disconnected}` }, /r0 is disconnected/],
    [{ on: 'mn1', drbd: `Secondary ${disconnected}` }, /r0 is disconnected/],
    [{ drbd: 'Primary UpToDate Connecting Off Outdated', cib: fenced }, /r0 is disconnected/],
    [{ drbd: 'Primary UpToDate StandAlone Off DUnknown' }, /StandAlone on mn2, as after a split brain/],
    [{ on: 'mn1', drbd: 'Secondary UpToDate StandAlone Off DUnknown' }, /StandAlone on mn1/],
    [{ drbd: 'Primary UpToDate Connected SyncSource Inconsistent', cib: fenced }, /synchronising to mn1, 42% done/],
    [{ on: 'mn1', drbd: 'Secondary Inconsistent Connected PausedSyncT UpToDate' }, /to mn1, 42% done, paused/],
    [{ drbd: 'Primary UpToDate Connected Ahead Outdated' }, /on mn1 is Outdated/],
    [{ drbd: 'Primary UpToDate Connected Established Inconsistent' }, /on mn1 is Inconsistent/],
    [{ drbd: 'Primary UpToDate Connected Established Diskless' }, /no disk on mn1/],
    [{ on: 'mn1', drbd: 'Secondary Diskless Connected Established UpToDate' }, /no disk on mn1/],
    [{ drbd: `Primary ${disconnected} fencing` }, /I\/O on DRBD r0 is suspended on mn2 \(fencing\)/],
    [{ cib: fenced }, /mn1 is up to date again, but still banned by DRBD's constraint drbd-fence-by-handler-r0-ms/],
    [{ cib: (text) => fenced(text).replace('drbd-fence-by-handler', 'site') }, /constraint site-r0-ms/],
    [{ drbd: `Primary ${disconnected}`, roles: { mn2: 'Master' } }, /not started DRBD r0 on mn1/],
    [{ on: 'mn1', drbd: 'down', roles: { mn2: 'Promoted' } }, /not started DRBD r0 on mn1/],
    [{ cib: (text) => text.replace('name="master-p"', 'name="other"') }, /no promotion score on mn1/],
    [{ mon: (text) => text.replaceAll('romoted" managed="true', 'romoted" managed="false') }, /ms is unmanaged/],
  ];
  for (const [pair, why] of cases) {
    const { code, json, result, move } = await answers(pair);
    t.equal(code, 1, `${why}`);
    t.match(json.notes[0], /^the management node cannot fail over: /);
    t.match(json.notes[0], why);
    t.match(result('drbd-replication'), { state: 'problem', evidence: /^the management node cannot fail over: / });
    t.match(result('drbd-replication')?.evidence, why);
    t.match(move, why);
    if (pair.drbd)
      t.notMatch(
        json.notes.join(),
        /configure delete|constraint delete/,
        'deleting the fencing constraint is not advised',
      );
  }
});

test('for a host that joined without the agents, the missing agents are reported as the cause', async (t) => {
  const probe = `<lrm><lrm_resources><lrm_resource id="xcat-vip">
    <lrm_rsc_op id="xcat-vip_last_0" operation="monitor" interval="0" call-id="900" rc-code="5" op-status="0"/>
  </lrm_resource></lrm_resources></lrm>`;
  const cib = (text: string) => text.replace(/<node_state [^>]*uname="mn1"[^>]*>/, `$&${probe}`);
  const { json, move } = await answers({ drbd: `Primary ${disconnected}`, roles: { mn2: 'Promoted' }, cib });
  for (const text of [json.notes[0], move]) t.match(text, /the last probe there found xcat-vip "not installed"/);
});

test('an unreadable DRBD state is reported as unknown, and a move is refused', async (t) => {
  const { code, result, move, text } = await answers({ drbd: 'hangs' });
  t.equal(code, 1);
  t.match(text, /DRBD r0 state unknown/);
  t.match(result('drbd-replication'), { state: 'unknown', evidence: /drbdsetup timed out/ });
  t.match(move, /cannot be read/);
});

test('an active node that has lost its disk is reported, and a move away from it is allowed', async (t) => {
  const { code, json, result, move } = await answers({ drbd: 'Primary Diskless Connected Established UpToDate' });
  t.same({ code, move }, { code: 1, move: 'to mn1' });
  t.match(json.notes, [/^DRBD r0 has no disk on mn2/]);
  t.match(result('drbd-replication'), { state: 'problem', evidence: /^DRBD r0 has no disk on mn2/ });
});

test('for a fail count of the storage, the advice cleans up that resource', async (t) => {
  const count = '<nvpair id="n" name="fail-count-fs#start_0" value="INFINITY"/>';
  const { result } = await answers({ cib: (text) => text.replace('<nvpair id="score"', `${count}$&`) });
  t.match(result('group-failures'), { state: 'warning', advice: /resource cleanup fs$/ });
});

test('an outdated survivor says why it does not start, and advises nothing that would start it', async (t) => {
  const failure = '<failures><failure op_key="xcat-db_monitor_20000" node="mn1" exitcode="1"/></failures>';
  const survivor = {
    on: 'mn1',
    isLost: true,
    mon: (text: string) => text.replace('</resources>', `$&${failure}`),
  } as const;
  const cases: [Pair, RegExp][] = [
    [
      { drbd: `Secondary ${disconnected}`, cib: fenced },
      /was fenced .* when mn2 continued without it.*accept the loss/,
    ],
    [{ drbd: 'Secondary Outdated Connecting Off DUnknown' }, /is outdated/],
    [{ drbd: 'Secondary Consistent Connecting Off DUnknown' }, /may be outdated/],
    [{ drbd: 'Secondary Inconsistent Connecting Off DUnknown' }, /is unusable \(Inconsistent\).*restore a backup/],
  ];
  for (const [pair, why] of cases) {
    const { code, json, result, move, cluster } = await answers({ ...survivor, ...pair });
    t.equal(code, 2);
    t.equal(json.notes.length, 1);
    const { evidence, advice } = result('group-started') ?? {};
    for (const said of [json.notes[0], move, `${evidence}: ${advice}`]) {
      t.match(said, /must not start on mn1: .*bring mn2 back/);
      t.match(said, why);
      t.notMatch(said, /cleanup|delete/);
    }
    t.notOk(retryableIds(cluster.cib).includes('p'), 'the retry timer leaves DRBD alone');
  }
  const current = await answers({ ...survivor, drbd: `Secondary ${disconnected}` });
  t.equal(current.move, 'to mn1', 'a survivor that was in sync may start');
  t.notMatch(current.text, /must not start/);
});

const plain = /<rsc_order id="o1".*?<rsc_colocation id="c1"[^>]*>/s;
const withoutClone = (text: string) => text.replace(plain, '').replace(/<clone id="ms">.*<\/clone>/s, '');
const edit = (what: RegExp | string, by = '') => ({ dump: (text: string) => text.replace(what, by) });
const add = (line: string) => ({ dump: (text: string) => `${text}\n    ${line};` });

test('DRBD is found through a set of resources, or by its device', async (t) => {
  const sets = (attribute: string) =>
    `<resource_set ${attribute}><resource_ref id="ms"/></resource_set><resource_set><resource_ref id="disks"/></resource_set>`;
  const bySets = `<rsc_order id="o">${sets('action="promote"')}</rsc_order><rsc_colocation id="c" score="INFINITY">${sets('role="Promoted"')}</rsc_colocation>`;
  const tied = await answers({ cib: (text) => text.replace(plain, bySets).replace('/dev/drbd0', '/dev/vg/lv') });
  t.same([tied.json.replication.length, tied.wrong], [1, []]);
  const loose = await answers({ cib: (text) => text.replace(plain, '') });
  t.match(loose.result('drbd-settings'), { state: 'problem', evidence: /no order and no colocation ties/ });
  const unmanaged = await answers({ cib: withoutClone, drbd: `Primary ${disconnected}`, startsAtBoot: true });
  t.match(unmanaged.move, /r0 is disconnected/);
  t.notMatch(unmanaged.result('drbd-settings')?.evidence, 'drbd.service');
  const foreign = await answers({ cib: (text) => text.replace(plain, '').replace('/dev/drbd0', '/dev/sdb') });
  t.same(foreign.json.replication, [], 'a DRBD of another service does not count');
});

const missing = (name: string) => ({ configuration: { missingHandlers: [`/usr/lib/drbd/${name}`] } });
const fileSystemHas =
  (operation: string, depth = 0) =>
  (text: string) =>
    text.replace(
      'type="Filesystem">',
      `$&<operations><op id="f" ${operation}><instance_attributes id="f-i"><nvpair id="f-d" name="OCF_CHECK_LEVEL" value="${depth}"/></instance_attributes></op></operations>`,
    );
const usualStop = fileSystemHas('name="stop" timeout="60s"');

test('unsafe settings are found', async (t) => {
  const cases: [Pair, string, RegExp][] = [
    [add('protocol A'), 'problem', /uses protocol A/],
    [add('allow-two-primaries yes'), 'problem', /allows two primaries/],
    [add('after-sb-0pri discard-younger-primary'), 'problem', /after-sb-0pri discard-younger-primary/],
    [add('after-sb-1pri discard-secondary'), 'problem', /after-sb-1pri discard-secondary/],
    [edit(/fencing .*/), 'problem', /no fencing policy/],
    [edit('resource-and-stonith', 'resource-only'), 'warning', /resource-only/],
    [edit(/ fence-peer .*/), 'problem', /no fence-peer handler/],
    [edit(/unfence-peer .*/), 'warning', /no unfence handler/],
    [{ configuration: { version: '9.2.5' } }, 'problem', /handler of r0 is not for DRBD 9/],
    [missing('crm-fence-peer.sh'), 'problem', /crm-fence-peer.sh is not on mn2/],
    [missing('crm-unfence-peer.sh'), 'warning', /crm-unfence-peer.sh is not on mn2/],
    [add('ko-count 0'), 'warning', /ko-count 0, so a hung disk on the passive node stops all writes/],
    [{ cib: fileSystemHas('name="stop" timeout="40s"') }, 'warning', /waits 42 s .* stop of fs times out after 40s/],
    [{ cib: usualStop, ...add('timeout 100') }, 'warning', /waits 70 s/],
    [{ cib: usualStop, ...add('ko-count 10') }, 'warning', /waits 60 s/],
    [{ cib: fileSystemHas('name="monitor" timeout="40s"', 20) }, 'warning', /the monitor of fs times out/],
    [{ configuration: { hostname: 'mn2.example.org' } }, 'problem', /would ban this node too/],
    [{ startsAtBoot: true }, 'warning', /drbd.service is enabled/],
    [{ cib: (text) => text.replace(/<op id="m2"[^>]*>/, '') }, 'warning', /no monitor for the role Unpromoted/],
  ];
  for (const [pair, state, evidence] of cases) {
    const { result, wrong } = await answers(pair);
    t.match(result('drbd-settings'), { state, evidence }, `${evidence}`);
    t.same(wrong, ['drbd-settings']);
  }
  for (const line of ['protocol C', 'allow-two-primaries no', 'after-sb-0pri discard-zero-changes']) {
    t.same((await answers(add(line))).wrong, [], line);
  }
  for (const cib of [usualStop, fileSystemHas('name="monitor" timeout="40s"')])
    t.same((await answers({ cib })).wrong, []);
});

test("the advice is for the module's version, and for both if that is unknown", async (t) => {
  const cases = [
    [/ fence-peer .*/, /crm-fence-peer\.sh/, /crm-fence-peer\.9\.sh/],
    [/unfence-peer .*/, /crm-unfence-peer\.sh/, /crm-unfence-peer\.9\.sh/],
    [/fencing .*/, /disk section/, /net section/],
  ] as const;
  for (const [line, ...variants] of cases) {
    const named = async (version: string | undefined) => {
      const { result } = await answers({ ...edit(line), configuration: { version } });
      return variants.map((variant) => variant.test(result('drbd-settings')?.advice ?? ''));
    };
    t.same(await named('8.4.11'), [true, false], `${line}`);
    t.same(await named('9.3.3'), [false, true]);
    t.same(await named(undefined), [true, true]);
  }
});

const property = (name: string, value: string) => (text: string) =>
  text.replace('</cluster_property_set>', `<nvpair id="own" name="${name}" value="${value}"/>$&`);
const noTwoNode = `nodelist {\n${['mn1', 'mn2'].map((name) => `node {\nname: ${name}\n}\n`).join('')}}\n`;
const ignoring = { cib: property('no-quorum-policy', 'ignore'), corosync: noTwoNode };
const oldHandler = 'test $crmd = online';
const promoteIn = (timeout: string) => (text: string) =>
  text.replace('<op id="m1"', `<op id="up" name="promote" timeout="${timeout}"/>$&`);
const stamped = (text: string) => text.replaceAll('crmd="online"', 'crmd="1790000000"');

test('a pair whose fence-peer handler would fail is not ready, and can still be moved', async (t) => {
  const cases: [Pair, string, RegExp][] = [
    [{ ...ignoring, handler: 'fail_if_no_quorum=true' }, 'cluster-survivor', /needs quorum despite no-quorum-policy/],
    [{ cib: withoutClone }, 'drbd-settings', /handler fails, because no clone manages r0/],
    [edit('fence-peer.sh', 'fence-peer.sh -i gone'), 'drbd-settings', /because there is no gone/],
    [edit(/ fence-peer .*/), 'drbd-settings', /no fence-peer handler/],
    [{ configuration: { version: '9.2.5' } }, 'drbd-settings', /not for DRBD 9/],
    [{ on: 'mn1', ...missing('crm-fence-peer.sh') }, 'drbd-settings', /is not on mn1/],
    [{ handler: oldHandler, cib: stamped }, 'drbd-settings', /waits 90 s .* times out after 20 s/],
    [{ handler: oldHandler, cib: (text) => stamped(promoteIn('90s')(text)) }, 'drbd-settings', /after 90 s/],
  ];
  for (const [pair, id, why] of cases) {
    const { code, json, result, wrong, move } = await answers(pair);
    t.same({ code, wrong, move }, { code: 1, wrong: [id], move: 'to mn1' }, `${why}`);
    t.match(json.notes, [/^the management node cannot fail over: /]);
    t.match(json.notes[0], why);
    t.match(result(id), { state: 'problem', evidence: why });
  }
});

test('a fence-peer handler that works, or is never called, does not affect readiness', async (t) => {
  const healthy: Pair[] = [
    ignoring,
    { handler: 'fail_if_no_quorum=true', cib: ignoring.cib },
    { handler: oldHandler },
    { handler: `${oldHandler}\ncrmd=online`, cib: stamped },
    { cib: withoutClone, ...edit('fence-peer.sh', 'fence-peer.sh --master-id fs') },
  ];
  for (const pair of healthy) {
    const { code, wrong } = await answers(pair);
    t.same({ code, wrong }, { code: 0, wrong: [] });
  }
  const slow = await answers({ handler: oldHandler, cib: (text) => stamped(promoteIn('180s')(text)) });
  t.equal(slow.code, 0);
  t.match(slow.result('drbd-settings'), { state: 'warning', evidence: /delays a takeover/, advice: /9\.31 or later/ });
  const unused = await answers({ ...ignoring, handler: 'fail_if_no_quorum=true', ...edit(/fencing .*/) });
  t.same([unused.code, unused.wrong], [0, ['drbd-settings']]);
});

test('a handler for the crmadmin of Pacemaker 2.0 gets a warning from 2.1 on, and the pair stays ready', async (t) => {
  const handler = `${oldHandler} && crmadmin -t $(( tenths * 100 )) -S $peer`;
  const { code, move, result } = await answers({ handler });
  t.same({ code, move }, { code: 0, move: 'to mn1' });
  t.match(result('drbd-settings'), { state: 'warning', evidence: /crmadmin/, advice: /9\.31 or later/ });
  const onOldPacemaker = await answers({ handler, mon: (text) => text.replace('version="2.1.5-', 'version="2.0.5-') });
  t.same(onOldPacemaker.wrong, ['cluster-release']);
  const withTimeStamps = await answers({ handler, cib: stamped });
  t.match(withTimeStamps.result('drbd-settings'), { state: 'problem' }, 'the warning hides no problem');
});

test('with auto-promote, the advice is to add a clone as well as the handler', async (t) => {
  const { result } = await answers({ cib: withoutClone, ...edit(/ (fencing|fence-peer) .*/g) });
  t.match(result('drbd-settings'), { state: 'problem', advice: /^first put r0 under a promotable clone/ });
  t.notMatch(result('drbd-settings')?.advice, /set the handler|set fencing/);
});
