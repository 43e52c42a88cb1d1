import { isIPv4, prefixLength, sameNetwork } from '../host/network/ip-address';
import { failureText } from '../host/programs/run';
import type { Deadline } from '../ocf/deadline';
import { Failure } from '../ocf/failure';
import { isSet, type Row, xcat } from './client';
import { keyColumnOf } from './references/schema';

// What xCAT's tables have to say for a management node that moves, and how the set-up changes and makes them.

/** One attribute that does not say what it has to. */
export interface AttributeChange {
  readonly table: string;
  /** The key of the row, such as the name of a network, node or group; empty for the site. */
  readonly object: string;
  readonly attribute: string;
  readonly found: string;
  readonly wanted: string;
}

/** What xCAT replaces by the address of the server that a node sees: also of a service node. */
export const xcatmasterKeyword = '<xcatmaster>';

/**
 * Site attributes that do not name the virtual address and should. Other name servers beside it stay, and with site.externaldns, or with
 * service nodes that answer for their nodes, only `ownAddresses` are wrong. dhcpinterfaces must not name the virtual address's alias (eth0:0)
 * for the interface itself: makedhcp finds no network there.
 */
export function wrongSiteAttributes(
  site: readonly Row[],
  noderes: readonly Row[],
  vip: string,
  ownAddresses: readonly string[] = [],
): AttributeChange[] {
  const said = (attribute: string) => site.find((row) => row.key === attribute)?.value ?? '';
  const hasServiceNodes = noderes.some(({ servicenode }) => servicenode);
  const namesMn = said('nameservers')
    .split(',')
    .some((each) => [vip, ...ownAddresses].includes(each.trim()));
  const isOwnChoice =
    namesMn || isSet(said('externaldns')) || (hasServiceNodes && said('nameservers').includes(xcatmasterKeyword));
  const nameservers = isOwnChoice ? exchanged(said('nameservers'), ownAddresses, vip) : vip;
  const wanted = {
    master: vip,
    nameservers,
    ntpservers: exchanged(said('ntpservers'), ownAddresses, vip),
    logservers: exchanged(said('logservers'), ownAddresses, vip),
    dhcpinterfaces: said('dhcpinterfaces').replace(/:\d+\b/g, ''),
  };
  return Object.entries(wanted).flatMap(([attribute, value]): AttributeChange[] => {
    const found = said(attribute);
    return found === value ? [] : [{ table: 'site', object: '', attribute, found, wanted: value }];
  });
}

/** A list of servers with `other`, if anything, in place of this node's own addresses and names, which are given in small letters. */
function exchanged(servers: string, ownAddresses: readonly string[], other: string): string {
  const all = servers.split(',').map((each) => each.trim());
  const isOwn = (each: string) => ownAddresses.includes(each.toLowerCase());
  if (!all.some(isOwn)) return servers;
  return [...new Set(all.map((each) => (isOwn(each) ? other : each)))].filter(Boolean).join(',');
}

/** Whether an address is in a network of xCAT's table, which writes a mask dotted, or as /24; without one, a network is its address alone. */
export function networkContains({ net, mask = '' }: Row, address: string): boolean {
  return net !== undefined && isIPv4(address) && sameNetwork(net, address, prefixLength(mask.replace('/', '')) ?? 32);
}

/**
 * The networks whose tftpserver has to change: the one that holds the virtual address names it, and none names an address of this very
 * node, which would stay behind when the management node moves. Nothing at all means the management node as another network sees it, and
 * any other server is none of ours.
 */
export function wrongTftpServers(
  networks: readonly Row[],
  vip: string,
  ownAddresses: readonly string[],
): AttributeChange[] {
  return networks.flatMap((row): AttributeChange[] => {
    const found = row.tftpserver ?? '';
    const wanted = networkContains(row, vip) ? vip : exchanged(found, ownAddresses, xcatmasterKeyword);
    return found === wanted
      ? []
      : [{ table: 'networks', object: row.netname ?? '', attribute: 'tftpserver', found, wanted }];
  });
}

/**
 * The other servers of networks that are an address of this very node, and would stay behind when the management node moves: in lists
 * the one address is exchanged. Nodes of a network without the virtual address may not reach it.
 */
export function wrongServers(
  networks: readonly Row[],
  vip: string,
  ownAddresses: readonly string[],
): AttributeChange[] {
  const home = networks.find((row) => networkContains(row, vip));
  return networks.flatMap((row) => {
    const isHome = home === undefined || home === row;
    const here = {
      dhcpserver: vip,
      nameservers: isHome ? vip : xcatmasterKeyword,
      // It has to be in the network itself: makedhcp refuses any other.
      gateway: home === row ? vip : xcatmasterKeyword,
      // Of these, none at all means the management node as that network sees it.
      ntpservers: isHome ? vip : '',
      logservers: isHome ? vip : '',
    };
    return Object.entries(here).flatMap(([attribute, other]) => {
      const found = row[attribute] ?? '';
      const wanted = exchanged(found, ownAddresses, other);
      return found === wanted ? [] : [{ table: 'networks', object: row.netname ?? '', attribute, found, wanted }];
    });
  });
}

/**
 * The group of all nodes needs an xcatmaster: without one, xCAT writes the first address that it has in a node's network into what the node
 * boots and installs from, and that is this host's own. Not where service nodes, or servers of some groups, are told already; nor where nodes
 * (`hosts`: their addresses) are in another network of this host, from which they may not reach the virtual address.
 */
export function missingMaster(
  networks: readonly Row[],
  noderes: readonly Row[],
  hosts: readonly Row[],
  vip: string,
  ownAddresses: readonly string[],
): AttributeChange[] {
  const known = [vip, ...ownAddresses];
  const areTold = noderes.some(
    ({ node, xcatmaster, servicenode }) =>
      servicenode || (xcatmaster && (node === everyGroup || !known.includes(xcatmaster.toLowerCase()))),
  );
  const others = networks.filter(
    (row) => !networkContains(row, vip) && ownAddresses.some((own) => networkContains(row, own)),
  );
  const addresses = hosts.flatMap(({ ip }) => ip ?? []).filter(isIPv4);
  // Addresses may stand there as an expression, whose nodes can be anywhere, or only in /etc/hosts.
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
export function missingTrust(policy: readonly Row[], names: readonly string[]): TrustRule[] {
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

/** The command that gives an attribute its value; an empty one takes it away. */
export function changeCommand({ table, object, attribute, wanted }: Omit<AttributeChange, 'found'>): string[] {
  const change = `${attribute}=${wanted}`;
  if (table === 'site') return ['chdef', '-t', 'site', change];
  if (table === 'networks') return ['chdef', '-t', 'network', '-o', object, change];
  // Of a node or a group, whichever it is.
  return ['chtab', `${keyColumnOf(table)}=${object}`, `${table}.${change}`];
}

/** Runs that command. Needs a running xcatd. @throws Failure `xcat-change`. */
export function changeAttribute(
  place: Pick<AttributeChange, 'table' | 'object' | 'attribute'>,
  value: string,
  deadline: Deadline,
): Promise<void> {
  return runChange(changeCommand({ ...place, wanted: value }), deadline);
}

/** Enters a rule into the policy table. Needs a running xcatd. @throws Failure `xcat-change`. */
export function addTrust({ priority, name }: TrustRule, deadline: Deadline): Promise<void> {
  return runChange(['chdef', '-t', 'policy', '-o', priority, `name=${name}`, 'rule=trusted'], deadline);
}

/** Runs a command that changes a table. @throws Failure `xcat-change`. */
async function runChange([command = '', ...args]: readonly string[], deadline: Deadline): Promise<void> {
  const answer = await xcat(command, args, { deadline, timeoutMs: deadline.remaining() });
  if (answer.code !== 0) throw new Failure('xcat-change', `xCAT refused a change: ${failureText(answer)}`);
}

/** A hundred tables on a busy disk. ms. */
const limitMs = 300_000;
/** Logs, which xCAT's own programs leave behind too when it moves to another database. */
const logs = ['auditlog', 'eventlog'];

/** The names of xCAT's tables but the logs, as the xcatd that runs knows them. @throws Failure `xcat-dump`. */
export async function tableNames(deadline: Deadline): Promise<string[]> {
  const answer = await xcat('tabdump', [], { deadline });
  const names = answer.stdout.split('\n').filter((name) => /^\w+$/.test(name) && !logs.includes(name));
  if (answer.code === 0 && names.length > 0) return names;
  throw new Failure('xcat-dump', failureText(answer));
}

/**
 * Makes tables in the database that `location` (cfgloc's line) names, empty, as this release of xCAT wants them. chtab makes each
 * table that it is to work on, and needs no xcatd; what it is to delete here is in none. @throws Failure `xcat-dump`, also when
 * `stop` is raised.
 */
export async function createTables(
  names: readonly string[],
  location: string,
  deadline: Deadline,
  stop: AbortSignal,
): Promise<void> {
  // In the environment, which root alone can read: the line has the password.
  const options = { deadline, timeoutMs: limitMs, env: { XCATCFG: location }, stop };
  const result = await xcat('chtab', ['-d', 'disable=nothing-is-so', ...names], options);
  if (result.code !== 0) throw new Failure('xcat-dump', failureText(result));
}
