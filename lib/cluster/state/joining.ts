import { uptimeSeconds } from '../../host/clock';
import { isActive, unitsWithJobs } from '../../host/programs/units';
import { Deadline, waitUntil } from '../../ocf/deadline';
import { thisNode } from '../../pacemaker/access';
import { clusterState } from '../../pacemaker/crm-mon';

/** Long enough for a lone node to elect itself DC after `dc-deadtime`. */
const joinSeconds = 60;

/**
 * Waits if Pacemaker has just been started here. Until the node has joined, its CIB is empty or old, and shows the other nodes as unclean.
 * Returns after a minute in any case: the caller reports what it then finds.
 */
export async function awaitJoin(say: (text: string) => void): Promise<void> {
  const deadline = Deadline.in(joinSeconds * 1000);
  const changed = await unitsWithJobs(['pacemaker'], uptimeSeconds() - joinSeconds, deadline);
  if (changed.length === 0 || !(await isActive('pacemaker', deadline)) || (await hasJoined(deadline))) return;
  say('Pacemaker has just started: waiting until this node has joined the cluster');
  await waitUntil(() => hasJoined(deadline), deadline, 1000);
}

async function hasJoined(deadline: Deadline): Promise<boolean> {
  try {
    const { nodes, release: releaseOfDc } = await clusterState([], { deadline });
    const node = await thisNode({ deadline });
    return releaseOfDc !== undefined && nodes.some(({ name, online }) => name === node && online);
  } catch {
    return false;
  }
}
