import { rmSync, symlinkSync } from 'node:fs';
import type { Test } from 'tap';
import { mountAt, readMounts } from '../../../lib/host/storage/mounts';
import { Random } from '../../campaign/random';
import { waitUntil } from '../../lab/processes';
import * as host from './host';
import { device, install, over, places, type Step, shared, tenant, top } from './host';
import { randomTenant } from './layouts';
import { oldService, own, rootless, runs, seeds, service, slave, started, test } from './support';

// The stops of a move on a pair with xcat-disk: xcat-shareddata, the host's unmount, and xcat-disk. FSTYPE=xfs runs them on XFS.

const impatient = { OCF_RESKEY_stall_timeout: '1s' };
const busy = { code: 1, reason: /disk-busy.*stays in use/ };

async function stopGroup(t: Test, parameters = {}): Promise<void> {
  host.setCluster('ordered');
  await host.disk('start', parameters);
  const { code, ...rest } = await host.stop('mn1');
  t.equal(code, 0, 'xcat-shareddata stops', rest);
}

async function stopDisk(t: Test, parameters = {}): Promise<string> {
  const { code, reason, log } = await host.disk('stop', parameters);
  t.equal(code, 0, 'xcat-disk stops', { reason, log });
  t.ok(host.isFree(), 'the disk is free at once', { log });
  return log;
}

test('xcat-disk runs where it was started or the directory is mounted, and nowhere else', async (t) => {
  const probe = async () => (await host.disk('monitor')).code;
  t.equal(await probe(), 0, 'before any start');
  await host.unmountDisk();
  t.equal(await probe(), 0, 'until it is stopped');
  t.equal(await stopDisk(t), '');
  t.equal(await stopDisk(t), '', 'the stop can be repeated');
  t.equal(await probe(), 7);
  await host.disk('start');
  t.equal(await probe(), 0);
});

test('a restart of the group ends nothing, and the disk is freed if it then moves without another stop', async (t) => {
  const pids = [await started(t, own('user')), await started(t, service)];
  await stopGroup(t);
  t.strictSame(pids.map(runs), [true, true]);
  await host.unmountDisk();
  t.match(await stopDisk(t), `(${pids[0]}): it keeps a mount namespace`);
  t.strictSame(pids.map(runs), [false, true]);
});

const uses: readonly Step[] = [
  ['chdir', shared],
  ['chroot', shared],
  ['open', `${shared}/file`],
  ['map', `${shared}/file`],
];
for (const use of uses) {
  test(`after a lazy unmount, a process that holds the disk by ${use[0]} is ended, but none with the same paths`, async (t) => {
    const pid = await started(t, [use]);
    await stopGroup(t);
    host.sh('umount', '--lazy', shared);
    const innocent = await started(t, [...slave, ['mount', 'tmpfs', shared], ['chdir', shared], ['detach', shared]]);
    t.match(await stopDisk(t), `(${pid}): it uses a file or directory on ${device}`);
    t.strictSame([pid, innocent].map(runs), [false, true]);
  });
}

test('a path that is busy because of a mapped file is detached, and the process is ended when the disk leaves', async (t) => {
  host.sh('cp', `${shared}/file`, install);
  const pid = await started(t, [['map', `${install}/file`]]);
  await stopGroup(t);
  await host.unmountDisk();
  await stopDisk(t);
  t.notOk(runs(pid));
});

test('a mount by hand, while the Filesystem resource was stopped, is removed', async (t) => {
  await stopGroup(t);
  host.sh('mount', device, places[0]);
  await started(t, [['chdir', places[0]]]);
  await stopDisk(t);
});

test('the stop of a deleted xcat-disk leaves the mounted disk alone, but not on a guess', async (t) => {
  await host.disk('start');
  const pid = await started(t, [['chdir', shared]]);
  host.setCluster('down');
  t.equal((await host.disk('stop')).code, 1);
  host.setCluster('unordered');
  t.equal((await host.disk('stop')).code, 0);
  t.ok(runs(pid) && mountAt(readMounts(), shared));
});

test('a disk that the host was using before the start is left alone, unless it has a persistent name', async (t) => {
  await host.unmountDisk();
  host.sh('mount', device, places[0]);
  const pid = await started(t, [['chdir', places[0]]]);
  await host.disk('start');
  t.match(await host.disk('stop'), { code: 0, log: /left alone/ });
  t.ok(runs(pid));
  symlinkSync(device, `${top}/link`);
  await host.disk('start', { OCF_RESKEY_device: `${top}/link` });
  await stopDisk(t);
});

test('a program that only reads the device, as udev does, neither delays the stop nor is ended', async (t) => {
  const pid = await started(t, [['open', device]]);
  await stopGroup(t);
  await host.unmountDisk();
  t.equal(await stopDisk(t), '');
  t.ok(runs(pid));
});

test('the stop waits while a program has the device exclusively, and fails after stall_timeout', async (t) => {
  await stopGroup(t);
  await host.unmountDisk();
  const pid = await started(t, [['claim', device]]);
  t.match(await host.disk('stop', impatient), busy);
  t.equal((await host.disk('monitor')).code, 0, 'the resource still runs');
  const stop = stopDisk(t);
  await waitUntil(() => host.log().includes('still in use'), 120_000, 'the stop waits');
  process.kill(pid);
  await stop;
});

test('the stop succeeds for a device that does not exist', async (t) => {
  await host.unmountDisk();
  const missing = { OCF_RESKEY_device: '/dev/disk/by-label/none' };
  for (const action of ['start', 'stop']) t.equal((await host.disk(action, missing)).code, 0);
});

test('the disk is freed when its link has gone and the parameter is invalid', async (t) => {
  symlinkSync(device, `${top}/link`);
  await host.disk('start', { OCF_RESKEY_device: `${top}/link` });
  await started(t, own('user'));
  await host.unmountDisk();
  rmSync(`${top}/link`);
  await stopDisk(t, { OCF_RESKEY_device: 'typo' });
});

test('the loop device of an image file is freed', async (t) => {
  await started(t, own('user'));
  await host.unmountDisk();
  await stopDisk(t, { OCF_RESKEY_device: host.image });
});

/** A way to hold the disk that the stop of xcat-shareddata cannot see. */
interface Way {
  readonly name: string;
  readonly beforeStop?: (t: Test) => Promise<unknown>;
  readonly afterStop?: (t: Test) => Promise<unknown>;
  /** Nothing traces it to the disk, so the node has to be fenced. */
  readonly isUntraceable?: boolean;
  /** Sandboxes that would follow the host are left with the disk, and not all of them can be unmounted. */
  readonly strandsSandboxes?: boolean;
}

/** As an image build does with /dev. */
async function bindDevices(): Promise<void> {
  host.sh('mount', '--mkdir', '-t', 'tmpfs', 'tmpfs', `${top}/dev`);
  host.sh('mount', '--mkdir', '-t', 'tmpfs', 'tmpfs', `${top}/dev/pts`);
  host.sh('mount', '--mkdir', '--rbind', `${top}/dev`, `${install}/image/dev`);
}

const ways: readonly Way[] = [
  { name: 'a namespace from while the group was stopped', afterStop: (t) => started(t, own('user')) },
  {
    name: 'a bind just before the unmount',
    afterStop: (t) => started(t, [...slave, ['bind', shared, places[0]], ['chdir', places[0]]]),
  },
  {
    name: 'a shell in a lazily unmounted directory',
    beforeStop: (t) =>
      started(t, [
        ['mkdir', `${top}/lazy`],
        ['bind', `${shared}/other`, `${top}/lazy`],
        ['chdir', `${top}/lazy`],
        ['detach', `${top}/lazy`],
      ]),
  },
  {
    name: 'an rbind below a shared path',
    beforeStop: bindDevices,
    strandsSandboxes: true,
  },
  {
    name: "an rbind whose copy lies below a service's root, where no mount table shows it",
    beforeStop: (t) => started(t, oldService).then(bindDevices),
    strandsSandboxes: true,
    isUntraceable: true,
  },
  {
    name: 'an overlay with relative layers',
    beforeStop: (t) => started(t, [...slave, ['chdir', shared], ['overlay', over('other'), places[0]], ['chdir', '/']]),
    isUntraceable: true,
  },
  {
    name: 'an overlay on a bind that is gone',
    beforeStop: (t) =>
      started(t, [
        ...slave,
        ['bind', shared, places[2]],
        ['overlay', over(places[2]), places[0]],
        ['detach', places[2]],
      ]),
    isUntraceable: true,
  },
];

for (const seed of seeds) {
  const random = new Random(`disk layout ${seed}`);
  const layout = Array.from({ length: random.between(1, 3) }, () => ({
    ...randomTenant(random),
    isLate: random.next() < 0.3,
  }));
  const way = ways[seed % ways.length];
  test(
    `random layout ${seed}, with ${way.name}: ${way.isUntraceable ? 'the stop fails' : 'the disk is freed'}`,
    async (t) => {
      const innocent = [await started(t, service)];
      const sandboxes = way.strandsSandboxes ? [] : [oldService, rootless];
      for (const steps of sandboxes) innocent.push(await started(t, steps));
      innocent.push(
        await started(t, [...slave, ['chdir', top], ['overlay', over('opt'), places[0]], ['chdir', places[0]]]),
      );
      for (const { steps, anchor } of layout.filter(({ isLate }) => !isLate)) await tenant(steps, anchor);
      await way.beforeStop?.(t);
      await stopGroup(t);
      for (const { steps, anchor } of layout.filter(({ isLate }) => isLate)) await tenant(steps, anchor);
      await way.afterStop?.(t);
      await host.unmountDisk();
      if (way.isUntraceable) t.match(await host.disk('stop', impatient), busy);
      else await stopDisk(t);
      t.strictSame(innocent.filter(runs), innocent, 'namespaces that follow the host go on');
      if (!t.passing()) t.comment(JSON.stringify(layout));
    },
    random.pick(['bind', 'symlink']),
  );
}
