import { readFileSync, statSync } from 'node:fs';
import type { InstalledPackage } from '../../../host/package-versions';
import { errorText } from '../../../ocf/failure';
import { scriptCopies } from '../../../xcat/packaged-files';
import type { RecordedPackage } from './record';
import { type FileChanges, hasDigest, modifiedTime } from './shared-files';

// What the upgrade of one package does to the shared files. A file that was written after the upgrade is the site's, and stays.

/** A package of this host, and the version that the shared files have. */
export interface Upgrade extends InstalledPackage, RecordedPackage {
  readonly former: RecordedPackage | undefined;
  /** By shared path, where this host has the package's file. */
  readonly sources: Readonly<Record<string, string>>;
}

/** Whether an older package has been installed on the active node, and has written the shared files itself. Throws system errors. */
export function hasReplacedNewer({ digests, former }: Upgrade): boolean {
  const changed = Object.keys(digests).filter((path) => ![undefined, digests[path]].includes(former?.digests[path]));
  return changed.length > 0 && changed.every((path) => hasDigest(path, digests[path]));
}

function wasUpgradedInPair({ installed }: Upgrade): boolean {
  return installed > statSync('/var/lib/xcatha').birthtimeMs;
}

/**
 * The time before which a shared file is outdated. Without a record, this host may just have joined a site with edits, so only a file that
 * is older than the package's build is. What a script has generated has the time of an installation, not that of a build.
 */
export function outdatedBefore(upgrade: Upgrade, isGenerated: boolean): number {
  const isUpgrade = upgrade.former !== undefined || (isGenerated && wasUpgradedInPair(upgrade));
  return isUpgrade ? upgrade.installed : (upgrade.built + 1) * 1000;
}

function isOutdated(path: string, upgrade: Upgrade): boolean {
  const limit = outdatedBefore(upgrade, Object.values(scriptCopies).includes(path));
  return (modifiedTime(path) ?? limit) < limit || hasDigest(path, upgrade.former?.digests[path]);
}

/** Adds, replaces and removes files, and returns the errors. `owned` has the files of all packages, because one may take over another's. */
export function applyUpgrade(upgrade: Upgrade, owned: ReadonlySet<string>, changes: FileChanges): string[] {
  const { digests, former } = upgrade;
  const differing = Object.keys({ ...former?.digests, ...digests })
    .filter((path) => path in digests || !owned.has(path))
    .filter((path) => digests[path] !== former?.digests[path] && !hasDigest(path, digests[path]));
  // Without evidence of an upgrade, a missing file is one that the site has deleted.
  const isUpgrade = former || wasUpgradedInPair(upgrade) || differing.some((path) => isOutdated(path, upgrade));
  if (!isUpgrade) return [];
  // The missing files come first, so that a killed run leaves that evidence.
  differing.sort((one, other) => (modifiedTime(one) ?? 0) - (modifiedTime(other) ?? 0));
  return differing.flatMap((path) => {
    try {
      updateFile(path, upgrade, changes);
      return [];
    } catch (error) {
      return `${path}: ${errorText(error)}`;
    }
  });
}

function updateFile(path: string, upgrade: Upgrade, changes: FileChanges): void {
  const { name, digests, sources, installed } = upgrade;
  const source = sources[path];
  const isPackaged = source !== undefined && hasDigest(source, digests[path]);
  if (modifiedTime(path) === undefined) {
    if (isPackaged) changes.install(path, source);
  } else if (!isOutdated(path, upgrade)) {
    changes.say(`kept the site's ${path}, which is newer than ${name}`);
  } else if (source === undefined) {
    changes.remove(path);
  } else if (isPackaged) {
    changes.install(path, source);
  } else {
    // Ansible repeats an edit on the passive node after the upgrade, and finds nothing to do on the active one.
    const isEditRepeated = (modifiedTime(source) ?? 0) > installed && readFileSync(source).equals(readFileSync(path));
    if (!isEditRepeated)
      throw new Error(`this host has lost the file of ${name}; put it there, or touch the old one to keep it`);
  }
}
