import { hasSelinux } from '../files/atomic-file';
import { lacksAclSupport, readMounts, resolveMount } from '../storage/mounts';

/** Whether the file system at a path stores a label for each file. Without SELinux, a label is an extended attribute like any other. */
export function holdsLabels(path: string, mounts = readMounts()): boolean {
  const mount = resolveMount(mounts, path);
  return hasSelinux() ? mount?.hasLabels === true : !lacksAclSupport(mount?.type);
}

/** Whether these mount options give all files one label. */
export function hidesLabels(options = ''): boolean {
  return /(^|,)context=/.test(options);
}
