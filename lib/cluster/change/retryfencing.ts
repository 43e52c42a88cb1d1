import { uptimeSeconds } from '../../host/clock';
import { isIdleDc, runToolOk, thisNode } from '../../host/cluster/access';
import { withFields } from '../../host/files/json';
import { recall, remember } from '../../host/runstate';
import { parseSituation } from '../state/situation';

// Pacemaker tries ten times in a row to fence a node that it has lost: some 12 s with a device that refuses at once. Then it gives up, and
// with that node all that ran there, until anything else changes in the cluster or its recheck interval ends, 15 minutes as a rule. The
// switch before a power strip takes longer to restart.

/** A new value of this attribute of a node is such a change. Its value is the time of the last retry; it is gone after a reboot of the node. */
const attribute = 'xcatha-fencing-tried-again';
const memory = 'fencing-retry';

/** Between two tries, in seconds. */
const firstPause = 10;
const longestPause = 50;

/** How often this node has triggered a retry, and when last, in seconds since the boot. */
interface Tried {
  readonly times: number;
  readonly at: number;
}

/** Makes the cluster retry fencing that it has given up. `xml`: crm_mon's output. @throws Failure `cluster-refused`, ... */
export async function retryFencing(xml: string, say: (text: string) => void): Promise<void> {
  const lost = await unfencedNodes(xml);
  const now = uptimeSeconds();
  const times = triesBefore(withFields<Tried>(recall(memory), { times: 'number', at: 'number' }), now);
  if (lost.length === 0 || times === undefined) return;
  const me = await thisNode();
  // Only the DC reports idle, and it does not while it fences.
  if (!(await isIdleDc(me))) return;
  remember(memory, { times: times + 1, at: now } satisfies Tried);
  for (const node of lost) {
    const byHand = `if it is certainly off, run stonith_admin --confirm ${node}`;
    say(`${node} is lost and could not be fenced: the cluster retries; ${byHand}`);
  }
  const value = new Date().toISOString();
  await runToolOk('attrd_updater', ['--name', attribute, '--update', value, '--delay', '0'], {}, { timeoutMs: 15_000 });
}

/** The nodes that are lost and not yet fenced. @throws Failure `unreadable-xml`. */
export async function unfencedNodes(xml: string): Promise<string[]> {
  const { mayAct, maintenanceMode, nodes } = await parseSituation(xml);
  if (!mayAct || maintenanceMode) return [];
  return nodes.filter(({ online, unclean }) => unclean && !online).map(({ name }) => name);
}

/** The number of retries so far, with growing pauses between them; undefined: it is too early for the next one. */
export function triesBefore(tried: Tried | undefined, now: number): number | undefined {
  // That was an earlier incident.
  if (tried === undefined || now - tried.at > 3 * longestPause) return 0;
  return now - tried.at < Math.min(firstPause * 1.5 ** (tried.times - 1), longestPause) ? undefined : tried.times;
}
