import { test } from 'tap';
import { Deadline } from '../../../../lib/ocf/deadline';
import { noLog } from '../../../../lib/ocf/log';
import {
  type DiskSpace,
  isTooFullToStart,
  maintainReserve,
  needsReservedBlocks,
  releaseReserve,
  reserveTarget,
  spaceForTakeover,
} from '../../../../lib/resources/shared-data/reserve';
import { machine } from '../../agents/machine';

const mib = 1024 * 1024;
const gib = 1024 * mib;

function diskSpace(sizeBytes: number, bytes: number, changes: Partial<DiskSpace> = {}): DiskSpace {
  const free = { bytes, inodes: 100_000 };
  return { type: 'xfs', sizeBytes, free, freeUserBytes: bytes, reserveBytes: 0, reserveFiles: [], ...changes };
}

test('the reserve covers several takeovers, and never takes the space that a takeover needs', async (t) => {
  for (const database of ['sqlite', 'postgresql'] as const) {
    for (const size of [gib, 100 * gib, 10_000 * gib]) {
      const needs = spaceForTakeover(diskSpace(size, 0), database).bytes;
      t.ok(
        reserveTarget(diskSpace(size, Math.min(size, 20 * gib)), database).bytes >= 8 * needs,
        `${database}, ${size}`,
      );
      t.equal(reserveTarget(diskSpace(size, needs), database).bytes, 0);
      t.ok(reserveTarget(diskSpace(size, needs, { reserveBytes: 5 * needs }), database).bytes <= 5 * needs);
    }
  }
});

test('the reserve is small when space is plentiful, and holds inodes only if they are limited', async (t) => {
  t.strictSame(reserveTarget(diskSpace(1000 * gib, 500 * gib), 'mariadb'), { bytes: 2 * mib, inodes: 384 });
  const free = { bytes: gib, inodes: Number.POSITIVE_INFINITY };
  t.equal(reserveTarget(diskSpace(gib, gib, { free }), 'sqlite').inodes, 0);
});

test('a disk without free blocks or inodes counts as exhausted for a database server, unless there is a reserve', async (t) => {
  const reserveFiles = Array.from({ length: 32 }, (_, index) => `inode-${index}`);
  const noInodes = { free: { bytes: gib, inodes: 0 } };
  t.ok(isTooFullToStart(diskSpace(gib, 0), 'postgresql'));
  t.ok(isTooFullToStart(diskSpace(gib, gib, noInodes), 'mariadb'));
  t.notOk(isTooFullToStart(diskSpace(gib, 0, { reserveBytes: 64 * mib }), 'postgresql'));
  t.notOk(isTooFullToStart(diskSpace(gib, gib, { ...noInodes, reserveFiles }), 'mariadb'));
  t.notOk(isTooFullToStart(diskSpace(gib, 0), 'sqlite'));
});

test("the database may use root's reserved blocks only on ext4, and only if it would lack space", async (t) => {
  const onlyForRoot = { type: 'ext2/ext3', freeUserBytes: 0 };
  t.ok(needsReservedBlocks(diskSpace(gib, 30 * mib, onlyForRoot), 'postgresql'));
  t.notOk(needsReservedBlocks(diskSpace(gib, 500 * mib, { ...onlyForRoot, freeUserBytes: 450 * mib }), 'postgresql'));
  t.notOk(needsReservedBlocks(diskSpace(gib, 0), 'postgresql'));
});

const reserve = '/shared/.xcatha/owner.reserve';
const inodeFiles = (count: number) => Array.from({ length: count }, (_, index) => `inode-${index}`);

test('a takeover frees only as much of the reserve as it lacks', async (t) => {
  let figures = '';
  const listing = [`blocks ${48 * mib}`, ...inodeFiles(384).map((name) => `${name} 0`)].join('\n');
  const mn1 = machine(t, { programs: { stat: () => figures, find: () => listing } });
  /** The commands on a disk of 1 GiB, where a takeover needs 4 MiB and 32 inodes. */
  const commands = async (freeMib: number, freeInodes: number) => {
    figures = `${mib} 1024 ${freeMib} ${freeMib} 1000 ${freeInodes} xfs`;
    await releaseReserve('/shared', 'sqlite', Deadline.in(60_000), noLog);
    return mn1.changes().filter((change) => change.startsWith('timeout'));
  };
  t.strictSame(await commands(4, 32), []);
  t.strictSame(await commands(1, 32), [`timeout 3 truncate --size=${45 * mib} -- ${reserve}/blocks`]);
  t.strictSame(await commands(4, 30), [`timeout 3 rm --force -- ${reserve}/inode-0 ${reserve}/inode-1`]);
});

test('the reserve shrinks only once far more space is free than makes it small', async (t) => {
  const mn1 = machine(t, {});
  const commands = async (freeBytes: number) => {
    const room = diskSpace(1000 * gib, freeBytes, { reserveBytes: 192 * mib, reserveFiles: inodeFiles(384) });
    await maintainReserve('/shared', room, 'sqlite', Deadline.in(60_000));
    return mn1.changes();
  };
  t.strictSame(await commands(40 * gib), []);
  t.strictSame(await commands(80 * gib), [`timeout 3 truncate --size=${2 * mib} -- ${reserve}/blocks`]);
});
