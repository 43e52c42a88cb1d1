import { addressResourceId } from '../../cluster/configuration/colocated';
import { diskId, filesystemId, groupId } from '../../cluster/configuration/model';
import { network } from '../../cluster/configuration/resources';
import { registeredAddresses } from '../../cluster/state/colocated';
import { filesystemAboveDisk } from '../../cluster/state/disk';
import { hasDiskResource, registeredParameters } from '../../cluster/state/group';
import { missingResourceIds } from '../../cluster/state/missing';
import { retireCommand } from '../../cluster/state/retired';
import { findPeerMount } from '../../cluster/state/storage';
import { distinct, type Finding, listText, problem, warning } from '../../findings/finding';
import { type Remedy, remedy } from '../../findings/remedy';
import { shellWord } from '../../host/programs/shell-word';
import { findResource } from '../../pacemaker/cib';
import type { NodeRecord } from '../../xcat/records/node-record';
import type { Cluster } from '../facts/cluster';

// Resources that an administrator has deleted. `status` and `check` both go by this.

export function missingResourcesFinding(cluster: Cluster, directory: string | undefined): Finding | undefined {
  const ids = missingResourceIds(cluster.cib);
  if (ids.length === 0) return undefined;
  const effect =
    ids.join() === network.name ? 'DNS, DHCP and the other network services do not run' : 'xCAT does not work';
  return problem(`the management node lacks ${listText(ids)}, so ${effect}`, [
    'register what is missing',
    setupCommand(cluster, directory),
  ]);
}

/** The set-up cannot read its records before the directory is mounted. */
export function missingFilesystemFinding({ cib }: Cluster): Finding | undefined {
  if (!hasDiskResource(cib) || findResource(cib, filesystemAboveDisk(cib))) return undefined;
  return problem(
    `the management node lacks ${filesystemId}, so nothing mounts the shared disk`,
    `mount it by hand on the node where ${diskId} runs, and run xcatha-setup there`,
  );
}

/** For a node that is set up. */
export function missingGroupFinding(cluster: Cluster, directory: string | undefined): Finding {
  return problem(`this node is set up, and the cluster has no group ${groupId}`, [
    'unless a removal has begun on another node, register it again',
    setupCommand(cluster, directory),
  ]);
}

/** The further addresses that a node has recorded, and that have lost their resource without being retired. */
export function deletedAddressFindings({ cib, clusterNodes }: Cluster, records: readonly NodeRecord[]): Finding[] {
  if (!registeredParameters(cib)) return [];
  const registered = registeredAddresses(cib).map(({ ip }) => ip);
  const recorded = records.filter(({ node }) => clusterNodes.includes(node)).flatMap(({ extraVips = [] }) => extraVips);
  return distinct(recorded, ({ ip }) => ip)
    .filter(({ ip }) => !registered.includes(ip))
    .map(({ ip, prefix, nic, hostname }) => {
      const value = [`${ip}/${prefix}`, nic, ...(hostname ? [hostname] : [])].join();
      const add = { command: `xcatha-setup --extra-vip ${shellWord(value)}` };
      const retire = { command: retireCommand({ extraVips: [ip] }) };
      return warning(
        `the management node lacks ${addressResourceId(ip)}, so no service answers at ${ip}`,
        remedy`on the active node, add it again: ${add}; or, if it is no longer needed: ${retire}`,
      );
    });
}

/** The set-up needs the shared directory, and no node relays it while the group is down. */
function setupCommand(cluster: Cluster, directory: string | undefined): Remedy {
  const host = directory === undefined ? undefined : findPeerMount(cluster, directory)?.node;
  return { command: 'xcatha-setup', ...(host && { host }) };
}
