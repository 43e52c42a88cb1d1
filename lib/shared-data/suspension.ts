import { type DrbdState, drbdStates } from '../host/storage/drbd';
import type { ActionContext, Outcome } from '../ocf/agent';
import { type Deadline, raceTimeout } from '../ocf/deadline';
import { exitReasons } from '../ocf/exit-reasons';
import { Failure } from '../ocf/failure';
import { ReturnCode } from '../ocf/return-codes';

// When the passive node or its disk fails, writes on the active one wait until DRBD has given up on it, and then until it is fenced. A
// monitor that failed meanwhile would cause a stop that cannot succeed either, and Pacemaker would fence the only node with current data.
//
// DRBD drops a peer that answers pings but completes no write after ko-count times timeout, by default 42 s. No monitor's timeout allows
// for that, so a monitor does not wait for it: each one is degraded for as long as the peer is stalled.

/** A peer that completes no request for this long is stalled. */
const stalledSeconds = 3;
/** The part of the monitor's timeout that is reserved for watching DRBD. */
const watchMs = (stalledSeconds + 2) * 1000;

/** The outcome of a monitor; "degraded" where it fails or hangs while DRBD holds writes back. */
export async function unlessSuspended(
  monitor: Promise<Outcome>,
  { deadline }: Pick<ActionContext, 'deadline'>,
  states: typeof drbdStates = drbdStates,
): Promise<Outcome> {
  const isWell = monitor.then(
    () => true,
    (error: unknown) => error instanceof Failure && exitReasons[error.id].onlyDegrades,
  );
  if (await raceTimeout(isWell, deadline.reserving(watchMs).remaining(), false)) return monitor;
  const reason = await whyWritesWait(deadline, states).catch(() => undefined);
  return reason === undefined ? monitor : { code: ReturnCode.degraded, id: 'storage-suspended', reason };
}

/** Looks for a promoted resource that is suspended, or whose peer is stalled or lost while writes wait for it. */
async function whyWritesWait(deadline: Deadline, states: typeof drbdStates): Promise<string | undefined> {
  const patience = deadline.reserving(1000);
  let waiting: readonly DrbdState[] = [];
  for (let seconds = 0; ; seconds++) {
    const promoted = (await states(deadline)).filter(({ role }) => role === 'Primary');
    const earlier = ({ name }: DrbdState) => waiting.find((state) => state.name === name);
    const fencing = promoted.find((state) => state.suspended === 'fencing' || hasLostPeer(state, earlier(state)));
    if (fencing)
      return `DRBD ${fencing.name} holds writes back until the other node is fenced; if this lasts, check the fencing`;
    waiting = promoted.filter((state) => isStalled(state, seconds === 0 ? state : earlier(state)));
    const [stalled] = waiting;
    if (!stalled) return undefined;
    // A slow node may not manage all of its looks in time.
    if (seconds >= stalledSeconds || (seconds > 0 && patience.passed()))
      return `DRBD ${stalled.name} holds writes back, because the other node completes none; if this lasts, run drbdadm disconnect --force ${stalled.name}`;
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
