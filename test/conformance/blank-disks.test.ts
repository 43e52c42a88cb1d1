import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  closeSync,
  constants,
  openSync,
  readFileSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { examineDisk } from '../../lib/features/drbd/preflight';
import { resourceConflictProblem } from '../../lib/features/drbd/prerequisites';
import { findingText } from '../../lib/findings/finding';
import { blockDevice } from '../../lib/host/storage/block-device';
import { run } from '../lab/host';

// Which disks --drbd takes, on loop devices. Nothing here needs DRBD.

const set = '01234567-89ab-cdef-0123-456789abcdef';
const mib = 1024 * 1024;

async function loopDevice(t: Test, bytes = 32 * mib): Promise<string> {
  const file = join(t.testdir(), 'disk');
  writeFileSync(file, '');
  truncateSync(file, bytes);
  const device = (await run('losetup', ['--find', '--show', '--partscan', file])).trim();
  t.teardown(() => run('losetup', ['--detach', device]));
  return device;
}

/** "blank", "ours", or the refusal. */
async function verdict(path: string, begun?: string): Promise<string> {
  const disk = blockDevice(path);
  if (!disk) return 'no block device';
  const { isBlank, problem } = await examineDisk(path, disk, set, begun);
  if (problem) return findingText(problem);
  return isBlank ? 'blank' : 'ours';
}

/** The superblock of DRBD's internal meta-data, in the last whole block of 32 MiB. */
function writeSuperblock(device: string, magic: number, uuid: string): void {
  const block = Buffer.alloc(4096);
  block.write(uuid, magic === 0x8374026d ? 48 : 40, 'hex');
  block.writeUInt32BE(magic, 60);
  const file = openSync(device, 'r+');
  writeSync(file, block, 0, block.length, 32 * mib - 4096);
  closeSync(file);
}

test('a blank disk is accepted, also through a link, and other files are refused', async (t) => {
  const device = await loopDevice(t);
  const link = join(t.testdirName, 'link');
  symlinkSync(device, link);
  t.equal(await verdict(device), 'blank');
  t.match(blockDevice(link), { path: link, real: device, bytes: 32 * mib });
  for (const path of [join(t.testdirName, 'disk'), join(t.testdirName, 'none'), t.testdirName])
    t.equal(await verdict(path), 'no block device');
});

test('any signature is refused, also on the disk of an interrupted run', async (t) => {
  const device = await loopDevice(t);
  for (const [program, type] of [
    ['mkfs.ext4', 'ext4'],
    ['mkswap', 'swap'],
  ] as const) {
    await run(program, ['-q', device]);
    t.match(await verdict(device), `has the signature of ${type}`);
    t.match(await verdict(device, device), `has the signature of ${type}`);
    await run('wipefs', ['--all', device]);
  }
  t.equal(await verdict(device), 'blank', 'the advice works');
});

for (const bytes of [32 * mib, 32 * mib + 1536]) {
  test(`DRBD's meta-data is recognised as xcatha's only if it has the data set's mark: ${bytes} bytes`, async (t) => {
    const device = await loopDevice(t, bytes);
    for (const magic of [0x8374026b, 0x8374026c, 0x8374026d]) {
      writeSuperblock(device, magic, 'ffffffffffffffff');
      t.match(await verdict(device), 'has the signature of drbd');
      t.equal(await verdict(device, device), 'blank', 'a run that was killed before it could mark it writes it again');
      writeSuperblock(device, magic, '0123456789abcdef');
      t.equal(await verdict(device), 'ours');
    }
  });
}

test('a disk that is in use is refused', async (t) => {
  const device = await loopDevice(t);
  const exclusive = openSync(device, constants.O_RDONLY | constants.O_EXCL);
  const name = readFileSync('/proc/self/comm', 'utf8').trim();
  t.match(await verdict(device), `is open in ${name} (process ${process.pid})`);
  closeSync(exclusive);

  const above = (await run('losetup', ['--find', '--show', device])).trim();
  t.match(await verdict(device), `is held by ${above.replace('/dev/', '')}`);
  await run('losetup', ['--detach', above]);

  await run('addpart', [device, '1', '2048', '2048']);
  t.match(await verdict(device), 'has partitions');
  await run('delpart', [device, '1']);

  await run('mkfs.ext4', ['-q', device]);
  const script = 'mount "$0" "$1" && echo mounted && exec cat';
  const elsewhere = spawn('unshare', ['--mount', 'sh', '-c', script, device, t.testdirName]);
  await once(elsewhere.stdout, 'data');
  t.match(await verdict(device), 'is in exclusive use');
  elsewhere.stdin.end();
  await once(elsewhere, 'exit');
});

test('the disk, minor or port of another DRBD resource is refused', async (t) => {
  const device = await loopDevice(t);
  const disk = blockDevice(device);
  const link = join(t.testdirName, 'link');
  symlinkSync(device, link);
  const conflict = (other: object) =>
    disk &&
    resourceConflictProblem(device, disk, { hosts: [], minor: 0, port: 7788 }, [
      { name: 'home', disks: ['/dev/none'], minors: [1], ports: [7789], ...other },
    ])?.evidence;
  t.equal(conflict({}), undefined);
  t.match(conflict({ disks: [link] }), 'belongs to the DRBD resource home');
  t.match(conflict({ minors: [0] }), 'has minor 0');
  t.match(conflict({ ports: [7788] }), 'has port 7788');
});
