import type { Accounts } from '../../host/accounts';
import { fields, flag, listOf, mapOf, number, oneOf, optional } from '../../host/files/json';
import { absolutePath, hostName, ipAddress, matching, textLine } from '../../host/files/text-validators';
import { databaseEngines } from '../layout';

// The fields of the records that the nodes also send each other. Monitors read these records without this file, and import only its types.

const setId = matching(/^[\w-]+$/);
export const ownersFields = { users: listOf(number), groups: listOf(number) };
export const accountsShape = fields<Accounts>({ users: mapOf(number), groups: mapOf(number) });
export const addressShape = fields({ nic: textLine, ip: ipAddress, prefix: number });

export const versionsFields = {
  xcatVersion: textLine,
  /** The distribution with its major release, such as `debian 12`. Earlier releases did not record it. */
  distribution: optional(textLine),
  /** The version of the database server, as far as its data depends on it; none with SQLite. */
  databaseVersion: optional(textLine),
};

export const manifestShape = fields({
  /** Version of this layout; another one is refused. */
  layout: oneOf([1]),
  /** Identifies this set of data among all shared directories. */
  set: setId,
  database: oneOf(databaseEngines),
  xcatVersion: textLine,
  /** The paths whose data is here. */
  paths: listOf(absolutePath),
  /** The node whose set-up has not finished it yet. */
  unfinishedOn: optional(hostName),
});

export const nodeRecordShape = fields({
  ...versionsFields,
  node: hostName,
  set: setId,
  /** Where the node sees the shared directory: the group has one value for all nodes. */
  directory: absolutePath,
  ip: ipAddress,
  prefix: number,
  nic: textLine,
  hostname: hostName,
  /** The address and name before a change, until the node's next set-up has corrected its own files. */
  former: optional(fields({ ip: ipAddress, hostname: hostName })),
  extraVips: optional(
    listOf(fields({ ip: ipAddress, prefix: optional(number), nic: optional(textLine), hostname: optional(hostName) })),
  ),
  database: oneOf(databaseEngines),
  attach: oneOf(['symlink', 'bind']),
  /** The storage resource that the group must follow (--after), if one was given. */
  after: optional(textLine),
  /** What the cluster is to mount at the shared directory. */
  filesystem: optional(fields({ device: textLine, type: textLine, options: optional(textLine) })),
  nodes: optional(listOf(hostName)),
  /** The preferred node, and the addresses that show whether a node reaches the network. */
  prefer: optional(hostName),
  ping: optional(listOf(textLine)),
  /** Whether its set-up was run with --tune-cluster. */
  tuneCluster: optional(flag),
  /** The site's own units (--unit). */
  units: optional(listOf(fields({ name: textLine, critical: flag }))),
  /** The node's local accounts, which map UIDs and GIDs to names, and its own addresses. Earlier releases did not record them. */
  accounts: optional(accountsShape),
  addresses: optional(listOf(addressShape)),
  /** The release of xcatha that has set it up. Releases up to 0.11.0 did not record it. */
  release: optional(textLine),
  /** Its release marks a copy of the data that it accepts (generation.ts). Releases up to 0.12.0 do not. */
  marksAcceptance: optional(flag),
  /** When it joined, in seconds since 1970 by its own clock. Earlier releases did not record it. */
  joined: optional(number),
});

export const interfacesShape = fields({
  /** site.dhcpinterfaces; empty where it is not set. */
  dhcp: textLine,
  /** site.dnsinterfaces, if set. */
  dns: optional(textLine),
  /** networks.mgtifname of the networks that the management node is in. Kea uses them if site.dhcpinterfaces is not set. */
  networks: listOf(textLine),
});

export const originShape = fields({
  node: hostName,
  /** How many nodes xCAT defined; undefined if that could not be read. */
  nodes: optional(number),
  owners: fields(ownersFields),
});
