import { existsSync, linkSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { putInPlace, replaceFile } from '../../host/files/atomic-file';
import { readLocalFile } from '../../host/files/local-file';
import { isBelow } from '../../host/files/paths';
import { failureText, requireOutput, run } from '../../host/programs/run';
import { readMounts } from '../../host/storage/mounts';
import type { Deadline } from '../../ocf/deadline';
import { findBootScripts } from '../boot-scripts';
import { xcatDirectories } from '../directories';
import { loaderDirectories, loaders, postscriptsDirectory } from '../loaders';
import { nodeRange } from '../node-range';
import { groupBy, type ProgressIo } from './change';
import { originalServers, replaceServersInText, restoreServers, type ServerReplacements } from './replace-servers';
import { enabledRows, siteValue, type TableRows } from './rows';

// The files that nodeset and mknb write are edited, not regenerated: nodeset would also reset a node's chain, or have it reinstall.

/** Below the tftp directory: the loaders' scripts, and precreated postscripts. */
const nodesetDirs = [...loaderDirectories, postscriptsDirectory];
/** Below the install directory: kickstart, AutoYaST, preseed and Windows files. */
const installPlaces = ['autoinst', 'mypostscripts'];

/** Whether this name in the tftp directory itself is a hard link to a node's file. */
function isTopLink(name: string): boolean {
  return loaders.some(({ topLinks }) => topLinks?.test(name));
}

/** The TFTP directories of the site and of single nodes. The latter may be on other hosts. */
export function tftpDirectories(tables: TableRows): string[] {
  const ofNodes = enabledRows(tables, 'noderes').flatMap(({ tftpdir }) => tftpdir || []);
  const ofSite = siteValue(tables, xcatDirectories.tftp.siteKey) || xcatDirectories.tftp.path;
  return [...new Set([ofSite, ...ofNodes].map((path) => resolve('/', path)))];
}

/**
 * Returns the directories and links that hold boot files, and the scripts that lie elsewhere in a TFTP directory. All are below the `shared`
 * paths. Throws system errors.
 */
export function bootFilePaths(tables: TableRows, shared: readonly string[]): string[] {
  const existing = (paths: readonly string[]) =>
    [...new Set(paths.map((path) => resolve('/', path)))].filter((path) => isBelow(path, shared) && existsSync(path));
  const tftp = existing(tftpDirectories(tables));
  const links = tftp.flatMap((top) =>
    readdirSync(top, { withFileTypes: true }).flatMap((entry) =>
      entry.isFile() && isTopLink(entry.name) ? join(top, entry.name) : [],
    ),
  );
  const directories = [
    ...tftp.flatMap((top) => nodesetDirs.map((place) => join(top, place))),
    ...installPlaces.map((place) =>
      join(siteValue(tables, xcatDirectories.install.siteKey) || xcatDirectories.install.path, place),
    ),
  ];
  const known = [...existing(directories), ...links];
  const skipped = new Set([...known, ...tftp, ...readMounts().map(({ mountPoint }) => mountPoint)]);
  return [...known, ...tftp.flatMap((top) => findBootScripts(top, skipped))];
}

/** Returns a receiver for the output of `grep --with-filename --null`, which passes on each complete match. */
export function grepOutputParser(onMatch: (path: string, text: string) => void): (piece: string) => void {
  let rest = '';
  return (piece) => {
    const lines = (rest + piece).split('\n');
    rest = lines.pop() ?? '';
    for (const [path = '', text = ''] of lines.map((line) => line.split('\0'))) onMatch(path, text);
  };
}

/** The text files in `places` in which `exchange` replaces a server. @throws Error. */
export async function findBootFiles(
  places: readonly string[],
  exchange: ServerReplacements,
  deadline: Deadline,
): Promise<string[]> {
  if (places.length === 0 || exchange.size === 0) return [];
  const pathsToChange = new Set<string>();
  const onOutput = grepOutputParser((path, text) => {
    const isTemporary = path.endsWith('.xcatha-new');
    if (!pathsToChange.has(path) && !isTemporary && replaceServersInText(text, exchange) !== text)
      pathsToChange.add(path);
  });
  const options = ['--recursive', '--with-filename', '--null', '-I', '--devices=skip'];
  const words = ['--ignore-case', '--word-regexp', '--fixed-strings', `--regexp=${[...exchange.keys()].join('\n')}`];
  // With a link for each node, the paths do not fit on one command line.
  const input = places.join('\0');
  const limits = { deadline, timeoutMs: deadline.remaining() };
  const result = await run('xargs', ['--null', 'grep', ...options, ...words, '--'], { ...limits, input, onOutput });
  // nodeset removes and recreates files at any time. xargs reports a grep that it cannot start, or that is killed.
  const errors = result.stderr.split('\n').filter((line) => !/^$|^grep: .*No such file or directory$/.test(line));
  if (result.code === undefined || errors.length > 0)
    throw new Error(`cannot search the boot files: ${failureText({ ...result, command: 'grep', stdout: '' })}`);
  requireOutput(result);
  // Skip the boot file of a cluster host, under all its hard links, if the only match is that host's own address.
  return linkGroups([...pathsToChange].sort()).flatMap((names) => {
    const text = names.some((name) => isOfHost(name, exchange)) ? read(names) : undefined;
    return text !== undefined && replaceServersInText(text, exchange, true) === text ? [] : names;
  });
}

/** Names a few boot files. Of many, it also gives the nodes. */
export function bootFilesText(files: readonly string[], tables: TableRows): string {
  const shown = 3;
  if (files.length <= shown) return files.join(', ');
  const defined = new Set(enabledRows(tables, 'nodelist').map(({ node }) => node));
  const nodes = nodesOfBootFiles(files).filter((node) => defined.has(node));
  const whose = nodes.length > 0 ? ` (nodes ${nodeRange(nodes)})` : '';
  return `${files.slice(0, shown).join(', ')} and ${files.length - shown} more${whose}`;
}

/** nodeset names a file after its node, and the links to it after the node's addresses. */
export function nodesOfBootFiles(files: readonly string[]): string[] {
  const names = files.map((file) => basename(file).replace(/^mypostscript\.|\.(uefi|elilo|pre|post)$/, ''));
  return [...new Set(names)].filter(
    (name) => !isTopLink(name) && !/^(grub\.cfg-|(01|25)(-\w\w){6}$|[0-9a-f]{8}$)/.test(name),
  );
}

/** The data needed to undo a replacement. `files` maps the replaced words, joined by spaces, to the files that contained them. */
export interface ReplacementUndoData {
  readonly addresses: readonly string[];
  readonly files: Readonly<Record<string, readonly string[]>>;
}

/** Returns the words that replaceServersInFiles would replace. Throws system errors. */
export function collectUndoData(paths: readonly string[], exchange: ServerReplacements): ReplacementUndoData {
  const addresses = [...new Set(exchange.values())];
  const files: Record<string, string[]> = {};
  for (const names of linkGroups(paths)) {
    const text = read(names) ?? '';
    const words = originalServers(text, exchanged(text, names, exchange), addresses).join(' ');
    files[words] ??= [];
    for (const name of names) files[words].push(name);
  }
  return { addresses, files };
}

/** Throws system errors. */
export function replaceServersInFiles(
  paths: readonly string[],
  exchange: ServerReplacements,
  work: ProgressIo,
): Promise<void> {
  return edit(paths, (text, names) => exchanged(text, names, exchange), work);
}

/** Restores only the servers: a node that has been installed meanwhile must not get its former file back. Throws system errors. */
export async function restoreBootFiles({ addresses, files }: ReplacementUndoData, work: ProgressIo): Promise<void> {
  for (const [words, paths] of Object.entries(files))
    await edit(paths, (text) => restoreServers(text, words.split(' '), addresses), work);
}

function exchanged(text: string, names: readonly string[], exchange: ServerReplacements): string {
  const describesHost = names.some((name) => isOfHost(name, exchange));
  return replaceServersInText(text, exchange, describesHost);
}

/** Whether a file belongs to a cluster host that is also defined as an xCAT node: mn2, mn2.uefi, mypostscript.mn2, mn2/user-data. */
function isOfHost(path: string, exchange: ServerReplacements): boolean {
  return [...basename(path).split('.'), basename(dirname(path))].some((part) => exchange.has(part.toLowerCase()));
}

/** Replaces each file atomically, so that a node that boots now reads a whole one. Hard links stay links. */
async function edit(
  paths: readonly string[],
  change: (text: string, names: readonly string[]) => string,
  { progress, stop }: ProgressIo,
): Promise<void> {
  const groups = linkGroups(paths);
  for (const [index, names] of groups.entries()) {
    progress(`boot file ${index + 1} of ${groups.length}`);
    // Lets timers and signals run.
    await setImmediate();
    stop?.throwIfAborted();
    const [first = '', ...links] = names;
    const text = read(names);
    const changed = text === undefined ? text : change(text, names);
    if (changed === undefined || changed === text) continue;
    await replaceFile(first, Buffer.from(changed, 'latin1'));
    for (const link of links) await putInPlace(link, (temporary) => linkSync(first, temporary));
  }
}

/** Reads as latin1, which preserves every byte whatever the encoding. */
function read([first = '']: readonly string[]): string | undefined {
  return readLocalFile(first, 'latin1');
}

/** Groups the existing paths by inode, so that hard links stay together. */
function linkGroups(paths: readonly string[]): string[][] {
  const groups = groupBy(paths, (path) => {
    const stats = statSync(path, { throwIfNoEntry: false, bigint: true });
    return stats ? `${stats.dev}:${stats.ino}` : '';
  });
  groups.delete('');
  return [...groups.values()];
}
