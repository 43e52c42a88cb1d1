import { services } from '../../cluster/configuration/resources';
import { groupFailures } from '../../cluster/state/failures';
import { areMonitorsPaused } from '../../cluster/state/maintenance';
import type { Finding } from '../../findings/finding';
import type { ReasonId } from '../../ocf/exit-reasons';
import { Failure, type Problem } from '../../ocf/failure';
import { type Fact, valueIfKnown } from '../fact';
import type { Facts } from '../queries';

// A slow or refusing xcatd fails every request of a command, and those of the monitor too. It is one fault, and is reported once.

type FaultKind = 'slow' | 'refusing' | 'down';

/** The reasons for which a request to xcatd fails. A monitor often has a more exact one than the request itself. */
const faultKinds: Partial<Record<ReasonId, FaultKind>> = {
  'xcatd-busy': 'slow',
  'xcatd-waits': 'slow',
  'xcatd-hung': 'slow',
  'db-locked': 'slow',
  'xcatd-silent': 'refusing',
  'xcatd-denies': 'refusing',
  'xcatd-certificates': 'refusing',
  'policy-denies': 'refusing',
  'site-invalid': 'refusing',
  'certificate-missing': 'refusing',
  'certificate-expired': 'refusing',
};

function kindOfProblem({ id, details }: Problem): FaultKind | undefined {
  return id === 'service-stopped' && details?.subject === 'xcatd' ? 'down' : faultKinds[id];
}

/** Whether a monitor has already reported why a request failed. Its report may be a minute old, so one of another kind does not count. */
export function isXcatdFaultReported(facts: Pick<Facts, 'cluster'>, failure?: Failure): boolean {
  const cluster = valueIfKnown(facts.cluster);
  if (!cluster || areMonitorsPaused(cluster, services.name)) return false;
  const { degraded } = groupFailures(cluster);
  const reported = degraded
    .filter(({ resource }) => resource === services.name)
    .flatMap(({ problems }) => problems)
    .flatMap((problem) => kindOfProblem(problem) ?? []);
  const kind = failure && faultKinds[failure.id];
  return kind ? reported.includes(kind) : reported.length > 0;
}

/** A fact that xcatd has not supplied. */
export interface FailedRequest {
  /** The text of the error. */
  readonly why: string;
  /** The error, if it has an exit reason. */
  readonly failure?: Failure;
}

/** The requests to xcatd that have failed while the facts were gathered. */
export function failedRequests(facts: Facts): FailedRequest[] {
  const others = Object.values<unknown>(facts).filter(isFailedRequest);
  return [facts.xcatd, facts.tables, ...others].flatMap((one) => ('why' in one && one.applies !== false ? [one] : []));
}

function isFailedRequest(value: unknown): value is Fact<unknown> {
  const hasFailure = typeof value === 'object' && value !== null && 'failure' in value;
  return hasFailure && value.failure instanceof Failure && value.failure.id in faultKinds;
}

/** Skips each check that has no result because of a failed request, if xcatd-answers reports the fault. */
export function skipUnansweredChecks<Result extends Finding>(results: readonly Result[], facts: Facts): Result[] {
  const errors = failedRequests(facts).map(({ why }) => why);
  const reporter = results.find(({ id, severity }) => id === 'xcatd-answers' && severity !== 'skipped');
  return results.map((result) => {
    const isUnanswered = result.severity === 'unknown' && errors.includes(result.evidence);
    if (!reporter || result === reporter || !isUnanswered) return result;
    return { ...result, severity: 'skipped', evidence: 'it needs an answer from xcatd, see xcatd-answers' };
  });
}
