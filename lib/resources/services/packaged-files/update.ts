import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { isBelow } from '../../../host/files/paths';
import { isNewerThan, packageVersions } from '../../../host/package-versions';
import type { PackagedFile } from '../../../host/packages';
import { type FileTree, localFile, runWithLocalTrees } from '../../../host/storage/local-tree';
import type { Deadline } from '../../../ocf/deadline';
import { errorText } from '../../../ocf/failure';
import { attachedPaths, dataSetInUse } from '../../../xcat/attached-data';
import { bootFileDirs, recordsDirectory } from '../../../xcat/layout';
import { scriptCopies, xcatPackageFiles, xcatPackages } from '../../../xcat/packaged-files';
import type { SavedState } from '../../saved-state/saved-state';
import { imagesToRebuild, rebuildImage } from './genesis';
import { packagesStamp, type RecordedPackage, readPackageRecord, recordName } from './record';
import { FileChanges } from './shared-files';
import { applyUpgrade, hasReplacedNewer, outdatedBefore, type Upgrade } from './upgrade';

// A package that is upgraded on a passive node writes to that node's own /install and /tftpboot. This repeats the upgrade on the shared
// ones. It accesses the shared storage directly, so an agent must run it in a child process.

/** Returns what could not be done. Without `withImages`, it leaves what needs mknb to a later call. @throws Failure; system errors. */
export async function updateSharedFiles(
  savedState: SavedState,
  withImages: boolean,
  say: (line: string) => void,
): Promise<string[]> {
  const { directory, deadline } = savedState;
  const stamp = packagesStamp();
  const record = await readPackageRecord(savedState);
  const packages = { ...record?.packages };
  const allFiles = await xcatPackageFiles(deadline);
  const owned = new Set(allFiles.map(({ path }) => path));
  const keptAs = (name: string) => new FileChanges(join(recordsDirectory(directory), 'kept', name), say);
  const problems: string[] = [];
  // A package is recorded when all of its images have been rebuilt.
  const waiting: { upgrade: Upgrade; architectures: string[] }[] = [];

  const attachments = attachedPaths().filter(({ path }) => bootFileDirs.includes(path));
  await runWithLocalTrees(attachments, async (trees) => {
    for (const one of await packageVersions(xcatPackages, deadline)) {
      const files = allFiles.filter((file) => file.package === one.name);
      const upgrade = { ...one, ...contentOf(files, trees), former: packages[one.name] };
      if (await isNewer(upgrade, deadline)) {
        const errors = applyUpgrade(upgrade, owned, keptAs(`${one.name}-${one.version}`));
        const madeAfter = upgrade.former ? undefined : outdatedBefore(upgrade, true);
        if (errors.length === 0) waiting.push({ upgrade, architectures: imagesToRebuild(files, madeAfter) });
        problems.push(...errors);
      } else if (hasReplacedNewer(upgrade)) {
        waiting.push({ upgrade, architectures: [] });
      }
    }
  });

  const rebuilt = new Set<string>();
  for (const architecture of new Set(withImages ? waiting.flatMap((one) => one.architectures) : [])) {
    const times = waiting.flatMap((one) => (one.architectures.includes(architecture) ? one.upgrade.installed : []));
    await rebuildImage(architecture, Math.max(...times), keptAs('genesis'), deadline).then(
      () => rebuilt.add(architecture),
      (error: unknown) => problems.push(`mknb ${architecture}: ${errorText(error)}`),
    );
  }

  const done = waiting.filter(({ architectures }) => architectures.every((one) => rebuilt.has(one)));
  for (const { upgrade } of done) packages[upgrade.name] = toRecord(upgrade);
  const isSame = isDeepStrictEqual(packages, record?.packages ?? {});
  const others = record && isSame ? record.stamps.slice(-20) : [];
  const stamps = problems.length === 0 && done.length === waiting.length ? [...others, stamp] : others;
  // mknb may have outlasted a stop. A stamp only saves time, so failing to write one is no problem.
  if (dataSetInUse())
    await savedState
      .write(recordName, { packages, stamps })
      .catch((error: unknown) => isSame || problems.push(errorText(error)));
  return problems;
}

function toRecord({ version, built, digests }: Upgrade): RecordedPackage {
  return { version, built, digests };
}

async function isNewer(upgrade: Upgrade, deadline: Deadline): Promise<boolean> {
  const { former, version, built } = upgrade;
  if (!former) return true;
  return version === former.version ? built > former.built : isNewerThan(upgrade, former.version, deadline);
}

/** What a package puts into the shared paths, with the copies that scripts make. `trees` has this host's own content of those paths. */
function contentOf(files: readonly PackagedFile[], trees: ReadonlyMap<string, FileTree>) {
  const digests: Record<string, string> = {};
  const sources: Record<string, string> = {};
  for (const { path, digest } of files) {
    for (const target of [path, scriptCopies[path] ?? ''].filter((one) => isBelow(one, [...trees.keys()]))) {
      digests[target] = digest;
      sources[target] = localFile(path, trees);
    }
  }
  return { digests, sources, built: files.reduce((latest, { built }) => Math.max(latest, built), 0) };
}
