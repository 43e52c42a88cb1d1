import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { isNewerThan } from '../../../host/package-versions';
import type { Deadline } from '../../../ocf/deadline';
import { errorText } from '../../../ocf/failure';
import { dataSetInUse } from '../../../xcat/attached-data';
import { recordsDirectory } from '../../../xcat/layout';
import { mainPackage } from '../../../xcat/packaged-files';
import { isInstallingPackages } from '../../host-files/packaging';
import type { SavedState } from '../../saved-state/saved-state';
import { imagesToRebuild, missedImages, rebuildImage } from './genesis';
import { type HostPackage, toRecord, withHostPackages } from './host-packages';
import { areTablesOlder, migrateTables } from './migration';
import { type PackageRecord, packagesStamp, readPackageRecord, recordName } from './record';
import { FileChanges } from './shared-files';
import { applyUpgrade, hasReplacedNewer, supplyLinks, type Upgrade } from './upgrade';

// A package that is upgraded on a passive node writes to that node's own /install, /tftpboot and tables. This repeats the upgrade on the
// shared ones. It accesses the shared storage directly, so an agent must run it in a child process.

/** A package whose files are in place. It is recorded when the work of its scripts has been done too. */
interface Copied {
  readonly upgrade: Upgrade;
  /** Those whose discovery image must be rebuilt. */
  readonly architectures: readonly string[];
  readonly needsMigration?: boolean;
}

/** One run of the update. */
interface Update {
  readonly savedState: SavedState;
  readonly say: (line: string) => void;
  /** What could not be done. */
  readonly problems: string[];
}

/** For the first set-up: whatever the shared paths hold now is the site's. @throws Failure; system errors. */
export async function recordInitialPackages(savedState: SavedState): Promise<void> {
  const stamp = packagesStamp();
  const entries = await withHostPackages(savedState.deadline, async (packages) =>
    packages.map((one) => [one.name, toRecord(one)]),
  );
  await savedState.write(recordName, { packages: Object.fromEntries(entries), stamps: [stamp] });
}

/**
 * Returns what could not be done. Without `withScripts`, it leaves xcatconfig and mknb to a later call, because they take long and need
 * xcatd's tables. @throws Failure; system errors.
 */
export async function updateSharedFiles(
  savedState: SavedState,
  withScripts: boolean,
  say: (line: string) => void,
): Promise<string[]> {
  const update: Update = { savedState, say, problems: [] };
  const { problems } = update;
  const stamp = packagesStamp();
  const record = await readPackageRecord(savedState);
  const { copied, main } = await withHostPackages(savedState.deadline, async (all, owned) => ({
    copied: await copyPackages(all, owned, record, update),
    main: all.find(({ name }) => mainPackage.test(name)),
  }));

  const needsMigration = copied.some((one) => one.needsMigration) || (await areTablesOlder(savedState));
  const isMigrated = !needsMigration || (withScripts && (await migrate(main, update)));
  const rebuilt = withScripts ? await rebuildImages(copied, update) : [];

  const done = copied.filter(
    (one) => (isMigrated || !one.needsMigration) && one.architectures.every((name) => rebuilt.includes(name)),
  );
  const packages = { ...record?.packages };
  for (const { upgrade } of done) packages[upgrade.name] = toRecord(upgrade);
  const isSame = isDeepStrictEqual(packages, record?.packages ?? {});
  const others = record && isSame ? record.stamps.slice(-20) : [];
  const isComplete = problems.length === 0 && isMigrated && done.length === copied.length;
  // mknb may have outlasted a stop. A stamp only saves time, so failing to write one is no problem.
  if (dataSetInUse())
    await savedState
      .write(recordName, { packages, stamps: isComplete ? [...others, stamp] : others })
      .catch((error: unknown) => isSame || problems.push(errorText(error)));
  return problems;
}

function changesKeptAs(name: string, { savedState, say }: Update): FileChanges {
  return new FileChanges(join(recordsDirectory(savedState.directory), 'kept', name), say);
}

/** Installs the files and links of each package that has something to add. */
async function copyPackages(
  all: readonly HostPackage[],
  owned: ReadonlySet<string>,
  record: PackageRecord | undefined,
  update: Update,
): Promise<Copied[]> {
  const copied: Copied[] = [];
  for (const one of all) {
    const former = record?.packages[one.name];
    const upgrade: Upgrade = { ...one, former, isAdded: record !== undefined && !former };
    const changes = changesKeptAs(`${one.name}-${one.version}`, update);
    const finish = (errors: readonly string[], architectures: readonly string[], needsMigration = false) => {
      if (errors.length === 0) copied.push({ upgrade, architectures, needsMigration });
      update.problems.push(...errors);
    };
    if (await isNewer(upgrade, update.savedState.deadline)) {
      const needsMigration = mainPackage.test(one.name) && former !== undefined && former.version !== one.version;
      finish(await applyUpgrade(upgrade, owned, changes), imagesToRebuild(upgrade, needsMigration), needsMigration);
    } else if (former?.version === one.version && !former.links) {
      finish(await supplyLinks(upgrade, changes), missedImages(upgrade));
    } else if (hasReplacedNewer(upgrade)) {
      finish([], []);
    }
  }
  return copied;
}

async function isNewer(upgrade: Upgrade, deadline: Deadline): Promise<boolean> {
  const { former, version, built } = upgrade;
  if (!former) return true;
  return version === former.version ? built > former.built : isNewerThan(upgrade, former.version, deadline);
}

/** Returns whether the tables have been migrated. While packages are being installed, xCAT's files may be of two releases. */
async function migrate(main: HostPackage | undefined, { savedState, say, problems }: Update): Promise<boolean> {
  if (isInstallingPackages()) return false;
  try {
    await migrateTables(main, savedState, say);
    return true;
  } catch (error) {
    problems.push(`migration of the tables by xcatconfig: ${errorText(error)}`);
    return false;
  }
}

/** Returns the architectures whose images have been rebuilt. */
async function rebuildImages(copied: readonly Copied[], update: Update): Promise<string[]> {
  const rebuilt: string[] = [];
  for (const architecture of new Set(copied.flatMap((one) => one.architectures))) {
    const times = copied.flatMap((one) => (one.architectures.includes(architecture) ? one.upgrade.installed : []));
    const changes = changesKeptAs('genesis', update);
    await rebuildImage(architecture, Math.max(...times), changes, update.savedState.deadline).then(
      () => rebuilt.push(architecture),
      (error: unknown) => update.problems.push(`mknb ${architecture}: ${errorText(error)}`),
    );
  }
  return rebuilt;
}
