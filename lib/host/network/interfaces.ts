import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import type { Deadline } from '../../ocf/deadline';
import { errnoName, tryCall } from '../../ocf/failure';
import { readLocalFile } from '../files/local-file';
import { requireOutput, runToEnd } from '../programs/run';
import type { IpFamily } from './ip-address';

const interfaces = '/sys/class/net';

/** Validates an interface name, an alternative name, or an alias such as eth0:0. Returns the problem, if any. */
export function interfaceProblem(text: string): string | undefined {
  const { nic, label } = splitAlias(text);
  if (!/^[\w.@-]{1,127}$/.test(nic) || nic === '.' || nic === '..') return 'must be the name of a network interface';
  if (label === undefined) return undefined;
  if (!/^\w{1,13}$/.test(label)) return 'must have letters or digits after the colon';
  return text.length > 15 ? 'must not be longer than 15 characters, with what is after the colon' : undefined;
}

/** Splits an alias such as `eth0:0` into interface and label. A plain `eth0` has no label. */
export function splitAlias(text: string): { nic: string; label: string | undefined } {
  const [nic = '', label] = text.split(':', 2);
  return { nic, label };
}

/**
 * Resolves an alternative name (`ip link property add ... altname`) to the kernel name, which /sys and address lists use. An unknown name
 * is returned unchanged, and an alias keeps its label. Runs a program only if the name is not in /sys.
 * @throws Failure as runToEnd, also if `ip` succeeds and prints nothing.
 */
export async function kernelNicName(text: string, deadline: Deadline): Promise<string> {
  const { nic, label } = splitAlias(text);
  if (existsSync(directoryOf(nic))) return text;
  const answer = await runToEnd('ip', ['-j', 'link', 'show', 'dev', nic], { deadline, timeoutMs: 5000 });
  requireOutput(answer);
  const [link] = answer.code === 0 ? (JSON.parse(answer.stdout) as { ifname?: string }[]) : [];
  return [link?.ifname ?? nic, ...(label === undefined ? [] : [label])].join(':');
}

/**
 * Whether an interface exists and has link. The state `unknown`, as of tunnels, counts as up unless there is no carrier, as happens briefly
 * on a bond or bridge without a port.
 */
export function linkState(nic: string): 'up' | 'down' | 'absent' {
  const read = (file: string) => readFileSync(`${directoryOf(nic)}/${file}`, 'utf8').trim();
  try {
    const state = read('operstate');
    if (state !== 'up' && state !== 'unknown') return 'down';
    return read('carrier') === '0' ? 'down' : 'up';
  } catch (error) {
    return errnoName(error) === 'EINVAL' ? 'down' : 'absent'; // reading `carrier` fails if the interface was just set down
  }
}

/** Lists this node's interfaces, including those without link or address, which networkInterfaces() omits. */
export function interfaceNames(): string[] {
  return readdirSync(interfaces);
}

/** The hardware addresses of this node's interfaces. */
export function localMacAddresses(): string[] {
  return interfaceNames().flatMap((nic) => readLocalFile(`${directoryOf(nic)}/address`)?.trim() ?? []);
}

function directoryOf(nic: string): string {
  return `${interfaces}/${nic}`;
}

/** Reads a sysctl of an interface. Returns undefined if it does not exist. Throws other system errors. */
export function interfaceSysctl(family: IpFamily, nic: string, name: string): string | undefined {
  return readLocalFile(settingFile(family, nic, name))?.trim();
}

/** Runs `work` with a sysctl of an interface set to 1. If the sysctl is missing or read-only, as in a container, `work` runs without it. */
export async function withSysctlEnabled<T>(
  family: IpFamily,
  nic: string,
  name: string,
  work: () => Promise<T>,
): Promise<T> {
  const before = interfaceSysctl(family, nic, name);
  const change = (value: string) => tryCall(() => writeFileSync(settingFile(family, nic, name), value));
  if (before === undefined || before === '1') return work();
  change('1');
  try {
    return await work();
  } finally {
    change(before); // the interface may be gone
  }
}

function settingFile(family: IpFamily, nic: string, name: string): string {
  return `/proc/sys/net/ipv${family}/conf/${nic}/${name}`;
}
