import { join } from 'node:path';
import { run } from '../host';
import { type InstanceRecord, instanceDirectory, machineNames, switchNamespace } from '../instance';
import { machineDirectory } from '../machines';
import { type Cable, clusterAddress, network, nodeAddress, secondNetwork } from '../network';

/** A guest's disks besides its root. All are blank at first. */
export const guestDisks = {
  /** The guest's own. */
  data: '/dev/ubdb',
  /** One disk that all guests can open, like a LUN. */
  common: '/dev/ubdc',
  /** Likewise, and small. */
  sbd: '/dev/ubdd',
} as const;

/** A network card of a guest. The kernel numbers the cards in the order of `Guest.cards`. */
export interface Card {
  /** Its name in the guest. */
  readonly name: string;
  readonly mac: string;
  /** With the prefix length. */
  readonly address: string;
  /** Its other end, in the switch's namespace. */
  readonly tap: string;
  readonly cable?: Cable;
  readonly bridge?: string;
}

/** A User-Mode Linux machine. */
export interface Guest {
  /** Unique on the whole host. */
  readonly id: string;
  /** The control group of its processes. */
  readonly group: string;
  readonly name: string;
  readonly lab: string;
  readonly index: number;
  readonly directory: string;
  /** The security module of its kernel. */
  readonly security: 'apparmor' | 'selinux';
  readonly cards: readonly Card[];
  /** The two ends of the link that carries commands and fencing requests. It is in no bridge, and has no cable to pull. */
  readonly control: { readonly host: string; readonly guest: string };
  /** The disks' files on the host. */
  readonly files: Readonly<Record<'root' | keyof typeof guestDisks, string>>;
}

export function guestOf(lab: InstanceRecord, name: string): Guest {
  const index = machineNames(lab).indexOf(name);
  const directory = machineDirectory(lab.name, name);
  const control = { host: `169.254.${index + 1}.1`, guest: `169.254.${index + 1}.2` };
  const plugged = (cable: Cable, card: string, bridge: string, address: string) => ({
    cable,
    name: card,
    bridge,
    address: `${address}/${network.prefix}`,
  });
  const cards = [
    plugged('lan', 'eth0', network.bridge, nodeAddress(index)),
    lab.secondNetwork && plugged('second', secondNetwork.card, secondNetwork.bridge, secondNetwork.nodeAddress(index)),
    lab.clusterNetwork && plugged('cluster', network.clusterCard, network.clusterBridge, clusterAddress(index)),
    { name: 'lab0', address: `${control.guest}/30` },
  ]
    .filter((card) => !!card)
    .map((card, number) => ({ ...card, tap: `tap${index}-${number}`, mac: `52:54:00:fe:0${number}:0${index + 1}` }));
  const files = {
    root: join(directory, 'root.img'),
    data: join(directory, 'data.img'),
    common: join(instanceDirectory(lab.name), 'common.img'),
    sbd: join(instanceDirectory(lab.name), 'sbd.img'),
  };
  const id = `${lab.name}-${name}`;
  const security = lab.kernel?.selinux ? 'selinux' : 'apparmor';
  return { id, group: `xcatha-lab.${id}`, name, lab: lab.name, index, directory, security, cards, control, files };
}

/** Makes the switch's ends of a guest's cards. They last as long as the switch. */
export async function makeTaps({ lab, cards, control }: Guest): Promise<void> {
  const commands = cards.flatMap(({ tap, bridge }) => [
    `tuntap add ${tap} mode tap`,
    bridge ? `link set ${tap} master ${bridge}` : `address add ${control.host}/30 dev ${tap}`,
    `link set ${tap} up`,
  ]);
  await run('ip', ['-n', switchNamespace(lab), '-batch', '-'], { input: `${commands.join('\n')}\n` });
}
