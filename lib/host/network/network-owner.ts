import { basename } from 'node:path';
import type { Deadline } from '../../ocf/deadline';
import { readLocalFile } from '../files/local-file';
import { runForOutput } from '../programs/run';
import { unitProcesses } from '../programs/unit-processes';
import { networkdLink } from './networkd';

/** The program that configures an interface at boot. */
export type NetworkOwner =
  | { readonly name: 'NetworkManager'; readonly uuid: string }
  /** The interface is described at `network.SECTION.ID`. Without a section, a further file cannot add to that. */
  | { readonly name: 'netplan'; readonly section: string | undefined; readonly id: string }
  | { readonly name: 'systemd-networkd' | 'network-scripts' }
  /** `stanza` is the name after `iface`. */
  | { readonly name: 'ifupdown'; readonly stanza: string };

/** netplan's sections, by the kernel's DEVTYPE. VLANs are left out: netplan 0.106 refuses a file that gives one only an address. */
const netplanSections: Readonly<Record<string, string>> = { '': 'ethernets', bond: 'bonds', bridge: 'bridges' };

/** Undefined if no known program has configured the interface. @throws Failure as runOk; system errors. */
export async function networkOwner(nic: string, deadline: Deadline): Promise<NetworkOwner | undefined> {
  const uuid = await activeConnection(nic, deadline);
  if (uuid) return { name: 'NetworkManager', uuid };
  const file = networkdLink(nic)?.file;
  if (file) {
    const id = /^10-netplan-(.+)\.network$/.exec(basename(file))?.[1];
    if (id === undefined) return { name: 'systemd-networkd' };
    const type = /^DEVTYPE=(.+)$/m.exec(readLocalFile(`/sys/class/net/${nic}/uevent`) ?? '')?.[1] ?? '';
    return { name: 'netplan', section: netplanSections[type], id };
  }
  const state = (readLocalFile('/run/network/ifstate') ?? '').split('\n').find((line) => line.startsWith(`${nic}=`));
  if (state) return { name: 'ifupdown', stanza: state.slice(nic.length + 1) };
  // NetworkManager reads these files too, but has not activated the interface.
  const hasScript = readLocalFile(`/etc/sysconfig/network-scripts/ifcfg-${nic}`) !== undefined;
  return hasScript ? { name: 'network-scripts' } : undefined;
}

/** The UUID of NetworkManager's connection. An interface that another program has configured is "connected (externally)". */
async function activeConnection(nic: string, deadline: Deadline): Promise<string | undefined> {
  if (unitProcesses('NetworkManager').length === 0) return undefined;
  const query = ['--terse', '--fields', 'DEVICE,STATE,CON-UUID', 'device', 'status'];
  const stdout = await runForOutput('nmcli', query, { deadline, timeoutMs: 5000 });
  const devices = stdout.split('\n').map((line) => line.split(':'));
  return devices.find(([device, state]) => device === nic && state === 'connected')?.[2];
}
