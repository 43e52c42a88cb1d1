import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { entryExists, linkTarget } from '../files/paths';
import { isBindOf, type Mount, mountAt, readMounts } from './mounts';

/** A local path and the directory on shared storage that is to be seen there. */
export interface SharedPath {
  readonly path: string;
  readonly source: string;
  /** The source is a single file. */
  readonly isFile?: boolean;
  /** The attach mode, and the device of the source's file system at that time; see addMountDetails. */
  readonly by?: AttachMode;
  readonly device?: string | undefined;
  /** The id of the local mount that the bind mount covers, and that is visible again after a detach. */
  readonly over?: string | undefined;
  /** Mount points that the site had below the source before it was attached, such as another disk. A detach leaves them mounted. */
  readonly siteMounts?: readonly string[] | undefined;
}

/** How a path is made to show the shared directory: see the agent xcat-shareddata. */
export type AttachMode = 'symlink' | 'bind';

/** `detached`: the path is this node's own, or not there. `foreign`: a link or mount that we did not place, and leave alone. */
export type SharedPathState = 'attached' | 'detached' | 'foreign';

/** Where the local original of a path is kept while a link replaces it. */
export function originalPath(path: string): string {
  return `${path}.xcatha-local`;
}

/** Where content is kept that has replaced a link and is not in the shared data. */
export function newerCopyPath(path: string): string {
  return `${path}.xcatha-newer`;
}

/** Returns the PATH.xcatha-newer directories of a path. Throws system errors. */
export function newerCopyDirs(path: string): string[] {
  const parent = dirname(path);
  const beside = entryExists(parent) ? readdirSync(parent).map((name) => join(parent, name)) : [];
  return beside.filter((each) => each.startsWith(newerCopyPath(path)));
}

/** Whether our bind mount of the shared directory is at the path. */
export function isBindMounted(mounts: readonly Mount[], { path, source, device, over }: SharedPath): boolean {
  if (isBindOf(mounts, path, source)) return true;
  const there = mountAt(mounts, path);
  return device !== undefined && there?.device === device && there.id !== over;
}

/** Looks at the local disk and the kernel's mount table only: shared storage that hangs cannot block it. */
export function sharedPathState(attachment: SharedPath, mounts = readMounts()): SharedPathState {
  const { path, source } = attachment;
  if (isBindMounted(mounts, attachment)) return 'attached';
  if (mountAt(mounts, path)) return 'foreign';
  const link = linkTarget(path);
  if (link === undefined) return 'detached';
  return link === source ? 'attached' : 'foreign';
}

/** Whether a local file system is mounted at the path, even if the shared data covers it. */
export function hasLocalMount({ path, source }: SharedPath, mounts = readMounts()): boolean {
  const there = mounts.filter(({ mountPoint }) => mountPoint === path);
  return there.length > (isBindOf(mounts, path, source) ? 1 : 0);
}

/** Returns the attachments that are not attached. */
export function detachedPaths(attachments: readonly SharedPath[]): SharedPath[] {
  return attachments.filter((attachment) => sharedPathState(attachment) !== 'attached');
}
