import { uptimeSeconds } from '../../host/clock';
import { isBelow } from '../../host/files/paths';
import { reopenLogs } from '../../host/programs/loggers';
import { addMountDetails, attachPath, detachPath } from '../../host/storage/attach-detach';
import { finishInterruptedCopies } from '../../host/storage/copy-to-shared';
import { type AttachMode, detachedPaths, type SharedPath } from '../../host/storage/shared-path';
import { sharedStorage } from '../../host/storage/storage';
import type { ActionContext } from '../../ocf/agent';
import type { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { asWarning } from '../../ocf/log';
import { dataSetOfResource, recordAttachedDataSet } from '../../xcat/attached-data';
import { configurationDirectory, type DatabaseEngine, standardPaths } from '../../xcat/layout';
import { localSetId } from '../../xcat/records/local-data-set';
import { addToManifest, type Manifest, manifestFile } from '../../xcat/records/manifest';
import { actionOwnerId } from './owner';
import { type DiskSpace, maintainReserve, measureSpace, needsReservedBlocks, setReservedGid } from './reserve';
import { detachPaths } from './stop';

// The steps of xcat-shareddata's start.

/** @throws Failure when the directory is not there, or holds no finished set, another set or another database. */
export async function requireDataSet(directory: string, database: string, context: ActionContext): Promise<Manifest> {
  const manifest = await manifestFile(directory).read(context.deadline);
  if (!manifest) {
    const advice = 'is it mounted? If the data is lost, run xcatha-setup restore';
    throw new Failure('no-manifest', `${directory} holds no xCAT data set; ${advice}`);
  }
  refuseUnfinished(manifest, context);
  const expected = localSetId();
  if (expected !== undefined && expected !== manifest.set) {
    throw new Failure('wrong-set', `${directory} holds data set ${manifest.set}, this node was set up for ${expected}`);
  }
  if (manifest.database !== database) {
    const text = `${directory} holds a ${manifest.database} data set, the parameter database says ${database}`;
    throw new Failure('wrong-database', text);
  }
  return manifest;
}

/** For a probe that finds the data attached: Pacemaker would adopt what a killed set-up has left. @throws Failure `no-manifest`. */
export async function refuseUnfinishedDataSet(directory: string, context: ActionContext): Promise<void> {
  // The rest of the monitor judges the storage.
  const manifest = await manifestFile(directory)
    .read(context.deadline)
    .catch(() => undefined);
  if (manifest) refuseUnfinished(manifest, context);
}

/** Only the set-up that makes a data set may use it before it is finished. */
function refuseUnfinished({ unfinishedOn }: Manifest, { node, isTrial }: ActionContext): void {
  if (unfinishedOn === undefined || (isTrial && unfinishedOn === node)) return;
  const advice = `continue the set-up or restore on ${unfinishedOn}, or run xcatha-setup rollback there`;
  throw new Failure('no-manifest', `the data set is unfinished: ${advice}`);
}

/** The paths that a start attaches, and the configured ones that it leaves local. */
export interface PathSelection {
  readonly attachments: readonly SharedPath[];
  readonly leftOut: readonly string[];
}

/**
 * A path that was added to a parameter by hand and never copied stays local: a failed start would stop xCAT on both nodes. Of `shares`,
 * only what xcatha-setup has copied counts: DIRECTORY/etc, for example, exists without being a copy of /etc.
 * @throws Failure `data-missing` where data of the set is gone.
 */
export async function selectPaths(
  directory: string,
  manifest: Manifest,
  configured: readonly SharedPath[],
  deadline: Deadline,
): Promise<PathSelection> {
  await finishInterruptedCopies(directory, configured, deadline);
  const kinds = await sharedStorage(directory, deadline).kinds(configured.map(({ source }) => source));
  const ofSet = [...standardPaths(manifest.database), ...manifest.paths];
  // An additional resource of this agent has no xCAT to keep running, so a missing path fails its start.
  const holdsXcat = configured.some(({ path }) => path === configurationDirectory);
  const attachments: SharedPath[] = [];
  const leftOut: string[] = [];
  const missing: string[] = [];
  configured.forEach((attachment, index) => {
    const { path, source, by } = attachment;
    const isShare = by === 'bind';
    const isNested = isShare && attachments.some((other) => isBelow(path, [other.path]) || isBelow(other.path, [path]));
    if (isNested || (!ofSet.includes(path) && (isShare || (holdsXcat && kinds[index] !== 'directory'))))
      leftOut.push(path);
    else if (kinds[index] === 'directory') attachments.push(attachment);
    else if (isShare && kinds[index] === 'file') attachments.push({ ...attachment, isFile: true });
    else missing.push(source);
  });
  if (missing.length > 0) throw new Failure('data-missing', `not a directory: ${missing.join(', ')}`);
  return { attachments, leftOut };
}

/** Adds to the manifest the paths that an administrator has copied and added to `links` by hand. The start continues if that fails. */
export async function recordAddedPaths(
  directory: string,
  { database, paths }: Manifest,
  attachments: readonly SharedPath[],
  { deadline, log }: ActionContext,
): Promise<void> {
  const added = attachments
    .map(({ path }) => path)
    .filter((path) => ![...standardPaths(database), ...paths].includes(path));
  const warn = asWarning(log, `${added.join(', ')} could not be entered in the manifest`);
  await addToManifest(directory, added, deadline).catch(warn);
}

/** Reserves space for a later takeover if the disk has any. If it is full, lets the database use the blocks reserved for root. */
export async function prepareDiskSpace(
  directory: string,
  database: DatabaseEngine,
  serverAccount: string | undefined,
  measured: DiskSpace | undefined,
  { deadline, log }: ActionContext,
): Promise<void> {
  const room = measured ?? (await measureSpace(directory, deadline));
  if (!room) return;
  // Only create the reserve here. The monitor refills an existing one.
  if (room.reserveBytes === 0) await maintainReserve(directory, room, database, deadline);
  if (serverAccount === undefined || !needsReservedBlocks(room, database)) return;
  await setReservedGid(directory, serverAccount, deadline, log);
}

/** Attaches all paths, or none. xcatd and the database keep the files open that they started with, so they are stopped first. */
export async function attachPaths(
  directory: string,
  { attachments, leftOut }: PathSelection,
  mode: AttachMode,
  stopLocalDaemons: (deadline: Deadline) => Promise<void>,
  context: ActionContext,
): Promise<void> {
  const { deadline, log } = context;
  const noted = addMountDetails(attachments, mode, dataSetOfResource(context.instance)?.attachments);
  // Where all is attached already, nothing is changed under the running services.
  const since = detachedPaths(attachments).length === 0 ? dataSetOfResource(context.instance)?.since : undefined;
  const set = { node: actionOwnerId(context.node).node, directory, attachments: noted, leftOut };
  recordAttachedDataSet(context.instance, { ...set, since });
  if (since !== undefined) return;
  const paths = attachments.map(({ path }) => path);
  try {
    if (paths.includes(configurationDirectory)) await stopLocalDaemons(deadline.reserving(10_000));
    for (const attachment of attachments) {
      await attachPath(attachment, mode, deadline, log.warning);
      log.info(`attached ${attachment.path} to ${attachment.source} (${attachment.by ?? mode})`);
    }
    await reopenLogs(paths, deadline);
    recordAttachedDataSet(context.instance, { ...set, since: uptimeSeconds() });
  } catch (error) {
    await detachPaths(attachments, deadline, log);
    throw error;
  }
}

/** Attaches one more path of the site for a resource that is started on this node. @throws Failure `bind`; Error where it is not started. */
export async function attachCustomPath(resource: string, attachment: SharedPath, deadline: Deadline): Promise<void> {
  const started = () => {
    const set = dataSetOfResource(resource);
    if (set?.since === undefined) throw new Error(`${resource} is no longer started on this node`);
    return set;
  };
  if (started().attachments.some(({ path }) => path === attachment.path)) return;
  const [adding = attachment] = addMountDetails([attachment], 'bind');
  recordAttachedDataSet(resource, { ...started(), adding });
  await attachPath(adding, 'bind', deadline);
  try {
    const set = started();
    recordAttachedDataSet(resource, { ...set, attachments: [...set.attachments, adding], adding: undefined });
  } catch (error) {
    await detachPath(adding, deadline);
    throw error;
  }
}
