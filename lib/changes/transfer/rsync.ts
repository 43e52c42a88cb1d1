import { parentDirs } from '../../host/files/paths';
import {
  type CommandResult,
  failureText,
  type RunOptions,
  requireSuccess,
  run,
  silenceFailure,
} from '../../host/programs/run';
import { holdsLabels } from '../../host/selinux/file-systems';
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
/** Preserves ACLs and extended attributes. Any -x rule replaces rsync's own for system.*, where NFSv4 shows an ACL of its own kind. */
const attributeFlags = ['-AX', '--filter=-x system.*'];
const labelFlags = ['-X', '--filter=+x security.selinux', '--filter=-x *'];
/** It must precede the other rules. */
const withoutLabels = '--filter=-x security.selinux';

/**
 * Returns the rsync flags that the file systems of all these places support. Extended attributes are skipped where one lacks them, because
 * rsync would fail on the file capabilities in compute node images. NFS may have SELinux labels all the same.
 */
export function rsyncCopyFlags(places: readonly string[], mounts = readMounts()): string[] {
  const hasLabels = places.every((place) => holdsLabels(place, mounts));
  if (places.some((place) => lacksAclSupport(mountOf(mounts, place)?.type)))
    return [...rsyncFlags, ...(hasLabels ? labelFlags : [])];
  return [...rsyncFlags, ...attributeFlags, ...(hasLabels ? [] : [withoutLabels])];
}

/**
 * Runs a copy. Under SELinux, rsync fails on each original that has no label, such as one from before SELinux was enabled: it may not
 * remove the label that the copy has inherited. It has copied all other labels by then, so a second pass without labels decides.
 */
export async function runCopy(
  args: readonly string[],
  options: RunOptions,
  start: typeof run = run,
): Promise<CommandResult> {
  const result = await start('rsync', args, options);
  const hasLabelErrors = result.code === incompleteCode && result.stderr.includes('security.selinux');
  return hasLabelErrors ? start('rsync', [withoutLabels, ...args], options) : result;
}

/** Like runCopy, for a copy in which no file may fail or vanish. @throws Failure as runOk. */
export async function runCopyOk(args: readonly string[], options: RunOptions): Promise<void> {
  requireSuccess('rsync', await runCopy(args, options));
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

/** rsync's exit codes when some files could not be copied, and when some have vanished. */
export const incompleteCode = 23;
const vanishedCode = 24;

/** Files that could not be copied are an error only if no further pass follows. */
export function requireCopied(result: CommandResult, isLast: boolean): void {
  if (![0, vanishedCode, ...(isLast ? [] : [incompleteCode])].includes(result.code ?? -1))
    throw new Failure('command-failed', failureText(result));
}

export function treeArguments({ from, to }: CopyJob): string[] {
  return [...rsyncCopyFlags([from, to]), ...mountFilters(from, to), `${from}/`, `${to}/`];
}

/** Runs rsync, and returns its report of the first change, or an empty string if it made none. */
export async function firstChange(args: readonly string[], { stop }: CopyIo): Promise<string> {
  let beginning = '';
  const onOutput = (piece: string) => {
    if (!/\S.*\n/.test(beginning)) beginning += piece;
  };
  // The statistics follow the changes, so that even a run without any prints something.
  const result = await runCopy(['--itemize-changes', '--stats', ...args], { timeoutMs: copyMs, stop, onOutput });
  requireCopied(result, true);
  const [first = ''] = beginning.trim().split('\n');
  if (first === '') throw silenceFailure(result);
  return first.startsWith('Number of files:') ? '' : first;
}

export async function verifyCopy(from: string, args: readonly string[], io: CopyIo): Promise<void> {
  io.progress(`verifying the copy of ${from}`);
  const different = await firstChange(['--dry-run', withoutLabels, ...args], io);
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
