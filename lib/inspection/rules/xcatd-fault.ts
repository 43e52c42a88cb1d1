import { services } from '../../cluster/configuration/resources';
import { groupFailures } from '../../cluster/state/failures';
import type { Finding } from '../../findings/finding';
import { idOfReason, type ReasonId } from '../../ocf/exit-reasons';
import { Failure } from '../../ocf/failure';
import { type Fact, valueIfKnown } from '../fact';
import type { Facts } from '../queries';

// A slow or refusing xcatd fails every request of a command, and those of the monitor too. It is one fault, and is reported once.

/** The reasons for which a request to xcatd gets no answer, or is refused. */
const requestFaults: readonly (ReasonId | undefined)[] = [
  'xcatd-busy',
  'xcatd-waits',
  'xcatd-hung',
  'xcatd-silent',
  'xcatd-denies',
  'xcatd-certificates',
  'db-locked',
  'policy-denies',
  'certificate-missing',
  'certificate-expired',
];

/** Whether a degraded monitor's reason explains why requests to xcatd fail. */
function explainsFailedRequests(reason: string): boolean {
  return requestFaults.includes(idOfReason(reason)) || reason.includes('xcatd was stopped ');
}

/** Whether a monitor has already reported why requests to xcatd fail. */
export function isXcatdFaultReported(facts: Pick<Facts, 'cluster'>): boolean {
  const cluster = valueIfKnown(facts.cluster);
  const degraded = cluster ? groupFailures(cluster).degraded : [];
  return degraded.some(({ resource, reason }) => resource === services.name && explainsFailedRequests(reason));
}

/** The errors of the requests to xcatd that have failed while the facts were gathered. */
export function failedRequests(facts: Facts): string[] {
  const others = Object.values<unknown>(facts).filter(isFailedRequest);
  return [facts.xcatd, facts.tables, ...others].flatMap((one) =>
    'why' in one && one.applies !== false ? [one.why] : [],
  );
}

function isFailedRequest(value: unknown): value is Fact<unknown> {
  const hasFailure = typeof value === 'object' && value !== null && 'failure' in value;
  return hasFailure && value.failure instanceof Failure && requestFaults.includes(value.failure.id);
}

/** Skips each check that has no result because of a failed request, if xcatd-answers reports the fault. */
export function skipUnansweredChecks<Result extends Finding>(results: readonly Result[], facts: Facts): Result[] {
  const errors = failedRequests(facts);
  const reporter = results.find(({ id, severity }) => id === 'xcatd-answers' && severity !== 'skipped');
  return results.map((result) => {
    const isUnanswered = result.severity === 'unknown' && errors.includes(result.evidence);
    if (!reporter || result === reporter || !isUnanswered) return result;
    return { ...result, severity: 'skipped', evidence: 'it needs an answer from xcatd, see xcatd-answers' };
  });
}
