import { errorToRefusal, refuseProblems } from '../../changes/runner/refusal';
import type { SetupContext } from '../../changes/runner/step';
import { shareddata } from '../../cluster/configuration/resources';
import { requestedDevices } from '../../cluster/fencing/request';
import { type NodeStatus, readClusterStatus } from '../../cluster/state/status';
import { addressesToRegister, extraVipParameters } from '../../features/extra-vips/resources';
import { addHeading, type Finding, mergeFindings } from '../../findings/finding';
import { awaitingFencing, nodeFinding } from '../../inspection/rules/takeover-obstacles';
import { queryCib } from '../../pacemaker/access';
import { type Cib, findResource, resourceParameters } from '../../pacemaker/cib';
import { anyTarget, fenceId } from '../../pacemaker/fencing/devices';

// While any node awaits fencing, Pacemaker starts nothing. So a run that stops services, and leaves their start to the cluster, is refused
// then. Other runs are not: one may add the missing device, or finish what an interrupted run has stopped.

/** @throws Refusal. */
export async function refuseStopBeforeFencing(context: SetupContext): Promise<void> {
  try {
    const unfenced = awaitingFencing({ situation: await readClusterStatus() });
    if (unfenced.length > 0) refuseProblems(pendingFencingProblem(blockingNodes(unfenced, context, await queryCib())));
  } catch (error) {
    throw errorToRefusal(error);
  }
}

/** Those of the nodes that await fencing because of which this run would leave services stopped. */
export function blockingNodes(unfenced: readonly NodeStatus[], context: SetupContext, cib: Cib): readonly NodeStatus[] {
  const { mode, options, journal } = context;
  // A restore has no healthy management node to stop.
  if (options.restore) return [];
  if (mode === 'join') return restartsResources(context, cib) ? unfenced : [];
  if (!options.fencing || journal.entry('data')) return [];
  return unfenced.filter(({ name }) => !getsDevice(name, context, cib));
}

/** The refusal because of these nodes, if there are any. */
export function pendingFencingProblem(unfenced: readonly NodeStatus[]): Finding | undefined {
  if (unfenced.length === 0) return undefined;
  const findings = mergeFindings(...unfenced.map((node) => nodeFinding(node.name, node)));
  return addHeading('this would stop services that the cluster cannot start now', findings);
}

/** Whether the registration adds a fencing device for this node. */
function getsDevice(node: string, { options, hasWatchdog }: SetupContext, cib: Cib): boolean {
  return requestedDevices(options, hasWatchdog).some(
    (device) => [node, anyTarget].includes(device.node) && !findResource(cib, fenceId(device.node)),
  );
}

/** Whether this run has yet to begin a change for which resources of a running management node stop. */
function restartsResources(context: SetupContext, cib: Cib): boolean {
  const { activeOn, options, newShares, newNetmasks, journal } = context;
  if (activeOn === undefined) return false;
  if (options.former) return !journal.entry('main-address');
  if (newNetmasks.length > 0) return true;
  if (newShares.length > 0 && !journal.entry('shares')) return true;
  return changesParameters(context, cib);
}

/** Whether the options change the attach mode or an extra address, for which Pacemaker restarts the resource. */
export function changesParameters(context: SetupContext, cib: Cib): boolean {
  const { attach } = context.options;
  const ofData = resourceParameters(cib, shareddata.name);
  if (attach && ofData && attach !== (ofData.attach ?? 'symlink')) return true;
  const wanted = extraVipParameters(addressesToRegister(context));
  return Object.entries(wanted).some(([id, parameters]) => {
    const registered = resourceParameters(cib, id);
    return registered && Object.entries(parameters).some(([name, value]) => registered[name] !== value);
  });
}
