import { sameNetwork } from '../../host/network/ip-address';
import { literalPattern, pseudoPathsIn } from '../../host/storage/submounts';
import { type InterfaceEntry, nicOf, parseInterfaceEntries } from '../../services/dhcp/interfaces';
import type { Row } from '../../xcat/client';
import type { FileOwners, NamedInterfaces, NodeRecord, OwnAddress } from '../../xcat/manifest';
import { hostNaming } from '../../xcat/references/host-naming';

type AccountsOfNode = Required<Pick<NodeRecord, 'node' | 'accounts'>>;

/** What is not the same on all nodes though the data needs it, and the commands that mend it. */
export interface Difference {
  readonly text: string;
  readonly advice: string;
  /** For interfaces: the attribute that names them, such as site.dhcpinterfaces. */
  readonly source?: string;
}

/**
 * The command that tells who owns what below some directories, down to a depth. Images of compute nodes (rootimg) are left out:
 * the numbers in them are those of accounts of the image. So are pseudo file systems.
 */
export function ownersCommand(paths: readonly string[], depth?: number): string[] {
  const down = depth === undefined ? [] : ['-maxdepth', String(depth)];
  const notRoots = ['(', '!', '-uid', '0', '-o', '!', '-gid', '0', ')'];
  const pseudo = paths.flatMap((path) =>
    pseudoPathsIn(path).flatMap((below) => ['-path', literalPattern(path + below), '-prune', '-o']),
  );
  const pruned = [...pseudo, '-name', 'rootimg', '-prune', '-o'];
  return ['find', '-H', ...paths, ...down, ...pruned, ...notRoots, '-printf', '%U %G\\n'];
}

/** What that command has printed. */
export function parseOwners(printed: string): FileOwners {
  const pairs = [...new Set(printed.split('\n'))].flatMap((line) => {
    const [, user, group] = /^(\d+) (\d+)$/.exec(line) ?? [];
    return user === undefined ? [] : [{ user: Number(user), group: Number(group) }];
  });
  const distinct = (numbers: readonly number[]) =>
    [...new Set(numbers)].filter((number) => number !== 0).sort((one, other) => one - other);
  return { users: distinct(pairs.map(({ user }) => user)), groups: distinct(pairs.map(({ group }) => group)) };
}

/** Users and groups differ in the tools alone. */
const kinds = [
  { kind: 'users', change: 'usermod -u', add: 'useradd -M -u', test: '-uid', give: 'chown -h' },
  { kind: 'groups', change: 'groupmod -g', add: 'groupadd -g', test: '-gid', give: 'chgrp -h' },
] as const;

/**
 * The owners of files whose number means one account on one node and another one, or none, on another. An account that a node
 * does not have, under a number that is free there, does no harm. Whose files they are says the first node that knows the number.
 * `directory`: where the files are.
 */
export function accountDifferences(
  owners: FileOwners,
  nodes: readonly AccountsOfNode[],
  directory: string,
): Difference[] {
  return kinds.flatMap(({ kind, change, add, test, give }) => {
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
        if (own === undefined) return `on ${one.node}: ${add} ${wanted} ${name}`;
        const places = own === number ? `/ ${directory}` : '/';
        const files = `find ${places} -xdev ${test} ${own} -exec ${give} ${name} {} +`;
        return `on ${one.node}: ${change} ${wanted} ${name} && ${files}`;
      });
      const whose = `${kind.slice(0, -1)} ${number}, who owns files there, is ${name} on ${first?.node}`;
      return [{ text: `${whose} and ${said.join(', ')}`, advice: commands.join('; ') }];
    });
  });
}

/** A number of the same kind, for the system or for people. */
function freeId(like: number, taken: ReadonlySet<number>): number {
  const isSystems = like < 1000;
  let number = isSystems ? 998 : like;
  while (taken.has(number)) number += isSystems ? -1 : 1;
  return number;
}

type AddressesOfNode = Required<Pick<NodeRecord, 'node' | 'addresses'>>;

export function namedInterfaces(site: readonly Row[], networks: readonly Row[]): NamedInterfaces {
  const local = networks.flatMap(({ mgtifname = '' }) => (mgtifname === '' || isRemote(mgtifname) ? [] : [mgtifname]));
  const said = (name: string) => site.find(({ key }) => key === name)?.value;
  const dns = said('dnsinterfaces');
  return { dhcp: said('dhcpinterfaces') ?? '', ...(dns ? { dns } : {}), networks: [...new Set(local)] };
}

/** Another network, reached by way of a relay. */
function isRemote(name: string): boolean {
  return name.includes('!remote!');
}

/**
 * The interfaces that xCAT's tables name and a node has not: there the DHCP server does not start, or serves nobody, and named listens
 * only to the host itself. The advice is the form with a part for each node. `hostname` and `ip`: the virtual ones, which stand for
 * every node.
 */
export function interfaceDifferences(
  { dhcp, dns = '', networks }: NamedInterfaces,
  nodes: readonly AddressesOfNode[],
  hostname: string | undefined,
  ip = '',
): Difference[] {
  const { isVirtual, isHost } = hostNaming({}, [{ ip, hostname }], new Map());
  const isFor = ({ whose }: InterfaceEntry, host: AddressesOfNode) =>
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

/** `where` names the interfaces of `parts`; `attribute` of the site can name others for each node. */
function missingInterfaces(
  where: string,
  attribute: string,
  parts: readonly InterfaceEntry[],
  nodes: readonly AddressesOfNode[],
  isFor: (part: InterfaceEntry, host: AddressesOfNode) => boolean,
): Difference | undefined {
  const namesFor = (host: AddressesOfNode) => {
    const own = parts.filter((part) => isFor(part, host));
    // makedns takes only the first.
    return (attribute === 'dnsinterfaces' ? own.slice(0, 1) : own).flatMap(({ names }) => names);
  };
  const lacking = nodes.flatMap(({ node, addresses }) =>
    namesFor({ node, addresses })
      .filter((name) => !isRemote(name) && name !== 'lo' && !hasInterface(addresses, name))
      .map((name) => ({ node, name: nicOf(name) })),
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
    text: `${where} names ${lacking.map(({ name, node }) => `${name}, which has no address on ${node}`).join('; ')}`,
    advice: `chdef -t site '${attribute}=${value}'`,
  };
}

function hasInterface(addresses: readonly OwnAddress[], name: string): boolean {
  return addresses.some(({ nic }) => nic === nicOf(name));
}

/** What faces the same network on this node as an interface of that name does on another one. */
function counterpart(name: string, own: readonly OwnAddress[], nodes: readonly AddressesOfNode[]): string {
  const theirs = nodes.flatMap(({ addresses }) => addresses.filter(({ nic }) => nic === nicOf(name)));
  const found = own.find(({ ip, prefix }) => theirs.some((other) => sameNetwork(other.ip, ip, prefix)));
  return `${found?.nic ?? 'INTERFACE'}${name.slice(nicOf(name).length)}`;
}
