import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { letChronyStart } from './capabilities';
import { clusterOf, startCluster } from './cluster';
import { containerDriver } from './container';
import { driverOf } from './drivers';
import { configureFencing, installFenceAgent, socketDirectory } from './fencing';
import { makeClock } from './guest/clock';
import { makeGuestDisks } from './guest/disks';
import { guestOf, makeTaps } from './guest/hardware';
import { ensureGuestImage } from './guest/image';
import { configureSbd } from './guest/sbd';
import { ensureImage } from './image';
import { type InstanceRecord, instanceDirectory, machineNames, switchNamespace } from './instance';
import { copyDisks, copyTree } from './layers';
import type { Machine } from './machine';
import { nodeMachine, outsideMachine, sharedDirectory } from './machines';
import { mountOverlay, removeTree, unmountBelow } from './mounts';
import { startNameServers } from './name-servers';
import { clusterAddress, hostsText, makeSwitch, network, nodeAddress, secondNetwork } from './network';
import { writeNetworkUnit } from './network-unit';
import { type LabNode, nodeOn } from './node';
import type { Plan } from './plan';
import type { Connection, Profile } from './profile';
import { profiles } from './profiles';
import { startWarden } from './warden';
import { installXcat } from './xcat';

/** Makes the nodes of a plan, from nothing to booted. */
export async function makeNodes(plan: Plan): Promise<void> {
  const { name, nodes, signal, log } = plan;
  const layers = await makeLayers(plan, join(instanceDirectory(name), 'layers'));
  signal.throwIfAborted();
  mkdirSync(sharedDirectory(name), { mode: 0o755 });
  mkdirSync(socketDirectory(name), { mode: 0o755 });
  if (plan.disks !== undefined) await copyDisks(plan.disks, instanceDirectory(name), nodes);
  await makeSwitch(switchNamespace(name));
  await makeDisk(outsideMachine(plan), layers, plan);
  if (plan.kernel) await makeGuests(layers, plan);
  else for (const node of nodes) await makeDisk(nodeMachine(plan, node), layers, plan);
  await startWarden(name);
  signal.throwIfAborted();
  log(`booting ${machineNames(plan).join(', ')}`);
  await allOf(
    [containerDriver(outsideMachine(plan)), ...machineNames(plan).map((node) => driverOf(plan, node))],
    (driver) => driver.powerOn(),
  );
  await connectOutside(plan);
  await allOf(labNodes(plan, machineNames(plan)), (node) => node.waitBooted({ signal }));
}

/** Gives the nodes their software: xCAT configured, corosync and pacemaker running with quorum, fencing devices. */
export async function makeCluster(plan: Plan): Promise<void> {
  const { log, signal } = plan;
  const nodes = labNodes(plan);
  const cluster = clusterOf(nodes);
  if (plan.xcatTree !== undefined) {
    log('configuring xCAT');
    await allOf(nodes, (node) => installXcat(node, plan.xcatAddress, signal));
  }
  await allOf(nodes, installFenceAgent);
  if (!plan.cluster) return;
  if (plan.kernel?.sbd) await configureSbd(nodes);
  log('starting corosync and pacemaker');
  await startCluster(nodes, plan.clusterNetwork ? clusterAddress : nodeAddress);
  await cluster.waitQuorate({ signal });
  if (!plan.fencing) return;
  await configureFencing(cluster, plan.nodes, plan);
  await allOf(plan.nodes, (node) => cluster.waitActive(`fence-${node}`));
}

/** Erases the disk of a container that is off, and boots it with the plan's profile and trees, a fresh xCAT and no cluster. */
export async function reinstallNode(node: LabNode, plan: Plan): Promise<void> {
  if (plan.kernel || node.hasPower()) throw new Error(`${node.name}: only a container that is off can be reinstalled`);
  const machine = nodeMachine(plan, node.name);
  const directory = dirname(machine.root);
  await unmountBelow(machine.root);
  for (const part of ['upper', 'work', 'layers']) await removeTree(join(directory, part));
  await makeDisk(machine, await makeLayers(plan, join(directory, 'layers')), plan);
  await node.boot();
  await installXcat(node, plan.xcatAddress, plan.signal);
  await installFenceAgent(node);
}

/** The nodes of a lab as objects. */
export function labNodes(lab: InstanceRecord, names: readonly string[] = lab.nodes): LabNode[] {
  return names.map((name, index) => nodeOn(driverOf(lab, name), { name, address: nodeAddress(index) }));
}

/** The client outside as an object. */
export function outsideNode(lab: InstanceRecord): LabNode {
  return nodeOn(containerDriver(outsideMachine(lab)), { name: 'outside', address: network.outside });
}

async function makeLayers(plan: Plan, directory: string): Promise<string[]> {
  const { profile, xcatTree, xcathaTree, log, signal } = plan;
  const image = await ensureImage(profiles[profile], { log, signal });
  const layers = [...plan.layers, image];
  const { writeLayer }: Profile = profiles[profile];
  if (writeLayer) {
    await writeLayer(join(directory, 'profile'), log);
    layers.unshift(join(directory, 'profile'));
  }
  for (const [layer, tree] of Object.entries({ xcat: xcatTree, xcatha: xcathaTree })) {
    if (tree === undefined) continue;
    await copyTree(tree, join(directory, layer));
    layers.unshift(join(directory, layer));
  }
  return layers;
}

/** A guest's root is first put together like a container's, and then copied onto its disk. */
async function makeGuests(layers: readonly string[], plan: Plan): Promise<void> {
  const image = await ensureGuestImage(plan, plan.kernel?.selinux);
  await makeClock(plan.name);
  const [trees, system] = [layers.slice(0, -1), [...(await guestTreeLayer(plan)), image.layer, ...layers.slice(-1)]];
  await allOf(machineNames(plan), async (name) => {
    const [machine, guest] = [nodeMachine(plan, name), guestOf(plan, name)];
    await makeDisk(machine, plan.nodes.includes(name) ? [...trees, ...system] : system, plan);
    await makeGuestDisks(guest, machine.root, image, plan);
    await unmountBelow(machine.root);
    await makeTaps(guest);
  });
}

/** LAB_GUEST_TREE names files to lay over every guest's system, such as another version of a module or a program. */
async function guestTreeLayer({ name }: Plan): Promise<string[]> {
  if (!process.env.LAB_GUEST_TREE) return [];
  const layer = join(instanceDirectory(name), 'layers', 'guest');
  await copyTree(process.env.LAB_GUEST_TREE, layer);
  return [layer];
}

async function makeDisk(machine: Machine, layers: readonly string[], plan: Plan): Promise<void> {
  const directory = dirname(machine.root);
  const [upper, work] = [join(directory, 'upper'), join(directory, 'work')];
  const isCopy = existsSync(upper);
  for (const path of [upper, work, machine.root]) mkdirSync(path, { recursive: true, mode: 0o755 });
  if (!isCopy) writeFirstFiles(machine, upper, plan);
  const index = plan.nodes.indexOf(machine.hostname);
  // Also on a copy of the disks of a lab with one network.
  if (plan.secondNetwork && !plan.kernel && !profileOf(plan).writeNetwork && index >= 0)
    writeNetworkUnit(upper, 'lab-second-network', cardCommands(secondNetwork.card, secondNetwork.nodeAddress(index)));
  await mountOverlay(machine.root, { name: `lab-${machine.id}`, layers, upper, work });
  letChronyStart(machine.root);
}

/** Writes a machine's name and its initial network files. */
function writeFirstFiles(machine: Machine, disk: string, plan: Plan): void {
  const write = (path: string, text: string) => {
    mkdirSync(join(disk, dirname(path)), { recursive: true, mode: 0o755 });
    writeFileSync(join(disk, path), text, { mode: 0o644 });
  };
  write('/etc/hostname', `${machine.hostname}\n`);
  write('/etc/machine-id', `${randomUUID().replaceAll('-', '')}\n`);
  write('/etc/hosts', hostsText(plan.nodes));
  write('/etc/resolv.conf', `search ${network.domain}\n`);
  const index = plan.nodes.indexOf(machine.hostname);
  if (index < 0) return;
  const cluster = plan.clusterNetwork ? cardCommands(network.clusterCard, clusterAddress(index)) : [];
  const { writeNetwork } = profileOf(plan);
  const lan = writeNetwork ? [] : cardCommands('eth0', nodeAddress(index));
  writeNetworkUnit(disk, 'lab-network', [renameCard, ...lan, ...cluster]);
  writeNetwork?.(disk, connectionsOf(index, plan));
}

function profileOf({ profile }: Plan): Profile {
  return profiles[profile];
}

function connectionsOf(index: number, plan: Plan): Connection[] {
  const connection = (
    card: string,
    address: string,
    { nameServer, domain }: typeof network | typeof secondNetwork,
  ) => ({
    card,
    address: `${address}/${network.prefix}`,
    nameServer,
    domain,
  });
  const second = connection(secondNetwork.card, secondNetwork.nodeAddress(index), secondNetwork);
  return [connection('eth0', nodeAddress(index), network), ...(plan.secondNetwork ? [second] : [])];
}

/** nspawn calls the first card host0. */
const renameCard = ['ip', 'link', 'set', 'host0', 'name', 'eth0'];

function cardCommands(card: string, address: string): string[][] {
  return [
    ['ip', 'address', 'add', `${address}/${network.prefix}`, 'dev', card],
    ['ip', 'link', 'set', card, 'up'],
  ];
}

async function connectOutside(plan: Plan): Promise<void> {
  const outside = outsideNode(plan);
  const second = plan.secondNetwork ? cardCommands(secondNetwork.card, secondNetwork.outside) : [];
  for (const command of [renameCard, ...cardCommands('eth0', network.outside), ...second]) await outside.run(command);
  if (profileOf(plan).writeNetwork) await startNameServers(outside, plan.secondNetwork);
}

/** Runs a task for all items in parallel, and waits for all of them before throwing the first error. */
async function allOf<Item>(items: readonly Item[], task: (item: Item) => Promise<unknown>): Promise<void> {
  const results = await Promise.allSettled(items.map(task));
  for (const result of results) if (result.status === 'rejected') throw result.reason;
}
