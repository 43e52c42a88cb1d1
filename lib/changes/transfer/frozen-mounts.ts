import { type Finding, problem } from '../../findings/finding';
import { isBelow } from '../../host/files/paths';
import { type BootMount, bootMounts } from '../../host/storage/boot-mounts';
import { fileTreeAt } from '../../host/storage/local-tree';
import { type Mount, mountAt, readMounts, resolveSymlinks } from '../../host/storage/mounts';
import { isPseudo, mountText, outermostMounts } from '../../host/storage/submounts';
import { Deadline } from '../../ocf/deadline';

// The shared copy of a path covers the mounts in it. That is harmless only if the copy has their content, and nothing else changes that.

const queryMs = 60_000;

/** The mounts that keep these local paths from being copied and covered. @throws Failure as runOk; system errors. */
export async function frozenMountProblems(paths: readonly string[]): Promise<Finding[]> {
  if (paths.length === 0) return [];
  const atBoot = await bootMounts(Deadline.in(queryMs));
  const mounts = readMounts();
  return paths.flatMap((path) => [...liveMountProblems(path, mounts), ...absentMountProblems(path, mounts, atBoot)]);
}

export function liveMountProblems(path: string, mounts: readonly Mount[]): Finding[] {
  const all = fileTreeAt(path, mounts).mounts;
  // Nothing in a pseudo file system is copied.
  const pseudo = all.filter(isPseudo).map(({ mountPoint }) => mountPoint);
  const live = all.filter(({ hasOtherWriters, mountPoint }) => hasOtherWriters && !isBelow(mountPoint, pseudo));
  return outermostMounts(live).map((mount) =>
    problem(
      `${mountText(mount)} is a mount, and files that are added to its source would never appear in the shared ${path}`,
      [
        'unmount it, and remove it from /etc/fstab or wherever it is configured',
        'then move its content there, or put a symbolic link there: to a local directory that you give to --share, or to network storage that both hosts mount',
      ],
    ),
  );
}

export function absentMountProblems(path: string, mounts: readonly Mount[], atBoot: readonly BootMount[]): Finding[] {
  const top = resolveSymlinks(mounts, path);
  return atBoot.flatMap(({ file, source, mountPoint }) => {
    const place = resolveSymlinks(mounts, mountPoint);
    // The source of a pseudo file system is a mere word.
    if (!isBelow(place, [top]) || mountAt(mounts, place) || !/[/=:]/.test(source)) return [];
    const evidence = `${file} mounts ${mountPoint} at boot, but it is not mounted now, so the shared ${path} would lack its content`;
    return problem(evidence, 'mount it, or remove it from that file');
  });
}
