import { anyThreadIs } from '../host/programs/processes';
import { clearStall, hostLoadText, recordStall, runningAction } from '../host/stall';
import { Deadline, raceTimeout } from '../ocf/deadline';
import type { ReasonId } from '../ocf/exit-reasons';
import { Failure } from '../ocf/failure';
import { hasStuckStorageRequest } from './attached-data';

// How xcatd and every other service is waited for (docs/design.md, rule 28).

/** What /proc shows of a daemon while a request waits for it. */
export interface DaemonActivity {
  /** Changes with a restart, and with progress that can also be seen between two monitors. */
  readonly progress: string;
  readonly isWorking: boolean;
  /** What the daemon has to do, for the reason. */
  readonly backlog?: string;
}

interface Daemon {
  /** Also the subject of its standstill. */
  readonly name: string;
  readonly reasons: { readonly waits: ReasonId; readonly hung: ReasonId };
  readonly sample: () => DaemonActivity;
}

const sampleMs = 1000;
/** Only work in this many samples in a row counts: an idle daemon also wakes up now and then, and so do our requests wake it. */
const sustainedSamples = 3;
/** A command restarts nothing, and may have many requests. After a standstill this long, it reports that the daemon has not answered. */
const commandSeconds = 30;
const pending = Symbol();

/**
 * Waits for the answer to `request`, which gets a later deadline so that it never gives up first, and a signal when the wait is over.
 * @throws Failure `reasons.waits` at the deadline, or `reasons.hung` after a standstill of `stall_timeout`; what `request` throws.
 */
export async function awaitAnswer<T>(
  { name, reasons, sample }: Daemon,
  request: (deadline: Deadline, stop: AbortSignal) => Promise<T>,
  deadline: Deadline,
): Promise<T> {
  const [began, over] = [performance.now(), new AbortController()];
  const answer = request(Deadline.in(deadline.remaining() + sampleMs), over.signal);
  for (let quietSamples = 0; ; ) {
    const inTime = Deadline.in(2 * sampleMs);
    const result = await raceTimeout(answer, deadline.limit(sampleMs), pending);
    if (result !== pending) {
      clearStall(name);
      return result;
    }
    // A late sample means that this process has stalled too. The daemon then gets some more in which to answer, or to be seen at work.
    quietSamples = inTime.passed() ? 0 : quietSamples + 1;
    const { progress, isWorking, backlog } = sample();
    if (isWorking || hasStuckStorageRequest()) clearStall(name);
    const { seconds, isTooLong } = recordStall(name, progress);
    const isQuiet = quietSamples > sustainedSamples + 1;
    const isHung = isQuiet && isTooLong;
    const isPointless = isQuiet && !runningAction() && seconds >= commandSeconds;
    if (!isHung && !isPointless && deadline.remaining() >= 1) continue;
    over.abort();
    const measured = [backlog ?? [], hostLoadText()].flat().join('; ');
    if (isHung)
      throw new Failure(reasons.hung, `${name} hangs: no answer and no progress for ${seconds} s (${measured})`);
    const waited = Math.round((performance.now() - began) / 1000);
    throw new Failure(
      reasons.waits,
      `${name} has not answered in ${waited} s (last progress ${seconds} s ago; ${measured})`,
    );
  }
}

/** Returns a function for each sample, which tells whether one of the processes keeps being runnable, or keeps raising its `counter`. */
export function busyProcessDetector(counter: (pid: number) => number = () => 0): (pids: readonly number[]) => boolean {
  let known = new Map<number, { readonly count: number; readonly samples: number }>();
  const sample = (pid: number) => {
    const [before, count] = [known.get(pid), counter(pid)];
    const hasWorked = before && (count !== before.count || anyThreadIs(pid, 'R'));
    return [pid, { count, samples: hasWorked ? before.samples + 1 : 0 }] as const;
  };
  return (pids) => {
    known = new Map(pids.map(sample));
    return [...known.values()].some(({ samples }) => samples >= sustainedSamples);
  };
}
