import { lstatSync, readdirSync, type Stats } from 'node:fs';
import { decodeLossless, onDisk } from '../../host/files/lossless-text';
import { realPath } from '../../host/files/path-lookup';
import { isBelow } from '../../host/files/paths';
import type { Deadline } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import type { FileKind } from '../../xcat/files/table-files';
import { credentialLimitBytes, credentialNames, isBesideCredentials } from './credentials';
import { limitBytes } from './file-state';
import { packagedInXcat } from './packaging';

/** What xCAT does with a file. `program`: it is in /opt/xcat. `credentials`: it is in a user's ~/.xcat, or holds accounts. */
export type FileUse = FileKind | 'program' | 'credentials';

/** A file or a tree that xCAT reads. It need not exist. */
export interface UsedPath {
  readonly path: string;
  /** Where it leads, if that is through a link. */
  readonly real?: string | undefined;
  readonly use: FileUse;
}

/** What this host excludes. */
export interface Exclusions {
  /** Shared and network storage, and what follows the management node in another way. Nothing below these is accessed. */
  readonly skipped: readonly string[];
  /** The site's list of intended differences. */
  readonly isIgnored: (name: string) => boolean;
  /** What is neither moved nor compared here, such as an editor's copies in /opt/xcat. */
  readonly isLeftOut: (path: string) => boolean;
  /** The host's own configuration, which a synclist may name, but which is never replaced. */
  readonly stays: (path: string) => boolean;
}

interface ScannedFile {
  readonly stats: Stats;
  readonly uses: Set<FileUse>;
}

/** A tree with more entries than are left of this number is only compared. */
export const entryLimit = 30_000;
const volatile = ['/proc', '/sys', '/dev'];

export interface Survey {
  /** What xCAT reads on this host. */
  readonly scanned: ReadonlyMap<string, ScannedFile>;
  /** Those of them that are beyond the limit of the size. */
  readonly excess: ReadonlySet<string>;
  /** The others, and the management node's paths. */
  readonly paths: readonly string[];
}

/** Finds the paths that move. In `used`, small places must come first. @throws Failure as runOk. */
export async function surveyPaths(
  saved: readonly string[],
  used: readonly UsedPath[],
  exclusions: Exclusions,
  deadline: Deadline,
): Promise<Survey> {
  const scanned = scanPaths(used, exclusions);
  // Only the few that have been edited are saved.
  const packaged = scanned.size > 0 ? await packagedInXcat(deadline) : new Set();
  const excess = excessFiles([...scanned].filter(([path]) => !packaged.has(path)));
  const fitting = [...scanned.keys()].filter((path) => !excess.has(path));
  const stillMoving = saved.filter((path) => !exclusions.isIgnored(path) && !isBesideCredentials(path));
  return { scanned, excess, paths: [...new Set([...stillMoving, ...fitting])] };
}

/** Lists the files, links and directories that these paths lead to, by their real paths. */
function scanPaths(used: readonly UsedPath[], exclusions: Exclusions): Map<string, ScannedFile> {
  const files = new Map<string, ScannedFile>();
  for (const place of used) {
    const tree = listTree(place, exclusions, entryLimit - files.size);
    for (const [path, stats] of tree ?? []) {
      const { uses = new Set<FileUse>() } = files.get(path) ?? {};
      files.set(path, { stats, uses: uses.add(place.use) });
    }
  }
  return files;
}

/** Undefined if there are more than `limit` entries. */
function listTree({ path: top, use }: UsedPath, exclusions: Exclusions, limit: number): Map<string, Stats> | undefined {
  const skipped = [...exclusions.skipped, ...volatile];
  const entries = new Map<string, Stats>();

  const isExcluded = (path: string) =>
    isBelow(path, skipped) || exclusions.isIgnored(path) || exclusions.isLeftOut(path) || isBesideCredentials(path);

  const add = (path: string): void => {
    const stats = entries.has(path) || entries.size > limit || isExcluded(path) ? undefined : movableStats(path);
    if (!stats) return;
    entries.set(path, stats);
    // A user decides where a link in ~/.xcat leads, and how many names there are.
    if (stats.isSymbolicLink() && use !== 'credentials') follow(path);
    if (!stats.isDirectory()) return;
    for (const name of use === 'credentials' ? credentialNames : namesIn(path)) add(`${path}/${name}`);
  };

  /** Adds what a path leads to, and the links on the way there, but not all that those lead to. */
  const follow = (path: string): void => {
    const links: string[] = [];
    const real = tryCall(() => realPath(path, '/', skipped, links));
    if (real === undefined || real === '/' || links.some(exclusions.isIgnored)) return;
    for (const link of links) {
      const stats = movableStats(link);
      if (stats) entries.set(link, stats);
    }
    add(real);
  };

  if (use === 'credentials') add(top);
  else if (!exclusions.isIgnored(top)) follow(top);
  return entries.size > limit ? undefined : entries;
}

/** Undefined for a path that is missing, or is a device, socket or FIFO. */
function movableStats(path: string): Stats | undefined {
  const stats = tryCall(() => lstatSync(onDisk(path)));
  return stats && (stats.isFile() || stats.isDirectory() || stats.isSymbolicLink()) ? stats : undefined;
}

function namesIn(directory: string): string[] {
  return tryCall(() => readdirSync(onDisk(directory), 'buffer').map(decodeLossless).sort()) ?? [];
}

/** The largest files, without which the rest fit into the limit. Users' files count last, because any user can make many. */
function excessFiles(files: readonly (readonly [string, ScannedFile])[]): Set<string> {
  const rank = ({ uses }: ScannedFile) => Number(uses.has('credentials'));
  const regular = files.filter(([, { stats }]) => stats.isFile());
  regular.sort(([, one], [, other]) => rank(one) - rank(other) || one.stats.size - other.stats.size);
  const excess = new Set<string>();
  let left = limitBytes;
  for (const [path, { stats, uses }] of regular) {
    if (stats.size > left || (uses.has('credentials') && stats.size > credentialLimitBytes)) excess.add(path);
    else left -= stats.size;
  }
  return excess;
}
