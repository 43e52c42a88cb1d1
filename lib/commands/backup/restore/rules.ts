import { diskId, groupId } from '../../../cluster/configuration/model';
import { shareddata } from '../../../cluster/configuration/resources';
import { disabledResourceIds, hasDiskResource, registeredParameters } from '../../../cluster/state/group';
import { isStarted } from '../../../cluster/state/status';
import { filesystemIdChains } from '../../../cluster/state/storage';
import { readDrbdRecord } from '../../../features/drbd/record';
import { type Finding, listText, problem } from '../../../findings/finding';
import { crmMonCommand, type Remedy, remedy } from '../../../findings/remedy';
import { shellWord } from '../../../host/programs/shell-word';
import type { Cluster } from '../../../inspection/facts/cluster';
import { manageRemedy } from '../../../inspection/placement/unmanaged';
import { incompleteStopFinding } from '../../../inspection/rules/incomplete-stop';
import type { SetupOptions } from '../../../options';
import { moveAsideCommand, type OldData } from './old-data';

// Whether a restore may begin: this node sees the storage, the management node has stopped, and no old data is in the way.

const destroyedStorageGuide = '"Destroyed storage" in docs/guide/backup.md';

export interface RestoreTarget {
  readonly options: Pick<SetupOptions, 'directory' | 'drbd' | 'after'>;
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

/** What has to be done before a restore on this node. None of it changes the plan. */
export function restoreObstacle(target: RestoreTarget): Finding | undefined {
  const { cluster, oldData } = target;
  const { identity } = oldData;
  if (!identity) return groupRunningProblem(cluster) ?? unmanagedProblem(cluster);
  return unfinishedStopProblem(cluster) ?? oldDataProblem(target, { ...oldData, identity });
}

/** For a run that has shown no plan, which may yet refuse the restore: nobody should learn that during the outage. */
export function withPlanFirst(obstacle: Finding): Finding {
  return { ...obstacle, remedy: ['read the plan with --dry-run first', obstacle.remedy ?? []] };
}

function oldDataProblem(
  { options: { directory }, cluster, set, unfinishedOn }: RestoreTarget,
  oldData: Required<OldData>,
): Finding {
  const { cib } = cluster;
  const isRegistered = registeredParameters(cib) !== undefined;
  const mayStart = isRegistered && !disabledResourceIds(cib).includes(groupId);
  const staying = oldData.kept.length > 0 ? `, which leaves ${listText(oldData.kept)} in place` : '';
  const moving = remedy`move the old data aside${staying}: ${moveAsideCommand(directory, oldData, isRegistered)}`;
  const steps = [
    mayStart ? remedy`stop the management node: ${{ stop: groupId }}` : [],
    manageAdvice(cluster),
    mayStart ? remedy`wait until this shows all of ${groupId} as stopped: ${crmMonCommand}` : [],
    isRegistered ? moving : remedy`if no other host uses it, ${moving}`,
    'then run the restore',
  ];
  if (unfinishedOn !== undefined)
    return problem(
      `a set-up or restore on ${unfinishedOn} has not finished writing to ${directory}`,
      remedy`finish it or roll it back there; only if that host is lost, ${steps}`,
    );
  const held = set === undefined ? "xCAT's data" : `data set ${set}`;
  return problem(
    `${directory} holds ${held}, and a restore never overwrites data`,
    remedy`to go back to the backup, ${steps}`,
  );
}

/** Refuses a restore while the management node runs. */
export function groupRunningProblem(cluster: Cluster): Finding | undefined {
  const data = cluster.situation.resources.find(({ id }) => id === shareddata.name);
  if (!data || !isStarted(data) || disabledResourceIds(cluster.cib).includes(groupId)) return undefined;
  return problem(`the management node runs on ${data.nodes.join(', ')} with its data`, [
    remedy`if that data is lost, stop it first: ${{ stop: groupId }}`,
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
export function unmountedProblem({
  options,
  cluster,
  source,
  ownFileSystem,
  hadDrbd,
}: RestoreTarget): Finding | undefined {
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
  if (node !== undefined) {
    const copy = {
      command: `rsync -aR --no-implied-dirs --ignore-existing ${shellWord(source)} ${shellWord(`${node}:/`)}`,
    };
    const advice = remedy`${resource} has mounted the storage on ${node}: run this there; if ${node} lacks this backup, first copy it: ${copy}`;
    return problem(evidence, advice);
  }
  const starts = [...(hasDiskResource(cib) ? [diskId] : []), resource].map((id) => ({ start: id }));
  const destroyed = readDrbdRecord(cib) ? 'the file system or both DRBD disks are' : 'the file system is';
  return problem(
    `${evidence}, and ${resource} does not run`,
    remedy`have the cluster mount it: ${starts} ${{ cleanup: resource }}; then restore on the node where it starts; only if ${destroyed} beyond repair, see ${destroyedStorageGuide}`,
  );
}
