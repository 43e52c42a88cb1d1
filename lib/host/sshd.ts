import { existsSync, mkdirSync } from 'node:fs';
import type { Deadline } from '../ocf/deadline';
import { canonicalIp, ipFamily } from './network/ip-address';
import { failureText, run, runForOutput } from './programs/run';

/** The units that run the host's sshd, on any distribution. */
const units = ['ssh.service', 'sshd.service', 'ssh.socket', 'sshd.socket'];
const sshdQueryLimitMs = 10_000;

/** The effective configuration of the host's sshd. */
export interface SshdSettings {
  /** Files of private keys; not all need exist. */
  readonly hostKeys: readonly string[];
  readonly certificates: readonly string[];
  readonly listeners: readonly { readonly ip: string; readonly port: number }[];
}

/** @throws Error if systemd does not answer. */
export async function sshdRuns(deadline: Deadline): Promise<boolean> {
  const result = await run('systemctl', ['is-active', ...units], { deadline, timeoutMs: sshdQueryLimitMs });
  if (result.timedOut) throw new Error(failureText(result));
  return result.code === 0;
}

/** Has sshd test its configuration, as `sshd -t` does, with further `options`. @throws Failure as runForOutput, with sshd's complaint. */
export async function sshdSettings(options: readonly string[], deadline: Deadline): Promise<SshdSettings> {
  // Debian's sshd fails without this directory, which may not exist yet if sshd is socket-activated.
  if (existsSync('/etc/default/ssh')) mkdirSync('/run/sshd', { recursive: true, mode: 0o755 });
  return parseSshdSettings(await runForOutput('sshd', ['-T', ...options], { deadline, timeoutMs: sshdQueryLimitMs }));
}

/** Reads the output of `sshd -T`. */
export function parseSshdSettings(text: string): SshdSettings {
  const values = (keyword: string) =>
    [...text.matchAll(new RegExp(`^${keyword} (.+)$`, 'gim'))].map(([, value = '']) => value);
  const listeners = values('listenaddress').flatMap((value) => {
    const [, ip, port] = /^\[?([\da-f.:]+?)\]?:(\d+)(?: |$)/i.exec(value) ?? [];
    return ip === undefined ? [] : [{ ip: canonicalIp(ip), port: Number(port) }];
  });
  return { hostKeys: values('hostkey'), certificates: values('hostcertificate'), listeners };
}

/** The ports at which sshd answers on an address, if the host has it. */
export function sshPortsAt(address: string, { listeners }: SshdSettings): number[] {
  const reached = [canonicalIp(address), ipFamily(address) === 6 ? '::' : '0.0.0.0'];
  return [...new Set(listeners.filter(({ ip }) => reached.includes(ip)).map(({ port }) => port))];
}
