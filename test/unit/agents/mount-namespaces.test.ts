import fs from 'node:fs';
import { type Test, test } from 'tap';
import { agent } from '../../../agents/xcat-shareddata';
import { dropInNames } from '../../../lib/host/programs/unit-definition';
import { processesToBeKilled } from '../../../lib/host/storage/disk-holders';
import { recordAttachedDataSet } from '../../../lib/xcat/attached-data';
import { machine, type Program } from './machine';

// The stop of xcat-shareddata, while process 700 has a mount namespace of its own. conformance/disk-release has real namespaces.

const root = '1 0 8:1 / / rw shared:1 - ext4 /dev/sda1 rw';
const disk = 'xfs /dev/sdb rw';
const theirRoot = '11 0 8:1 / / rw master:1 - ext4 /dev/sda1 rw';
const slave = (at = '/shared', on = disk) => `12 11 8:16 / ${at} rw shared:9 master:2 - ${on}`;
const install = (on = disk) => `13 11 8:16 /install /install rw - ${on}`;
const success = { code: 0, reason: '' };

interface Scene {
  readonly theirs: readonly string[];
  readonly on?: string;
  readonly directory?: string;
  /** The device that the start has recorded; false if nothing was attached. */
  readonly startedOn?: string | false;
  /** The directory of a Filesystem resource. */
  readonly resourceAt?: string;
  /** Called instead of an unmount, which then fails. */
  readonly instead?: () => void;
}

function nodeWith(t: Test, scene: Scene) {
  const { theirs, on = disk, directory = '/shared', startedOn = '8:16', resourceAt, instead } = scene;
  const thread = '/proc/700/task/700';
  const table = `${thread}/mountinfo`;
  const nsenter: Program = ([, , program, ...args]) => {
    if (program !== 'umount') return undefined;
    if (instead) {
      instead();
      return { code: 32, stderr: 'umount: target is busy.' };
    }
    const lines = fs.readFileSync(table, 'utf8').split('\n');
    fs.writeFileSync(
      table,
      lines.filter((line) => !`${line.split(' ')[4]}/`.startsWith(`${args.at(-1).slice(1)}/`)).join('\n'),
    );
    return undefined;
  };
  const files = {
    '/proc/self/mountinfo': `${root}\n2 1 8:16 / /shared rw shared:2 - ${on}\n`,
    [table]: [theirRoot, ...theirs].join('\n'),
    '/proc/700/comm': 'chronyd\n',
  };
  const values = `<instance_attributes id="i"><nvpair name="directory" value="${resourceAt}"/></instance_attributes>`;
  const resource = resourceAt ? `<primitive id="fs" type="Filesystem">${values}</primitive>` : '';
  const cibadmin = () => `<cib><configuration><resources>${resource}</resources></configuration><status/></cib>`;
  const node = machine(t, { files, programs: { nsenter, cibadmin } });
  fs.symlinkSync('/shared', '/link');
  for (const [place, id] of [
    ['/proc/self', 'mnt:[1]'],
    [thread, 'mnt:[2]'],
  ]) {
    fs.mkdirSync(`${place}/ns`, { recursive: true });
    fs.symlinkSync(id, `${place}/ns/mnt`);
  }
  fs.symlinkSync('/', `${thread}/root`);
  const attachments = [{ path: '/install', source: `${directory}/install`, device: startedOn }];
  if (startedOn) recordAttachedDataSet('data', { directory, attachments });
  return {
    stop: () => node.run(agent, 'stop', { directory }, 0, 'data'),
    commands: () => node.changes().filter((change) => change.startsWith('nsenter')),
  };
}

const umount = 'nsenter --mount=/proc/700/task/700/ns/mnt --root=/ umount --no-canonicalize --internal-only --no-mtab';

for (const [what, theirs, words, directory] of [
  ['a copy of a detached path', [slave(), install()], './install'],
  ['a bind mount of the shared directory', [slave(), `13 11 8:16 / /mnt/x rw master:2 - ${disk}`], './mnt/x'],
  [
    'a mount in the shared directory',
    [slave(), '13 12 0:7 / /shared/a/proc rw - proc proc rw'],
    '--lazy ./shared/a/proc',
  ],
  [
    'a part of the disk beside the shared directory',
    [slave(), `13 11 8:16 /other /srv rw - ${disk}`],
    './srv',
    '/shared/xcat',
  ],
] as const) {
  test(`stop unmounts ${what} in another namespace, with the options of util-linux 2.32`, async (t) => {
    const node = nodeWith(t, { theirs, directory });
    t.strictSame(await node.stop(), success);
    t.strictSame(node.commands(), [`${umount} ${words}`]);
  });
}

for (const [directory, resourceAt] of [
  ['/link', undefined],
  ['/shared/xcat', '/shared/'],
  ['/link/xcat', '/shared'],
  ['/link/xcat', '/link'],
]) {
  test(`after a failed start, stop frees the disk of ${directory}, with a resource at ${resourceAt}`, async (t) => {
    const node = nodeWith(t, { theirs: [slave(), install()], directory, resourceAt, startedOn: false });
    t.strictSame(await node.stop(), success);
    t.strictSame(node.commands(), [`${umount} ./install`]);
  });
}

for (const [dropIn, names] of [
  ['override.conf', ['chronyd (700)']],
  [dropInNames.runtime, []],
  ['50-pacemaker.conf', []],
] as const) {
  test(`a service with ${dropIn} that uses its own bind mount is ${names.length ? 'reported' : 'left to the cluster'}`, async (t) => {
    nodeWith(t, { theirs: [slave(), install()] });
    fs.symlinkSync('/proc/700/ns/user', '/proc/700/task/700/ns/user');
    fs.symlinkSync('/proc/700/ns/user', '/proc/self/ns/user');
    fs.symlinkSync('/install', '/proc/700/cwd');
    fs.writeFileSync('/proc/700/cgroup', '0::/system.slice/site.service\n');
    fs.mkdirSync('/run/systemd/system/site.service.d', { recursive: true });
    fs.writeFileSync(`/run/systemd/system/site.service.d/${dropIn}`, '');
    t.strictSame(await processesToBeKilled('/shared'), names);
  });
}

test('stop succeeds if the unmount fails because the process has ended', async (t) => {
  const instead = () => fs.rmSync('/proc/700', { recursive: true });
  t.strictSame(await nodeWith(t, { theirs: [slave(), install()], instead }).stop(), success);
});

const gfs2 = 'gfs2 /dev/sdb rw';
const nfs = 'nfs4 filer:/xcat rw';
for (const [what, scene] of [
  ["a slave copy of the host's mount", { theirs: [slave()] }],
  ['a local disk at an attached path', { theirs: [slave(), '13 11 8:32 / /install rw - xfs /dev/sdc rw'] }],
  [
    'a partition above the directory if nothing was attached',
    { theirs: [install()], directory: '/shared/xcat', startedOn: false },
  ],
  [
    "a partition above a resource's unmounted directory",
    { theirs: [install()], directory: '/shared/disk/xcat', resourceAt: '/shared/disk', startedOn: false },
  ],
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
