import { tryCall } from '../ocf/failure';
import { anyText } from './files/json';
import { identityOf, isAlive, type ProcessIdentity } from './programs/processes';
import { PerResourceState, runRecords } from './run-state';
import { type RunningAction, runningStartOrStop } from './stall';

// What a start or a stop is waiting for. Pacemaker only shows that the action is pending, so the log and `status` say the rest.

interface WaitRecord {
  /** The agent that waits. The record of one that was killed means nothing. */
  readonly process: ProcessIdentity | undefined;
  readonly text: string;
}

const memory = new PerResourceState<WaitRecord>(runRecords.actionWait, '', { text: anyText });
/** What this process waits for: services start in parallel. */
const waits: string[] = [];

/** Work that ends within this time is not worth a message, ms. */
const announceAfterMs = 10_000;

/** Logs a wait and records it for `status`. Returns a function that removes the record. A full /run does not fail the action. */
export function announceWait({ instance, log }: RunningAction, what: string): () => void {
  const updateRecord = () => {
    const text = `${instance} is waiting for ${[...new Set(waits)].join(', and for ')}`;
    if (waits.length === 0) memory.forget(instance);
    else memory.remember(instance, { process: identityOf(process.pid), text });
  };
  log.warning(`waiting for ${what}`);
  waits.push(what);
  tryCall(updateRecord);
  return () => {
    waits.splice(waits.indexOf(what), 1);
    tryCall(updateRecord);
  };
}

/** Returns the result of `work`. In a start or a stop, the wait for it is announced if it takes unusually long. */
export async function announceIfSlow<T>(what: string, work: Promise<T>): Promise<T> {
  const action = runningStartOrStop();
  if (!action) return work;
  let withdraw = () => {};
  const timer = setTimeout(() => {
    withdraw = announceWait(action, what);
  }, announceAfterMs);
  try {
    return await work;
  } finally {
    clearTimeout(timer);
    withdraw();
  }
}

/** What the starts and stops on this node are waiting for, a sentence for each resource. */
export function actionWaitTexts(): string[] {
  return memory.all().flatMap((wait) => (wait.process && isAlive(wait.process) ? [wait.text] : []));
}
