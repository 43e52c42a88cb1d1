import { readlinkSync } from 'node:fs';
import { join, relative } from 'node:path';
import { attempt } from '../../ocf/failure';
import { readLocalFile } from '../files/local-file';
import { isBelow } from '../files/paths';
import { allProcesses } from '../programs/processes';
import { type Mount, mountAt, parseMounts, readMounts } from './mounts';

// The other mount namespaces of this host: those of sandboxed services, of containers and of `unshare`. Each has copies of the host's
// mounts, and a disk stays mounted as long as one copy does.

export interface Namespace {
  /** Its processes, first those that see all of it. */
  readonly pids: readonly number[];
  /** Its mounts at this moment; none once its processes have ended. */
  mounts(): Mount[];
  /** A process through which to run a program there. Undefined if a user or a container has chosen what that program would be. */
  entrance(): number | undefined;
}

export function otherNamespaces(): Namespace[] {
  const byId = new Map<string, number[]>();
  for (const pid of allProcesses()) {
    const id = link(pid, 'ns/mnt');
    if (id !== undefined) byId.set(id, [...(byId.get(id) ?? []), pid]);
  }
  byId.delete(link(process.pid, 'ns/mnt') ?? '');
  return [...byId].map(([id, pids]) => namespaceOf(id, pids));
}

function namespaceOf(id: string, members: readonly number[]): Namespace {
  // A process in a chroot sees only a part of its namespace.
  const seesAll = (pid: number) => link(pid, 'root') === '/';
  const pids = [...members.filter(seesAll), ...members.filter((pid) => !seesAll(pid))];
  const member = () => pids.find((pid) => link(pid, 'ns/mnt') === id);
  const mounts = () => {
    const pid = member();
    return pid === undefined ? [] : parseMounts(attempt(() => readLocalFile(`/proc/${pid}/mountinfo`)) ?? '');
  };
  const entrance = () => {
    const pid = member();
    if (pid === undefined || !seesAll(pid) || link(pid, 'ns/user') !== link(process.pid, 'ns/user')) return undefined;
    const [theirs, ours] = [mountAt(mounts(), '/'), mountAt(readMounts(), '/')];
    return theirs && ours && !showsSame(theirs, ours) ? undefined : pid;
  };
  return { pids, mounts, entrance };
}

function link(pid: number, name: string): string | undefined {
  return attempt(() => readlinkSync(`/proc/${pid}/${name}`));
}

/** The command that runs a program in the mount namespace of a process. `--namespace` of mount and umount needs util-linux 2.33. */
export function inNamespace(pid: number | undefined, program: string, args: readonly string[]): [string, string[]] {
  return pid === undefined ? [program, [...args]] : ['nsenter', ['--mount', `--target=${pid}`, program, ...args]];
}

/**
 * Returns those of another namespace's mounts that would keep the file system of `directory` mounted after the host has unmounted it. An
 * unmount reaches only the copies that still follow a mount of the host, and only if nothing else is mounted in them. Mounts
 * that show nothing of `directory` are left to whoever else uses the disk.
 */
export function mountsKeeping(
  directory: string,
  home: Mount,
  ours: readonly Mount[],
  theirs: readonly Mount[],
): Mount[] {
  const root = join(home.root, relative(home.mountPoint, directory));
  const isIn = (path: string, top: string) => top === '/' || isBelow(path, [top]);
  const showsData = (mount: Mount) =>
    mount.device === home.device && isIn(mount.root, home.root) && (isIn(mount.root, root) || isIn(root, mount.root));
  const kept = theirs.filter(showsData).flatMap((copy) => {
    const followed = ours.filter((mount) => follows(copy, mount));
    const original = mountAt(followed, copy.mountPoint) ?? followed[0];
    if (!original) return [copy];
    return theirs.filter(({ mountPoint }) => {
      if (!mountPoint.startsWith(`${copy.mountPoint}/`)) return false;
      const name = mountPoint.slice(copy.mountPoint.length);
      return isIn(join(copy.root, name), root) && !mountAt(ours, join(original.mountPoint, name));
    });
  });
  return theirs.filter((mount) => kept.includes(mount));
}

/** If the original is private itself, the mount table does not tell whether its unmount propagates. */
function follows(copy: Mount, original: Mount): boolean {
  const { peerGroup } = original;
  return (
    showsSame(copy, original) && (peerGroup === undefined || copy.peerGroup === peerGroup || copy.isSlave === true)
  );
}

function showsSame(one: Mount, other: Mount): boolean {
  return one.device === other.device && one.root === other.root;
}
