import { readLocalFile } from '../../host/files/local-file';
import { textLines } from '../../host/files/text-file';
import { hostOfName } from '../../host/names/host-of-name';
import { parseHosts, readHosts } from '../../host/names/hosts-file';
import { ipFamily } from '../../host/network/ip-address';
import { readMounts } from '../../host/storage/mounts';
import type { Deadline } from '../../ocf/deadline';
import { readOnDiskCib } from '../../pacemaker/access';
import { nvpairValues, primitives } from '../../pacemaker/cib';
import { corosyncConf, corosyncNodes, ringAddresses } from '../../pacemaker/corosync';
import { dataSetInUse } from '../../xcat/attached-data';
import { nodeRecordFile } from '../../xcat/records/node-record';

/**
 * The addresses to which a host connects by ssh on its own behalf, whether or not it is active: the cluster's nodes, its fencing devices,
 * and the servers of sshfs. Names are looked up in /etc/hosts only, because DNS may not run yet. @throws Failure `storage-*`; Error.
 */
export async function clusterSshTargets(deadline: Deadline): Promise<string[]> {
  const corosync = readLocalFile(corosyncConf) ?? '';
  const nodes = corosyncNodes(corosync).flatMap(({ name }) => name ?? []);
  const hosts = [...nodes, ...ringAddresses(corosync), ...(await fenceDevices()), ...sshfsServers()];
  const wanted = new Set(hosts.map(hostOfName));
  const lines = parseHosts(textLines(readHosts())).filter(({ names }) =>
    names.some((name) => wanted.has(hostOfName(name))),
  );
  return [
    ...hosts.filter((host) => ipFamily(host)),
    ...lines.map(({ address }) => address),
    ...(await recordedAddresses(nodes, deadline)),
  ];
}

async function recordedAddresses(nodes: readonly string[], deadline: Deadline): Promise<string[]> {
  const directory = dataSetInUse()?.directory;
  if (directory === undefined) return [];
  const records = await Promise.all(nodes.map((node) => nodeRecordFile(directory, node).read(deadline)));
  return records.flatMap((record) => record?.addresses ?? []).map(({ ip }) => ip);
}

async function fenceDevices(): Promise<string[]> {
  const cib = await readOnDiskCib();
  const devices = (cib ? primitives(cib) : []).filter(({ attributes }) => attributes.class === 'stonith');
  return devices.flatMap((device) => {
    const { ip, ipaddr } = nvpairValues(device, 'instance_attributes');
    return ip ?? ipaddr ?? [];
  });
}

/** Those that are mounted now, and those in /etc/fstab. */
function sshfsServers(): string[] {
  const mounted = readMounts().map(({ source, type }) => `${source} ${type}`);
  const lines = [...mounted, ...textLines(readLocalFile('/etc/fstab') ?? '')].filter((line) => line.includes('sshfs'));
  return lines.flatMap((line) => /^\s*(?:sshfs#)?(?:[\w.-]+@)?([\w.-]+):/.exec(line)?.[1] ?? []);
}
