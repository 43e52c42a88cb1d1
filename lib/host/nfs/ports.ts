import type { Deadline } from '../../ocf/deadline';
import { familyOf, hexDigits } from '../network/ipaddress';
import { removeTable, replaceTable } from '../network/nftables';
import { run } from '../programs/run';

// A client that gets no answer repeats its request for as long as it takes. One that gets "stale file handle" or "permission denied" passes
// that on to the application. So the NFS ports are blocked while the server could give such an answer.

export const nfsPort = 2049;
const rpcbindPort = 111;
const programs = { nfsd: '100003', mountd: '100005', lockd: '100021' } as const;
const protocols = ['tcp', 'udp'] as const;
const pauseTable = 'inet xcatha_nfs';
/** A pause ends by itself after this time, in case the action is killed. */
const pauseSeconds = 60;

interface Registration {
  readonly program: string;
  readonly protocol: string;
  readonly port: number;
}

/** What rpcbind lists; nothing on a host that serves NFSv4 only. */
async function registrations(deadline: Deadline): Promise<Registration[]> {
  const { stdout } = await run('rpcinfo', [], { deadline, timeoutMs: 2000 });
  // An address ends with the two bytes of its port.
  return [...stdout.matchAll(/^ *(\d+) +\d+ +(tcp|udp)6? +\S+\.(\d+)\.(\d+) /gm)].map(
    ([, program = '', protocol = '', high, low]) => ({ program, protocol, port: 256 * Number(high) + Number(low) }),
  );
}

/** Whether the kernel's lock manager runs. It also does without the server, for NFSv3 mounts of this host. */
export async function lockdRuns(deadline: Deadline): Promise<boolean> {
  return (await registrations(deadline)).some(({ program }) => program === programs.lockd);
}

/**
 * Drops what other hosts send to the NFS ports of an address. With `new`, packets of existing TCP connections pass, so that the kernel
 * resets those which clients had with another host. @throws Failure as runOk.
 */
export async function blockNfs(ip: string, connections: 'new' | 'all', deadline: Deadline): Promise<void> {
  const to = `${familyOf(ip) === 6 ? 'ip6' : 'ip'} daddr ${ip}`;
  const conditions = { tcp: connections === 'new' ? `${to} tcp flags & (syn | ack) == syn` : to, udp: to };
  await replaceTable(tableOf(ip), await dropping(conditions, '', deadline), deadline);
}

/** @throws Failure as runOk. */
export function unblockNfs(ip: string, deadline: Deadline): Promise<void> {
  return removeTable(tableOf(ip), deadline);
}

/** Blocks the NFS ports of all addresses, for a restart of the server. @throws Failure as runOk. */
export async function pauseNfs(deadline: Deadline): Promise<void> {
  await replaceTable(pauseTable, await dropping({ tcp: '', udp: '' }, ` timeout ${pauseSeconds}s`, deadline), deadline);
}

/** @throws Failure as runOk. */
export function resumeNfs(deadline: Deadline): Promise<void> {
  return removeTable(pauseTable, deadline);
}

function tableOf(ip: string): string {
  return `${pauseTable}_${hexDigits(ip)}`;
}

/** mountd and lockd may get other ports at a restart, but clients learn those from rpcbind. */
async function dropping(
  conditions: Readonly<Record<'tcp' | 'udp', string>>,
  expiry: string,
  deadline: Deadline,
): Promise<string> {
  const known: readonly string[] = Object.values(programs);
  const registered = (await registrations(deadline)).filter(({ program }) => known.includes(program));
  const sets = protocols.map((protocol) => {
    const own = registered.filter((one) => one.protocol === protocol).map(({ port }) => port);
    const elements = [...new Set([rpcbindPort, nfsPort, ...own])].map((port) => `${port}${expiry}`);
    return `set ${protocol}_ports { type inet_service; flags timeout; elements = { ${elements.join(', ')} }; }`;
  });
  const rules = protocols.map((one) => `iifname != "lo" ${conditions[one]} ${one} dport @${one}_ports drop`);
  const chain = ['chain input {', 'type filter hook input priority 0; policy accept;', ...rules, '}'];
  return ['', ...sets, ...chain, ''].join('\n');
}
