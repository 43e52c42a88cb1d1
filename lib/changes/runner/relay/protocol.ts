import {
  anyText,
  fields,
  flag,
  listOf,
  mapOf,
  number,
  oneOf,
  optional,
  type TypeOf,
  type Validator,
} from '../../../host/files/json';
import { hostName, ipAddress, textLine } from '../../../host/files/text-validators';
import type { StorageFacts } from '../../../inspection/facts/shared-directory';
import type { HostKeys } from '../../../resources/services/ssh';
import type { OwnerRecord } from '../../../resources/shared-data/owner';
import type { SiteTable } from '../../../xcat/client';
import { databaseEngines } from '../../../xcat/layout';
import { manifestShape, nodeRecordShape, originShape } from '../../../xcat/records/validators';

// The two nodes may run different releases: add requests and fields, but change none.

/** What a set-up can ask of the active node, and the details of each request. */
const requests = {
  look: fields({}),
  /** Write the asking node's record, or remove it. */
  record: fields({ record: optional(nodeRecordShape) }),
  /** Remove the records of nodes that have left the cluster. */
  forget: fields({ nodes: listOf(hostName) }),
  /** Grant the asking node and the other management hosts access to the database, and trust them in xCAT's policy table. */
  admit: fields({ database: oneOf(databaseEngines), ip: ipAddress }),
  /** Enter the interface names of the nodes' records in xCAT's tables. */
  interfaces: fields({}),
  /** Replace the asking node, which has joined, with the virtual addresses. The answer is a list of lines for the administrator. */
  references: fields({}),
  /** Make DRBD replicate to another peer. */
  replicate: fields({ survivor: hostName, peer: fields({ node: hostName, ip: ipAddress }) }),
};

export type RelayRequests = { [Name in keyof typeof requests]: TypeOf<(typeof requests)[Name]> };
export const requestShapes: { readonly [Name in keyof RelayRequests]: Validator<RelayRequests[Name]> } = requests;

const storageShape = fields<StorageFacts>({
  kind: oneOf(['directory', 'other', 'absent']),
  real: textLine,
  writable: flag,
  mode: number,
  type: textLine,
  ownFileSystem: optional(textLine),
  singleHostDisk: optional(textLine),
  mountPoint: optional(textLine),
  freeBytes: number,
  freeInodes: optional(number),
  manifest: optional(manifestShape),
  unfinishedOn: optional(hostName),
  origin: optional(originShape),
  owner: optional(
    fields<OwnerRecord>({
      node: hostName,
      boot: textLine,
      claim: textLine,
      since: optional(number),
      state: oneOf(['held', 'released']),
      byCluster: optional(oneOf([true])),
      bySetup: optional(oneOf([true])),
      generation: optional(number),
      acceptedUpTo: optional(number),
      isUnservedCopy: optional(oneOf([true])),
    }),
  ),
  records: listOf(nodeRecordShape),
}) as Validator<StorageFacts>;

/**
 * The answer to `look`. The keys and the resource file are whole files, so their content is not validated.
 */
export const directoryInfoShape = fields({
  storage: storageShape,
  /** Whether each shared path is a file or a directory, keyed by its location in the shared directory. */
  kinds: mapOf<string | undefined>(textLine),
  site: fields<SiteTable>({
    master: textLine,
    domain: optional(textLine),
    dhcpBackend: optional(textLine),
    externalDns: optional(flag),
    externalDhcp: optional(flag),
    xcatdPort: number,
    installPort: number,
    httpPort: optional(number),
    installDirectory: optional(textLine),
    tftpDirectory: optional(textLine),
    configDirectory: optional(textLine),
    bindConfig: optional(textLine),
    zoneDirectories: optional(listOf(textLine)),
    dnsInterfaces: optional(textLine),
    tftpFlags: optional(textLine),
    recordsNoStatus: optional(flag),
    usesConfluent: optional(flag),
  }),
  hostKeys: optional(fields<HostKeys>({ keys: listOf(anyText), certificates: listOf(anyText) })),
  /** The text of the active node's DRBD resource file. */
  drbdFile: optional(anyText),
});

/** The shared directory as the active node describes it to a node that cannot mount it. */
export interface SharedDirectoryInfo extends TypeOf<typeof directoryInfoShape> {}
