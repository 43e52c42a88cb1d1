import { existsSync } from 'node:fs';
import type { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { type CommandResult, failureText, run, runForOutput } from '../programs/run';
import { isSingleNodeFileSystem, localOnlyFs, type Mount, mountAt, mountOf, readMounts } from './mounts';
import { pseudoMountSubpaths } from './submounts';

/** Facts about a directory, shared or not, before anything is written there. */
export interface DirectoryFacts {
  readonly kind: 'directory' | 'other' | 'absent';
  /** The path with all symbolic links resolved. */
  readonly real: string;
  /** Whether root can write there. False on a read-only mount or with root_squash. */
  readonly writable: boolean;
  /** Permission bits, for example 0o755. */
  readonly mode: number;
  /** The type of the file system that it lies on, as mountinfo names it. */
  readonly type: string;
  /** Its file system, as text, when that is local to this node. */
  readonly ownFileSystem: string | undefined;
  /** The source of its file system, if this host has mounted one that no other may mount meanwhile. */
  readonly singleHostDisk?: string | undefined;
}

const fileSystemQueryLimitMs = 10_000;

/**
 * Inspects the directory in child processes, so that hung storage cannot block the caller. @throws Failure `storage-hung`,
 * `command-failed`.
 */
export async function directoryFacts(path: string, deadline: Deadline): Promise<DirectoryFacts> {
  const stat = await queryPath('stat', ['-L', '-c', '%F|%a'], path, deadline);
  const led = await queryPath('readlink', ['-f'], path, deadline);
  const real = led.stdout.trim() || path;
  const mounts = readMounts();
  const mount = mountOf(mounts, real);
  const place = {
    real,
    type: mount?.type ?? '',
    ownFileSystem: localOnlyFs(mounts, real),
    ...(mount &&
      isSingleNodeFileSystem(mount) &&
      !isOfContainerHost(mounts, mount) && { singleHostDisk: mount.source }),
  };
  if (stat.code !== 0) return { kind: 'absent', writable: false, mode: 0, ...place };
  const [type, mode = '0'] = stat.stdout.split('|');
  const test = await queryPath('test', ['-w'], path, deadline);
  return {
    kind: type === 'directory' ? 'directory' : 'other',
    writable: test.code === 0,
    mode: Number.parseInt(mode, 8),
    ...place,
  };
}

/** Whether this is a container that lacks the device: its host has mounted that, and can give the directory to several containers. */
function isOfContainerHost(mounts: readonly Mount[], { source }: Mount): boolean {
  // A host's own /dev is a devtmpfs.
  return mountAt(mounts, '/dev')?.type === 'tmpfs' && !existsSync(source);
}

/** The free space of a file system. `inodes` is undefined if it has no fixed number of them. */
export interface FreeSpace {
  readonly bytes: number;
  readonly inodes: number | undefined;
}

/** Returns the free space of the file system that holds a path. @throws Failure as runOk. */
export async function freeSpace(path: string, deadline: Deadline): Promise<FreeSpace> {
  const args = ['-B1', '--output=avail,itotal,iavail', path];
  const answer = await runForOutput('df', args, { deadline, timeoutMs: fileSystemQueryLimitMs });
  const [bytes = 0, allInodes = 0, inodes = 0] = (answer.split('\n')[1] ?? '').trim().split(/\s+/).map(Number);
  return { bytes, inodes: allInodes > 0 ? inodes : undefined };
}

/** The disk usage of a tree. */
export interface TreeSize {
  readonly bytes: number;
  readonly inodes: number;
}

/** Measures a tree, hard links counted once, pseudo file systems not at all. @throws Failure `command-failed`. */
export async function treeSize(path: string, deadline: Deadline): Promise<TreeSize> {
  // The du of uutils knows no backslash in a pattern, so `?` stands for each special character.
  const excluded = pseudoMountSubpaths(path).map((below) => `--exclude=${(path + below).replace(/[\\*[]/g, '?')}`);
  const measure = async (unit: string) => {
    const answer = await run('du', ['-s', unit, ...excluded, path], { deadline, timeoutMs: deadline.remaining() });
    // du also fails if a file vanishes meanwhile, but then prints its total.
    if (answer.stdout === '') throw new Failure('command-failed', failureText(answer));
    return Number(answer.stdout.split('\t')[0]);
  };
  return { bytes: await measure('-B1'), inodes: await measure('--inodes') };
}

/** Runs a program on a path. Throws if it timed out or was killed, so that this is not mistaken for a missing directory. */
async function queryPath(program: string, flags: string[], path: string, deadline: Deadline): Promise<CommandResult> {
  const result = await run(program, [...flags, path], { deadline, timeoutMs: fileSystemQueryLimitMs });
  if (result.code !== undefined) return result;
  if (!result.timedOut) throw new Failure('command-failed', failureText(result));
  throw new Failure('storage-hung', `the storage under ${path} hangs; check it and its network`);
}

/** Whether every user may rename what is in a directory of this mode. */
export function isUnsafelyWritable(mode: number): boolean {
  return (mode & 0o002) !== 0 && (mode & 0o1000) === 0;
}

/** A number of bytes for people: 1.4 GiB. */
export function bytesText(bytes: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  const power = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  const value = bytes / 2 ** (10 * power);
  return `${value.toFixed(power === 0 || value >= 100 ? 0 : 1)} ${units[power]}`;
}
