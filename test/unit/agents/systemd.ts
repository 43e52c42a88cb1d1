import { existsSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { outputFileSync, removeSync } from 'fs-extra';
import type { Program } from './machine';

/** A unit: the command lines of its processes, and the TCP ports that the first of them holds. */
export interface Unit {
  readonly processes: readonly string[];
  readonly ports?: readonly number[];
}

export type Units = Readonly<Record<string, Unit>>;

/** Above the kernel's maximum pid, so that it cannot match a real process. */
const firstPid = 5_000_000;

/** Simulates systemd below `root`. Running units appear in /proc and /sys in the kernel's format. */
export class Systemd {
  private lastPid = firstPid;

  constructor(
    private readonly root: string,
    private readonly units: Units,
  ) {
    for (const unit of Object.keys(units)) outputFileSync(join(root, 'lib/systemd/system', `${unit}.service`), '');
    this.noteListeners();
  }

  /** The units that run. */
  running(): string[] {
    return Object.keys(this.units).filter((unit) => this.pidsOf(unit).length > 0);
  }

  readonly systemctl: Program = (args) => {
    const [verb = '', ...names] = args.filter((word) => !word.startsWith('-'));
    const units = names.map((name) => name.replace(/\.service$/, ''));
    if (args.includes('--property=FragmentPath'))
      return `FragmentPath=${units[0] in this.units ? `/lib/systemd/system/${names[0]}` : ''}`;
    if (args.includes('--property=Environment')) return 'Environment=';
    if (args.includes('--property=NeedDaemonReload')) return 'NeedDaemonReload=no';
    if (verb === 'is-enabled') return existsSync(this.bootLink(units[0])) ? 'enabled' : { code: 1, stdout: 'disabled' };
    if (verb === 'enable') for (const unit of units) outputFileSync(this.bootLink(unit), '');
    if (verb === 'disable') for (const unit of units) removeSync(this.bootLink(unit));
    if (verb === 'is-active') {
      return units.map((unit) => (this.pidsOf(unit).length > 0 ? 'active' : 'inactive')).join('\n');
    }
    if (verb === 'start') for (const unit of units) this.start(unit);
    if (verb === 'stop') for (const unit of units) this.end(unit);
    return undefined;
  };

  /** Ends a unit, as a stop or a crash does. */
  end(unit: string): void {
    for (const pid of this.pidsOf(unit)) this.kill(pid);
    removeSync(this.groupFile(unit));
    this.noteListeners();
  }

  private start(unit: string): void {
    const { processes = [], ports = [] } = this.units[unit] ?? {};
    if (processes.length === 0 || this.pidsOf(unit).length > 0) return;
    const pids = processes.map((words, index) => this.begin(words, ++this.lastPid, index === 0 ? ports : []));
    outputFileSync(this.groupFile(unit), pids.join('\n'));
    this.noteListeners();
  }

  /** Adds a process to /proc (proc(5)) with its state, parent, start time in ticks after boot, and a socket for each port. */
  begin(words: string, pid: number, ports: readonly number[] = []): number {
    const directory = join(this.root, 'proc', String(pid));
    const stat = `${pid} (program) S 1 ${'0 '.repeat(17)}${200_000 + Math.max(0, pid - firstPid)} 0`;
    for (const file of ['stat', `task/${pid}/stat`]) outputFileSync(join(directory, file), stat);
    outputFileSync(join(directory, 'cmdline'), words.replaceAll(' ', '\0'));
    outputFileSync(join(directory, 'status'), `Uid:\t${process.getuid?.()}\n`);
    mkdirSync(join(directory, 'fd'));
    for (const port of ports) symlinkSync(`socket:[${port}]`, join(directory, 'fd', String(port)));
    return pid;
  }

  /** Ends a process. Returns whether there was one. */
  kill(pid: number): boolean {
    const directory = join(this.root, 'proc', String(pid));
    const isThere = existsSync(directory);
    removeSync(directory);
    return isThere;
  }

  private pidsOf(unit: string): number[] {
    const file = this.groupFile(unit);
    return existsSync(file) ? readFileSync(file, 'utf8').split('\n').map(Number) : [];
  }

  private bootLink(unit = ''): string {
    return join(this.root, 'etc/systemd/system/multi-user.target.wants', `${unit}.service`);
  }

  private groupFile(unit: string): string {
    // The instances of a template share a slice.
    const slice = unit.includes('@') ? `system-${unit.split('@')[0].replaceAll('-', '\\x2d')}.slice` : '';
    return join(this.root, 'sys/fs/cgroup/system.slice', slice, `${unit}.service`, 'cgroup.procs');
  }

  private noteListeners(): void {
    const ports = this.running().flatMap((unit) => this.units[unit]?.ports ?? []);
    const lines = ports.map((port) => `0: 0:${port.toString(16)} 0:0 0A 0:0 0:0 0 0 0 ${port}`);
    outputFileSync(join(this.root, 'proc/net/tcp'), ['header', ...lines].join('\n'));
  }
}
