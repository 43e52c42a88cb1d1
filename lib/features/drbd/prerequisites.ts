import { propertySets } from '../../cluster/property-set';
import { type Finding, problem } from '../../findings/finding';
import { onlyIf, remedy, rollbackCmd } from '../../findings/remedy';
import { findNetworkOf, type Network, sameIp } from '../../host/network/ip-address';
import { shellWord } from '../../host/programs/shell-word';
import { bootId } from '../../host/run-state';
import { type BlockDevice, isSameDevice } from '../../host/storage/block-device';
import { bytesText } from '../../host/storage/directory';
import type { ConfiguredResource } from './installation';
import { superblockOffset } from './metadata';
import type { DrbdRecord } from './record';
import { type DrbdLayout, resourceFile } from './resource-file';
import { drbdId } from './resources';

// Whether this node may be set up with --drbd.

/** The state of this node that decides its part in the DRBD set-up. */
export interface NodeDrbdState {
  readonly node: string;
  /** The data set that it belongs to, and the one of an interrupted run. */
  readonly ownSet: string | undefined;
  readonly begunSet: string | undefined;
  /** That run has made the file system. */
  readonly hasFormatted?: boolean | undefined;
  /** The cluster has the group, or the DRBD clone. */
  readonly isRegistered: boolean;
}

/**
 * `first` makes the file system. `member` only needs its disk to be replicated: the cluster mounts it. `second` is for a pair whose first
 * node has not registered the group, as in earlier releases: it receives the file system, and mounts it to join.
 */
export type DrbdSetupMode = 'first' | 'second' | 'member';

export function drbdSetupMode(
  record: DrbdRecord | undefined,
  { node, isRegistered, hasFormatted }: NodeDrbdState,
): DrbdSetupMode {
  if (isRegistered) return 'member';
  if (!record?.isReady || hasFormatted) return 'first';
  return record.first === node ? 'member' : 'second';
}

/** Why the node cannot take any part, given what the first node has recorded. */
export function setupModeProblem(record: DrbdRecord | undefined, candidate: NodeDrbdState): Finding | undefined {
  const { node, ownSet, begunSet, isRegistered } = candidate;
  const removal = 'to change the storage, first run xcatha-setup remove on each node that is set up';
  if (!record)
    return ownSet !== undefined || isRegistered ? problem('this pair was set up without --drbd', removal) : undefined;
  const { first, set, isReady } = record;
  if (ownSet !== undefined && ownSet !== set)
    return problem(
      `this node belongs to data set ${ownSet}, DRBD holds ${set}`,
      remedy`first run here: ${{ command: 'xcatha-setup remove' }}`,
    );
  if (begunSet !== undefined && begunSet !== set)
    return problem(`${first} began its set-up before this node did`, remedy`first run here: ${rollbackCmd}`);
  if (isRegistered || (first === node ? (ownSet ?? begunSet) === set : isReady)) return undefined;
  const stillHas = (name: string, value: string) =>
    `[ "$(crm_attribute --query --quiet --name ${propertySets.drbd}-${name})" = ${shellWord(value)} ]`;
  const forget = onlyIf(
    `${stillHas('set', set)} && ${stillHas('ready', `${isReady}`)} && ! crm_resource --list-raw | grep -q ^${drbdId}`,
    `cibadmin --delete --xml-text '<cluster_property_set id="${propertySets.drbd}"/>'`,
    'the set-up has gone on since',
  );
  return first === node
    ? problem(`an earlier installation of ${node} began a set-up with --drbd`, remedy`to start again, run ${forget}`)
    : problem(
        `xcatha-setup is running on ${first}, or was killed there`,
        remedy`let it finish there, or roll it back there; if that host is lost, run ${forget}`,
      );
}

/** Only the first node makes up the shared secret. `file` is this node's resource file, or else that of the active node. */
export function missingSecretProblem(
  { isAuthenticated }: DrbdRecord,
  part: DrbdSetupMode,
  file: string | undefined,
): Finding | undefined {
  if (!isAuthenticated || part === 'first' || file !== undefined) return undefined;
  return problem(
    "this node lacks DRBD's shared secret, which a new host gets from the running management node",
    `finish the set-up of the other node and start the management node there, or copy ${resourceFile} from there with mode 600`,
  );
}

/** DRBD finds its section by the kernel's host name, and its fence handler bans every cluster node that has another name. */
export function kernelHostnameProblem(hostname: string, node: string): Finding | undefined {
  if (hostname === node) return undefined;
  return problem(
    `DRBD needs the host name to be the node's name in the cluster, but they are ${hostname} and ${node}`,
    remedy`run ${{ command: `hostnamectl set-hostname ${node}` }}`,
  );
}

/** What is wrong with the two nodes' replication addresses. `held`: the addresses that stay on this node. */
export function replicationAddressProblem(
  hosts: DrbdLayout['hosts'],
  nodes: readonly string[],
  node: string,
  held: readonly string[],
): Finding | undefined {
  if (nodes.length !== 2)
    return problem(`--drbd needs two nodes, not ${nodes.length} (${nodes.join(', ')})`, 'name two with --nodes');
  const advice = `give --drbd-address NODE=ADDRESS for ${nodes.join(' and ')}`;
  if (hosts.length !== 2 || nodes.some((name) => !hosts.some((host) => host.node === name)))
    return problem(`the replication addresses are for ${hosts.map((host) => host.node).join(', ')}`, advice);
  const unusable = hosts.find(({ ip }) => /^(127\.|::1$|$)/.test(ip));
  if (unusable) return problem(`corosync.conf gives no address of ${unusable.node} that DRBD can use`, advice);
  const wrong = hosts.find((host) => held.some((ip) => sameIp(ip, host.ip)) !== (host.node === node));
  if (!wrong) return undefined;
  const what = wrong.node === node ? 'is not a permanent address of this node' : 'is an address of this node';
  return problem(`the replication address of ${wrong.node}, ${wrong.ip}, ${what}`, `configure it, or ${advice}`);
}

/** The candidate replication addresses of a new host: `given` by --drbd-address, `held` by this node, and its corosync address. */
export interface NewHost {
  readonly node: string;
  readonly given: string | undefined;
  readonly held: readonly Network[];
  readonly ofCorosync: string;
}

/**
 * Returns the two DRBD hosts after a new host has replaced the one with its name, or the one that has left the cluster. The new host keeps
 * the old address if it holds it, and otherwise uses its own address in the other node's network. Unchanged if it replaces neither.
 */
export function replaceDrbdHost(
  hosts: DrbdLayout['hosts'],
  { node, given, held, ofCorosync }: NewHost,
  clusterNodes: readonly string[],
): DrbdLayout['hosts'] {
  const former = hosts.find((host) => host.node === node) ?? hosts.find((host) => !clusterNodes.includes(host.node));
  const survivor = hosts.find((host) => host !== former);
  if (!former || !survivor) return hosts;
  const kept = held.some(({ ip }) => sameIp(ip, former.ip)) ? former.ip : undefined;
  const beside = findNetworkOf(survivor.ip, held)?.ip;
  return hosts.map((host) => (host === former ? { node, ip: given ?? kept ?? beside ?? ofCorosync } : host));
}

/** A third node cannot join. */
export function thirdNodeProblem(hosts: DrbdLayout['hosts'], node: string): Finding | undefined {
  if (hosts.some((host) => host.node === node)) return undefined;
  return problem(
    `DRBD replicates between ${hosts.map((host) => host.node).join(' and ')}, and both are in the cluster`,
    `to replace one of them by ${node}, first remove it from the cluster`,
  );
}

/** Refuses a disk that is not blank. `hasMetadata`: it has DRBD metadata, which wipefs may overlook. */
export function diskNotBlankProblem(
  given: string,
  { bytes }: BlockDevice,
  types: readonly string[],
  hasMetadata: boolean,
): Finding | undefined {
  const all = [...new Set([...types, ...(hasMetadata ? ['drbd'] : [])])];
  if (all.length === 0) return undefined;
  const block = superblockOffset(bytes) / 4096;
  const disk = shellWord(given);
  // On another host, or after a reboot, the name may be that of another disk. wipefs refuses a disk that is in use, and dd does not.
  const isSame = `grep -qx ${bootId()} /proc/sys/kernel/random/boot_id`;
  const wipe = `wipefs --all --backup ${disk}`;
  const zero = `dd if=/dev/zero of=${disk} bs=4k seek=${block} count=1`;
  // A later set-up may have made it a replica, which is not in use while DRBD is down.
  const isNoReplica = all.includes('drbd') ? '' : ` && ! wipefs ${disk} | grep -qw drbd`;
  const [test, erase] =
    types.length > 0
      ? [`${isSame}${isNoReplica}`, wipe]
      : [`${isSame} && [ -z "$(wipefs ${disk})" ]`, `${wipe} && ${zero}`];
  return problem(
    `--drbd ${given} is not blank: it has the signature of ${all.join(', ')}`,
    remedy`give another device; if you are sure that its data is not needed, erase it with ${onlyIf(test, erase, 'this may be another disk')}`,
  );
}

/** A smaller disk cannot hold any xCAT installation. */
const minimumBytes = 128 * 1024 * 1024;

export function diskSizeProblem(given: string, { bytes }: BlockDevice, record?: DrbdRecord): Finding | undefined {
  if (bytes >= (record?.bytes ?? minimumBytes)) return undefined;
  if (!record) return problem(`--drbd ${given} has only ${bytesText(bytes)}`, 'give a larger device');
  return problem(
    `--drbd ${given} has ${bytes} bytes, and the disk of ${record.first} has ${record.bytes}`,
    'give a device that is at least as large, or remove the set-up and begin with a smaller one',
  );
}

/** Another DRBD resource of this node that has the disk, the minor or the port. */
export function resourceConflictProblem(
  given: string,
  disk: BlockDevice,
  { minor, port }: DrbdLayout,
  others: readonly ConfiguredResource[],
): Finding | undefined {
  const user = others.find(({ disks }) => disks.some((path) => isSameDevice(path, disk)));
  if (user) return problem(`--drbd ${given} belongs to the DRBD resource ${user.name}`, 'give another device');
  const rival = others.find(
    ({ isElsewhere, minors, ports }) => !isElsewhere && (minors.includes(minor) || ports.includes(port)),
  );
  if (!rival) return undefined;
  const taken = rival.minors.includes(minor) ? `minor ${minor}` : `port ${port}`;
  return problem(
    `the DRBD resource ${rival.name} has ${taken}, which the first node has chosen`,
    'change that resource, or remove the set-up and begin on this node',
  );
}
