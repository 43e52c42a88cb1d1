import { join } from 'node:path';
import { type SetupContext, type Step, type StepIo, StepPlan, type StepRun } from '../../changes/runner/step';
import { dropStamps } from '../../changes/transfer/changed-files';
import { finishCopy, killOrphanCopies } from '../../changes/transfer/copy';
import { existsOnStorage, flushStorage, makeParents, moveTree } from '../../changes/transfer/file-operations';
import { frozenMountProblems } from '../../changes/transfer/frozen-mounts';
import { localSize, outageEstimateText, sizeText, spaceProblem } from '../../changes/transfer/space';
import {
  incomingCopy,
  incomingDirectory,
  preCopyToStaging,
  removeStagingDirectory,
} from '../../changes/transfer/staging';
import { mergeHiddenWrites, mergeIntoShared, recordLocalBaseline } from '../../changes/transfer/switch/hidden-writes';
import {
  awaitWriters,
  listWriters,
  requireNoWriters,
  type UnitsAndDatabase,
  unmanagedWriters,
  writerWaitMs,
} from '../../changes/transfer/switch/writers';
import { setParameter, setTargetRoleAndWait } from '../../cluster/change/resource-settings';
import { shareddata } from '../../cluster/configuration/resources';
import { registeredUnits } from '../../cluster/state/colocated';
import { registeredParameters } from '../../cluster/state/group';
import { listText, type Message, problem } from '../../findings/finding';
import { pauseLoggers, resumeLoggers } from '../../host/programs/loggers';
import { run } from '../../host/programs/run';
import { detachedPaths, type SharedPath, sharedPathState } from '../../host/storage/shared-path';
import { sharedStorage } from '../../host/storage/storage';
import { localPath, whyPathCannotBeShared } from '../../inspection/facts/local-path';
import { accountDifferences, findOwnersCommand, parseOwners } from '../../inspection/facts/node-differences';
import { Deadline } from '../../ocf/deadline';
import { wordsOf } from '../../ocf/parameters';
import { queryCib } from '../../pacemaker/access';
import { attachCustomPath } from '../../resources/shared-data/start';
import { dataSetOfResource } from '../../xcat/attached-data';
import { customSharedPaths } from '../../xcat/layout';
import { forgetBaselines } from '../../xcat/records/baselines';
import { addToManifest, readManifest } from '../../xcat/records/manifest';
import { runningSiteUnits, startUnits, stopUnits } from '../units/steps';
import { restartWarnings } from './restart';
import { unpausedWriters, writingResources } from './writers';

const shareOperationMs = 60_000;
const walkMs = 3600_000;
/** How long it takes to stop and start what writes to the paths. */
const restartSeconds = 10;

/** What is stopped while the paths are switched. */
interface Paused {
  /** Units of the site that are not in the cluster yet. */
  readonly units: readonly string[];
  readonly resources: readonly string[];
}

interface SharesMemo extends Paused {
  readonly directory: string;
  readonly node: string;
  /** Paths whose copy has been, or is being, moved into place. */
  readonly moved: readonly string[];
}

/**
 * Adds paths of the site to a management node that runs here. Only what writes to them is stopped for the last copy, and nothing restarts
 * except as restart.ts explains. On the first node the step "data" has copied them with xCAT's own.
 */
export const sharesStep: Step<SharesMemo> = {
  id: 'shares',
  name: "the site's paths",
  title: ({ shares: all, directory }) => `${directory} holds ${all.join(', ')}`,
  applies: ({ shares: all }) => all.length > 0,

  async check(context) {
    const { directory, node, newShares, manifest, journal } = context;
    const problems = [...(await shareProblems(context)), ...(await mountProblems(context))];
    if (problems.length > 0) return StepPlan.impossible(...problems);
    if (!manifest) {
      return journal.isDone('data')
        ? StepPlan.done("copied together with xCAT's data")
        : StepPlan.todo("copy them together with xCAT's data", ...singleFileNote(context.shares));
    }
    const memo = journal.memo<SharesMemo>('shares');
    if (newShares.length === 0) {
      return memo && !journal.isDone('shares')
        ? StepPlan.todo('start the resources that an interrupted run stopped')
        : StepPlan.done('shared already');
    }
    if (dataSetOfResource(shareddata.name)?.since === undefined) {
      return StepPlan.impossible(
        `${shareddata.name} is not started on ${node}, or was started by an earlier release: wait for it, or restart it`,
      );
    }
    // An interrupted run may have attached some.
    const local = detachedPaths(customSharedPaths(directory, newShares));
    for (const { path, source } of local) {
      if (memo?.moved.includes(path) || !(await existsOnStorage(directory, source))) continue;
      return StepPlan.impossible(`${source} already exists, and may differ from ${path}: move it away`);
    }
    const size = await localSize(local);
    const shortage = await spaceProblem(context, size);
    if (shortage) return StepPlan.impossible(shortage);
    const paths = local.map(({ path }) => path);
    const { units, resources } = await servicesToPause(context, paths);
    const paused = [...units, ...resources].join(', ');
    const plan = StepPlan.todo(
      `copy ${sizeText(size)} while all services run`,
      paused
        ? `stop ${paused} for the last pass, and start again after ${outageEstimateText(restartSeconds, size, context.options.checksum)}`
        : 'nothing is stopped for the copy',
      ...local.map(({ path, source }) => `copy ${path} of ${node} to ${source}, and mount that over it`),
      ...singleFileNote(paths),
      `set ${shareddata.name} shares=${context.shares.join(',')}`,
    );
    const warnings = await restartWarnings(await queryCib(), context.shares, node);
    const stopsXcatd = writingResources(paths, context.database).length + warnings.length > 0;
    return { ...plan, warnings, stopsServices: paused !== '' || warnings.length > 0, stopsXcatd };
  },

  async run(work) {
    const { context, note, progress } = work;
    const { directory, node, manifest } = context;
    if (!manifest) return;
    if (work.memo) await finish(work.memo, work);
    const local = detachedPaths(customSharedPaths(directory, context.newShares));
    await preCopyToStaging(local, work);
    const paths = local.map(({ path }) => path);
    await requireNoWriters(() => unpausedWriters(paths, context), writerWaitMs.afterCopy, work);
    const memo: SharesMemo = { directory, node, moved: context.newShares, ...(await servicesToPause(context, paths)) };
    await note(memo);
    await stopServicesForCopy(memo, paths, progress);
    for (const attachment of local) await switchOver(attachment, work);
    await removeStagingDirectory(context.newShares, incomingDirectory(directory, node));
    await finish(memo, work);
    await note({ ...memo, moved: [], units: [], resources: [] });
  },

  /** A path that is already attached may have been written to, so it stays shared. */
  async undo({ memo, ...io }) {
    for (const path of await finish(memo, io)) io.warn(`${path} stays shared`);
  },
};

/** On the first node, the step "data" looks at these paths too. */
async function mountProblems({ directory, newShares, manifest }: SetupContext): Promise<Message[]> {
  const local = manifest ? detachedPaths(customSharedPaths(directory, newShares)) : [];
  return frozenMountProblems(local.map(({ path }) => path));
}

function singleFileNote(paths: readonly string[]): string[] {
  const files = paths.filter((path) => localPath(path).kind === 'file');
  const effect = 'a shared single file is a mount point, so sed -i, mv and logrotate fail on it';
  return files.length > 0 ? [`from then on, edit ${listText(files)} in place: ${effect}`] : [];
}

/** All units of the site, since they may write at any time, and the resources whose services have files open in the paths. */
export async function servicesToPause(context: UnitsAndDatabase, paths: readonly string[]): Promise<Paused> {
  if (paths.length === 0) return { units: [], resources: [] };
  const registered = registeredUnits(await queryCib());
  const running = await runningSiteUnits({ units: registered });
  const added = context.units.filter(({ name }) => !registered.some((unit) => unit.name === name));
  return {
    units: await runningSiteUnits({ units: added }),
    resources: [
      ...registered.filter(({ name }) => running.includes(name)).map(({ id }) => id),
      ...writingResources(paths, context.database),
    ],
  };
}

export async function stopServicesForCopy(
  { units, resources }: Paused,
  paths: readonly string[],
  progress: (text: string) => void,
): Promise<void> {
  await stopUnits(units);
  await setTargetRoleAndWait(resources, true);
  await pauseLoggers(paths, Deadline.in(shareOperationMs));
  await requireNoWriters(() => listWriters(paths), writerWaitMs.outage, { progress });
}

/** Copies a path for the last time, and attaches the copy. */
async function switchOver(attachment: SharedPath, work: StepRun<SharesMemo>): Promise<void> {
  const { directory, node, options } = work.context;
  const { path, source } = attachment;
  const copy = incomingCopy(path, directory, node);
  await recordLocalBaseline(attachment);
  await finishCopy(copy, work, { checksum: options.checksum, mayChange: true });
  await makeParents(path, directory);
  await moveTree(copy.to, source);
  dropStamps(copy.to);
  await flushStorage(directory);
  await requireNoWriters(() => listWriters([path]), writerWaitMs.outage, work);
  await attachCustomPath(shareddata.name, attachment, Deadline.in(shareOperationMs));
  await mergeIntoShared(attachment, directory, work.warn);
}

/**
 * Finishes the step from any intermediate state: registers the attached paths, moves the other copies aside for the next attempt, and
 * restarts what was stopped. Returns the attached paths.
 */
async function finish(
  { directory, node, moved, units, resources }: SharesMemo,
  io: Pick<StepIo, 'progress' | 'warn'>,
): Promise<string[]> {
  try {
    await killOrphanCopies(incomingDirectory(directory, node));
    const registered = wordsOf(registeredParameters(await queryCib())?.[shareddata.name]?.shares);
    const attached: string[] = [];
    for (const attachment of customSharedPaths(directory, moved)) {
      const { path, source } = attachment;
      if (sharedPathState(attachment) === 'attached') {
        await attachCustomPath(shareddata.name, attachment, Deadline.in(shareOperationMs));
        attached.push(path);
      } else if (!(await isInUse(directory, path, registered)) && (await existsOnStorage(directory, source))) {
        await moveTree(source, join(incomingDirectory(directory, node), path));
      }
    }
    await addToManifest(directory, attached, Deadline.in(shareOperationMs));
    const added = attached.filter((path) => !registered.includes(path));
    if (added.length > 0) await setParameter(shareddata.name, 'shares', [...registered, ...added].join(','));
    forgetBaselines(moved.filter((path) => ![...attached, ...registered].includes(path)));
    await mergeHiddenWrites(customSharedPaths(directory, attached), directory, io);
    return attached;
  } finally {
    await resumeLoggers(Deadline.in(shareOperationMs));
    await setTargetRoleAndWait(resources, false);
    // If the management node has moved meanwhile, the units would run on local data.
    if (dataSetOfResource(shareddata.name)) await startUnits(units, io.warn);
  }
}

/** Whether the cluster attaches a path, here or on another node. */
async function isInUse(directory: string, path: string, registered: readonly string[]): Promise<boolean> {
  return (
    registered.includes(path) &&
    ((await readManifest(directory, Deadline.in(shareOperationMs)))?.paths.includes(path) ?? false)
  );
}

/** What would keep the site's own paths from working on this node, or lose writes while they are copied. One sentence each. */
export async function shareProblems(context: SetupContext): Promise<Message[]> {
  return [...(await obstacles(context)), ...(await ownerProblems(context)), ...(await writerProblems(context))];
}

/** Returns why already shared paths cannot be attached on this node. */
async function obstacles({ directory, shares, newShares, manifest, relayed }: SetupContext): Promise<Message[]> {
  const shared = customSharedPaths(directory, manifest ? shares.filter((path) => !newShares.includes(path)) : []);
  const detached = detachedPaths(shared);
  if (detached.length === 0) return [];
  const sources = detached.map(({ source }) => source);
  const kinds = relayed
    ? sources.map((path) => relayed.kinds[path])
    : await sharedStorage(directory, Deadline.in(shareOperationMs)).kinds(sources);
  return detached.flatMap((attachment, at) => {
    const { path, source } = attachment;
    const obstacle = whyPathCannotBeShared(attachment, 'bind');
    if (obstacle !== undefined) return [obstacle];
    const { kind, real } = localPath(path);
    if (kinds[at] === 'absent') return [`${source} is missing: restore it from a backup`];
    if (real !== path)
      return [`${path} leads to ${real} through a symbolic link on this node: replace the link by a directory`];
    return kind === 'absent' || kind === kinds[at]
      ? []
      : [`${path} is not a ${kinds[at]} on this node, as ${source} is: move it away`];
  });
}

/**
 * Files store numeric UIDs and GIDs. If an owner's id differs between nodes, its service cannot read its data on one of them, and another
 * account can. This is refused for a path that --share adds and on a joining node that can read the files. Otherwise `check` reports it.
 */
async function ownerProblems(context: SetupContext): Promise<Message[]> {
  const { directory, node, accounts, records, shares, newShares, options, isNew, origin } = context;
  const others = records.flatMap((one) =>
    one.node !== node && one.accounts ? [{ node: one.node, accounts: one.accounts }] : [],
  );
  if (others.length === 0) return [];
  const isGiven = (path: string) => options.shares?.some((text) => [path, `${path}/`].includes(text)) ?? false;
  const isOfUnit = (path: string) => isGiven(path) || context.units.length > 0;
  const problems: Message[] = [];
  for (const { path, source } of customSharedPaths(directory, shares)) {
    const isAdded = newShares.includes(path);
    if (!(isAdded ? isGiven(path) : isNew && isOfUnit(path))) continue;
    const [program = '', ...words] = findOwnersCommand([isAdded ? path : source]);
    const owners = parseOwners((await run(program, words, { timeoutMs: walkMs })).stdout);
    // The account names on the node that the files come from are authoritative.
    const from = isAdded ? node : origin?.node;
    const nodes = [...others, { node, accounts }].sort(
      (one, other) => Number(other.node === from) - Number(one.node === from),
    );
    for (const { text, advice } of accountDifferences(owners, nodes, directory)) {
      problems.push(problem(`${path}: ${text}`, [advice, 'then rerun xcatha-setup on each changed node']));
    }
  }
  return problems;
}

async function writerProblems(context: SetupContext): Promise<Message[]> {
  const { directory, newShares } = context;
  const local = detachedPaths(customSharedPaths(directory, newShares));
  const paths = local.map(({ path }) => path);
  // The first set-up stops all of xCAT.
  const find = dataSetOfResource(shareddata.name) ? unpausedWriters : unmanagedWriters;
  const writers = await awaitWriters(() => find(paths, context), writerWaitMs.plan);
  return writers.map(({ program, pid, unit, place }) => {
    const advice =
      unit === undefined ? 'end it, or leave that directory' : `add --unit ${unit}, or stop that service first`;
    return `${program} (${pid}) uses ${place}, and its writes would not reach the shared copy: ${advice}`;
  });
}
