import { type Test, test } from 'tap';
import { worstExitCode } from '../../../../lib/commands/check/inspect';
import type { Severity } from '../../../../lib/findings/finding';
import { remedyText } from '../../../../lib/findings/remedy';
import { valueOrSkip } from '../../../../lib/inspection/fact';
import { Failure } from '../../../../lib/ocf/failure';
import { defects } from './defects';
import { constraint, type Defect, inCib, inMon } from './defects/edits';
import { checked, goodFacts, passiveFacts, record } from './samples';

/** The checks that do not apply to an active node on SQLite whose directory the cluster does not mount. */
const skippedOnActive = [
  'group-storage',
  'group-device',
  'group-disk',
  'storage-delegations',
  'drbd-replication',
  'drbd-settings',
  'nodes-users',
  'database-clients',
  'database-schema',
  'database-durable',
  'database-version',
  'site-units',
  'exports-failover',
  'upgrade-database',
];

const skippedOnPassive = [
  ...[
    'group-storage',
    'group-device',
    'group-disk',
    'storage-delegations',
    'drbd-replication',
    'drbd-settings',
    'data-outside',
    'data-missing',
    'nodes-interfaces',
    'nodes-users',
    'database-answers',
    'database-clients',
    'database-schema',
    'database-durable',
  ],
  ...[
    'database-version',
    'xcatd-answers',
    'tables-address',
    'boot-files',
    'dead-addresses',
    'site-domain',
    'policy-trust',
    'service-nodes',
    'boots-finished',
  ],
  ...['services-flush', 'site-units'],
  'dhcp-addresses',
  'exports-failover',
  'upgrade-files',
  'upgrade-database',
];

function idsOf(results: ReturnType<typeof checked>, ...wanted: Severity[]): string[] {
  return results.filter(({ state }) => wanted.includes(state)).map(({ id }) => id);
}

test('a healthy pair passes all checks on the active and the passive node', async (t) => {
  const active = checked(await goodFacts());
  t.same(idsOf(active, 'unknown', 'warning', 'problem'), []);
  t.same(idsOf(active, 'skipped'), skippedOnActive);
  t.equal(worstExitCode(active.map(({ state }) => state)), 0);
  const passive = checked(await passiveFacts());
  t.same(idsOf(passive, 'unknown', 'warning', 'problem'), []);
  t.same(idsOf(passive, 'skipped'), skippedOnPassive);
});

test('before the set-up, a node without a cluster gets one warning and no problem or unknown result', async (t) => {
  const good = await goodFacts();
  const results = checked({
    ...good,
    role: 'plain',
    cluster: { known: undefined },
    corosync: undefined,
    settings: undefined,
    localSet: undefined,
    storage: { why: 'not set up' },
    paths: { why: 'not set up' },
    otherHolder: { why: 'not set up' },
    persistent: { why: 'not set up' },
    xcatd: { why: 'xcatd does not run on this node' },
    tables: { why: 'xcatd does not run on this node' },
  });
  t.same(idsOf(results, 'warning'), ['cluster-running']);
  t.same(idsOf(results, 'unknown', 'problem'), []);
});

test('a cluster that does not answer is a problem on a node that is set up', async (t) => {
  const results = checked(await passiveFacts({ cluster: { why: 'the cluster does not answer' } }));
  t.same(idsOf(results, 'problem'), ['cluster-running']);
  t.ok(idsOf(results, 'skipped').includes('fencing-enabled'), 'checks that need the cluster are skipped');
  t.same(idsOf(results, 'unknown'), []);
});

test('data-retired is ok only if the cluster answers', async (t) => {
  const stateOf = async (changes = {}) =>
    checked(await passiveFacts(changes)).find(({ id }) => id === 'data-retired')?.state;
  t.equal(await stateOf({ cluster: { why: 'the cluster does not answer' } }), 'skipped');
  t.equal(await stateOf(), 'ok');
});

test('a process that only works in the shared data is named, and does not change the exit code', async (t) => {
  const results = checked({ ...(await goodFacts()), diskUsers: { known: ['bash (700)'] } });
  const result = results.find(({ id }) => id === 'data-holders');
  t.match(result, { state: 'ok', evidence: /a move may end bash \(700\)/ });
  t.match(remedyText(result.remedy), 'before a move', 'a recommendation is always shown');
  t.equal(worstExitCode(results.map(({ state }) => state)), 0);
});

test('hung storage is reported by storage-answers, and the checks that read it are skipped', async (t) => {
  const results = checked(await passiveFacts({ storage: { why: 'the storage under /shared/xcat hangs' } }));
  t.same(idsOf(results, 'problem'), ['storage-answers']);
  t.ok(idsOf(results, 'skipped').includes('data-set'));
  t.same(idsOf(results, 'unknown'), []);
});

test('a database that answers is ok, even if the query for its settings fails', async (t) => {
  const good = await goodFacts();
  const databaseAnswer = { known: { problem: undefined, risks: new Error('cannot read the settings of MariaDB') } };
  const results = checked({ ...good, settings: { ...good.settings, database: 'mariadb' }, databaseAnswer });
  t.ok(idsOf(results, 'ok').includes('database-answers'));
  t.equal(results.find(({ id }) => id === 'database-durable').evidence, 'cannot read the settings of MariaDB');
  t.same(idsOf(results, 'unknown'), ['database-durable']);
});

test('name resolution is unknown if its queries ran out of time', async (t) => {
  const resolving = { why: 'no time', failure: new Failure('timeout', 'no time') };
  t.same(idsOf(checked({ ...(await goodFacts()), resolving }), 'unknown'), ['names-resolution']);
});

test('name resolution is unknown if its queries failed for any other reason', async (t) => {
  const resolving = { why: 'ss ended with 1' };
  t.same(idsOf(checked({ ...(await goodFacts()), resolving }), 'unknown'), ['names-resolution']);
});

test('vip-ssh is not ok if sshd listens on no virtual address, and gives no warning', async (t) => {
  const ssh = { known: { state: 'serving', addresses: ['10.88.0.100'], hasNoRule: true } };
  const result = checked({ ...(await goodFacts()), ssh }).find(({ id }) => id === 'vip-ssh');
  t.match(result, { state: 'skipped', evidence: /ssh to 10\.88\.0\.100 is refused.*ListenAddress/ });
});

test('the record of a node that has left the cluster is ignored', async (t) => {
  const look = await goodFacts();
  const facts = 'known' in look.storage ? look.storage.known : undefined;
  if (!facts) throw new Error('the sample has storage');
  const records = [...facts.records, record('mn0', { hostname: 'old', set: 'set-0', xcatVersion: '2.0' })];
  const results = checked({ ...look, storage: { known: { ...facts, records } } });
  t.same(idsOf(results, 'warning', 'problem'), []);
});

test('a check that throws is unknown, with the reason, and the others go on', async (t) => {
  const results = checked(await goodFacts({ time: { why: 'no such bus' }, tools: { why: 'no such directory' } }));
  t.same(idsOf(results, 'unknown'), ['tools-installed', 'time-service', 'time-synchronised']);
  t.equal(results.find(({ id }) => id === 'time-service')?.evidence, 'no such bus');
  t.equal(worstExitCode(results.map(({ state }) => state)), 1);
});

test('each defect is reported by its own check, and by no other', async (t) => {
  for (const defect of defects) await assertReported(t, defect);
});

async function assertReported(t: Test, defect: Defect): Promise<void> {
  const { id, state, evidence, advice, look, edits, also = [], on } = defect;
  const make = on === 'passive' ? passiveFacts : goodFacts;
  const good = await make({}, edits);
  const results = checked({ ...good, ...look?.(good) });
  const own = results.find((result) => result.id === id);
  t.match(own, { state, evidence }, `${id}: ${evidence}`);
  t.ok(own?.advice, `${id} has advice`);
  if (advice) t.match(own?.advice, advice);
  const others = idsOf(results, 'warning', 'problem').filter((other) => other !== id);
  t.same(
    others.filter((other) => !also.includes(other)),
    [],
    `${id}: no other check reports ${evidence}`,
  );
}

test('every check has a test with a defect', async (t) => {
  const found = new Set([
    ...defects.map(({ id }) => id),
    'cluster-running',
    'cluster-conflicts',
    'cluster-tuning',
    'certificates-name',
    'upgrade-unattended',
    'group-registered',
    // In replication.test.ts.
    'drbd-replication',
    'drbd-settings',
  ]);
  t.same(
    checked(await goodFacts())
      .map(({ id }) => id)
      .filter((id) => !found.has(id)),
    [],
  );
});

test('harmless variations of a healthy pair cause no warning', async (t) => {
  const alarms = async (...given: Parameters<typeof goodFacts>) =>
    idsOf(checked(await goodFacts(...given)), 'unknown', 'warning', 'problem');
  const certificates = valueOrSkip((await goodFacts()).certificates).map((one) => ({ ...one, names: ['mn1'] }));
  t.same(await alarms({ certificates: { known: certificates } }), [], "the certificate has the first host's name");
  const bans = ['mn1', 'mn2'].map(
    (node) => `<rsc_location id="${node}-no" rsc-pattern="^lustre" node="${node}" score="-INFINITY"/>`,
  );
  t.same(await alarms({}, constraint(bans.join(''))), [], 'a ban of other resources');
  for (const value of ['no', '0', 'OFF']) {
    const look = await goodFacts(
      {},
      inCib('<nvpair name="ip"', `<nvpair id="h" name="set_hostname" value="${value}"/>$&`),
    );
    t.equal(look.settings?.setHostname, false, `set_hostname=${value}`);
  }
});

test('watchdog fencing satisfies fencing-devices without a fence device', async (t) => {
  const bare = (text: string) =>
    text.replaceAll('class="stonith"', 'class="ocf"').replace(/<fencing-topology>.*<\/fencing-topology>/, '');
  const watchdog = (text: string) =>
    bare(text)
      .replace('name="have-watchdog" value="false"', 'name="have-watchdog" value="true"')
      .replace('name="dc-deadtime" value="2s"', 'name="stonith-watchdog-timeout" value="10s"');
  const verdict = async (cib: (text: string) => string, corosync = 'quorum {\n  device {\n    model: net\n  }\n}\n') =>
    checked(await goodFacts({ corosync }, { cib })).find(({ id }) => id === 'fencing-devices')?.state;
  t.equal(await verdict(watchdog), 'ok');
  t.equal(await verdict(watchdog, ''), 'problem', 'on two nodes only with a quorum device');
  t.equal(await verdict((text) => watchdog(text).replace('value="10s"', 'value="0s"')), 'problem');
});

test('without fence-xcatha, a quorum device settles a fence race but a fencing delay gets a warning', async (t) => {
  const noArbiter = (text: string) => text.replace(/<primitive id="fence-xcatha"[^>]*>/, '');
  const bare = (text: string) => noArbiter(text).replace(/<fencing-topology>.*<\/fencing-topology>/, '');
  const verdict = async (cib: (text: string) => string, corosync?: string) => {
    const look = await goodFacts(corosync === undefined ? {} : { corosync }, { cib });
    return checked(look).find(({ id }) => id === 'fencing-tie');
  };
  const none = await verdict(bare);
  t.match(
    none?.advice,
    'crm configure primitive fence-xcatha stonith:fence_xcatha params ip=10.88.0.100 pcmk_action_limit=-1 pcmk_off_retries=1 pcmk_host_list=mn1,mn2 op monitor interval=60s timeout=60s meta failure-timeout=5min target-role=Stopped and ',
  );
  t.match(
    none?.advice,
    /fencing_topology mn1: fence-xcatha,fence-mn1 mn2: fence-xcatha,fence-mn2 and crm resource start fence-xcatha$/,
  );
  t.match(remedyText(none?.remedy ?? '', 'pcs'), /pcs stonith create fence-xcatha fence_xcatha ip=10\.88\.0\.100 pcmk/);
  t.match(
    remedyText(none?.remedy ?? '', 'pcs'),
    / --disabled and .* and pcs stonith level add 1 mn2 fence-xcatha fence-mn2 and pcs stonith enable fence-xcatha$/,
  );
  const own = await verdict((text) => noArbiter(text).replaceAll('devices="fence-xcatha,', 'devices="'));
  t.match(own?.advice, /; put fence-xcatha in front of the devices of each fencing level \(mn1: .*\), then crm/);
  const kdump = await verdict((text) =>
    bare(text)
      .replace('<resources>', '$&<primitive id="kdump" class="stonith" type="fence_kdump"/>')
      .replace('name="pcmk_reboot_action" value="off"', 'name="pcmk_reboot_timeout" value="3m"'),
  );
  t.match(kdump?.advice, 'fencing_topology mn1: kdump fence-xcatha,fence-mn1 mn2: kdump fence-xcatha,fence-mn2 and ');
  t.match(kdump?.advice, '--resource fence-mn1 --set-parameter pcmk_off_timeout --parameter-value 3m');
  t.match(
    remedyText(kdump?.remedy ?? '', 'pcs'),
    'level add 1 mn2 kdump and pcs stonith level add 2 mn2 fence-xcatha fence-mn2 and ',
  );
  const delayed = (text: string) =>
    bare(text).replace('name="dc-deadtime" value="2s"', 'name="priority-fencing-delay" value="15s"');
  t.equal((await verdict(delayed))?.state, 'warning', 'with a delay, the isolated node can win');
  t.equal((await verdict(bare, 'quorum {\n  device {\n    model: net\n  }\n}\n'))?.state, 'ok');
});

test('group-registered reports a problem if the node is set up but the cluster has no group', async (t) => {
  const good = await passiveFacts(
    {},
    {
      mon: (text) => text.replace(/<group id="g-xcat".*<\/group>/s, ''),
      cib: (text) => text.replace(/<group id="g-xcat".*<\/group>/s, ''),
    },
  );
  const results = checked(good);
  t.match(
    results.find(({ id }) => id === 'group-registered'),
    { state: 'problem', evidence: /no group g-xcat/ },
  );
});

test('the facts are dated when the last has been read, so that no report read meanwhile lies in the future', async (t) => {
  const atStart = await goodFacts({ now: new Date(0) });
  let lastRead = 0;
  const runQueries = async () => {
    lastRead = Date.now();
    return atStart;
  };
  const { gatherSiteFacts } = t.mockRequire('../../../../lib/commands/check/inspect', {
    '../../../../lib/inspection/fact': { ...require('../../../../lib/inspection/fact'), runQueries },
  });
  t.ok((await gatherSiteFacts()).now.getTime() >= lastRead);
});

test('what the set-up would add to the cluster is advised only where there is a set-up', async (t) => {
  const cib = (text: string) =>
    text.replaceAll('load-threshold', 'other').replace(/<fencing-topology.*<\/fencing-topology>/s, '');
  const advising = async (changes: object) =>
    checked(await goodFacts(changes, { cib }))
      .filter(({ advice }) => /--tune-cluster|fence-xcatha/.test(advice))
      .map(({ id }) => id);
  t.strictSame(await advising({}), ['cluster-tuning', 'fencing-tie']);
  t.strictSame(await advising({ settings: undefined, role: 'plain' }), []);
});

test('a pending fencing is unknown, and does not hide the failure of the attempt before it', async (t) => {
  const resultOf = async (...newestFirst: string[]) => {
    const events = newestFirst.map((status) => `<fence_event target="mn1" action="reboot" status="${status}"/>`);
    const edits = inMon('</resources>', `</resources><fence_history>${events.join('')}</fence_history>`);
    return checked(await goodFacts({}, edits)).find(({ id }) => id === 'fencing-failures');
  };
  t.has(await resultOf('pending'), { state: 'unknown', evidence: 'reboot of mn1: pending', advice: '' });
  t.has(await resultOf('pending', 'success', 'failed'), { state: 'unknown' });
  t.match(await resultOf('pending', 'failed'), { state: 'problem', evidence: 'mn1: failed', advice: 'repair the' });
  t.has(await resultOf('success', 'failed'), { state: 'ok' });
});
