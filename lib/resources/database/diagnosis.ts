import type { StallDuration } from '../../host/stall';
import { type Diagnosis, firstMatch, type Row } from '../../ocf/decision-table';
import type { ReasonId } from '../../ocf/exit-reasons';
import type { Problem } from '../../ocf/failure';

// What a monitor or start of a database server returns, and why. Nothing here reads or changes the system. docs/design.md shows the table.

/** What is known about a server. */
export interface DatabaseFacts {
  /** For messages. */
  readonly name: string;
  /** Its main process is gone or stopped, or a query has failed. */
  readonly problem?: Problem | undefined;
  /** It is being started or stopped, for example by an administrator. */
  readonly isRestarting?: boolean;
  /** What the server objects to in its shared files, with file and line. */
  readonly mistake?: string | undefined;
  /** The session that holds up xCAT's queries, and the command that ends it. */
  readonly lock?: string | undefined;
  /** For how long it has made no progress. A start does not time that, because a recovery may take all of its timeout. */
  readonly standstill?: StallDuration | undefined;
  /** What was measured on this host during a wait. */
  readonly load?: string | undefined;
}

interface DatabaseRow extends Row<DatabaseFacts> {
  readonly monitor: 1 | 190;
  /** A start that `waits` asks again, and fails for the same reason when its time is up. start-recovery.ts has the rest. */
  readonly start: 'waits' | 'fails' | 'keeps it running';
}

const is = (problem: Problem | undefined, ...ids: ReasonId[]) => problem && ids.includes(problem.id) && problem;

const faultsOfXcat: readonly ReasonId[] = ['bad-cfgloc', 'database-mismatch', 'db-access', 'db-tables'];

/** Whether the server answers, and only xCAT's files, account or tables are wrong. */
export function isFaultOfXcat({ id }: Problem): boolean {
  return faultsOfXcat.includes(id);
}

/** Whether the server has given neither an answer nor evidence of a failure. */
export function isDiagnosisPending({ problem, isRestarting }: DatabaseFacts): boolean {
  return problem !== undefined && Boolean(isRestarting || is(problem, 'db-waits', 'db-starting'));
}

/** The first row that applies is the diagnosis. If none does, the server is healthy. */
export const diagnosisTable: readonly DatabaseRow[] = [
  {
    when: 'A query waits for a lock',
    monitor: 190,
    start: 'waits',
    ids: ['db-locked'],
    reason: ({ problem, lock }) => is(problem, 'db-waits', 'db-busy') && lock,
  },
  {
    when: 'It gives no answer, and has made no progress for `stall_timeout`',
    monitor: 1,
    start: 'fails',
    ids: ['db-silent'],
    reason: (facts) => isDiagnosisPending(facts) && facts.standstill?.isTooLong && waitText(facts),
  },
  {
    when: 'It is recovering, or systemd is starting or stopping it',
    monitor: 190,
    start: 'waits',
    ids: ['db-starting'],
    reason: (facts) => facts.problem && (facts.isRestarting || is(facts.problem, 'db-starting')) && waitText(facts),
  },
  {
    when: 'It gives no answer, cancels the query after `statement_timeout`, or has no free connection',
    monitor: 190,
    start: 'waits',
    ids: ['db-waits', 'db-busy', 'db-connections'],
    reason: (facts) =>
      facts.problem &&
      is(facts.problem, 'db-waits', 'db-busy', 'db-connections') && { id: facts.problem.id, message: waitText(facts) },
  },
  {
    when: 'It rejects its shared configuration, and is down or would not start again',
    monitor: 190,
    start: 'fails',
    ids: ['db-config'],
    reason: ({ name, problem, mistake }) =>
      mistake &&
      (problem ? problem.id === 'db-down' && `${mistake}; ${name} is down` : `${mistake}; ${name} still runs`),
  },
  {
    when: "It answers, but cfgloc does not lead to it, or it rejects xCAT's login, or lacks xCAT's tables",
    monitor: 190,
    start: 'keeps it running',
    ids: faultsOfXcat,
    reason: ({ problem }) => problem && isFaultOfXcat(problem) && problem,
  },
  { when: 'It has any other problem', monitor: 1, start: 'fails', ids: [], reason: ({ problem }) => problem },
];

function waitText({ name, problem, isRestarting, standstill, load }: DatabaseFacts): string {
  const cause = isRestarting ? `${name} is being started or stopped` : problem?.message;
  return [cause, standstill && `no progress for ${standstill.seconds} s`, load].filter(Boolean).join('; ');
}

/** Returns the diagnosis, or undefined if the server is healthy. */
export function diagnoseDatabase(facts: DatabaseFacts): Diagnosis<DatabaseRow> | undefined {
  return firstMatch(diagnosisTable, facts);
}
