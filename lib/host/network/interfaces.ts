import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import type { Deadline } from '../../ocf/deadline';
import { attempt, errnoOf } from '../../ocf/failure';
import { readLocalFile } from '../files/local-file';
import { run } from '../programs/run';
import type { IpFamily } from './ip-address';

const interfaces = '/sys/class/net';

/** What is wrong with a text as the name of an interface, its alternative names among them, or as an alias such as eth0:0. */
export function interfaceProblem(text: string): string | undefined {
  const { nic, label } = splitAlias(text);
  if (!/^[\w.@-]{1,127}$/.test(nic) || nic === '.' || nic === '..') return 'must be the name of a network interface';
  if (label === undefined) return undefined;
  if (!/^\w{1,13}$/.test(label)) return 'must have letters or digits after the colon';
  return text.length > 15 ? 'must not be longer than 15 characters, with what is after the colon' : undefined;
}

/** `eth0:0` as interface and label part, `eth0` as interface alone. */
export function splitAlias(text: string): { nic: string; label: string | undefined } {
  const [nic = '', label] = text.split(':', 2);
  return { nic, label };
}

/**
 * The kernel's own name of an interface that may be given by an alternative name (`ip link property add ... altname`), under
 * which neither /sys nor a list of addresses has it. A name that means no interface stays. An alias keeps its label. Starts a
 * program only for what is no interface's own name.
 */
export async function kernelNic(text: string, deadline: Deadline): Promise<string> {
  const { nic, label } = splitAlias(text);
  if (existsSync(directoryOf(nic))) return text;
  const { code, stdout } = await run('ip', ['-j', 'link', 'show', 'dev', nic], { deadline, timeoutMs: 5000 });
  const [link] = code === 0 ? (JSON.parse(stdout || '[]') as { ifname?: string }[]) : [];
  return [link?.ifname ?? nic, ...(label === undefined ? [] : [label])].join(':');
}

/**
 * Whether an interface is there and has link. Interfaces that cannot tell (`unknown`, such as tunnels) count as up, unless they
 * have no carrier: a bond or bridge without a port is such a one for a while.
 */
export function linkState(nic: string): 'up' | 'down' | 'absent' {
  const read = (file: string) => readFileSync(`${directoryOf(nic)}/${file}`, 'utf8').trim();
  try {
    const state = read('operstate');
    if (state !== 'up' && state !== 'unknown') return 'down';
    return read('carrier') === '0' ? 'down' : 'up';
  } catch (error) {
    return errnoOf(error) === 'EINVAL' ? 'down' : 'absent'; // the kernel tells no carrier of what was just set down
  }
}

/** This node's interfaces, also those without link or address, which the system's short answer leaves out. */
export function interfaceNames(): string[] {
  return readdirSync(interfaces);
}

/** The hardware addresses of this node's interfaces. */
export function ownHardwareAddresses(): string[] {
  return interfaceNames().flatMap((nic) => readLocalFile(`${directoryOf(nic)}/address`)?.trim() ?? []);
}

function directoryOf(nic: string): string {
  return `${interfaces}/${nic}`;
}

/** A setting of the kernel for an interface, or undefined where it has none of that name. Throws other system errors. */
export function interfaceSetting(family: IpFamily, nic: string, name: string): string | undefined {
  return readLocalFile(settingFile(family, nic, name))?.trim();
}

/** Does `work` with a setting of an interface turned on, as far as this kernel has it and lets it be changed (not in a container). */
export async function withSettingOn<T>(
  family: IpFamily,
  nic: string,
  name: string,
  work: () => Promise<T>,
): Promise<T> {
  const before = interfaceSetting(family, nic, name);
  const change = (value: string) => attempt(() => writeFileSync(settingFile(family, nic, name), value));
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
