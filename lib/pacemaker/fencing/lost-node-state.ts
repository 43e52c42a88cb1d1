import { run } from '../../host/programs/run';
import type { Deadline } from '../../ocf/deadline';
import { queryCib } from '../access';
import { childrenOf, nodeStates } from '../cib';
import { readFencing } from './topology';

// If the CIB manager restarts just as another node dies, that node's state is lost, and recreated as "expected down". The scheduler takes it
// for cleanly offline, and ignores `terminate` too. Only a request to the fencer has it fenced.

/**
 * Has an absent node fenced through its fencing levels, unless the CIB still has its resource history: then it has shut down
 * cleanly, or the scheduler is about to fence it. Returns the fencer's answer, or undefined if it was not asked. A request
 * that has `failed` for lack of time may still succeed. Never throws.
 */
export async function fenceIfStateIsLost(
  node: string,
  deadline: Deadline,
  announce: () => void,
): Promise<'fenced' | 'failed' | undefined> {
  const cib = await queryCib({ deadline }).catch(() => undefined);
  if (!cib || nodeStates(cib, node).some((state) => childrenOf(state, 'lrm').length > 0)) return undefined;
  const { reboots, timeoutMs } = readFencing(cib);
  announce();
  const args = [reboots ? '--reboot' : '--fence', node, '--timeout', String(Math.ceil(timeoutMs / 1000))];
  const limits = { deadline, timeoutMs: deadline.remaining() };
  const { code } = await run('stonith_admin', [...args, '--tag', 'xcat-shareddata'], limits);
  return code === 0 ? 'fenced' : 'failed';
}
