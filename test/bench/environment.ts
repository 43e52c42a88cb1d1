import { execFileSync } from 'node:child_process';
import { cpus, totalmem } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Site } from '../cluster/support/site';
import { projectRoot } from '../lab/paths';

/** The commit of this tree, for a report. */
export function describeCommit(): string {
  try {
    const words = ['describe', '--always', '--dirty= with uncommitted changes', '--exclude=*'];
    return execFileSync('git', words, { cwd: projectRoot(), encoding: 'utf8', stdio: 'pipe' }).trim();
  } catch {
    return 'unknown'; // not a git checkout
  }
}

export function describeHardware(): string {
  return `${cpus().length} cores (${cpus()[0]?.model.trim()}), ${Math.round(totalmem() / 2 ** 30)} GiB of memory`;
}

/** How many cores are in use now. The load average would still include the build, or the benchmark's previous pair. */
export async function busyCores(): Promise<number> {
  const sampleMs = 2000;
  const busyMs = () => cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys, 0);
  const before = busyMs();
  await sleep(sampleMs);
  return (busyMs() - before) / sampleMs;
}

/** What the nodes of a site run. */
export async function describeSoftware({ lab, engine }: Site): Promise<string> {
  const version = async (program: string, option: string) =>
    /\d+\.\d+\.\d+/.exec(await lab.node('mn1').run([program, option]))?.[0];
  const xcat = process.env.LAB_XCAT ? 'the real xCAT' : 'the stand-in for xCAT';
  const [pacemaker, corosync] = [await version('pacemakerd', '--version'), await version('corosync', '-v')];
  return `Pacemaker ${pacemaker}, corosync ${corosync}, ${xcat} on ${engine.word}`;
}
