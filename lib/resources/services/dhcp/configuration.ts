import {
  type ConfigFiles,
  changedFiles,
  editedFiles,
  readConfigFiles,
  writeConfigFiles,
} from '../../../host/files/config-files';
import { type NicAddress, nicAddresses } from '../../../host/network/addresses';
import { isIPv4, type Network, sameNetwork } from '../../../host/network/ip-address';
import { findVipInNetwork } from '../../../host/network/virtual-address';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { sharedStorage } from '../../../host/storage/storage';
import { Deadline } from '../../../ocf/deadline';
import type { Problem } from '../../../ocf/failure';
import type { DhcpBackend } from '../../../xcat/distribution';
import { virtualAddressesHere } from '../../vip/state';
import { checkNewConfig } from '../data/checkers';
import { replaceHosts } from '../data/settings';
import { startedState } from '../started-services';
import { dhcpUnits, iscConfPaths } from './dhcpd';
import { iscMissingIds, iscSettings } from './isc-conf';
import { keaMissingIds, keaSettings } from './kea-conf';
import { keaListenerCorrection } from './kea-listeners';
import type { ServerIdLookup } from './options';

// makedhcp names the host's first address in a network wherever xCAT's tables leave a server open, and both DHCP servers use that address
// as their identifier, to which clients send renewals. xCAT has no setting for the identifier, and makedhcp -n discards every edit. So
// systemd runs this correction whenever the server is about to read its configuration (see dhcpd.ts). makedhcp can reload Kea
// without systemd, so it has each new file corrected before installing it (kea-hook.pm).

const keaFile = '/etc/kea/kea-dhcp4.conf';
const correctionMs = 10_000;

const backends = {
  isc: { server: 'dhcpd', paths: iscConfPaths, settings: iscSettings, identifiers: iscMissingIds },
  kea: {
    server: 'kea-dhcp4',
    paths: [keaFile],
    settings: keaSettings,
    identifiers: keaMissingIds,
  },
} as const;

/** The files that must change to name the virtual addresses, and what is wrong with the originals. */
export interface DhcpCorrection {
  readonly files: ConfigFiles;
  readonly faults: readonly string[];
  /** The faults that only the administrator can correct. */
  readonly remaining: readonly string[];
}

/** `virtual`: the main address first. `held`: the addresses of this host, in the kernel's order. */
export function dhcpConfigForVips(
  backend: DhcpBackend,
  original: ConfigFiles,
  virtual: readonly Network[],
  held: readonly NicAddress[],
): DhcpCorrection {
  const { settings, identifiers } = backends[backend];
  const ipv4 = virtual.filter(({ ip }) => isIPv4(ip));
  const own = held.filter(({ ip }) => !ipv4.some((other) => other.ip === ip));
  const faults: string[] = [];
  let files = original;
  for (const address of ipv4) {
    const first = own.find(({ ip }) => sameNetwork(ip, address.ip, address.prefix));
    const replaced = first ? replaceHosts(files, new Map([[first.ip, address.ip]]), settings) : files;
    if (changedFiles(files, replaced).size > 0) faults.push(`names ${first?.ip} instead of ${address.ip}`);
    files = replaced;
  }
  const identify: ServerIdLookup = (subnet) => {
    // Clients behind a relay reach the main address; those on a link without a virtual address may have no route to it.
    const isRelayed = !own.some(({ ip }) => sameNetwork(ip, subnet.ip, subnet.prefix));
    return (findVipInNetwork(subnet, ipv4) ?? (isRelayed ? ipv4[0] : undefined))?.ip;
  };
  const missing = identifiers(files, identify);
  const remaining: string[] = [];
  for (const { subnet, edit } of missing) {
    const fault = `has no server identifier for ${subnet.ip}/${subnet.prefix}`;
    if (edit) faults.push(fault);
    else remaining.push(`${fault}: give that subnet an option-data list of its own`);
  }
  const additions = missing.flatMap(({ edit }) => edit ?? []);
  files = editedFiles(files, additions);
  if (backend === 'kea') {
    const listeners = keaListenerCorrection(files, ipv4, held);
    files = editedFiles(files, listeners.edits);
    faults.push(...listeners.faults);
    remaining.push(...listeners.remaining);
  }
  return { files: changedFiles(original, files), faults, remaining };
}

/** What the unit of a DHCP server runs before it starts or reloads. Returns lines for the log. @throws Failure as runOk; system errors. */
export async function correctDhcpConfiguration(asked: string | undefined): Promise<string[]> {
  const virtual = virtualAddressesHere();
  if (virtual.length === 0) return [];
  const deadline = Deadline.in(correctionMs);
  const held = await nicAddresses(deadline);
  const backend = asked === 'kea' ? 'kea' : 'isc';
  const { server, paths } = backends[backend];
  const correct = async (path: string): Promise<string[]> => {
    const found = readConfigFiles(path);
    const { files, faults, remaining } = dhcpConfigForVips(backend, found, virtual, held);
    const lines = remaining.map((fault) => `${path} ${fault}`);
    if (files.size === 0) return lines;
    const rejection = await checkNewConfig({ server, path }, files, deadline);
    // systemd keeps restarting a server with a bad file, so this also runs while makedhcp or an administrator repairs it.
    const current = readConfigFiles(path);
    if ([...files.keys()].some((file) => current.get(file) !== found.get(file))) return correct(path);
    if (rejection) return [...lines, `${path} is left as it is, without the virtual addresses: ${rejection.cause}`];
    await writeConfigFiles(files);
    return [...lines, `corrected ${path}, which ${faults.join(' and ')}`];
  };
  const lines: string[] = [];
  for (const path of paths) lines.push(...(await correct(path)));
  return lines;
}

/**
 * Corrects a file that makedhcp is about to check and install as Kea's configuration. Returns what was wrong with it.
 * @throws Failure as runOk; system errors.
 */
export async function correctNewKeaFile(path: string): Promise<readonly string[]> {
  const virtual = virtualAddressesHere();
  return virtual.length > 0 && !isDhcpLeftToSite() ? correctKeaFile(path, virtual) : [];
}

/** The file is then this host's own, and Kea would not start on it once the virtual address has left. */
function isDhcpLeftToSite(): boolean {
  const states = startedState.resources().flatMap((resource) => startedState.recall(resource) ?? []);
  const names = states.flatMap(({ asked, services }) => asked?.names ?? services.map(({ name }) => name));
  return states.length > 0 && !names.includes('dhcpd');
}

/** After a removal, which has replaced the virtual addresses: Kea would not start with one that is now on the wrong interface. */
export async function dropLostKeaAddresses(): Promise<void> {
  await correctKeaFile(keaFile, []);
}

async function correctKeaFile(path: string, virtual: readonly Network[]): Promise<readonly string[]> {
  const held = await nicAddresses(Deadline.in(correctionMs));
  const { files, faults } = dhcpConfigForVips('kea', readConfigFiles(path), virtual, held);
  await writeConfigFiles(files);
  return faults;
}

/** For the deep monitor: Kea can be made to read a file that no hook has corrected. @throws Failure as runOk. */
export async function keaAddressProblem(
  unit: string,
  files: ConfigFiles,
  deadline: Deadline,
): Promise<Problem | undefined> {
  const virtual = virtualAddressesHere();
  if (virtual.length === 0) return undefined;
  const { faults } = dhcpConfigForVips('kea', files, virtual, await nicAddresses(deadline));
  if (faults.length === 0) return undefined;
  return { id: 'dhcp-host-address', message: `Kea's configuration ${faults[0]}; run systemctl reload ${unit}` };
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
    const held = await nicAddresses(deadline);
    const faults: string[] = [];
    for (const path of backends[backend].paths) {
      // A child process reads the file first, so that this process does not block on storage that hangs.
      if ((await sharedStorage(directory, deadline).read(path)) === null) continue;
      const correction = dhcpConfigForVips(backend, readConfigFiles(path), virtualAddressesHere(), held);
      faults.push(...correction.faults.map((fault) => `${path} ${fault}`));
    }
    return { unit, faults };
  }
  return undefined;
}
