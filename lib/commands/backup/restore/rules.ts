import { diskId, groupId } from '../../../cluster/configuration/model';
import { shareddata } from '../../../cluster/configuration/resources';
import { deviceToGuard } from '../../../cluster/state/disk';
import { disabledResourceIds, hasDiskResource, registeredParameters } from '../../../cluster/state/group';
import { isStarted } from '../../../cluster/state/status';
import { filesystemIdChains } from '../../../cluster/state/storage';
import { readDrbdRecord } from '../../../features/drbd/record';
import { type Finding, problem } from '../../../findings/finding';
import { type Command, crmMonCommand, type Remedy, remedy } from '../../../findings/remedy';
import { shellWord } from '../../../host/programs/shell-word';
import type { Cluster } from '../../../inspection/facts/cluster';
import { manageRemedy } from '../../../inspection/placement/unmanaged';
import { incompleteStopFinding } from '../../../inspection/rules/incomplete-stop';
import type { SetupOptions } from '../../../options';
import type { OldData } from './old-data';

// Whether a restore may begin: this node sees the storage, and either no old data is in the way or --replace is given.

const destroyedStorageGuide = '"Destroyed storage" in docs/guide/restoring.md';

export interface RestoreTarget {
  readonly options: Pick<SetupOptions, 'directory' | 'drbd' | 'after' | 'replace'>;
  readonly cluster: Cluster;
  /** The path of the backup or dump. */
  readonly source: string;
  /** The pair that was backed up was set up with --drbd. */
  readonly hadDrbd: boolean;
  /** Set if the shared directory is on a file system of this node's own. */
  readonly ownFileSystem: string | undefined;
  /** The data set on the storage, if its manifest can be read. */
  readonly set: string | undefined;
  /** Another node whose set-up or restore has begun to write there, and has not finished. */
  readonly unfinishedOn: string | undefined;
  readonly oldData: OldData;
}

/** Why a restore may not begin on this node. None of it changes the plan. */
export function restoreObstacle(target: RestoreTarget): Finding | undefined {
  const { cluster, oldData, options, unfinishedOn } = target;
  const isPeerThere = cluster.situation.nodes.some(({ name, online }) => name === unfinishedOn && online);
  if (unfinishedOn !== undefined && (isPeerThere || !options.replace))
    return problem(
      `a set-up or restore on ${unfinishedOn} has not finished writing to ${options.directory}`,
      'finish it or roll it back there; only if that host is lost, add --replace',
    );
  if (options.replace) return unmanagedProblem(cluster);
  if (oldData.inTheWay.length > 0) return oldDataProblem(target);
  return groupRunningProblem(cluster) ?? unmanagedProblem(cluster);
}

export function replaceCommand(source: string): Command {
  return { command: `xcatha-setup restore ${shellWord(source)} --replace` };
}

function oldDataProblem({ options: { directory }, cluster, set, source }: RestoreTarget): Finding {
  const held = set === undefined ? "xCAT's data" : `data set ${set}`;
  const evidence = `${directory} holds ${held}, and a restore never overwrites data`;
  if (!registeredParameters(cluster.cib))
    return problem(evidence, 'if no other host uses it, add --replace, which sets it aside');
  return problem(
    evidence,
    remedy`for a mistake in the tables, add --tables; to stop the management node, set its data aside and restore everything: ${replaceCommand(source)}`,
  );
}

/** Refuses a restore while the management node runs. */
export function groupRunningProblem(cluster: Cluster): Finding | undefined {
  const data = cluster.situation.resources.find(({ id }) => id === shareddata.name);
  if (!data || !isStarted(data) || disabledResourceIds(cluster.cib).includes(groupId)) return undefined;
  return problem(`the management node runs on ${data.nodes.join(', ')} with its data`, [
    'if that data is lost, add --replace',
    manageAdvice(cluster),
  ]);
}

/** Says why the data is still attached although the administrator has stopped the group. */
export function unfinishedStopProblem(cluster: Cluster): Finding | undefined {
  if (!disabledResourceIds(cluster.cib).includes(groupId)) return undefined;
  const incompleteStop = incompleteStopFinding(cluster);
  if (incompleteStop) return incompleteStop;
  const nodes = cluster.situation.resources.find(({ id }) => id === shareddata.name)?.nodes ?? [];
  if (nodes.length === 0) return undefined;
  const stopping = problem(
    `${groupId} has not stopped yet, and ${nodes.join(', ')} may still have the data attached`,
    remedy`restore again when this shows the whole group as stopped: ${crmMonCommand}`,
  );
  return unmanagedProblem(cluster) ?? stopping;
}

function unmanagedProblem(cluster: Cluster): Finding | undefined {
  if (cluster.situation.resources.every(({ managed }) => managed)) return undefined;
  return problem(`Pacemaker does not manage ${groupId}, so it cannot stop or start it`, manageAdvice(cluster));
}

/** Empty if the cluster manages the group. */
function manageAdvice(cluster: Cluster): Remedy {
  const unmanaged = cluster.situation.resources.filter(({ managed }) => !managed);
  return unmanaged.length > 0
    ? manageRemedy(cluster, unmanaged, `to let the cluster stop and start ${groupId} for the restore`)
    : [];
}

/** Refuses a restore into a directory on this node's own disk. Storage that is not mounted may well be healthy. */
export function unmountedProblem({ options, cluster, ownFileSystem, hadDrbd }: RestoreTarget): Finding | undefined {
  const { directory, drbd, after } = options;
  const { cib, situation } = cluster;
  const isRegistered = registeredParameters(cib) !== undefined;
  // With --drbd or --after, the set-up mounts the storage first.
  if (ownFileSystem === undefined || (!isRegistered && (drbd ?? after) !== undefined)) return undefined;
  const evidence = `${directory} is on ${ownFileSystem}`;
  const [resource] = isRegistered ? filesystemIdChains(cib, directory).flat() : [];
  if (resource === undefined) {
    const otherwise = hadDrbd && !isRegistered ? ', or name a blank disk with --drbd, since the pair used DRBD' : '';
    return problem(evidence, `mount the storage there${otherwise}`);
  }
  const [node] = situation.allResources
    .filter((status) => status.id === resource && isStarted(status))
    .flatMap((status) => status.nodes);
  if (node !== undefined) return problem(evidence, `${resource} has mounted the storage on ${node}: run this there`);
  const starts = [...(hasDiskResource(cib) ? [diskId] : []), resource].map((id) => ({ start: id }));
  const destroyed = readDrbdRecord(cib) ? 'the file system or both DRBD disks are' : 'the file system is';
  const otherwise = deviceToGuard(cib)
    ? 'if the disk is lost, add --device with a new one'
    : `only if ${destroyed} beyond repair, see ${destroyedStorageGuide}`;
  return problem(
    `${evidence}, and ${resource} does not run`,
    remedy`have the cluster mount it: ${starts} ${{ cleanup: resource }}; then restore on the node where it starts; ${otherwise}`,
  );
}
