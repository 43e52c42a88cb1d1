import { test } from 'tap';
import { invocations } from '../cluster/support/replacement-steps';
import { statusOn } from '../cluster/support/status-text';
import { guestDisks, type LabNode } from '../lab';
import {
  addDisklessResource,
  assertAuthenticated,
  blankPair,
  drbdStateOn,
  rejoin,
  signatures,
  waitReplicated,
} from './drbd-pair';
import { prepareWrites, verifyWrites, writeAndCut } from './durability';
import { assertConfined, refusalsOfData, slowMonitors } from './support';

// The life of a pair that was set up with --drbd, on SQLite: from two blank disks to the removal.

const limit = { timeoutMs: 300_000 };
/** This monitor keeps its interval until it has seen the suspended writes. */
const watchesStorage = (operation: string) => operation.includes('id="xcat-shareddata-');

test('a pair on DRBD is set up on blank disks, fails over and is removed', async (t) => {
  const site = await blankPair(t, 'drbd-sqlite');
  const [first, second] = site.lab.nodes as [LabNode, LabNode];
  const configuration = () => first.run(['cibadmin', '--query', '--scope', 'configuration']);
  let active = first;
  for (const node of site.lab.nodes) await addDisklessResource(node);

  /** Kills the set-up when it reports this step. */
  const killAt = async (node: LabNode, title: string) => {
    const script = `"$@" >/root/setup.log 2>&1 & until grep -q '${title}' /root/setup.log; do kill -0 $! || exit; sleep 1; done; kill -9 $!`;
    await node.run(['sh', '-c', script, 'sh', ...site.setupCommand], limit).catch(async (error) => {
      throw new Error(`${error.message}: ${await node.readFile('/root/setup.log')}`);
    });
  };

  await t.test('after a killed run the other node is refused, and the rollback leaves a blank disk', async (t) => {
    const before = await configuration();
    await killAt(first, 'is not in use');
    t.match(await first.run(['findmnt', '--output=SOURCE', site.directory]), '/dev/drbd0');
    t.match(await second.exec(site.setupCommand, limit), { code: 2, stderr: /is running on mn1, or was killed there/ });
    t.same(await signatures(second), []);
    await first.run(['xcatha-setup', 'rollback', '--yes'], limit);
    t.same(await signatures(first), []);
    t.equal(await configuration(), before);
    t.equal((await first.exec(['test', '-e', '/etc/drbd.d/xcat.res'])).code, 1);
  });

  await t.test('one command on each node makes a running pair, also after a kill', async (t) => {
    t.comment(await site.setUp(first.name));
    t.equal(await site.lab.cluster.activeNode('xcat-services'), first.name, 'the first node serves alone');
    await slowMonitors(first, (operation) => !watchesStorage(operation));
    await site.defineComputeNode(first, 'cn3', 13);
    t.match(await statusOn(first, limit.timeoutMs), { code: 1, stdout: /run xcatha-setup on mn2/ });
    const started = await invocations(site, first);
    await killAt(second, 'DRBD replicates.*Passed');
    t.comment(await second.run(['xcatha-setup'], limit));
    active = await site.waitActive();
    t.equal(await invocations(site, first), started, 'the second node joins without a restart');
    await waitReplicated(active);
    await assertAuthenticated(t, site.lab.nodes);
    t.match(await site.xcat(active, 'nodels'), /^cn1$/m);
    for (const node of site.lab.nodes) {
      const plan = JSON.parse(await node.run([...site.setupCommand, '--dry-run', '--json'], limit));
      t.equal(plan.changes, false, `another run on ${node.name} has nothing to do`);
    }
  });

  await t.test('the loss of the passive node suspends writes, and restarts nothing', async (t) => {
    const passive = site.other(active);
    const starts = () => active.run(['systemctl', 'show', '--property=InvocationID', 'xcatd', 'named']);
    const before = await starts();
    // As long as a slow fencing device takes, and longer than any monitor waits for the storage.
    const delay = ['--set-parameter', 'pcmk_delay_base', '--parameter-value', '40s'];
    await active.run(['crm_resource', '--resource', `fence-${passive.name}`, ...delay]);
    await passive.powerCut();
    await active.run(['dd', 'if=/dev/zero', 'of=/install/held', 'count=1', 'conv=fsync'], limit);
    const fenced = new Set(site.lab.fencings().map(({ node }) => node));
    t.strictSame([...fenced], [passive.name], 'a write has waited for the fencing');
    t.match(await active.run(['journalctl', '--grep', 'storage-suspended']), 'DRBD xcat blocks writes');
    await active.run(['crm_resource', '--resource', `fence-${passive.name}`, '--delete-parameter', 'pcmk_delay_base']);
    await slowMonitors(active, watchesStorage);
    await rejoin(site, passive);
    t.equal(await starts(), before);
  });

  await t.test('after a move, the other node has the data', async (t) => {
    await site.defineComputeNode(active, 'cn2', 12);
    await site.other(active).run(['xcatha-failover', '--activate'], limit);
    active = await site.waitActive(site.other(active).name);
    t.match(await site.xcat(active, 'nodels'), /^cn2\ncn3$/m);
    t.equal(site.lab.fencings().length, 1, 'no further node was fenced');
  });

  await t.test('a power cut loses no acknowledged write', async (t) => {
    const former = active;
    await prepareWrites(site, former);
    await writeAndCut(site, former);
    active = await site.waitActive(site.other(former).name);
    await verifyWrites(t, site, active);
    await rejoin(site, former);
  });

  await t.test('remove brings the data back, and leaves both disks as they are', async (t) => {
    const passive = site.other(active);
    t.comment(await active.run(['xcatha-setup', 'remove', '--yes'], limit));
    t.comment(await passive.run(['xcatha-setup', 'remove', '--yes'], limit));
    t.match(await site.xcat(active, 'nodels'), /^cn2$/m);
    t.notMatch(await configuration(), /drbd|fs-xcat/);
    for (const node of site.lab.nodes) {
      t.equal(await drbdStateOn(node), undefined, `DRBD is down on ${node.name}`);
      t.equal((await node.exec(['test', '-e', '/etc/drbd.d/xcat.res'])).code, 1);
      t.same(await signatures(node), ['drbd', 'ext4']);
    }
    await passive.run(['mount', '-t', 'ext4', '-o', 'ro', guestDisks.data, '/mnt']);
    t.match(await passive.run(['ls', '/mnt/etc/xcat']), 'nodelist.sqlite');
    await passive.run(['umount', '/mnt']);
    t.match(await passive.exec(site.setupCommand, limit), { code: 2, stderr: /is not blank/ });
  });

  t.strictSame(await refusalsOfData(site.lab), [], 'the current data was never refused');
  await assertConfined(t, site.lab);
});
