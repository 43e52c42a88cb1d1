import { onlyIf, type Remedy, remedy } from '../../findings/remedy';
import type { Accounts } from '../../host/accounts';
import { pruneArguments } from '../../host/files/find';
import { sameNetwork } from '../../host/network/ip-address';
import { shellWord } from '../../host/programs/shell-word';
import { pseudoMountSubpaths } from '../../host/storage/submounts';
import { bareNicName, type InterfaceEntry, parseInterfaceEntries } from '../../resources/services/dhcp/interfaces';
import type { Row } from '../../xcat/client';
import type { FileOwners, TableInterfaces } from '../../xcat/records/data-set-origin';
import type { NodeAddress } from '../../xcat/records/node-record';
import { type Host, hostMatchers } from '../../xcat/references/host-naming';
import { enabledRows, siteValues } from '../../xcat/references/rows';

export type AccountsOfNode = { readonly node: string; readonly accounts: Accounts };

/** A difference between the nodes that matters for the shared data, with the commands that fix it. */
export interface Difference {
  readonly text: string;
  readonly advice: Remedy;
  /** For interfaces: the attribute that names them, such as site.dhcpinterfaces. */
  readonly source?: string;
  /** For interfaces: the nodes that lack one. */
  readonly nodes?: readonly string[];
}

/**
 * Returns the command that lists the UIDs and GIDs of the files below `paths`, down to `depth`. It skips pseudo file systems, and compute
 * node images (rootimg), whose IDs refer to the image's own accounts.
 */
export function findOwnersCommand(paths: readonly string[], depth?: number): string[] {
  const down = depth === undefined ? [] : ['-maxdepth', String(depth)];
  const notRoots = ['(', '!', '-uid', '0', '-o', '!', '-gid', '0', ')'];
  const pseudo = paths.flatMap((path) => pseudoMountSubpaths(path).map((below) => path + below));
  const pruned = [...pruneArguments(pseudo), '-name', 'rootimg', '-prune', '-o'];
  return ['find', '-H', ...paths, ...down, ...pruned, ...notRoots, '-printf', '%U %G\\n'];
}

/** Parses the output of `findOwnersCommand`. */
export function parseOwners(printed: string): FileOwners {
  const lines = [...new Set(printed.split('\n'))].filter((line) => /^\d+ \d+$/.test(line));
  const idsIn = (column: number) => {
    const ids = new Set(lines.map((line) => Number(line.split(' ')[column])));
    return [...ids].filter((id) => id !== 0).sort((one, other) => one - other);
  };
  return { users: idsIn(0), groups: idsIn(1) };
}

/** Users and groups are handled alike, apart from the commands. */
const kinds = [
  { kind: 'users', table: 'passwd', change: 'usermod -u', add: 'useradd -M -u', test: '-uid', give: 'chown -h' },
  { kind: 'groups', table: 'group', change: 'groupmod -g', add: 'groupadd -g', test: '-gid', give: 'chgrp -h' },
] as const;

/**
 * Finds file owners whose UID or GID belongs to one account on one node, and to another account or none on another node. A missing account
 * is harmless if its ID is free on that node. The first node that knows an ID determines the owner's name. `directory` is where the files
 * are.
 */
export function accountDifferences(
  owners: FileOwners,
  nodes: readonly AccountsOfNode[],
  directory: string,
): Difference[] {
  return kinds.flatMap(({ kind, table, change, add, test, give }) => {
    const taken = new Set(nodes.flatMap(({ accounts }) => Object.values(accounts[kind])));
    return owners[kind].flatMap((number): Difference[] => {
      const nameOn = ({ accounts }: AccountsOfNode) =>
        Object.entries(accounts[kind]).find(([, its]) => its === number)?.[0];
      const first = nodes.find((one) => nameOn(one) !== undefined);
      const name = first && nameOn(first);
      if (name === undefined) return [];
      const numberOn = ({ accounts }: AccountsOfNode) => accounts[kind][name];
      const others = nodes.filter((one) => nameOn(one) !== name);
      const wrong = others.filter((one) => nameOn(one) !== undefined || numberOn(one) !== undefined);
      if (wrong.length === 0) return [];
      const said = wrong.map((one) => {
        const own = numberOn(one);
        return `${nameOn(one) ?? 'nobody'} on ${one.node}${own === undefined ? '' : ` (${name} is ${own} there)`}`;
      });
      const isTaken = wrong.some((one) => nameOn(one) !== undefined);
      const wanted = isTaken ? freeId(number, taken) : number;
      taken.add(wanted);
      const commands = (isTaken ? nodes : wrong).map((one) => {
        const own = numberOn(one);
        const word = shellWord(name);
        if (own === undefined) return remedy`on ${one.node}: ${{ command: `${add} ${wanted} ${word}` }}`;
        const places = own === number ? `/ ${shellWord(directory)}` : '/';
        const files = `find ${places} -xdev ${test} ${own} -exec ${give} ${word} {} +`;
        // Elsewhere, or later, the files with the old id may be those of another account.
        const hasOldId = `[ "$(getent ${table} ${word} | cut -d: -f3)" = ${own} ]`;
        return remedy`on ${one.node}: ${onlyIf(hasOldId, `${change} ${wanted} ${word} && ${files}`, `${name} is not ${own} here`)}`;
      });
      const whose = `${kind.slice(0, -1)} ${number}, who owns files there, is ${name} on ${first?.node}`;
      return [{ text: `${whose} and ${said.join(', ')}`, advice: commands }];
    });
  });
}

/** Returns an unused ID in the same range as `like`: system accounts or regular users. */
function freeId(like: number, taken: ReadonlySet<number>): number {
  const isSystems = like < 1000;
  let number = isSystems ? 998 : like;
  while (taken.has(number)) number += isSystems ? -1 : 1;
  return number;
}

export function tableInterfaces(site: readonly Row[], networks: readonly Row[]): TableInterfaces {
  const names = enabledRows({ networks }, 'networks').map(({ mgtifname = '' }) => mgtifname);
  const local = names.filter((name) => name !== '' && !isRemote(name));
  const { dhcpinterfaces: dhcp = '', dnsinterfaces: dns } = siteValues({ site });
  return { dhcp, ...(dns ? { dns } : {}), networks: [...new Set(local)] };
}

/** Whether the name stands for a remote network, reached through a DHCP relay. */
function isRemote(name: string): boolean {
  return name.includes('!remote!');
}

/**
 * Finds interfaces that xCAT's tables name but a node lacks. On that node the DHCP server would not start or would serve nobody, and named
 * would listen only on the loopback interface. The advice is a value with one part for each node. `hostname` and `ip` are the virtual ones,
 * which match every node.
 */
export function interfaceDifferences(
  { dhcp, dns = '', networks }: TableInterfaces,
  nodes: readonly Host[],
  hostname: string | undefined,
  ip = '',
): Difference[] {
  const { isVirtual, isHost } = hostMatchers({}, [{ ip, hostname }], new Map());
  const isFor = ({ whose }: InterfaceEntry, host: Host) =>
    whose === undefined || isVirtual(whose) || isHost(host, whose);
  const ofNetworks = [{ whose: undefined, names: networks }];
  const differences = [
    dhcp === ''
      ? missingInterfaces('networks.mgtifname', 'dhcpinterfaces', ofNetworks, nodes, isFor)
      : missingInterfaces('site.dhcpinterfaces', 'dhcpinterfaces', parseInterfaceEntries(dhcp), nodes, isFor),
    missingInterfaces('site.dnsinterfaces', 'dnsinterfaces', parseInterfaceEntries(dns), nodes, isFor),
  ];
  return differences.filter((one) => one !== undefined);
}

/** `where` is the setting that `parts` came from. `attribute` is the site attribute that can name interfaces for each node. */
function missingInterfaces(
  where: string,
  attribute: string,
  parts: readonly InterfaceEntry[],
  nodes: readonly Host[],
  isFor: (part: InterfaceEntry, host: Host) => boolean,
): Difference | undefined {
  const namesFor = (host: Host) => {
    const own = parts.filter((part) => isFor(part, host));
    // makedns takes only the first.
    return (attribute === 'dnsinterfaces' ? own.slice(0, 1) : own).flatMap(({ names }) => names);
  };
  const lacking = nodes.flatMap(({ node, addresses }) =>
    namesFor({ node, addresses })
      .filter((name) => !isRemote(name) && name !== 'lo' && !hasInterface(addresses, name))
      .map((name) => ({ node, name: bareNicName(name) })),
  );
  if (lacking.length === 0) return undefined;
  const forOthers = parts.filter((part) => !nodes.some((host) => isFor(part, host)));
  const value = [
    ...nodes.map(({ node, addresses }) => {
      const names = namesFor({ node, addresses }).map((name) =>
        hasInterface(addresses, name) ? name : counterpart(name, addresses, nodes),
      );
      return `${node}|${names.join(',')}`;
    }),
    ...forOthers.map(({ whose, names }) => `${whose}|${names.join(',')}`),
  ].join(';');
  return {
    source: where,
    nodes: [...new Set(lacking.map(({ node }) => node))],
    text: `${where} names ${lacking.map(({ name, node }) => `${name}, which has no address on ${node}`).join('; ')}`,
    advice: { command: `chdef -t site ${shellWord(`${attribute}=${value}`)}` },
  };
}

function hasInterface(addresses: readonly NodeAddress[], name: string): boolean {
  return addresses.some(({ nic }) => nic === bareNicName(name));
}

/** Returns this node's interface in the same network as the interface `name` of another node. */
function counterpart(name: string, own: readonly NodeAddress[], nodes: readonly Host[]): string {
  const theirs = nodes.flatMap(({ addresses }) => addresses.filter(({ nic }) => nic === bareNicName(name)));
  const found = own.find(({ ip, prefix }) => theirs.some((other) => sameNetwork(other.ip, ip, prefix)));
  return `${found?.nic ?? 'INTERFACE'}${name.slice(bareNicName(name).length)}`;
}
