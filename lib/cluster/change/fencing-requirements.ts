import { remedyText } from '../../findings/remedy';
import { readLocalFile } from '../../host/files/local-file';
import { Failure } from '../../ocf/failure';
import { type Cib, clusterNodes, fencingState } from '../../pacemaker/cib';
import { corosyncConf } from '../../pacemaker/corosync';
import { fenceId } from '../../pacemaker/fencing/devices';
import { deviceOf, type Fencing, readFencing } from '../../pacemaker/fencing/topology';
import { plannedFencing } from '../configuration/arbiter';
import type { FenceRequest } from '../configuration/fencing';
import { fencingGap } from '../fencing/gaps';
import { inspectDevice, inspectDevices } from '../fencing/traits';
import { bannedNodes, registeredParameters } from '../state/group';

/** The part of a registration that concerns fencing. */
export interface FencingRequest {
  readonly fences?: readonly FenceRequest[] | undefined;
  readonly noFencing?: boolean | undefined;
  /** The nodes that can run the group. Default: all that an earlier --nodes has not excluded. */
  readonly nodes?: readonly string[] | undefined;
  /** Nodes that are about to be removed from the cluster. */
  readonly unlisted?: readonly string[] | undefined;
}

/**
 * Returns the cluster's fencing and the requested devices, with the traits from their agents' meta-data. Verifies that each node can be
 * fenced. @throws Failure `fence-unknown`, `no-fencing`.
 */
export async function examineFencing(cib: Cib, request: FencingRequest) {
  const existing = readFencing(cib, await inspectDevices(cib));
  const inspected = (request.fences ?? []).map((fence) =>
    deviceOf(existing, fenceId(fence.node)) ? fence : withTraits(fence),
  );
  const fences = await Promise.all(inspected);
  if (!request.noFencing) {
    const exempt = [...(request.unlisted ?? []), ...bannedNodes(cib)];
    const nodes = request.nodes ?? clusterNodes(cib).filter((node) => !exempt.includes(node));
    requireFencing(cib, plannedFencing(existing, fences), nodes, readLocalFile(corosyncConf) ?? '');
  }
  return { existing, fences };
}

/**
 * Adds the agent's traits, and rejects a device that cannot work. Pacemaker would accept it, and fail only when it has to fence. @throws
 * Failure `fence-unknown`.
 */
async function withTraits(fence: FenceRequest): Promise<FenceRequest> {
  const { node, agent, params } = fence;
  const traits = await inspectDevice(fence);
  if (traits === undefined) {
    const advice = 'install it (fence-agents), or correct its name (see stonith_admin --list-installed)';
    throw new Failure('fence-unknown', `--fence ${node}=${agent}: this node has no fence agent ${agent}: ${advice}`);
  }
  if (agent === 'fence_sbd' && traits.msgwaitMs === undefined) {
    const advice = 'check the disk with sbd -d DISK dump';
    throw new Failure('fence-unknown', `cannot read the msgwait of the SBD disk ${params.devices ?? ''}: ${advice}`);
  }
  return { ...fence, traits };
}

/** Requires that every node can be fenced, because otherwise two nodes could write to the shared storage. @throws Failure `no-fencing`. */
export function requireFencing(cib: Cib, planned: Fencing, nodes: readonly string[], corosync: string): void {
  const { enabled, offBy } = fencingState(cib);
  if (!enabled) throw withoutFencing(`fencing is turned off in the cluster (${offBy}=false)`, 'turn it on');
  if (!planned.devices.some(({ isEnabled, kind }) => isEnabled && kind !== 'arbiter')) {
    const advice = `give one for each node with --fence, or configure them (${remedyText({ createDevice: 'any' })})`;
    throw withoutFencing('the cluster has no fencing device that is enabled', advice);
  }
  // Storage fencing keeps the data safe, so a pair that runs with it can still be maintained.
  const isRegistered = registeredParameters(cib) !== undefined;
  const gap = nodes
    .flatMap((node) => fencingGap(planned, node, corosync) ?? [])
    .find(({ isStorageOnly }) => !(isStorageOnly && isRegistered));
  if (gap) throw new Failure('no-fencing', `${gap.evidence}: ${remedyText(gap.remedy)}`);
}

function withoutFencing(seen: string, advice: string): Failure {
  return new Failure(
    'no-fencing',
    `${seen}, and without fencing a node that is cut off may still write to the shared data: ${advice}, or accept the risk with --no-fencing, which sets stonith-enabled=false`,
  );
}
