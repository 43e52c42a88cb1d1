import type { Outcome } from '../../../ocf/agent';
import { type Diagnosis, firstMatch, type Row } from '../../../ocf/decision-table';
import { exitReasons, type ReasonId } from '../../../ocf/exit-reasons';
import { messagesOf, type Problem, toProblem } from '../../../ocf/failure';
import { ReturnCode } from '../../../ocf/return-codes';

// What a monitor of xcat-services returns, and why. Nothing here reads or changes the system. docs/design.md shows the same tables.

/** What a monitor has found out about one service. It looks for causes only until one of them explains the problem. */
export interface ServiceFacts {
  readonly name: string;
  readonly isCritical: boolean;
  /** A process or a port that is missing in /proc. */
  readonly loss?: Problem | undefined;
  /** What became of its request. Only the deep monitor sends one, and only if there is no loss. */
  readonly request?: 'answered' | 'skipped' | Problem | undefined;
  /** Why xCAT's database keeps its clients waiting. */
  readonly databaseWait?: Problem | undefined;
  /** For how long monitors have been waiting for a restart that is still under way, in seconds. */
  readonly restartSeconds?: number | undefined;
  /** Evidence that the other node would do no better (faults/shared-fault.ts). */
  readonly sharedFault?: Problem | undefined;
  /** It was stopped on purpose, and the deep monitor has not tried to start it since. */
  readonly wasStopped?: boolean;
  /** The diagnosis of an earlier monitor on this loss. The deep monitor relies on it only if it cannot search for the cause. */
  readonly remembered?: Problem | undefined;
  /** What the server would reject at its next start. */
  readonly objection?: Problem | undefined;
}

/** A restart that takes longer than this has failed, in seconds. */
export const maxRestartSeconds = 300;

interface ServiceRow extends Row<ServiceFacts & { readonly problem: Problem | undefined }> {
  /** `degraded` and `down` return 190. A service that is `down` is left so, and the deep monitor tries to start it. */
  readonly result: 'degraded' | 'down' | 'failed';
}

/** The first row that applies to a service is its diagnosis. If none does, it is healthy. A problem is a loss or a failed request. */
export const serviceDiagnoses: readonly ServiceRow[] = [
  {
    when: 'A request fails, and the database has a lock, or does not answer, which xcat-db handles',
    result: 'degraded',
    ids: ['db-locked', 'xcatd-waits'],
    reason: ({ problem, loss, databaseWait }) => problem && !loss && problem.id !== 'wrong-data' && databaseWait,
  },
  {
    when: 'It has not answered yet, waits for the storage, or differs from the site table, or that has a mistake',
    result: 'degraded',
    ids: [
      'xcatd-busy',
      'service-waits',
      'storage-waits',
      'storage-delayed',
      'site-changed',
      'master-changed',
      'site-invalid',
    ],
    reason: ({ problem }) => problem && exitReasons[problem.id].onlyDegrades && problem,
  },
  {
    when: `It has a problem during a restart that has taken less than ${maxRestartSeconds} s`,
    result: 'degraded',
    ids: ['service-restarting'],
    reason: ({ name, problem, restartSeconds = maxRestartSeconds }) =>
      problem &&
      restartSeconds < maxRestartSeconds &&
      (problem.details?.isBeingReplaced ? problem.message : `${name} is being restarted`),
  },
  {
    when: 'The shared data explains its problem, or it has failed to start on two nodes',
    result: 'down',
    ids: [
      'config-rejected',
      'zone-rejected',
      'policy-denies',
      'site-invalid',
      'certificate-missing',
      'certificate-expired',
      'xcatd-waits',
      'fails-everywhere',
    ],
    reason: ({ problem, sharedFault }) => problem && sharedFault,
  },
  {
    when: 'It was stopped on purpose, and the deep monitor has yet to try a start',
    result: 'down',
    ids: ['service-stopped'],
    reason: ({ name, loss, wasStopped }) =>
      loss && wasStopped && `${name} was stopped outside the cluster, which starts it again unless it is unmanaged`,
  },
  {
    when: 'It was down for one of the last two reasons, and the cause was not examined again',
    result: 'degraded',
    ids: [],
    reason: ({ loss, remembered }) => loss && remembered,
  },
  {
    when: 'It works, but would reject its edited configuration, or that names the host',
    result: 'degraded',
    ids: ['config-invalid', 'zone-rejected', 'dhcp-host-address'],
    reason: ({ problem, objection }) => !problem && objection,
  },
  {
    when: 'It has any other problem, and is critical',
    result: 'failed',
    ids: [],
    reason: ({ problem, isCritical }) => isCritical && problem,
  },
  {
    when: 'It has any other problem',
    result: 'degraded',
    ids: ['service-degraded'],
    reason: ({ problem }) => problem && { ...toProblem(problem), id: 'service-degraded' },
  },
  {
    when: 'Its request was not sent: time ran out, the storage does not respond, or the monitor had an error',
    result: 'degraded',
    ids: ['service-unchecked'],
    reason: ({ name, request }) =>
      request === 'skipped'
        ? `${name} runs, but the monitor could not send it a request`
        : request !== 'answered' && request,
  },
];

/** What is known about a resource besides the health of its services. Each list has one entry for each finding. */
export interface ResourceFacts {
  readonly missing: readonly string[];
  readonly hostData: readonly Problem[];
  readonly unlistedKey?: string | undefined;
  readonly elsewhere: readonly string[];
  readonly bootAccess: readonly Problem[];
  readonly replaced: readonly string[];
  readonly outdated: readonly string[];
  readonly notRestored: readonly string[];
}

/** If all services are healthy, the first row that applies makes the resource degraded. */
export const resourceDiagnoses: readonly Row<ResourceFacts>[] = [
  {
    when: "A service runs on the host's own directories",
    ids: ['host-data'],
    reason: ({ hostData }) => messagesOf(hostData),
  },
  {
    when: "The keys that nodes get when they are installed have lost root's",
    ids: ['root-key-unlisted'],
    reason: ({ unlistedKey }) => unlistedKey,
  },
  {
    when: "xcatd's port is open on a passive node",
    ids: ['xcatd-elsewhere'],
    reason: ({ elsewhere }) => elsewhere.join('; '),
  },
  {
    when: 'The web or TFTP server may not read the files that nodes fetch',
    ids: ['files-unreadable'],
    reason: ({ bootAccess }) => messagesOf(bootAccess.filter(({ id }) => id === 'files-unreadable')),
  },
  {
    when: 'A takeover has reverted a rejected edit',
    ids: ['config-replaced'],
    reason: ({ replaced }) => replaced.join('; '),
  },
  {
    when: 'The start could not regenerate a configuration',
    ids: ['make-outdated'],
    reason: ({ outdated, notRestored }) => outdated.length > 0 && [...outdated, ...notRestored].join('; '),
  },
  {
    when: 'The start could not restore a key, names, exports or the time configuration',
    ids: ['luggage-lost'],
    reason: ({ notRestored }) =>
      notRestored.length > 0 && `could not be restored on this node: ${notRestored.join('; ')}`,
  },
  {
    when: 'Access to the files that nodes fetch could not be tested',
    ids: ['service-unchecked'],
    reason: ({ bootAccess }) => messagesOf(bootAccess),
  },
];

/** Returns the diagnosis of a service, or undefined if it is healthy. */
export function diagnoseService(facts: ServiceFacts): Diagnosis<ServiceRow> | undefined {
  const diagnosis = firstMatch(serviceDiagnoses, { ...facts, problem: problemOf(facts) });
  return diagnosis && { ...diagnosis, details: { ...diagnosis.details, subject: facts.name } };
}

export function problemOf({ loss, request }: ServiceFacts): Problem | undefined {
  return loss ?? (typeof request === 'object' && request.id !== 'service-unchecked' ? request : undefined);
}

/** Whether the facts give a cause for the service's problem, so that a monitor need not look for another. */
export function hasKnownCause(facts: ServiceFacts): boolean {
  return diagnoseService({ ...facts, isCritical: true })?.row.result !== 'failed';
}

/** Returns the monitor's result. The weightiest reason comes first, because Pacemaker keeps only 128 characters. */
export function monitorOutcome(services: readonly ServiceFacts[], resource: ResourceFacts): Outcome {
  const rank = ({ row }: Diagnosis<ServiceRow>) => (row.result === 'failed' ? -1 : serviceDiagnoses.indexOf(row));
  const diagnoses = services
    .flatMap((facts) => diagnoseService(facts) ?? [])
    .sort((one, other) => rank(one) - rank(other));
  const [worst] = diagnoses;
  if (worst?.row.result === 'failed') {
    const losses = diagnoses.filter(({ row }) => !row.ids.includes('service-unchecked'));
    return outcome(exitReasons[worst.id].code, losses.length > 1 ? 'service-down' : worst.id, losses);
  }
  // A service that is not even installed is named first, and hides no other reason.
  const missing = resource.missing.map((message): Problem => ({ id: 'service-missing', message }));
  const problems = [...missing, ...(worst ? diagnoses : [firstMatch(resourceDiagnoses, resource) ?? []].flat())];
  return problems[0] ? outcome(ReturnCode.degraded, problems[0].id, problems) : { code: ReturnCode.success };
}

function outcome(code: ReturnCode, id: ReasonId, problems: readonly Problem[]): Outcome {
  return { code, id, reason: messagesOf(problems), problems: problems.map(toProblem) };
}
