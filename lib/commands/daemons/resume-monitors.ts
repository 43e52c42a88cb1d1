import { retryableIds } from '../../cluster/state/group';
import { ReturnCode } from '../../ocf/return-codes';
import { queryCib, runTool, runToolOk, thisNode } from '../../pacemaker/access';
import { clusterState } from '../../pacemaker/crm-mon';

// Maintenance cancels a resource's monitors and deletes their entries from its history, but keeps the last degraded result, however old.
// The scheduler takes that result for a monitor that still runs, and so never starts that monitor again. xcatha-retry.timer therefore
// deletes it (test/cluster/after-maintenance.test.ts).

const toolMs = 30_000;

/**
 * Selects a degraded result of a recurring monitor that has no entry of its own. A running monitor can look the same, after the election of
 * a DC or with record-pending=false. It is then merely scheduled anew.
 */
const leftoverResult = `lrm_rsc_op[@rc-code='${ReturnCode.degraded}'][@interval!='0'][not(@operation_key=../lrm_rsc_op/@id)]`;

/** Deletes and logs the results that keep monitors on this node from resuming. @throws Failure `cluster-refused`, ... */
export async function resumeMonitors(log: (line: string) => void): Promise<void> {
  if (!(await isInCib(`//node_state[@join='member']//${leftoverResult}`))) return;
  const node = await thisNode();
  const history = `//node_state[@uname='${node}']`;
  if (!(await isInCib(`${history}//${leftoverResult}`))) return;

  for (const resource of await managedResources(node)) {
    const result = `${history}//lrm_resource[@id='${resource}']/${leftoverResult}`;
    if (!(await isInCib(result))) continue;
    log(`clearing a degraded result of ${resource} on ${node}, so that Pacemaker schedules its monitor again`);
    // A cleanup would also clear the fail counts.
    await runToolOk('cibadmin', ['--delete', '--xpath', result], {}, { timeoutMs: toolMs });
  }
}

/** False too if the cluster does not answer. */
async function isInCib(xpath: string): Promise<boolean> {
  const { code } = await runTool('cibadmin', ['--query', '--xpath', xpath], {}, { timeoutMs: toolMs });
  return code === 0;
}

/** The resources that run on a node under the cluster's control, and that the timer may touch. */
async function managedResources(node: string): Promise<string[]> {
  const { mayAct, maintenanceMode, resources } = await clusterState(['--inactive', '--exclude=operations']);
  if (!mayAct || maintenanceMode) return [];
  const running = resources.filter(({ managed, nodes }) => managed && nodes.includes(node)).map(({ id }) => id);
  return running.length === 0 ? [] : retryableIds(await queryCib()).filter((id) => running.includes(id));
}
