import { uptimeSeconds } from '../../host/clock';
import { type AttachMode, type Attachment, attach, located, notAttached } from '../../host/storage/attachment';
import { endReplacing } from '../../host/storage/replacement';
import { onStorage } from '../../host/storage/storage';
import type { ActionContext } from '../../ocf/agent';
import type { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { endXcatdOnOwnData } from '../services/stop';
import { attachedBy, rememberAttached } from './attached';
import { configurationDirectory, type DatabaseEngine } from './layout';
import { localSet, readManifest, storageLimitMs } from './manifest';
import { maintainReserve, measureRoom, needsRootBlocks, shareRootBlocks } from './reserve';
import { detachPaths } from './stop';

// The steps of xcat-shareddata's start.

/** @throws Failure when the directory is not there, or holds no set, another set, another database, or not all of the data. */
export async function requireSet(
  directory: string,
  database: string,
  attachments: readonly Attachment[],
  { deadline, node }: ActionContext,
): Promise<void> {
  const manifest = await readManifest(directory, deadline, node);
  if (!manifest) {
    const advice = 'is it mounted? Did xcatha-setup finish?';
    throw new Failure('no-manifest', `${directory} holds no xCAT data set (no .xcatha/manifest.json); ${advice}`);
  }
  const expected = localSet();
  if (expected !== undefined && expected !== manifest.set) {
    throw new Failure('wrong-set', `${directory} holds data set ${manifest.set}, this node was set up for ${expected}`);
  }
  if (manifest.database !== database) {
    const text = `${directory} holds a ${manifest.database} data set, the parameter database says ${database}`;
    throw new Failure('wrong-database', text);
  }
  await endReplacing(directory, attachments, deadline);
  const request = { op: 'kinds', paths: attachments.map((attachment) => attachment.source) } as const;
  const { kinds } = await onStorage(directory, request, deadline, storageLimitMs);
  const missing = attachments.filter((_attachment, index) => kinds[index] !== 'directory');
  if (missing.length > 0) {
    throw new Failure('data-missing', `not a directory: ${missing.map((attachment) => attachment.source).join(', ')}`);
  }
}

/** Where the disk has room, some is reserved for a later takeover; where it is full, the database may use what is left. */
export async function prepareRoom(
  directory: string,
  database: DatabaseEngine,
  serverAccount: string | undefined,
  { deadline, log }: ActionContext,
): Promise<void> {
  const room = await measureRoom(directory, deadline);
  if (!room) return;
  // After a start that has drawn on it, or once it is there, the monitor looks after it.
  if (room.reserveBytes === 0) await maintainReserve(directory, room, database, deadline);
  if (serverAccount === undefined || !needsRootBlocks(room, database)) return;
  await shareRootBlocks(directory, serverAccount, deadline, log);
}

/** Attaches all paths, or none. xcatd and the database keep the files open that they started with, so they are stopped first. */
export async function attachPaths(
  directory: string,
  attachments: readonly Attachment[],
  mode: AttachMode,
  stopDatabase: (deadline: Deadline) => Promise<void>,
  context: ActionContext,
): Promise<void> {
  const { deadline, log } = context;
  const noted = located(attachments, mode, attachedBy(context.instance)?.attachments);
  // Where all is attached already, nothing is changed under the running services.
  const since = notAttached(attachments).length === 0 ? attachedBy(context.instance)?.since : undefined;
  rememberAttached(context.instance, { directory, attachments: noted, since });
  if (since !== undefined) return;
  try {
    if (attachments.some(({ path }) => path === configurationDirectory)) {
      await endXcatdOnOwnData(deadline.keeping(10_000), log);
      await stopDatabase(deadline.keeping(10_000));
    }
    for (const attachment of attachments) {
      await attach(attachment, mode, deadline, log.warning);
      log.info(`attached ${attachment.path} to ${attachment.source} (${mode})`);
    }
    rememberAttached(context.instance, { directory, attachments: noted, since: uptimeSeconds() });
  } catch (error) {
    await detachPaths(attachments, deadline, log);
    throw error;
  }
}
