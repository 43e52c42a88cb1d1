import {
  lstatSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmdirSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { Deadline } from '../../ocf/deadline';
import { errnoOf, Failure } from '../../ocf/failure';
import { readLocalFile } from '../files/local-file';
import { freeName, isBelow, isThere, linkTarget } from '../files/paths';
import { processesUsing } from '../programs/processes';
import { failureText, run } from '../programs/run';
import { isBindOf, isSingleNodeFileSystem, type Mount, mountAt, mountOf, readMounts } from './mounts';
import { pathBehindLinks, rememberStuckChild, stuckChild } from './storage';
import { isPseudo, mountsBelow, mountText, outermost, pseudoMountsBelow } from './submounts';
import type { Say } from './unmounting';

/** A local path and the directory on shared storage that is to be seen there. */
export interface Attachment {
  readonly path: string;
  readonly source: string;
  /** The source is a single file. */
  readonly isFile?: boolean;
  /** How it was attached or has to be, and the file system that the source was on then; see located. */
  readonly by?: AttachMode;
  readonly device?: string | undefined;
  /** The mount that was at the path before, and is there again afterwards: a file system of this host's own. */
  readonly over?: string | undefined;
  /** Mount points below the source that the site had before it was attached, such as another disk: they stay. */
  readonly siteMounts?: readonly string[] | undefined;
}

/** How a path is made to show the shared directory: see the agent xcat-shareddata. */
export type AttachMode = 'symlink' | 'bind';

/** `detached`: the path is this node's own, or not there. `foreign`: a link or mount that we did not place, and leave alone. */
export type AttachmentState = 'attached' | 'detached' | 'foreign';

/** Where the local original of a path is kept while a link replaces it. */
export function asidePath(path: string): string {
  return `${path}.xcatha-local`;
}

/** Where content is kept that has replaced a link and is not in the shared data. */
function newerPath(path: string): string {
  return `${path}.xcatha-newer`;
}

/** The directories that are kept so for a path. Throws system errors. */
export function keptNewerDirectories(path: string): string[] {
  const parent = dirname(path);
  const beside = isThere(parent) ? readdirSync(parent).map((name) => join(parent, name)) : [];
  return beside.filter((each) => each.startsWith(newerPath(path)));
}

/**
 * Notes for attachments that are remembered what will tell later what is ours: a bind mount outlives the mount of the shared
 * directory that it was taken from, and a directory in the place of a link has come after it.
 */
export function withMountDetails(
  attachments: readonly Attachment[],
  by: AttachMode,
  before: readonly Attachment[] = [],
): Attachment[] {
  const mounts = readMounts();
  return attachments.map((attachment) => {
    const { path, source } = attachment;
    const over = isBindOf(mounts, path, source) ? undefined : mountAt(mounts, path)?.id;
    // What was mounted since an earlier start is not the site's.
    const earlier = before.find((one) => one.path === path);
    const siteMounts = earlier ? (earlier.siteMounts ?? []) : storageMountedBelow(mounts, source);
    return {
      ...attachment,
      by: attachment.by ?? by,
      device: mountOf(mounts, source)?.device,
      ...(over === undefined ? {} : { over }),
      ...(siteMounts.length === 0 ? {} : { siteMounts }),
    };
  });
}

function storageMountedBelow(mounts: readonly Mount[], source: string): string[] {
  const below = mountsBelow(mounts, pathBehindLinks(mounts, source));
  return below.filter((mount) => !isPseudo(mount)).map(({ mountPoint }) => mountPoint);
}

/**
 * What somebody has mounted below an attached path, and a detach unmounts. With a link it is below the source; below a bind mount it
 * usually shows in both places. Where the path is not attached: the pseudo file systems below it.
 */
export function strayMounts(attachment: Attachment, mounts = readMounts()): Mount[] {
  const { path, source, siteMounts = [] } = attachment;
  if (attachmentState(attachment, mounts) !== 'attached') return pseudoMountsBelow(path, mounts);
  const places = [...(isBound(mounts, attachment) ? [path] : []), pathBehindLinks(mounts, source)];
  const below = places.flatMap((place) => mountsBelow(mounts, place));
  return below.filter(({ mountPoint }) => !siteMounts.includes(mountPoint));
}

/** The same for people: the top of each tree, once, below the local path. */
export function strayMountTexts(attachment: Attachment, mounts = readMounts()): string[] {
  const source = pathBehindLinks(mounts, attachment.source);
  const local = (text: string) => (text.startsWith(`${source}/`) ? attachment.path + text.slice(source.length) : text);
  return [...new Set(outermost(strayMounts(attachment, mounts)).map(mountText).map(local))];
}

/** Whether the shared directory is mounted at the path, by us. */
function isBound(mounts: readonly Mount[], { path, source, device, over }: Attachment): boolean {
  if (isBindOf(mounts, path, source)) return true;
  const there = mountAt(mounts, path);
  return device !== undefined && there?.device === device && there.id !== over;
}

/** Looks at the local disk and the kernel's mount table only: shared storage that hangs cannot block it. */
export function attachmentState(attachment: Attachment, mounts = readMounts()): AttachmentState {
  const { path, source } = attachment;
  if (isBound(mounts, attachment)) return 'attached';
  if (mountAt(mounts, path)) return 'foreign';
  const link = linkTarget(path);
  if (link === undefined) return 'detached';
  return link === source ? 'attached' : 'foreign';
}

/** Whether a file system of this host's own is mounted at a path, below the shared data where that is attached. */
export function hasOwnFileSystem({ path, source }: Attachment, mounts = readMounts()): boolean {
  const there = mounts.filter(({ mountPoint }) => mountPoint === path);
  return there.length > (isBindOf(mounts, path, source) ? 1 : 0);
}

/** How many bytes the disk of that file system has; undefined where it is on none of its own, as with Btrfs and NFS. */
export function ownDiskSize(path: string): number | undefined {
  const own = readMounts().find(({ mountPoint }) => mountPoint === path);
  const sectors = own && readLocalFile(`/sys/dev/block/${own.device}/size`);
  return sectors === undefined ? undefined : Number(sectors) * 512;
}

/** Those that are not (or no longer) attached, by one look at the mount table. */
export function notAttached(attachments: readonly Attachment[]): Attachment[] {
  const mounts = readMounts();
  return attachments.filter((attachment) => attachmentState(attachment, mounts) !== 'attached');
}

/**
 * Refuses before anything is touched. A file system of this host's own, as many sites have one for /install, is covered by a bind mount
 * like any directory. @throws Failure `path-foreign` or `path-mounted`, naming the path and the way out.
 */
export function checkAttachable(attachment: Attachment, mode: AttachMode): void {
  const { path, by = mode } = attachment;
  const state = attachmentState(attachment);
  if (state === 'attached') return;
  if (mountAt(readMounts(), path)) {
    if (by === 'bind') return;
    throw new Failure('path-mounted', `${path} is a mount point, which a link cannot replace; use attach=bind`);
  }
  if (state === 'foreign') {
    const there = resolve(dirname(path), linkTarget(path) ?? '');
    const mount = `rm ${path} && mkdir ${path} && mount --bind ${there} ${path}, and the same in /etc/fstab`;
    const way = by === 'bind' ? `have a mount lead there instead: ${mount}` : 'put a directory in its place';
    throw new Failure('path-foreign', `${path} is a link to ${there}, which is not in this shared directory; ${way}`);
  }
}

/** Makes a path show its shared directory. Right from any state that an interrupted attach or detach has left. Throws system errors. */
export async function attach(
  attachment: Attachment,
  mode: AttachMode,
  deadline: Deadline,
  say: Say = () => undefined,
): Promise<void> {
  if (attachmentState(attachment) === 'attached') return;
  const { path, source, isFile, by = mode } = attachment;
  if (by === 'bind') {
    makeDirectory(isFile ? dirname(path) : path);
    if (isFile && !isThere(path)) writeFileSync(path, '', { mode: 0o600 });
    if (mountAt(readMounts(), path)) await leavePeerGroup(path, deadline);
    const result = await run('mount', ['--bind', source, path], { deadline, timeoutMs: 15_000 });
    if (result.code !== 0) throw new Failure('bind', `cannot attach ${path}: ${failureText(result)}`);
  } else {
    makeDirectory(dirname(path));
    clearPath(path, say);
    if (isThere(path)) putAside(path);
    symlinkSync(source, path);
  }
}

/**
 * Where a mount is itself a bind of another directory, what is mounted over it would appear there too, and be kept busy from there. Shared
 * again: a service in a namespace of its own has to lose the shared data when this host does.
 */
async function leavePeerGroup(path: string, deadline: Deadline): Promise<void> {
  for (const kind of ['--make-private', '--make-shared'])
    await run('mount', [kind, path], { deadline, timeoutMs: 15_000 });
}

/**
 * Where the local original waits beside a path, what stands at the path itself has come later: it is kept under another name. An
 * empty directory, such as the upgrade of a package leaves behind, is removed.
 */
function clearPath(path: string, say: Say): void {
  if (!isThere(path) || !isThere(asidePath(path))) return;
  if (linkTarget(path) !== undefined || mountAt(readMounts(), path)) return;
  if (lstatSync(path).isDirectory() && readdirSync(path).length === 0) {
    rmdirSync(path);
    return;
  }
  const kept = freeName(newerPath(path));
  renameSync(path, kept);
  say(`${path} had newer content than ${asidePath(path)}, which is not in the shared data: it is kept in ${kept}`);
}

function putAside(path: string): void {
  try {
    renameSync(path, asidePath(path));
  } catch (error) {
    // An overlay whose lower layer holds the directory, as on hosts that run from an image.
    if (errnoOf(error) !== 'EXDEV') throw error;
    throw new Failure('path-fixed', `the file system of ${path} does not allow renaming it; use attach=bind`);
  }
}

/**
 * Takes a path off its shared directory, whichever way it was attached, with all that was mounted below it, and brings the local
 * original back. A link or mount that we did not place at the path stays. Needs neither the shared storage nor free space.
 * @throws Failure `path-busy` when the kernel still shows the shared directory there.
 */
export async function detach(attachment: Attachment, deadline: Deadline, say: Say = () => undefined): Promise<void> {
  const { path, source, by } = attachment;
  await unmountStrays(attachment, deadline, say);
  await unmountImages(attachment, deadline, say);
  if (isBound(readMounts(), attachment)) await unmount(attachment, deadline, say);
  if (linkTarget(path) === source) unlinkSync(path);
  else if (by === 'symlink') clearPath(path, say);
  if (!isThere(path) && isThere(asidePath(path))) renameSync(asidePath(path), path);
}

/** What only a stop needs is not loaded by a monitor. */
function unmounting() {
  return import('./unmounting.js');
}

/** They keep the shared file system busy, and their content is not on the next node. Out of reach while the storage hangs. */
async function unmountStrays(attachment: Attachment, deadline: Deadline, say: Say): Promise<void> {
  const { path, source } = attachment;
  const mounts = readMounts();
  if (attachmentState(attachment, mounts) !== 'attached' || stuckChild(path)) return;
  const home = mountAt(mounts, path) ?? mountOf(mounts, pathBehindLinks(mounts, source));
  if (home === undefined || strayMounts(attachment, mounts).length === 0) return;
  const { unmountAll } = await unmounting();
  // Half of the time is left for the path itself.
  await unmountAll(() => strayMounts(attachment), home, deadline.within(deadline.remaining() / 2), say);
}

/**
 * A mounted image file, such as an ISO that copycds is reading, keeps the file system busy that it lies on, and no process shows that. Where
 * that file system has to be unmounted, so does the image. Never throws.
 */
async function unmountImages({ path, source }: Attachment, deadline: Deadline, say: Say): Promise<void> {
  const mounts = readMounts();
  const home = mountOf(mounts, source);
  if (home === undefined || !isSingleNodeFileSystem(home)) return;
  const { endProcessesUsing, imageOf } = await unmounting();
  for (const { source: device, mountPoint } of mounts) {
    const image = imageOf(device);
    if (image === undefined || !isBelow(image, [path, source])) continue;
    say(`unmounting ${mountPoint}: its image ${image} is in the shared data`);
    const unmounted = async () => (await run('umount', [mountPoint], { deadline, timeoutMs: 5000 })).code === 0;
    if (await unmounted()) continue;
    await endProcessesUsing(mountPoint, deadline, say);
    await unmounted();
  }
}

async function unmount(attachment: Attachment, deadline: Deadline, say: Say): Promise<void> {
  const { path } = attachment;
  const { endProcessesUsing, makePrivate, unmountCopies } = await unmounting();
  const stillThere = () => isBound(readMounts(), attachment);
  const tried = async (flag: '--recursive' | '--lazy'): Promise<string> => {
    const result = await run('umount', [flag, path], { deadline, timeoutMs: 5000 });
    if (result.survivor !== undefined) rememberStuckChild(path, result.survivor);
    return stillThere() ? failureText(result) : '';
  };
  const mount = mountAt(readMounts(), path);
  const forOneNode = mount !== undefined && isSingleNodeFileSystem(mount);
  // What could not be unmounted by itself goes with the path, and must not take the host's own mounts along.
  const hasMounts = mountsBelow(readMounts(), path).length > 0;
  const isolated = hasMounts ? await makePrivate(path, deadline) : undefined;
  if (isolated && isolated.code !== 0) throw busy(path, failureText(isolated));
  let problem = stuckChild(path) ? 'it hangs' : await tried('--recursive');
  if (problem !== '' && forOneNode) {
    await endProcessesUsing(path, deadline, say);
    if (!stuckChild(path)) problem = await tried('--recursive');
    if (problem !== '') await requireUnused(path, problem);
  }
  // This works on dead storage too.
  if (problem !== '') problem = await tried('--lazy');
  if (problem !== '') throw busy(path, problem);
  if (hasMounts && mount) await unmountCopies([mount], deadline, say);
}

function busy(path: string, problem: string): Failure {
  return new Failure('path-busy', `${path} cannot be detached from the shared directory: ${problem}`);
}

/**
 * A lazy unmount only hides a file system that somebody works on: the cluster would find nothing left to unmount and let the other
 * node mount it too, which destroys it. It is better to have this node fenced. Where storage hangs, its users cannot be seen.
 * @throws Failure `path-busy`.
 */
async function requireUnused(path: string, problem: string): Promise<void> {
  const users = processesUsing([path]);
  if (users.length === 0 && stuckChild(path)) return;
  const { processNamesText: namesOf } = await unmounting();
  throw busy(path, users.length > 0 ? `${namesOf(users)} still there` : problem);
}

/** Not mkdir's own way of making parents: where the kernel refuses a name, Node tries it again for ever. */
function makeDirectory(path: string): void {
  if (isThere(path)) return;
  makeDirectory(dirname(path));
  mkdirSync(path, { mode: 0o755 });
}
