import { readDrbdRecord } from '../cluster/state/drbd-record';
import { registeredUnits } from '../cluster/state/site-units';
import type { Cib } from '../pacemaker/cib';
import type { Settings } from '../site/facts/settings';
import type { NodeRecord } from '../xcat/manifest';
import type { SavedOptions } from './format';

/** The options that would set the pair up on new hosts. Not fencing: the old hosts' devices may control other machines by then. */
export function optionsOfPair(settings: Settings, record: NodeRecord, cib: Cib | undefined): SavedOptions {
  const { directory, ip, database, attach, extraVips } = settings;
  const { nic, after, filesystem, nodes, prefer, ping, tuneCluster } = record;
  const units = cib ? registeredUnits(cib) : (record.units ?? []);
  const replication = cib && readDrbdRecord(cib);
  const drbd = replication && (replication.device ?? filesystem?.device);
  const texts = {
    ...{ directory, nic, ip, database, attach, after, drbd, prefer, tuneCluster },
    hostname: settings.hostname ?? record.hostname,
    netmask: String(settings.prefix ?? record.prefix),
    extraVips: extraVips.map((one) =>
      [one.prefix === undefined ? one.ip : `${one.ip}/${one.prefix}`, one.nic ?? nic, one.hostname ?? []].flat().join(),
    ),
    units: units.map(({ name, critical }) => (critical ? `${name}:critical` : name)),
    drbdAddresses: replication?.hosts.map((host) => `${host.node}=${host.ip}`),
    device: drbd === undefined ? filesystem?.device : undefined,
    fstype: filesystem?.type,
    mountOptions: filesystem?.options,
    nodes: nodes?.join(),
    ping: ping?.join(),
  };
  return Object.fromEntries(Object.entries(texts).filter(([, text]) => text !== undefined && String(text) !== ''));
}
