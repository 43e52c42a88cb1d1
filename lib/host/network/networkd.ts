import { basename, join } from 'node:path';
import { installFile, removeDropIn } from '../files/atomic-file';
import { dropInFiles, iniSetting } from '../files/ini-file';
import { listPaths, readLocalFile } from '../files/local-file';

// When systemd-networkd restarts or reconfigures an interface, it removes the addresses that it did not add. It reads its files at a restart
// or reload, so a drop-in protects them without a reload of our own.

const runtimeDirectory = '/run/systemd/network';
const directories = [
  '/etc/systemd/network',
  runtimeDirectory,
  '/usr/local/lib/systemd/network',
  '/usr/lib/systemd/network',
];
/** Sorts after the site's drop-ins, so that it takes precedence. */
const dropInName = 'zz-xcatha.conf';

/** How systemd-networkd treats the virtual addresses of an interface that it manages. */
export interface NetworkdLink {
  readonly nic: string;
  /** Its .network file. */
  readonly file: string;
  /** Whether its configuration keeps them now. */
  readonly keeps: boolean;
  /** xcatha's drop-in for the interface, and the line in it that keeps them. */
  readonly dropIn: string;
  readonly setting: string;
}

/** Undefined where systemd-networkd does not manage the interface. Throws system errors. */
export function networkdLink(nic: string): NetworkdLink | undefined {
  const index = readLocalFile(`/sys/class/net/${nic}/ifindex`)?.trim();
  // What `networkctl status` shows as "Network File". With netplan it is a generated file in /run.
  const file = index && /^NETWORK_FILE="?(.+?)"?$/m.exec(readLocalFile(`/run/systemd/netif/links/${index}`) ?? '')?.[1];
  if (!file) return undefined;
  const dropInDirectory = `${basename(file)}.d`;
  const files = [file, ...dropInFiles(directories.map((directory) => join(directory, dropInDirectory)))];
  const dropIn = join(runtimeDirectory, dropInDirectory, dropInName);
  const sitesFiles = files.filter((one) => one !== dropIn);
  const isOn = (key: string) =>
    !/^(|0|no?|f|false|off|static)$/i.test(iniSetting(sitesFiles, 'Network', key)?.value ?? '');
  // `static` changes the least, but would override a setting or a default that keeps DHCP leases.
  const setting = `KeepConfiguration=${isOn('KeepConfiguration') || isOn('DHCP') ? 'yes' : 'static'}`;
  const keeps = /^(1|y|yes|t|true|on|static)$/i.test(iniSetting(files, 'Network', 'KeepConfiguration')?.value ?? '');
  return { nic, file, keeps, dropIn, setting };
}

/** Writes drop-ins for the interfaces of these addresses, and removes those of other interfaces. Throws system errors. */
export async function protectFromNetworkd(addresses: readonly { readonly nic: string }[]): Promise<void> {
  const links = [...new Set(addresses.map(({ nic }) => nic))].flatMap((nic) => networkdLink(nic) ?? []);
  for (const { dropIn, setting } of links) {
    const text = `[Network]\n${setting}\n`;
    if (readLocalFile(dropIn) === text) continue;
    await installFile(dropIn, text);
  }
  for (const directory of listPaths(runtimeDirectory, /\.network\.d$/)) {
    const dropIn = join(directory, dropInName);
    if (!links.some((link) => link.dropIn === dropIn)) removeDropIn(dropIn);
  }
}
