import { anyThreadIs } from '../host/programs/processes';
import { clearStall, hostLoadText, recordStall, runningAction, type StallDuration } from '../host/stall';
import { hasStorageStalled } from '../host/storage/stuck-child';
import { Deadline, raceTimeout } from '../ocf/deadline';
import type { ReasonId } from '../ocf/exit-reasons';
import { Failure } from '../ocf/failure';
import { hasStuckStorageRequest } from './attached-data';

// How xcatd and every other service is waited for (docs/design.md, rule 28).

/** What /proc shows of a daemon while a request waits for it. */
export interface DaemonActivity {
  /** Changes with a restart, and with progress that can also be seen between two monitors. Undefined if this sample cannot tell. */
  readonly progress: string | undefined;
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
/** Only work in this many samples in a row counts: an idle daemon also wakes up now and then, and our own requests wake it too. */
const sustainedSamples = 3;
/** A command restarts nothing, and may have many requests. After a standstill this long, it reports that the daemon has not answered. */
const commandSeconds = 30;
const pending = Symbol();

/** What is known of a daemon that has not answered yet. */
interface Silence {
  readonly standstill: StallDuration;
  /** What the daemon has to do, and the load of the host. */
  readonly measured: string;
}

/**
 * Waits for the answer to `request`, which gets a later deadline so that it never gives up first, and a signal when the wait is over.
 * @throws Failure `reasons.waits` at the deadline, `reasons.hung` after a standstill of `stall_timeout`, or `storage-hung`; what `request`
 * throws.
 */
export async function awaitAnswer<T>(
  daemon: Daemon,
  request: (deadline: Deadline, stop: AbortSignal) => Promise<T>,
  deadline: Deadline,
): Promise<T> {
  const began = performance.now();
  const over = new AbortController();
  const answer = request(Deadline.in(deadline.remaining() + sampleMs), over.signal);
  let punctualSamples = 0;
  try {
    for (;;) {
      const sampleDue = Deadline.in(2 * sampleMs);
      const result = await raceTimeout(answer, deadline.limit(sampleMs), pending);
      if (result !== pending) {
        clearStall(daemon.name);
        return result;
      }

      // A late sample means that this process has stalled too. The daemon then gets a few more samples to answer or show progress.
      punctualSamples = sampleDue.passed() ? 0 : punctualSamples + 1;
      const canJudge = punctualSamples > sustainedSamples + 1;
      const silence = recordSilence(daemon);

      if (mustGiveUpOnStorage()) throw storageFailure(daemon, silence);
      if (canJudge && silence.standstill.isTooLong) throw hungFailure(daemon, silence);
      if (canJudge && hasCommandWaitedEnough(silence)) throw waitsFailure(daemon, silence, began);
      if (deadline.remaining() < 1) throw waitsFailure(daemon, silence, began);
    }
  } catch (error) {
    over.abort();
    throw error;
  }
}

/** Samples the daemon, and times its standstill. While the storage keeps a request waiting, the standstill is not the daemon's. */
function recordSilence({ name, sample }: Daemon): Silence {
  const { progress, isWorking, backlog } = sample();
  if (isWorking || hasStuckStorageRequest()) clearStall(name);
  const measured = backlog ? `${backlog}; ${hostLoadText()}` : hostLoadText();
  return { standstill: recordStall(name, progress), measured };
}

/** No answer will come once the storage has stood still for `stall_timeout`. A monitor leaves that failure to xcat-shareddata. */
function mustGiveUpOnStorage(): boolean {
  return runningAction()?.name !== 'monitor' && hasStuckStorageRequest() && hasStorageStalled();
}

function hasCommandWaitedEnough({ standstill }: Silence): boolean {
  return runningAction() === undefined && standstill.seconds >= commandSeconds;
}

function storageFailure({ name }: Daemon, { measured }: Silence): Failure {
  return new Failure('storage-hung', `the shared storage hangs, and ${name} has not answered (${measured})`);
}

function hungFailure({ name, reasons }: Daemon, { standstill, measured }: Silence): Failure {
  const message = `${name} hangs: no answer and no progress for ${standstill.seconds} s (${measured})`;
  return new Failure(reasons.hung, message).withDetails({ symptom: 'no-progress' });
}

function waitsFailure({ name, reasons }: Daemon, { standstill, measured }: Silence, began: number): Failure {
  const waited = Math.round((performance.now() - began) / 1000);
  const details = `last progress ${standstill.seconds} s ago; ${measured}`;
  return new Failure(reasons.waits, `${name} has not answered in ${waited} s (${details})`);
}

/**
 * Returns a function for each sample, which tells whether one of the processes keeps being runnable, or keeps raising its `counter` by at
 * least `step`.
 */
export function busyProcessDetector(
  counter: (pid: number) => number = () => 0,
  step = 1,
): (pids: readonly number[]) => boolean {
  let processes = new Map<number, { readonly count: number; readonly samples: number }>();
  const sample = (pid: number) => {
    const before = processes.get(pid);
    const count = counter(pid);
    const hasWorked = before && (count - before.count >= step || anyThreadIs(pid, 'R'));
    return [pid, { count, samples: hasWorked ? before.samples + 1 : 0 }] as const;
  };
  return (pids) => {
    processes = new Map(pids.map(sample));
    return [...processes.values()].some(({ samples }) => samples >= sustainedSamples);
  };
}
