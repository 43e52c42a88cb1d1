import { lstatSync, readdirSync, rmSync, type Stats } from 'node:fs';
import { relative } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { replaceFile } from '../../host/files/atomic-file';
import { tryParseJson } from '../../host/files/json';
import { readLocalFile } from '../../host/files/local-file';
import { isBelow } from '../../host/files/paths';
import { sortedUnique } from '../../host/lists';
import { packageDatabases } from '../../host/packages';
import { type FileTree, fileTreeAt, localFile, runWithLocalTrees } from '../../host/storage/local-tree';
import type { Deadline } from '../../ocf/deadline';
import { errnoName, tryCall } from '../../ocf/failure';
import { dataSetInUse } from '../../xcat/attached-data';
import { xcatDirectories } from '../../xcat/directories';
import { bootFileDirs } from '../../xcat/layout';
import { isNetworkScript } from '../../xcat/loaders';
import { xcatPackageFiles, xcatPackageLinks } from '../../xcat/packaged-files';
import { loadCached, saveCached } from '../cache';
import { globMatcher } from './compared-paths';
import type { PassiveWrites } from './listing';
import { type SharedAccess, withoutEqualFiles } from './passive-writes-equal';
import { type CachedResult, cacheResult } from './tracked-files';

// On a passive node, /install and the other shared paths are its own directories, which the shared data covers at a takeover. They may hold
// millions of files, so each run searches for a moment, and the next one continues. After a takeover, one more pass searches below the cover.

/** Exists while there are findings, so that a later set-up and a reboot do not hide them. */
const sinceFile = '/var/lib/xcatha/own-copy-since.json';
const foundLimit = 20_000;
const namedLimit = 5;
/** A pass over millions of files takes long, so each run also spends this much on the top directories, where most writes are. */
const topMs = 15;

const install = xcatDirectories.install.path;
const tftp = xcatDirectories.tftp.path;

/** What xCAT's packages generate when they are installed. It has this host's keys and addresses, and must not replace the shared files. */
const hasGeneratedName = globMatcher([
  ...['_ssh', '_xcat', 'hostkeys', 'ca', 'xHRM'].map((name) => `${install}/postscripts/${name}`),
  ...['xcat/genesis.*', 'pxelinux.0'].map((name) => `${tftp}/${name}`),
  ...['grub2.ppc*', 'powerpc-ieee1275'].map((name) => `${tftp}/boot/grub2/${name}`),
]);

function isGenerated(path: string): boolean {
  return hasGeneratedName(path) || (isBelow(path, [tftp]) && isNetworkScript(relative(tftp, path)));
}

interface Progress {
  /** The directories that this pass has yet to search. */
  readonly queue: readonly string[];
  readonly found: readonly string[];
  readonly isSearched: boolean;
  readonly gap?: string | undefined;
  /** When the shared data was attached, if the pass has begun after that. */
  readonly coveredAt?: number | undefined;
}

export interface PassiveWritesSearch {
  /** The shared paths, each with the time after which a write counts, in ms since 1970. */
  readonly since: Readonly<Record<string, number>>;
  readonly isIgnored: (path: string) => boolean;
  /** When to leave the rest to the next run. */
  readonly slice: Deadline;
  readonly shared: SharedAccess;
}

/** A search, with this node's own content of each shared path. */
interface Search extends PassiveWritesSearch {
  readonly trees: ReadonlyMap<string, FileTree>;
}

/** Continues the search. Undefined while the shared data is being attached or detached. @throws Failure as runOk. */
export async function findPassiveWrites(
  given: PassiveWritesSearch,
  deadline: Deadline,
): Promise<PassiveWrites | undefined> {
  const attached = dataSetInUse();
  const coveredAt = attached?.since;
  if (attached && coveredAt === undefined) return undefined;
  const kept = (tryParseJson(readLocalFile(sinceFile)) ?? {}) as PassiveWritesSearch['since'];
  const since = Object.fromEntries(Object.entries(given.since).map(([path, time]) => [path, kept[path] ?? time]));
  const saved = loadCached<Progress>('own-copy') ?? { queue: [], found: [], isSearched: false };
  const former = saved.coveredAt === coveredAt ? saved : { ...saved, queue: [], isSearched: false, coveredAt };
  // Nothing can write to a covered copy.
  const isFinal = attached && former.isSearched && former.found.length === 0;
  const covers = attached?.attachments.filter(({ path }) => path in since) ?? [];
  const searched = isFinal
    ? former
    : await runWithLocalTrees(covers, (trees) => continueSearch(former, { ...given, since, trees }, deadline));
  // A start or stop has begun, and the search may have seen the shared data.
  if (!isDeepStrictEqual(dataSetInUse(), attached)) return undefined;
  const progress = withinLimit({ ...searched, coveredAt });
  const { found, isSearched, gap } = progress;
  await saveCached('own-copy', progress);
  const isKept = Object.keys(kept).length > 0;
  if (found.length > 0 && !isKept) await replaceFile(sinceFile, JSON.stringify(since), 0o600);
  if (found.length === 0 && isKept && isSearched && !attached) resetPassiveWrites();
  const hasBootFiles = found.some((path) => isBelow(path, bootFileDirs));
  return { files: found.slice(0, namedLimit), count: found.length, hasBootFiles, isSearched, gap };
}

/** All files that the search has found so far. */
export function passiveWrites(): readonly string[] {
  return loadCached<Progress>('own-copy')?.found ?? [];
}

/** Searches for this run's slice of time, and drops the earlier findings that are gone or no longer count. */
async function continueSearch(former: Progress, search: Search, deadline: Deadline): Promise<Progress> {
  const tops = Object.keys(search.since);
  const isCurrent = (path: string) => isBelow(path, tops) && !search.isIgnored(path) && !isGenerated(path);
  const isNewPass = former.queue.length === 0;
  const queue = (isNewPass ? tops : former.queue).filter(isCurrent);
  const nearTop = isNewPass
    ? []
    : searchSome(tops.filter(isCurrent), { ...search, slice: deadline.within(topMs) }, 'shift').written;
  const { written, gap } = searchSome(queue, search, 'pop');
  const candidates = sortedUnique([...former.found.filter(isCurrent), ...nearTop, ...written]);
  const buildTimes = new Map(candidates.length > 0 ? await packageBuildTimes(deadline) : []);
  const own = (path: string) => localFile(path, search.trees);
  // A package's file keeps the time that it has in the package, until somebody edits it.
  const isSiteFile = (path: string) => {
    const stats = tryCall(() => lstatSync(own(path)));
    return stats !== undefined && Math.floor(stats.mtimeMs / 1000) > (buildTimes.get(path) ?? -Infinity);
  };
  return {
    queue,
    found: await withoutEqualFiles(candidates.filter(isSiteFile), own, search.shared, deadline),
    isSearched: tops.length > 0 && (former.isSearched || queue.length === 0),
    gap: gap ?? (isNewPass ? undefined : former.gap),
  };
}

function withinLimit(progress: Progress): Progress {
  if (progress.found.length <= foundLimit) return progress;
  const gap = `the list ends at the limit of ${foundLimit} files`;
  return { ...progress, found: progress.found.slice(0, foundLimit), gap };
}

/** Throws system errors. */
export function resetPassiveWrites(): void {
  rmSync(sinceFile, { force: true });
}

/** The files and links of xCAT's packages, each with the latest time that it has until somebody changes it. */
async function packageBuildTimes(deadline: Deadline): Promise<[string, number][]> {
  const former = loadCached<CachedResult<[string, number][]>>('package-times');
  const current = await cacheResult(former, [], async (inputs) => {
    for (const path of packageDatabases) inputs.watch(path);
    const files = (await xcatPackageFiles(deadline)).map(({ path, built }): [string, number] => [path, built]);
    const links = (await xcatPackageLinks(deadline)).map(({ path, latestTime }): [string, number] => [
      path,
      latestTime,
    ]);
    return [...files, ...links].filter(([path]) => isBelow(path, bootFileDirs));
  });
  if (current !== former) await saveCached('package-times', current);
  return current.value;
}

/** Takes directories from the queue and adds those in them, until the time is over. `shift` searches breadth first. */
function searchSome(queue: string[], search: Search, take: 'pop' | 'shift') {
  const { since, isIgnored, slice, trees } = search;
  const tops = Object.keys(since);
  const foreign = new Set(
    tops.flatMap((top) =>
      (trees.get(top) ?? fileTreeAt(top)).mounts.flatMap((one) => (one.isOwnDisk ? [] : top + one.name)),
    ),
  );
  const written: string[] = [];
  let gap: string | undefined;
  const visit = (place: string): void => {
    const after = since[tops.find((top) => isBelow(place, [top])) ?? ''] ?? 0;
    for (const [path, stats] of directoriesAndWrites(place, localFile(place, trees), after, foreign)) {
      if (isIgnored(path) || isGenerated(path)) continue;
      if (stats.isDirectory()) queue.push(path);
      else written.push(path);
    }
  };
  do {
    const place = queue[take]();
    if (place === undefined) break;
    try {
      visit(place);
    } catch (error) {
      if (errnoName(error) !== 'ENOENT') gap ??= `${place} cannot be read (${errnoName(error)})`;
    }
  } while (!slice.passed());
  return { written, gap };
}

/**
 * The directories in `place`, and its files that were written after a time. `place` may also be a single shared file, and is read at
 * `own`. The `foreign` mount points are not accessed. Throws system errors.
 */
function* directoriesAndWrites(
  place: string,
  own: string,
  after: number,
  foreign: ReadonlySet<string>,
): Generator<[string, Stats]> {
  const parent = lstatSync(own);
  // A start leaves an empty file as the mount point of a shared one.
  if (parent.isSymbolicLink() || (parent.isFile() && parent.size === 0)) return;
  const names = parent.isDirectory() ? readdirSync(own).map((name) => `/${name}`) : [''];
  for (const name of names) {
    const stats = foreign.has(place + name) ? undefined : lstatSync(own + name, { throwIfNoEntry: false });
    if (stats && (stats.isDirectory() || isWritten(stats, parent, after))) yield [place + name, stats];
  }
}

/** A new owner or SELinux label changes only the ctime. A copy may keep the mtime, and a moved file also its birth time. */
function isWritten(file: Stats, parent: Stats, after: number): boolean {
  return file.ctimeMs > after && Math.max(file.mtimeMs, file.birthtimeMs, parent.mtimeMs) > after;
}
