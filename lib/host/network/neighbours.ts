import type { Deadline } from '../../ocf/deadline';
import { type CommandResult, run } from '../programs/run';
import { startInBackground } from '../programs/self';
import { type HeldAddress, isHeldAndUp } from './addresses';
import { ownHardwareAddresses } from './interfaces';
import { familyOf } from './ip-address';

/** A hardware address; `nobody`: no host has answered on the link; undefined: the link could not be probed. */
type Answer = string | 'nobody' | undefined;

/**
 * The hardware address of another host that answers for `ip` on `nic`, `"unknown"` when one answers ping but shows no
 * hardware address, undefined when nobody answers. `held`: this node has the address itself. Then only a question to the link can
 * tell, since ping would be answered by this node: for IPv6 that takes the program ndisc6.
 */
export async function otherHostAnswering(
  ip: string,
  nic: string,
  deadline: Deadline,
  held = false,
): Promise<string | undefined> {
  const answer = familyOf(ip) === 6 ? await solicit(ip, nic, deadline) : await probe(ip, nic, deadline, held);
  if (answer !== undefined) return answer === 'nobody' ? undefined : answer;
  return held ? undefined : pinged(ip, nic, deadline);
}

/** A live host answers within milliseconds. At a start usually no host has the address; a monitor has time for a second probe. */
const probeSeconds = { start: '0.1', monitor: '2' };

/** IPv4: duplicate address detection asks from 0.0.0.0, so that the probe does not change the ARP caches of other hosts. */
async function probe(ip: string, nic: string, deadline: Deadline, held: boolean): Promise<Answer> {
  const time = held ? probeSeconds.monitor : probeSeconds.start;
  // When interrupted it prints its result; its own limits are whole seconds.
  const words = ['--signal=INT', time, 'arping', '-D', '-c', '2', '-w', '1', '-I', nic, ip];
  const result = await run('timeout', words, limits(deadline));
  // Another program of the name, which takes -D for something else, has no such line; on a busy machine the time may pass without a probe.
  return /^Sent [1-9]\d* probe/m.test(result.stdout) ? hardwareAddress(result) : undefined;
}

/** IPv6: a neighbour solicitation, which this node's own kernel does not hear. */
async function solicit(ip: string, nic: string, deadline: Deadline): Promise<Answer> {
  const result = await run('ndisc6', ['-q', '-n', '-1', '-r', '1', '-w', '1000', ip, nic], limits(deadline));
  return result.code === 0 || result.code === 2 ? hardwareAddress(result) : undefined;
}

/** Six bytes, or twenty with InfiniBand. An interface of this node answers too where two of them are in one network: that is no other host. */
function hardwareAddress({ stdout }: CommandResult): string {
  const address = /\b([0-9a-f]{2}:){5,}[0-9a-f]{2}\b/i.exec(stdout)?.[0].toLowerCase();
  return address === undefined || ownHardwareAddresses().includes(address) ? 'nobody' : address;
}

/**
 * Whoever answers ping has answered the kernel's own question for a neighbour before. The kernel asks once a second, and a busy host may miss
 * one question.
 */
async function pinged(ip: string, nic: string, deadline: Deadline): Promise<string | undefined> {
  const words = ['-n', '-c', '1', '-i', '0.2', '-w', '3', '-I', nic, ip];
  const ping = await run('ping', words, { deadline, timeoutMs: 5000 });
  if (ping.code !== 0) return undefined;
  const known = await run('ip', ['-j', 'neighbour', 'show', 'to', ip, 'dev', nic], limits(deadline));
  const address = hardwareAddress(known);
  return address === 'nobody' ? 'unknown' : address;
}

/** Whether one of these addresses, at least, answers ping within a second. Where ping cannot be asked, it counts as answered. */
export async function anyAnswersPing(addresses: readonly string[]): Promise<boolean> {
  const pings = addresses.map(async (ip) => {
    const { code, missing } = await run('ping', ['-n', '-c', '1', '-w', '1', ip], { timeoutMs: 2000 });
    if (code !== 0 && !missing) throw new Error(`${ip} does not answer`);
  });
  return Promise.any(pings).then(
    () => true,
    () => false,
  );
}

function limits(deadline: Deadline): { deadline: Deadline; timeoutMs: number } {
  return { deadline, timeoutMs: 2500 };
}

/** Tells the network in the background where an address is now: `count` times. Throws system errors when that cannot be started. */
export async function announceInBackground(address: HeldAddress, count: number, intervalMs: number): Promise<void> {
  if (count === 0) return;
  const words = [address.ip, String(address.prefix), address.nic, String(count), String(intervalMs)];
  await startInBackground(['announce', ...words]);
}

/** The background part, with the words of announceInBackground. It ends early when the address has gone: then it is another node's. */
export async function announce([ip = '', prefix = '', nic = '', count, intervalMs]: readonly string[]): Promise<void> {
  const senders: Promise<unknown>[] = [];
  for (let sent = 0; sent < Number(count) && isHeldAndUp(ip, nic, undefined); sent++) {
    // Some switches learn from the request form only, some from the reply form.
    const form = sent % 2 === 0 ? '-U' : '-A';
    const arping = () => run('arping', [form, '-c', '1', '-w', '1', '-I', nic, ip], { timeoutMs: 2000 });
    // arping waits a second for an answer that does not come: the next one is sent meanwhile.
    senders.push(familyOf(ip) === 6 ? advertise(ip, prefix, nic) : arping());
    await new Promise((resolve) => setTimeout(resolve, Number(intervalMs)));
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
 * Cuts every TCP connection at an address of this node, so that both ends learn at once that it is over. Returns how many were cut, and
 * how many are left: all, with a kernel that cannot do it (CONFIG_INET_DIAG_DESTROY).
 */
export async function cutConnections(ip: string, deadline: Deadline): Promise<{ cut: number; left: number }> {
  const source = familyOf(ip) === 6 ? `[${ip}]` : ip;
  const count = async (...words: string[]) => {
    const { stdout } = await run('ss', ['-H', '-n', '-t', ...words, 'src', source], { deadline, timeoutMs: 5000 });
    return stdout.split('\n').filter((line) => line !== '').length;
  };
  return { cut: await count('-K'), left: await count() };
}
