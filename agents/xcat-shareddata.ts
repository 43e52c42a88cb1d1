import { absolutePathListProblem, absolutePathProblem, trimSlash } from '../lib/host/files/paths';
import { dropState, runRecords } from '../lib/host/run-state';
import { stallTimeoutParameter, trackActions } from '../lib/host/stall';
import type { ActionContext, Agent, AgentDefinition, Outcome } from '../lib/ocf/agent';
import type { Deadline } from '../lib/ocf/deadline';
import { durationMs } from '../lib/ocf/duration';
import { errorText } from '../lib/ocf/failure';
import type { ParameterTable, ParameterValues, StopParameters } from '../lib/ocf/parameters';
import { ReturnCode } from '../lib/ocf/return-codes';
import { pacemakerRuns } from '../lib/pacemaker/installation';
import { withDiskResource } from '../lib/resources/shared-data/disk-resource';
import {
  checkPathsAttached,
  enospcOutcome,
  probeWrite,
  refillReserve,
  renewOwnerRecord,
  stalledStorageOutcome,
  unsharedPathOutcome,
  wrongDeviceOutcome,
} from '../lib/resources/shared-data/monitor';
import { actionOwnerId, renewOwnership, requireOwnership } from '../lib/resources/shared-data/owner';
import {
  type AttachedData,
  attachedDataSets,
  clearAttachedDataSet,
  dataSetOfResource,
  hasStuckStorageRequest,
  isStorageResponsive,
} from '../lib/xcat/attached-data';
import { configuredSharedPaths, databaseEngines, standardPaths } from '../lib/xcat/layout';

const parameters = {
  directory: {
    type: 'string',
    required: true,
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
  shares: {
    type: 'list',
    reloadable: true,
    shortdesc: "the site's own paths on the shared directory",
    longdesc:
      'Further directories and files to attach, always as bind mounts. Add one with xcatha-setup --share, which copies its data first. A path that has not been copied stays local, and the resource is degraded.',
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
  device: {
    type: 'string',
    shortdesc: 'shared disk to release, instead of attaching paths',
    longdesc:
      'Set only on a second resource (xcat-disk), which starts before the Filesystem resource that mounts this device at the directory, and stops after it. That resource attaches nothing. Its start makes the device writable. Its stop ends whatever still has the disk on this node, fails unless the device then opens exclusively, and makes it read-only.',
    check: (text) => (text.startsWith('/') ? undefined : 'must be an absolute path'),
  },
  stall_timeout: stallTimeoutParameter,
} as const satisfies ParameterTable;

export const definition: AgentDefinition<typeof parameters> = {
  name: 'xcat-shareddata',
  shortdesc: 'xCAT data on a shared directory',
  longdesc: `Attaches the directories of xCAT (/install, /etc/xcat, /root/.xcat, /tftpboot) on this node to their data on a shared
directory, either all or none. It first records this node as the owner there, so that two nodes never use the data at the same time.
Stop detaches them and restores the local directories, even when the storage does not respond.
With the parameter device, the resource instead makes sure that this node has let go of a shared disk before another one mounts it.`,
  parameters,
  actions: [
    // Long enough for stall_timeout, and for an NFSv4 lease.
    { name: 'start', timeout: 180 },
    { name: 'stop', timeout: 180 },
    { name: 'monitor', timeout: 20, interval: 10, depth: 0 },
    { name: 'monitor', timeout: 30, interval: 60, depth: 10 },
    { name: 'reload-agent', timeout: 10 },
    { name: 'meta-data', timeout: 5 },
    { name: 'validate-all', timeout: 5 },
  ],
};

type Values = ParameterValues<typeof parameters>;

const isStarted = (id: string): boolean => dataSetOfResource(id) !== undefined;

/** The actions below attach the data. A resource with the parameter `device` has those of disk-resource.ts instead. */
export const agent: Agent<typeof parameters> = {
  definition,
  actions: trackActions<typeof parameters>({ ...withDiskResource({ start, stop, monitor, isStarted }), validate }),
};

/** Rejects a shared directory that lies inside one of the paths to attach. */
function validate({ directory, links }: Values): string | undefined {
  const inside = links?.find((path) => `${trimSlash(directory)}/`.startsWith(`${trimSlash(path)}/`));
  return inside && `parameter directory="${directory}": is inside ${inside}, one of the paths to attach`;
}

/** With a shorter time, a live owner may look dead between two of its monitors (every 10 s). */
const shortOwnerTimeoutMs = 30_000;

function ownerTimeoutProblem(text: string): string | undefined {
  if ((durationMs(text) ?? 0) >= 1000) return undefined;
  return 'must be 1s or more, or start could take the data from a running owner';
}

async function start(values: Values, context: ActionContext): Promise<void> {
  const { requireAddress } = await import('../lib/resources/vip/predecessors.js');
  await requireAddress(context);
  const steps = await import('../lib/resources/shared-data/start.js');
  const { takeOwnership } = await import('../lib/resources/shared-data/claim.js');
  const { checkPathCanBeShared } = await import('../lib/host/storage/attach-detach.js');
  const { logAssumedPlatform } = await import('../lib/resources/services/assumed-platform.js');
  const { databaseFor, serverKinds } = await import('../lib/resources/database/engines.js');
  const { withdrawFlushReport } = await import('../lib/resources/shared-data/flush-report.js');
  const { stopXcatdOnLocalData } = await import('../lib/resources/services/actions/stop-service.js');
  const { refuseSecondMount } = await import('../lib/resources/shared-data/second-mount.js');
  const { lastServed, publishGeneration, servesXcat } = await import('../lib/resources/shared-data/generation.js');
  const { database } = values;
  const { deadline, log } = context;
  if (values.owner_timeout < shortOwnerTimeoutMs) {
    log.warning(
      `owner_timeout is ${values.owner_timeout / 1000} s: an owner writes its heartbeat only every 10 s, and busy storage may take another 15 s: set 30 s or more`,
    );
  }
  const directory = trimSlash(values.directory);
  const configured = configuredSharedPaths(directory, values.links ?? standardPaths(database), values.shares);
  logAssumedPlatform(log);
  const [known] = await Promise.all([lastServed(deadline), refuseSecondMount(directory, context)]);
  const manifest = await steps.requireDataSet(directory, database, context);
  const selection = await steps.selectPaths(directory, manifest, configured, deadline);
  for (const attachment of selection.attachments) checkPathCanBeShared(attachment, values.attach);
  await withdrawFlushReport(directory, deadline);
  const me = { ...actionOwnerId(context.node), ...(context.isTrial && { bySetup: true as const }) };
  const served = servesXcat(selection.attachments, context) ? known : undefined;
  // Some time is reserved for attaching.
  const space = await takeOwnership(
    directory,
    me,
    values.owner_timeout,
    deadline.reserving(10_000),
    log,
    database,
    served,
  );
  // Clients wait for this start, so the hosts are told while the paths are being attached.
  const published = served && publishGeneration(directory, served, deadline);
  const serverAccount = database === 'sqlite' ? undefined : serverKinds[database].account;
  await steps.prepareDiskSpace(directory, database, serverAccount, space, context);
  const stopLocalDaemons = async (by: Deadline): Promise<void> => {
    await stopXcatdOnLocalData(by, log);
    await databaseFor(database).stop({ deadline: by, log, statementTimeoutMs: 0 });
  };
  await steps.recordAddedPaths(directory, manifest, selection.attachments, context);
  await steps.attachPaths(directory, selection, values.attach, stopLocalDaemons, context);
  await published;
}

/** Needs only the local disk and the mount table. If the storage is unreachable, the owner record is left unchanged. */
async function stop(values: StopParameters<typeof parameters>, context: ActionContext): Promise<void> {
  const steps = await import('../lib/resources/shared-data/stop.js');
  const { isDiskResourceBelow, releaseDisk } = await import('../lib/resources/shared-data/disk.js');
  const { endDiskUsers } = await import('../lib/resources/shared-data/disk-users.js');
  const { deadline, log } = context;
  const dataSet = dataSetOfResource(context.instance);
  const directory = dataSet?.directory ?? (values.directory === undefined ? undefined : trimSlash(values.directory));
  // The start has refused the parameter, and has attached nothing.
  if (directory === undefined) return;
  // Detaching is forceful while a request waits, so a pause is waited out first.
  if (hasStuckStorageRequest()) await isStorageResponsive();
  if (dataSet) await steps.saveReplacedLinks(dataSet, context);
  const others = attachedDataSets(context.instance);
  const configured = configuredSharedPaths(directory, values.links ?? standardPaths(values.database), values.shares);
  const all = steps.pathsToDetach(dataSet, others, configured);
  const detachDeadline = deadline.reserving(7000);
  const isLastUser = !others.some((set) => set.directory === directory);
  const respawns = steps.respawnsOf(context);
  if (isLastUser) {
    await endDiskUsers(directory, { ...context, deadline: detachDeadline }, respawns).catch((error: unknown) =>
      log.warning(`the users of ${directory} were not ended, which may delay its unmount: ${errorText(error)}`),
    );
  }
  const isVerifiedLater = () => isDiskResourceBelow(directory, deadline);
  await steps.detachPaths(all, detachDeadline, log, { isVerifiedLater, respawns });
  steps.requireDetached(all);
  if (isLastUser) {
    await releaseDisk(directory, all, context, respawns);
    await steps.releaseStorage(directory, values.database, dataSet, context);
  }
  dropState(runRecords.deviceVerdict);
  clearAttachedDataSet(context.instance);
}

/** The storage counts as busy if a write takes longer than this. */
const busyMs = 5000;

async function monitor(values: Values, context: ActionContext): Promise<Outcome> {
  const set = dataSetOfResource(context.instance);
  if (!set) {
    if (context.isProbe && context.node !== undefined && pacemakerRuns()) {
      const { publishPassiveState } = await import('../lib/resources/shared-data/passive-probe.js');
      await publishPassiveState(trimSlash(values.directory), context.deadline);
    }
    return { code: ReturnCode.notRunning };
  }
  if (context.isProbe) {
    const { refuseUnfinishedDataSet } = await import('../lib/resources/shared-data/start.js');
    await refuseUnfinishedDataSet(set.directory, context);
  }
  return examine(set, values, context).catch((error: unknown) =>
    stalledStorageOutcome(error, set.directory, context.deadline),
  );
}

/** Reserved for finding out why the storage does not answer, ms. */
const diagnosisMs = 3000;

async function examine(set: AttachedData, values: Values, action: ActionContext): Promise<Outcome> {
  const context = {
    ...action,
    deadline: action.deadline.reserving(Math.min(diagnosisMs, action.deadline.remaining() / 2)),
  };
  const me = actionOwnerId(context.node);
  // A child process renews the owner record while this one checks the paths. Problems with the paths are reported first.
  const renewal = renewOwnership(set.directory, me, context.deadline);
  const began = performance.now();
  const [paths, renewed] = await Promise.allSettled([checkPathsAttached(set, context.depth), renewal]);
  if (paths.status === 'rejected') throw paths.reason;
  // On a copy-on-write file system, such as that of a filer with snapshots, even renewing the record needs free space.
  if (renewed.status === 'rejected') return enospcOutcome(renewed.reason);
  const outcome = paths.value.reason ? paths.value : (unsharedPathOutcome(set, values.shares) ?? paths.value);
  if (context.depth < 10) return outcome;
  const record = await requireOwnership(set.directory, me, context.deadline);
  const standing = outcome.reason ? outcome : ((await wrongDeviceOutcome(set)) ?? outcome);
  // If the storage is busy, skip the remaining writes: they would be as slow as the first, and exceed the timeout.
  if (performance.now() - began > busyMs) return standing;
  await renewOwnerRecord(set, record, context);
  if (performance.now() - began > busyMs) return standing;
  const full = await probeWrite(set.directory, context.deadline);
  if (performance.now() - began > busyMs) return full ?? standing;
  return (await refillReserve(set, values.database, context.deadline)) ?? full ?? standing;
}
