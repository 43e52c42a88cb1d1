import { run } from '../system/run';

/** Runs systemctl, waits for its job, and returns whether it exited with 0. */
export async function systemctl(...args: readonly string[]): Promise<boolean> {
  return (await run('systemctl', args)).code === 0;
}

/** True when the unit is active. */
export async function isActive(unit: string): Promise<boolean> {
  return systemctl('--quiet', 'is-active', unit);
}
