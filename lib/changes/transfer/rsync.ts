import { parentDirs } from '../../host/files/paths';
import { type CommandResult, failureText, type RunOptions, run } from '../../host/programs/run';
import { bytesText } from '../../host/storage/directory';
import { lacksAclSupport, type Mount, mountOf, readMounts } from '../../host/storage/mounts';
import { escapeGlob, pseudoMountSubpaths } from '../../host/storage/submounts';
import { Failure } from '../../ocf/failure';
import type { StepIo } from '../runner/step';

// How xcatha runs rsync: its flags and filters, its exit codes and its progress.

export type CopyIo = Pick<StepIo, 'progress' | 'stop'>;

/** A directory or file, and the place where its copy is staged. */
export interface CopyJob {
  readonly from: string;
  readonly to: string;
}

/** In effect no timeout: the administrator sees the progress of a copy and can interrupt it. */
export const copyMs = 7 * 24 * 3600 * 1000;

/** Preserved on every file system: numeric owners, modes, hard links and sparse files. */
const rsyncFlags = ['-aHS', '--numeric-ids'];
/**
 * Preserves ACLs and extended attributes, except the SELinux label: that depends on a file's location, and shared storage may not support
 * it. Any -x rule replaces rsync's own rule for system.*, where NFSv4 shows an ACL that no other file system accepts.
 */
const attributeFlags = ['-AX', '--filter=-x security.selinux', '--filter=-x system.*'];

/**
 * Returns the rsync flags for copying to or from `place` in the shared directory. Extended attributes are skipped where the file system
 * lacks them, because rsync would fail on the file capabilities in compute node images.
 */
export function rsyncCopyFlags(place: string, mounts = readMounts()): string[] {
  return lacksAclSupport(mountOf(mounts, place)?.type) ? rsyncFlags : [...rsyncFlags, ...attributeFlags];
}

/**
 * Filter rules for what is mounted in the two trees. The content of a pseudo file system is not copied. Nothing is written or deleted in
 * one that is mounted in the target: it may be this host's /dev.
 */
export function mountFilters(from: string, to: string, mounts: readonly Mount[] = readMounts()): string[] {
  const rules = [
    ...pseudoMountSubpaths(to, mounts).flatMap(untouchedRules),
    ...pseudoMountSubpaths(from, mounts).map((path) => `hide ${escapeGlob(path)}/*`),
  ];
  return rules.map((rule) => `--filter=${rule}`);
}

/** The rules by which rsync neither writes nor deletes at a path in its target. */
export function untouchedRules(path: string): string[] {
  // rsync honours backslashes only in a pattern that has a wildcard.
  const exactly = (name: string) => (/[*?[]/.test(name) ? escapeGlob(name) : name);
  return [`exclude ${exactly(path)}`, ...parentDirs(path).map((parent) => `protect ${exactly(parent)}`)];
}

/** Returns the rsync flags that both file systems support. Either path may be the one in the shared directory. */
export function flagsBetween(from: string, to: string): string[] {
  return rsyncCopyFlags(from).length < rsyncCopyFlags(to).length ? rsyncCopyFlags(from) : rsyncCopyFlags(to);
}

/** rsync's exit codes when some files could not be copied, and when some have vanished. */
export const incompleteCode = 23;
const vanishedCode = 24;

/** Files that could not be copied are an error only if no further pass follows. */
export function requireCopied(result: CommandResult, isLast: boolean): void {
  if (![0, vanishedCode, ...(isLast ? [] : [incompleteCode])].includes(result.code ?? -1))
    throw new Failure('command-failed', failureText(result));
}

export function treeArguments({ from, to }: CopyJob): string[] {
  return [...flagsBetween(from, to), ...mountFilters(from, to), `${from}/`, `${to}/`];
}

/** Runs rsync, and returns its report of the first change, or an empty string if it made none. */
export async function firstChange(args: readonly string[], { stop }: CopyIo): Promise<string> {
  let first = '';
  const onOutput = (piece: string) => {
    first ||= piece.trim().split('\n')[0] ?? '';
  };
  requireCopied(await run('rsync', ['--itemize-changes', ...args], { timeoutMs: copyMs, stop, onOutput }), true);
  return first;
}

export async function verifyCopy(from: string, args: readonly string[], io: CopyIo): Promise<void> {
  io.progress(`verifying the copy of ${from}`);
  const different = await firstChange(['--dry-run', ...args], io);
  if (different) throw new Error(`the copy of ${from} differs (${different}): is something still writing to it?`);
}

/** The flags that make rsync report its overall progress. */
export const progressFlags = ['--info=progress2', '--no-inc-recursive'];

export function copyOptions({ progress, stop }: CopyIo): RunOptions {
  const onOutput = (piece: string) => {
    const text = copyProgress(piece);
    if (text !== undefined) progress(text);
  };
  return { timeoutMs: copyMs, onOutput, stop };
}

/** Progress from the last line of rsync's `--info=progress2` in a piece of its output: amount, speed, remaining time. */
export function copyProgress(piece: string): string | undefined {
  const lines = [...piece.matchAll(/([\d,]+)\s+(\d+)%\s+(\S+\/s)\s+(\d+:\d\d:\d\d)/g)];
  const [, bytes = '', percent, speed, left] = lines.at(-1) ?? [];
  if (percent === undefined) return undefined;
  return `${percent} %, ${bytesText(Number(bytes.replaceAll(',', '')))}, ${speed}, ${left} left`;
}
