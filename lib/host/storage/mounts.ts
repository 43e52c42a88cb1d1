import { readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { decodeOctalEscapes, linkTarget } from '../files/paths';

/** One line of /proc/self/mountinfo (proc(5)). */
export interface Mount {
  /** The mount id, which is unique among the current mounts. */
  readonly id: string;
  readonly parentId: string;
  readonly mountPoint: string;
  /** The directory of the file system that is seen at the mount point. */
  readonly root: string;
  /** major:minor of the file system. */
  readonly device: string;
  readonly type: string;
  /** What it was mounted from: a block device, or what the file system calls its server. */
  readonly source: string;
  /** Mounts of one peer group pass their submounts and unmounts on to each other, and to their slaves. */
  readonly peerGroup?: string;
  /** The peer group that it is a slave of. */
  readonly master?: string;
  /** The options of an overlay, which name its layers. */
  readonly overlay?: string;
  /** An NFS mount on which a request fails after a timeout. */
  readonly isSoft?: true;
  /** SELinux is on, and keeps a label for each file here. */
  readonly hasLabels?: true;
}

let lastRead: readonly Mount[] | undefined;

/**
 * All mounts of this namespace, in mount order. Reading them never touches the file systems themselves. A monitor asks several times in a
 * row, so the table is kept until the next `await`: this process cannot mount anything without one.
 */
export function readMounts(): readonly Mount[] {
  if (lastRead === undefined) {
    lastRead = parseMounts(readFileSync('/proc/self/mountinfo', 'utf8'));
    queueMicrotask(() => {
      lastRead = undefined;
    });
  }
  return lastRead;
}

export function parseMounts(text: string): Mount[] {
  return text
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => {
      const fields = line.split(' ');
      const [id = '', parentId = '', device = '', root = '', mountPoint = ''] = fields;
      // Any number of optional fields stands before the dash.
      const dash = fields.indexOf('-', 6);
      const tag = (name: string) =>
        fields
          .slice(6, dash)
          .find((field) => field.startsWith(name))
          ?.slice(name.length);
      const peerGroup = tag('shared:');
      const master = tag('master:');
      const [type = '', source = '', options = ''] = fields.slice(dash + 1);
      // NFS always gives / as the root, and the directory as part of the source.
      const directory = isNfs(type) ? source.replace(/^.*?:(?=\/)/, '').replace(/(.)\/+$/, '$1') : root;
      return {
        id,
        parentId,
        device,
        root: decodeOctalEscapes(directory),
        mountPoint: decodeOctalEscapes(mountPoint),
        type,
        source,
        ...(peerGroup && { peerGroup }),
        ...(master && { master }),
        ...(type === 'overlay' && { overlay: options }),
        ...(isSoftNfs(type, options) && { isSoft: true }),
        ...(/(^|,)seclabel(,|$)/.test(options) && { hasLabels: true }),
      };
    });
}

/** The topmost mount at exactly this path. */
export function mountAt(mounts: readonly Mount[], path: string): Mount | undefined {
  return mounts.findLast((mount) => mount.mountPoint === path);
}

/** The mount that a path lies on. */
export function mountOf(mounts: readonly Mount[], path: string): Mount | undefined {
  return mounts
    .filter((mount) => mount.mountPoint === '/' || path === mount.mountPoint || path.startsWith(`${mount.mountPoint}/`))
    .sort((one, other) => one.mountPoint.length - other.mountPoint.length)
    .at(-1);
}

/** File systems that several nodes have mounted at once. */
const clusterFileSystems = /^(gfs2|ocfs2|gpfs|lustre|ceph|beegfs|(fuse\.)?glusterfs|fuse\.ceph.*)$/;

export function isClusterFileSystem(type: string): boolean {
  return clusterFileSystems.test(type);
}

/** Whether mounting the file system on a second node would corrupt it: it is on a disk, and is not a cluster file system. */
export function isSingleNodeFileSystem({ type, source }: Mount): boolean {
  return type === 'zfs' || (source.startsWith('/dev/') && !isClusterFileSystem(type));
}

/** The file system at a path, as text, when it can only be local to this node; undefined where it may be shared storage. */
export function localOnlyFs(mounts: readonly Mount[], path: string): string | undefined {
  const mount = mountOf(mounts, path);
  if (mount?.type === 'tmpfs' || mount?.type === 'ramfs') return `a ${mount.type} in the RAM of this node`;
  // On Btrfs, /srv and the like are mounts of the same file system.
  return mount && mount.device === mountAt(mounts, '/')?.device ? 'the root file system of this node' : undefined;
}

/** Whether the topmost mount at `path` shows `source`, a directory seen elsewhere in this namespace (a bind mount of it). */
export function isBindOf(mounts: readonly Mount[], path: string, source: string): boolean {
  const there = mountAt(mounts, path);
  const from = there && mountOf(mounts, source);
  if (!from) return false;
  const below = from.mountPoint === '/' ? source : source.slice(from.mountPoint.length);
  const root = `${from.root === '/' ? '' : from.root}${below}` || '/';
  return there.device === from.device && there.root === root;
}

/** File systems that keep no owners, modes or hard links, or no locks: xCAT and a database cannot live there. */
const unsuited = /^(vfat|msdos|exfat|ntfs3?|fuseblk|9p|iso9660|squashfs|proc|sysfs|fuse\.sshfs)$/;
const network = /^(nfs4?|cifs|smb3?)$/;

export function isNfs(type = ''): boolean {
  return /^nfs4?$/.test(type);
}

export function isSmb(type: string): boolean {
  return /^(cifs|smb3?)$/.test(type);
}

/** The last of these options counts. */
export function isSoftNfs(type: string, options = ''): boolean {
  const chosen = options.split(',').findLast((option) => ['hard', 'soft', 'softerr'].includes(option));
  return isNfs(type) && chosen !== undefined && chosen !== 'hard';
}

/** Whether a file system cannot store POSIX ACLs and file capabilities. BeeGFS can only if it is configured to. */
export function lacksAclSupport(type = ''): boolean {
  return isNfs(type) || type === 'beegfs';
}

/** Whether a file system is on another host, which may not answer. */
export function isNetworkMount(mount: Mount | undefined): boolean {
  return mount !== undefined && (network.test(mount.type) || isClusterFileSystem(mount.type));
}

/** What is wrong with a file system of this type, as mountinfo names it, under xCAT and its database; undefined where nothing is. */
export function fileSystemProblem(
  type: string,
  database: string,
): { readonly grade: 'unusable' | 'risky'; readonly problem: string } | undefined {
  if (unsuited.test(type)) return { grade: 'unusable', problem: `it is ${type}, which lacks features that xCAT needs` };
  if (!network.test(type)) return undefined;
  const why = 'locks and flushes over the network lose data when the server fails';
  return { grade: 'risky', problem: `a database (${database}) on ${type}: ${why}` };
}

/** The remedy for both grades of fileSystemProblem. */
export const fileSystemAdvice = 'use a cluster file system, or a file system on shared or replicated storage';

/** Returns the mount that a path leads to. Only links on the root file system are followed, so no other file system is accessed. */
export function resolveMount(mounts: readonly Mount[], path: string): Mount | undefined {
  return mountOf(mounts, resolveSymlinks(mounts, path));
}

/** Resolves a path in the same way, so that it can be compared with the mount table. */
export function resolveSymlinks(mounts: readonly Mount[], path: string, depth = 0): string {
  const names = path.split('/').filter(Boolean);
  for (const index of names.keys()) {
    const place = `/${names.slice(0, index + 1).join('/')}`;
    if (mountOf(mounts, place)?.mountPoint !== '/') break;
    const target = linkTarget(place);
    if (target === undefined || depth > 8) continue;
    const behind = join(resolve(dirname(place), target), ...names.slice(index + 1));
    return resolveSymlinks(mounts, behind, depth + 1);
  }
  return path;
}
