import {
  address,
  anyText,
  fields,
  flag,
  hostName,
  line,
  listOf,
  mapOf,
  matching,
  number,
  oneOf,
  optional,
  plainPath,
  type Shape,
} from '../../host/files/shape';
import type { StorageFacts } from '../../inspection/facts/shared-directory';
import type { HostKeys } from '../../services/ssh';
import type { OwnerRecord } from '../../shared-data/owner-record';
import type { SiteTable } from '../../xcat/client';
import { type DatabaseEngine, databaseEngines } from '../../xcat/layout';
import type { Manifest } from '../../xcat/records/manifest';
import type { NodeRecord } from '../../xcat/records/node-record';
import type { Origin } from '../../xcat/records/origin';
import { accountsShape, addressShape, interfacesShape, ownersFields, versionsFields } from '../../xcat/records/shapes';

// The two nodes may run different releases: add requests and fields, but change none.

/** The shared directory as the active node describes it to a node that cannot mount it. */
export interface RelayedView {
  readonly storage: StorageFacts;
  /** Whether each shared path is a file or a directory, keyed by its location in the shared directory. */
  readonly kinds: Readonly<Record<string, string | undefined>>;
  readonly site: SiteTable;
  readonly hostKeys: HostKeys | undefined;
  /** The text of the active node's DRBD resource file. */
  readonly drbdFile: string | undefined;
}

/** What a set-up can ask of the active node, and the details of each request. */
export interface RelayRequests {
  look: Record<string, never>;
  /** Write the asking node's record, or remove it. */
  record: { readonly record: NodeRecord | undefined };
  /** Remove the records of nodes that have left the cluster. */
  forget: { readonly nodes: readonly string[] };
  /** Grant all cluster nodes access to the database, and trust them in xCAT's policy table. */
  admit: { readonly database: DatabaseEngine; readonly ip: string };
  /** Enter the interface names of the nodes' records in xCAT's tables. */
  interfaces: Record<string, never>;
  /** Make DRBD replicate to another peer. */
  replicate: { readonly survivor: string; readonly peer: { readonly node: string; readonly ip: string } };
}

const database = oneOf(databaseEngines);
const dataSet = matching(/^[\w-]+$/);

const recordShape = fields<NodeRecord>({
  ...versionsFields,
  node: hostName,
  set: dataSet,
  directory: plainPath,
  ip: address,
  prefix: number,
  nic: line,
  hostname: hostName,
  former: optional(fields({ ip: address, hostname: hostName })),
  extraVips: optional(
    listOf(fields({ ip: address, prefix: optional(number), nic: optional(line), hostname: optional(hostName) })),
  ),
  database,
  attach: oneOf(['symlink', 'bind']),
  after: optional(line),
  filesystem: optional(fields({ device: line, type: line, options: optional(line) })),
  nodes: optional(listOf(hostName)),
  prefer: optional(hostName),
  ping: optional(listOf(line)),
  tuneCluster: optional(flag),
  units: optional(listOf(fields({ name: line, critical: flag }))),
  accounts: optional(accountsShape),
  addresses: optional(listOf(addressShape)),
  joined: optional(number),
});

export const requestShapes: { readonly [Name in keyof RelayRequests]: Shape<RelayRequests[Name]> } = {
  look: fields({}),
  record: fields({ record: optional(recordShape) }),
  forget: fields({ nodes: listOf(hostName) }),
  admit: fields({ database, ip: address }),
  interfaces: fields({}),
  replicate: fields({ survivor: hostName, peer: fields({ node: hostName, ip: address }) }),
};

const storageShape = fields<StorageFacts>({
  kind: oneOf(['directory', 'other', 'absent']),
  real: line,
  writable: flag,
  mode: number,
  type: line,
  ownFileSystem: optional(line),
  freeBytes: number,
  freeInodes: optional(number),
  manifest: optional(
    fields<Manifest>({
      layout: oneOf([1]),
      set: dataSet,
      database,
      xcatVersion: line,
      paths: listOf(plainPath),
      unfinishedOn: optional(hostName),
    }),
  ),
  unfinishedOn: optional(hostName),
  origin: optional(
    fields<Origin>({
      node: hostName,
      nodes: optional(number),
      owners: fields(ownersFields),
      interfaces: interfacesShape,
    }),
  ),
  owner: optional(
    fields<OwnerRecord>({
      node: hostName,
      boot: line,
      claim: line,
      since: optional(number),
      state: oneOf(['held', 'released']),
      byCluster: optional(oneOf([true])),
      bySetup: optional(oneOf([true])),
    }),
  ),
  records: listOf(recordShape),
});

/**
 * The answer to `look`, the only request that returns a value. The keys and the resource file are whole files, so their content is not
 * validated.
 */
export const viewShape = fields<RelayedView>({
  storage: storageShape,
  kinds: mapOf(line),
  site: fields<SiteTable>({
    master: line,
    domain: optional(line),
    dhcpBackend: optional(line),
    externalDns: optional(flag),
    externalDhcp: optional(flag),
    xcatdPort: number,
    installPort: number,
    httpPort: optional(number),
    installDirectory: optional(line),
    tftpDirectory: optional(line),
    configDirectory: optional(line),
    bindConfig: optional(line),
    zoneDirectories: optional(listOf(line)),
    dnsInterfaces: optional(line),
    tftpFlags: optional(line),
    recordsNoStatus: optional(flag),
  }),
  hostKeys: optional(fields({ keys: listOf(anyText), certificates: listOf(anyText) })),
  drbdFile: optional(anyText),
});
