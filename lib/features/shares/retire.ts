import { join } from 'node:path';
import { type Step, StepPlan, type StepRun } from '../../changes/runner/step';
import { dropStamps } from '../../changes/transfer/changed-files';
import { finishCopy, killOrphanCopies, preCopy } from '../../changes/transfer/copy';
import { existsOnStorage, flushStorage, moveTree, removeEmptyParents } from '../../changes/transfer/file-operations';
import {
  backupPath,
  isUpdatedInPlace,
  replacedFilesDirectory,
  skippedMountWarnings,
  stagedCopies,
  swapIntoPlace,
  updateInPlace,
} from '../../changes/transfer/local-copy';
import { stagedCopyLines } from '../../changes/transfer/plan-lines';
import { localSpaceProblem, totalSize } from '../../changes/transfer/space';
import { recordBaseline } from '../../changes/transfer/switch/baseline';
import { recordLocalBaseline } from '../../changes/transfer/switch/hidden-writes';
import { listWriters, requireNoWriters, writerProblems, writerWaitMs } from '../../changes/transfer/switch/writers';
import { applyPatch, type Draft, draftPatch } from '../../cluster/change/draft';
import { writeParameter } from '../../cluster/change/resource-settings';
import { shareddata } from '../../cluster/configuration/resources';
import { createPropertySet, deletePropertySet, propertySets } from '../../cluster/property-set';
import { registeredUnits } from '../../cluster/state/colocated';
import { registeredShares, staleSharesByNode } from '../../cluster/state/retired';
import { type Finding, listText, problem, toError } from '../../findings/finding';
import { remedy } from '../../findings/remedy';
import { currentExports } from '../../host/exports';
import { isBelow, trimSlash, unusedPath } from '../../host/files/paths';
import { processesUsing } from '../../host/programs/process-search';
import { runOk } from '../../host/programs/run';
import { processNamesText } from '../../host/storage/end-processes';
import { fileTreeAt } from '../../host/storage/local-tree';
import { readMounts } from '../../host/storage/mounts';
import { type SharedPath, sharedPathState } from '../../host/storage/shared-path';
import { mountsBelow, mountText, outermostMounts } from '../../host/storage/submounts';
import { xcatPaths } from '../../inspection/facts/unshared-paths';
import { Deadline, waitUntil } from '../../ocf/deadline';
import { queryCib } from '../../pacemaker/access';
import type { Cib } from '../../pacemaker/cib';
import { detachCustomPath } from '../../resources/shared-data/stop';
import { readTable } from '../../xcat/client';
import { recordsDirectory } from '../../xcat/layout';
import { forgetBaselines } from '../../xcat/records/baselines';
import { manifestFile } from '../../xcat/records/manifest';
import type { RetirableOption, RetireFacts } from '../feature';
import { unpausedWriters } from './writers';

// Each host copies a retired share to its own disk. The active node copies the shared data, and the other node later reads the copy that is
// kept for it in the shared directory.

const recordMs = 30_000;
const shareOperationMs = 60_000;
const removeMs = 3600_000;

export const retirableShares: RetirableOption = { option: 'shares', nameOf: trimSlash, registered: registeredShares };

/** Where the shared copy is kept afterwards. Moving it there lets --share add the path again. */
function retiredCopy(directory: string, path: string): string {
  return join(recordsDirectory(directory), 'retired', path);
}

/** Each path with the place of its current data. A path whose data cannot be reached from this node is left out. */
async function sourcesOf({ directory, paths, storage }: RetireFacts): Promise<SharedPath[]> {
  const found: SharedPath[] = [];
  for (const path of storage ? paths : []) {
    const isListed = storage?.manifest?.paths.includes(path) && (await existsOnStorage(directory, directory + path));
    const source = isListed ? directory + path : retiredCopy(directory, path);
    if (await existsOnStorage(directory, source)) found.push({ path, source });
  }
  return found;
}

const hasPaths = (context: RetireFacts) => context.paths.length > 0;

export const preCopyStep: Step<{ readonly staged: readonly string[] }, RetireFacts> = {
  id: 'retire-copy',
  name: 'the copy on the local disk',
  title: ({ paths, node }) => `the data of ${paths.join(', ')} is copied to the disk of ${node}`,
  applies: hasPaths,

  async check(context) {
    if (context.journal.isDone('retire-copy')) return StepPlan.done('copied by an earlier run');
    const sources = await sourcesOf(context);
    const problems = [...missingProblems(context, sources), ...(await useProblems(context))];
    if (problems.length > 0) return StepPlan.impossible(...problems);
    const shortage = await localSpaceProblem(sources);
    if (shortage) return StepPlan.impossible(shortage);
    const copies = stagedCopies(sources);
    const plan = StepPlan.todo(...stagedCopyLines(copies, await totalSize(copies.map(({ from }) => from))));
    const { request, registered, cluster } = context;
    const moving = registeredUnits(cluster.cib).flatMap(({ name }) => (request.units.includes(name) ? [] : name));
    if (moving.length === 0 || registered.shares.length === 0) return plan;
    const effect = `each host will have its own data in ${listText(registered.shares)}`;
    return { ...plan, warnings: [`${effect}: if ${moving.join(' or ')} uses it, retire that unit too`] };
  },

  async run(work) {
    const copies = stagedCopies(await sourcesOf(work.context));
    await work.note({ staged: copies.map(({ to }) => to) });
    await preCopy(copies, work);
    await requireNoWriters(writersIn(work.context), writerWaitMs.afterCopy, work);
  },

  async undo({ memo: { staged } }) {
    for (const place of staged) {
      await killOrphanCopies(place);
      await runOk('rm', ['-rf', '--one-file-system', place], { timeoutMs: removeMs });
      dropStamps(place);
    }
  },
};

function missingProblems({ paths, directory, storage, node }: RetireFacts, sources: readonly SharedPath[]): Finding[] {
  const missing = paths.filter((path) => !sources.some((one) => one.path === path));
  if (missing.length === 0) return [];
  const byHand = remedy`copy it from the other host yourself, then run ${{ command: `crm_attribute --delete --name ${propertySets.retiredShares}-${node}` }}`;
  const activate = remedy`make this node active: ${{ command: 'xcatha-failover --activate' }}; and run this again, or ${byHand}`;
  return [
    storage
      ? problem(`${directory} no longer has the data of ${listText(missing)}`, byHand)
      : problem(`the data of ${listText(missing)} is on ${directory}, which is not mounted here`, activate),
  ];
}

/** Returns the reasons why these paths must stay shared. */
async function useProblems(context: RetireFacts): Promise<string[]> {
  const { paths, registered } = context;
  const read = (table: string) => readTable(table, Deadline.in(shareOperationMs));
  const places = registered.shares.length > 0 ? await xcatPaths(read) : [];
  const needed = places.filter(({ path, kind }) => kind !== 'input' && isBelow(path, registered.shares));
  const exported = new Set(currentExports().flatMap(({ path }) => (isBelow(path, paths) ? path : [])));
  const mounts = outermostMounts(paths.flatMap((path) => mountsBelow(readMounts(), path)));
  return [
    ...needed.map(
      ({ path, namedBy }) => `${namedBy} names ${path}, so xCAT needs it on either host: change that first`,
    ),
    ...[...exported].map((path) => `${path} is exported by NFS, and its clients would lose it: end the export first`),
    ...mounts.map((mount) => `${mountText(mount)} is mounted inside a retired path: unmount it first`),
    ...(await writerProblems(writersIn(context))),
  ];
}

function writersIn({ paths, cluster, settings }: RetireFacts) {
  return () => unpausedWriters(paths, { units: registeredUnits(cluster.cib), database: settings.database });
}

interface LastCopyMemo {
  /** The trees for which this step has recorded a baseline. Earlier releases did not record them. */
  readonly listed?: readonly string[];
}

export const finalCopyStep: Step<LastCopyMemo, RetireFacts> = {
  id: 'retire-last-copy',
  name: 'the last copy',
  title: () => 'the copy is complete',
  applies: hasPaths,

  async check({ registered, journal }) {
    // Once the paths have left the cluster, the copies are final, and may be in place already.
    const isFinal = registered.shares.length === 0 && journal.isDone('retire-last-copy');
    return isFinal ? StepPlan.done('copied by an earlier run') : StepPlan.todo('copy what has changed meanwhile');
  },

  async run(work) {
    const { context, note } = work;
    const sources = await sourcesOf(context);
    const [missing] = missingProblems(context, sources);
    if (missing) throw toError(missing);
    // Detaching a path would end the processes that still read there.
    const attached = sources.filter((one) => sharedPathState(one) === 'attached').map(({ path }) => path);
    if (!(await waitUntil(() => processesUsing(attached).length === 0, Deadline.in(10_000))))
      throw new Error(`${listText(attached)} is still in use by ${processNamesText(processesUsing(attached))}`);
    await note({ listed: sources.flatMap(({ path, source }) => [path, source]) });
    for (const attachment of sources) await recordLocalBaseline(attachment);
    for (const copy of stagedCopies(sources)) {
      await recordBaseline(copy.from, fileTreeAt(copy.from));
      await finishCopy(copy, work, { mayChange: true });
      await flushStorage(copy.to);
    }
  },

  undo: async ({ memo }) => forgetBaselines(memo.listed ?? []),
};

export const unsharePathsStep: Step<never, RetireFacts> = {
  id: 'retire-paths',
  name: 'the local paths',
  title: ({ paths: all, node }) => `${node} has the current data in its own ${all.join(', ')}`,
  applies: hasPaths,

  async check({ paths: all, directory, registered, journal, others }) {
    const plan = all.flatMap((path) => [
      ...(registered.shares.includes(path) ? [`unmount ${path}`] : []),
      isUpdatedInPlace({ path, source: directory + path })
        ? `update ${path}, and save the replaced files in ${join(path, replacedFilesDirectory(path, journal.set))}`
        : `rename the old local ${path} to ${backupPath(path)}, and put the copy in its place`,
    ]);
    const warnings = (registered.shares.length > 0 ? others : []).map(
      (name) => `${name} keeps its old content of ${listText(registered.shares)} until you run the same command there`,
    );
    const ofMounts = all.flatMap((path) =>
      skippedMountWarnings({ path, source: directory + path }, retiredCopy(directory, path)),
    );
    return { ...StepPlan.todo(...plan), warnings: [...warnings, ...ofMounts] };
  },

  async run(work) {
    const { context } = work;
    const sources = await sourcesOf(context);
    for (const path of context.paths) await putInPlace(path, sources.find((one) => one.path === path)?.source, work);
    await markCurrent(context.node, context.paths);
  },
};

/** `source` is undefined if the storage has left this node since the last copy. */
async function putInPlace(path: string, source: string | undefined, work: StepRun<never, RetireFacts>): Promise<void> {
  const { directory, journal } = work.context;
  const isInPlace = isUpdatedInPlace({ path, source: directory + path });
  await requireNoWriters(() => listWriters([path]), writerWaitMs.outage, work);
  await detachCustomPath(shareddata.name, path, Deadline.in(shareOperationMs), work.warn);
  if (!isInPlace) return swapIntoPlace(path, source, work);
  if (source === undefined) throw new Error(`${directory} is not mounted here: make this node active`);
  await updateInPlace({ path, source }, journal.set, work);
}

export function remainingShares({ request }: RetireFacts, cib: Cib): string[] {
  return registeredShares(cib).filter((path) => !request.shares.includes(path));
}

/** Changes the parameter, which is reloadable, and records that no host has the current data yet. */
export async function deleteShares(context: RetireFacts, cib: Cib, draft: Draft): Promise<void> {
  const { registered, others } = context;
  await writeParameter(shareddata.name, 'shares', remainingShares(context, cib).join(','), draft.access);
  const outdated = staleSharesByNode(cib);
  for (const node of [context.node, ...others]) outdated[node] = [...(outdated[node] ?? []), ...registered.shares];
  await writeOutdated(outdated, draft);
}

/** Records that a node has the current data of these paths. @throws Failure `cluster-*`. */
async function markCurrent(node: string, paths: readonly string[]): Promise<void> {
  const cib = await queryCib();
  const outdated = staleSharesByNode(cib);
  outdated[node] = (outdated[node] ?? []).filter((path) => !paths.includes(path));
  const patch = await draftPatch(cib.text, {}, (draft) => writeOutdated(outdated, draft));
  if (patch !== '') await applyPatch(patch, {});
}

async function writeOutdated(outdated: Readonly<Record<string, readonly string[]>>, { access }: Draft): Promise<void> {
  const values = Object.entries(outdated).flatMap(([node, paths]) =>
    paths.length > 0 ? [[node, paths.join(',')]] : [],
  );
  await deletePropertySet(propertySets.retiredShares, access);
  if (values.length > 0) await createPropertySet(propertySets.retiredShares, Object.fromEntries(values), access);
}

/** The plan of `archiveSharedCopies`. */
export function archiveCopiesPlan(context: RetireFacts): string[] {
  const { directory } = context;
  const paths = listedPaths(context);
  return [
    ...paths.map((path) => `move ${directory}${path} to ${retiredCopy(directory, path)}`),
    ...(paths.length > 0 ? [`write ${manifestFile(directory).path}`] : []),
  ];
}

/** Moves the shared copies of the retired paths out of the data set, and takes the paths out of its manifest. */
export async function archiveSharedCopies(context: RetireFacts, say: (text: string) => void): Promise<void> {
  const { directory, storage } = context;
  const paths = listedPaths(context);
  for (const path of paths) {
    const source = directory + path;
    const kept = retiredCopy(directory, path);
    if (await existsOnStorage(directory, source)) {
      if (await existsOnStorage(directory, kept)) await moveTree(kept, unusedPath(`${kept}.xcatha-before`));
      await moveTree(source, kept);
    }
    await removeEmptyParents(path, directory);
    say(`the shared copy of ${path} is kept as ${kept}: delete it when every host has the data`);
  }
  if (storage?.manifest && paths.length > 0) {
    await flushStorage(directory);
    const staying = storage.manifest.paths.filter((path) => !paths.includes(path));
    await manifestFile(directory).write({ ...storage.manifest, paths: staying }, Deadline.in(recordMs));
  }
}

/** The paths in the manifest that this run retires, or has retired before it was interrupted. */
function listedPaths({ request, storage, paths, journal }: RetireFacts): string[] {
  const isRetired = (path: string) =>
    paths.includes(path) || (request.shares.includes(path) && journal.entry('retire-paths') !== undefined);
  return storage?.manifest?.paths.filter(isRetired) ?? [];
}
