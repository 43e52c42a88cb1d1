import { run, runOk } from '../../host/programs/run';
import { type DrbdState, drbdState } from '../../host/storage/drbd';
import { Deadline, waitUntil } from '../../ocf/deadline';
import { drbdResource } from './resource-file';

// Controls the resource directly, before Pacemaker manages it. All functions are idempotent, and throw Failure as runOk.

/** Longer than a fence handler waits, ms. */
const drbdCommandMs = 180_000;

export async function drbdadm(...words: string[]): Promise<void> {
  await runOk('drbdadm', [...words, drbdResource], { timeoutMs: drbdCommandMs });
}

/** Undefined while the resource is down. */
export function localDrbdState(): Promise<DrbdState | undefined> {
  return drbdState(drbdResource, Deadline.in(drbdCommandMs));
}

/**
 * Makes the first node Primary, also after a reboot. That takes --force: until Pacemaker has the clone, the fence-peer handler cannot
 * declare the absent peer outdated. A connected Primary is still refused.
 */
export async function forcePrimary(major: number, isNew: boolean): Promise<void> {
  if (isNew || (await localDrbdState())?.disk !== 'UpToDate') await attachDisconnected(major);
  await drbdadm('primary', '--force');
}

/** Brings the resource up without a connection, so that nothing written to it can reach another disk. */
async function attachDisconnected(major: number): Promise<void> {
  await takeDrbdDown();
  if (major >= 9) return drbdadm('adjust', '--skip-net');
  for (const command of ['new-resource', 'new-minor', 'attach']) await drbdadm(command);
}

/** Makes the resource Secondary. Retries, because udev briefly opens the device after a write and DRBD refuses meanwhile. */
export async function demote(): Promise<void> {
  const isDemoted = async (): Promise<boolean> => (await run('drbdadm', ['secondary', drbdResource])).code === 0;
  if ((await localDrbdState())?.role !== 'Primary') return;
  if (!(await waitUntil(isDemoted, Deadline.in(20_000), 1000))) await drbdadm('secondary');
}

export async function takeDrbdDown(): Promise<void> {
  await demote();
  if (await localDrbdState()) await runOk('drbdsetup', ['down', drbdResource], { timeoutMs: drbdCommandMs });
}
