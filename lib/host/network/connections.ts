import { existsSync, readFileSync } from 'node:fs';
import { procText } from '../programs/processes';
import { failureText, run } from '../programs/run';
import { canonicalIp, ipFamily } from './ip-address';
import { localIps } from './local-ips';

/** A TCP connection as tickle_tcp reads it: `LOCAL:PORT REMOTE:PORT`, IPv6 without brackets. */
export type TcpConnection = string;

const listenState = '0A';
/** States of /proc/net/tcp in which no peer waits for data: FIN_WAIT2, TIME_WAIT, CLOSE and LISTEN. */
const finishedStates = ['05', '06', '07', listenState];

/** The open connections with other hosts. They include closed sockets whose last data the peer has not received yet. */
export function remoteConnections(): TcpConnection[] {
  const own = localIps();
  // A local client of a virtual address has another of the node's addresses.
  return ['tcp', 'tcp6']
    .flatMap((table) => parseConnections(procText(`net/${table}`)))
    .filter((connection) => !own.includes(/ (\S+):\d+$/.exec(connection)?.[1] ?? ''));
}

/** Parses the open connections from the text of /proc/net/tcp or tcp6. */
export function parseConnections(table: string): TcpConnection[] {
  return [...table.matchAll(/^ *\d+: (\w+):(\w+) (\w+):(\w+) (\w+) /gm)].flatMap(
    ([, local = '', localPort = '', remote = '', remotePort = '', state = '']) => {
      if (local === remote || finishedStates.includes(state)) return [];
      return [`${endpoint(local, localPort)} ${endpoint(remote, remotePort)}`];
    },
  );
}

/** The kernel prints an address as 32-bit words in the host's byte order. */
function endpoint(address: string, port: string): string {
  const words = Uint32Array.from(address.match(/.{8}/g) ?? [], (word) => Number.parseInt(word, 16));
  const bytes = Buffer.from(words.buffer);
  const hex = bytes.toString('hex');
  const isIPv4 = bytes.length === 4 || /^0{20}ffff/.test(hex);
  const ip = isIPv4 ? [...bytes.subarray(-4)].join('.') : canonicalIp(hex.replace(/.{4}(?=.)/g, '$&:'));
  return `${ip}:${Number.parseInt(port, 16)}`;
}

/** A connection of a local server. */
export interface ServerConnection {
  /** The peer has yet to acknowledge data, or the server has yet to read some. */
  readonly hasData: boolean;
  /** False once the server has closed it. */
  readonly hasProcess: boolean;
}

/** The connections with this local port, also those that are being closed. */
export function connectionsAtPort(port: number): ServerConnection[] {
  const lines = ['tcp', 'tcp6'].flatMap((table) => procText(`net/${table}`).split('\n').slice(1));
  return lines.flatMap((line) => {
    const [, local = '', , state, queues = '', , , , , inode] = line.trim().split(/\s+/);
    if (Number.parseInt(local.split(':')[1] ?? '', 16) !== port || state === listenState) return [];
    // A FIN counts as one byte of its queue.
    const hasData = queues.split(':').some((bytes) => Number.parseInt(bytes, 16) > 1);
    return [{ hasData, hasProcess: inode !== '0' }];
  });
}

/** How many connections the kernel has accepted since boot. Far cheaper to read than the list. */
export function acceptedConnectionCount(): number {
  const [names = [], values = []] = (readFileSync('/proc/net/snmp', 'utf8').match(/^Tcp: .*/gm) ?? []).map((line) =>
    line.split(' '),
  );
  return Number(values[names.indexOf('PassiveOpens')]);
}

/** The well-formed connections whose local address this node holds now. */
export function filterByLocalIp(connections: readonly TcpConnection[]): TcpConnection[] {
  const own = localIps();
  return connections.filter((connection) => {
    const [, local = '', remote = ''] = /^(\S+):\d{1,5} (\S+):\d{1,5}$/.exec(connection) ?? [];
    return own.includes(local) && ipFamily(remote) === ipFamily(local);
  });
}

/** The locations of tickle_tcp, the helper of the portblock resource agent. */
const ticklers = ['/usr/libexec', '/usr/lib', '/usr/lib64'].map((directory) => `${directory}/heartbeat/tickle_tcp`);

/**
 * Sends each peer an out-of-window ACK. The peer answers it, and where this node does not have the connection, its kernel replies with a
 * reset. A connection that this node does have is unaffected. @throws Error if tickle_tcp is missing or fails.
 */
export async function sendTickleAcks(connections: readonly TcpConnection[]): Promise<void> {
  const program = ticklers.find((path) => existsSync(path));
  if (program === undefined) throw new Error('tickle_tcp of the package resource-agents is not installed');
  for (let rest = connections; rest.length > 0;) {
    const result = await run(program, [], { input: `${rest.join('\n')}\n`, timeoutMs: 5000 });
    if (result.code === 0) return;
    // It gives up at the first peer that it cannot send to.
    const failed = rest.indexOf(/from '(\S+)' to '(\S+)'/.exec(result.stderr)?.slice(1).join(' ') ?? '');
    if (failed < 0) throw new Error(failureText(result));
    rest = rest.slice(failed + 1);
  }
}
