import { requestedDevices } from '../../cluster/fencing/request';
import { neededPrimitives } from '../../cluster/state/dependencies';
import { ipFamily } from '../../host/network/ip-address';
import { isNfs, readMounts, resolveMount } from '../../host/storage/mounts';
import type { SetupOptions } from '../../options';
import { isTrue, nvpairValues } from '../../pacemaker/cib';
import { corosyncConf, corosyncValues, ringAddresses } from '../../pacemaker/corosync';
import { type Device, fenceId, hasWatchdog, mayFence, newDevice, readDevices } from '../../pacemaker/fencing/devices';
import { type Cluster, hostsInCib } from './cluster';

/** A host name without which the management node cannot be started. */
export interface NeededName {
  readonly name: string;
  /** Where it is configured: the id of a resource, a file, or an option of the set-up. */
  readonly place: string;
  /** The parameter of that resource, if the name is its whole value. */
  readonly parameter?: string;
  /** The id of the registered fencing device that needs it. */
  readonly device?: string;
  /** It is for the device that fences this host, so the other hosts need it. */
  readonly isForOtherHosts?: boolean;
}

/** The names that fencing, the quorum and the mount use. With a `request`, they are those after that set-up. */
export function neededNames(
  cluster: Cluster,
  corosync: string,
  directory: string,
  request?: SetupOptions,
): NeededName[] {
  const ofCorosync = [...ringAddresses(corosync), ...corosyncValues(corosync, 'quorum.device.net.host')];
  return [
    ...fencingNames(cluster, request),
    ...ofCorosync.map((name) => ({ name, place: corosyncConf })),
    ...storageNames(cluster, directory),
  ].filter(({ name }) => /^\w[\w.-]*$/.test(name) && ipFamily(name) === undefined);
}

function fencingNames(cluster: Cluster, request: SetupOptions | undefined): NeededName[] {
  const { cib, node } = cluster;
  const others = hostsInCib(cluster).filter((host) => host !== node);
  const specs = request ? requestedDevices(request, hasWatchdog(cib)) : [];
  const requested = specs.flatMap(({ node: target, agent, params }) =>
    hostsOfDevice(newDevice(fenceId(target), agent, params)).map(({ name }) => ({
      name,
      place: '--fence',
      isForOtherHosts: target === node,
    })),
  );
  const registered = readDevices(cib)
    .filter((device) => device.isEnabled && others.some((host) => mayFence(device, host)))
    .filter(({ id }) => !specs.some((spec) => fenceId(spec.node) === id))
    .flatMap((device) => hostsOfDevice(device).map((host) => ({ ...host, place: device.id, device: device.id })));
  return [...requested, ...registered];
}

/** The hosts to which a fence agent connects. */
function hostsOfDevice({ params }: Device): Pick<NeededName, 'name' | 'parameter'>[] {
  const direct = ['ip', 'ipaddr', 'VI_SERVER'].flatMap((parameter) => {
    const name = params[parameter];
    return name === undefined ? [] : [{ name, parameter }];
  });
  const inUrls = Object.values(params).flatMap((value) => /^[\w+]+:\/\/(?:[^/]*@)?([^/:]+)/.exec(value)?.[1] ?? []);
  const plugs = [params.plug ?? params.port ?? [], params.pcmk_host_map?.match(/(?<=[:=])[^\s;]+/g) ?? []].flat();
  return [...direct, ...[...inUrls, ...(isTrue(params.port_as_ip) ? plugs : [])].map((name) => ({ name }))];
}

/** The servers of the storage resources, and that of a directory which each host mounts at boot. */
function storageNames({ cib }: Cluster, directory: string): NeededName[] {
  const serverOf = (source = ''): string => /^(?:\/\/)?([^/:]+)[:/]/.exec(source)?.[1] ?? '';
  const ofResources = neededPrimitives(cib).flatMap((primitive) => {
    const { id: place = '', type } = primitive.attributes;
    const { device, portal } = nvpairValues(primitive, 'instance_attributes');
    if (type === 'iscsi') return [{ name: portal?.split(':')[0] ?? '', place }];
    return type === 'Filesystem' ? [{ name: serverOf(device), place }] : [];
  });
  const mount = resolveMount(readMounts(), directory);
  const name = isNfs(mount?.type) ? serverOf(mount?.source) : '';
  const isKnown = ofResources.some((one) => one.name === name);
  return isKnown ? ofResources : [...ofResources, { name, place: `the mount of ${mount?.mountPoint}` }];
}
