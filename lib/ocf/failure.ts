import { exitReasons, type ReasonId } from './exit-reasons';
import type { ReturnCode } from './return-codes';

/**
 * A failed action: the id of its exit reason, and a one-sentence message (what failed, where, actual and expected values, what to do). It
 * may be thrown anywhere; the dispatcher reports it once.
 */
export class Failure extends Error {
  declare details?: ProblemDetails | undefined;

  constructor(
    readonly id: ReasonId,
    message: string,
    readonly code: ReturnCode = exitReasons[id].code,
  ) {
    super(message);
    this.name = 'Failure';
  }

  withDetails(details: ProblemDetails | undefined): this {
    if (details) this.details = details;
    return this;
  }
}

export type Problem = Pick<Failure, 'id' | 'message' | 'details'>;

/** `no-zone`: named lacks the zone of site.domain. `servfail`: it answers SERVFAIL for it. `no-progress`: a daemon hangs. */
export const symptoms = ['no-zone', 'servfail', 'no-progress'] as const;

/** What code needs to know of a problem besides its id. Messages may be reworded, so nothing decides by them. */
export interface ProblemDetails {
  /** The service or node that has the problem. */
  readonly subject?: string | undefined;
  readonly symptom?: (typeof symptoms)[number] | undefined;
  /** The unit that has no process. */
  readonly unit?: string | undefined;
  /** The part of the message that says on which port or address the service does not listen. */
  readonly notListening?: string | undefined;
  /** The service is going to replace the process that it has lost. */
  readonly isBeingReplaced?: boolean | undefined;
}

/** Copies the fields of a problem, so that it can be stored as JSON. */
export function toProblem({ id, message, details }: Problem): Problem {
  return { id, message, ...(details && { details }) };
}

export const problemSeparator = '; ';

export function messagesOf(problems: readonly Problem[]): string {
  return problems.map(({ message }) => message).join(problemSeparator);
}

/** Whether the numbers in a problem's message differ with each run of a monitor. */
export function hasMeasurements({ id, details }: Problem): boolean {
  return exitReasons[id].hasMeasurements ?? details?.symptom === 'no-progress';
}

/** The one-line text of anything thrown: an Error's message, else the value itself. */
export function errorText(error: unknown): string {
  const text = error instanceof Error ? error.message : String(error);
  return text.replace(/\s*\n\s*/g, '; ').trim();
}

/** Ends a text that was shortened. */
export const ellipsis = ' ...';

/** In a reason, precedes the command that repairs the fault. The command ends at the next semicolon. */
export const repairCommandPrefix = '; run: ';

/** Shortens a text to `bytes` of UTF-8. It is cut after a word, unless even the first one is too long. */
export function truncateText(text: string, bytes: number): string {
  if (Buffer.byteLength(text) <= bytes) return text;
  const { read } = new TextEncoder().encodeInto(text, new Uint8Array(bytes - ellipsis.length));
  const blank = text.lastIndexOf(' ', read);
  return `${text.slice(0, blank > 0 ? blank : read)}${ellipsis}`;
}

/** The errno name of a system error (`ENOENT`, ...), or undefined for anything else. */
export function errnoName(error: unknown): string | undefined {
  const code = error instanceof Error ? (error as NodeJS.ErrnoException).code : undefined;
  return typeof code === 'string' ? code : undefined;
}

/** Returns the result of `work`, or undefined if it throws. If errno `names` such as `ENOENT` are given, all other errors are rethrown. */
export function tryCall<T>(work: () => T, ...names: readonly string[]): T | undefined {
  try {
    return work();
  } catch (error) {
    if (names.length === 0 || names.includes(errnoName(error) ?? '')) return undefined;
    throw error;
  }
}

/** Whether `work` succeeds, for a caller that can go on without it. Never throws. */
export function succeeds(work: Promise<unknown>): Promise<boolean> {
  return work.then(
    () => true,
    () => false,
  );
}

/** Runs a file operation and adds `path` to any error message that lacks it, as those of calls on a descriptor do. */
export function withPathInErrors<T>(path: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (error instanceof Error && !error.message.includes(path)) error.message = `${error.message}: ${path}`;
    throw error;
  }
}
