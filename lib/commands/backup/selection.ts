import { realpathSync } from 'node:fs';
import { findPaths } from '../../host/files/find';
import { leadsIntoAny, realPath } from '../../host/files/path-lookup';
import { entryExists, isBelow, linkTarget, outermostPaths } from '../../host/files/paths';
import { unshareablePaths } from '../../inspection/rules/shareable-paths';
import { tryCall } from '../../ocf/failure';
import { type RebuildablePath, rebuildablePaths } from '../../xcat/files/images';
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
  /** The trees in which the roots of images and the changes of media are saved. */
  readonly withImages: readonly string[];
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
  /** Installation media and packed images, which xCAT's commands can recreate, and images on the host's own disk. */
  readonly reproducible: readonly ExcludedPath[];
  /** The media among those whose changes are saved. */
  readonly media: readonly string[];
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
  const selector = new FileSelector(tables, layout);
  const { files, unread } = referencedFiles(tables, foreign);
  let trees = [
    ...install,
    ...files.flatMap(({ path, kind }) => selector.add(path, { isInput: kind !== 'packages' })),
    ...others.flatMap((path) => selector.add(path, { isInput: true })),
  ];
  const stored = (path: string) => storedPath(path, { directory: selector.directory, shared });
  const pruned = [...selector.leftOut.map(stored), ...foreign, destination];
  while (trees.length > 0) {
    const links = await findPaths(trees.map(stored), { pruned, tests: escapingLinkTests }, stop);
    trees = links.flatMap((link) => selector.add(link, { isInput: false }));
  }
  return { ...selector.selection(), unread };
}

/** Sorts paths into the lists of a FileSelection. */
class FileSelector {
  /** The shared directory, with links resolved. */
  readonly directory: string;
  /** The outermost of the reproducible paths. */
  readonly leftOut: readonly string[];
  /** The paths that xCAT can recreate, each with what it is. */
  private readonly reproducible = new Map<string, RebuildablePath>();
  /** The other paths that are not saved, each with the reason. */
  private readonly unsaved = new Map<string, string>();
  private readonly local = new Set<string>();
  private readonly exceptions = new Set<string>();

  constructor(
    tables: TableRows,
    private readonly layout: DataLayout,
  ) {
    this.directory = realpathSync(layout.directory);
    for (const item of rebuildablePaths(tables)) {
      const real = this.resolve(item.path);
      if (real === undefined || layout.shared.some((top) => isBelow(top, [real]))) continue;
      // Without its root, a packed image is the only copy.
      if (!item.packs || this.resolve(item.packs.root) !== undefined) this.reproducible.set(real, item);
    }
    this.leftOut = outermostPaths(this.reproducible.keys()).sort();
    for (const mountPoint of layout.foreign) {
      const path = this.asXcatSees(mountPoint);
      if (isBelow(path, layout.install)) this.unsaved.set(path, elsewhere);
    }
  }

  /**
   * Adds a path to the selection. `isInput` means that xCAT reads it, so it is saved wherever it is. Returns the path if it is new and must
   * be searched for links.
   */
  add(path: string, { isInput }: { readonly isInput: boolean }): string[] {
    const { shared, foreign } = this.layout;
    const links: string[] = [];
    const real = this.resolve(path, links);
    if (!isInput && isBelow(real, [...systemPaths, '/usr/share'])) return [];
    this.addLinks(links);
    if (real === undefined) {
      if (leadsIntoAny(path, foreign) && !isSystemLink(links.at(-1)))
        this.unsaved.set(this.asXcatSees(path), elsewhere);
      return [];
    }
    if (isBelow(real, this.leftOut)) {
      const isException = isInput && !this.reproducible.has(real);
      return isException ? this.addTo(this.exceptions, real) : [];
    }
    return isBelow(real, shared) ? [] : this.addTo(this.local, real);
  }

  selection(): Omit<FileSelection, 'unread'> {
    const { shared, install, withImages } = this.layout;
    // A path of --share is saved whole.
    const isOutsideShares = (path: string) => !isBelow(path, shared) || isBelow(path, install);
    // A root is saved whole, since nothing tells what is the site's work in it: a later genimage keeps that, and renews the initrd.
    const isSavedRoot = (path: string) => this.reproducible.get(path)?.kind === 'root' && isBelow(path, withImages);
    const leftOut = this.leftOut.filter((path) => isOutsideShares(path) && !isSavedRoot(path));
    return {
      local: outermostPaths(this.local).sort(),
      exceptions: outermostPaths(this.exceptions)
        .sort()
        .filter((path) => isBelow(path, leftOut)),
      reproducible: leftOut.map((path) => this.describe(path)),
      media: leftOut.filter((path) => this.reproducible.get(path)?.kind === 'media' && isBelow(path, withImages)),
      unsaved: outermostPaths(this.unsaved.keys())
        .sort()
        .map((path) => ({ path, reason: this.unsaved.get(path) ?? '' })),
    };
  }

  private describe(path: string): ExcludedPath {
    const { reason = '', packs } = this.reproducible.get(path) ?? {};
    if (!packs || !isBelow(this.resolve(packs.root), this.layout.withImages))
      return { path, reason, isReproducible: true };
    return { path, reason: `packed image ${packs.image} (packimage)`, isReproducible: true, packedImage: packs.image };
  }

  /** Adds the links on the way to a file, except those in the shared data and those that lead to the shared directory. */
  private addLinks(links: readonly string[]): void {
    const { shared, directory } = this.layout;
    for (const link of links) {
      const path = this.asXcatSees(link);
      if (!isBelow(path, shared) && !isBelow(directory, [path])) this.local.add(path);
    }
  }

  /** Adds a resolved path to one of the lists, if it may be saved. Returns it if it is new there. */
  private addTo(list: Set<string>, path: string): string[] {
    if (isGeneral(path, this.directory)) {
      this.unsaved.set(path, 'a general directory of the host');
      return [];
    }
    if (list.has(path) || isBelow(path, [this.layout.destination])) return [];
    list.add(path);
    return [path];
  }

  /** Follows the links in a path, and appends them to `links`. Returns undefined if the target is missing or cannot be reached. */
  private resolve(path: string, links: string[] = []): string | undefined {
    const real = tryCall(() => realPath(path, '/', this.layout.foreign, links));
    return real !== undefined && tryCall(() => entryExists(real)) ? this.asXcatSees(real) : undefined;
  }

  /** The reverse of `storedPath`. */
  private asXcatSees(stored: string): string {
    const path = stored.slice(this.directory.length);
    return isBelow(stored, [this.directory]) && isBelow(path, this.layout.shared) ? path : stored;
  }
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
