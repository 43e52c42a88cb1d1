import { readlinkSync } from 'node:fs';
import { isBelow } from '../../../host/files/paths';
import { type InstalledPackage, packageVersions } from '../../../host/package-versions';
import type { PackagedFile, PackagedLink } from '../../../host/packages';
import { type FileTree, localFile, runWithLocalTrees } from '../../../host/storage/local-tree';
import type { Deadline } from '../../../ocf/deadline';
import { attachedPaths } from '../../../xcat/attached-data';
import { bootFileDirs } from '../../../xcat/layout';
import { scriptCopies, xcatPackageFiles, xcatPackageLinks, xcatPackages } from '../../../xcat/packaged-files';
import type { RecordedPackage } from './record';
import { entryAt } from './shared-files';

/** One of xCAT's packages on this host, with what it puts into the shared paths. */
export interface HostPackage extends InstalledPackage, Required<RecordedPackage> {
  /** All of its regular files, shared or not. */
  readonly files: readonly PackagedFile[];
  /** By shared path, where this host has the package's file or link. */
  readonly sources: Readonly<Record<string, string>>;
}

/**
 * Runs `work` while the packages' sources can be read. `owned` has the paths of all packages, because one may take over another's.
 * @throws Failure as runOk; system errors.
 */
export async function withHostPackages<T>(
  deadline: Deadline,
  work: (packages: readonly HostPackage[], owned: ReadonlySet<string>) => Promise<T>,
): Promise<T> {
  const [installed, files, links] = await Promise.all([
    packageVersions(xcatPackages, deadline),
    xcatPackageFiles(deadline),
    xcatPackageLinks(deadline),
  ]);
  const owned = new Set([...files, ...links].map(({ path }) => path));
  const attachments = attachedPaths().filter(({ path }) => bootFileDirs.includes(path));
  return runWithLocalTrees(attachments, (trees) => {
    const packages = installed.map((one) => {
      const isOwn = (entry: PackagedFile | PackagedLink) => entry.package === one.name;
      return describe(one, files.filter(isOwn), links.filter(isOwn), trees);
    });
    return work(packages, owned);
  });
}

/** `trees` has this host's own content of the shared paths. The copies that scripts make count as the package's files. */
function describe(
  installed: InstalledPackage,
  files: readonly PackagedFile[],
  packagedLinks: readonly PackagedLink[],
  trees: ReadonlyMap<string, FileTree>,
): HostPackage {
  const isShared = (path: string) => !trees.has(path) && isBelow(path, [...trees.keys()]);
  const digests: Record<string, string> = {};
  const links: Record<string, string> = {};
  const sources: Record<string, string> = {};
  for (const { path, digest } of files) {
    for (const copy of [path, scriptCopies[path] ?? ''].filter(isShared)) {
      digests[copy] = digest;
      sources[copy] = localFile(path, trees);
    }
  }
  for (const link of packagedLinks.filter(({ path }) => isShared(path))) {
    const source = localFile(link.path, trees);
    const target = link.target ?? installedTarget(link, source);
    if (target === undefined) continue;
    links[link.path] = target;
    sources[link.path] = source;
  }
  const built = files.reduce((latest, file) => Math.max(latest, file.built), 0);
  return { ...installed, built, digests, links, files, sources };
}

/** Undefined if the path is no link, or one that was made after the package's installation. */
function installedTarget({ latestTime }: PackagedLink, source: string): string | undefined {
  const stats = entryAt(source);
  return stats?.isSymbolicLink() && Math.floor(stats.mtimeMs / 1000) <= latestTime ? readlinkSync(source) : undefined;
}

export function toRecord({ version, built, digests, links }: HostPackage): RecordedPackage {
  return { version, built, digests, links };
}
