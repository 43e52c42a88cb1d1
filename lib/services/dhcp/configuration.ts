import { readConfigFiles, withoutComments, writeConfigFiles } from '../../host/files/config-files';
import { type HeldAddress, heldAddresses } from '../../host/network/addresses';
import { isIPv4, prefixLength, sameNetwork } from '../../host/network/ip-address';
import { virtualAddressIn } from '../../host/network/virtual-address';
import { unitProcesses } from '../../host/programs/unit-processes';
import { sharedStorage } from '../../host/storage/storage';
import { Deadline } from '../../ocf/deadline';
import { virtualAddressesHere } from '../../vip/state';
import { withServers } from '../data/peer-addresses';
import { dhcpUnits } from './dhcpd';

// makedhcp names the host's first address in a network wherever xCAT's tables leave a server open, and both DHCP servers use that address
// as their identifier, to which clients send renewals. xCAT has no setting for the identifier, and makedhcp -n discards every edit. So
// systemd runs this correction whenever the server is about to read its configuration (see dhcpd.ts).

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
  return { text: (/"subnet"\s*:/.test(text) ? identifyKea : identifyIsc)(corrected, identify), faults };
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

/** An object in Kea's configuration. The numbers are positions in the text. */
interface KeaScope {
  readonly parent: KeaScope | undefined;
  subnet?: Address & { readonly end: number };
  /** The position just inside its option-data list. */
  optionsAt?: number;
  hasIdentifier?: boolean;
}

const keaIdentifier = 'dhcp-server-identifier';

/** Edits the text, because Kea's files may have comments and includes, which are not JSON. */
function identifyKea(text: string, identify: Identify): string {
  const plain = withoutComments(text);
  const hasIdentifier = (scope: KeaScope | undefined): boolean =>
    scope !== undefined && (scope.hasIdentifier ?? hasIdentifier(scope.parent));
  const insertions = keaScopes(plain).flatMap((scope) => {
    const { subnet, optionsAt } = scope;
    const data = subnet && !hasIdentifier(scope) ? identify(subnet) : undefined;
    if (!subnet || data === undefined) return [];
    const option = `{ "name": "${keaIdentifier}", "data": "${data}" }`;
    if (optionsAt === undefined) return [{ at: subnet.end, added: `, "option-data": [ ${option} ]` }];
    return [
      { at: optionsAt, added: plain.slice(optionsAt).trimStart().startsWith(']') ? ` ${option} ` : ` ${option},` },
    ];
  });
  return insertions.reduceRight((edited, { at, added }) => edited.slice(0, at) + added + edited.slice(at), text);
}

/** The objects that are IPv4 subnets, in a text without comments. */
function keaScopes(plain: string): KeaScope[] {
  const subnets: KeaScope[] = [];
  let scope: KeaScope | undefined;
  for (const { 0: token, 1: key, 2: value = '', index } of plain.matchAll(
    /"([\w-]+)"\s*:\s*("(?:[^"\\]|\\.)*"|\d+|\[)|"(?:[^"\\]|\\.)*"|[{}]/g,
  )) {
    if (token === '{') scope = { parent: scope };
    if (token === '}') scope = scope?.parent;
    if (!scope) continue;
    const end = index + token.length;
    const [, ip, prefix] = (key === 'subnet' && /^"([\d.]+)\/(\d+)"$/.exec(value)) || [];
    if (ip !== undefined) subnets.push(Object.assign(scope, { subnet: { ip, prefix: Number(prefix), end } }));
    if (key === 'option-data') scope.optionsAt = end;
    const isIdentifier = (key === 'name' && value === `"${keaIdentifier}"`) || (key === 'code' && value === '54');
    if (isIdentifier && scope.parent) scope.parent.hasIdentifier = true;
  }
  return subnets;
}

/** What the unit of a DHCP server runs before it starts or reloads. Returns what it has corrected. @throws Failure as runOk; system errors. */
export async function correctDhcpConfiguration(backend: string | undefined): Promise<string[]> {
  const virtual = virtualAddressesHere();
  if (virtual.length === 0) return [];
  const held = await heldAddresses(Deadline.in(10_000));
  const done: string[] = [];
  for (const [file, found] of readConfigFiles(...(backend === 'kea' ? files.kea : files.isc))) {
    const { text, faults } = withVirtualAddresses(found, virtual, held);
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
      const text = (await sharedStorage(directory, deadline).read(file)) ?? '';
      faults.push(...withVirtualAddresses(text, virtualAddressesHere(), held).faults.map((one) => `${file} ${one}`));
    }
    return { unit, faults };
  }
  return undefined;
}
