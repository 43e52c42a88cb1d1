import type { Deadline } from '../../ocf/deadline';
import { ipAsHex, ipFamily } from '../network/ip-address';
import { removeTable, replaceTable } from '../network/nftables';
import { run } from '../programs/run';
import { mountedServers } from './lock-holders';

// A client that gets no answer repeats its request for as long as it takes. One that gets "stale file handle" or "permission denied" passes
// that on to the application. So the NFS ports are blocked while the server could give such an answer.

export const nfsPort = 2049;
const rpcbindPort = 111;
const programs = { nfsd: '100003', lockd: '100021' } as const;
const pauseTable = 'inet xcatha_nfs';
/** A pause ends by itself after this time, in case the action is killed. */
const pauseSeconds = 60;

/** What rpcbind lists; nothing on a host that serves NFSv4 only, and undefined if it does not answer in time. */
async function registrations(deadline: Deadline) {
  const { stdout, timedOut } = await run('rpcinfo', [], { deadline, timeoutMs: 2000 });
  if (timedOut) return undefined;
  // An address ends with the two bytes of its port.
  return [...stdout.matchAll(/^ *(\d+) +\d+ +(tcp|udp)6? +\S+\.(\d+)\.(\d+) /gm)].map(
    ([, program = '', protocol = '', high, low]) => ({ program, protocol, port: 256 * Number(high) + Number(low) }),
  );
}

/** Whether the kernel's lock manager runs, or may run. It also does without the server, for NFSv3 mounts of this host. */
export async function lockdRuns(deadline: Deadline): Promise<boolean> {
  return (await registrations(deadline))?.some(({ program }) => program === programs.lockd) ?? true;
}

/** Blocks other hosts from the NFS ports of an address. @throws Failure as runOk. */
export async function blockNfsAddress(ip: string, deadline: Deadline): Promise<void> {
  const destination = `${ipFamily(ip) === 6 ? 'ip6' : 'ip'} daddr ${ip}`;
  await replaceTable(tableOf(ip), await dropRules(destination, '', deadline), deadline);
}

/** @throws Failure as runOk. */
export function unblockNfsAddress(ip: string, deadline: Deadline): Promise<void> {
  return removeTable(tableOf(ip), deadline);
}

/** Blocks the NFS ports of all addresses, for a restart of the server. @throws Failure as runOk. */
export async function blockAllNfs(deadline: Deadline): Promise<void> {
  await replaceTable(pauseTable, await dropRules('', ` timeout ${pauseSeconds}s`, deadline), deadline);
}

/** @throws Failure as runOk. */
export function unblockAllNfs(deadline: Deadline): Promise<void> {
  return removeTable(pauseTable, deadline);
}

function tableOf(ip: string): string {
  return `${pauseTable}_${ipAsHex(ip)}`;
}

/**
 * Packets of open TCP connections pass: nfsd stops before anything is unexported, and a Linux client whose connection cannot close in order
 * waits a minute before it makes a new one. The exception is requests to a lockd that outlives nfsd. mountd is not blocked, because a mount
 * that has got past rpcbind fails if mountd is silent. lockd may get another port at a restart, but clients learn that from rpcbind.
 */
async function dropRules(destination: string, expiry: string, deadline: Deadline): Promise<string> {
  const registered = (await registrations(deadline)) ?? [];
  const portsOf = (protocol: string, ...wanted: string[]) =>
    registered.filter((one) => one.protocol === protocol && wanted.includes(one.program)).map(({ port }) => port);
  const allPorts = (protocol: string) => [rpcbindPort, nfsPort, ...portsOf(protocol, ...Object.values(programs))];
  const kinds = [
    { set: 'connections', match: 'tcp flags & (syn | ack) == syn tcp', ports: allPorts('tcp') },
    { set: 'datagrams', match: 'udp', ports: allPorts('udp') },
    {
      set: 'locks',
      match: 'tcp flags & (psh | fin) == psh tcp',
      ports: mountedServers().length > 0 ? portsOf('tcp', programs.lockd) : [],
    },
  ].filter(({ ports }) => ports.length > 0);
  const sets = kinds.map(({ set, ports }) => {
    const elements = [...new Set(ports)].map((port) => `${port}${expiry}`);
    return `set ${set} { type inet_service; flags timeout; elements = { ${elements.join(', ')} }; }`;
  });
  const rules = kinds.map(({ set, match }) => `iifname != "lo" ${destination} ${match} dport @${set} drop`);
  const chain = ['chain input {', 'type filter hook input priority 0; policy accept;', ...rules, '}'];
  return ['', ...sets, ...chain, ''].join('\n');
}
