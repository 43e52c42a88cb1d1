import { errorToRefusal, Refusal, refuse } from '../../../changes/runner/refusal';
import { existsOnStorage } from '../../../changes/transfer/file-operations';
import { groupId } from '../../../cluster/configuration/model';
import { shareddata } from '../../../cluster/configuration/resources';
import { parseFileSystem } from '../../../cluster/configuration/storage';
import { registeredParameters } from '../../../cluster/state/group';
import { filterInstalledUnits } from '../../../features/units/preflight';
import { type Finding, type Message, toObservation, warning } from '../../../findings/finding';
import { remedy, rollbackCmd } from '../../../findings/remedy';
import { trimSlash } from '../../../host/files/paths';
import { directoryFacts } from '../../../host/storage/directory';
import { type Fact, requiredValue } from '../../../inspection/fact';
import { type Cluster, requiredCluster } from '../../../inspection/facts/cluster';
import type { Versions } from '../../../inspection/facts/versions';
import { factQueries } from '../../../inspection/queries';
import { Journal } from '../../../journal/journal';
import { Deadline, waitUntil } from '../../../ocf/deadline';
import { wordsOf } from '../../../ocf/parameters';
import type { OptionTexts, ReplacedDisk, SetupOptions } from '../../../options';
import { storedHostRecord } from '../../../resources/host-files/host-record';
import { readOwner } from '../../../resources/shared-data/owner';
import { dataSetInUse } from '../../../xcat/attached-data';
import { recordsDirectory, standardPaths } from '../../../xcat/layout';
import { manifestFile, readManifest } from '../../../xcat/records/manifest';
import { readNodeRecords } from '../../../xcat/records/node-record';
import { completeOptions, type InheritedOptions, inheritedOptionsText } from '../../setup/inherited-options';
import { optionKey, optionRowsHaving, readOptions } from '../../setup/read-options';
import { closeFinishedRun } from '../../setup/setup';
import type { BackupIndex } from '../format';
import { examineEmptyDisk, replacedDisk } from './lost-disk';
import { withMediaSource } from './media';
import { findOldData } from './old-data';
import { setupOrRestorePlan } from './plan';
import {
  groupRunningProblem,
  type RestoreTarget,
  restoreObstacle,
  unfinishedStopProblem,
  unmountedProblem,
} from './rules';
import { isPlaceAside, newPlaceAside, readDataAside } from './set-aside';
import type { RestoreDetails, RestoreSource } from './source';
import { dumpVersionProblems } from './tables';
import { stayingPaths, takeBackProblems } from './take-back';

// A restore is a set-up of the first node whose data comes from a backup. This turns its command line into the options of that set-up.

const factsMs = 60_000;
const failureMs = 120_000;

/**
 * Returns the set-up options for a restore. `say` is told which options were filled in. Only with `mayChangeDisk` does --device replace the
 * pair's disk. @throws Refusal.
 */
export async function restoreOptions(
  source: RestoreSource,
  given: OptionTexts,
  say: (message: Message) => void,
  stop: AbortSignal,
  mayChangeDisk = false,
): Promise<SetupOptions> {
  try {
    const cluster = await clusterNow();
    // Somebody has started the group on the complete data of a restore that was killed at its end.
    if (groupRunningProblem(cluster)) await closeFinishedRun(setupOrRestorePlan);
    const journal = Journal.read();
    const disk = mayChangeDisk && !journal?.unfinished ? await replacedDisk(given, cluster) : undefined;
    const ofDisk = disk && diskOptions(disk);
    const { texts, taken } = await completeOptions({ ...given, ...ofDisk }, await otherOptions(source, given, cluster));
    for (const one of taken) say(toObservation(inheritedOptionsText(one)));
    const options = readOptions(texts, given);
    if (journal?.unfinished) return await resume(source, options, journal, mayChangeDisk);
    if (disk) return { ...options, restore: await examineForNewDisk(source, options, disk, stop) };
    return { ...options, restore: await examine(source, options, Boolean(given.dryRun), stop) };
  } catch (error) {
    throw errorToRefusal(error);
  }
}

function diskOptions({ wanted: { device, type, options } }: ReplacedDisk) {
  return { device, fstype: type, ...(options && { mountOptions: options }) };
}

async function clusterNow(): Promise<Cluster> {
  return requiredCluster(await factQueries(Deadline.in(factsMs)).cluster());
}

/**
 * Waits for the cluster to notice that the data is lost and to detach it, since it hides this node's local data. Returns a problem if it
 * stays attached.
 */
async function awaitFailure(): Promise<Finding | undefined> {
  const isDown = async () => !dataSetInUse() && !groupRunningProblem(await clusterNow());
  if ((await waitUntil(isDown, Deadline.in(failureMs), 2000)) || !dataSetInUse()) return undefined;
  const attached = warning('the lost data is still attached on this node', remedy`stop it first: ${{ stop: groupId }}`);
  return unfinishedStopProblem(await clusterNow()) ?? attached;
}

/** Returns the fallback options. A registered pair keeps its own; new hosts get those of the backup. */
async function otherOptions(
  { backup }: RestoreSource,
  given: OptionTexts,
  { cib }: Cluster,
): Promise<InheritedOptions | undefined> {
  const registered = registeredParameters(cib)?.[shareddata.name];
  // The node records in a backup supply the remaining options.
  if (registered)
    return backup ? undefined : { source: shareddata.name, texts: { attach: registered.attach ?? 'symlink' } };
  if (!backup) return undefined;
  const { drbd, drbdAddresses, after, device, fstype, mountOptions, units = [], ...texts } = backup.options;
  const isSameDirectory = trimSlash(given.directory ?? texts.directory ?? '') === texts.directory;
  // A disk is formatted only if the administrator names it.
  const isSameStorage = isSameDirectory && (drbd === undefined) === (given.drbd === undefined) && !given.device;
  const storage = isSameStorage ? Object.entries({ drbdAddresses, after, device, fstype, mountOptions }) : [];
  // Skip units that are not installed, so that xCAT can be restored before the site's other software.
  const installed = await filterInstalledUnits(units, Deadline.in(factsMs));
  return {
    source: 'the backup',
    texts: { ...texts, ...Object.fromEntries(storage), ...(installed.length > 0 && { units: installed }) },
  };
}

/** Returns what an interrupted restore determined. The set-up refuses to resume it with a different source. @throws as examine. */
async function resume(
  source: RestoreSource,
  options: SetupOptions,
  journal: Journal,
  isDeviceGiven: boolean,
): Promise<SetupOptions> {
  const begun = journal.options.restore as RestoreDetails | undefined;
  if (begun?.path !== source.path) return { ...options, restore: { shares: [], kept: [], records: [], ...source } };
  const isPreview = begun.aside !== undefined && !journal.isDone('set-aside');
  const restore = { ...source, ...begun, isPreview };
  const { device } = begun.disk?.wanted ?? {};
  if (device !== undefined && isDeviceGiven && parseFileSystem(options)?.device !== device)
    refuse(warning(`a restore onto ${device} was interrupted`, remedy`give that disk, or first run ${rollbackCmd}`));
  if (!begun.disk || journal.isDone('restore-disk')) await requireStillMounted(options);
  const { takeBack } = journal.options;
  // The configuration file may name the old disk.
  return { ...(takeBack && { takeBack }), ...options, ...(begun.disk && diskOptions(begun.disk)), restore };
}

/** The node may have rebooted since the run was interrupted. @throws Refusal. */
async function requireStillMounted({ directory, drbd }: SetupOptions): Promise<void> {
  const { ownFileSystem } = await directoryFacts(directory, Deadline.in(factsMs));
  if (ownFileSystem === undefined || (drbd !== undefined && !registeredParameters((await clusterNow()).cib))) return;
  const advice = 'have it mounted on this node again, then continue';
  refuse(`a run was interrupted, and ${directory} is on ${ownFileSystem} now: ${advice}`);
}

/** @throws Refusal; Failure. */
async function examineForNewDisk(
  source: RestoreSource,
  options: SetupOptions,
  disk: ReplacedDisk,
  stop: AbortSignal,
): Promise<RestoreDetails> {
  if (isPlaceAside(source.path)) refuse('--device needs a backup or a dump');
  // While the old data is attached, a question about the database server could hang on it.
  const { cluster, standard, problems, set, shares, records } = await examinePair(source, options, !dataSetInUse());
  refuse(...problems);
  const paths = { directory: options.directory, standard, shares, staying: stayingPaths(source, options, true) };
  const { kept, warnings } = await examineEmptyDisk(disk.wanted, source, paths, cluster, stop);
  const completed = await withMediaSource(
    { ...source, warnings: [...(source.warnings ?? []), ...warnings] },
    kept,
    stop,
  );
  const moved = records.map((record) => ({ ...record, filesystem: disk.wanted }));
  return { ...completed, set, shares, kept, records: moved, disk, hasSameHosts: true };
}

/** In a dry run, an obstacle is returned instead of thrown, so that the plan can be read first. @throws Refusal; Failure `storage-*`. */
async function examine(
  source: RestoreSource,
  options: SetupOptions,
  isDryRun: boolean,
  stop: AbortSignal,
): Promise<RestoreDetails> {
  const { path, backup } = source;
  const { directory, replace } = options;
  const { ownFileSystem, hasManifest, ...held } = await examineStorage(directory);
  const stillAttached = ownFileSystem === undefined && !hasManifest && !replace ? await awaitFailure() : undefined;
  const { cluster, standard, problems, ...ofPair } = await examinePair(source, options);
  const isReturn = isPlaceAside(path) && ownFileSystem === undefined;
  const earlier = isReturn ? await readDataAside(path, directory) : undefined;
  const staying = stayingPaths(source, options, ofPair.hasSameHosts);
  const paths = { directory, standard, shares: ofPair.shares, staying, returning: earlier?.paths };
  const oldData = await findOldData(source, paths, Deadline.in(factsMs));
  const target: RestoreTarget = {
    options,
    cluster,
    source: path,
    hadDrbd: backup?.options.drbd !== undefined,
    ownFileSystem,
    set: held.set,
    unfinishedOn: held.unfinishedOn === cluster.node ? undefined : held.unfinishedOn,
    oldData,
  };
  refuse(unmountedProblem(target), ...problems, earlier && (await returnProblem(path, ofPair.set, options.ip)));
  const obstacle = restoreObstacle(target) ?? stillAttached;
  if (!isDryRun) refuse(obstacle);

  const { inTheWay, kept } = oldData;
  const isPreview = replace || obstacle !== undefined;
  // A lost host may have left nothing but its claim.
  const isOnlyClaimed = inTheWay.length === 0 && target.unfinishedOn !== undefined;
  const moved = isOnlyClaimed ? [recordsDirectory('/')] : inTheWay;
  const aside = isPreview ? { place: newPlaceAside(directory), paths: moved } : undefined;
  return { ...(await withMediaSource(source, kept, stop)), ...ofPair, kept, aside, earlier, isPreview, obstacle };
}

/** What does not depend on the storage: the pair's data set, paths and nodes, and why the source does not fit. @throws Refusal. */
async function examinePair(source: RestoreSource, options: SetupOptions, asksServer = true) {
  const { backup } = source;
  const { directory, database } = options;
  const site = factQueries(Deadline.in(factsMs), options);
  const cluster = requiredCluster(await site.cluster());
  const registered = registeredParameters(cluster.cib)?.[shareddata.name];
  const set = requiredValue(await site.ownSet()) ?? (registered && backup?.set);
  const finish = remedy`finish it with ${{ command: 'xcatha-setup remove --without-storage' }}`;
  if (requiredValue(await site.removing()))
    throw new Refusal([warning('a removal on this node was interrupted', finish)]);

  const standard = standardPaths(database);
  const shares = sharesAfterRestore(registered, backup).filter((share) => !standard.includes(share));
  const records = registered && set ? (backup?.records ?? []).map((record) => ({ ...record, set, directory })) : [];
  const problems: Message[] = await backupProblems(source, options, asksServer ? site.versions : undefined);
  problems.push(...takeBackProblems(source, options));
  if (registered && set === undefined)
    problems.push(`${cluster.node} is not set up: run this on a node of ${groupId} that is`);
  // After `remove --without-storage`, the hosts are still those of the backup.
  const isFormerHost = storedHostRecord() !== undefined && backup?.records.some(({ node }) => node === cluster.node);
  return { cluster, standard, problems, set, shares, records, hasSameHosts: Boolean(registered || isFormerHost) };
}

/** The cluster starts only the data set that its nodes have joined, and the tables must name its address. */
async function returnProblem(place: string, ownSet: string | undefined, ip: string): Promise<string | undefined> {
  const manifest = await readManifest(place, Deadline.in(factsMs)).catch(() => undefined);
  if (!manifest) return `${place} has no usable manifest, so the cluster could not start on it`;
  if (manifest.set !== ownSet) return `${place} holds data set ${manifest.set}, which is not that of this pair`;
  const records = await readNodeRecords(place, Deadline.in(factsMs)).catch(() => []);
  const former = records.find((record) => record.ip !== ip)?.ip;
  return former && `${place} is from the time when the management node had the address ${former}`;
}

/** Unlike storageFacts, this accepts damaged records: they may be the reason for the restore. @throws Failure `storage-*`. */
async function examineStorage(directory: string) {
  const deadline = Deadline.in(factsMs);
  const file = manifestFile(directory);
  const hasManifest = await existsOnStorage(directory, file.path);
  const { ownFileSystem } = await directoryFacts(directory, deadline);
  const manifest = await file.read(deadline).catch(() => undefined);
  const owner = await readOwner(directory, deadline).catch(() => undefined);
  const claimedBy = owner?.bySetup && owner.state === 'held' ? owner.node : undefined;
  return { ownFileSystem, hasManifest, set: manifest?.set, unfinishedOn: manifest?.unfinishedOn ?? claimedBy };
}

/** A registered pair keeps the paths in the parameters of xcat-shareddata: it may have retired one since the backup. */
function sharesAfterRestore(
  registered: Readonly<Record<string, string>> | undefined,
  backup: BackupIndex | undefined,
): string[] {
  if (!registered) return [...new Set(backup?.shares)];
  const listed = [...wordsOf(registered.shares), ...wordsOf(registered.links)];
  return [...new Set(listed.map(trimSlash))];
}

/** Why this backup does not fit the pair or this host. @throws Error. */
async function backupProblems(
  source: RestoreSource,
  options: SetupOptions,
  versions: (() => Promise<Fact<Versions>>) | undefined,
): Promise<string[]> {
  const { backup } = source;
  if (!backup) return [];
  const isAsked = versions !== undefined && backup.database === options.database;
  const ofDump = isAsked ? await dumpVersionProblems(source, () => versions().then(requiredValue)) : [];
  return [...differences(backup, options), ...ofDump];
}

/** Refuses changes to the options that the backup's data depends on. */
function differences({ options: saved }: BackupIndex, options: SetupOptions): string[] {
  return optionRowsHaving('inData')
    .map(([name]) => name)
    .filter((name) => options[name] !== undefined && options[name] !== saved[name])
    .map(
      (name) =>
        `the backup is from a management node with --${optionKey(name)} ${saved[name]}, not ${options[name]}: give the right backup; a restore cannot change this option`,
    );
}
