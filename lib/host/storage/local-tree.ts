import { PassThrough } from 'node:stream';
import { isBelow } from '../files/paths';
import { type CommandResult, type RunOptions, run, runOk } from '../programs/run';
import { isSingleNodeFileSystem, type Mount, mountAt, readMounts, resolveSymlinks } from './mounts';
import { inNamespace } from './namespaces';
import { isBindMounted, originalPath, type SharedPath, sharedPathState } from './shared-path';
import { isPseudo, mountsBelow } from './submounts';

// Access to this node's own content of a path, also while the shared data covers it.

/** A directory or single file. */
export interface FileTree {
  readonly path: string;
  /** A process in whose mount namespace the path leads there. */
  readonly namespace?: number;
  readonly mounts: readonly Submount[];
}

export interface Submount extends Mount {
  /** The mount point relative to the tree, with a leading slash. */
  readonly name: string;
  /** A local disk that is mounted only here. Anything else, such as a filer or an image, may have other users. */
  readonly isOwnDisk: boolean;
  /** Its files can also be written through another path or by another host, so a copy of them would fall behind. */
  readonly hasOtherWriters: boolean;
}

export function fileTreeAt(path: string, mounts = readMounts()): FileTree {
  const top = resolveSymlinks(mounts, path);
  const describe = (mount: Mount): Submount => ({
    ...mount,
    name: mount.mountPoint.slice(top.length),
    isOwnDisk: isOwnDisk(mount, mounts),
    hasOtherWriters: hasOtherWriters(mount, mounts),
  });
  return { path, mounts: mountsBelow(mounts, top).map(describe) };
}

function isOwnDisk(mount: Mount, mounts: readonly Mount[]): boolean {
  const isImage = /^\/dev\/(loop|sr)\d/.test(mount.source);
  return (
    isSingleNodeFileSystem(mount) && !isImage && mounts.every((one) => one === mount || one.device !== mount.device)
  );
}

const imageTypes = ['iso9660', 'udf', 'squashfs', 'erofs'];

function hasOtherWriters(mount: Mount, mounts: readonly Mount[]): boolean {
  if (isPseudo(mount) || imageTypes.includes(mount.type)) return false;
  if (!isSingleNodeFileSystem(mount)) return true;
  // Subvolumes of Btrfs are on one device too, but none shows the files of another.
  const shows = (outer: Mount, inner: Mount) => outer.root === '/' || isBelow(inner.root, [outer.root]);
  const others = mounts.filter((one) => one.device === mount.device && one.mountPoint !== mount.mountPoint);
  return others.some((other) => shows(other, mount) || shows(mount, other));
}

/** The local content as it would be without a bind mount over it. */
function localTree(attachment: SharedPath, mounts: readonly Mount[]): FileTree {
  const { path } = attachment;
  if (sharedPathState(attachment, mounts) !== 'attached') return fileTreeAt(path, mounts);
  const cover = mountAt(mounts, path);
  if (!cover) return fileTreeAt(originalPath(path), mounts);
  const ofSharedData = [cover, ...mountsBelow(mounts, path)];
  return fileTreeAt(
    path,
    mounts.filter((mount) => !ofSharedData.includes(mount)),
  );
}

/** What is mounted inside the local content of a path. */
export function localSubmounts(attachment: SharedPath, mounts = readMounts()): readonly Submount[] {
  return localTree(attachment, mounts).mounts;
}

const holdMs = 24 * 3600_000;

/** Runs `work` with the local content of a path. No other process sees a change. @throws Failure as runOk; what `work` throws. */
export async function runWithLocalTree<T>(attachment: SharedPath, work: (tree: FileTree) => Promise<T>): Promise<T> {
  const tree = localTree(attachment, readMounts());
  if (!isBindMounted(readMounts(), attachment)) return work(tree);
  // cat prints its process id, and keeps the namespace until its input ends, as it does when we are killed. A slave namespace follows the
  // host's unmounts, so it does not keep the shared disk mounted in a failover.
  const words = ['--mount', '--propagation=slave', 'cat', '/proc/self/stat', '-'];
  const input = new PassThrough();
  try {
    const namespace = await new Promise<number>((resolve, reject) => {
      const onOutput = (text: string) => resolve(Number.parseInt(text, 10));
      runOk('unshare', words, { input, onOutput, timeoutMs: holdMs }).catch(reject);
    });
    await runOk(...inNamespace(namespace, 'umount', ['--lazy', '--internal-only', '--no-mtab', tree.path]));
    return await work({ ...tree, namespace });
  } finally {
    input.end();
  }
}

/** The path by which this process reaches a tree. rsync and df would resolve it to the covering mount: use `runInTree` for programs. */
export function reachablePath({ path, namespace }: FileTree): string {
  return namespace === undefined ? path : `/proc/${namespace}/root${path}`;
}

/** Like runWithLocalTree, for several paths. `work` gets the trees by path. */
export function runWithLocalTrees<T>(
  [first, ...rest]: readonly SharedPath[],
  work: (trees: ReadonlyMap<string, FileTree>) => Promise<T>,
): Promise<T> {
  if (!first) return work(new Map());
  return runWithLocalTree(first, (tree) =>
    runWithLocalTrees(rest, (trees) => work(new Map([...trees, [first.path, tree]]))),
  );
}

/** The path by which this process reaches this node's own file. */
export function localFile(path: string, trees: ReadonlyMap<string, FileTree>): string {
  const [top, tree] = [...trees].find(([one]) => isBelow(path, [one])) ?? [];
  return top && tree ? reachablePath(tree) + path.slice(top.length) : path;
}

/** Runs a program for which `tree.path` leads to the tree. */
export function runInTree(
  { namespace }: FileTree,
  program: string,
  args: readonly string[],
  options: RunOptions,
): Promise<CommandResult> {
  return run(...inNamespace(namespace, program, args), options);
}
