import { availableParallelism, cpus } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { processesIn, stalledMicroseconds } from '../cgroup';
import { run } from '../host';
import { type InstanceRecord, machineNames } from '../instance';
import { type Guest, guestOf } from './hardware';

// Each system call in a guest is a switch between two processes of the host, which costs least on one core. So a guest is pinned, and
// the lab has to spread the load itself.

/** The command that starts a guest's kernel on its first core. */
export function pinned({ index }: Guest): string[] {
  return ['taskset', '--cpu-list', String(index % availableParallelism())];
}

/** For as long as this process runs, moves the guest that waits most to a core that is mostly idle. */
export async function balanceCores(lab: InstanceRecord): Promise<never> {
  const groups = machineNames(lab).map((name) => guestOf(lab, name).group);
  const sample = () => ({
    waitedMs: groups.map((group) => stalledMicroseconds(group) / 1000),
    idleMs: cpus().map(({ times }) => times.idle),
  });
  for (;;) {
    // At random, so that two labs do not both move to the same core.
    const periodMs = 3000 + 4000 * Math.random();
    const before = sample();
    await sleep(periodMs);
    const after = sample();
    const guest = largestIncrease(before.waitedMs, after.waitedMs);
    const core = largestIncrease(before.idleMs, after.idleMs);
    if (guest.by > periodMs / 3 && core.by > periodMs / 2) await move(groups[guest.index] ?? '', core.index);
  }
}

function largestIncrease(before: readonly number[], after: readonly number[]): { index: number; by: number } {
  const increases = after.map((value, index) => value - (before[index] ?? 0));
  const by = Math.max(...increases);
  return { index: increases.indexOf(by), by };
}

async function move(group: string, core: number): Promise<void> {
  const args = ['--max-args=1', 'taskset', '--all-tasks', '--pid', '--cpu-list', String(core)];
  // Some of the processes will have ended meanwhile.
  await run('xargs', args, { input: processesIn(group).join('\n') }).catch(() => undefined);
}
