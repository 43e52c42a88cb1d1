import { realpathSync } from 'node:fs';
import { findPaths } from '../../host/files/find';
import { leadsIntoAny, realPath } from '../../host/files/path-lookup';
import { entryExists, isBelow, linkTarget, outermostPaths } from '../../host/files/paths';
import { unshareablePaths } from '../../inspection/rules/shareable-paths';
import { tryCall } from '../../ocf/failure';
import { rebuildablePaths } from '../../xcat/files/images';
import { referencedFiles } from '../../xcat/files/includes';
import type { TableRows } from '../../xcat/references/rows';
import type { ExcludedPath } from './format';

// Selects which of the site's own files are saved. Paths are as xCAT sees them, with links resolved: /install, for example, rather than its
// location in the shared directory.

/** Where the management node has its data. */
export interface DataLayout {
  readonly directory: string;
  /** All paths whose data is on that directory. */
  readonly shared: readonly string[];
  /** The trees from which nodes boot and install. */
  readonly install: readonly string[];
  /** Mount points that are not searched. */
  readonly foreign: readonly string[];
  /** The directory of the backups. */
  readonly destination: string;
}

/** Which of the site's files a backup saves, and which it leaves out. */
export interface FileSelection {
  /** Files and directories outside the shared data, and the links that lead to them. */
  readonly local: readonly string[];
  /** Files that xCAT reads and that are inside something that is left out, such as a package list in an image's root. */
  readonly exceptions: readonly string[];
  /** Installation media and images, which xCAT's commands can recreate. */
  readonly reproducible: readonly ExcludedPath[];
  /** Referenced paths that are not saved for some other reason. */
  readonly unsaved: readonly ExcludedPath[];
  /** Errors from reading list files. The files that those lists name may be missing. */
  readonly unread: readonly string[];
}

/** The operating system's files. A backup has those that xCAT needs, but a restore replaces none. */
export const systemPaths = unshareablePaths.filter((path) => !path.endsWith('/tmp'));
const elsewhere = 'on network storage, mounted media or a pseudo file system';
const generalDirectories = ['/', '/home', '/media', '/mnt', '/tmp', '/var/tmp'];

/** `find` tests for links that may point outside their tree. They skip the plain relative link that nodeset creates for each node. */
const escapingLinkTests = ['-type', 'l', '(', '-lname', '/*', '-o', '-lname', '*..*', ')'];

/** Returns where a path's data is stored: in the shared directory, or on this host. */
export function storedPath(path: string, { directory, shared }: Pick<DataLayout, 'directory' | 'shared'>): string {
  return isBelow(path, shared) ? directory + path : path;
}

/** Selects the files that the tables name, the `others`, and the targets of the links among them. @throws Error. */
export async function selectFiles(
  tables: TableRows,
  others: readonly string[],
  layout: DataLayout,
  stop: AbortSignal,
): Promise<FileSelection> {
  const { shared, install, foreign, destination } = layout;
  const directory = realpathSync(layout.directory);
  const asSeen = (place: string) => {
    const path = place.slice(directory.length);
    return isBelow(place, [directory]) && isBelow(path, shared) ? path : place;
  };
  const resolved = (path: string, links: string[] = []) => {
    const real = tryCall(() => realPath(path, '/', foreign, links));
    return real !== undefined && tryCall(() => entryExists(real)) ? asSeen(real) : undefined;
  };

  const made = new Map<string, string>();
  for (const { path, reason } of rebuildablePaths(tables)) {
    const real = resolved(path);
    if (real !== undefined && !shared.some((top) => isBelow(top, [real]))) made.set(real, reason);
  }
  const leftOut = outermostPaths(made.keys()).sort();
  const [local, exceptions] = [new Set<string>(), new Set<string>()];
  const unsaved = new Map(
    foreign.filter((top) => isBelow(asSeen(top), install)).map((top) => [asSeen(top), elsewhere]),
  );

  /**
   * Adds a path to the selection. `isInput` means that xCAT reads it, so it is saved wherever it is. Returns the path if it is new and must
   * be searched for links.
   */
  const add = (path: string, isInput: boolean): string[] => {
    const links: string[] = [];
    const real = resolved(path, links);
    if (!isInput && isBelow(real, [...systemPaths, '/usr/share'])) return [];
    for (const link of links.map(asSeen))
      if (!isBelow(link, shared) && !isBelow(layout.directory, [link])) local.add(link);
    if (real === undefined) {
      if (leadsIntoAny(path, foreign) && !isSystemLink(links.at(-1))) unsaved.set(asSeen(path), elsewhere);
      return [];
    }
    const isInLeftOut = isBelow(real, leftOut);
    if (isInLeftOut && (!isInput || made.has(real))) return [];
    if (!isInLeftOut && isBelow(real, shared)) return [];
    if (isGeneral(real, directory)) {
      unsaved.set(real, 'a general directory of the host');
      return [];
    }
    const set = isInLeftOut ? exceptions : local;
    if (set.has(real) || isBelow(real, [destination])) return [];
    set.add(real);
    return [real];
  };

  const { files, unread } = referencedFiles(tables, foreign);
  let trees = [
    ...install,
    ...files.flatMap(({ path, kind }) => add(path, kind !== 'packages')),
    ...others.flatMap((path) => add(path, true)),
  ];
  const places = (paths: readonly string[]) => paths.map((path) => storedPath(path, { directory, shared }));
  const pruned = [...places(leftOut), ...foreign, destination];
  while (trees.length > 0) {
    const links = await findPaths(places(trees), { pruned, tests: escapingLinkTests }, stop);
    trees = links.flatMap((link) => add(link, false));
  }
  // A path of --share is saved whole.
  const inShare = (path: string) => isBelow(path, shared) && !isBelow(path, install);
  return {
    local: outermostPaths(local).sort(),
    exceptions: outermostPaths(exceptions)
      .sort()
      .filter((path) => !inShare(path)),
    reproducible: leftOut
      .filter((path) => !inShare(path))
      .map((path): ExcludedPath => ({ path, reason: made.get(path) ?? '', isReproducible: true })),
    unsaved: outermostPaths(unsaved.keys())
      .sort()
      .map((path) => ({ path, reason: unsaved.get(path) ?? '' })),
    unread,
  };
}

/** Links to /dev/null or into /proc are common, and not worth a report. */
function isSystemLink(link: string | undefined): boolean {
  return link !== undefined && isBelow(linkTarget(link), systemPaths);
}

/** Whether a directory is too general to save, such as /etc, /home or a parent of the shared directory. */
function isGeneral(path: string, directory: string): boolean {
  const isAboveSystem = systemPaths.some((one) => one.startsWith(`${path}/`));
  return generalDirectories.includes(path) || isAboveSystem || isBelow(directory, [path]);
}
