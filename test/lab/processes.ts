import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { paced } from './pace';

/** A process that cannot be mistaken for a later one with the same number: its start time goes with it. */
export interface ProcessId {
  readonly pid: number;
  /** Clock ticks since boot, field 22 of /proc/PID/stat. */
  readonly startTime: string;
}

/** The identity of a running process; `undefined` when there is none, or only a zombie. */
export function identify(pid: number): ProcessId | undefined {
  const stat = readProc(pid, 'stat');
  // The name in field 2 may hold spaces and brackets: count from the last bracket.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const [state, startTime] = [fields[0], fields[19]];
  return startTime === undefined || state === 'Z' || state === 'X' ? undefined : { pid, startTime };
}

/** Whether this very process still runs. */
export function isAlive(id: ProcessId): boolean {
  return identify(id.pid)?.startTime === id.startTime;
}

/** The processes whose argument list satisfies the condition. */
export function findProcesses(matches: (argv: readonly string[]) => boolean): ProcessId[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .filter((name) => matches(argumentsOf(Number(name))))
    .map((name) => identify(Number(name)))
    .filter((id) => id !== undefined);
}

/** The argument list of a process, empty when there is none. */
export function argumentsOf(pid: number): string[] {
  return readProc(pid, 'cmdline').split('\0');
}

/** The direct children of a process. */
export function childrenOf(pid: number): number[] {
  return readProc(pid, `task/${pid}/children`).split(' ').filter(Boolean).map(Number);
}

/** Whether a process is PID 1 of its own PID namespace, as a node's init is. */
export function isInit(pid: number): boolean {
  return /^NSpid:.*\t1$/m.test(readProc(pid, 'status'));
}

/** Sends SIGKILL; a process that has gone is no error. */
export function kill(id: ProcessId): void {
  if (isAlive(id)) signalQuietly(id.pid, 'SIGKILL');
}

/** Sends a signal to a process, or with a negative number to a process group; one that has gone is no error. */
export function signalQuietly(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

/** Waits until a condition holds; throws `what` when it does not within the time (ms). */
export async function waitUntil(
  condition: () => boolean | Promise<boolean>,
  timeoutMs: number,
  what: string,
  signal?: AbortSignal,
): Promise<void> {
  // A monotonic clock, because the system time may be set meanwhile.
  const began = performance.now();
  for (;;) {
    const asked = performance.now();
    if (await condition()) return;
    const answered = performance.now();
    if (asked - began > paced(timeoutMs)) throw new Error(`not within ${paced(timeoutMs) / 1000} s: ${what}`);
    // Polling takes CPU time from the nodes, so back off when the check is slow or the wait is long.
    const pause = Math.min(Math.max(50, 8 * (answered - asked), (answered - began) / 10), 1000);
    await sleep(paced(pause), undefined, signal === undefined ? {} : { signal });
  }
}

/** Repeats `ask` until its answer is accepted, and returns that answer. After the timeout it throws, quoting the last one. */
export async function waitFor<Answer>(
  ask: () => Promise<Answer>,
  accepts: (answer: Answer) => boolean,
  what: string,
  timeoutMs = 120_000,
): Promise<Answer> {
  let answer!: Answer;
  const isAccepted = async () => {
    answer = await ask();
    return accepts(answer);
  };
  await waitUntil(isAccepted, timeoutMs, what).catch((error: Error) => {
    throw new Error(`${error.message}; last answer: ${JSON.stringify(answer)}`, { cause: error });
  });
  return answer;
}

function readProc(pid: number, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8');
  } catch {
    return ''; // the process ended meanwhile
  }
}
