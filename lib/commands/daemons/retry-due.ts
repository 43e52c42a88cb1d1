import { hasDiskMounts } from '../../changes/transfer/disk-copy';
import { diskChangeXpath } from '../../cluster/change/new-disk';
import { type ClusterAccess, runTool } from '../../pacemaker/access';
import { lostMonitorsXpath } from './resume-monitors';

/** Since Pacemaker 2.1.7, crmd is a time, and 0 for a controller that has left. */
const members = "/cib/status/node_state[@join='member' and @crmd!='offline' and @crmd!='0']";
/** A retry needs a failure, or a node that has left and whose fail counts went with it. */
const failuresXpath = [
  "/cib/status//nvpair[starts-with(@name, 'fail-count-')]",
  `/cib/configuration/nodes/node[not(@id = ${members}/@id)]`,
].join(' | ');

/** Whether any duty of xcatha-retry.timer may have work. It runs every ten seconds, so one query answers for all. */
export async function mayRetryTimerHaveWork(access: ClusterAccess = {}): Promise<boolean> {
  if (hasDiskMounts()) return true;
  const xpath = [diskChangeXpath, failuresXpath, lostMonitorsXpath].join(' | ');
  return (await runTool('cibadmin', ['--query', '--xpath', xpath], access, { timeoutMs: 30_000 })).code === 0;
}
