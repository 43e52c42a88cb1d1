import { uptimeSeconds } from '../lib/host/clock';
import { absolutePathListProblem, absolutePathProblem, trimSlash } from '../lib/host/files/paths';
import { pacemakerRuns } from '../lib/host/pacemaker';
import {
  type Attachment,
  attach,
  attachmentState,
  checkAttachable,
  detach,
  located,
  notAttached,
} from '../lib/host/storage/attachment';
import { endReplacing, replacementAt, takeIn } from '../lib/host/storage/replacement';
import { onStorage } from '../lib/host/storage/storage';
import type { ActionContext, Agent, AgentDefinition, Outcome } from '../lib/ocf/agent';
import type { Deadline } from '../lib/ocf/deadline';
import { Failure, messageOf } from '../lib/ocf/failure';
import type { Log } from '../lib/ocf/log';
import { type KnownValues, type ParameterTable, type ParameterValues, parseDuration } from '../lib/ocf/parameters';
import { ReturnCode } from '../lib/ocf/returncodes';
import { logAssumptions } from '../lib/xcat/assumptions';
import {
  type AttachedSet,
  attachedBy,
  attachedSets,
  forgetAttached,
  rememberAttached,
} from '../lib/xcat/data/attached';
import {
  attachmentsOf,
  configurationDirectory,
  type DatabaseEngine,
  databaseEngines,
  recordsDirectory,
  standardPaths,
} from '../lib/xcat/data/layout';
import { localSet, readManifest, storageLimitMs } from '../lib/xcat/data/manifest';
import { claimantFor, releaseOwnership, renewOwnership, requireOwnership, takeOwnership } from '../lib/xcat/data/owner';

const parameters = {
  directory: {
    type: 'string',
    required: true,
    uniqueGroup: 'directory',
    shortdesc: 'shared directory',
    longdesc:
      'The directory that holds the xCAT data, on storage that both nodes can access. It must be mounted before this resource starts, by another resource or at boot.',
    check: absolutePathProblem,
  },
  database: {
    type: 'string',
    default: 'sqlite',
    oneOf: databaseEngines,
    shortdesc: 'database engine of xCAT',
    longdesc: `xCAT's database: ${databaseEngines.join(', ')}. It determines which database directories belong to the data set.`,
  },
  links: {
    type: 'list',
    shortdesc: 'paths to attach to the shared directory',
    longdesc:
      "Local paths whose data is on the shared directory, separated by commas or spaces. Default: /install, /etc/xcat, /root/.xcat, /tftpboot and the database's directories on this distribution (such as /var/lib/pgsql, or /var/lib/mysql and on Debian and Ubuntu /etc/mysql). The data of /install is in DIRECTORY/install, and so on.",
    check: absolutePathListProblem,
  },
  attach: {
    type: 'string',
    default: 'symlink',
    oneOf: ['symlink', 'bind'],
    shortdesc: 'how paths are attached',
    longdesc:
      'bind: the shared directory is bind-mounted over the local one; nothing on the local disk changes, and the path cannot be replaced. xcatha-setup registers this for new data. symlink: the local directory is renamed with the suffix .xcatha-local and replaced by a symbolic link; content that replaces the link (xcatconfig -c, a package) is copied into the shared data by a restart in place.',
  },
  owner_timeout: {
    type: 'duration',
    default: '30s',
    reloadable: true,
    check: ownerTimeoutProblem,
    shortdesc: 'heartbeat timeout of another owner',
    longdesc:
      "Without fencing: how long the heartbeat of another owner must stay unchanged, by this node's clock, before start takes the data over. With fencing, start requires instead that the other node has been fenced, has rebooted or has flushed its writes; otherwise it asks Pacemaker to fence that node, and fails. Set 30s or more: the monitor writes the heartbeat every 10 s, and busy storage may take another 15 s.",
  },
} as const satisfies ParameterTable;

export const definition: AgentDefinition<typeof parameters> = {
  name: 'xcat-shareddata',
  shortdesc: 'xCAT data on a shared directory',
  longdesc: `Attaches the directories of xCAT (/install, /etc/xcat, /root/.xcat, /tftpboot) on this node to their data on a shared
directory, either all or none. It first records this node as the owner there, so that two nodes never use the data at the same time.
Stop detaches them and restores the local directories, even when the storage does not respond.`,
  parameters,
  actions: [
    { name: 'start', timeout: 90 },
    { name: 'stop', timeout: 60 },
    { name: 'monitor', timeout: 20, interval: 10, depth: 0 },
    { name: 'monitor', timeout: 30, interval: 60, depth: 10 },
    { name: 'reload-agent', timeout: 10 },
    { name: 'meta-data', timeout: 5 },
    { name: 'validate-all', timeout: 5 },
  ],
};

type Values = ParameterValues<typeof parameters>;

export const agent: Agent<typeof parameters> = { definition, actions: { start, stop, monitor, validate } };

/** A path cannot lead to a directory inside itself. */
function validate({ directory, links }: Values): string | undefined {
  const inside = links?.find((path) => `${trimSlash(directory)}/`.startsWith(`${trimSlash(path)}/`));
  return inside && `parameter directory="${directory}": is inside ${inside}, one of the paths to attach`;
}

/** With a shorter time, a live owner may look dead between two of its monitors (every 10 s). */
const shortOwnerTimeoutMs = 30_000;

function ownerTimeoutProblem(text: string): string | undefined {
  if ((parseDuration(text) ?? 0) >= 1000) return undefined;
  return 'must be 1s or more, or start could take the data from a running owner';
}

async function start(values: Values, context: ActionContext): Promise<void> {
  const { deadline, log } = context;
  if (values.owner_timeout < shortOwnerTimeoutMs) {
    log.warning(
      `owner_timeout is ${values.owner_timeout / 1000} s: an owner writes its heartbeat only every 10 s, and busy storage may take another 15 s: set 30 s or more`,
    );
  }
  const directory = trimSlash(values.directory);
  const attachments = attachmentsOf(directory, values.links ?? standardPaths(values.database));
  const mode = values.attach;
  logAssumptions(log);
  await requireSet(directory, values.database, attachments, context);
  for (const attachment of attachments) checkAttachable(attachment, mode);
  // Some time is reserved for attaching.
  const me = claimantFor(context.node);
  await takeOwnership(directory, me, values.owner_timeout, deadline.keeping(10_000), log, values.database);
  await prepareRoom(directory, values.database, context);
  const noted = located(attachments, mode, attachedBy(context.instance)?.attachments);
  // Where all is attached already, nothing is changed under the running services.
  const since = notAttached(attachments).length === 0 ? attachedBy(context.instance)?.since : undefined;
  rememberAttached(context.instance, { directory, attachments: noted, since });
  if (since !== undefined) return;
  try {
    if (attachments.some(({ path }) => path === configurationDirectory)) {
      await stopServicesOnOwnData(values.database, { ...context, deadline: deadline.keeping(10_000) });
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

/** Where the disk has room, some is reserved for a later takeover; where it is full, the database may use what is left. */
async function prepareRoom(
  directory: string,
  database: DatabaseEngine,
  { deadline, log }: ActionContext,
): Promise<void> {
  const { maintainReserve, measureRoom, needsRootBlocks, shareRootBlocks } = await import(
    '../lib/xcat/data/reserve.js'
  );
  const room = await measureRoom(directory, deadline);
  if (!room) return;
  // After a start that has drawn on it, or once it is there, the monitor looks after it.
  if (room.reserveBytes === 0) await maintainReserve(directory, room, database, deadline);
  if (database === 'sqlite' || !needsRootBlocks(room, database)) return;
  const { serverKinds } = await import('../lib/database/engines.js');
  await shareRootBlocks(directory, serverKinds[database].account, deadline, log);
}

/** xcatd and database servers keep the files open that they started with: they are stopped before the shared data is attached. */
async function stopServicesOnOwnData(database: DatabaseEngine, { deadline, log }: ActionContext): Promise<void> {
  // Loaded here, and not by every monitor.
  const { databaseFor } = await import('../lib/database/engines.js');
  const { endXcatdOnOwnData } = await import('../lib/xcat/services/stop.js');
  await endXcatdOnOwnData(deadline, log);
  await databaseFor(database).stop({ deadline, log, statementTimeoutMs: 0 });
}

/** Detaches all paths, also when one of them fails. @throws the first failure. */
async function detachPaths(attachments: readonly Attachment[], deadline: Deadline, log: Log): Promise<void> {
  const failures: unknown[] = [];
  for (const attachment of [...attachments].reverse()) {
    await detach(attachment, deadline, log.warning).catch((error: unknown) => failures.push(error));
  }
  if (failures.length > 0) throw failures[0];
}

/** @throws Failure when the directory is not there, or holds no set, another set, another database, or not all of the data. */
async function requireSet(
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

/** Uses only the local disk and the mount table; where the storage is gone, the owner record stays as it is. */
async function stop(values: KnownValues<typeof parameters>, context: ActionContext): Promise<void> {
  const { deadline, log } = context;
  const known = attachedBy(context.instance);
  const directory = known?.directory ?? (values.directory === undefined ? undefined : trimSlash(values.directory));
  if (directory === undefined) {
    const text = 'parameter directory is missing or invalid, and nothing was attached here';
    throw new Failure('bad-parameter', text, ReturnCode.configured);
  }
  if (known) await takeInNewer(known, context);
  const attachments = known?.attachments ?? [];
  const others = attachedSets(context.instance);
  const taken = [...attachments, ...others.flatMap((set) => set.attachments)];
  const configured = attachmentsOf(directory, values.links ?? standardPaths(values.database));
  const all = [...attachments, ...configured.filter((own) => !taken.some((other) => other.path === own.path))];
  await detachPaths(all, deadline.keeping(7000), log);
  const left = all.filter((attachment) => attachmentState(attachment) === 'attached');
  if (left.length > 0) {
    const paths = left.map((attachment) => attachment.path).join(', ');
    throw new Failure('path-busy', `still attached to the shared directory: ${paths}`);
  }
  if (!others.some((set) => set.directory === directory)) await release(directory, values.database, known, context);
  forgetAttached(context.instance);
}

/** A released record tells the next owner that all is written. Where it cannot be released, this node reports that later. Never throws. */
async function release(
  directory: string,
  database: DatabaseEngine,
  known: AttachedSet | undefined,
  { node, deadline, log }: ActionContext,
): Promise<void> {
  const { hasPendingWrites, notePendingWrites } = await import('../lib/xcat/data/pendingwrites.js');
  const { drawOnReserve } = await import('../lib/xcat/data/reserve.js');
  // Outside of a cluster nobody waits for a report.
  const isInCluster = () => node !== undefined && pacemakerRuns();
  let hangs = false;
  try {
    if (!(hasPendingWrites(directory) && isInCluster())) {
      // The next node may have an earlier release, which does not know the reserve.
      if (known) await drawOnReserve(directory, database, deadline, log);
      if ((await releaseOwnership(directory, claimantFor(node), deadline)) || !known) return;
    }
  } catch (error) {
    log.warning(`the owner record could not be released: ${messageOf(error)}`);
    hangs = error instanceof Failure && error.id === 'storage-hung';
  }
  if (node === undefined || !isInCluster()) return;
  await notePendingWrites(directory, node, { device: known?.attachments[0]?.device, hangs }, log);
}

/** Copies content that has replaced links into the shared data, for the next node. The stop goes on where that fails. */
async function takeInNewer({ directory, attachments }: AttachedSet, context: ActionContext): Promise<void> {
  const { deadline, log } = context;
  for (const attachment of attachments.filter((one) => replacementAt(one)?.size === 'little')) {
    try {
      await requireOwnership(directory, claimantFor(context.node), deadline);
      // Half of the time is left for the rest of the stop.
      await takeIn(attachment, directory, deadline.within(deadline.remaining() / 2));
      log.warning(`${attachment.path} had newer content than the shared data; it has been copied there`);
    } catch (error) {
      const problem = `could not be copied into the shared data: ${messageOf(error)}`;
      log.warning(`the newer content of ${attachment.path} ${problem}`);
    }
  }
}

async function monitor(values: Values, context: ActionContext): Promise<Outcome> {
  const set = attachedBy(context.instance);
  if (!set) {
    if (context.isProbe && context.node !== undefined && pacemakerRuns()) {
      const { announceWrites } = await import('../lib/xcat/data/pendingwrites.js');
      await announceWrites(trimSlash(values.directory));
    }
    return { code: ReturnCode.notRunning };
  }
  const me = claimantFor(context.node);
  // A child works on the storage while the paths are checked here. Problems with the paths are reported first.
  const renewal = renewOwnership(set.directory, me, context.deadline);
  const began = performance.now();
  const [paths, renewed] = await Promise.allSettled([pathsOutcome(set, context.depth), renewal]);
  if (paths.status === 'rejected') throw paths.reason;
  // A file system that never overwrites in place, such as that of a filer with snapshots, needs room for that too.
  if (renewed.status === 'rejected') return fullOutcome(renewed.reason);
  if (context.depth < 10) return paths.value;
  await requireOwnership(set.directory, me, context.deadline);
  // Busy storage has written once: a second write would wait as long, and for longer than there is time.
  if (performance.now() - began > busyMs) return paths.value;
  const full = await fullDisk(set.directory, context.deadline);
  if (performance.now() - began > busyMs) return full ?? paths.value;
  return (await keepReserve(set, values.database, context.deadline)) ?? full ?? paths.value;
}

/** How long after a start its services may still need the room that was freed for them, s. */
const startingSeconds = 50;

/** Refills the reserve. Returns "degraded" where neither disk nor reserve has room for a takeover. @throws Failure `storage-hung`. */
async function keepReserve(
  { directory, since = 0 }: AttachedSet,
  database: DatabaseEngine,
  deadline: Deadline,
): Promise<Outcome | undefined> {
  const { isExhausted, maintainReserve, measureRoom } = await import('../lib/xcat/data/reserve.js');
  const room = await measureRoom(directory, deadline);
  if (!room) return undefined;
  if (uptimeSeconds() - since > startingSeconds) await maintainReserve(directory, room, database, deadline);
  if (!isExhausted(room, database)) return undefined;
  const reason = `${directory} has no room for a takeover: ${database} would not start; free some space there`;
  return { code: ReturnCode.degraded, id: 'storage-exhausted', reason };
}

/** Time limit for a write to reach the disk, ms. While a distribution is copied into /install, that takes seconds. */
const writtenLimitMs = 20_000;
const busyMs = 5000;

/** Tries to write to the storage. @throws Failure `storage-*`. */
async function fullDisk(directory: string, deadline: Deadline): Promise<Outcome | undefined> {
  const request = { op: 'probe', directory: recordsDirectory(directory) } as const;
  try {
    await onStorage(directory, request, deadline, writtenLimitMs);
    return undefined;
  } catch (error) {
    return fullOutcome(error);
  }
}

/** A full disk is only "degraded": another node would find it full too. Throws any other error. */
function fullOutcome(error: unknown): Outcome {
  if (!(error instanceof Failure && error.id === 'storage-full')) throw error;
  return { code: ReturnCode.degraded, id: error.id, reason: error.message };
}

/**
 * Whether all paths are attached. Content that has replaced a link is copied into the shared data by a restart, as soon as it no longer
 * changes; where there is too much of it, by an administrator.
 * @throws Failure `path-detached`, `path-replaced`.
 */
async function pathsOutcome({ directory, attachments }: AttachedSet, depth: number): Promise<Outcome> {
  const detached = notAttached(attachments);
  if (detached.length === 0) return { code: ReturnCode.success };
  const paths = detached.map((attachment) => attachment.path).join(', ');
  const replacements = detached.flatMap((attachment) => replacementAt(attachment) ?? []);
  const isNothingNew = replacements.every(({ size, isGrowing }) => size === 'nothing' && !isGrowing);
  if (replacements.length < detached.length || isNothingNew) {
    throw new Failure('path-detached', `no longer attached to ${directory}: ${paths}`);
  }
  const degraded = (reason: string): Outcome => ({ code: ReturnCode.degraded, id: 'path-replaced', reason });
  const what = `replaced by newer content on the local disk`;
  if (replacements.some(({ size }) => size === 'much')) {
    // The advice first: the cluster keeps 128 characters.
    return degraded(`copy ${paths} to ${directory}, then move it away: ${what}, too much for a restart to copy`);
  }
  // Only one of the two monitors fails, since each failure counts.
  if (depth > 0 || replacements.some(({ isGrowing }) => isGrowing)) {
    return degraded(`${paths}: ${what}; a restart copies it into the shared data when it has not changed for 30 s`);
  }
  const text = `${paths}: newer content on the local disk; this restart copies it into the shared data`;
  throw new Failure('path-replaced', text);
}

/** The background process that a stop leaves where it could not release the owner record. Returns the exit code. */
export async function awaitWritten([directory = '', node = '']: readonly string[]): Promise<number> {
  const { awaitOwnWrites } = await import('../lib/xcat/data/pendingwrites.js');
  await awaitOwnWrites(directory, node);
  return 0;
}
