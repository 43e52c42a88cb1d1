import { diskId, groupId } from '../../../cluster/configuration/model';
import { shareddata } from '../../../cluster/configuration/resources';
import { hasDiskResource } from '../../../cluster/state/disk';
import { disabledResourceIds, registeredParameters } from '../../../cluster/state/group';
import { isStarted } from '../../../cluster/state/status';
import { filesystemIdChains } from '../../../cluster/state/storage';
import { readDrbdRecord } from '../../../features/drbd/record';
import { type Finding, problem } from '../../../findings/finding';
import { crmMonCommand, remedy } from '../../../findings/remedy';
import type { Cluster } from '../../../inspection/facts/cluster';
import type { StorageFacts } from '../../../inspection/facts/shared-directory';
import { incompleteStopFinding } from '../../../inspection/rules/incomplete-stop';
import { manageRemedy } from '../../../inspection/rules/unmanaged';
import type { SetupOptions } from '../../../options';

// Whether a restore may begin: the data is really gone, and this node sees the storage that is to replace it.

export interface RestoreTarget {
  readonly options: Pick<SetupOptions, 'directory' | 'drbd' | 'after'>;
  readonly cluster: Cluster;
  readonly storage: Pick<StorageFacts, 'manifest' | 'ownFileSystem'>;
  /** Directories of DNS, DHCP and consoles on the storage. */
  readonly leftovers: readonly string[];
  /** The pair that was backed up was set up with --drbd. */
  readonly hadDrbd: boolean;
}

export function restoreProblem(target: RestoreTarget): Finding | undefined {
  const { options, cluster, storage, leftovers } = target;
  if (storage.manifest) {
    // The advice below must not be followed while a member may have the data attached.
    const unfinishedStop = unfinishedStopProblem(cluster);
    if (unfinishedStop) return unfinishedStop;
    const mayStart = registeredParameters(cluster.cib) && !disabledResourceIds(cluster.cib).includes(groupId);
    const emptying = 'move everything out of that directory, .xcatha too';
    return problem(
      `${options.directory} holds data set ${storage.manifest.set}, and a restore never overwrites data`,
      mayStart
        ? remedy`to go back to the backup, stop the management node: ${{ stop: groupId }}; when all of it has stopped, ${emptying}`
        : `to go back to the backup, ${emptying}`,
    );
  }
  const inTheWay = problem(
    `${leftovers.join(', ')}: already exists, and a restore never overwrites data`,
    'move it away',
  );
  return (
    groupRunningProblem(cluster) ??
    unmountedProblem(target) ??
    (leftovers.length > 0 ? inTheWay : undefined) ??
    unmanagedProblem(cluster)
  );
}

/** Refuses a restore while the management node runs. This asks the cluster, since the storage may be mounted on the other node only. */
export function groupRunningProblem({ cib, situation }: Cluster): Finding | undefined {
  const data = situation.resources.find(({ id }) => id === shareddata.name);
  if (!data || !isStarted(data) || disabledResourceIds(cib).includes(groupId)) return undefined;
  return problem(
    `the management node runs on ${data.nodes.join(', ')} with its data`,
    remedy`if that data is lost, stop it first: ${{ stop: groupId }}`,
  );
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
  const unmanaged = cluster.situation.resources.filter(({ managed }) => !managed);
  if (unmanaged.length === 0) return undefined;
  return problem(`Pacemaker does not manage ${groupId}, so it cannot stop it`, manageRemedy(cluster, unmanaged));
}

/** Refuses a restore into a directory on this node's own disk. */
function unmountedProblem({ options, cluster, storage, hadDrbd }: RestoreTarget): Finding | undefined {
  const { directory, drbd, after } = options;
  const { cib, situation } = cluster;
  const isRegistered = registeredParameters(cib) !== undefined;
  // With --drbd or --after, the set-up mounts the storage first.
  if (storage.ownFileSystem === undefined || (!isRegistered && (drbd ?? after) !== undefined)) return undefined;
  const evidence = `${directory} is on ${storage.ownFileSystem}`;
  const [resource] = isRegistered ? filesystemIdChains(cib, directory).flat() : [];
  if (resource === undefined) {
    const otherwise = hadDrbd && !isRegistered ? ', or name a blank disk with --drbd, since the pair used DRBD' : '';
    return problem(evidence, `mount the new storage there${otherwise}`);
  }
  const [node] = situation.allResources
    .filter((status) => status.id === resource && isStarted(status))
    .flatMap((status) => status.nodes);
  if (node !== undefined) return problem(evidence, `${resource} has mounted the storage on ${node}: run this there`);
  if (hasDiskResource(cib)) {
    // A stop of xcat-disk would fail while mkfs has the device.
    const steps = remedy`run ${{ stop: diskId }} ${{ command: 'crm_resource --wait' }}; give ${diskId} and ${resource} a device with an empty file system; run ${{ start: diskId }} ${{ cleanup: resource }}, and restore on the node where it starts`;
    return problem(`${evidence}, and ${resource} does not run`, steps);
  }
  const advice = readDrbdRecord(cib)
    ? remedy`if both DRBD disks are lost, run on both nodes: ${{ command: 'xcatha-setup remove --without-storage' }}; then restore with --drbd and a blank disk; if a disk is up to date, keep DRBD: run ${{ start: resource }} ${{ cleanup: resource }}, and restore on the node where it starts`
    : remedy`give it a device with an empty file system, run ${{ cleanup: resource }}, and restore on the node where it starts`;
  return problem(`${evidence}, and ${resource} does not run`, advice);
}
