import { drbdStates } from '../host/storage/drbd';
import type { ActionContext, Outcome } from '../ocf/agent';
import { type Deadline, raceTimeout } from '../ocf/deadline';
import { Failure } from '../ocf/failure';
import { ReturnCode } from '../ocf/return-codes';

// When the passive node fails, writes on the active one wait until DRBD has noticed that, and then until the passive node is fenced. A
// monitor that failed meanwhile would cause a stop that cannot succeed either, and Pacemaker would fence the only node with current data.

/** DRBD notices a silent peer after ping-int and ping-timeout, by default 10.5 s. */
const noticeMs = 12_000;
/** The part of the monitor's timeout that is reserved for querying DRBD. */
const drbdQueryMs = 2000;

/** The outcome of a monitor; "degraded" where it fails or hangs while DRBD holds writes back. */
export async function unlessSuspended(
  monitor: Promise<Outcome>,
  { deadline }: Pick<ActionContext, 'deadline'>,
  states: typeof drbdStates = drbdStates,
): Promise<Outcome> {
  const isWell = monitor.then(
    () => true,
    (error: unknown) => error instanceof Failure && error.monitorCode !== ReturnCode.generic,
  );
  if (await raceTimeout(isWell, deadline.reserving(drbdQueryMs).remaining(), false)) return monitor;
  const name = await waitingResource(deadline, states).catch(() => undefined);
  if (name === undefined) return monitor;
  const reason = `DRBD ${name} holds writes back until the other node is fenced; if this lasts, check the fencing`;
  return { code: ReturnCode.degraded, id: 'storage-suspended', reason };
}

/** The promoted resource that is suspended, or that loses its peer while writes wait for that. */
async function waitingResource(deadline: Deadline, states: typeof drbdStates): Promise<string | undefined> {
  const patience = deadline.reserving(drbdQueryMs).within(noticeMs);
  let waiting: string[] = [];
  for (;;) {
    const promoted = (await states(deadline)).filter(({ role }) => role === 'Primary');
    const found = promoted.find(
      ({ name, suspended, peers }) =>
        suspended === 'fencing' || (waiting.includes(name) && peers.some((peer) => peer.connection !== 'Connected')),
    );
    waiting = promoted.filter(({ peers }) => peers.some(({ pending }) => pending > 0)).map(({ name }) => name);
    if (found || waiting.length === 0 || patience.passed()) return found?.name;
    await patience.sleep(1000);
  }
}
