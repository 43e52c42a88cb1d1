import { stopExpectingProbes } from '../host/network/firewall-probe';
import type { Deadline } from '../ocf/deadline';
import { deleteAttribute } from '../pacemaker/node-attributes';
import { withdrawAttribute } from '../pacemaker/private-attributes';

/** The private node attributes of the readiness test, in the order in which a test uses them. */
export const readinessAttributes = {
  /** Any node: a command wants a test now. */
  demand: 'xcatha-test-demand',
  /** A passive node: it has begun a test, and waits for probes. */
  request: 'xcatha-test-request',
  /** The active node: what the management node needs of a host. */
  needs: 'xcatha-test-needs',
  /** The active node: its needs are current, and the probes are sent. */
  answer: 'xcatha-test-answer',
  /** A passive node: the result. */
  verdict: 'xcatha-test-verdict',
} as const;

/** The public attribute, for crm_mon. Each change causes a transition, so it holds no time and no measured value. */
export const readyAttribute = 'xcatha-ready';

/** For a node that is no longer passive. Never throws. */
export async function withdrawReadiness(deadline: Deadline): Promise<void> {
  await withdrawAttribute(readinessAttributes.request, deadline);
  await withdrawAttribute(readinessAttributes.verdict, deadline);
  await deleteAttribute(readyAttribute);
  await stopExpectingProbes(deadline);
}
