import { existsSync, realpathSync, type Stats, statSync } from 'node:fs';
import { isBelow } from '../../host/files/paths';
import { checkPathCanBeShared } from '../../host/storage/attach-detach';
import { isNetworkMount, mountOf, readMounts, resolveSymlinks } from '../../host/storage/mounts';
import type { AttachMode, SharedPath } from '../../host/storage/shared-path';
import { errorText } from '../../ocf/failure';

/** A path of this node that is not attached. */
export interface LocalPath {
  readonly path: string;
  readonly kind: 'directory' | 'file' | 'other' | 'absent';
  /** The path with all symbolic links resolved. */
  readonly real: string;
  /** The type of its file system, if that is a network mount. Such a path is not examined further. */
  readonly remoteType?: string;
  /** The mount points at and below it. */
  readonly mounts: readonly string[];
}

/** Throws system errors. */
export function localPath(path: string): LocalPath {
  const all = readMounts();
  const mounts = all.map(({ mountPoint }) => mountPoint).filter((mountPoint) => isBelow(mountPoint, [path]));
  const home = mountOf(all, resolveSymlinks(all, path));
  if (home && isNetworkMount(home)) return { path, kind: 'other', real: path, remoteType: home.type, mounts };
  if (!existsSync(path)) return { path, kind: 'absent', real: path, mounts };
  return { path, kind: kindOf(statSync(path)), real: realpathSync(path), mounts };
}

function kindOf(stats: Stats): LocalPath['kind'] {
  if (stats.isDirectory()) return 'directory';
  return stats.isFile() ? 'file' : 'other';
}

/** Why the shared data cannot be attached at a path, if it cannot. */
export function whyPathCannotBeShared(attachment: SharedPath, mode: AttachMode): string | undefined {
  try {
    checkPathCanBeShared(attachment, mode);
    return undefined;
  } catch (error) {
    return errorText(error);
  }
}
