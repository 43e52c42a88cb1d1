import { join } from 'node:path';
import { localAccounts } from '../../host/accounts';
import { readMounts, resolveMount } from '../../host/storage/mounts';
import { sharedStorage } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import type { Log } from '../../ocf/log';
import { type DatabaseEngine, recordsDirectory } from '../../xcat/layout';

// Room for a takeover on a full shared disk. A start writes the owner record and the configuration of services; a database server
// writes its pid file, temporary tables and a segment of its log. The reserve is one file that holds blocks and many empty ones that
// hold inodes. A start on a full disk frees only what it needs, since whatever has filled the disk may take that too.

/** Blocks, in bytes, and inodes. */
export interface BytesAndInodes {
  readonly bytes: number;
  readonly inodes: number;
}

/** The room on the file system of a shared directory. */
export interface DiskSpace {
  readonly type: string;
  readonly sizeBytes: number;
  /** For root. `inodes` is infinite where their number is not fixed. */
  readonly free: BytesAndInodes;
  /** For other accounts: less than `free` on ext4, which keeps blocks for root. */
  readonly freeUserBytes: number;
  readonly reserveBytes: number;
  /** The names of the files that hold inodes. */
  readonly reserveFiles: readonly string[];
}

const mib = 1024 * 1024;
const blocksFile = 'blocks';
/** A segment of PostgreSQL's log, or MariaDB's temporary tablespace and its small files. */
const serverMinimum: BytesAndInodes = { bytes: 16 * mib, inodes: 16 };
/** How many takeovers a full reserve lasts for, if the disk fills up again after each. */
const takeovers = 12;
/** With more free space than this, the disk cannot fill between two monitors, so the reserve stays small to spare copies and backups. */
const plentyBytes = 32 * 1024 * mib;
const smallReserveBytes = 2 * mib;
/** How much is written at a time where blocks cannot be preallocated. */
const writtenAtOnceBytes = 16 * mib;
/** Each command on the reserve is ended after this time: a child that overruns would be taken for hung storage. */
const workSeconds = 3;
/** Closing a file on busy NFS may take much longer than that, ms. */
const workLimitMs = 15_000;
/** What `stat --file-system` calls ext2, ext3 and ext4. */
const ext = 'ext2/ext3';

export function reserveDirectory(directory: string): string {
  return join(recordsDirectory(directory), 'owner.reserve');
}

/** Undefined if the directory holds no data set, or its file system reports no figures. @throws Failure `storage-hung`. */
export async function measureSpace(directory: string, deadline: Deadline): Promise<DiskSpace | undefined> {
  const ask = async (...words: string[]) => (await sharedStorage(directory, deadline).run(words)).stdout;
  const format = '--format=%S %b %f %a %c %d %T';
  const figures = /^(\d+) ([1-9]\d*) (\d+) (\d+) (\d+) (\d+) (.*)/.exec(
    await ask('/usr/bin/stat', '--file-system', format, '--', recordsDirectory(directory)),
  );
  if (!figures) return undefined;
  const [block = 0, blocks = 0, unused = 0, available = 0, inodes = 0, freeInodes = 0] = figures.slice(1).map(Number);
  const type = figures[7] ?? '';
  // ext4 keeps 2 %, and 4096 blocks at most, even from root.
  const forRoot = type === ext ? Math.max(available, unused - Math.min(Math.floor(blocks / 50), 4096)) : available;
  const listing = await ask('/usr/bin/find', reserveDirectory(directory), '-type', 'f', '-printf', '%f %s\\n');
  return {
    type,
    sizeBytes: blocks * block,
    free: { bytes: forRoot * block, inodes: inodes > 0 ? freeInodes : Number.POSITIVE_INFINITY },
    freeUserBytes: available * block,
    reserveBytes: Number(new RegExp(`^${blocksFile} (\\d+)$`, 'm').exec(listing)?.[1] ?? 0),
    reserveFiles: listing.match(/^inode-\d+/gm) ?? [],
  };
}

/** What is freed for one takeover. Leases and DHCP's configuration grow with the site, and so does its disk. */
export function spaceForTakeover({ sizeBytes }: DiskSpace, database: DatabaseEngine): BytesAndInodes {
  const forServices = Math.min(16 * mib, Math.max(mib / 4, Math.floor(sizeBytes / 256)));
  return { bytes: forServices + (database === 'sqlite' ? 0 : 1.5 * serverMinimum.bytes), inodes: 32 };
}

/** The target size of the reserve. It leaves free what one takeover needs, and at least half of the available space. */
export function reserveTarget(room: DiskSpace, database: DatabaseEngine): BytesAndInodes {
  const needs = spaceForTakeover(room, database);
  const share = (all: number, needed: number) => Math.max(0, Math.min(takeovers * needed, all / 2, all - needed));
  const bytes = room.freeUserBytes + room.reserveBytes;
  const inodes = room.free.inodes + room.reserveFiles.length;
  return {
    bytes:
      bytes > plentyBytes ? smallReserveBytes : Math.floor(Math.min(room.sizeBytes / 4, share(bytes, needs.bytes))),
    inodes: Number.isFinite(inodes) ? Math.floor(share(inodes, needs.inodes)) : 0,
  };
}

/** Whether the database would not start, even with all of the reserve. With SQLite a takeover needs no room. */
export function isTooFullToStart({ free, reserveBytes, reserveFiles }: DiskSpace, database: DatabaseEngine): boolean {
  if (database === 'sqlite') return false;
  return free.bytes + reserveBytes < serverMinimum.bytes || free.inodes + reserveFiles.length < serverMinimum.inodes;
}

/**
 * Frees what a takeover lacks. `isFull`: a write has failed, whatever the figures say. Returns the disk space if nothing had to be freed.
 * @throws Failure `storage-hung`.
 */
export async function releaseReserve(
  directory: string,
  database: DatabaseEngine,
  deadline: Deadline,
  log: Log,
  isFull = false,
): Promise<DiskSpace | undefined> {
  const room = await measureSpace(directory, deadline);
  if (!room) return undefined;
  const needs = spaceForTakeover(room, database);
  const free = isFull ? { bytes: 0, inodes: 0 } : room.free;
  const bytes = Math.min(room.reserveBytes, Math.max(0, needs.bytes - free.bytes));
  const files = room.reserveFiles.slice(0, Math.max(0, needs.inodes - free.inodes));
  if (bytes === 0 && files.length === 0) return room;
  const { work, path } = toolsFor(directory, deadline);
  if (bytes > 0) await work('truncate', `--size=${room.reserveBytes - bytes}`, '--', path(blocksFile));
  if (files.length > 0) await work('rm', '--force', '--', ...files.map(path));
  log.warning(`${directory} is full: freed ${Math.ceil(bytes / 1024)} KiB and ${files.length} inodes of its reserve`);
  return undefined;
}

/**
 * Moves the reserve towards its target size, as far as space and time allow. Only the owner may call it. @throws Failure `storage-hung`.
 */
export async function maintainReserve(
  directory: string,
  room: DiskSpace,
  database: DatabaseEngine,
  deadline: Deadline,
): Promise<void> {
  const wanted = reserveTarget(room, database);
  const { work, path } = toolsFor(directory, deadline);
  const missingBytes = wanted.bytes - room.reserveBytes;
  const present = new Set(room.reserveFiles);
  const missingFiles = Array.from({ length: wanted.inodes }, (_, index) => `inode-${index}`)
    .filter((name) => !present.has(name))
    .slice(0, Math.max(0, wanted.inodes - present.size));
  // Shrink only at twice the threshold, so that the reserve does not alternately grow and shrink.
  if (missingBytes < 0 && room.freeUserBytes > 2 * plentyBytes) {
    await work('truncate', `--size=${wanted.bytes}`, '--', path(blocksFile));
  }
  if (missingBytes <= 0 && missingFiles.length === 0) return;
  await work('mkdir', '--mode=0700', '--', reserveDirectory(directory));
  if (missingFiles.length > 0) await work('touch', '--', ...missingFiles.map(path));
  if (missingBytes <= 0) return;
  // ZFS accepts fallocate and allocates nothing. NFS before 4.2 refuses it, and from then on it would leave this node a delegation.
  const allocates = !['zfs', 'nfs'].includes(room.type);
  if (allocates && (await work('fallocate', `--length=${wanted.bytes}`, '--', path(blocksFile)))) return;
  // Random bytes take room on storage that compresses, too. NFS cannot append with O_DIRECT, which avoids the delegation.
  const atEnd = room.type === 'nfs' ? [`seek=${room.reserveBytes}`, 'oflag=seek_bytes,direct'] : ['oflag=append'];
  const amount = ['bs=1M', `count=${Math.min(missingBytes, writtenAtOnceBytes)}`, 'iflag=count_bytes,fullblock'];
  await work('dd', 'if=/dev/urandom', `of=${path(blocksFile)}`, ...amount, ...atEnd, 'conv=notrunc');
}

/**
 * On ext4, root can fill the disk beyond the point where other accounts get "no space left", by 5 % of its size: far more than the reserve
 * gives back. So the database's group is allowed root's blocks, until the file system is unmounted. @throws Failure `storage-hung`.
 */
export async function setReservedGid(directory: string, account: string, deadline: Deadline, log: Log): Promise<void> {
  const gid = localAccounts().groups[account];
  const mountPoint = resolveMount(readMounts(), directory)?.mountPoint;
  if (gid === undefined || mountPoint === undefined) return;
  const words = ['mount', '-o', `remount,resgid=${gid}`, mountPoint];
  log.warning(`${directory} is full: ${account} may use the blocks reserved for root (${words.join(' ')})`);
  const { code, stderr } = await sharedStorage(directory, deadline, workLimitMs).run(words);
  if (code !== 0) log.warning(`the remount failed: ${stderr.trim()}`);
}

/** Whether the space that a database server needs is available only in the blocks that ext4 reserves for root. */
export function needsReservedBlocks(room: DiskSpace, database: DatabaseEngine): boolean {
  return room.type === ext && room.freeUserBytes < Math.min(room.free.bytes, spaceForTakeover(room, database).bytes);
}

/** `work` runs a program on the storage and returns whether it succeeded; `path` returns the path of a reserve file. */
function toolsFor(directory: string, deadline: Deadline) {
  return {
    path: (name: string) => join(reserveDirectory(directory), name),
    work: async (...words: string[]): Promise<boolean> => {
      const bounded = ['/usr/bin/timeout', String(workSeconds), ...words];
      return (await sharedStorage(directory, deadline, workLimitMs).run(bounded)).code === 0;
    },
  };
}
