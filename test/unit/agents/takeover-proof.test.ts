import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { agent } from '../../../agents/xcat-shareddata';
import { flushPendingWrites, publishFlushReport } from '../../../lib/resources/shared-data/flush-report';
import { type Machine, machine, type Program } from './machine';

const manifest = { layout: 1, set: 'our-set', database: 'sqlite', xcatVersion: '2.17', paths: [] };
const data = {
  '/shared/.xcatha/manifest.json': JSON.stringify(manifest),
  '/shared/install/file': 'shared',
};
const parameters = { directory: '/shared', links: '/install' };
const record = '/shared/.xcatha/owner.json';
const held = { node: 'mn2', boot: 'b1', claim: 'c', since: 100, state: 'held', byCluster: true };
const claimAgeSeconds = 3600;

/** What the cluster knows of mn2, whose record is still held. */
interface Peer {
  readonly owner?: object;
  readonly attributes?: Readonly<Record<string, string>>;
  readonly storedReport?: string;
  readonly history?: readonly { readonly secondsAgo: number; readonly action?: string; readonly status?: string }[];
  readonly failing?: readonly string[];
  readonly hasFencing?: boolean;
  readonly maintenance?: boolean;
  /** Whether it is online at each call of crm_mon; the last value stays. */
  readonly online?: readonly boolean[];
  /** Its node state has no resource history. */
  readonly isForgotten?: boolean;
  readonly nodeMaintenance?: boolean;
  readonly hasQuorum?: boolean;
  readonly stonithAction?: string;
  readonly fencingFails?: boolean;
  readonly isReadOnly?: boolean;
  /** What the fencer has logged. With it, the history has uptimes for dates, as in Pacemaker 2.1.2. */
  readonly logged?: readonly (readonly [secondsAgo: number, message: string])[];
}

function takeOver(t: Test, peer: Peer) {
  return survivor(t, peer).start();
}

/** mn1, on which the shared data can be started several times. */
function survivor(t: Test, peer: Peer) {
  const { owner = held, attributes = {}, storedReport, history = [], failing = [], hasFencing = true } = peer;
  const eventOf = ({ secondsAgo = 0, action = 'reboot', status = 'success' }) => {
    const completed = new Date((peer.logged ? 1_000_000 : Date.now()) - 1000 * secondsAgo)
      .toISOString()
      .replace('T', ' ');
    return `<fence_event action="${action}" target="mn2" status="${status}" completed="${completed}"/>`;
  };
  const events = history.map(eventOf);
  const fencerCalls: string[] = [];
  // The clock of the file server is years behind.
  const stamps = `${1e9}\n${1e9 - claimAgeSeconds}\n`;
  const online = [...(peer.online ?? [true])];
  const programs: Record<string, Program> = {
    cibadmin: () =>
      `<cib><configuration><crm_config><cluster_property_set id="options">
        <nvpair name="stonith-action" value="${peer.stonithAction ?? 'reboot'}"/>
      </cluster_property_set></crm_config><nodes/><resources/><constraints/></configuration>
      <status><node_state uname="mn1" expected="member"><lrm/></node_state>
      <node_state uname="mn2" expected="down">${peer.isForgotten ? '' : '<lrm/>'}</node_state></status></cib>`,
    journalctl: () =>
      peer.logged
        ?.map(([ago, text]) => `${(Date.now() / 1000 - ago).toFixed(6)} mn1 pacemaker-fenced[7]:  notice: ${text}\n`)
        .join(''),
    crm_mon: () =>
      `<pacemaker-result><summary><current_dc with_quorum="${peer.hasQuorum ?? true}"/>
      <cluster_options stonith-enabled="${hasFencing}" maintenance-mode="${peer.maintenance}"/></summary>
      <nodes><node name="mn2" id="2" online="${online.length > 1 ? online.shift() : online[0]}" unclean="false" maintenance="${peer.nodeMaintenance}"/></nodes></pacemaker-result>`,
    attrd_updater: ([, name = '']) =>
      name in attributes ? `name="${name}" value="${attributes[name]}"` : { code: 105 },
    stonith_admin: ([verb, node]) => {
      if (verb === '--history')
        return `<pacemaker-result><list name="fencing history">${events.join('')}</list></pacemaker-result>`;
      fencerCalls.push(`${verb} ${node}`);
      events.push(eventOf({ status: peer.fencingFails ? 'failed' : 'success' }));
      return { code: peer.fencingFails ? 1 : 0 };
    },
    touch: () => undefined,
    stat: (args) => {
      const path = args.at(-1) ?? '';
      if (args[0]?.endsWith('Y')) return stamps;
      return existsSync(path) ? `directory:${path}` : { code: 1, stderr: 'stat: No such file or directory' };
    },
  };
  if (peer.isReadOnly) programs.xcatha = () => JSON.stringify({ error: 'Read-only file system' });
  for (const program of failing) programs[program] = () => ({ code: 102, stderr: 'not connected' });
  const files = {
    ...data,
    [record]: JSON.stringify(owner),
    ...(storedReport && { '/shared/.xcatha/owner.flushed.mn2': storedReport }),
  };
  const mn1 = machine(t, { files, programs });
  mn1.systemd.begin('/usr/sbin/pacemakerd', 4_900_000);
  const start = async () => {
    const outcome = await mn1.run(agent, 'start', { ...parameters, owner_timeout: '5s', CRM_meta_timeout: '40000' });
    const changes = mn1.changes();
    if (!peer.isForgotten) t.strictSame(fencerCalls, [], 'the agent itself fences no node');
    return {
      ...outcome,
      fencerCalls: fencerCalls.join(),
      requested: changes.some((change) =>
        /^cibadmin --modify .*<node_state id="2">.* name="terminate" value="true"/.test(change),
      ),
      withdrawn: changes.some(isWithdrawal),
      owner: JSON.parse(readFileSync(record, 'utf8')).node,
    };
  };
  return { mn1, start };
}

const isWithdrawal = (change: string) => /^cibadmin --delete.*xcatha-terminate/.test(change);

const loggedReboot = "Operation 'reboot' targeting mn2 by mn1 for pacemaker-controld.9@mn1: OK";

const proofs: Readonly<Record<string, Peer>> = {
  'Pacemaker 2.1.2 has fenced': { history: [{ secondsAgo: 2 }], logged: [[2, loggedReboot]] },
  'was confirmed to be off on Pacemaker 2.1.2': {
    history: [{ secondsAgo: 2 }],
    logged: [[2, "Operation 'off' targeting mn2 by a human for stonith_admin.9@mn1: OK"]],
  },
  'was fenced after its claim': { history: [{ secondsAgo: 2 }] },
  'was fenced, with the record of an earlier release': {
    history: [{ secondsAgo: 2 }],
    owner: { ...held, since: undefined },
  },
  'has rebooted': { attributes: { 'xcatha-flushed-shared': 'b2/0' } },
  'reports a flush through the cluster': { attributes: { 'xcatha-flushed-shared': 'b1/200' } },
  'reports a flush on the shared directory': { storedReport: 'b1/200' },
  'has released the record': { owner: { ...held, state: 'released' }, failing: ['attrd_updater', 'stonith_admin'] },
};

for (const [what, peer] of Object.entries(proofs)) {
  test(`the data is taken over without fencing from a node that ${what}`, async (t) => {
    t.match(await takeOver(t, peer), { code: 0, requested: false, owner: 'mn1' });
  });
}

const doubts: Readonly<Record<string, Peer>> = {
  'Pacemaker 2.1.2 has fenced only before its claim, at an uptime that looks recent': {
    history: [{ secondsAgo: 2 }],
    logged: [
      [claimAgeSeconds + 60, loggedReboot],
      [2, loggedReboot.replace('OK', 'Timer expired')],
      [2, loggedReboot.replace('reboot', 'on')],
      [2, loggedReboot.replace('mn2', 'mn22')],
      [2, "Operation 'off' [8] (call 2 from pacemaker-controld.9) targeting mn2 using fence-xcatha returned 0 (OK)"],
    ],
  },
  'has stopped Pacemaker, which erases its attributes': {},
  'says that its storage hangs': { attributes: { 'xcatha-pending-writes': '1' } },
  'has restarted Pacemaker and flushed nothing': { attributes: { 'xcatha-flushed-shared': 'b1/0' } },
  'has rebooted, but its storage has hung since': {
    attributes: { 'xcatha-flushed-shared': 'b2/0', 'xcatha-pending-writes': '1' },
  },
  'has flushed only before its claim': { attributes: { 'xcatha-flushed-shared': 'b1/50' } },
  'has left a report from an earlier boot': { storedReport: 'b0/9000' },
  'was fenced only before its claim': { history: [{ secondsAgo: claimAgeSeconds + 60 }] },
  'was only unfenced, or not fenced successfully': {
    history: [
      { secondsAgo: 2, action: 'on' },
      { secondsAgo: 2, status: 'failed' },
    ],
  },
  'cannot be asked for its attributes': { failing: ['attrd_updater'] },
  'has no fencing history that can be read': { failing: ['stonith_admin'] },
};

for (const [what, peer] of Object.entries(doubts)) {
  test(`the data is not taken, and Pacemaker is asked to fence a node that ${what}`, async (t) => {
    t.match(await takeOver(t, peer), { code: 1, reason: /^\[owned\].*asked to fence/, requested: true, owner: 'mn2' });
  });
}

// Pacemaker ignores the request for an offline node, and would fence it when it joins again.
const withoutRequest: Readonly<Record<string, readonly [Peer, RegExp]>> = {
  'the node has left the cluster': [{ online: [false] }, /stonith_admin --reboot mn2$/],
  'the node leaves meanwhile': [{ online: [true, true, false] }, /stonith_admin --reboot mn2$/],
  'the node joins meanwhile': [{ online: [false, false, true] }, /has just joined or left/],
  'crm_mon fails': [{ failing: ['crm_mon'] }, /stonith_admin --reboot mn2$/],
  'the cluster is in maintenance mode': [{ maintenance: true }, /stonith_admin --reboot mn2$/],
};

for (const [what, [peer, reason]] of Object.entries(withoutRequest)) {
  test(`the data is not taken, and no fencing is requested, when ${what}`, async (t) => {
    t.match(await takeOver(t, peer), { code: 1, reason, requested: false, owner: 'mn2' });
  });
}

const forgotten = { online: [false], isForgotten: true };

test('an absent owner that is not known to have shut down is fenced, and the same start takes the data', async (t) => {
  t.match(await takeOver(t, forgotten), { code: 0, fencerCalls: /^--reboot mn2$/, requested: false, owner: 'mn1' });
});

test('an absent owner is left off if stonith-action says so', async (t) => {
  t.match(await takeOver(t, { ...forgotten, stonithAction: 'off' }), { code: 0, fencerCalls: /^--fence mn2$/ });
});

test('the data is not taken if the fencing of an absent owner fails', async (t) => {
  const outcome = await takeOver(t, { ...forgotten, fencingFails: true });
  t.match(outcome, { code: 1, reason: /fencing it has not succeeded/, fencerCalls: /^--reboot mn2$/, owner: 'mn2' });
});

test('a fencing that has succeeded, but proves nothing, is not reported as failed', async (t) => {
  const outcome = await takeOver(t, { ...forgotten, failing: ['touch'], attributes: { 'xcatha-pending-writes': '1' } });
  t.match(outcome, { code: 1, reason: /although it was fenced/, fencerCalls: /^--reboot mn2$/, owner: 'mn2' });
});

const undatable: Readonly<Record<string, Peer>> = {
  'the storage gives no time for the claim': { ...forgotten, failing: ['touch'] },
  'neither the history nor the journal gives its time': { ...forgotten, logged: [] },
};

for (const [what, peer] of Object.entries(undatable)) {
  test(`a fencing that the start has requested allows the takeover if ${what}`, async (t) => {
    t.match(await takeOver(t, peer), { code: 0, fencerCalls: /^--reboot mn2$/, owner: 'mn1' });
  });
}

const heartbeat = '/shared/.xcatha/owner.alive.mn2';

/** mn1 after a start that has asked for the fencing of mn2, on storage that refuses the claim. */
async function onReadOnlyStorage(t: Test, peer: Peer = {}) {
  const { mn1, start } = survivor(t, { ...forgotten, failing: ['touch'], isReadOnly: true, ...peer });
  writeFileSync(heartbeat, '1\n');
  t.match(await start(), { code: 1, fencerCalls: /^--reboot mn2$/, owner: 'mn2' });
  await mn1.run(agent, 'stop', parameters);
  return start;
}

test('starts that fail on read-only storage fence the absent owner only once', async (t) => {
  const start = await onReadOnlyStorage(t);
  await start();
  t.match(await start(), { code: 1, reason: /Read-only file system/, fencerCalls: /^--reboot mn2$/, owner: 'mn2' });
});

const signsOfLife: Readonly<Record<string, (attributes: Record<string, string>) => void>> = {
  'has claimed the data again': () => writeFileSync(record, JSON.stringify({ ...held, claim: 'later' })),
  'has claimed the data in another boot': () => writeFileSync(record, JSON.stringify({ ...held, boot: 'b2' })),
  'has written a heartbeat': () => writeFileSync(heartbeat, '2\n'),
  'says that its storage hangs': (attributes) => Object.assign(attributes, { 'xcatha-pending-writes': '1' }),
};

for (const [what, live] of Object.entries(signsOfLife)) {
  test(`the owner is fenced again if it ${what} since an earlier start fenced it`, async (t) => {
    const attributes = {};
    const start = await onReadOnlyStorage(t, { attributes });
    live(attributes);
    t.match(await start(), { code: 1, fencerCalls: /^--reboot mn2,--reboot mn2$/, owner: 'mn2' });
  });
}

test('after a failed fencing, the next start fences the owner again', async (t) => {
  const start = await onReadOnlyStorage(t, { fencingFails: true });
  t.match(await start(), { reason: /fencing it has not succeeded/, fencerCalls: /^--reboot mn2,--reboot mn2$/ });
});

const withoutFencer: Readonly<Record<string, Peer>> = {
  'the cluster is in maintenance mode': { maintenance: true },
  'the node is in maintenance': { nodeMaintenance: true },
  'the cluster has no quorum': { hasQuorum: false },
  'the CIB cannot be read': { failing: ['cibadmin'] },
  'crm_mon fails': { failing: ['crm_mon'] },
  'it joins meanwhile': { online: [false, false, true] },
};

for (const [what, peer] of Object.entries(withoutFencer)) {
  test(`an absent owner is not fenced, and keeps the data, when ${what}`, async (t) => {
    t.has(await takeOver(t, { ...forgotten, ...peer }), { code: 1, fencerCalls: '', owner: 'mn2' });
  });
}

test('a fencing request that cannot be written to the CIB is reported', async (t) => {
  t.match(await takeOver(t, { failing: ['cibadmin'] }), { code: 1, reason: /--reboot mn2$/, owner: 'mn2' });
});

test('a start that finds the owner fenced withdraws its request, so that the node is not fenced again', async (t) => {
  t.match(await takeOver(t, { online: [false], history: [{ secondsAgo: 2 }] }), { code: 0, withdrawn: true });
});

test('without fencing, the data is taken from an owner without a heartbeat, unless it reports hung storage', async (t) => {
  await t.test('the data is taken if the owner reports nothing', async (t) => {
    t.match(await takeOver(t, { hasFencing: false }), { code: 0, requested: false, owner: 'mn1' });
  });
  await t.test('the data is not taken if the owner reports hung storage', async (t) => {
    const peer = { hasFencing: false, attributes: { 'xcatha-pending-writes': '1' } };
    t.match(await takeOver(t, peer), { code: 1, reason: /^\[owned\]/, requested: false, owner: 'mn2' });
  });
});

const valueIn = ([, , update = '']: readonly string[]) => update.replace('--update=', '');

test('a stop that cannot release the record reports a flush only after one has succeeded', async (t) => {
  const told: string[] = [];
  const attrd_updater: Program = (args) => void (args.includes('--private') && told.push(valueIn(args)));
  const sync: Program = (args) => ({ code: args.length > 0 ? 1 : 0 });
  const mn1 = machine(t, { files: data, programs: { attrd_updater, sync, cibadmin: () => undefined } });
  mn1.systemd.begin('/usr/sbin/pacemakerd', 4_900_000);
  await mn1.run(agent, 'start', parameters);
  writeFileSync('/proc/uptime', '2000.00 900.00\n');
  rmSync(record);
  t.match(await mn1.run(agent, 'stop', parameters), { code: 0 });
  t.ok(mn1.changes().includes('xcatha internal written /shared mn1'));
  await publishFlushReport('/shared');
  t.strictSame(told, ['this-boot/0']);

  await flushPendingWrites('/shared', 'mn1');
  const changes = mn1.changes();
  t.ok(changes.some(isWithdrawal), 'a fencing that has failed so far is no longer needed');
  t.strictSame(
    changes.filter((change) => change.startsWith('sync')),
    ['sync --file-system /shared', 'sync'],
    'an error from the file system proves nothing',
  );
  t.equal(told.at(-1), 'this-boot/2000');
  t.equal(mn1.files()['/shared/.xcatha/owner.flushed.mn1'], 'this-boot/2000');
});

test('a stop releases the directory that was attached, whatever the parameter says by then', async (t) => {
  const mn1 = machine(t, { files: data });
  await mn1.run(agent, 'start', parameters);
  t.match(await mn1.run(agent, 'stop', { ...parameters, directory: '/elsewhere' }), { code: 0 });
  t.match(JSON.parse(readFileSync(record, 'utf8')), { state: 'released' });
});

/** Returns a node's last flush report, after it has held the data from uptime 100 to 200 and `then` has run. */
async function reportAfter(t: Test, then: (node: Machine) => unknown, beforeStop = () => {}): Promise<string> {
  let report = 'this-boot/0';
  await t.test('the former owner starts and stops cleanly', async (t) => {
    const attrd_updater: Program = (args) => {
      if (args[1] === 'xcatha-flushed-shared') report = valueIn(args);
      return undefined;
    };
    const node = machine(t, { files: data, programs: { attrd_updater, sync: () => undefined } });
    node.systemd.begin('/usr/sbin/pacemakerd', 4_900_000);
    writeFileSync('/proc/uptime', '100.00 0\n');
    await node.run(agent, 'start', parameters);
    writeFileSync('/proc/uptime', '200.00 0\n');
    beforeStop();
    t.match(await node.run(agent, 'stop', parameters), { code: 0 });
    writeFileSync('/proc/uptime', '300.00 0\n');
    await then(node);
  });
  return report;
}

/** Another node finds the record of that claim, as in a snapshot of the storage. */
function takeOverStale(t: Test, report: string) {
  return takeOver(t, { owner: { ...held, boot: 'this-boot' }, attributes: { 'xcatha-flushed-shared': report } });
}

const unfenced = { code: 0, requested: false, owner: 'mn1' };
const probe = (node: Machine) => node.run(agent, 'monitor', { ...parameters, CRM_meta_interval: '0' });

test('a stale owner record causes no fencing of a node that has stopped cleanly', async (t) => {
  t.match(await takeOverStale(t, await reportAfter(t, () => {})), unfenced);
});

test('a stale owner record causes no fencing of a node that has stopped cleanly and restarted Pacemaker', async (t) => {
  t.match(await takeOverStale(t, await reportAfter(t, probe)), unfenced);
});

test('a stale owner record causes no fencing of a node that found another stale record at its stop', async (t) => {
  const putBack = () => writeFileSync(record, JSON.stringify(held));
  t.match(await takeOverStale(t, await reportAfter(t, () => flushPendingWrites('/shared', 'mn1'), putBack)), unfenced);
});

test('an earlier clean stop does not prevent fencing once the node has claimed the data again', async (t) => {
  const report = await reportAfter(t, async (node) => {
    await node.run(agent, 'start', parameters);
    rmSync(record);
    await node.run(agent, 'stop', parameters);
    await probe(node);
  });
  t.match(await takeOverStale(t, report), { code: 1, requested: true, owner: 'mn2' });
});

test('a node that cannot reset its flush attribute does not claim the data', async (t) => {
  await reportAfter(t, async (node) => {
    node.refuse('attrd_updater --name xcatha-flushed-shared --update=this-boot/0 --private');
    const { code } = await node.run(agent, 'start', parameters);
    node.refuse(undefined);
    t.strictSame([code, JSON.parse(readFileSync(record, 'utf8')).state], [1, 'released']);
  });
});
