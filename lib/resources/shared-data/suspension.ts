import { type DrbdState, drbdStates } from '../../host/storage/drbd';
import type { Outcome } from '../../ocf/agent';
import type { Deadline } from '../../ocf/deadline';
import { ReturnCode } from '../../ocf/return-codes';

// When the passive node or its disk fails, writes on the active one wait until DRBD has given up on it, and then until it is fenced. A
// monitor that failed meanwhile would cause a stop that cannot succeed either, and Pacemaker would fence the only node with current data.

/** A peer that completes no request for this long is stalled. */
const stalledSeconds = 3;

/** Returns the result of a monitor, but no failure while DRBD blocks writes. @throws what `monitor` throws. */
export async function degradeIfSuspended(
  monitor: Promise<Outcome>,
  deadline: Deadline,
  states = drbdStates,
): Promise<Outcome> {
  const code = (await monitor.catch(() => undefined))?.code;
  if (code === ReturnCode.success || code === ReturnCode.degraded) return monitor;
  const reason = await whyDrbdBlocksWrites(deadline, states).catch(() => undefined);
  return reason === undefined ? monitor : { code: ReturnCode.degraded, id: 'storage-suspended', reason };
}

/** Looks for a promoted resource that is suspended, or whose peer is stalled or lost while writes wait for it. */
export async function whyDrbdBlocksWrites(deadline: Deadline, states = drbdStates): Promise<string | undefined> {
  const patience = deadline.reserving(1000);
  let waiting: readonly DrbdState[] = [];
  for (let seconds = 0; ; seconds++) {
    const promoted = (await states(deadline)).filter(({ role }) => role === 'Primary');
    const earlier = ({ name }: DrbdState) => waiting.find((state) => state.name === name);
    const fencing = promoted.find((state) => state.suspended === 'fencing' || hasLostPeer(state, earlier(state)));
    if (fencing)
      return `DRBD ${fencing.name} blocks writes until the other node is fenced; if this lasts, check the fencing`;
    waiting = promoted.filter((state) => isStalled(state, seconds === 0 ? state : earlier(state)));
    const [stalled] = waiting;
    if (!stalled) return undefined;
    // A slow node may run out of time before it has taken all samples. Two are enough then.
    if (seconds >= stalledSeconds || (seconds > 0 && patience.passed()))
      return `DRBD ${stalled.name} blocks writes, because the other node completes none; if this lasts, run drbdadm disconnect --force ${stalled.name}`;
    await deadline.sleep(1000);
  }
}

function hasLostPeer({ peers }: DrbdState, earlier: DrbdState | undefined): boolean {
  return peers.some(({ connection }, at) => connection !== 'Connected' && (earlier?.peers[at]?.pending ?? 0) > 0);
}

/** Whether requests are pending on a peer, and there is no sign that it has completed one since the earlier state. */
function isStalled({ peers }: DrbdState, earlier: DrbdState | undefined): boolean {
  return peers.some(({ pending, sent }, at) => {
    const before = earlier?.peers[at];
    if (!before || before.pending === 0) return false;
    return pending > before.pending || (pending === before.pending && sent === before.sent);
  });
}
