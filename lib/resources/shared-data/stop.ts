import { pauseLoggers, resumeLoggers } from '../../host/programs/loggers';
import { type DetachOptions, detachPath } from '../../host/storage/attach-detach';
import { copyReplacedLink } from '../../host/storage/copy-to-shared';
import { linkReplacementAt } from '../../host/storage/replaced-link';
import { Respawns } from '../../host/storage/respawns';
import { type SharedPath, sharedPathState } from '../../host/storage/shared-path';
import type { ActionContext } from '../../ocf/agent';
import type { Deadline } from '../../ocf/deadline';
import { errorText, Failure } from '../../ocf/failure';
import type { Log } from '../../ocf/log';
import { pacemakerRuns } from '../../pacemaker/installation';
import { type AttachedData, dataSetOfResource, recordAttachedDataSet } from '../../xcat/attached-data';
import type { DatabaseEngine } from '../../xcat/layout';
import { hasPendingWrites, notePendingWrites, publishOwnerRelease } from './flush-report';
import {
  isOlderCopy,
  lastServed,
  publishGeneration,
  type ServedData,
  servesXcat,
  withNextGeneration,
} from './generation';
import { actionOwnerId, releaseOwnership, requireOwnership } from './owner';
import { releaseReserve } from './reserve';

// The steps of xcat-shareddata's stop.

const respawnsByAction = new WeakMap<ActionContext, Respawns>();

/** A stop that has failed is tried once more with the same context, and must not forget what its first attempt has ended. */
export function respawnsOf(context: ActionContext): Respawns {
  const respawns = respawnsByAction.get(context) ?? new Respawns();
  respawnsByAction.set(context, respawns);
  return respawns;
}

/** Copies content that has replaced links into the shared data, for the next node. The stop goes on where that fails. */
export async function saveReplacedLinks(
  { directory, attachments }: AttachedData,
  context: ActionContext,
): Promise<void> {
  const { deadline, log } = context;
  for (const attachment of attachments.filter((one) => linkReplacementAt(one)?.size === 'little')) {
    try {
      await requireOwnership(directory, actionOwnerId(context.node), deadline);
      // Half of the time is left for the rest of the stop.
      await copyReplacedLink(attachment, directory, deadline.within(deadline.remaining() / 2));
      log.warning(`${attachment.path} had newer content than the shared data; it has been copied there`);
    } catch (error) {
      const problem = `could not be copied into the shared data: ${errorText(error)}`;
      log.warning(`the newer content of ${attachment.path} ${problem}`);
    }
  }
}

/** The paths that the start has recorded, and the configured ones that no other resource has attached. */
export function pathsToDetach(
  dataSet: AttachedData | undefined,
  others: readonly AttachedData[],
  configured: readonly SharedPath[],
): SharedPath[] {
  const recorded = [...(dataSet?.attachments ?? []), ...(dataSet?.adding ? [dataSet.adding] : [])];
  const taken = [...recorded, ...others.flatMap((set) => set.attachments)];
  return [...recorded, ...configured.filter((own) => !taken.some((other) => other.path === own.path))];
}

/** Detaches all paths as detachPath does, also when one of them fails. @throws the first failure. */
export async function detachPaths(
  attachments: readonly SharedPath[],
  deadline: Deadline,
  log: Log,
  options?: DetachOptions,
): Promise<void> {
  const failures: unknown[] = [];
  const attached = attachments.filter((attachment) => sharedPathState(attachment) === 'attached');
  const places = attached.flatMap(({ path, source }) => [path, source]);
  const warn = (error: unknown) => log.warning(`system logger: ${errorText(error)}`);
  await pauseLoggers(places, deadline).catch(warn);
  for (const attachment of [...attachments].reverse()) {
    await detachPath(attachment, deadline, log.warning, options).catch((error: unknown) => failures.push(error));
  }
  await resumeLoggers(deadline, warn).catch(warn);
  if (failures.length > 0) throw failures[0];
}

/** Detaches one path of the site from a resource that keeps running. @throws Failure `path-busy`. */
export async function detachCustomPath(
  resource: string,
  path: string,
  deadline: Deadline,
  warn: Log['warning'],
): Promise<void> {
  const set = dataSetOfResource(resource);
  const leaving = [...(set?.attachments ?? []), set?.adding].find((one) => one?.path === path);
  if (!set || !leaving) return;
  recordAttachedDataSet(resource, {
    ...set,
    attachments: set.attachments.filter((one) => one !== leaving),
    adding: leaving,
  });
  await detachPath(leaving, deadline, warn);
  const now = dataSetOfResource(resource);
  if (now) recordAttachedDataSet(resource, { ...now, adding: undefined });
}

/** @throws Failure `path-busy`. */
export function requireDetached(attachments: readonly SharedPath[]): void {
  const left = attachments.filter((attachment) => sharedPathState(attachment) === 'attached').map(({ path }) => path);
  if (left.length > 0) throw new Failure('path-busy', `still attached to the shared directory: ${left.join(', ')}`);
}

/**
 * Leaves the storage to the next owner. A released record tells it that all is written. Where the record cannot be released, this node
 * reports that later.
 */
export async function releaseStorage(
  directory: string,
  database: DatabaseEngine,
  dataSet: AttachedData | undefined,
  context: ActionContext,
): Promise<void> {
  const { node, deadline, log } = context;
  // Outside of a cluster nobody waits for a report.
  const isInCluster = () => node !== undefined && pacemakerRuns();
  let hangs = false;
  try {
    if (!(hasPendingWrites(directory) && isInCluster())) {
      const [served] = await Promise.all([
        dataSet && servesXcat(dataSet.attachments, context) ? lastServed(deadline) : undefined,
        // On a full disk, this makes room for replacing the owner record.
        dataSet && releaseReserve(directory, database, deadline, log),
      ]);
      const isReleased = await releaseWithGeneration(directory, served, context);
      await Promise.all([
        isReleased && served && publishGeneration(directory, served, deadline),
        isReleased && isInCluster() && publishOwnerRelease(directory, log),
      ]);
      if (isReleased || !dataSet) return;
    }
  } catch (error) {
    log.warning(`the owner record could not be released: ${errorText(error)}`);
    hangs = error instanceof Failure && error.id === 'storage-hung';
  }
  if (node === undefined || !isInCluster()) return;
  await notePendingWrites(directory, node, { device: dataSet?.attachments[0]?.device, hangs }, log);
}

/** Raises the generation with the release, so that a copy from before the stop is older. @throws as releaseOwnership. */
function releaseWithGeneration(
  directory: string,
  served: ServedData | undefined,
  { node, deadline }: ActionContext,
): Promise<boolean> {
  // Storage that was rolled back under this node must stay older.
  return releaseOwnership(directory, actionOwnerId(node), deadline, async (record) =>
    served && !isOlderCopy(record, served.own) ? withNextGeneration(directory, record, served, deadline) : record,
  );
}
