import { forget, recall, remember } from '../../host/run-state';
import type { Cib } from '../cib';
import { epochSecondsOf } from '../time';
import { longestDelayMs } from './timing';
import { readFencing, whyConsentIsUnsafe } from './topology';

/** One call of the arbiter. */
export interface Attempt {
  readonly target: string;
  /** This node. */
  readonly self: string;
  readonly action: 'off' | 'reboot';
  /** When the fencer started the agent, in ms since 1970; undefined where a person did. */
  readonly startedAt: number | undefined;
}

/** From the fencer's choice of a level until it starts the agent, without delays. The CIB's time has whole seconds. */
const launchMs = 4000;

const outdated = 'this attempt may have begun before its fencing level was repaired; the next one can succeed';

/**
 * Why the arbiter must refuse an attempt. Pacemaker retries a refused fencing at once, and each attempt keeps the level that it began
 * with. So one is likely to be under way when the level is repaired: it still ends with the arbiter, although the CIB no longer says so.
 */
export function whyRefuse(cib: Cib, { target, self, action, startedAt }: Attempt): string | undefined {
  const fencing = readFencing(cib);
  const reason = whyConsentIsUnsafe(fencing, target, self);
  if (startedAt === undefined) return reason;
  // In a level with several devices the fencer asks for "off", so here no device follows.
  if (action === 'reboot') return reason ?? outdated;
  // Where nodes are powered off (stonith-action=off), only the time can tell. A refused "off" ends its attempt.
  const memory = `fencing-refused+${encodeURIComponent(target)}`;
  if (reason !== undefined) {
    remember(memory, true);
    return reason;
  }
  if (recall(memory) === undefined) return undefined;
  forget(memory);
  const changedAt = 1000 * epochSecondsOf(cib.configuration.parent?.attributes['cib-last-written'] ?? '');
  const isLater = changedAt > 0 && changedAt < startedAt - launchMs - longestDelayMs(fencing);
  return isLater ? undefined : outdated;
}
