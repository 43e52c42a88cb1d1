import type { Test } from 'tap';
import {
  builtTrees,
  databasePassword,
  type KernelOptions,
  Lab,
  type LabNode,
  moveToDatabaseServer,
  type ProfileName,
  sharedDisks,
} from '../../lab';
import { hasAddress, isAttached, writersOfShared } from '../../lab/insight';
import { waitUntil } from '../../lab/processes';
import { Client } from '../clients/client';
import { type Engine, type EngineName, engineOf } from './databases';
import { type Names, namesOf } from './profile-names';

/** The resources of the management node, in an order in which they can start. */
export const members = ['xcat-vip', 'xcat-shareddata', 'xcat-network', 'xcat-db', 'xcat-services'] as const;

const profile = '/etc/profile.d/xcat.sh';
const passwordFile = '/root/database-password';
/** The nightly backup would begin at no fixed moment of a test, so it waits for a file. */
export const backupDropIn = '/usr/lib/systemd/system/xcatha-nightly-backup.service.d/lab.conf';
const backupPermit = '/var/lib/lab-allows-nightly-backup';

/** The options of a site. The defaults are Debian 12 and SQLite. */
export interface SiteChoices {
  readonly profile?: ProfileName;
  /** The cluster's members, if there are more than mn1 and mn2. */
  readonly nodes?: readonly string[];
  /** Changes to the profile's image (`LabOptions.layers`). */
  readonly layers?: readonly string[];
  readonly engine?: EngineName;
  readonly attach?: 'symlink' | 'bind';
  /** What migrates xCAT to its database server: xCAT's own tool before the set-up (the default), or the set-up. */
  readonly movedBy?: 'xcat' | 'setup';
  /** The shared directory, and further arguments for the set-up. */
  readonly directory?: string;
  readonly words?: readonly string[];
  /** What registers the fencing devices: the lab (the default) or the set-up. Guests can use SBD. */
  readonly fencedBy?: 'lab' | 'setup' | 'sbd';
  /** Whether corosync has a network of its own. */
  readonly clusterNetwork?: boolean;
  /** Whether the nodes and the client outside have eth1 in 10.89.0.0/24. xCAT's tables may not have that network. */
  readonly secondNetwork?: boolean;
  /** False: the set-up runs without --tune-cluster. */
  readonly tuned?: boolean;
  /** The nodes come without xcatha, and the test installs it. */
  readonly withoutXcatha?: boolean;
  /** Corosync and Pacemaker are not configured, and the test creates the cluster. */
  readonly withoutCluster?: boolean;
  /** The nodes are guests. test/kernel/support.ts gives them storage. */
  readonly kernel?: KernelOptions;
  /** The lab outlives this process. */
  readonly keep?: boolean;
}

/** Tests that run on an existing site, by title. */
export type Scenarios = Readonly<Record<string, (t: Test, site: Site) => Promise<void>>>;

/** The nodes that have each part of the active role at one moment. More than one node in a list is a conflict. */
export interface Places {
  /** They hold the virtual address. */
  readonly holders: readonly string[];
  /** The shared data is attached there. */
  readonly attached: readonly string[];
  /** They have shared files open for writing. Empty if only the holder of the address does. */
  readonly writing: readonly string[];
  /** The writing programs with their nodes, if several nodes write. */
  readonly writers: readonly string[];
}

/** The last move, as the status has it. */
export interface LastMove {
  readonly at: string;
  readonly from: string | null;
  readonly why: string;
  readonly course: readonly { readonly event: string; readonly seconds: number | null }[];
  readonly events: readonly string[];
}

/**
 * A site with a highly available management node: a lab of two nodes with a fresh xCAT on each, and what an administrator
 * does with it.
 */
export class Site {
  /** The directory that is given to xcatha-setup. */
  readonly directory: string;
  /** The profile's unit names and paths. */
  readonly names: Names;
  readonly engine: Engine;
  /** A client outside the cluster. */
  readonly client: Client;

  private constructor(
    readonly lab: Lab,
    private readonly choices: SiteChoices,
  ) {
    this.directory = choices.directory ?? '/shared/xcat';
    this.names = namesOf[choices.profile ?? 'debian12'];
    this.engine = engineOf(choices.engine ?? 'sqlite', this.names);
    this.client = new Client(lab);
  }

  /**
   * Two nodes, each with an xCAT under its own address, nothing set up yet. The first one's xCAT has a compute node, cn1, on the chosen
   * database. Throws what the lab throws.
   */
  static async fresh(name: string, log: (line: string) => void, choices: SiteChoices = {}): Promise<Site> {
    const { profile = 'debian12', fencedBy = 'lab', clusterNetwork = false, secondNetwork = false } = choices;
    const { kernel, nodes, layers = [], keep = false } = choices;
    const { xcathaTree, ...xcat } = builtTrees();
    const options = {
      name,
      log,
      profile,
      layers,
      ...(nodes && { nodes }),
      ...xcat,
      ...(xcathaTree && !choices.withoutXcatha && { xcathaTree }),
    };
    const cluster = {
      cluster: !choices.withoutCluster,
      clusterNetwork,
      secondNetwork,
      fencing: fencedBy === 'lab',
      keep,
    };
    if (kernel) {
      // Containers do in seconds what would take guests minutes.
      const disksName = `guests-${profile}-${choices.movedBy === 'setup' ? 'sqlite' : (choices.engine ?? 'sqlite')}`;
      const disks = await sharedDisks(disksName, { ...options, cluster: false }, (lab) =>
        new Site(lab, choices).populate(),
      );
      const site = new Site(await Lab.up({ ...options, ...cluster, kernel, ...(disks && { disks }) }), choices);
      return disks ? site : site.populate();
    }
    // All begin with an xCAT that has just been configured. Further networks are on the disks too: in corosync.conf, or in xCAT's tables.
    const isUsual = profile === 'debian12' && layers.length === 0 && !nodes && !clusterNetwork && !secondNetwork;
    const disks = isUsual ? await sharedDisks('xcat', { ...options, cluster: false }) : undefined;
    return new Site(await Lab.up({ ...options, ...cluster, ...(disks && { disks }) }), choices).populate();
  }

  private async populate(): Promise<Site> {
    const first = this.lab.node('mn1');
    await first.run(['mkdir', '-p', this.directory]);
    for (const node of this.lab.nodes)
      await node.writeFile(backupDropIn, `[Unit]\nConditionPathExists=${backupPermit}\n`);
    await this.defineComputeNode(first, 'cn1', 11);
    if (this.engine.name !== 'sqlite' && this.choices.movedBy !== 'setup') await this.moveToServer(first);
    if (this.engine.name === 'mariadb' && this.choices.kernel) await this.prepareMariadbForGuests();
    // The guests boot after this, and xcatd waits for its database.
    if (this.choices.kernel && this.engine.server) await first.run(['systemctl', 'enable', this.engine.name]);
    return this;
  }

  private async prepareMariadbForGuests(): Promise<void> {
    // By default InnoDB reserves 8 TiB of addresses, which is more than a guest has.
    const limit = '[mysqld]\nloose-innodb-buffer-pool-size-max = 128M\n';
    for (const node of this.lab.nodes) await node.writeFile('/etc/mysql/mariadb.conf.d/90-guest.cnf', limit);
  }

  /** Has xCAT's own program move a node's tables to the chosen database server, at the node's own address. */
  async moveToServer(node: LabNode): Promise<void> {
    const { name: engine } = this.engine;
    if (engine === 'sqlite') return;
    await moveToDatabaseServer(node, engine, { vip: node.address, addresses: [node.address] });
  }

  /** The password of the database's accounts. */
  readonly secret = databasePassword;

  /** The set-up command, which is the same on both nodes. */
  get setupCommand(): string[] {
    const { engine, attach, fencedBy, tuned = true, words = [] } = this.choices;
    const usual = ['xcatha-setup', '-p', this.directory, '-i', 'eth0', '-v', this.lab.vip, '-n', this.lab.vipHostname];
    // A fenced node stays off until a test gives it power, as with the lab's own devices.
    const fences = this.lab.nodes.flatMap(({ name }) => ['--fence', `${name}=fence_lab:pcmk_reboot_action=off`]);
    return [
      ...usual,
      ...(engine ? ['-t', engine] : []),
      ...(attach ? ['--attach', attach] : []),
      ...(fencedBy === 'setup' ? fences : []),
      ...(fencedBy === 'sbd' ? ['--sbd'] : []),
      ...(tuned ? ['--tune-cluster'] : []),
      ...words,
    ];
  }

  /** Runs the set-up on a node, and throws if it fails. `onOutput` receives the output as it arrives. */
  async setUp(name: string, onOutput?: (piece: string) => void): Promise<string> {
    const node = this.lab.node(name);
    const options = { timeoutMs: 600_000, ...(onOutput && { onOutput }) };
    const words = [...this.setupCommand, ...(await this.passwordWords(node))];
    return node.run(words, options).finally(() => node.run(['rm', '-f', passwordFile]));
  }

  /** From now on, the timer of the nightly backup works as at a real site. */
  async allowNightlyBackup(): Promise<void> {
    for (const node of this.lab.nodes) await node.writeFile(backupPermit, '');
  }

  /** In standby, the cluster starts nothing on a node. */
  async setStandby(node: LabNode, value: 'on' | 'off'): Promise<void> {
    await node.run(['crm_attribute', '--node', node.name, '--name', 'standby', '--update', value]);
  }

  /** If the set-up is to migrate the database, writes the password file and returns the arguments that name it. */
  async passwordWords(node: LabNode): Promise<string[]> {
    if (this.choices.movedBy !== 'setup' || (await node.exec(['test', '-e', '/etc/xcat/cfgloc'])).code === 0) return [];
    await node.writeFile(passwordFile, `${this.secret}\n`, 0o600);
    return ['--database-password-file', passwordFile];
  }

  /** The last move according to `xcatha-setup status`, with the names of its events in order. */
  async lastMove(node: LabNode): Promise<LastMove> {
    const { stdout } = await node.exec(['xcatha-setup', 'status', '--json']);
    const { course, ...move } = JSON.parse(stdout).lastMove;
    return { ...move, course, events: course.map(({ event }: { readonly event: string }) => event) };
  }

  /** Runs an xCAT command on a node, with the environment of a login; returns its stdout. */
  xcat(node: LabNode, ...command: string[]): Promise<string> {
    const words = command.map((word) => `'${word.replaceAll("'", "'\\''")}'`).join(' ');
    return node.run(['bash', '-c', `. ${profile}; ${words}`], { timeoutMs: 300_000 });
  }

  /** Runs shell text as dpkg runs the script of a package: with its lock file open. */
  asPackageScript(node: LabNode, script: string): Promise<string> {
    return this.xcat(node, 'sh', '-ec', 'exec 9>>/var/lib/dpkg/lock; sh -ec "$0" 9>&-; exit', script);
  }

  /** Defines a compute node with an address, a hardware address and a console. */
  async defineComputeNode(node: LabNode, name: string, number: number): Promise<void> {
    const mac = `52:54:00:00:00:${String(number).padStart(2, '0')}`;
    const attributes = ['groups=all,compute', `ip=10.88.0.${number}`, `mac=${mac}`, 'netboot=xnba', 'arch=x86_64'];
    await this.xcat(node, 'mkdef', '-t', 'node', name, ...attributes, 'mgt=ipmi', 'bmc=10.88.0.61', 'cons=ipmi');
  }

  /** Waits until the whole management node is started (on that node, if told) and returns the node. */
  async waitActive(node?: string, timeoutMs = 240_000): Promise<LabNode> {
    const on = await this.lab.cluster.waitActive('xcat-services', { ...(node && { node }), timeoutMs });
    await this.lab.cluster.waitActive('xcat-network', { node: on, timeoutMs });
    return this.lab.node(on);
  }

  /** The services of xCAT run on a node without the cluster, consoles too, and will after a boot. */
  async runsByItself(t: Test, node: LabNode): Promise<void> {
    for (const unit of ['xcatd', this.names.named, this.names.dhcpd, this.names.conserver]) {
      t.equal((await node.exec(['systemctl', 'is-active', unit])).stdout.trim(), 'active', `${unit} runs`);
      t.equal((await node.exec(['systemctl', 'is-enabled', unit])).code, 0, `and starts at boot`);
    }
    const consoles = await node.run(['ss', '--no-header', '--listening', '--tcp', 'sport = :782']);
    t.match(consoles, /LISTEN/, 'the console server listens');
  }

  /** Asserts that root's key is among those that compute nodes authorize. */
  async letsRootIn(t: Test, node: LabNode): Promise<void> {
    const key = (await node.readFile('/root/.ssh/id_rsa.pub')).split(' ')[1] ?? '';
    const authorized = await node.readFile('/install/postscripts/_ssh/authorized_keys');
    t.ok(key && authorized.includes(key), "compute nodes authorize root's key");
  }

  /** The node that is not the management node. */
  other(active: LabNode): LabNode {
    const found = this.lab.nodes.find((node) => node.name !== active.name);
    if (!found) throw new Error(`there is no other node than ${active.name}`);
    return found;
  }

  /** Moves the group with the administrator's command and lets it run anywhere again. */
  async move(to: string): Promise<LabNode> {
    const from = this.lab.nodes.find((node) => node.hasPower());
    const command = ['resource', 'move', 'g-xcat', to];
    if (this.names.shell === 'pcs') {
      // pcs waits for the move and then removes its constraint.
      await from?.run(['pcs', ...command], { timeoutMs: 300_000 });
      return this.waitActive(to);
    }
    await from?.run(['crm', ...command, 'force']);
    const active = await this.waitActive(to);
    await active.run(['crm', 'resource', 'clear', 'g-xcat']);
    // Pacemaker writes the CIB in the background, and a power cut may follow.
    const search = ['grep', '-q', 'cli-prefer-g-xcat', '/var/lib/pacemaker/cib/cib.xml'];
    await waitUntil(
      async () => (await active.exec(search)).code === 1,
      240_000,
      'the constraint is gone from the disk',
    );
    return active;
  }

  /** The nodes that hold the virtual address now. More than one is never right. */
  holders(): string[] {
    return this.nodesWhere((init) => hasAddress(init, this.lab.vip));
  }

  /** Where the parts of the role are now. */
  places(): Places {
    const writers = new Map<number, string[]>();
    const writes = (init: number) => {
      writers.set(init, writersOfShared(init));
      return writers.get(init)?.length !== 0;
    };
    const holders = this.holders();
    // Scanning the active node's processes is expensive, so do that only if a passive node writes.
    const passive = this.lab.nodes.filter(({ name }) => holders.length !== 1 || name !== holders[0]);
    const writing = this.nodesWhere(writes, passive).length > 0 ? this.nodesWhere(writes) : [];
    const all = this.lab.nodes.flatMap((node) =>
      writers.get(initOf(node) ?? 0)?.map((name) => `${node.name}: ${name}`),
    );
    return {
      holders,
      attached: this.nodesWhere((init) => isAttached(init, this.engine.paths)),
      writing,
      writers: writing.length > 1 ? all.filter((name) => name !== undefined) : [],
    };
  }

  /** The nodes that match. Several matches are checked again, because the group may have moved during the scan. */
  private nodesWhere(holds: (init: number) => boolean, nodes: readonly LabNode[] = this.lab.nodes): string[] {
    if (this.lab.hasGuests) throw new Error('the host cannot look into guests');
    const isSo = (node: LabNode) => {
      const init = initOf(node);
      return init !== undefined && holds(init);
    };
    const found = nodes.filter(isSo);
    return (found.length > 1 ? found.filter(isSo) : found).map(({ name }) => name);
  }

  /** Waits until both a name and xCAT are served through the virtual address. */
  async waitServed(timeoutMs = 240_000): Promise<void> {
    const served = async () =>
      (await this.client.resolve(this.fullName)) === this.lab.vip && (await this.client.xcatAnswers());
    await waitUntil(served, timeoutMs, `${this.lab.vip} serves DNS and xCAT`);
  }

  /** The management node's own full name. */
  get fullName(): string {
    return `${this.lab.vipHostname}.${this.lab.domain}`;
  }
}

/** Undefined when the node has no power. */
function initOf(node: LabNode): number | undefined {
  try {
    return node.initPid();
  } catch {
    return undefined;
  }
}
