import { join } from 'node:path';
import type { Test } from 'tap';
import type { LabNode } from '../../lab';
import { run } from '../../lab/host';
import { waitUntil } from '../../lab/processes';
import { problemsOf } from './check-results';
import { guideBlocks } from './guide-commands';
import type { Site } from './site';

// "Another host" in docs/guide/change.md, with that page's own commands.

const limit = { timeoutMs: 300_000 };
const corosyncConf = '/etc/corosync/corosync.conf';

/** The name and address of a host that comes in place of mn2. */
export const newcomer = { name: 'mn3', address: '10.88.0.3' };

/** The commands under a heading of the page. */
export function guideCommands(heading: string): string[] {
  return guideBlocks('change.md', heading).flat();
}

async function follow(node: LabNode, heading: string): Promise<void> {
  for (const command of guideCommands(heading)) await node.run(['sh', '-ec', command], limit);
}

/** Cuts a node's power, and waits until the cluster has fenced it. */
export async function lose(site: Site, node: LabNode): Promise<void> {
  await node.powerCut();
  const isGone = async () =>
    (await site.lab.cluster.status())?.nodes.some(
      ({ name, online, unclean }) => name === node.name && !online && !unclean,
    ) ?? false;
  await waitUntil(isGone, 240_000, `${node.name} is fenced`);
}

/** Saves the disk of a container with a fresh xCAT. The returned function restores it, without a cluster, while the node is off. */
export async function saveInstallation(site: Site, node: LabNode): Promise<() => Promise<void>> {
  const copy = join(site.lab.sharedDirectory, `installation-${node.name}`);
  const sync = (from: string, to: string) =>
    run('rsync', [
      '-aR',
      '--delete',
      '--numeric-ids',
      ...['etc', 'root', 'var/lib'].map((tree) => `${from}/./${tree}`),
      to,
    ]);
  await sync(node.root, copy);
  const forget =
    'rm -f etc/corosync/corosync.conf var/lib/pacemaker/cib/* etc/systemd/system/*.wants/corosync.service etc/systemd/system/*.wants/pacemaker.service';
  await run('sh', ['-ec', `cd "$1"; ${forget}`, 'sh', copy]);
  return async () => {
    await sync(copy, node.root);
  };
}

/** Gives a node that is off the newcomer's name and address, and enters those in the survivor's corosync. */
export async function rename(site: Site, survivor: LabNode, node: LabNode): Promise<void> {
  const renamed = (text: string) =>
    text.replaceAll(node.name, newcomer.name).replace(new RegExp(`${node.address}\\b`, 'g'), newcomer.address);
  const network = site.lab.hasGuests ? '/etc/lab-network' : '/etc/systemd/system/lab-network.service';
  for (const file of ['/etc/hostname', '/etc/hosts', network])
    await node.writeFile(file, renamed(await node.readFile(file)));
  const entry = `${newcomer.address} ${newcomer.name}.${site.lab.domain} ${newcomer.name}`;
  await survivor.run(['sh', '-ec', `echo '${entry}' >>/etc/hosts`]);
  const conf = renamed(await survivor.readFile(corosyncConf));
  await survivor.writeFile(corosyncConf, conf.replace(/(name: mn3\s+nodeid:) \d+/, '$1 3'));
  await follow(survivor, 'With a new name or address');
}

/** Starts the cluster on a booted host. */
export async function startCluster(survivor: LabNode, node: LabNode): Promise<void> {
  await node.writeFile(corosyncConf, await survivor.readFile(corosyncConf));
  await follow(node, 'Join the cluster');
}

/** Lets a booted host join, and waits for its probes. */
export async function joinCluster(site: Site, survivor: LabNode, node: LabNode, name = node.name): Promise<void> {
  await startCluster(survivor, node);
  await site.lab.cluster.waitQuorate({ nodes: [survivor.name, name] });
  await survivor.run(['crm_resource', '--wait', '--timeout=120'], limit);
}

/** The page's set-up command for the old name, or for the newcomer, whose outlet on the lab's power switch has the old name. */
export function setupCommand(node: LabNode, name = node.name): string[] {
  const [bare = '', withFence = ''] = guideCommands('Run the set-up');
  const device = `fence_lab:pcmk_host_map=${name}:${node.name},pcmk_reboot_action=off`;
  return (name === node.name ? bare : withFence.replace(/fence_ipmilan\S+/, device)).split(' ');
}

/** What changes when the management node restarts on a node. */
export function invocations(site: Site, node: LabNode): Promise<string> {
  return node.run(['systemctl', 'show', '--property=InvocationID', 'xcatd', site.names.named, site.names.dhcpd]);
}

/** The page's last step. `check` warns in every lab, for example of the missing backup. */
export async function verify(t: Test, survivor: LabNode, node: LabNode): Promise<void> {
  t.same(guideCommands('Verify'), ['xcatha-setup check', 'xcatha-setup status']);
  const status = () => node.exec(['xcatha-setup', 'status'], limit);
  await waitUntil(async () => (await status()).code === 0, 90_000, 'status exits with 0').catch(() => undefined);
  const { code, stdout } = await status();
  t.equal(code, 0, stdout);
  for (const each of [node, survivor]) t.same(await problemsOf(each), []);
}

/** Cuts the survivor's power. The new host has to fence it, and serve the pair's data. */
export async function takeOver(t: Test, site: Site, survivor: LabNode, node: LabNode, name = node.name): Promise<void> {
  await survivor.powerCut();
  for (const resource of ['xcat-services', 'xcat-network']) await site.lab.cluster.waitActive(resource, { node: name });
  await site.waitServed();
  t.equal(site.lab.fencings().at(-1)?.node, survivor.name, 'the new host has fenced the other one');
  t.match(await site.xcat(node, 'nodels'), /^cn1$/m);
}
