import { anyList, anyText } from '../host/files/json';
import { isBelow } from '../host/files/paths';
import { awaitedChildren } from '../host/programs/child';
import { killProcess, processStartTime } from '../host/programs/processes';
import { bootId, PerResourceState, runRecords } from '../host/run-state';
import { runningStartOrStop } from '../host/stall';
import { linkReplacementAt } from '../host/storage/replaced-link';
import { detachedPaths, type SharedPath } from '../host/storage/shared-path';
import { sharedStorage, storageTimeoutMs } from '../host/storage/storage';
import { stuckChild } from '../host/storage/stuck-child';
import { Deadline, raceTimeout } from '../ocf/deadline';
import { Failure, succeeds } from '../ocf/failure';
import type { Log } from '../ocf/log';
import { configurationDirectory } from './layout';
import { localSetId } from './records/local-data-set';

const memory = new PerResourceState<AttachedData>(runRecords.attachedData, 'xcat-shareddata', {
  boot: anyText,
  directory: anyText,
  attachments: anyList,
});

/** What a resource of xcat-shareddata attached on this node since this boot; written before the first path is touched. */
export interface AttachedData {
  readonly boot: string;
  /** The name under which this node has claimed the data. Earlier releases did not record it. */
  readonly node?: string | undefined;
  readonly directory: string;
  readonly attachments: readonly SharedPath[];
  /** When all paths were attached, in seconds after boot; undefined until then, or if an earlier release attached them. */
  readonly since?: number | undefined;
  /** Configured paths that stay local, because their data has never been copied to the shared directory. */
  readonly leftOut?: readonly string[] | undefined;
  /** A path that xcatha-setup is just adding or retiring: not monitored, but detached by a stop. */
  readonly adding?: SharedPath | undefined;
}

/** Records what a resource is about to attach, or with `since`, that it has attached all of it. Throws system errors. */
export function recordAttachedDataSet(resource: string, set: Omit<AttachedData, 'boot'>): void {
  memory.remember(resource, { boot: bootId(), ...set });
}

/**
 * Whether a process started before the shared data was attached here. If so, it may still have this node's local files open, wherever the
 * paths lead now (docs/xcat.md, section 4). False if the time of attaching is not known.
 */
export function startedBeforeAttach(pid: number): boolean {
  const since = dataSetInUse()?.since;
  return since !== undefined && (processStartTime(pid) ?? Number.POSITIVE_INFINITY) <= since;
}

/** What a resource attached here since this boot: links that outlived a reboot are not "running" and give undefined. */
export function dataSetOfResource(resource: string): AttachedData | undefined {
  const set = memory.recall(resource);
  return set?.boot === bootId() ? set : undefined;
}

export function clearAttachedDataSet(resource: string): void {
  memory.forget(resource);
}

/** The sets that resources have attached here since boot, except that of the resource `exceptFor`. */
export function attachedDataSets(exceptFor?: string): AttachedData[] {
  return memory.all(exceptFor).filter((set) => set.boot === bootId());
}

/** The set that xCAT uses: if several are attached, the one with its configuration directory. */
export function dataSetInUse(): AttachedData | undefined {
  const sets = attachedDataSets();
  const holds = ({ attachments }: AttachedData) => attachments.some(({ path }) => path === configurationDirectory);
  return sets.find(holds) ?? sets[0];
}

export function attachedPaths(): SharedPath[] {
  return attachedDataSets().flatMap(({ attachments }) => attachments);
}

/**
 * Keeps xCAT from running on this node's local data: a passive node's tables are empty, and xcatd would start on them and report success
 * for everything (docs/xcat.md, section 4). A node that was never set up only gets a warning.
 * @throws Failure `data-not-attached`.
 */
export function requireSharedData(log: Log): void {
  const set = dataSetInUse();
  if (!set && localSetId() === undefined) {
    log.warning(`this node was not set up by xcatha-setup: using ${configurationDirectory} as it is`);
    return;
  }
  // Newer content that has replaced another path waits for a restart of xcat-shareddata, and does not affect the tables.
  const isMissed = (one: SharedPath) => one.path === configurationDirectory || linkReplacementAt(one) === undefined;
  const detached = set ? detachedPaths(set.attachments).filter(isMissed) : [{ path: configurationDirectory }];
  if (detached.length === 0) return;
  const what = detached.map(({ path }) => path).join(', ');
  throw new Failure('data-not-attached', `${what} on this node is not the shared data; start xcat-shareddata first`);
}

/** Keeps a database server from using data that would not move with the management node. @throws Failure `data-not-shared`. */
export function requireOnSharedData(path: string): void {
  const shared = attachedPaths().map((attachment) => attachment.path);
  if (shared.length === 0 || isBelow(path, shared)) return;
  const text = `${path} is not on the shared directory, only ${shared.join(', ')}; check the parameter links`;
  throw new Failure('data-not-shared', text);
}

/** The names under which programs may know a path: its own, and its location on the shared directory. */
export function pathAliases(path: string): string[] {
  const attachment = attachedPaths().find((candidate) => isBelow(path, [candidate.path]));
  return attachment ? [path, `${attachment.source}${path.slice(attachment.path.length)}`] : [path];
}

/** All attached paths and their places on the shared directory. */
export function attachedPathsAndSources(): string[] {
  return attachedPaths().flatMap(({ path, source }) => [path, source]);
}

/** Whether a request of any action still waits for the shared storage. That explains a daemon's standstill, and xcat-shareddata times it. */
export function hasStuckStorageRequest(): boolean {
  return attachedDataSets().some(({ directory }) => stuckChild(directory) !== undefined);
}

/** What a stop needs after it has waited for the storage in vain, ms. */
const stoppingMs = 40_000;

/** Whether every attached shared directory answers; true if none is attached. A stop waits out a pause. */
export async function isStorageResponsive(): Promise<boolean> {
  const left = runningStartOrStop()?.deadline.remaining() ?? 0;
  const deadline = Deadline.in(Math.max(storageTimeoutMs, left - stoppingMs));
  return succeeds(
    Promise.all(attachedDataSets().map(({ directory }) => sharedStorage(directory, deadline).kinds([directory]))),
  );
}

/** How often a long start tests the storage, ms. */
const storageTestMs = 5000;

/**
 * Waits for a start, unless the storage dies first. A unit or an xCAT command that is blocked on it would use up the whole timeout, and
 * Pacemaker recovers nothing before the start has ended. The stop that follows cleans up, as after a start that was killed.
 * @throws Failure `storage-hung` after a standstill of `stall_timeout`; what `start` throws.
 */
export async function abortOnHungStorage(start: Promise<void>, deadline: Deadline): Promise<void> {
  while ((await raceTimeout(start, storageTestMs, 'pending')) === 'pending')
    await Promise.race([start, waitOutPause(deadline)]);
}

/** @throws Failure `storage-hung`. Other errors are left to the steps that use the storage. */
async function waitOutPause(deadline: Deadline): Promise<void> {
  try {
    for (const { directory } of attachedDataSets()) await sharedStorage(directory, deadline).kinds([directory]);
  } catch (error) {
    if (!(error instanceof Failure) || error.id !== 'storage-hung') return;
    // A request of the abandoned start must not write when the storage returns, because another node may be active by then.
    for (const pid of awaitedChildren()) killProcess(pid);
    throw error;
  }
}
