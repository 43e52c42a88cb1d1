import { type Deadline, sleep } from '../../ocf/deadline';
import { Failure, succeeds } from '../../ocf/failure';
import { type CommandResult, isSilent, type RunOptions, run, runToEnd } from '../programs/run';
import { startInBackground } from '../programs/self';
import { isOnActiveInterface, type NicAddress } from './addresses';
import { localMacAddresses } from './interfaces';
import { ipFamily } from './ip-address';

/** A hardware address; `nobody`: no host has answered on the link; undefined: this node has no program that can probe the link. */
type Answer = string | 'nobody' | undefined;

/** ping, arping and ndisc6 limit their own wait for a reply. These limits also leave a loaded host the time to start them. */
const probeLimitMs = 10_000;
const pingLimitMs = 5000;
/** The limit for a probe that ping can replace. */
const firstProbeLimitMs = 2500;

/**
 * Returns the hardware address of another host that answers for `ip` on `nic`, `"unknown"` if it answers ping without showing one, or
 * undefined if nobody answers. If this node has the address too (`held`), it would answer the ping itself, so only ARP or neighbour
 * discovery is used; IPv6 then needs ndisc6. @throws Failure as runToEnd, if the last probe does not finish.
 */
export async function findDuplicateHost(
  ip: string,
  nic: string,
  deadline: Deadline,
  held = false,
): Promise<string | undefined> {
  const limits = { deadline, timeoutMs: held ? probeLimitMs : firstProbeLimitMs };
  const onLink = ipFamily(ip) === 6 ? solicit(ip, nic, limits) : probe(ip, nic, limits, held);
  const answer = await (held ? onLink : onLink.catch(() => undefined));
  if (answer !== undefined) return answer === 'nobody' ? undefined : answer;
  return held ? undefined : pinged(ip, nic, deadline);
}

/** A live host answers within milliseconds. At a start usually no host has the address; a monitor has time for a second probe. */
const probeSeconds = { start: '0.1', monitor: '2' };
/** The exit code of `timeout` after it has interrupted its command. */
const interrupted = 124;

/** IPv4: duplicate address detection asks from 0.0.0.0, so that the probe does not change the ARP caches of other hosts. */
async function probe(ip: string, nic: string, limits: RunOptions, held: boolean): Promise<Answer> {
  const time = held ? probeSeconds.monitor : probeSeconds.start;
  // arping's own timeout has whole seconds, but it also prints its result on SIGINT.
  const words = ['--signal=INT', time, 'arping', '-D', '-c', '2', '-w', '1', '-I', nic, ip];
  const result = await runToEnd('timeout', words, limits);
  if (/^Sent [1-9]\d* probe/m.test(result.stdout)) return hardwareAddress(result);
  if (result.code === interrupted) throw new Failure('command-timeout', `arping sent no probe for ${ip} in ${time} s`);
  // arping is missing, or it is the other implementation, where -D means something else.
  return undefined;
}

/** IPv6: a neighbour solicitation, which this node's own kernel does not hear. */
async function solicit(ip: string, nic: string, limits: RunOptions): Promise<Answer> {
  const result = await runToEnd('ndisc6', ['-q', '-n', '-1', '-r', '1', '-w', '1000', ip, nic], limits);
  // Some host has answered, but it may be this one.
  if (isSilent(result)) return undefined;
  return result.code === 0 || result.code === 2 ? hardwareAddress(result) : undefined;
}

/**
 * Extracts a hardware address: 6 bytes, or 20 with InfiniBand. This node's own are ignored, since a second interface in the same network
 * answers too.
 */
function hardwareAddress({ stdout }: CommandResult): string {
  const address = /\b([0-9a-f]{2}:){5,}[0-9a-f]{2}\b/i.exec(stdout)?.[0].toLowerCase();
  return address === undefined || localMacAddresses().includes(address) ? 'nobody' : address;
}

/**
 * Finds another host with ping, and reads its hardware address from the neighbour table. Ping waits 3 s, because the kernel sends one
 * neighbour request a second and a busy host may miss one.
 */
async function pinged(ip: string, nic: string, deadline: Deadline): Promise<string | undefined> {
  const words = ['-n', '-c', '1', '-i', '0.2', '-w', '3', '-I', nic, ip];
  const ping = await runToEnd('ping', words, { deadline, timeoutMs: probeLimitMs });
  if (ping.code !== 0) return undefined;
  const known = await run('ip', ['-j', 'neighbour', 'show', 'to', ip, 'dev', nic], { deadline, timeoutMs: 2500 });
  const address = hardwareAddress(known);
  return address === 'nobody' ? 'unknown' : address;
}

/** Whether the address answers ping within a second. Undefined if ping is not installed, or does not finish. */
export function answersPing(ip: string): Promise<boolean | undefined> {
  return pingOnce(ip).catch(() => undefined);
}

/**
 * Whether any of the addresses answers ping within a second. True if ping is not installed.
 * @throws Failure as runToEnd, if none has answered and a ping did not finish.
 */
export async function isAnyPingable(addresses: readonly string[]): Promise<boolean> {
  const pings = addresses.map(pingOnce);
  const answers = pings.map(async (ping) => {
    if ((await ping) === false) throw new Error('no answer');
  });
  if (await succeeds(Promise.any(answers))) return true;
  // This throws for a ping that did not finish.
  await Promise.all(pings);
  return false;
}

/** Undefined if ping is not installed. @throws Failure as runToEnd. */
async function pingOnce(ip: string): Promise<boolean | undefined> {
  const { code, missing } = await runToEnd('ping', ['-n', '-c', '1', '-w', '1', ip], { timeoutMs: pingLimitMs });
  return missing ? undefined : code === 0;
}

/** Starts a background process that announces the address `count` times. Throws system errors if it cannot be started. */
export async function startAddressAnnouncer(address: NicAddress, count: number, intervalMs: number): Promise<void> {
  if (count === 0) return;
  const words = [address.ip, String(address.prefix), address.nic, String(count), String(intervalMs)];
  await startInBackground(['announce', ...words]);
}

/** The background process of startAddressAnnouncer. It stops early if the address is removed, since another node may have it by then. */
export async function announcerMain([
  ip = '',
  prefix = '',
  nic = '',
  count,
  intervalMs,
]: readonly string[]): Promise<void> {
  const senders: Promise<unknown>[] = [];
  for (let sent = 0; sent < Number(count) && isOnActiveInterface(ip, nic, undefined); sent++) {
    // Some switches learn from the request form only, some from the reply form.
    const form = sent % 2 === 0 ? '-U' : '-A';
    const arping = () => run('arping', [form, '-c', '1', '-w', '1', '-I', nic, ip], { timeoutMs: 2000 });
    // Do not wait for arping: it spends a second waiting for a reply that never comes.
    senders.push(ipFamily(ip) === 6 ? advertise(ip, prefix, nic) : arping());
    await sleep(Number(intervalMs));
  }
  await Promise.all(senders);
}

/** Where distributions put the sender of neighbour advertisements that comes with the resource-agents. */
const advertisers = ['/usr/libexec/heartbeat/send_ua', '/usr/lib/heartbeat/send_ua', '/usr/lib64/heartbeat/send_ua'];

/** An unsolicited neighbour advertisement. Without a sender on this node, only the kernel's own one is sent. */
async function advertise(ip: string, prefix: string, nic: string): Promise<void> {
  for (const program of advertisers) {
    const { missing } = await run(program, ['-c1', ip, prefix, nic], { timeoutMs: 2000 });
    if (!missing) return;
  }
}

/**
 * Resets all TCP connections at a local address, so that both ends notice at once. Returns how many were reset and how many are left. A
 * kernel without CONFIG_INET_DIAG_DESTROY leaves all of them.
 */
export async function resetTcpConnections(ip: string, deadline: Deadline): Promise<{ cut: number; left: number }> {
  const source = ipFamily(ip) === 6 ? `[${ip}]` : ip;
  const count = async (...words: string[]) => {
    const { stdout } = await run('ss', ['-H', '-n', '-t', ...words, 'src', source], { deadline, timeoutMs: 5000 });
    return stdout.split('\n').filter((line) => line !== '').length;
  };
  return { cut: await count('-K'), left: await count() };
}
