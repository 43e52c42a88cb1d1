import { writeConfigFiles } from '../../host/files/config-files';
import { jsonValue } from '../../host/files/json';
import { readLocalFile } from '../../host/files/localfile';
import { type HeldAddress, heldAddresses } from '../../host/network/addresses';
import { isIPv4, prefixLength, sameNetwork } from '../../host/network/ipaddress';
import { virtualAddressIn } from '../../host/network/virtual-address';
import { unitProcesses } from '../../host/programs/unitprocesses';
import { Deadline } from '../../ocf/deadline';
import { readShared } from '../data/manifest';
import { dhcpUnits } from '../services/dhcpd';
import { withServers } from '../services/formerservers';
import { virtualAddressesHere } from '../vip/state';

// makedhcp names the host's first address in a network wherever xCAT's tables leave a server open, and both DHCP servers use that address
// as their identifier, to which clients send renewals. xCAT has no setting for the identifier, and makedhcp -n discards every edit. So
// systemd runs this correction whenever the server is about to read its configuration (see services/dhcpd.ts).

const files = { isc: ['/etc/dhcp/dhcpd.conf', '/etc/dhcpd.conf'], kea: ['/etc/kea/kea-dhcp4.conf'] } as const;

type Address = Pick<HeldAddress, 'ip' | 'prefix'>;
/** The server identifier for a subnet, if it needs one. */
type Identify = (subnet: Address) => string | undefined;

/** A DHCP configuration that names the virtual addresses, and what was wrong with the original. */
export interface Correction {
  readonly text: string;
  readonly faults: readonly string[];
}

/** `virtual`: the main address first. `held`: the addresses of this host, in the kernel's order. */
export function withVirtualAddresses(text: string, virtual: readonly Address[], held: readonly Address[]): Correction {
  const ipv4 = virtual.filter(({ ip }) => isIPv4(ip));
  const own = held.filter(({ ip }) => !ipv4.some((other) => other.ip === ip));
  const faults: string[] = [];
  let corrected = text;
  for (const address of ipv4) {
    const first = own.find(({ ip }) => sameNetwork(ip, address.ip, address.prefix));
    const changed = first ? withServers(corrected, new Map([[first.ip, address.ip]])) : corrected;
    if (changed !== corrected) faults.push(`names ${first?.ip} instead of ${address.ip}`);
    corrected = changed;
  }
  const identify: Identify = (subnet) => {
    // Clients behind a relay reach the main address; those on a link without a virtual address may have no route to it.
    const isRelayed = !own.some(({ ip }) => sameNetwork(ip, subnet.ip, subnet.prefix));
    const identifier = virtualAddressIn(subnet, ipv4) ?? (isRelayed ? ipv4[0] : undefined);
    if (identifier) faults.push(`has no server identifier for ${subnet.ip}/${subnet.prefix}`);
    return identifier?.ip;
  };
  return { text: (text.trimStart().startsWith('{') ? identifyKea : identifyIsc)(corrected, identify), faults };
}

function identifyIsc(text: string, identify: Identify): string {
  const hasIdentifier = (part: string) => /^[^#\n]*server-identifier\s/m.test(part);
  const [global = '', ...subnets] = text.split(/^(?=[ \t]*subnet\s)/m);
  if (hasIdentifier(global)) return text;
  const identified = subnets.map((part) => {
    const [head = '', ip = '', mask = ''] = /^\s*subnet\s+(\S+)\s+netmask\s+([\d.]+)\s*\{/.exec(part) ?? [];
    const prefix = prefixLength(mask);
    const identifier = prefix === undefined || hasIdentifier(part) ? undefined : identify({ ip, prefix });
    return identifier ? `${head}\n    server-identifier ${identifier};${part.slice(head.length)}` : part;
  });
  return [global, ...identified].join('');
}

interface KeaScope {
  'option-data'?: { readonly name?: string; readonly code?: number; readonly data?: string }[];
  readonly subnet?: string;
  readonly subnet4?: KeaScope[];
}

function identifyKea(text: string, identify: Identify): string {
  const name = 'dhcp-server-identifier';
  const hasIdentifier = (scope: KeaScope) => scope['option-data']?.some((one) => one.name === name || one.code === 54);
  const configuration = jsonValue(text) as { readonly Dhcp4?: KeaScope } | undefined;
  if (!configuration?.Dhcp4 || hasIdentifier(configuration.Dhcp4)) return text;
  let isChanged = false;
  for (const scope of configuration.Dhcp4.subnet4 ?? []) {
    const [ip = '', prefix] = scope.subnet?.split('/') ?? [];
    const data = hasIdentifier(scope) ? undefined : identify({ ip, prefix: Number(prefix) });
    if (data === undefined) continue;
    scope['option-data'] = [...(scope['option-data'] ?? []), { name, data }];
    isChanged = true;
  }
  return isChanged ? `${JSON.stringify(configuration, null, 3)}\n` : text;
}

/** What the unit of a DHCP server runs before it starts or reloads. Returns what it has corrected. @throws Failure as runOk; system errors. */
export async function correctDhcpConfiguration(backend: string | undefined): Promise<string[]> {
  const virtual = virtualAddressesHere();
  if (virtual.length === 0) return [];
  const held = await heldAddresses(Deadline.in(10_000));
  const done: string[] = [];
  for (const file of backend === 'kea' ? files.kea : files.isc) {
    const { text, faults } = withVirtualAddresses(readLocalFile(file, 'latin1') ?? '', virtual, held);
    if (faults.length === 0) continue;
    await writeConfigFiles(new Map([[file, text]]));
    done.push(`corrected ${file}, which ${faults.join(' and ')}`);
  }
  return done;
}

/** The DHCP server that runs on this node. */
export interface RunningDhcp {
  readonly unit: string;
  /** What a restart would correct in its configuration. */
  readonly faults: readonly string[];
}

/** Undefined where none runs. `directory`: the shared one, which has the configuration. @throws Failure `storage-*`, or as runOk. */
export async function runningDhcp(directory: string, deadline: Deadline): Promise<RunningDhcp | undefined> {
  for (const backend of ['isc', 'kea'] as const) {
    const [unit] = dhcpUnits(backend);
    if (unit === undefined || unitProcesses(unit).length === 0) continue;
    const held = await heldAddresses(deadline);
    const faults: string[] = [];
    for (const file of files[backend]) {
      const text = (await readShared(directory, file, deadline)) ?? '';
      faults.push(...withVirtualAddresses(text, virtualAddressesHere(), held).faults.map((one) => `${file} ${one}`));
    }
    return { unit, faults };
  }
  return undefined;
}
