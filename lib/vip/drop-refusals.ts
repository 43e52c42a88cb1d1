import { allowRefusals, suppressRefusals } from '../host/network/refusals';
import type { ActionContext } from '../ocf/agent';
import { messageOf } from '../ocf/failure';
import type { VipState } from './state';

// An address arrives before its services and leaves after them. A failure here is only logged: clients are then refused.

/** Makes clients of these addresses wait for a service that does not listen, for the parameter hold_time from now. */
export async function holdClients(states: readonly VipState[], { deadline, log }: ActionContext): Promise<void> {
  await Promise.all(
    states.map(async ({ address: { ip }, holdMs }) => {
      if (!holdMs) return;
      await suppressRefusals(ip, holdMs, deadline).catch((error: unknown) =>
        log.warning(`clients of ${ip} may be refused during the takeover: ${messageOf(error)}`),
      );
    }),
  );
}

export async function endHold(ip: string, { deadline, log }: ActionContext): Promise<void> {
  await allowRefusals(ip, deadline).catch((error: unknown) =>
    log.warning(`the nftables table for ${ip} was not removed; it blocks nothing: ${messageOf(error)}`),
  );
}
