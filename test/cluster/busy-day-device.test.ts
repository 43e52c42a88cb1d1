import { setTimeout as sleep } from 'node:timers/promises';
import { teardown, test } from 'tap';
import { waitUntil } from '../lab/processes';
import { frozenDisk, setRole } from './busy-day/causes';
import { limit, watchCluster } from './busy-day/pair';
import { begin } from './busy-day/slowdowns';
import { LoopDisk } from './support/loop-disk';
import { Site } from './support/site';

// The row of the busy day that needs fs-xcat. The pair's disk is a file on another disk, the array. While the array is frozen, the
// pair's disk completes no write, and so cannot be unmounted.

const image = '/srv/array/disk';
/** Just below the default stall_timeout. */
const pauseMs = 112_000;

let site: Site;
let array: LoopDisk;

teardown(() => site?.lab.down());

test('a pair is set up with --device', async (t) => {
  const words = ['--device', image, '--fstype', 'ext4', '--mount-options', 'loop', '--serve-at-once'];
  const log = (line: string) => t.comment(line);
  site = await Site.fresh(process.env.LAB ?? 'busy-day-device', log, { directory: '/srv/xcat', words });
  array = await LoopDisk.mount({ lab: site.lab, directory: '/srv/array' }, '3G');
  // Containers have no loop device nodes.
  const devices = 'mknod /dev/loop-control c 10 237; for n in $(seq 0 31); do mknod /dev/loop$n b 7 $n; done';
  for (const node of site.lab.nodes) await node.run(['sh', '-ec', `${devices}; mkdir -p /srv/xcat`]);
  await site.lab.node('mn1').run(['sh', '-ec', `mkfs.ext4 -q ${image} 2G; mount -o loop ${image} /srv/xcat`]);
  for (const { name } of site.lab.nodes) await site.setUp(name);
  await t.resolves(site.waitServed());
});

test('paused-unmount', async (t) => {
  const node = await site.waitActive();
  const target = site.other(node);
  const scene = { site, node, disk: array };
  const staysCalm = watchCluster(t, scene);
  const cluster = () => target.run(['crm_mon', '--one-shot']);
  const unmounting = /fs-xcat\s.*Stopping/;

  // The group stops first, so that the whole pause falls into the stop of fs-xcat.
  await setRole(node, 'g-xcat', 'Stopped');
  const thaw = await begin(t, scene, frozenDisk);
  await site.setStandby(node, 'on');
  await waitUntil(async () => unmounting.test(await cluster()), limit.timeoutMs, 'fs-xcat is stopping');
  await sleep(pauseMs);
  t.match(await cluster(), unmounting, 'the stop still waits');
  await thaw();

  await setRole(target, 'g-xcat', 'Started');
  await site.waitActive(target.name, limit.timeoutMs);
  await site.waitServed();
  await staysCalm(target);
});
