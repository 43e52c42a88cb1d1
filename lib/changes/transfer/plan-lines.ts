import { type Mount, readMounts, resolveSymlinks } from '../../host/storage/mounts';
import { mountsBelow, mountText, outermostMounts, pseudoMountsBelow } from '../../host/storage/submounts';
import { isFile } from './file-operations';

// How a plan describes a copy.

/** Returns the lines of a plan that say what a copy does with the mounts inside `tree`. */
export function mountPlanLines(tree: string, mounts: readonly Mount[] = readMounts()): string[] {
  const top = resolveSymlinks(mounts, tree);
  const pseudo = pseudoMountsBelow(top, mounts);
  const copied = outermostMounts(mountsBelow(mounts, top)).filter((mount) => !pseudo.includes(mount));
  return [
    ...pseudo.map(skippedMountText),
    ...copied.map((mount) => `copy the content of ${mountText(mount)} too: unmount it first if that is not wanted`),
  ];
}

/** rsync's source and target, for a plan. */
export function rsyncPaths(from: string, to: string): string {
  return isFile(from) ? `${from} ${to}` : `${from}/ ${to}/`;
}

export function skippedMountText(mount: Mount): string {
  return `skip ${mountText(mount)}: a pseudo file system is mounted there`;
}
