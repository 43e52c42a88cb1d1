import { openSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { stalledMicroseconds } from '../cgroup';
import { type InstanceRecord, instanceDirectory, machineNames } from '../instance';
import { compileLibrary } from '../library';
import { guestOf } from './hardware';

// On a busy host a guest gets a fraction of a core, and the timeouts of xcatha, corosync and DRBD would expire on healthy nodes. So the
// guests of a lab share a clock that leaves out the time in which one of them waits for a processor.

const sampleMs = 200;

/** Even on an overloaded host, this part of the time passes. */
const leastSpeed = 0.1;

export const clockLibrary = (lab: string) => join(instanceDirectory(lab), 'clock.so');
/** One 64-bit count of nanoseconds, which the guests have mapped. */
const counter = (lab: string) => join(instanceDirectory(lab), 'stolen');

export async function makeClock(lab: string): Promise<void> {
  writeFileSync(counter(lab), new BigInt64Array(1));
  await compileLibrary('guest-clock.c', clockLibrary(lab));
}

/** The environment variable that tells the library where the lab's clock is. */
export function clockVariable(lab: string): string {
  return `LAB_STOLEN=${counter(lab)}`;
}

/** Counts the stolen time for as long as this process runs. */
export function keepClock(lab: InstanceRecord): void {
  const file = openSync(counter(lab.name), 'r+');
  const groups = machineNames(lab).map((name) => guestOf(lab, name).group);
  const sample = () => ({ atMs: performance.now(), stalls: groups.map(stalledMicroseconds) });
  let last = sample();
  let stolenMs = 0;
  setInterval(() => {
    const now = sample();
    const longestMs = Math.max(0, ...now.stalls.map((stall, index) => stall - (last.stalls[index] ?? 0))) / 1000;
    stolenMs += Math.min(longestMs, (now.atMs - last.atMs) * (1 - leastSpeed));
    writeSync(file, BigInt64Array.of(BigInt(Math.round(stolenMs * 1e6))), 0, 8, 0);
    last = now;
  }, sampleMs);
}
