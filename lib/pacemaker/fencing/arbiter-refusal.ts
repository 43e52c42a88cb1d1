import { dropState, loadState, runRecords, storeState } from '../../host/run-state';
import type { Cib } from '../cib';
import { parseCrmTime } from '../time';
import { longestDelayMs } from './timing';
import { readFencing, whyArbiterMustRefuse } from './topology';

/** One call of the arbiter. */
export interface FencingAttempt {
  readonly target: string;
  /** This node. */
  readonly self: string;
  readonly action: 'off' | 'reboot';
  /** When the fencer started the agent, in ms since 1970; undefined if it was run by hand. */
  readonly startedAt: number | undefined;
}

/**
 * The longest time from the fencer's choice of a level to the agent's start, without configured delays. It allows for the CIB's timestamp
 * having whole seconds.
 */
const launchMs = 4000;

const outdated = 'this attempt may have begun before its fencing level was repaired; the next one can succeed';

/**
 * Returns why the arbiter must refuse an attempt, if it must. Pacemaker retries a refused fencing at once, and each attempt keeps the level
 * that it began with. So an attempt is likely to be in progress when the level is repaired, and still has the arbiter as its last device.
 */
export function refusalCause(cib: Cib, { target, self, action, startedAt }: FencingAttempt): string | undefined {
  const fencing = readFencing(cib);
  const reason = whyArbiterMustRefuse(fencing, target, self);
  if (startedAt === undefined) return reason;
  // In a level with several devices the fencer asks for "off", so "reboot" means that no device follows the arbiter.
  if (action === 'reboot') return reason ?? outdated;
  // With stonith-action=off, only the timing reveals an outdated attempt. A refused "off" ends its attempt.
  const record = runRecords.fencingRefused(target);
  if (reason !== undefined) {
    storeState(record, true);
    return reason;
  }
  if (loadState(record) === undefined) return undefined;
  dropState(record);
  const changedAt = 1000 * parseCrmTime(cib.configuration.parent?.attributes['cib-last-written'] ?? '');
  const isLater = changedAt > 0 && changedAt < startedAt - launchMs - longestDelayMs(fencing);
  return isLater ? undefined : outdated;
}
