import { type Accounts, localAccounts } from '../host/accounts';
import { fields, listOf, type TypeOf } from '../host/files/json';
import { textLine } from '../host/files/text-validators';
import { nicAddresses } from '../host/network/addresses';
import { linkState } from '../host/network/interfaces';
import { valueIfKnown } from '../inspection/fact';
import { configuredSettings } from '../inspection/facts/settings';
import { localVersions, type Versions } from '../inspection/facts/versions';
import { settingsOrSkip } from '../inspection/preconditions';
import { type FactQueries, factQueries } from '../inspection/queries';
import type { Deadline } from '../ocf/deadline';
import { publishRecord, readRecords } from '../pacemaker/attribute-records';
import { nodeAttributes } from '../pacemaker/node-attributes';
import { usesDebianClusters } from '../resources/database/postgresql/server';
import { virtualAddressesHere } from '../resources/vip/state';
import { dataSetInUse } from '../xcat/attached-data';
import type { DatabaseEngine } from '../xcat/layout';
import type { NodeRecord } from '../xcat/records/node-record';
import { accountsShape, addressShape, versionsFields } from '../xcat/records/validators';
import { readRequirements } from './requirements';

const descriptionShape = fields({
  ...versionsFields,
  /** At most `maxAccounts` users, and as many groups. */
  accounts: accountsShape,
  /** Without the virtual ones. */
  addresses: listOf(addressShape),
  /** The interfaces of these addresses that are down, or have no link. */
  linksDown: listOf(textLine),
});

/** What a host is now, in the respects in which the hosts must agree. */
export interface HostDescription extends TypeOf<typeof descriptionShape> {}

/** Keeps the attribute small. */
const maxAccounts = 500;

/** Usually this reads only local files and the addresses, and asks a database server for its version. @throws Failure; Error. */
export async function describeHost(deadline: Deadline): Promise<HostDescription> {
  const site = factQueries(deadline);
  const { database } = settingsOrSkip({ settings: configuredSettings(undefined) ?? (await site.registered()) });
  const virtual = virtualAddressesHere().map(({ ip }) => ip);
  const addresses = (await nicAddresses(deadline))
    .filter(({ ip }) => !virtual.includes(ip))
    .map(({ nic, ip, prefix }) => ({ nic, ip, prefix }));
  return {
    ...(await comparedVersions(database, site, deadline)),
    accounts: await describedAccounts(site, deadline),
    addresses,
    linksDown: linksDownOf(addresses),
  };
}

/** Pacemaker propagates and logs the attribute only if it has changed. @throws as describeHost. */
export async function publishDescription(deadline: Deadline): Promise<void> {
  await publishRecord(nodeAttributes.description, await describeHost(deadline), deadline);
}

/** By node. A host has none while it is offline, or has a release up to 0.12.0. */
export function readDescriptions(deadline: Deadline): Promise<Map<string, HostDescription>> {
  return readRecords(nodeAttributes.description, descriptionShape, deadline);
}

/** What is known of another host. */
export interface KnownHost extends Versions, Pick<NodeRecord, 'node' | 'accounts' | 'addresses' | 'joined'> {
  readonly linksDown?: readonly string[];
  /** It has published no description, so this is the record of its last set-up, which may be outdated. */
  readonly isRecorded: boolean;
}

/** The description of each of these nodes, or else its record. A node that has neither is left out. */
export function knownHosts(
  nodes: readonly string[],
  descriptions: ReadonlyMap<string, HostDescription>,
  records: readonly NodeRecord[],
): KnownHost[] {
  return nodes.flatMap((node) => {
    const record = records.find((one) => one.node === node);
    const known = descriptions.get(node) ?? record;
    return known ? [{ ...known, node, joined: record?.joined, isRecorded: !descriptions.has(node) }] : [];
  });
}

/**
 * This host's versions. A passive host's own PostgreSQL data does not say which of several installed servers the shared data needs, so the
 * active node's version counts. Debian installs them side by side: there the check standby-programs looks for the server's program instead.
 */
export async function comparedVersions(
  database: DatabaseEngine,
  site: FactQueries,
  deadline: Deadline,
): Promise<Versions> {
  if (database !== 'postgresql' || dataSetInUse()) return localVersions(database, deadline, undefined);
  // With SQLite, no server is asked for its version.
  if (usesDebianClusters()) return localVersions('sqlite', deadline, undefined);
  const records = valueIfKnown(await site.storage())?.records ?? [];
  const [active] = knownHosts([await activeNode(site)], await readDescriptions(deadline), records);
  return localVersions(database, deadline, (active ?? records[0])?.databaseVersion);
}

export function linksDownOf(addresses: readonly { readonly nic: string }[]): string[] {
  return [...new Set(addresses.map(({ nic }) => nic))].filter((nic) => linkState(nic) !== 'up');
}

/** Empty if the management node does not run. */
async function activeNode(site: FactQueries): Promise<string> {
  return valueIfKnown(await site.cluster())?.situation.activeNode ?? '';
}

/** All local accounts, or of a long list those that matter most. */
async function describedAccounts(site: FactQueries, deadline: Deadline): Promise<Accounts> {
  const own = localAccounts();
  if (Object.values(own).every((ids) => Object.keys(ids).length <= maxAccounts)) return own;
  const owners = (await readRequirements(await activeNode(site), deadline))?.owners;
  const described = [...(await readDescriptions(deadline)).values()];
  const chosen = (kind: keyof Accounts) =>
    mostRelevant(
      own[kind],
      new Set(owners?.[kind]),
      described.flatMap(({ accounts }) => Object.entries(accounts[kind])),
    );
  return { users: chosen('users'), groups: chosen('groups') };
}

/**
 * Prefers the accounts that own shared files, and those that have the name of such an owner on a host; then the lowest ids. `described`
 * holds the names and ids in the hosts' descriptions.
 */
function mostRelevant(
  own: Accounts['users'],
  ownerIds: ReadonlySet<number>,
  described: readonly (readonly [string, number])[],
): Accounts['users'] {
  const ownerNames = new Set(described.filter(([, id]) => ownerIds.has(id)).map(([name]) => name));
  const rank = ([name, id]: readonly [string, number]) => (ownerIds.has(id) || ownerNames.has(name) ? 0 : 1);
  const sorted = Object.entries(own).sort((one, other) => rank(one) - rank(other) || one[1] - other[1]);
  return Object.fromEntries(sorted.slice(0, maxAccounts));
}
