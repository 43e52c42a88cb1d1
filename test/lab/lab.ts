import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { type Cluster, clusterOf } from './cluster';
import { labNodes, makeCluster, makeNodes, outsideNode, reinstallNode } from './construction';
import { restoreLabels } from './guest/selinux';
import { run } from './host';
import {
  checkName,
  type InstanceRecord,
  instanceDirectory,
  listInstances,
  machineNames,
  readRecord,
  switchNamespace,
  thisProcess,
  writeRecord,
} from './instance';
import { onInterrupt } from './interrupt';
import { copyDisks } from './layers';
import { withLock } from './lock';
import { sharedDirectory } from './machines';
import { network, switchExists } from './network';
import type { LabNode } from './node';
import { slowDownForGuests } from './pace';
import { type LabOptions, planOf } from './plan';
import { type Fencing, fencingsOf, setPowerSwitch } from './power-switch';
import { ensurePrerequisites } from './prerequisites';
import { reapOrphans, takeDown } from './teardown';

/** A cluster of real nodes on this machine. */
export class Lab {
  readonly name: string;
  readonly nodes: readonly LabNode[];
  /** The nodes, and the guests that are not in the cluster. */
  readonly machines: readonly LabNode[];
  readonly hasGuests: boolean;
  readonly cluster: Cluster;
  /** A client on the same network that is no node: tests ask the virtual address from here. */
  readonly outside: Pick<LabNode, 'exec' | 'run' | 'interact' | 'address' | 'initPid'>;
  /** The directory that containers see as /shared, and guests as /host. */
  readonly sharedDirectory: string;
  /** The address that is to be the management node's. No node has it of its own. */
  readonly vip = network.vip;
  /** The name that the nodes' /etc/hosts give the vip. */
  readonly vipHostname = network.vipHostname;
  readonly domain = network.domain;

  readonly #ended: () => void;

  private constructor(record: InstanceRecord, ended: () => void = () => undefined) {
    this.name = record.name;
    this.hasGuests = record.kernel !== undefined;
    this.machines = labNodes(record, machineNames(record));
    this.nodes = this.machines.slice(0, record.nodes.length);
    if (this.hasGuests) slowDownForGuests();
    this.cluster = clusterOf(this.nodes);
    this.outside = outsideNode(record);
    this.sharedDirectory = sharedDirectory(record.name);
    this.#ended = ended;
  }

  /** Brings a lab up. Throws, with nothing left behind, when it cannot or is interrupted. */
  static async up(options: LabOptions): Promise<Lab> {
    const controller = new AbortController();
    const stopListening = onInterrupt(() => controller.abort(new Error('interrupted')));
    try {
      const plan = planOf(options, controller.signal);
      checkName('lab', plan.name);
      for (const node of machineNames(plan)) checkName('node', node);
      if (plan.kernel) slowDownForGuests();
      await ensurePrerequisites(plan.log);
      const { name, nodes, clusterNetwork, secondNetwork, kernel } = plan;
      const record = { name, nodes, clusterNetwork, secondNetwork, kernel };
      await claim({ ...record, owner: thisProcess() }, plan.log);
      try {
        await makeNodes(plan);
        await makeCluster(plan);
      } catch (error) {
        plan.log('taking down what was made');
        await takeDown(plan.name);
        throw controller.signal.aborted ? controller.signal.reason : error;
      }
      if (!options.keep) return new Lab(record, downOnInterrupt(plan.name));
      writeRecord(record);
      return new Lab(record);
    } finally {
      stopListening();
    }
  }

  /** A lab that is up already, perhaps brought up by another process. */
  static attach(name: string): Lab {
    return new Lab(readRecord(name));
  }

  /** The names of all labs on this machine. */
  static list(): string[] {
    return listInstances();
  }

  /** Takes a lab down by its name, also one that was never finished. */
  static async down(name: string): Promise<void> {
    await takeDown(name);
  }

  /** A node by its name. */
  node(name: string): LabNode {
    const found = this.machines.find((node) => node.name === name);
    if (found === undefined) {
      throw new Error(
        `lab ${this.name} has no node "${name}" (it has ${this.machines.map((node) => node.name).join(', ')})`,
      );
    }
    return found;
  }

  /** Installs a node that is off again, under the same name and address. */
  async reinstall(node: LabNode, software: Pick<LabOptions, 'profile' | 'xcatTree' | 'xcathaTree'>): Promise<void> {
    await reinstallNode(node, planOf({ ...readRecord(this.name), ...software }, new AbortController().signal));
  }

  /** Puts another build of xcatha into the nodes that have power. Under SELinux, its files get the labels that rpm would give them. */
  async install(xcathaTree: string): Promise<void> {
    await run('rsync', ['--archive', '--delete', `${xcathaTree}/`, join(this.sharedDirectory, 'install')]);
    const source = `${this.hasGuests ? '/host' : '/shared'}/install/usr`;
    const install = async (node: LabNode) => {
      // rsync replaces each file in one step. A monitor that met a half-written program would have its node fenced.
      const copied = await node.run([
        'rsync',
        '-rlpt',
        '--ignore-times',
        '--keep-dirlinks',
        '--out-format=/%n',
        source,
        '/',
      ]);
      await restoreLabels(node, copied.match(/^.*[^/\n]$/gm) ?? []);
      await node.run(['sh', '-c', 'sync -f / && systemctl daemon-reload']);
    };
    await Promise.all(this.nodes.filter((node) => node.hasPower()).map(install));
  }

  /** Each time that a node was fenced, as the fencing device itself knows it. */
  fencings(): Fencing[] {
    return fencingsOf(this.name);
  }

  /** Makes the fencing device refuse or accept requests. */
  setFencing(does: 'work' | 'refuse'): void {
    setPowerSwitch(this.name, does);
  }

  /** Copies the disks of the nodes, which are off, and what they share into a directory: another lab can begin with them. */
  async copyDisks(directory: string): Promise<void> {
    const partial = `${directory}.partial-${process.pid}`;
    await copyDisks(
      instanceDirectory(this.name),
      partial,
      this.nodes.map(({ name }) => name),
    );
    renameSync(partial, directory);
  }

  /** Takes the lab down: nothing of it is left. */
  async down(): Promise<void> {
    await takeDown(this.name);
    this.#ended();
  }
}

/** Reserves a lab's name for this process, if it is free. */
async function claim(record: InstanceRecord, log: (line: string) => void): Promise<void> {
  await withLock('claim', async () => {
    await reapOrphans(log);
    if (listInstances().includes(record.name)) {
      throw new Error(
        `lab ${record.name} is up already, in ${instanceDirectory(record.name)} (make lab-down LAB=${record.name} removes it)`,
      );
    }
    if (switchExists(switchNamespace(record.name))) {
      throw new Error(`the network namespace ${switchNamespace(record.name)} stands, but not for a lab known here`);
    }
    writeRecord(record);
  });
}

function downOnInterrupt(name: string): () => void {
  return onInterrupt((signal, exitCode) => {
    process.stderr.write(`${signal}: taking lab ${name} down\n`);
    void takeDown(name).finally(() => process.exit(exitCode));
  });
}
