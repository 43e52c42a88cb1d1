import { existsSync } from 'node:fs';
import { filesystemId } from '../../cluster/configuration/model';
import { type FileSystemRequest, mountCommand } from '../../cluster/configuration/storage';
import type { PeerMount } from '../../cluster/state/storage';
import { type Finding, problem } from '../../findings/finding';
import { type Command, onlyIf, type Remedy, remedy } from '../../findings/remedy';
import { shellWord } from '../../host/programs/shell-word';
import { blockDevice, isWrongDevice, storageMounts } from '../../host/storage/block-device';
import type { DirectoryFacts } from '../../host/storage/directory';
import { isNfs, type Mount, mountAt } from '../../host/storage/mounts';
import { type Cib, filesystemResources } from '../../pacemaker/cib';
import { type PackageNames, packageName } from '../../xcat/distribution';
import { resourcesBeforeGroup } from '../facts/mounted-here';

const agentFile = '/usr/lib/ocf/resource.d/heartbeat/Filesystem';
export const filesystemAgentPackage: PackageNames = {
  deb: 'resource-agents',
  rpm: 'resource-agents',
  ubuntu: 'resource-agents-extra',
};

/**
 * Checks that the file system mounted for the set-up is the one that the cluster will mount. Until the group may start, the administrator
 * mounts it by hand, on one node at a time.
 */
export function mountProblems(filesystem: FileSystemRequest, directory: string, mounts: readonly Mount[]): Finding[] {
  const wrong = mountProblem(filesystem, directory, mountAt(mounts, directory));
  return [...(wrong ? [wrong] : []), ...agentProblems()];
}

/** A file system for one host that nothing in the cluster mounts. The other host could only mount it a second time. */
export function unmanagedDiskProblem(directory: string, storage: DirectoryFacts, cib: Cib): Finding | undefined {
  const { singleHostDisk, ownFileSystem, type } = storage;
  const hasProvider = filesystemResources(cib, directory).length > 0 || resourcesBeforeGroup({ cib }).length > 0;
  if (singleHostDisk === undefined || hasProvider) return undefined;
  if (ownFileSystem)
    return problem(`${directory} is on ${ownFileSystem}`, 'mount the shared storage there, or use --drbd');
  return problem(
    `${directory} is on ${singleHostDisk} (${type}), which only one host may mount at a time, and the cluster does not mount it`,
    `for a shared disk, set the pair up with --device, --fstype ${type} and --serve-at-once, and mount it on the first host only`,
  );
}

function mountProblem(filesystem: FileSystemRequest, directory: string, mount: Mount | undefined): Finding | undefined {
  const { device, type } = filesystem;
  if (mount && sameType(mount.type, type)) return deviceProblem(device, mount);
  if (mount)
    return problem(`${directory} is ${mount.type}, --fstype says ${type}`, 'mount the right one, or correct it');
  const unmounted = `nothing is mounted at ${directory}`;
  if (isAbsent(device))
    return problem(`${unmounted}, and this node has no ${device}`, 'correct --device, or connect it');
  return problem(unmounted, remedy`for the set-up, and on one node at a time, ${mountByHand(filesystem, directory)}`);
}

function isAbsent(device: string): boolean {
  return device.startsWith('/') && !existsSync(device);
}

/** Why the cluster could not mount the file system on this node, while another node has it mounted. */
export function absentDeviceProblems({ device }: FileSystemRequest): Finding[] {
  const advice = 'connect the shared disk to it, but do not mount it';
  return [...(isAbsent(device) ? [problem(`this node has no ${device}`, advice)] : []), ...agentProblems()];
}

/** A node that joins a running pair must not have the file system mounted: Pacemaker would find it active twice, and restart everything. */
export function secondMountProblem(directory: string, mounts: readonly Mount[], device: string): Finding | undefined {
  const [mount] = storageMounts(mounts, { directory, device: blockDevice(device) });
  if (!mount) return undefined;
  const place = mount.mountPoint === directory ? directory : `${mount.source} (at ${mount.mountPoint})`;
  return problem(
    `${place} is mounted here, but the cluster mounts it on the active node`,
    'unmount it at once: this node joins without it',
  );
}

/** A command needs the storage on `node`, and the cluster has it on the peer. Mounting it by hand would corrupt it. */
export function peerMountProblem(directory: string, { resource, node: peer }: PeerMount, node: string): Finding {
  const move = { command: `crm_resource --move --resource ${resource} --node ${node}` };
  return problem(
    `the cluster has mounted ${directory} on ${peer}`,
    remedy`do not mount it here too; move it: ${move}; run this again, and then clear that constraint: ${{ clear: resource }}`,
  );
}

function agentProblems(): Finding[] {
  if (existsSync(agentFile)) return [];
  const advice = `install the package ${packageName(filesystemAgentPackage)}`;
  return [problem('the cluster has no agent ocf:heartbeat:Filesystem on this node', advice)];
}

/** Why the cluster could not mount the device, or would mount other data than the set-up works on. */
function deviceProblem(device: string, mount: Mount): Finding | undefined {
  const { source, mountPoint } = mount;
  if (device.startsWith('/dev/') && !existsSync(device)) {
    return problem(
      `${mountPoint} is mounted from ${source}, and this node has no ${device}`,
      'correct --device (for a new label or UUID, udevadm trigger makes the link)',
    );
  }
  if (!isWrongDevice(mount, device)) return undefined;
  return problem(
    `${mountPoint} is mounted from ${source}, and --device ${device} is another device`,
    'mount the right one, or correct it',
  );
}

/** How to move the mount before the set-up of the next node; nothing if both nodes may mount it at once. */
export function remountAdvice(filesystem: FileSystemRequest, directory: string): Remedy {
  if (isNfs(filesystem.type)) return [];
  return remedy`before that, run here: ${{ command: `umount ${shellWord(directory)}` }}; and there: ${mountByHand(filesystem, directory)}`;
}

/** A second mount would corrupt the file system. */
function mountByHand(filesystem: FileSystemRequest, directory: string): Command {
  const isStopped = `! crm_resource --locate --resource ${filesystemId} 2>&1 | grep -q 'running on'`;
  return onlyIf(isStopped, mountCommand(filesystem, directory), 'the cluster has mounted it');
}

/** For `mount -t nfs` the kernel reports nfs4. */
function sameType(mounted: string, told: string): boolean {
  return mounted === told || (isNfs(mounted) && isNfs(told));
}
