import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { Lab } from './lab';
import { withLock } from './lock';
import type { LabOptions } from './plan';

/**
 * The disks that many labs of one run of the tests begin with (`LabOptions.disks`): the first that needs them brings a lab up, does the work
 * on it, and copies them. Undefined outside such a run, whose LAB_DISKS names a directory for them.
 */
export async function sharedDisks(
  name: string,
  options: LabOptions,
  prepare: (lab: Lab) => Promise<unknown> = async () => undefined,
): Promise<string | undefined> {
  if (!process.env.LAB_DISKS) return undefined;
  const directory = join(process.env.LAB_DISKS, name);
  await withLock(directory, async () => {
    if (existsSync(directory)) return;
    const lab = await Lab.up(options);
    try {
      await prepare(lab);
      await Promise.all(lab.nodes.filter((node) => node.hasPower()).map((node) => node.poweroff()));
      await lab.copyDisks(directory);
    } finally {
      await lab.down();
    }
  });
  return directory;
}
