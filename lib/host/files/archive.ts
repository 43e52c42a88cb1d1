import { mkdtempSync, rmSync } from 'node:fs';
import { Readable } from 'node:stream';
import { tryCall } from '../../ocf/failure';
import { errorLine } from '../programs/error-line';
import { findProcesses } from '../programs/process-search';
import { failureCause, run } from '../programs/run';
import { signalProcesses } from '../programs/signals';
import { holdsLabels } from '../selinux/file-systems';
import { lacksAclSupport, mountOf, readMounts } from '../storage/mounts';
import { escapeGlob, pseudoMountSubpaths } from '../storage/submounts';
import { bytesOf, describeFile } from './listing';

// Archives of GNU tar, and their checksums.

/** Effectively no timeout: a large archive can take very long, and the administrator can interrupt it. */
export const tarTimeoutMs = 7 * 24 * 3600_000;

/** Trees to put into an archive. Its members are named by their paths below `top`. */
export interface ArchiveContents {
  readonly top: string;
  /** Each with a leading slash, as are the patterns. */
  readonly paths: readonly string[];
  /** Wildcard patterns of what is left out. */
  readonly excluded?: readonly string[];
}

/** As for a copy: ACLs, extended attributes and SELinux labels, each where the file system has them. */
function attributeFlags(place: string): string[] {
  const hasLabels = holdsLabels(place);
  if (lacksAclSupport(mountOf(readMounts(), place)?.type))
    return hasLabels ? ['--xattrs', '--xattrs-include=security.selinux'] : [];
  return ['--acls', '--xattrs', '--xattrs-include=*', ...(hasLabels ? [] : ['--xattrs-exclude=security.selinux'])];
}

function excluding(patterns: readonly string[]): string[] {
  return ['--anchored', '--no-wildcards-match-slash', ...patterns.map((pattern) => `--exclude=.${pattern}`)];
}

/** tar's exit code when files have changed or vanished while it read them. */
const filesChanged = 1;
/** For tar it is an error if a file has vanished since it was listed. */
const vanished = /No such file or directory$|file changed as we read it$|File shrank by|Exiting with failure status/;

function creationFlags(file: string, top: string): string[] {
  const flags = ['--create', `--file=${file}`, '--format=posix', '--sparse', '--warning=no-file-ignored'];
  return [...flags, ...attributeFlags(top), `--directory=${top}`];
}

/** Writes an archive, without the content of pseudo file systems. Returns tar's message if files changed meanwhile. @throws Error. */
export async function pack(file: string, trees: ArchiveContents, stop: AbortSignal): Promise<string | undefined> {
  const { top, paths, excluded = [] } = trees;
  const mounts = readMounts();
  const pseudo = paths.flatMap((path) =>
    pseudoMountSubpaths(top + path, mounts).map((below) => `${escapeGlob(path + below)}/*`),
  );
  const members = ['--no-unquote', ...excluding([...excluded, ...pseudo]), ...paths.map((path) => `.${path}`)];
  const result = await run('tar', [...creationFlags(file, top), ...members], { timeoutMs: tarTimeoutMs, stop });
  if (result.code === 0) return undefined;
  if (result.code === filesChanged) return errorLine(result.stderr);
  throw new Error(`cannot write ${file}: ${failureCause(result)}`);
}

/** As `pack`, for any number of single files. Each character of a path is one byte, and a directory is saved without its content. */
export async function packFiles(
  file: string,
  top: string,
  paths: readonly string[],
  stop: AbortSignal,
): Promise<string | undefined> {
  const args = [...creationFlags(file, top), '--no-recursion', '--null', '--files-from=-'];
  const input = Readable.from([Buffer.from(paths.map((path) => `.${path}\0`).join(''), 'latin1')], {
    objectMode: false,
  });
  const result = await run('tar', args, { input, timeoutMs: tarTimeoutMs, stop });
  if (result.code === 0) return undefined;
  const lines = result.stderr.split('\n');
  if (result.code !== filesChanged && !lines.every((line) => vanished.test(line)))
    throw new Error(`cannot write ${file}: ${failureCause(result)}`);
  return errorLine(lines.filter((line) => !isAboutChangedDirectory(line, top)).join('\n')) || undefined;
}

/** tar also reports a directory in which a file came or went. That changes nothing of what is saved of the directory itself. */
function isAboutChangedDirectory(line: string, top: string): boolean {
  const path = /^tar: \.(\/.*): file changed as we read it$/.exec(line)?.[1];
  // tar escapes unusual characters. Such a name is not found, and its message stays.
  return path !== undefined && tryCall(() => describeFile(bytesOf(top), path))?.isDirectory === true;
}

/**
 * Extracts an archive. Use `owners` 'numbers' to keep the UIDs of node images, and 'names' to map a daemon's files to its local account.
 * What is left out is given as wildcard patterns: `excluded` of whole paths, and `excludedNames` of names in any directory.
 * @throws Error.
 */
export async function unpack(
  file: string,
  top: string,
  owners: 'numbers' | 'names',
  stop: AbortSignal,
  excluded: readonly string[] = [],
  excludedNames: readonly string[] = [],
): Promise<void> {
  const flags = [...attributeFlags(top), ...(owners === 'numbers' ? ['--numeric-owner'] : [])];
  const args = [
    '--extract',
    `--file=${file}`,
    '--same-permissions',
    ...flags,
    // These come before the option that anchors the patterns.
    ...excludedNames.map((pattern) => `--exclude=${pattern}`),
    ...excluding(excluded),
    `--directory=${top}`,
  ];
  const result = await run('tar', args, { timeoutMs: tarTimeoutMs, stop });
  if (result.code !== 0) throw new Error(`cannot extract ${file}: ${failureCause(result)}`);
}

/** Extracts those members that match one of the wildcard patterns, if any does. @throws Error. */
export async function unpackMatching(file: string, top: string, patterns: readonly string[]): Promise<void> {
  const flags = ['--extract', `--file=${file}`, `--directory=${top}`, '--wildcards', '--'];
  const result = await run('tar', [...flags, ...patterns.map((pattern) => `.${pattern}`)], { timeoutMs: tarTimeoutMs });
  const isUnmatched = (line: string) => /Not found in archive$|Exiting with failure status/.test(line);
  if (result.code !== 0 && !result.stderr.trim().split('\n').every(isUnmatched))
    throw new Error(`cannot extract ${file}: ${failureCause(result)}`);
}

/** Undefined if the archive cannot be read. */
export async function countMembers(file: string, stop: AbortSignal): Promise<number | undefined> {
  const result = await run('tar', ['--list', `--file=${file}`], { timeoutMs: tarTimeoutMs, stop });
  // tar escapes a line break in a name.
  return result.code === 0 ? result.stdout.split('\n').filter(Boolean).length : undefined;
}

/** Calls `look` with an empty private directory, in which a plan can examine what an archive holds, and deletes that afterwards. */
export async function withScratchDirectory<T>(look: (top: string) => Promise<T>): Promise<T> {
  const top = mkdtempSync('/var/tmp/xcatha-plan-');
  try {
    return await look(top);
  } finally {
    rmSync(top, { recursive: true, force: true });
  }
}

/** Kills a tar that a killed run has left extracting into `top`. */
export function killExtraction(top: string): void {
  const orphans = findProcesses((words) => words.startsWith('tar ') && words.includes(top), top);
  signalProcesses(orphans, 'SIGKILL', `an interrupted run is still extracting into ${top}`);
}

/** The SHA-256 of a file, in hexadecimal. @throws Error. */
export async function sha256(file: string, stop?: AbortSignal): Promise<string> {
  const result = await run('sha256sum', [], { inputFile: file, timeoutMs: tarTimeoutMs, stop });
  if (result.code !== 0) throw new Error(`cannot read ${file}: ${failureCause(result)}`);
  if (result.stdout === '') throw new Error(`cannot read ${file}: sha256sum printed nothing`);
  return result.stdout.slice(0, 64);
}
