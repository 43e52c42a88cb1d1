import type { ActionContext, AgentActions } from '../ocf/agent';
import { durationMs } from '../ocf/duration';
import { tryCall } from '../ocf/failure';
import type { Parameter, ParameterTable } from '../ocf/parameters';
import { uptimeSeconds } from './clock';
import { anyText, ifValid, number } from './files/json';
import { procText } from './programs/processes';
import { dropState, loadState, runRecords, storeState } from './run-state';

// Slow is not dead (docs/design.md, rule 28). A request without an answer is a failure only after a standstill of `stall_timeout`. That is
// a parameter rather than the monitor's timeout: a monitor that waited so long could report nothing, and would hold up the resource's other
// operations. So the standstill is timed here, across actions.

const defaultSeconds = 120;

/** The parameter `stall_timeout`, which every agent has. */
export const stallTimeoutParameter = {
  type: 'duration',
  default: `${defaultSeconds}s`,
  reloadable: true,
  shortdesc: 'how long a standstill may last',
  longdesc:
    'How long the shared storage, the database or a service may go without an answer or any other progress before the resource fails. Until then it is only degraded. Keep the timeouts of start and stop at least 60 s longer. A dead process, a missing port or an I/O error fails at once.',
  check: (text) => ((durationMs(text) ?? 0) >= 1000 ? undefined : 'must be 1s or more'),
} as const satisfies Parameter;

/** The action of an agent that this process runs. */
export interface RunningAction extends Pick<ActionContext, 'instance' | 'log' | 'deadline' | 'interval'> {
  readonly name: 'start' | 'stop' | 'monitor';
  readonly stallTimeoutMs: number;
}

let running: RunningAction | undefined;

/** An agent may give the parameter a description of its own. */
type StallTimeoutParameter = Omit<typeof stallTimeoutParameter, 'longdesc'>;

/** Wraps an agent's actions, so that every wait within them knows the action and its `stall_timeout`. */
export function trackActions<T extends ParameterTable & { readonly stall_timeout: StallTimeoutParameter }>(
  actions: AgentActions<T>,
): AgentActions<T> {
  const wrap =
    <Values, Result>(
      name: RunningAction['name'],
      action: (values: Values, context: ActionContext) => Promise<Result>,
    ) =>
    (values: Values, context: ActionContext) => {
      const stallTimeoutMs = (values as { readonly stall_timeout: number }).stall_timeout;
      running = { ...context, name, stallTimeoutMs };
      return action(values, context).finally(() => {
        running = undefined;
      });
    };
  const { start, stop, monitor } = actions;
  return { ...actions, start: wrap('start', start), stop: wrap('stop', stop), monitor: wrap('monitor', monitor) };
}

/** Undefined in a command or a daemon. */
export function runningAction(): RunningAction | undefined {
  return running;
}

/** The running action if it is a start or a stop. These wait out a pause, which a monitor only reports. */
export function runningStartOrStop(): RunningAction | undefined {
  return running?.name === 'monitor' ? undefined : running;
}

/** The running action's `stall_timeout`, or else the default. */
export function stallTimeoutMs(): number {
  return running?.stallTimeoutMs ?? defaultSeconds * 1000;
}

export interface StallDuration {
  readonly seconds: number;
  /** It has lasted for `stall_timeout`, and so is a failure. */
  readonly isTooLong: boolean;
}

/** When a subject was first and last seen with this progress, in seconds after boot. */
interface Sightings {
  readonly progress: string;
  readonly first: number;
  readonly last: number;
  /** The longest interval of the monitors that have seen it, in seconds. Earlier releases did not record it. */
  readonly interval?: number;
}

/** If a sighting is overdue by this many seconds, monitoring was interrupted, and what has happened meanwhile is unknown. */
const overdueSeconds = 600;

/**
 * Records that `subject` has left a request unanswered, and returns how long it has stood still. `progress` is any text that changes when
 * the subject works or is restarted, which begins the standstill anew; undefined if the caller cannot tell this time. The caller has seen
 * it unchanged for `quietSeconds`. Never throws.
 */
export function recordStall(subject: string, progress: string | undefined, quietSeconds = 0): StallDuration {
  const last = uptimeSeconds();
  const known = recentSightings(subject);
  const current = progress ?? known?.progress ?? '';
  const first = known?.progress === current ? known.first : last - quietSeconds;
  const interval = Math.max(known?.interval ?? 0, (running?.interval ?? 0) / 1000);
  tryCall(() =>
    storeState(runRecords.standstill(subject), { progress: current, first, last, interval } satisfies Sightings),
  );
  return { seconds: Math.round(last - first), isTooLong: (last - first) * 1000 >= stallTimeoutMs() };
}

/** Whether some action has already seen `subject` stand still for `stall_timeout`. A stop then does not wait for it again. */
export function hasStalled(subject: string): boolean {
  const known = recentSightings(subject);
  return known !== undefined && (known.last - known.first) * 1000 >= stallTimeoutMs();
}

function recentSightings(subject: string): Sightings | undefined {
  const known = ifValid<Sightings>(loadState(runRecords.standstill(subject)), {
    progress: anyText,
    first: number,
    last: number,
  });
  if (!known) return undefined;
  const nextDue = known.last + (known.interval ?? 0);
  return uptimeSeconds() < nextDue + overdueSeconds ? known : undefined;
}

/** For when `subject` has answered or was stopped. Never throws. */
export function clearStall(subject: string): void {
  if (loadState(runRecords.standstill(subject)) !== undefined) tryCall(() => dropState(runRecords.standstill(subject)));
}

/** The load of this host, for the reason of a wait: "load 31.2, 14 in I/O wait". */
export function hostLoadText(): string {
  const blocked = /^procs_blocked (\d+)/m.exec(procText('stat'))?.[1];
  return blocked ? `load ${Number.parseFloat(procText('loadavg')).toFixed(1)}, ${blocked} in I/O wait` : 'load unknown';
}
