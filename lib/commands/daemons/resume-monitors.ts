import { addOrderCopies, orderCopyPrefix, removeOrderCopies } from '../../cluster/change/order-copies';
import { groupResources, services } from '../../cluster/configuration/resources';
import { retryableIds } from '../../cluster/state/group';
import { lockHolder } from '../../host/lock';
import { locks } from '../../host/run-state';
import { Deadline } from '../../ocf/deadline';
import { ReturnCode } from '../../ocf/return-codes';
import { queryCib, runTool, runToolOk, thisNodeIfUp, waitForIdleCluster } from '../../pacemaker/access';
import { clusterState } from '../../pacemaker/crm-mon';
import { isStillReporting, type ResourceAction } from '../../pacemaker/degraded-attribute';
import { whyDrbdBlocksWrites } from '../../resources/shared-data/suspension';

// Maintenance cancels a resource's monitors and deletes their entries from its history, but keeps the last degraded result, however old.
// The scheduler takes that result for a monitor that still runs, and so never starts that monitor again. xcatha-retry.timer therefore
// clears it (test/cluster/after-maintenance.test.ts).

const toolMs = 30_000;
const orderCopies = `//rsc_order[starts-with(@id, '${orderCopyPrefix}')]`;

/** Matches unless there is nothing to do. */
export const lostMonitorsXpath = `${resultsWithoutEntry("@join='member'")} | ${orderCopies}`;

/** Refreshes and logs each resource on this node that has lost a monitor in this way. @throws Failure `cluster-refused`, ... */
export async function resumeMonitors(log: (line: string) => void): Promise<void> {
  const found = await query(lostMonitorsXpath);
  if (found === '') return;
  const node = await thisNodeIfUp();
  if (node === undefined) return;
  if (found.includes(orderCopyPrefix)) await removeUnneededCopies(node, log);

  // A degraded monitor that does run lacks its entry too, after the election of a DC or with record-pending=false.
  const lost = (await monitorsWithoutEntry(node)).filter((monitor) => !isStillReporting(monitor));
  if (lost.length === 0) return;

  const resources = lost.map(({ resource }) => resource);
  for (const resource of await managedOn(node, resources)) {
    if (!(await mayRefreshNow(resource, node))) return;
    log(`refreshing ${resource} on ${node}: an old degraded result keeps Pacemaker from resuming its monitor`);
    if (groupResources.some(({ name }) => name === resource)) await addOrderCopies(await queryCib());
    await refresh(resource, node);
  }
}

/** The elements of the CIB that match an XPath, as text. There are none if the cluster does not answer. */
async function query(xpath: string): Promise<string> {
  const { code, stdout } = await runTool('cibadmin', ['--query', '--xpath', xpath], {}, { timeoutMs: toolMs });
  return code === 0 ? stdout : '';
}

/** The XPath of the degraded results whose recurring monitor has no entry of its own. `nodes` is a condition for node_state. */
function resultsWithoutEntry(nodes: string): string {
  const isDegraded = `@rc-code='${ReturnCode.degraded}' and @interval!='0'`;
  const hasEntry = '@operation_key=../lrm_rsc_op/@id';
  return `//node_state[${nodes}]//lrm_rsc_op[${isDegraded} and not(${hasEntry})]`;
}

async function monitorsWithoutEntry(node: string): Promise<Omit<ResourceAction, 'node'>[]> {
  const results = await query(resultsWithoutEntry(`@uname='${node}'`));
  const keys = results.matchAll(/ operation_key="([^"]+)_monitor_(\d+)"/g);
  return [...keys].map(([, resource = '', interval]) => ({ resource, interval: Number(interval) }));
}

/** Only the active node removes the copies that an earlier run has added: another might do so just before the refresh. */
async function removeUnneededCopies(node: string, log: (line: string) => void): Promise<void> {
  // The set-up adds them too, before it changes a parameter.
  if (lockHolder(locks.setup) !== undefined) return;
  if ((await managedOn(node, [services.name])).length === 0) return;
  // The copies are needed until the probe has answered.
  if (!(await waitForIdleCluster(1000))) return;
  log(`removing the constraints ${orderCopyPrefix}*, which have kept other resources running during a refresh`);
  await removeOrderCopies(await queryCib());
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
  // While DRBD blocks writes, a probe would only wait for the storage, and hold up the cluster meanwhile.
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
