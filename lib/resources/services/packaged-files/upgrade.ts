import { existsSync, readdirSync, readFileSync, rmdirSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { isBelow } from '../../../host/files/paths';
import { errorText } from '../../../ocf/failure';
import { scriptCopies } from '../../../xcat/packaged-files';
import type { HostPackage } from './host-packages';
import type { RecordedPackage } from './record';
import { entryAt, type FileChanges, hasDigest, linkTarget, modifiedTime } from './shared-files';

// What the upgrade of one package does to the shared files and links. One that was written after the upgrade is the site's, and stays.

/** A package of this host, and the version that the shared files have. */
export interface Upgrade extends HostPackage {
  readonly former: RecordedPackage | undefined;
  /** The shared data has a record, and that lacks this package. */
  readonly isAdded: boolean;
}

function pathsOf(version: RecordedPackage | undefined): string[] {
  return Object.keys({ ...version?.digests, ...version?.links });
}

/** Whether the two versions of the package differ at this path. */
function isChanged(path: string, { digests, links, former }: Upgrade): boolean {
  return digests[path] !== former?.digests[path] || links[path] !== former?.links?.[path];
}

/** Whether the shared path has what this version of the package has there. */
function isAsIn(version: RecordedPackage | undefined, path: string): boolean {
  const target = version?.links?.[path];
  return target === undefined ? hasDigest(path, version?.digests[path]) : linkTarget(path) === target;
}

/** The former version's link may lead to a file with the right content, which is about to go. */
function isCurrent(path: string, upgrade: Upgrade): boolean {
  const isFormerLink = upgrade.former?.links?.[path] !== undefined && isAsIn(upgrade.former, path);
  return !isFormerLink && isAsIn(upgrade, path);
}

/** Whether an older package has been installed on the active node, and has written the shared files itself. Throws system errors. */
export function hasReplacedNewer(upgrade: Upgrade): boolean {
  const formerPaths = new Set(pathsOf(upgrade.former));
  const changed = pathsOf(upgrade).filter((path) => formerPaths.has(path) && isChanged(path, upgrade));
  return changed.length > 0 && changed.every((path) => isCurrent(path, upgrade));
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
  return (modifiedTime(path) ?? limit) < limit || isAsIn(upgrade.former, path);
}

/** Adds, replaces and removes files and links, and returns the errors. `owned` has the paths of all packages. */
export async function applyUpgrade(
  upgrade: Upgrade,
  owned: ReadonlySet<string>,
  changes: FileChanges,
): Promise<string[]> {
  const { former, sources } = upgrade;
  const dropped = pathsOf(former).filter((path) => !(path in sources) && !owned.has(path));
  // A link may become a directory, and a directory a link. So the dropped paths go first, before anything is read through them.
  const errors = await errorsOf(dropped, (path) => removeDropped(path, upgrade, changes));
  const differing = pathsOf(upgrade).filter((path) => isChanged(path, upgrade) && !isCurrent(path, upgrade));
  // Without evidence of an upgrade, a missing file is one that the site has deleted.
  const isUpgrade =
    former || upgrade.isAdded || wasUpgradedInPair(upgrade) || differing.some((path) => isOutdated(path, upgrade));
  if (!isUpgrade) return errors;
  // What is below a link that has stayed belongs to that link's target.
  const stayed = dropped.filter((path) => linkTarget(path) !== undefined);
  const reachable = differing.filter((path) => !isBelow(path, stayed));
  // The missing files come first, so that a killed run leaves that evidence.
  reachable.sort((one, other) => (modifiedTime(one) ?? 0) - (modifiedTime(other) ?? 0));
  return [...errors, ...(await updatePaths(reachable, upgrade, changes))];
}

/**
 * For a package that was recorded without its links. Adds each one that has something to lead to, and replaces those that are older than
 * the package's build. Returns the errors.
 */
export function supplyLinks(recorded: Upgrade, changes: FileChanges): Promise<string[]> {
  const upgrade = { ...recorded, former: undefined };
  const isDue = ([path, target]: [string, string]) =>
    !isCurrent(path, upgrade) && (existsSync(resolve(dirname(path), target)) || leadsToOtherLink(path, upgrade));
  const paths = Object.entries(upgrade.links)
    .filter(isDue)
    .map(([path]) => path);
  return updatePaths(paths, upgrade, changes);
}

function leadsToOtherLink(path: string, { links }: Upgrade): boolean {
  return isBelow(resolve(dirname(path), links[path] ?? ''), Object.keys(links));
}

function updatePaths(paths: readonly string[], upgrade: Upgrade, changes: FileChanges): Promise<string[]> {
  changes.expect(paths);
  return errorsOf(paths, (path) => updatePath(path, upgrade, changes));
}

async function errorsOf(paths: readonly string[], change: (path: string) => Promise<void>): Promise<string[]> {
  const errors: string[] = [];
  for (const path of paths) await change(path).catch((error: unknown) => errors.push(`${path}: ${errorText(error)}`));
  return errors;
}

async function removeDropped(path: string, upgrade: Upgrade, changes: FileChanges): Promise<void> {
  // An interrupted run may have put the new version's link or directory in its place.
  const isBehindLink = Object.keys(upgrade.links).some((link) => isBelow(path, [link]) && linkTarget(link));
  const entry = isBehindLink ? undefined : entryAt(path);
  if (!entry || entry.isDirectory()) return;
  if (isOutdated(path, upgrade)) await changes.remove(path);
  else changes.say(`kept the site's ${path}, which is newer than ${upgrade.name}`);
}

async function updatePath(path: string, upgrade: Upgrade, changes: FileChanges): Promise<void> {
  const { name, digests, links, sources, installed, built, former } = upgrade;
  const source = sources[path] ?? '';
  const target = links[path];
  if (entryAt(path)?.isDirectory() && !removeIfEmpty(path)) {
    changes.say(`kept the directory ${path}, which has files of the site, in place of the one of ${name}`);
  } else if (entryAt(path) && !isOutdated(path, upgrade)) {
    changes.say(`kept the site's ${path}, which is newer than ${name}`);
  } else if (target !== undefined) {
    await changes.link(path, target, built * 1000 || installed);
  } else if (hasDigest(source, digests[path])) {
    await changes.install(path, source);
  } else if (entryAt(path)) {
    // Ansible repeats an edit on the passive node after the upgrade, and finds nothing to do on the active one.
    // Without a record, an edit that both copies have is older than the set-up, whatever its time.
    const edited = modifiedTime(source);
    const isOwnEdited = edited !== undefined && (!former || edited > installed);
    if (!isOwnEdited || !readFileSync(source).equals(readFileSync(path)))
      throw new Error(`this host has lost the file of ${name}; put it there, or touch the old one to keep it`);
  }
}

/** Removes a directory that holds only directories, and returns whether it has. */
function removeIfEmpty(directory: string): boolean {
  const children = readdirSync(directory).map((name) => join(directory, name));
  const isEmpty = children.every((child) => entryAt(child)?.isDirectory() && removeIfEmpty(child));
  if (isEmpty) rmdirSync(directory);
  return isEmpty;
}
