import { serviceUnits, timers } from '../cluster/support/profile-names';
import type { Site } from '../cluster/support/site';
import { ownSnapshot } from '../cluster/support/snapshots';
import type { LabNode } from '../lab';

/** Where the node's initial state is saved. */
export const saved = '/var/lib/sweep/before';
const savedCib = `${saved}-cib.xml`;
/** The timeout of each command. */
export const limit = { timeoutMs: 300_000 };

/** The node on which a set-up is swept, and how to reset it without using xcatha. */
export interface SweepTarget {
  /** The set-up that finds nothing to do afterwards, if that is not the site's own. */
  readonly laterSetup?: readonly string[];
  readonly node: LabNode;
  /** The command under test, and the one that undoes it. */
  command(): Promise<readonly string[]>;
  readonly undoCommand: readonly string[];
  /** Saves the node's initial state. */
  save(): Promise<void>;
  /** Puts everything back to what was saved, from whatever state. */
  restore(): Promise<void>;
  /** All that a set-up of the node changes, as text. */
  snapshot(): Promise<string>;
  /** Waits for the result of a completed set-up. Throws on timeout. */
  settle(): Promise<void>;
  /** After a kill: has the cluster start the group, and returns what is wrong with the result. */
  tryToStart?(): Promise<string[]>;
  /** Whether the run was already complete when the fault was injected, and so was correctly kept. */
  isComplete?(): Promise<boolean>;
  /** Whether the interrupted run has registered the group, so that it is removed rather than rolled back. */
  hasRegistered(): Promise<boolean>;
  /** Whether this refusal of a removal is correct in the current state. */
  mayRefuse(refusal: string): Promise<boolean>;
}

/** The first node to be set up. It must be in standby, because the snapshots of an active node keep changing. */
export class FirstNode implements SweepTarget {
  readonly node: LabNode;
  readonly undoCommand: readonly string[] = ['xcatha-setup', 'remove', '--yes'];
  readonly #units: readonly string[];
  readonly #directories: readonly string[];
  /** The services that run before the set-up. */
  #running: readonly string[] = [];

  constructor(
    protected readonly site: Site,
    name = 'mn1',
    moreDirectories: readonly string[] = [],
  ) {
    const { server, paths } = site.engine;
    this.node = site.lab.node(name);
    this.#units = [...serviceUnits(site.names), ...timers, ...(server ? [server.unit] : [])];
    const databases = paths.filter((path) => path.startsWith('/var/'));
    this.#directories = ['/etc', '/install', '/root', '/tftpboot', ...databases, ...moreDirectories];
  }

  async command(): Promise<readonly string[]> {
    return [...this.site.setupCommand, ...(await this.site.passwordWords(this.node))];
  }

  async save(): Promise<void> {
    const { node } = this;
    const states = (await node.exec(['systemctl', 'is-active', ...this.#units])).stdout.trim().split('\n');
    this.#running = this.#units.filter((_unit, index) => states[index] === 'active');
    await node.run(['mkdir', '-p', saved]);
    await node.run(
      ['rsync', '-aHAX', '--delete', '--relative', '--one-file-system', ...this.#directories, saved],
      limit,
    );
    await node.writeFile(savedCib, await node.run(['cibadmin', '-Q']));
  }

  async restore(): Promise<void> {
    const { lab, directory } = this.site;
    // rsync --relative keeps the part of the path after the dot.
    const trees = this.#directories.map((path) => `${saved}/.${path}`).join(' ');
    const script = [
      'pkill -KILL -x xcatha-setup; pkill -KILL -x rsync',
      ...this.beforeReset(),
      `cibadmin --replace --scope configuration --xml-file ${savedCib}`,
      'crm_resource --wait --timeout=60s',
      `systemctl stop ${this.#units.join(' ')}`,
      `ip address delete ${lab.vip}/24 dev eth0`,
      'rm -rf /var/lib/xcatha /install.* /tftpboot.*',
      `rsync -aHAX --relative --delete --one-file-system ${trees} /`,
      `hostname ${this.node.name}; systemctl daemon-reload; systemctl start ${this.#running.join(' ')}`,
      this.sharedBack(directory),
    ];
    await this.node.exec(['sh', '-c', script.join('\n')], limit);
  }

  /** The shell's commands that must precede the return to the saved configuration of the cluster. */
  protected beforeReset(): string[] {
    return [];
  }

  /** The shell command that resets the shared directory, in this case to empty. */
  protected sharedBack(directory: string): string {
    return `rm -rf ${directory}; mkdir -p ${directory}`;
  }

  /** Everything that a set-up changes on the node, and the shared data except .xcatha. */
  async snapshot(): Promise<string> {
    const shared = ['find', this.site.directory, '-name', '.xcatha', '-prune', '-o', '-printf', '%p %y %U:%G %m %l\n'];
    // A database server's file names vary, so only its top directory is compared.
    const inside = this.site.engine.paths
      .filter((path) => path.startsWith('/var/'))
      .map((path) => `${this.site.directory}${path}/`);
    const isData = (line: string) => inside.some((place) => line.startsWith(place));
    const data = (await this.node.run(shared))
      .split('\n')
      .filter((line) => !/\.sqlite|\/xcat d /.test(line) && !isData(line));
    return [await this.nodeSnapshot(), ...data.sort()].join('\n');
  }

  protected async nodeSnapshot(): Promise<string> {
    const { node } = this;
    const addresses = (await node.run(['ip', '-o', '-4', 'address'])).replaceAll(/ valid_lft.*/g, '');
    const cib = await node.run(['cibadmin', '-Q', '-o', 'configuration']);
    return [await ownSnapshot(node), addresses, cib].join('\n');
  }

  async settle(): Promise<void> {}

  async hasRegistered(): Promise<boolean> {
    return (await this.node.run(['cibadmin', '-Q', '-o', 'resources'])).includes('"g-xcat"');
  }

  async mayRefuse(_refusal: string): Promise<boolean> {
    return false;
  }
}
