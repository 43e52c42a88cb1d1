import { withFields } from '../../host/files/json';
import { type JsonRecord, jsonRecord } from './json-record';

/** Describes the data when it was first copied, for nodes that join: where it came from, its size, and what it needs of every host. */
export interface Origin {
  readonly node: string;
  /** How many nodes xCAT defined; undefined if that could not be read. */
  readonly nodes?: number;
  readonly owners: FileOwners;
  readonly interfaces: NamedInterfaces;
}

/** The UIDs and GIDs, other than root's, that own files in a tree. */
export interface FileOwners {
  readonly users: readonly number[];
  readonly groups: readonly number[];
}

/** What xCAT's tables say of the management node's interfaces. */
export interface NamedInterfaces {
  /** site.dhcpinterfaces; empty where it is not set. */
  readonly dhcp: string;
  /** site.dnsinterfaces, if set. */
  readonly dns?: string;
  /** networks.mgtifname of the networks that the management node is in. Kea uses them if site.dhcpinterfaces is not set. */
  readonly networks: readonly string[];
}

/** A data set that an earlier release created has none. */
export function originFile(directory: string): JsonRecord<Origin> {
  return jsonRecord(directory, 'origin.json', (value) =>
    withFields<Origin>(value, { node: 'string', owners: 'object', interfaces: 'object' }),
  );
}
