import { closeSync, openSync, readSync } from 'node:fs';
import { runOk } from '../../host/programs/run';
import { drbdResource } from './resource-file';

// DRBD's internal meta-data. Its device UUID is free for applications, and the set-up marks the disks of a data set with it.

const blockBytes = 4096;
const magicOffset = 60;
/** Where the device UUID is, by the magic number of the format: 8, 8.4 while attached or after a crash, and 9. */
const uuidOffsets = new Map([
  [0x8374026b, 40],
  [0x8374026c, 40],
  [0x8374026d, 48],
]);

/** The superblock is in the last whole block. blkid misses it where the size of the device is no multiple of that. */
export function superblockOffset(bytes: number): number {
  return (Math.floor(bytes / blockBytes) - 1) * blockBytes;
}

/** The device UUID in hexadecimal; undefined where the device has no meta-data. Throws system errors. */
export function readDeviceUuid(path: string, bytes: number): string | undefined {
  const block = Buffer.alloc(blockBytes);
  const file = openSync(path, 'r');
  try {
    readSync(file, block, 0, blockBytes, Math.max(0, superblockOffset(bytes)));
  } finally {
    closeSync(file);
  }
  const offset = uuidOffsets.get(block.readUInt32BE(magicOffset));
  return offset === undefined ? undefined : block.toString('hex', offset, offset + 8);
}

export function dataSetDeviceUuid(set: string): string {
  return set.replaceAll('-', '').slice(0, 16);
}

/** A disk of many terabytes has a bitmap of some hundred megabytes. */
const metadataCommandMs = 600_000;

/** Writes new meta-data to the disk that the resource file names, and marks it. @throws Failure as runOk. */
export async function createMetadata(disk: string, minor: number, major: number, set: string): Promise<void> {
  // Without --force, drbdadm asks about any disk that is not all zeros.
  await runOk('drbdadm', ['create-md', '--force', drbdResource], { timeoutMs: metadataCommandMs });
  await drbdmeta(disk, minor, major, 'write-dev-uuid', dataSetDeviceUuid(set));
}

/** Erases the meta-data and the signature of the file system on the backing disk. @throws Failure as runOk. */
export async function eraseMetadata(disk: string, minor: number, major: number): Promise<void> {
  // The meta-data goes last: it shows a repeated attempt that the disk is still ours.
  await runOk('wipefs', ['--all', '--types', 'nodrbd', disk]);
  await drbdmeta(disk, minor, major, 'wipe-md');
}

function drbdmeta(disk: string, minor: number, major: number, ...command: string[]): Promise<unknown> {
  const format = major >= 9 ? 'v09' : 'v08';
  return runOk('drbdmeta', ['--force', String(minor), format, disk, 'internal', ...command], {
    timeoutMs: metadataCommandMs,
  });
}
