import fs from 'node:fs';
import { type Test, test } from 'tap';
import { agent } from '../../../agents/xcat-shareddata';
import { rememberAttached } from '../../../lib/xcat/attached';
import { machine, type Program } from './machine';

// The stop of xcat-shareddata, while process 700 has a mount namespace of its own.

const root = '1 0 8:1 / / rw shared:1 - ext4 /dev/sda1 rw';
const disk = 'xfs /dev/sdb rw';
const slave = (at = '/shared', on = disk) => `12 11 8:16 / ${at} rw shared:9 master:2 - ${on}`;
const install = (on = disk) => `13 11 8:16 /install /install rw - ${on}`;
const success = { code: 0, reason: '' };

interface Scene {
  readonly theirs: readonly string[];
  readonly on?: string;
  readonly directory?: string;
  /** The device that the start has recorded; false if nothing was attached. */
  readonly startedOn?: string | false;
  readonly theirRoot?: string;
  readonly users?: string;
  /** Called instead of an unmount, which then fails. */
  readonly instead?: () => void;
}

function nodeWith(t: Test, scene: Scene) {
  const {
    theirs,
    on = disk,
    directory = '/shared',
    startedOn = '8:16',
    theirRoot = root,
    users = 'user:[1]',
    instead,
  } = scene;
  const table = '/proc/700/mountinfo';
  const nsenter: Program = ([, , program, ...args]) => {
    if (program !== 'umount') return undefined;
    if (instead) {
      instead();
      return { code: 32, stderr: 'umount: target is busy.' };
    }
    const lines = fs.readFileSync(table, 'utf8').split('\n');
    fs.writeFileSync(table, lines.filter((line) => !`${line.split(' ')[4]}/`.startsWith(`${args.at(-1)}/`)).join('\n'));
    return undefined;
  };
  const files = {
    '/proc/self/mountinfo': `${root}\n2 1 8:16 / /shared rw shared:2 - ${on}\n`,
    [table]: [theirRoot, ...theirs].join('\n'),
    '/proc/700/comm': 'chronyd\n',
  };
  const node = machine(t, { files, programs: { nsenter } });
  for (const [pid, mnt, user] of [
    [process.pid, 'mnt:[1]', 'user:[1]'],
    [700, 'mnt:[2]', users],
  ]) {
    fs.mkdirSync(`/proc/${pid}/ns`, { recursive: true });
    fs.symlinkSync(mnt, `/proc/${pid}/ns/mnt`);
    fs.symlinkSync(user, `/proc/${pid}/ns/user`);
  }
  fs.symlinkSync('/', '/proc/700/root');
  const attachments = [{ path: '/install', source: `${directory}/install`, device: startedOn }];
  if (startedOn) rememberAttached('data', { directory, attachments });
  return {
    stop: () => node.run(agent, 'stop', { directory }, 0, 'data'),
    commands: () => node.changes().filter((change) => change.startsWith('nsenter')),
  };
}

const plainly = '--no-canonicalize --internal-only --no-mtab';

for (const [what, theirs, how, path] of [
  ['a copy of a detached path', [slave(), install()], '--recursive', '/install'],
  ['a private copy of the shared directory', [`12 11 8:16 / /shared rw - ${disk}`], '--recursive', '/shared'],
  [
    'a part of the data at another path',
    [slave(), `13 11 8:16 /install/a /srv rw master:2 - ${disk}`],
    '--recursive',
    '/srv',
  ],
  [
    'a mount in the shared directory',
    [slave(), '13 12 0:7 / /shared/a/proc rw - proc proc rw'],
    '--lazy',
    '/shared/a/proc',
  ],
] as const) {
  test(`stop unmounts ${what} in another namespace, with the options of util-linux 2.32`, async (t) => {
    const node = nodeWith(t, { theirs });
    t.strictSame(await node.stop(), success);
    t.strictSame(node.commands(), [
      `nsenter --mount --target=700 mount ${plainly} --make-rprivate ${path}`,
      `nsenter --mount --target=700 umount ${plainly} ${how} ${path}`,
    ]);
  });
}

test('stop also unmounts a private copy of the disk if the shared directory is only a part of it', async (t) => {
  const others = `13 11 8:16 /other /srv rw - ${disk}`;
  const node = nodeWith(t, { theirs: [`12 11 8:16 / /shared rw - ${disk}`, others], directory: '/shared/xcat' });
  t.strictSame(await node.stop(), success);
  t.strictSame(node.commands().slice(1), [`nsenter --mount --target=700 umount ${plainly} --recursive /shared`]);
});

const busy = { code: 1, reason: /path-busy.*\/dev\/sdb stays mounted .*: \/install for chronyd \(700\)$/ };

test('stop fails, also when it is repeated, until the disk is no longer mounted in the other namespace', async (t) => {
  const node = nodeWith(t, { theirs: [slave(), install()], instead: () => undefined });
  t.match(await node.stop(), busy);
  t.match(await node.stop(), busy);
  fs.rmSync('/proc/700', { recursive: true });
  t.strictSame(await node.stop(), success);
});

for (const [whose, scene] of [
  ['a container', { theirRoot: '11 0 0:60 / / rw - overlay overlay rw' }],
  ['a user', { users: 'user:[2]' }],
] as const) {
  test(`stop runs no program in the namespace of ${whose}, and fails if that keeps the disk mounted`, async (t) => {
    const node = nodeWith(t, { theirs: [install()], ...scene });
    t.match(await node.stop(), busy);
    t.strictSame(node.commands(), []);
  });
}

test('stop succeeds if the unmount fails because the process has ended', async (t) => {
  const instead = () => fs.rmSync('/proc/700', { recursive: true });
  t.strictSame(await nodeWith(t, { theirs: [slave(), install()], instead }).stop(), success);
});

const gfs2 = 'gfs2 /dev/sdb rw';
const nfs = 'nfs4 filer:/xcat rw';
for (const [what, scene] of [
  ['a copy that follows the host', { theirs: [slave()] }],
  ['such a copy at another path', { theirs: [slave('/host/shared')], users: 'user:[2]' }],
  ['a local disk at an attached path', { theirs: [slave(), '13 11 8:32 / /install rw - xfs /dev/sdc rw'] }],
  ['every copy if nothing was attached', { theirs: [install()], startedOn: false }],
  ['a local partition that the unmounted storage has uncovered', { theirs: [install()], startedOn: '147:0' }],
  ['a copy of a cluster file system', { on: gfs2, theirs: [slave('/shared', gfs2), install(gfs2)] }],
  ['a copy of an NFS mount', { on: nfs, theirs: [slave('/shared', nfs), install(nfs)] }],
] as const) {
  test(`stop succeeds and leaves alone ${what}`, async (t) => {
    const node = nodeWith(t, scene);
    t.strictSame(await node.stop(), success);
    t.strictSame(node.commands(), []);
  });
}
