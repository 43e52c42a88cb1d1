import { isIPv4, prefixLength, sameNetwork } from '../host/network/ip-address';
import { failureCause, failureText } from '../host/programs/run';
import type { Deadline } from '../ocf/deadline';
import { Failure } from '../ocf/failure';
import { ask, isPerlTrue, type Row, runXcat } from './client';
import { xcatDirectories } from './directories';
import printSchemas from './print-schemas.pl';
import { keyColumnOf } from './references/schema';

// The values that xCAT's tables need for a management node that fails over, and the commands that change and create tables.

/** An attribute with its current value and the value that it needs. */
export interface AttributeChange {
  readonly table: string;
  /** The key of the row, such as the name of a network, node or group; empty for the site. */
  readonly object: string;
  readonly attribute: string;
  readonly found: string;
  readonly wanted: string;
}

/** Returns a change for each attribute of an object that does not have its wanted value. */
function differences(table: string, object: string, present: Row, values: Row): AttributeChange[] {
  return Object.entries(values)
    .map(([attribute, wanted]) => ({ table, object, attribute, found: present[attribute] ?? '', wanted }))
    .filter(({ found, wanted }) => found !== wanted);
}

/** xCAT replaces this keyword by the address of the management node or service node, as seen from the node. */
export const xcatmasterKeyword = '<xcatmaster>';

/** Whether a value of tftpserver stands for whichever host answers by DHCP. */
export function meansDhcpServer(tftpserver: string): boolean {
  return tftpserver === '' || tftpserver === xcatmasterKeyword;
}

/**
 * Returns the site attributes that should name the virtual address but do not. Other name servers are kept. With
 * site.externaldns, or with service nodes that serve DNS, only `ownAddresses` are replaced. dhcpinterfaces must name the interface and not
 * the virtual address's alias (eth0:0), on which makedhcp finds no network.
 */
export function siteAttributeFixes(
  site: readonly Row[],
  noderes: readonly Row[],
  vip: string,
  ownAddresses: readonly string[] = [],
): AttributeChange[] {
  const present: Row = Object.fromEntries(site.map(({ key = '', value = '' }) => [key, value]));
  const { master = '', nameservers = '', ntpservers = '', logservers = '', dhcpinterfaces = '', externaldns } = present;
  const hasServiceNodes = noderes.some(({ servicenode }) => servicenode);
  const namesMn = nameservers.split(',').some((each) => [vip, ...ownAddresses].includes(each.trim()));
  const isOwnChoice =
    namesMn || isPerlTrue(externaldns) || (hasServiceNodes && nameservers.includes(xcatmasterKeyword));
  return differences('site', '', present, {
    master: vip,
    nameservers: isOwnChoice ? exchanged(nameservers, ownAddresses, vip) : withFirstServer(vip, nameservers, master),
    ntpservers: exchanged(ntpservers, ownAddresses, vip),
    logservers: exchanged(logservers, ownAddresses, vip),
    dhcpinterfaces: dhcpinterfaces.replace(/:\d+\b/g, ''),
  });
}

/** Puts `vip` before the other servers of a list. It replaces what has stood for the management node, such as one whose dump was restored. */
function withFirstServer(vip: string, servers: string, formerMaster: string): string {
  const all = servers.split(',').map((each) => each.trim());
  return [vip, ...all.filter((each) => !['', formerMaster, xcatmasterKeyword].includes(each))].join(',');
}

/** Replaces this node's own addresses and names (given in lower case) by `other` in a list of servers. An empty `other` removes them. */
function exchanged(servers: string, ownAddresses: readonly string[], other: string): string {
  const all = servers.split(',').map((each) => each.trim());
  const isOwn = (each: string) => ownAddresses.includes(each.toLowerCase());
  if (!all.some(isOwn)) return servers;
  return [...new Set(all.map((each) => (isOwn(each) ? other : each)))].filter(Boolean).join(',');
}

/** Whether an address is in a row of the networks table. The mask is dotted or of the form /24; without one, /32 is assumed. */
export function networkContains({ net, mask = '' }: Row, address: string): boolean {
  return net !== undefined && isIPv4(address) && sameNetwork(net, address, prefixLength(mask.replace('/', '')) ?? 32);
}

/**
 * Returns the networks whose tftpserver must change. No network may name this node's own address, which does not move in a failover. The
 * network of the virtual address must name that address, unless it is one of `ofServiceNodes`, whose DHCP servers use the value too.
 */
export function tftpServerFixes(
  networks: readonly Row[],
  vip: string,
  ownAddresses: readonly string[],
  ofServiceNodes: readonly string[] = [],
): AttributeChange[] {
  return networks.flatMap((row) => {
    const needsVip = networkContains(row, vip) && !ofServiceNodes.includes(row.netname ?? '');
    const tftpserver = needsVip ? vip : exchanged(row.tftpserver ?? '', ownAddresses, xcatmasterKeyword);
    return differences('networks', row.netname ?? '', row, { tftpserver });
  });
}

/**
 * Returns the other server attributes of networks that name this node's own address, which does not move in a failover. In a list, only
 * that address is replaced. Networks without the virtual address do not get it, because their nodes may not reach it.
 */
export function networkServerFixes(
  networks: readonly Row[],
  vip: string,
  ownAddresses: readonly string[],
): AttributeChange[] {
  const home = networks.find((row) => networkContains(row, vip));
  return networks.flatMap((row) => {
    const isHome = home === undefined || home === row;
    const replaced = (attribute: string, other: string) => exchanged(row[attribute] ?? '', ownAddresses, other);
    return differences('networks', row.netname ?? '', row, {
      dhcpserver: replaced('dhcpserver', vip),
      nameservers: replaced('nameservers', isHome ? vip : xcatmasterKeyword),
      // The gateway must be in the network itself, or makedhcp refuses it.
      gateway: replaced('gateway', home === row ? vip : xcatmasterKeyword),
      // For these two, an empty value means the management node as seen from that network.
      ntpservers: replaced('ntpservers', isHome ? vip : ''),
      logservers: replaced('logservers', isHome ? vip : ''),
    });
  });
}

/**
 * Returns the change that gives the group `all` an xcatmaster. Without one, xCAT writes this host's own address into the nodes' boot and
 * install files. No change is made if service nodes or other xcatmasters are already configured, or if nodes (`hosts` has their addresses)
 * are in another network of this host, from which they may not reach the virtual address.
 */
export function xcatmasterFixes(
  networks: readonly Row[],
  noderes: readonly Row[],
  hosts: readonly Row[],
  vip: string,
  ownAddresses: readonly string[],
): AttributeChange[] {
  const managementAddresses = [vip, ...ownAddresses];
  const areTold = noderes.some(
    ({ node, xcatmaster, servicenode }) =>
      servicenode || (xcatmaster && (node === everyGroup || !managementAddresses.includes(xcatmaster.toLowerCase()))),
  );
  const others = networks.filter(
    (row) => !networkContains(row, vip) && ownAddresses.some((own) => networkContains(row, own)),
  );
  const addresses = hosts.flatMap(({ ip }) => ip ?? []).filter(isIPv4);
  // The hosts table may give addresses as an expression, whose nodes can be anywhere, or they may be only in /etc/hosts.
  const mayHoldNodes = (row: Row) =>
    hosts.length === 0
      ? Boolean(row.dynamicrange)
      : addresses.length < hosts.length || addresses.some((address) => networkContains(row, address));
  const areElsewhere = others.some(mayHoldNodes);
  if (areTold || areElsewhere) return [];
  return [{ table: 'noderes', object: everyGroup, attribute: 'xcatmaster', found: '', wanted: vip }];
}

/** By convention, every node is in it. */
const everyGroup = 'all';

export interface TrustRule {
  readonly priority: string;
  readonly name: string;
}

export function untrustedNames(policy: readonly Row[], names: readonly string[]): string[] {
  const trusted = new Set(policy.filter((row) => row.rule === 'trusted').map((row) => row.name));
  return [...new Set(names)].filter((name) => !trusted.has(name));
}

/** The rules that are missing for `names`, each with a free priority between 1.2, which xCAT gives itself, and 2. */
export function missingTrustRules(policy: readonly Row[], names: readonly string[]): TrustRule[] {
  const free = freePriorities(policy.map((row) => row.priority ?? ''));
  return untrustedNames(policy, names).map((name) => ({ priority: free.next().value, name }));
}

/** 1.3 to 1.9, then 1.91 to 1.99, and so on: xCAT orders them as numbers. */
function* freePriorities(taken: readonly string[]): Generator<string, never> {
  const numbers = new Set(taken.map(Number));
  for (let prefix = '1.', first = 3; ; prefix += '9', first = 1) {
    for (let digit = first; digit <= 9; digit++) {
      const priority = `${prefix}${digit}`;
      if (!numbers.has(Number(priority))) yield priority;
    }
  }
}

/** Returns the command that sets an attribute. An empty value clears it. */
export function changeCommand({ table, object, attribute, wanted }: AttributeChange): string[] {
  const change = `${attribute}=${wanted}`;
  if (table === 'site') return ['chdef', '-t', 'site', change];
  if (table === 'networks') return ['chdef', '-t', 'network', '-o', object, change];
  // chtab works for both nodes and groups.
  return ['chtab', `${keyColumnOf(table)}=${object}`, `${table}.${change}`];
}

/** Gives an attribute the value that it had before a change. Needs a running xcatd. @throws Failure `xcat-change`. */
export function restoreAttribute(change: AttributeChange, deadline: Deadline): Promise<void> {
  return runChange(changeCommand({ ...change, wanted: change.found }), deadline);
}

/** Enters a rule into the policy table. Needs a running xcatd. @throws Failure `xcat-change`. */
export function addTrustRule({ priority, name }: TrustRule, deadline: Deadline): Promise<void> {
  return runChange(['chdef', '-t', 'policy', '-o', priority, `name=${name}`, 'rule=trusted'], deadline);
}

/** Runs a command that changes a table. @throws Failure `xcat-change`. */
async function runChange([command = '', ...args]: readonly string[], deadline: Deadline): Promise<void> {
  const answer = await runXcat(command, args, { deadline, timeoutMs: deadline.remaining() });
  if (answer.code !== 0) throw new Failure('xcat-change', `xCAT refused a change: ${failureText(answer)}`);
}

/**
 * Ends the transaction that a command without effect has left open in xcatd (docs/xcat.md, section 6). Any write through xcatd commits it,
 * so this deletes a row that does not exist. @throws Failure `xcat-change`, or as ask.
 */
export async function endTransaction(deadline: Deadline): Promise<void> {
  const answer = await ask('tabch', ['-d', 'key=no-such-key', 'site'], deadline);
  if (answer.code !== 0) throw new Failure('xcat-change', failureText(answer));
}

/** xcatd may answer from its cache for this long after a table has changed (docs/xcat.md, section 6). */
export const tableCacheMs = 6000;

/** Enough time to create a hundred tables on a busy disk, ms. */
const tableCreationLimitMs = 300_000;
/** The log tables, which xCAT's own tools also skip when they migrate to another database. */
export const logTables = ['auditlog', 'eventlog'];

/** Returns the names of xCAT's tables, except the logs. @throws Failure `xcat-dump`. */
export async function tableNames(deadline: Deadline, withoutXcatd = false): Promise<string[]> {
  const answer = await runXcat('tabdump', [], { deadline, ...(withoutXcatd && { env: { XCATBYPASS: '1' } }) });
  const names = answer.stdout.split('\n').filter((name) => /^\w+$/.test(name) && !logTables.includes(name));
  if (answer.code === 0 && names.length > 0) return names;
  throw new Failure('xcat-dump', failureText(answer));
}

/** A table as xCAT defines it. */
export interface TableSchema {
  readonly columns: readonly string[];
  /** The columns that together identify a row. */
  readonly keys: readonly string[];
  /** The one among them that has the name of a node or group, if the table is keyed by node. */
  readonly nodeKey?: string | undefined;
}

/** Returns the tables of the installed xCAT, with those that the site has added. It needs no xcatd. @throws Failure `xcat-dump`. */
export async function tableSchemas(deadline: Deadline): Promise<Map<string, TableSchema>> {
  const answer = await runXcat('perl', ['-I', xcatDirectories.perl.path, '-e', printSchemas], { deadline });
  const schemas = new Map<string, TableSchema>();
  for (const match of answer.stdout.matchAll(/^table (\w+) (\S+) (\S+) (\S*)$/gm)) {
    const [, table = '', nodeColumn, columns = '', keyList] = match;
    const keys = keyList ? keyList.split(',') : [];
    schemas.set(table, { columns: columns.split(','), keys, nodeKey: keys.find((key) => key === nodeColumn) });
  }
  if (answer.code === 0 && schemas.size > 0) return schemas;
  throw new Failure('xcat-dump', `cannot read xCAT's schema: ${failureCause(answer)}`);
}

/**
 * Creates empty tables with this xCAT release's schema in the database that `location` (the line of cfgloc) names. chtab creates every
 * table that it is given and needs no xcatd, so it is asked to delete a row that does not exist. @throws Failure `xcat-dump`, also when
 * `stop` is aborted.
 */
export async function createTables(
  names: readonly string[],
  location: string,
  deadline: Deadline,
  stop: AbortSignal,
): Promise<void> {
  // The location contains the password, so pass it in the environment, which only root can read.
  const options = { deadline, timeoutMs: tableCreationLimitMs, env: { XCATCFG: location }, stop };
  const result = await runXcat('chtab', ['-d', 'disable=nothing-is-so', ...names], options);
  if (result.code !== 0) throw new Failure('xcat-dump', failureText(result));
}
