import { Deadline } from '../../ocf/deadline';
import { succeeds } from '../../ocf/failure';
import { nodeAttributes, setAttribute } from '../../pacemaker/node-attributes';
import { endHold, renewHold } from '../../resources/services/xcatd/request-hold';
import type { FailoverPlan } from './plan';

const renewalMs = 1000;
/** The time for the running requests to end, and for the cluster to stop xcatd. */
const longestMs = 20_000;
/** Another node reads the demand, and then publishes its requests, once a second. */
const relayMs = 3000;

/**
 * Has xcatd hold back new requests, and returns once it does. The hold ends with the returned function, with this process, or after some
 * seconds. If the active node does not obey it, its requests just keep coming.
 */
export async function holdNewRequests({ node, isHere }: NonNullable<FailoverPlan['stops']>): Promise<() => void> {
  const limit = Deadline.in(longestMs);
  const renew = () => {
    if (limit.passed()) release();
    else if (isHere) renewHold();
    else void succeeds(setAttribute(nodeAttributes.requestHold, `${Date.now()}`, { node }));
  };
  const timer = setInterval(renew, renewalMs).unref();
  const release = () => {
    clearInterval(timer);
    if (isHere) endHold();
  };
  renew();
  if (!isHere) await limit.sleep(relayMs);
  return release;
}
