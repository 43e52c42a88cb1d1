import { type Finding, listText, warning } from '../../../findings/finding';
import type { Remedy } from '../../../findings/remedy';
import { readLocalFile } from '../../../host/files/local-file';
import { type NicAddress, nicAddresses } from '../../../host/network/addresses';
import { ipFamily } from '../../../host/network/ip-address';
import { type NetworkOwner, networkOwner } from '../../../host/network/network-owner';
import { findVipInNetwork, hostIpInSubnet } from '../../../host/network/virtual-address';
import { shellWord } from '../../../host/programs/shell-word';
import { filesWithAddress } from '../../../inspection/facts/config-search';
import type { Deadline } from '../../../ocf/deadline';

// A kept address must become the first of its network: xcatd sends its UDP replies from that one, and makedhcp writes it into dhcpd.conf.
// The host's own address stays as the second, because corosync uses it.

/** What to change in the configuration of one interface. */
interface Addition {
  readonly address: NicAddress;
  /** Its position among the kept addresses. */
  readonly index: number;
  /** The host's static address that it must precede, if there is one. */
  readonly own: NicAddress | undefined;
}

/** Says how to make the kept addresses permanent. @throws Failure as nicAddresses. */
export async function bootAddressWarning(kept: readonly NicAddress[], deadline: Deadline): Promise<Finding> {
  const held = await nicAddresses(deadline);
  const statics = held.filter(({ ip, isLeased }) => !isLeased && !kept.some((address) => address.ip === ip));
  const steps: Remedy[] = [];
  for (const [index, address] of kept.entries()) {
    const isFirst = ipFamily(address.ip) === 4 && findVipInNetwork(address, kept) === address;
    const own = isFirst ? hostIpInSubnet(address, statics) : undefined;
    const owner = await networkOwner(address.nic, deadline).catch(() => undefined);
    steps.push(adviceFor(owner, { address, index, own }));
  }
  const addresses = listText(kept.map(({ ip }) => ip));
  return warning(`this host loses ${addresses} at a reboot, until you change its network configuration`, steps);
}

function adviceFor(owner: NetworkOwner | undefined, addition: Addition): Remedy {
  const { address, own } = addition;
  if (owner?.name === 'NetworkManager') return forNetworkManager(owner.uuid, addition);
  if (owner?.name === 'netplan' && owner.section) return forNetplan(owner.section, owner.id, addition);
  // The other programs have files that are written by hand, and no command that edits them.
  const [file, ...others] = own ? filesWithAddress(own.ip) : [];
  if (!owner || owner.name === 'netplan' || !own || !file || others.length > 0) {
    const place = file ? ` in ${listText([file, ...others])}` : '';
    return `add ${cidr(address)} to the configuration of ${address.nic}${own ? `, before ${own.ip}${place}` : ''}`;
  }
  const lines = linesFor(owner, own, readLocalFile(file) ?? '');
  return [
    `in ${file}, replace the address ${own.ip} with ${address.ip}, and then append these lines:`,
    lines.map((command) => ({ command, isFileLine: true })),
  ];
}

function forNetworkManager(uuid: string, { address, own }: Addition): Remedy {
  const property = `ipv${ipFamily(address.ip)}.addresses`;
  const change = own
    ? `-${property} ${cidr(own)} +${property} ${cidr(address)},${cidr(own)}`
    : `+${property} ${cidr(address)}`;
  return [
    `add ${address.ip} to NetworkManager's connection for ${address.nic}:`,
    { command: `nmcli connection modify ${shellWord(uuid)} ${change}` },
  ];
}

/** netplan joins the lists of its files in the order of their names, and the installer's file begins with 00-i. */
function forNetplan(section: string, id: string, { address, index, own = address }: Addition): Remedy {
  const yaml = `network: {${section}: {"${id}": {addresses: ["${cidr(address)}"]}}}`;
  const file = `/etc/netplan/00-${index}-xcat-address.yaml`;
  // On the other host, the file would give two hosts the address.
  const isThisHost = `ip address | grep -qF ${shellWord(` ${own.ip}/`)}`;
  const write = `echo ${shellWord(yaml)} >${file} && chmod 600 ${file}`;
  // A file that netplan refuses would leave the host without any network at the next boot.
  return [`add ${address.ip} to netplan:`, { command: `${isThisHost} && ${write} && netplan generate || rm ${file}` }];
}

/** The lines that give the interface the host's own address again. `text` is the file to which they are appended. */
function linesFor(owner: NetworkOwner, own: NicAddress, text: string): string[] {
  if (owner.name === 'ifupdown') return [`iface ${owner.stanza} inet static`, `    address ${cidr(own)}`];
  if (owner.name === 'systemd-networkd') return ['[Network]', `Address=${cidr(own)}`];
  const numbers = text.matchAll(/^\s*IPADDR(\d+)=/gm).map(([, digits]) => Number(digits));
  const next = Math.max(0, ...numbers) + 1;
  return [`IPADDR${next}=${own.ip}`, `PREFIX${next}=${own.prefix}`];
}

function cidr({ ip, prefix }: NicAddress): string {
  return `${ip}/${prefix}`;
}
