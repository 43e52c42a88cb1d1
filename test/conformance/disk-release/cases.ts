import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Test } from 'tap';
import { attachPath, detachPath } from '../../../lib/host/storage/attach-detach';
import { processesToBeKilled } from '../../../lib/host/storage/disk-holders';
import { readMounts } from '../../../lib/host/storage/mounts';
import { coveredMounts } from '../../../lib/inspection/facts/shared-paths';
import { Deadline, waitUntil } from '../../../lib/ocf/deadline';
import { clearAttachedDataSet } from '../../../lib/xcat/attached-data';
import { Random } from '../../campaign/random';
import * as host from './host';
import { type Anchor, install, over, places, type Step, shared, tenant, top } from './host';
import { randomTenant } from './layouts';
import { oldService, own, rootless, runs, seeds, service, slave, started, test } from './support';

// The stop of xcat-shareddata on a pair without xcat-disk.

/** The kernel drops the mounts of a namespace shortly after its last process. */
async function isFreeAfterUnmount(): Promise<boolean> {
  await host.unmountDisk();
  return waitUntil(host.isFree, Deadline.in(10_000));
}

async function moves(t: Test, node?: string): Promise<string> {
  const { code, reason, log } = await host.stop(node);
  t.equal(code, 0, 'the stop succeeds', { reason, log });
  t.ok(await isFreeAfterUnmount(), 'the disk is free', { log });
  return log;
}

async function named(): Promise<string> {
  return (await processesToBeKilled(shared)).join();
}

const cases: readonly (readonly [what: string, steps: Step[], isEnded: boolean, anchor?: Anchor])[] = [
  ['a service with PrivateTmp', service, false],
  ["a user's namespace that is a slave of the host's", rootless, false],
  ["a user's namespace that is a slave of a service's", [...service, ['fork'], ...rootless], false],
  ["a namespace in the host's peer group", [['unshare']], false],
  ["a slave namespace's bind mount of the shared directory", [...slave, ['bind', shared, places[0]]], false],
  ['a bind mount of another part of the disk', [...slave, ['bind', `${shared}/other`, places[0]]], false],
  ["a user's own bind mount", [...rootless, ['bind', `${shared}/other`, places[0]]], false],
  ["a mount inside a slave copy of the disk's mount", [...service, ['mount', 'tmpfs', `${shared}/other`]], false],
  ['a private namespace with its own /proc', [...own('pid'), ['mount', 'proc', '/proc']], false],
  ['a private namespace around a chroot', [...own(), ['chroot', places[0]]], false],
  ['a container without programs', [...own(), ['rbind', top, places[0]], ['pivot', places[0]]], false],
  ['the private namespace of a thread', own(), false, 'thread'],
  ['a private namespace that a file descriptor keeps alive', own(), false, 'descriptor'],
  ['an idle overlay of an attached path', [...slave, ['overlay', over(install), places[0]]], false],
  ['an overlay of local directories', [...slave, ['overlay', over(places[1]), places[0]], ['chdir', places[0]]], false],
  [
    'a container whose root is an overlay',
    [...slave, ['overlay', over(install), places[0]], ['pivot', places[0]]],
    true,
  ],
  [
    'an overlay of an overlay of a bind mount',
    [
      ...slave,
      ['bind', shared, places[1]],
      ['overlay', over(places[1]), places[0]],
      ['overlay', over(places[0]), places[2]],
      ['chdir', places[2]],
    ],
    true,
  ],
  ['a process that has only mapped a file', [...own(), ['map', `${shared}/file`]], true],
  ["a user's private namespace", own('user'), true],
  ['a process that ignores SIGTERM', [...own('user'), ['ignore-term']], true],
  ['a process that is named like a cluster daemon', [...own('user'), ['name', 'corosync']], true],
  ["a user's namespace that a file descriptor keeps alive", own('user'), true, 'descriptor'],
  ['a process that works in its private copy', [...own(), ['chdir', shared]], true],
  ['a private copy that another mount covers', [...own(), ['mount', 'tmpfs', `${top}/srv`]], true],
];

for (const [what, steps, isEnded, anchor] of cases) {
  test(`a stop frees the disk from ${what}, which ${isEnded ? 'is reported beforehand, and killed' : 'keeps running'}`, async (t) => {
    const pid = await started(t, steps, anchor);
    if (isEnded) t.match(await named(), `(${pid})`);
    // Only the unmount shows whether the mounts of these two are locked.
    else if (!/own bind|descriptor/.test(what)) t.equal(await named(), '');
    const log = await moves(t);
    t.equal(runs(pid), !isEnded);
    if (isEnded) t.match(log, new RegExp(`sending SIGTERM .*\\(${pid}\\)`));
  });
}

for (const mode of ['bind', 'symlink'] as const) {
  test(
    `the disk is freed from the host's own overlays, by ${mode}`,
    async (t) => {
      const innocent = [await started(t, service), await started(t, rootless)];
      for (const name of ['upper', 'work']) mkdirSync(`${shared}/${name}`, { recursive: true });
      const writable = `lowerdir=${places[1]},upperdir=${shared}/upper,workdir=${shared}/work`;
      host.sh('mount', '-t', 'overlay', '-o', writable, 'overlay', places[0]);
      host.sh('mount', '--mkdir', '-t', 'overlay', '-o', over(install), 'overlay', `${top}/idle`);
      host.sh('mount', '--mkdir', '-t', 'overlay', '-o', over(places[1]), 'overlay', `${top}/local`);
      const users = [await started(t, [['chdir', places[0]]]), await started(t, [...service, ['chdir', places[0]]])];
      for (const pid of users) t.match(await named(), `(${pid})`);
      await moves(t);
      t.strictSame([...users, ...innocent].map(runs), [false, false, true, true]);
      t.ok(readMounts().some(({ mountPoint }) => mountPoint === `${top}/local`));
    },
    mode,
  );
}

test('if a supervisor restarts a process that blocks the unmount, the stop frees the disk again', async (t) => {
  const starts = await host.supervise([`cd ${places[0]}`, `cd ${places[0]}`, 'true']);
  await moves(t);
  t.equal(starts(), 3);
});

test('a stop fails if a supervisor keeps restarting a process that blocks the unmount', async (t) => {
  await host.supervise(Array(100).fill(`cd ${places[0]}`));
  const { log, ...result } = await host.stop(undefined, 20_000);
  t.match(result, { code: 1, reason: /path-busy.*stays mounted/ }, 'the stop fails', { log });
});

test("the stop after the set-up's trial activation ends no process", async (t) => {
  const pid = await started(t, own('user'));
  t.match(await host.stop(undefined, undefined, { XCATHA_TRIAL: '1' }), { code: 0, log: /before the disk moves/ });
  t.ok(runs(pid));
});

test('a stop frees the disk from a namespace that is kept alive only by a mount in another namespace', async (t) => {
  await tenant([...slave, ['pin', host.newPin()]]);
  await moves(t);
});

for (const mode of ['bind', 'symlink'] as const) {
  test(
    `the host's own mounts stay when an image build's bind mounts of them are unmounted, with attach=${mode}`,
    async (t) => {
      const dev = places[0];
      host.sh('mount', '-t', 'tmpfs', 'tmpfs', dev);
      host.sh('mount', '--mkdir', '-t', 'tmpfs', 'tmpfs', `${dev}/pts`);
      const innocent = await started(t, service);
      host.sh('mount', '--mkdir', '--rbind', dev, `${install}/image/dev`);
      host.sh('mount', '--mkdir', '--bind', `${shared}/other`, `${install}/image/data`);
      await started(t, [['unshare'], ['make', 'private', shared], ['rbind', dev, `${shared}/other`]]);
      await moves(t);
      t.ok(readMounts().some(({ mountPoint }) => mountPoint === `${dev}/pts`));
      t.ok(runs(innocent));
    },
    mode,
  );
}

test('a stop fails rather than end a daemon of the cluster, also when it is repeated', async (t) => {
  const pid = await started(t, [...own(), ['chdir', shared], ['name', 'pacemaker-attrd']]);
  const busy = { code: 1, reason: new RegExp(`path-busy.*stays mounted.*pacemaker-attrd \\(${pid}\\)`) };
  for (let turn = 0; turn < 2; turn++) t.match(await host.stop(undefined, 15_000), busy);
  t.ok(runs(pid));
});

test('the stop after a failed start frees the disk too', async (t) => {
  const pids = [await started(t, own('user')), await started(t, service)];
  clearAttachedDataSet('data');
  await moves(t, 'mn1');
  t.strictSame(pids.map(runs), [false, true]);
});

for (const state of ['unordered', 'down'] as const) {
  test(`a stop does not rely on the record of xcat-disk if the cluster is ${state}`, async (t) => {
    host.setCluster(state);
    await host.disk('start');
    await started(t, own('user'));
    await moves(t, 'mn1');
  });
}

test('a stop waits for a frozen disk, and lets a writing process exit cleanly', async (t) => {
  const script = 'trap "echo >finished; exit" TERM; echo; while :; do echo >>written; sleep 0.1; done';
  await once(spawn('sh', ['-c', script], { cwd: install }).stdout, 'data');
  host.sh('fsfreeze', '--freeze', shared);
  const stop = host.stop();
  try {
    t.ok(
      await waitUntil(() => host.log().includes('sending SIGTERM'), Deadline.in(120_000)),
      'the stop meets the pause',
    );
    // From here the pause lasts longer than a process may otherwise take to end, and than a step may take on hung storage.
    t.equal(await Promise.race([stop, sleep(6000, 'waits')]), 'waits');
  } finally {
    host.sh('fsfreeze', '--unfreeze', shared);
  }
  t.match(await stop, { code: 0 });
  t.ok(existsSync(`${shared}/install/finished`));
});

for (const mode of ['bind', 'symlink'] as const) {
  test(
    `a mount below a shared path is reported before and after the shared data hides it, with attach=${mode}`,
    async (t) => {
      const deadline = Deadline.in(120_000);
      const attachment = { path: install, source: `${shared}/install` };
      const covered = (directory?: string) => coveredMounts([attachment], directory, deadline);
      await detachPath(attachment, deadline);
      host.sh('mount', '--mkdir', '--bind', '/usr/share', `${install}/post/media`);
      host.sh('mount', '--mkdir', '-t', 'proc', 'proc', `${install}/proc`);
      rmSync(`${shared}/install/post`, { recursive: true, force: true });
      mkdirSync(`${shared}/install/post/media`, { recursive: true });
      for (const directory of [shared, undefined]) t.strictSame(await covered(directory), [`${install}/post/media`]);
      await attachPath(attachment, mode, deadline);
      t.strictSame(await covered(shared), [`${install}/post/media`]);
      writeFileSync(`${shared}/install/post/media/file`, '');
      t.strictSame(await covered(shared), [`${install}/post/media`], 'a copy does not follow the source of a bind');
    },
    mode,
  );
}

for (const seed of seeds) {
  const random = new Random(`layout ${seed}`);
  const layout = Array.from({ length: random.between(1, 3) }, () => randomTenant(random));
  const hasImageBuild = random.next() < 0.3;
  const hasOverlay = random.next() < 0.2;
  test(
    `the disk is freed from the random layout ${seed}`,
    async (t) => {
      const innocent = [await started(t, seed % 2 ? service : oldService)];
      if (hasImageBuild) host.sh('mount', '-t', 'proc', 'proc', `${install}/image/proc`);
      innocent.push(await started(t, rootless));
      if (hasOverlay) host.sh('mount', '--mkdir', '-t', 'overlay', '-o', over(install), 'overlay', `${top}/merged`);
      for (const { steps, anchor } of layout) await tenant(steps, anchor);
      await moves(t);
      t.strictSame(innocent.map(runs), [true, true], 'namespaces that follow the host go on');
      if (!t.passing()) t.comment(JSON.stringify({ hasImageBuild, hasOverlay, layout }));
    },
    random.pick(['bind', 'symlink']),
  );
}
