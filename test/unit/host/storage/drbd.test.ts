import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { isInSync, parseDrbdStates } from '../../../../lib/host/storage/drbd';
import { crmHandlerOf, parseDrbdOptions } from '../../../../lib/host/storage/drbd-configuration';
import { sourceTree } from '../../support';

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

// Based on the source of drbdsetup 9; no DRBD 9 was run.
const nine = `exists resource name:r0 role:Primary suspended:no force-io-failures:no write-ordering:flush may_promote:no promotion_score:10102
exists connection name:r0 peer-node-id:1 conn-name:mn2.example.org connection:Connected role:Secondary congested:no
exists connection name:r0 peer-node-id:2 conn-name:witness connection:Connecting role:Unknown congested:no
exists device name:r0 volume:0 minor:7 backing_dev:/dev/sdb disk:UpToDate client:no quorum:yes size:3000 blocked:no
exists device name:r0 volume:1 minor:8 backing_dev:/dev/sdc disk:UpToDate client:no quorum:yes size:1000 blocked:no
exists peer-device name:r0 peer-node-id:1 conn-name:mn2.example.org volume:0 replication:Established peer-disk:UpToDate peer-client:no out-of-sync:0
exists peer-device name:r0 peer-node-id:1 conn-name:mn2.example.org volume:1 replication:SyncSource peer-disk:Inconsistent peer-client:no done:0.00 out-of-sync:1000
exists path name:r0 peer-node-id:1 conn-name:mn2.example.org local:ipv4:10.0.0.1:7789 peer:ipv4:10.0.0.2:7789 established:yes
exists peer-device name:r0 peer-node-id:2 conn-name:witness volume:0 replication:Off peer-disk:DUnknown peer-client:yes out-of-sync:0
exists resource name:home role:Secondary suspended:no-data,quorum
exists device name:home volume:0 minor:9 backing_dev:none disk:Diskless client:no quorum:no size:0
exists -`;

test('DRBD 9 states with several resources, peers and volumes are parsed', async (t) => {
  const peers = [
    { name: 'mn2.example.org', disk: 'Inconsistent', replication: 'SyncSource', percent: 75 },
    { name: 'witness', connection: 'Connecting', disk: 'DUnknown', replication: 'Off' },
  ];
  t.match(parseDrbdStates(nine), [
    { name: 'r0', disk: 'UpToDate', minors: [7, 8], peers },
    { name: 'home', disk: 'Diskless', suspended: 'no-data,quorum' },
  ]);
});

test('options are parsed from drbdadm dump of 8.4 and 9, including the common section', async (t) => {
  for (const release of ['8.4', '9']) {
    const options = parseDrbdOptions(recorded(`drbdadm-${release}-dump`));
    t.match(options, {
      protocol: ['A'],
      fencing: ['resource-and-stonith'],
      'allow-two-primaries': ['yes'],
      'after-sb-0pri': ['discard-younger-primary'],
      'fence-peer': [/^\/usr\/lib\/drbd\/crm-fence-peer(\.9)?\.sh --timeout 60$/],
      'pri-lost': ['a; echo b > /x'],
    });
    t.notOk(options['shared-secret']);
  }
});

test('a fence-peer handler is judged by its code and its arguments', async (t) => {
  const program = '/usr/lib/drbd/crm-fence-peer.9.sh';
  const handler = (text: string, words = '') => crmHandlerOf(`${program}${words}`, () => text);
  const compares = 'test $crmd = "online"\n';
  t.same(handler(compares), {
    ...{ program, needsQuorum: false, readsTimeStamps: false },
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
    crmHandlerOf(`/usr/bin/logger lost; ${program}`, () => ''),
    { program },
  );
  t.equal(
    crmHandlerOf('/usr/local/sbin/own-handler', () => compares),
    undefined,
  );
  t.equal(
    crmHandlerOf(program, () => undefined),
    undefined,
  );
});
