import { readFileSync } from 'node:fs';
import type { Test } from 'tap';
import { refusalsIn } from '../campaign/cluster-log';
import { Site, type SiteChoices } from '../cluster/support/site';
import { guestDisks, type Lab, type LabNode } from '../lab';
import { labFile } from '../lab/paths';

// Helpers for the scenarios on guests.

const mkfsOptions = { ext4: ['-E', 'assume_storage_prezeroed=1'], xfs: [] };

export interface GuestChoices extends Omit<SiteChoices, 'kernel' | 'profile'> {
  /**
   * - blank: each node has an empty disk, `guestDisks.data`, for `--drbd`.
   * - disk: a file system on `guestDisks.common`, which the cluster mounts as fs-xcat (`--device`).
   * - nfs: both nodes mount /shared from the guest `storage`, with NFSv4.2.
   */
  readonly storage: 'blank' | 'disk' | 'nfs';
  /** The file system of that disk, ext4 by default. */
  readonly fstype?: keyof typeof mkfsOptions;
  /** A tree with an SELinux policy. The guests then have the profile rhel9, and enforce it. */
  readonly selinux?: string;
  /** The size of the blank disks. */
  readonly dataDiskMb?: number;
  /** Further guests, such as NFS clients. */
  readonly others?: readonly string[];
}

/** A pair of guests on which nothing is set up yet. Its lab is taken down when `t` ends, unless LAB_KEEP is set. */
export async function guestSite(t: Test, name: string, choices: GuestChoices): Promise<Site> {
  const { storage, fstype = 'ext4', selinux, dataDiskMb = 512, others = [], words = [], ...rest } = choices;
  const keep = Boolean(process.env.LAB_KEEP);
  const site = await Site.fresh(name, (line) => t.comment(line), {
    ...rest,
    keep,
    ...(selinux && { profile: 'rhel9' }),
    words: [...(storage === 'disk' ? ['--device', guestDisks.common, '--fstype', fstype] : []), ...words],
    kernel: {
      others: [...(storage === 'nfs' ? ['storage'] : []), ...others],
      ...(selinux && { selinux }),
      sbd: choices.fencedBy === 'sbd',
      ...(storage === 'blank' && { dataDiskMb }),
    },
  });
  if (!keep) t.teardown(() => site.lab.down());
  if (storage === 'nfs') await mountNfs(site.lab);
  if (storage === 'disk')
    await site.lab.node('mn1').run([`mkfs.${fstype}`, '-q', ...mkfsOptions[fstype], guestDisks.common]);
  for (const node of site.lab.nodes) await node.run(['mkdir', '-p', site.directory]);
  return site;
}

async function mountNfs({ nodes, machines }: Lab): Promise<void> {
  const server = machines[nodes.length] as LabNode;
  await server.writeFile('/etc/exports', '/srv/shared *(rw,no_root_squash,sync,no_subtree_check)\n');
  await server.run(['mkdir', '/srv/shared']);
  await server.run(['systemctl', '--quiet', 'enable', '--now', 'nfs-server']);
  await Promise.all(
    nodes.map(async (node) => {
      await node.writeFile('/etc/fstab', `${server.address}:/srv/shared /shared nfs vers=4.2,hard 0 0\n`);
      await node.run(['mount', '/shared']);
    }),
  );
}

/** A guest's kernel has no nftables for IPv4. */
export function installNftStandIn(node: LabNode): Promise<void> {
  return node.writeFile('/usr/local/sbin/nft', readFileSync(labFile('nft-by-iptables.py'), 'utf8'), 0o755);
}

/** Runs the set-up on both nodes and returns the active one. A disk for `--device` is mounted by hand, as the guide says. */
export async function setUpPair(site: Site): Promise<LabNode> {
  const [first, second] = site.lab.nodes as [LabNode, LabNode];
  const mountsByHand = site.setupCommand.includes('--device');
  const mount = ['mount', guestDisks.common, site.directory];
  if (mountsByHand) await first.run(mount);
  await site.setUp(first.name);
  if (mountsByHand) {
    await first.run(['umount', site.directory]);
    await second.run(mount);
  }
  await site.setUp(second.name);
  return site.waitActive();
}

/**
 * Makes the monitors of xcatha's resources, or of some, seven times rarer. At their usual intervals they take most of a guest's processor.
 * No monitor may get the old interval of another: Pacemaker would merge the two, wait in vain for a first result, and restart the resource.
 */
export async function slowMonitors(node: LabNode, isChosen = (_operation: string) => true): Promise<void> {
  const resources = await node.run(['cibadmin', '--query', '--scope', 'resources']);
  const slowed = resources.replace(/<op id="xcat-[^>]*name="monitor"[^>]*>/g, (operation) =>
    isChosen(operation)
      ? operation.replace(/interval="(\d+)s"/, (_, seconds) => `interval="${7 * Number(seconds)}s"`)
      : operation,
  );
  await node.run(['cibadmin', '--replace', '--scope', 'resources', '--xml-pipe'], { input: slowed });
}

/** Makes the timers that compare the hosts and retry resources rarer too. Call it before the set-up, which starts them. */
export async function slowTimers(node: LabNode): Promise<void> {
  const text = '[Timer]\nOnUnitInactiveSec=\nOnActiveSec=10\nOnUnitInactiveSec=140\n';
  for (const name of ['compare', 'retry'])
    await node.writeFile(`/etc/systemd/system/xcatha-${name}.timer.d/lab.conf`, text);
}

/** How often the nodes that are on have refused the data as older. Such a refusal may hide behind a start on the other node. */
export async function refusalsOfData({ nodes }: Lab): Promise<string[]> {
  const search = ['grep', '--text', 'older-data', '/var/log/pacemaker/pacemaker.log'];
  const results = await Promise.all(nodes.filter((node) => node.hasPower()).map((node) => node.exec(search)));
  if (results.some(({ code }) => code !== 0 && code !== 1)) throw new Error("Pacemaker's log cannot be read");
  return refusalsIn(results.map(({ stdout }) => stdout).join(''));
}

/** Debian's dhcpd tries to read this at every start, whatever its configuration, and runs without it. */
const debiansOwnDenial = 'profile="/usr/sbin/dhcpd" name="/proc/sys/net/ipv4/ip_local_port_range"';

/** What AppArmor has denied on a guest, or only let pass in complain mode. The console's log covers all boots. */
export function apparmorDenials(node: LabNode): string[] {
  const denials = readFileSync(node.consoleLog, 'utf8').match(/apparmor="(DENIED|ALLOWED)".*/g) ?? [];
  return denials.filter((line) => !line.includes(debiansOwnDenial));
}

/** Asserts that AppArmor confines the services on each node that is on, and has denied nothing since the lab came up. */
export async function assertConfined(t: Test, lab: Lab): Promise<void> {
  for (const node of lab.nodes) {
    t.same(apparmorDenials(node), [], `AppArmor denied nothing on ${node.name}`);
    if (!node.hasPower()) continue;
    const profiles = (await node.readFile('/sys/kernel/security/apparmor/profiles')).split('\n');
    const lax = ['named', '/usr/sbin/dhcpd'].filter((name) => !profiles.includes(`${name} (enforce)`));
    t.same(lax, [], `the profiles of named and dhcpd are enforced on ${node.name}`);
  }
}
