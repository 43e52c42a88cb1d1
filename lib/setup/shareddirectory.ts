import { existsSync, statSync } from 'node:fs';
import { type FileSystemRequest, mountCommand } from '../cluster/configuration/storage';
import { directoryFacts, isOpenToAll } from '../host/storage/directory';
import { isNfs, type Mount, mountAt } from '../host/storage/mounts';
import type { Deadline } from '../ocf/deadline';
import { type NodeRecord, readManifest, readNodeRecord, readOrigin } from '../xcat/data/manifest';
import { readOwner } from '../xcat/data/owner';
import { misplaced } from './options';
import { Refusal } from './refusal';

/** Looks at the shared directory, and writes nothing. @throws Refusal when it is not there, or not usable; Failure `storage-*`. */
export async function sharedFacts(path: string, nodes: readonly string[], deadline: Deadline) {
  const facts = await directoryFacts(path, deadline);
  if (facts.kind === 'absent')
    throw new Refusal([
      `there is no directory ${path}: mount the shared storage first, then make it (mkdir -p ${path})`,
    ]);
  if (facts.kind === 'other')
    throw new Refusal([`${path} is not a directory: give the directory where the shared storage is mounted`]);
  const place = facts.real === path ? undefined : misplaced(facts.real);
  if (place) throw new Refusal([`${path} leads to ${facts.real}, which ${place}`]);
  if (!facts.writable) {
    throw new Refusal([`${path} is not writable for root: is it mounted read-only, or exported with root_squash?`]);
  }
  const manifest = await readManifest(path, deadline);
  // The web server and tftp read through it as users of their own.
  if (!manifest && (facts.mode & 0o001) === 0) {
    throw new Refusal([
      `${path} lets only root and its group in: run chmod o+x ${path}, the web server and tftp read /install and /tftpboot through it`,
    ]);
  }
  if (isOpenToAll(facts.mode)) {
    throw new Refusal([
      `every user may replace what is in ${path} (mode ${facts.mode.toString(8)}), and with it xCAT's policy: run chmod go-w ${path}`,
    ]);
  }
  const owner = await readOwner(path, deadline);
  const records: NodeRecord[] = [];
  for (const node of manifest ? nodes : []) {
    const record = await readNodeRecord(path, node, deadline);
    if (record && record.set === manifest?.set) records.push(record);
  }
  const origin = manifest && (await readOrigin(path, deadline));
  const { type: fileSystem, ownFileSystem, real: realDirectory } = facts;
  return { manifest, origin, owner, records, fileSystem, ownFileSystem, realDirectory };
}

const agentFile = '/usr/lib/ocf/resource.d/heartbeat/Filesystem';

/**
 * Why the file system that the cluster is going to mount is not what the set-up would work on. Until it is registered the
 * administrator mounts it, on one node at a time, and makes sure that no other host has it mounted.
 */
export function mountProblems(filesystem: FileSystemRequest, directory: string, mounts: readonly Mount[]): string[] {
  const problems: string[] = [];
  const mount = mountAt(mounts, directory);
  if (!mount) {
    const { device } = filesystem;
    const isMissing = device.startsWith('/') && !existsSync(device);
    const command = mountCommand(filesystem, directory);
    problems.push(
      isMissing
        ? `nothing is mounted at ${directory}, and this node has no ${device}: correct --device, or connect it`
        : `nothing is mounted at ${directory}: for the set-up, and on one node at a time, ${command}`,
    );
  } else if (!sameType(mount.type, filesystem.type)) {
    problems.push(
      `${directory} is ${mount.type}, --fstype says ${filesystem.type}: mount the right one, or correct it`,
    );
  } else {
    const problem = deviceProblem(filesystem.device, mount);
    if (problem) problems.push(problem);
  }
  if (!existsSync(agentFile)) {
    problems.push(
      'the cluster has no agent ocf:heartbeat:Filesystem on this node: install the package resource-agents',
    );
  }
  return problems;
}

/** Why the cluster could not mount the device, or would mount other data than the set-up works on. */
function deviceProblem(device: string, { source, mountPoint, device: mounted }: Mount): string | undefined {
  if (!device.startsWith('/dev/')) return undefined;
  if (!existsSync(device)) {
    return `${mountPoint} is mounted from ${source}, and this node has no ${device}: correct --device (for a new label or UUID, udevadm trigger makes the link)`;
  }
  const numbers = blockNumbers(device);
  // Btrfs, which may span several devices, is listed under the major number 0.
  if (numbers === undefined || numbers === mounted || mounted.startsWith('0:')) return undefined;
  return `${mountPoint} is mounted from ${source}, and --device ${device} is another device: mount the right one, or correct it`;
}

/** major:minor of a block device, as mountinfo writes them; undefined for any other file. */
function blockNumbers(path: string): string | undefined {
  const stats = statSync(path, { bigint: true });
  if (!stats.isBlockDevice()) return undefined;
  const { rdev } = stats;
  return `${(rdev >> 8n) & 0xfffn}:${(rdev & 0xffn) | ((rdev >> 12n) & 0xfff00n)}`;
}

/** What to do before the set-up of the next node; undefined where both may have it mounted. */
export function handOver(filesystem: FileSystemRequest, directory: string): string | undefined {
  if (isNfs(filesystem.type)) return undefined;
  return `before that, umount ${directory} here, and there ${mountCommand(filesystem, directory)}`;
}

/** For `mount -t nfs` the kernel reports nfs4. */
function sameType(mounted: string, told: string): boolean {
  return mounted === told || (isNfs(mounted) && isNfs(told));
}
