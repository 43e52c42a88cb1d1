import { allProcesses, openFiles, openFileTarget, procText } from '../programs/processes';
import type { Port } from './sockets';

type Protocol = Port['protocol'];

/** The local ports on which processes in this network namespace listen. */
export interface ListeningPorts {
  has(protocol: Protocol, port: number): boolean;
  /** Whether one of these processes listens there. */
  heldBy(pids: readonly number[], protocol: Protocol, port: number): boolean;
}

interface Socket extends Port {
  /** The socket's link target in /proc/PID/fd. */
  readonly inode: string;
}

/** A listening socket and the process that holds it. It is valid as long as that descriptor refers to the socket. */
export interface Listener extends Socket {
  readonly pid: number;
  readonly fd: string;
}

const tcpListen = '0A';

/**
 * Returns a lazy view of the listening ports. Each table in /proc/net takes milliseconds to read, so `known` listeners are checked through
 * their descriptors first, and a table is read at most once.
 */
export function listeningPorts(known: readonly Listener[] = []): ListeningPorts {
  const tables = new Map<Protocol, Socket[]>();
  const socketsAt = (protocol: Protocol, port: number) => {
    const sockets = tables.get(protocol) ?? socketsOf(protocol);
    tables.set(protocol, sockets);
    return sockets.filter((socket) => socket.port === port);
  };
  const isKnown = (protocol: Protocol, port: number, pids?: readonly number[]) =>
    known
      .filter((one) => one.protocol === protocol && one.port === port && (pids?.includes(one.pid) ?? true))
      .some(({ pid, fd, inode }) => openFileTarget(pid, fd) === inode);
  return {
    has: (protocol, port) => isKnown(protocol, port) || socketsAt(protocol, port).length > 0,
    heldBy: (pids, protocol, port) =>
      isKnown(protocol, port, pids) || holderOf(socketsAt(protocol, port), pids) !== undefined,
  };
}

/** The process that listens on a port; undefined when none does, or the kernel itself. */
export function listenerPid(protocol: Protocol, port: number): number | undefined {
  const sockets = socketsOf(protocol).filter((socket) => socket.port === port);
  return holderOf(sockets, allProcesses());
}

function holderOf(sockets: readonly Socket[], pids: readonly number[]): number | undefined {
  const inodes = new Set(sockets.map(({ inode }) => inode));
  return inodes.size === 0 ? undefined : pids.find((pid) => openFiles(pid).some(({ target }) => inodes.has(target)));
}

/** Which of these processes listen on which ports. */
export function listenersOfPids(pids: readonly number[]): Listener[] {
  const sockets = new Map([...socketsOf('tcp'), ...socketsOf('udp')].map((socket) => [socket.inode, socket]));
  return pids.flatMap((pid) =>
    openFiles(pid).flatMap(({ fd, target }) => {
      const socket = sockets.get(target);
      return socket ? [{ ...socket, pid, fd }] : [];
    }),
  );
}

/** Whether clients are connected to a Unix socket on which one of these processes listens, or wait to be accepted there. */
export function hasUnixClients(pids: readonly number[]): boolean {
  const open = new Set(pids.flatMap(openFiles).map(({ target }) => target));
  const table = procText('net/unix');
  // The flags of a listening socket, its type and state, its inode and its path. Each of its connections is listed with the same path.
  return [...table.matchAll(/ 00010000 \S+ \S+ +(\d+) (\/.*)/g)].some(
    ([, inode, path]) => open.has(`socket:[${inode}]`) && table.split(` ${path}\n`).length > 2,
  );
}

/** The sockets that wait for clients, of both families, by the tables of /proc/net (proc(5)). */
function socketsOf(protocol: Protocol): Socket[] {
  return [protocol, `${protocol}6`].flatMap((table) => {
    // IPv6 may be switched off: no such table.
    const [, ...lines] = procText(`net/${table}`).split('\n');
    return lines.flatMap((line) => {
      const fields = line.trim().split(/\s+/);
      const port = fields[1]?.split(':')[1];
      if (!port || (protocol === 'tcp' && fields[3] !== tcpListen)) return [];
      return [{ protocol, port: Number.parseInt(port, 16), inode: `socket:[${fields[9] ?? ''}]` }];
    });
  });
}
