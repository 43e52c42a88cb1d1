import { retryableIds } from '../../cluster/state/group';
import { Deadline } from '../../ocf/deadline';
import { ReturnCode } from '../../ocf/return-codes';
import { queryCib, runTool, runToolOk, thisNode, waitForIdleCluster } from '../../pacemaker/access';
import { clusterState } from '../../pacemaker/crm-mon';
import { isStillReporting, type ResourceAction } from '../../pacemaker/degraded-attribute';
import { whyDrbdBlocksWrites } from '../../resources/shared-data/suspension';

// Maintenance cancels a resource's monitors and deletes their entries from its history, but keeps the last degraded result, however old.
// The scheduler takes that result for a monitor that still runs, and so never starts that monitor again. xcatha-retry.timer therefore
// clears it (test/cluster/after-maintenance.test.ts).

const toolMs = 30_000;

/** Refreshes and logs each resource on this node that has lost a monitor in this way. @throws Failure `cluster-refused`, ... */
export async function resumeMonitors(log: (line: string) => void): Promise<void> {
  if ((await monitorsWithoutEntry("@join='member'")).length === 0) return;
  const node = await thisNode();
  // A degraded monitor that does run lacks its entry too, after the election of a DC or with record-pending=false.
  const lost = (await monitorsWithoutEntry(`@uname='${node}'`)).filter((monitor) => !isStillReporting(monitor));
  if (lost.length === 0) return;

  const resources = lost.map(({ resource }) => resource);
  for (const resource of await managedOn(node, resources)) {
    if (!(await mayRefreshNow(resource, node))) return;
    log(`refreshing ${resource} on ${node}: an old degraded result keeps Pacemaker from resuming its monitor`);
    await refresh(resource, node);
  }
}

/**
 * The recurring monitors that have a degraded result on record, but no entry of their own. `nodes` is an XPath condition for node_state.
 * There are none if the cluster does not answer.
 */
async function monitorsWithoutEntry(nodes: string): Promise<Omit<ResourceAction, 'node'>[]> {
  const isDegraded = `@rc-code='${ReturnCode.degraded}' and @interval!='0'`;
  const hasEntry = '@operation_key=../lrm_rsc_op/@id';
  const xpath = `//node_state[${nodes}]//lrm_rsc_op[${isDegraded} and not(${hasEntry})]`;
  const { stdout } = await runTool('cibadmin', ['--query', '--xpath', xpath], {}, { timeoutMs: toolMs });
  const keys = stdout.matchAll(/ operation_key="([^"]+)_monitor_(\d+)"/g);
  return [...keys].map(([, resource = '', interval]) => ({ resource, interval: Number(interval) }));
}

/** Those of the resources `ids` that run on a node under the cluster's control, and that the timer may touch. */
async function managedOn(node: string, ids: readonly string[]): Promise<string[]> {
  const { mayAct, maintenanceMode, resources } = await clusterState(['--inactive', '--exclude=operations']);
  if (!mayAct || maintenanceMode) return [];
  const running = resources.filter(({ id, managed, nodes }) => ids.includes(id) && managed && nodes.includes(node));
  if (running.length === 0) return [];
  const permitted = retryableIds(await queryCib());
  return running.map(({ id }) => id).filter((id) => permitted.includes(id));
}

async function mayRefreshNow(resource: string, node: string): Promise<boolean> {
  // Unlike a recurring monitor, a probe can fail while DRBD blocks writes, and the stop would then get this node fenced.
  if (await whyDrbdBlocksWrites(Deadline.in(toolMs))) return false;
  // A refresh would cancel a monitor whose first result the cluster is waiting for, which then counts as timed out.
  if (!(await waitForIdleCluster(1000))) return false;
  // Maintenance or a move may have begun during these waits.
  return (await managedOn(node, [resource])).length > 0;
}

/**
 * Nothing gentler works on Pacemaker 3. The controller restores a result that is deleted from the CIB, and one that is older than
 * failure-timeout is not among the failures that a cleanup clears. Without --force, the whole group would be refreshed.
 */
async function refresh(resource: string, node: string): Promise<void> {
  const args = ['--refresh', '--force', '--resource', resource, '--node', node];
  await runToolOk('crm_resource', args, {}, { timeoutMs: toolMs });
}
