import { existsSync } from 'node:fs';
import { run, tryRun } from './host';

/** The network of every lab. Each lab's switch is in a namespace of its own, so that labs do not meet. */
export const network = {
  prefix: 24,
  domain: 'xl.test',
  vip: '10.88.0.100',
  vipHostname: 'xcatmn',
  outside: '10.88.0.250',
  /** Only in a lab whose profile configures its own network. */
  nameServer: '10.88.0.53',
  bridge: 'br0',
  /** Of a lab whose corosync has a network of its own: that one's switch, and the nodes' cards in it. */
  clusterBridge: 'br1',
  clusterCard: 'cluster0',
} as const;

/** The further network of a lab that has one, as for provisioning or BMCs. The client outside is in it too. */
export const secondNetwork = {
  bridge: 'br2',
  card: 'eth1',
  vip: '10.89.0.100',
  outside: '10.89.0.250',
  nameServer: '10.89.0.53',
  domain: 'campus.test',
  nodeAddress: (index: number) => `10.89.0.${index + 1}`,
} as const;

/** The cables of a node: to the LAN and, where the lab has them, to corosync's own network and to the second network. */
export type Cable = 'lan' | 'cluster' | 'second';

/** A cable of a machine besides the one to the LAN: its end at the switch, its card in the machine, and its bridge. */
export interface ExtraCable {
  readonly port: string;
  readonly card: string;
  readonly bridge: string;
}

/** The address of the node with this index (from 0). */
export function nodeAddress(index: number): string {
  return `10.88.0.${index + 1}`;
}

/** The same on the network that is corosync's alone. */
export function clusterAddress(index: number): string {
  return `10.99.0.${index + 1}`;
}

/** The text of a node's /etc/hosts. */
export function hostsText(nodes: readonly string[]): string {
  const entry = (address: string, name: string) => `${address} ${name}.${network.domain} ${name}`;
  const lines = ['127.0.0.1 localhost', '::1 localhost ip6-localhost ip6-loopback'];
  lines.push(...nodes.map((name, index) => entry(nodeAddress(index), name)), entry(network.vip, network.vipHostname));
  return `${lines.join('\n')}\n`;
}

/** Makes the namespace with the switches. */
export async function makeSwitch(namespace: string): Promise<void> {
  await run('ip', ['netns', 'add', namespace]);
  // Gives each node a small table of TCP sockets (Linux 6.1 and later). Otherwise every read of /proc/net/tcp scans that of the host.
  await tryRun('ip', ['netns', 'exec', namespace, 'sysctl', 'net.ipv4.tcp_child_ehash_entries=4096']);
  for (const bridge of [network.bridge, network.clusterBridge, secondNetwork.bridge]) {
    await run('ip', ['-n', namespace, 'link', 'add', bridge, 'type', 'bridge', 'forward_delay', '0']);
    await run('ip', ['-n', namespace, 'link', 'set', bridge, 'up']);
  }
}

/** Connects cables with their bridges. */
export async function connectCables(namespace: string, cables: readonly ExtraCable[]): Promise<void> {
  for (const { port, bridge } of cables)
    await run('ip', ['-n', namespace, 'link', 'set', port, 'master', bridge, 'up']);
}

/** Deletes those of the cables that exist. */
export async function deleteCables(namespace: string, cables: readonly ExtraCable[]): Promise<void> {
  for (const { port } of cables) await tryRun('ip', ['-n', namespace, 'link', 'delete', port]);
}

/** Whether a namespace of that name exists. */
export function switchExists(namespace: string): boolean {
  return existsSync(`/run/netns/${namespace}`);
}

/** Removes the switch, if it exists. */
export async function removeSwitch(namespace: string): Promise<void> {
  if (switchExists(namespace)) await run('ip', ['netns', 'delete', namespace]);
}

/** The switch's end of the first cable of a machine, seen from the machine's init process; `undefined` when it has none. */
export async function findPort(namespace: string, init: number): Promise<string | undefined> {
  const inside = await tryRun('nsenter', [`--net=/proc/${init}/ns/net`, 'ip', '-j', 'link', 'show', 'type', 'veth']);
  const extraCards: readonly string[] = [network.clusterCard, secondNetwork.card];
  const peer = parseLinks(inside).find(({ ifname }) => !extraCards.includes(ifname))?.link_index;
  const ports = parseLinks(await tryRun('ip', ['-n', namespace, '-j', 'link', 'show', 'type', 'veth']));
  return ports.find((port) => peer !== undefined && port.ifindex === peer)?.ifname;
}

/** Plugs a port in or out. A node whose port is out sees its link go down, as with a pulled cable. */
export async function setPort(namespace: string, port: string, state: 'up' | 'down'): Promise<void> {
  await run('ip', ['-n', namespace, 'link', 'set', port, state]);
}

interface Link {
  readonly ifindex: number;
  readonly ifname: string;
  readonly link_index?: number;
}

function parseLinks(json: string | undefined): Link[] {
  return json === undefined || json.trim() === '' ? [] : (JSON.parse(json) as Link[]);
}
