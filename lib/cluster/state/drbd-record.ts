import { type Cib, childrenOf, elementById } from '../../host/cluster/cib';
import type { DrbdLayout } from '../../host/drbd/resource-file';
import { readDrbdAddress } from '../configuration/drbd';

/**
 * What the first node has decided about DRBD. The second node needs it before it can read the shared directory, so it is kept in the CIB,
 * as a property set of its own. Only one node can create that set, which makes it the first.
 */
export interface DrbdRecord extends DrbdLayout {
  /** The id of the data set. */
  readonly set: string;
  readonly first: string;
  /** The size of the first node's disk. */
  readonly bytes: number;
  readonly fstype: string;
  readonly mountOptions: string | undefined;
  /** The first node has copied its data and unmounted it. */
  readonly isReady: boolean;
}

export const drbdRecordId = 'xcatha-drbd';

/** The record as names and values. */
export function drbdRecordValues(record: DrbdRecord): Record<string, string> {
  const { set, first, hosts, port, minor, bytes, fstype, mountOptions, isReady } = record;
  const addresses = hosts.map(({ node, ip }) => `${node}=${ip}`).join(' ');
  const values = { set, first, addresses, port, minor, bytes, fstype, options: mountOptions, ready: isReady };
  const given = Object.entries(values).filter(([, value]) => value !== undefined);
  return Object.fromEntries(given.map(([name, value]) => [`${drbdRecordId}-${name}`, String(value)]));
}

/** Undefined where no node has been set up with --drbd. */
export function readDrbdRecord(cib: Cib): DrbdRecord | undefined {
  const element = elementById(cib.configuration, drbdRecordId);
  if (element?.name !== 'cluster_property_set') return undefined;
  const value = (name: string): string | undefined =>
    childrenOf(element, 'nvpair').find(({ attributes }) => attributes.name === `${drbdRecordId}-${name}`)?.attributes
      .value;
  return {
    set: value('set') ?? '',
    first: value('first') ?? '',
    hosts: (value('addresses') ?? '').split(' ').map(readDrbdAddress),
    port: Number(value('port')),
    minor: Number(value('minor')),
    bytes: Number(value('bytes')),
    fstype: value('fstype') ?? '',
    mountOptions: value('options'),
    isReady: value('ready') === 'true',
  };
}
