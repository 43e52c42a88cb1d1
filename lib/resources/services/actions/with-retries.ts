import { announceIfSlow } from '../../../host/action-waits';
import { anyText, ifValid } from '../../../host/files/json';
import { identityOf, isAlive, type ProcessIdentity } from '../../../host/programs/processes';
import { dropState, loadState, runRecords, storeState } from '../../../host/run-state';
import { hasStalled } from '../../../host/stall';
import type { ActionContext } from '../../../ocf/agent';
import type { Deadline } from '../../../ocf/deadline';
import { errorText, tryCall } from '../../../ocf/failure';
import type { Log } from '../../../ocf/log';
import type { ServiceOptions } from '../selection';

/** The deadline and retry settings for starting and stopping services. Times in ms. */
export interface RetryContext {
  readonly deadline: Deadline;
  readonly log: Log;
  readonly retries: number;
  readonly retryDelayMs: number;
  /** Stop a service with a short timeout, and try only once: a process that survives SIGKILL waits in the kernel. */
  readonly hurried?: boolean;
  /** The service is not critical, so its start gets only a short wait. */
  readonly isOptional?: boolean;
  /** Called when a try has failed and another will follow. */
  readonly onRetry?: () => void;
  /** Asked after each failed try. If true, no other follows. */
  readonly isFutile?: (error: unknown) => Promise<boolean>;
}

export function retryContext(options: ServiceOptions, { deadline, log }: ActionContext): RetryContext {
  return { deadline, log, retries: options.retries, retryDelayMs: options.retry_delay };
}

/**
 * Starts or stops a service, with up to `retries` tries and a pause between them while the action's time lasts. Logs the outcome as
 * [Passed] or [Failed]. Returns what the work returns. @throws what the last try threw.
 */
export async function runWithRetries<T>(
  verb: 'start' | 'stop',
  service: string,
  work: (deadline: Deadline) => Promise<T>,
  { deadline, log, retries, retryDelayMs, hurried, onRetry, isFutile }: RetryContext,
): Promise<T> {
  const what = `${verb} ${service}`;
  for (let tries = 1; ; tries++) {
    try {
      const result = await announceIfSlow(`the ${verb} of ${service}`, work(deadline));
      log.info(`${what} [Passed]`);
      if (tries > 1) recordRetry(undefined);
      return result;
    } catch (error) {
      // After a standstill each further try would take another `stall_timeout`, while the other node may do better.
      const isHopeless = (await isFutile?.(error)) || hasStalled(service);
      if (isHopeless || hurried || tries >= retries || deadline.remaining() <= retryDelayMs) {
        log.error(`${what} [Failed]: ${errorText(error)}`);
        if (tries > 1) recordRetry(undefined);
        throw error;
      }
      const failed = `${what}: try ${tries} of ${retries} failed: ${errorText(error)}`;
      log.warning(failed);
      recordRetry(failed);
      onRetry?.();
      await deadline.sleep(retryDelayMs);
    }
  }
}

interface Retry {
  readonly process: ProcessIdentity | undefined;
  readonly text: string;
}

/** Records what this process is retrying, for the status command; undefined clears it. Never throws, so that it cannot fail a start. */
function recordRetry(text: string | undefined): void {
  // If /run is full, the message is in the system log anyway.
  if (text === undefined) tryCall(() => dropState(runRecords.serviceRetry));
  else tryCall(() => storeState(runRecords.serviceRetry, { process: identityOf(process.pid), text } satisfies Retry));
}

/** Describes what an agent on this node is retrying. Returns undefined if none is. */
export function currentRetryText(): string | undefined {
  const retry = ifValid<Retry>(loadState(runRecords.serviceRetry), { text: anyText });
  return retry?.process && isAlive(retry.process) ? retry.text : undefined;
}
