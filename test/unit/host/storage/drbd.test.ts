import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { isInSync, parseDrbdStates } from '../../../../lib/host/storage/drbd';
import { parseDrbdOptions, readCrmHandler } from '../../../../lib/host/storage/drbd-configuration';
import { Deadline } from '../../../../lib/ocf/deadline';
import { sourceTree } from '../../support';

const lib = '../../../../lib';
const recorded = (name: string) => readFileSync(join(sourceTree, 'test/unit/host/recorded', `${name}.output`), 'utf8');

test('the recorded states of DRBD 8.4.11 are parsed', async (t) => {
  const cases = {
    'in-sync': { role: 'Primary', disk: 'UpToDate', minors: [0], peers: [{ role: 'Secondary', disk: 'UpToDate' }] },
    synchronising: {
      peers: [{ connection: 'Connected', replication: 'SyncSource', disk: 'Inconsistent', percent: 28, sent: 29492 }],
    },
    suspended: { suspended: 'fencing', peers: [{ connection: 'Connecting', disk: 'DUnknown' }] },
    standalone: { role: 'Secondary', disk: 'UpToDate', peers: [{ connection: 'StandAlone', replication: 'Off' }] },
    diskless: { disk: 'Diskless', peers: [{ role: 'Primary', replication: 'Established' }] },
  };
  for (const [name, expected] of Object.entries(cases)) {
    const states = parseDrbdStates(recorded(`drbd-8.4-${name}`));
    t.match(states, [{ name: 'xcat', ...expected }], name);
    const peers = states.flatMap((state) => state.peers.map((peer) => [peer.name, isInSync(state, peer)]));
    t.strictSame(peers, [[undefined, name === 'in-sync']]);
  }
  t.same(parseDrbdStates('exists -\n'), []);
});

test('the recorded states of DRBD 9.3.3 are parsed', async (t) => {
  const alone = { connection: 'Connecting', role: 'Unknown', replication: 'Off', percent: undefined };
  const cases = {
    'in-sync': [{ name: 'xcat', role: 'Secondary', minors: [0], peers: [{ name: 'mn1', role: 'Primary' }] }],
    takeover: [{ role: 'Primary', disk: 'UpToDate', peers: [{ ...alone, name: 'mn1', disk: 'Outdated' }] }],
    outdated: [{ role: 'Secondary', disk: 'Outdated', peers: [{ ...alone, disk: 'DUnknown' }] }],
    // These two have both ends of the connection, as two resources of one kernel.
    'split-brain': [
      { name: 'tb', role: 'Primary', minors: [11], peers: [{ name: 'other', connection: 'StandAlone' }] },
      { name: 'ta', role: 'Secondary', minors: [10], peers: [{ name: 'new', connection: 'StandAlone' }] },
    ],
    diskless: [
      { name: 'tb', disk: 'UpToDate', peers: [{ disk: 'Diskless', replication: 'Established', sent: 16 }] },
      { name: 'ta', disk: 'Diskless', peers: [{ disk: 'UpToDate', replication: 'Established', sent: 0 }] },
    ],
  };
  for (const [name, expected] of Object.entries(cases)) {
    const states = parseDrbdStates(recorded(`drbd-9-${name}`));
    t.has(states, expected, name);
    t.strictSame(
      states.map((state) => [state.suspended, ...state.peers.map((peer) => isInSync(state, peer))]),
      expected.map(() => [undefined, name === 'in-sync']),
    );
  }
});

test('of several volumes the worst one counts, for each peer separately', async (t) => {
  // No recording has a second volume or a third node, so their lines are copies of recorded ones.
  const text = recorded('drbd-9-in-sync');
  const lines = (pattern: RegExp) => text.match(pattern)?.join('') ?? '';
  const volume = lines(/^exists (peer-)?device .*\n/gm)
    .replaceAll('volume:0', 'volume:1')
    .replace('minor:0', 'minor:1')
    .replace('Established peer-disk:UpToDate', 'SyncSource peer-disk:Inconsistent')
    .replace('out-of-sync:0', 'out-of-sync:131050');
  const peer = lines(/^exists (connection|peer-device) .*\n/gm).replaceAll('0 conn-name:mn1', '2 conn-name:mn3');
  const peers = [
    { name: 'mn1', disk: 'Inconsistent', replication: 'SyncSource', percent: 75 },
    { name: 'mn3', disk: 'UpToDate', replication: 'Established', percent: undefined },
  ];
  t.has(parseDrbdStates(text + volume + peer), [{ disk: 'UpToDate', minors: [0, 1], peers }]);
});

test('options are parsed from drbdadm dump of 8.4 and 9, including the common section', async (t) => {
  for (const release of ['8.4', '9']) {
    const options = parseDrbdOptions(recorded(`drbdadm-${release}-dump`));
    t.match(options, {
      protocol: ['A'],
      // 8.4 repeats it for each host.
      fencing: Array(release === '9' ? 1 : 3).fill('resource-and-stonith'),
      'allow-two-primaries': ['yes'],
      'after-sb-0pri': ['discard-younger-primary'],
      'fence-peer': [/^\/usr\/lib\/drbd\/crm-fence-peer(\.9)?\.sh --timeout 60$/],
      'pri-lost': ['a; echo b > /x'],
    });
    t.notOk(options['shared-secret']);
  }
});

test('the DRBD version is that of the loaded module, or else of the installed one', async (t) => {
  const version = async (loaded: string | undefined, installed: string) => {
    const run = async (program: string) => ({ stdout: program === 'modinfo' ? installed : '' });
    const { drbdConfiguration } = t.mockRequire(`${lib}/host/storage/drbd-configuration`, {
      [`${lib}/host/programs/run`]: { runForOutput: async () => 'resource r0 {}', runToEnd: run },
      [`${lib}/host/files/local-file`]: { readLocalFile: () => loaded },
    });
    return (await drbdConfiguration('r0', undefined, Deadline.in(60_000))).version;
  };
  t.equal(await version(undefined, '9.3.3'), '9.3.3');
  t.equal(await version('version: 8.4.11 (api:1/proto:86-101)', '9.3.3'), '8.4.11');
  t.equal(await version(undefined, ''), undefined);
});

test('the behaviour of a fence-peer handler is determined from its script and its arguments', async (t) => {
  const program = '/usr/lib/drbd/crm-fence-peer.9.sh';
  const handler = (text: string, words = '') => readCrmHandler(`${program}${words}`, () => text);
  const compares = 'test $crmd = "online"\n';
  t.same(handler(compares), {
    ...{ program, needsQuorum: false, readsTimeStamps: false, knowsNewCrmadmin: true },
    ...{ waitSeconds: 90, target: undefined, usesAttribute: false },
  });
  t.has(handler(`${compares}  # crmd="online" fail_if_no_quorum=true`), { needsQuorum: false, readsTimeStamps: false });
  t.has(handler(`${compares}crmd="online"\nfail_if_no_quorum=true`), { needsQuorum: true, readsTimeStamps: true });
  t.has(handler('ask_the_cluster'), { readsTimeStamps: true }, 'one that does not read the node states');
  const given = { waitSeconds: 30, target: 'fs', usesAttribute: true };
  for (const words of [' -t 30 -i fs -a site', ' --timeout=30 --master-id fs --fencing-attribute=site'])
    t.has(handler('', words), given, words);
  t.has(handler('', ' --dc-timeout 30; logger -t 5'), { waitSeconds: 90 });
  t.has(
    readCrmHandler(`/usr/bin/logger lost; ${program}`, () => ''),
    { program },
  );
  t.equal(
    readCrmHandler('/usr/local/sbin/own-handler', () => compares),
    undefined,
  );
  t.equal(
    readCrmHandler(program, () => undefined),
    undefined,
  );
});
