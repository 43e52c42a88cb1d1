import { test } from 'tap';
import { commandsMatching } from '../lab/command-lines';
import { waitUntil } from '../lab/processes';
import { guideBlocks } from './support/guide-commands';
import { follow } from './support/quick-start-steps';
import { SanDisk } from './support/san-disk';
import { Site } from './support/site';
import { namesSnapshot } from './support/snapshots';

// The emergency procedure of docs/guide/emergencies.md, on a pair with --device. cluster/failover has its refusals.

const limit = { timeoutMs: 300_000 };
const directory = '/srv/xcat';
const mount = ['mount', SanDisk.path, directory];

test('without Pacemaker, a host takes over from one that is off, and hands back to the cluster', async (t) => {
  const words = ['--device', SanDisk.path, '--fstype', 'ext4', '--serve-at-once'];
  const site = await Site.fresh('without-pacemaker', (line) => t.comment(line), { directory, words });
  t.teardown(() => site.lab.down());
  const disk = await SanDisk.attach(site.lab);
  t.teardown(() => disk.detach());
  const [mn1, mn2] = site.lab.nodes;
  for (const node of [mn1, mn2]) await node.run(['mkdir', '-p', directory]);
  await disk.keepAtBoot(mn1);
  await mn1.run(mount);
  for (const node of [mn1, mn2]) await site.setUp(node.name);
  await site.waitActive('mn1');
  for (const node of [mn2, mn1]) await node.run(['systemctl', 'disable', '--now', 'pacemaker'], limit);

  const ownNames = await namesSnapshot(mn1);
  const guarded = await mn1.exec(['xcatha-failover', '--activate'], limit);
  await follow(mn1, commandsMatching(guarded.stdout + guarded.stderr, /blockdev/));
  await mn1.run(mount);
  await mn1.run(['xcatha-failover', '--activate'], limit);
  await site.defineComputeNode(mn1, 'cn9', 19);
  await mn1.powerCut();
  await waitUntil(async () => disk.users().length === 0, limit.timeoutMs, 'mn1 has lost the disk');

  const [mounting = [], takeover = []] = guideBlocks('emergencies.md', 'Taking over without Pacemaker');
  const inLab = (line: string) => line.replaceAll('/dev/mapper/xcat', SanDisk.path).replace('/shared/xcat', directory);
  await follow(mn2, mounting.map(inLab));
  const unconfirmed = await mn2.exec(['xcatha-failover', '--activate'], limit);
  t.match(unconfirmed.stdout + unconfirmed.stderr, '[owner-held]');
  t.strictSame(site.holders(), [], 'nothing starts until the administrator confirms that mn1 is off');
  await follow(mn2, takeover);
  t.match(await site.xcat(mn2, 'nodels', 'cn9'), /^cn9$/m, 'mn2 has the last change of mn1');

  await mn2.run(['xcatha-failover', '--deactivate'], limit);
  await mn2.run(['umount', directory]);
  await mn2.run(['systemctl', 'start', 'pacemaker'], limit);
  await site.waitActive('mn2', limit.timeoutMs);
  t.match(await site.xcat(mn2, 'nodels', 'cn9'), /^cn9$/m, 'the cluster runs the same data');

  // Pacemaker does not start there, so no stop action can do the cleanup's work.
  await mn1.boot();
  t.equal(await namesSnapshot(mn1), ownNames, 'mn1 has its own names back after the boot');
});
