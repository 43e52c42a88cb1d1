import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { confined } from './capabilities';
import type { Driver } from './driver';
import type { ExecOptions, ExecResult } from './exec';
import { run as runOnHost } from './host';
import type { Cable } from './network';
import { paced } from './pace';
import { waitUntil } from './processes';
import { unwrap } from './unwrap';

const cables = ['lan', 'cluster', 'second'] as const;

/** A node of a lab. */
export interface LabNode {
  readonly name: string;
  /** Its own address on eth0. */
  readonly address: string;
  /** Its root file system as seen from the host, also while it has no power. Empty for a guest. */
  readonly root: string;
  /** What its console showed, on the host. */
  readonly consoleLog: string;

  /** Runs a command in the node, as root, with a plain environment. xcatha's messages are unwrapped. Throws when the node has no power. */
  exec(argv: readonly string[], options?: ExecOptions): Promise<ExecResult>;
  /** Like exec, but returns stdout, and throws the command's error unless it exits with 0. */
  run(argv: readonly string[], options?: ExecOptions): Promise<string>;
  /** Runs a command on this process's terminal, and returns its exit code. */
  interact(argv: readonly string[]): Promise<number>;
  /** Writes a file in the node and creates its directory. The mode is 0644 by default. Also works while the node is off. */
  writeFile(path: string, text: string, mode?: number): Promise<void>;
  readFile(path: string): Promise<string>;
  /** The end of its journal. Works without power too. */
  journal(lines: number): Promise<string>;

  /** Whether it has power. */
  hasPower(): boolean;
  /** Whether it has power and has booted. */
  isUp(): Promise<boolean>;
  /** Waits until it has booted, for 90000 ms by default. */
  waitBooted(options?: { timeoutMs?: number; signal?: AbortSignal }): Promise<void>;

  /** Pulls the plug: everything in the node ends at once; its disk stays. Returns when that is certain. */
  powerCut(): Promise<void>;
  /** Gives it power and waits until it has booted. */
  boot(): Promise<void>;
  /** Shuts it down in an orderly way, from inside, and waits until it is off. */
  poweroff(timeoutMs?: number): Promise<void>;
  /** Restarts it in an orderly way, from inside, and waits until it has booted again. */
  reboot(timeoutMs?: number): Promise<void>;

  /** Disconnects a cable, by default that of the LAN. The link stays down until restoreNetwork, even across power cuts. */
  cutNetwork(cable?: Cable): Promise<void>;
  restoreNetwork(cable?: Cable): Promise<void>;
  networkIsCut(cable?: Cable): boolean;

  /** The host PID of its init. Throws while it is off, and for a guest. */
  initPid(): number;
}

/** The node that runs on a machine. */
export function nodeOn(machine: Driver, { name, address }: { name: string; address: string }): LabNode {
  const mark = (cable: Cable) => join(machine.directory, `cable-out-${cable}`);
  const isOut = (cable: Cable = 'lan') => existsSync(mark(cable));
  const { hasPower, setCable } = machine;

  async function exec(argv: readonly string[], options: ExecOptions = {}): Promise<ExecResult> {
    const result = await machine.exec(argv, { ...options, timeoutMs: paced(options.timeoutMs ?? 120_000) });
    return { ...result, stdout: unwrap(result.stdout), stderr: unwrap(result.stderr) };
  }

  async function run(argv: readonly string[], options?: ExecOptions): Promise<string> {
    const result = await exec(argv, options);
    if (result.code === 0 && !result.timedOut) return result.stdout;
    const how = result.timedOut ? 'timed out' : `exit code ${result.code}`;
    throw new Error(`${name}: ${argv.join(' ')}: ${how}: ${(result.stderr || result.stdout).trim()}`);
  }

  /** Runs a file command in the node's own view: links that lead out of its root must not be followed on the host. */
  async function onDisk(argv: readonly [string, ...string[]], input = ''): Promise<string> {
    if (hasPower()) return run(argv, { input });
    return machine.withRoot((root) => runOnHost(...confined(['chroot', root, ...argv]), { input }));
  }

  async function isUp(): Promise<boolean> {
    const state = await exec(['systemctl', 'is-system-running'], { timeoutMs: 5_000 }).catch(() => undefined);
    return ['running', 'degraded'].includes(state?.stdout.trim() ?? '');
  }

  async function waitBooted(options: { timeoutMs?: number; signal?: AbortSignal } = {}): Promise<void> {
    const what = `${name} has booted (see ${machine.consoleLog})`;
    await waitUntil(isUp, options.timeoutMs ?? 240_000, what, options.signal);
  }

  async function keepCablesOut(): Promise<void> {
    for (const cable of cables.filter(isOut)) await setCable(cable, 'down');
  }

  return {
    name,
    address,
    root: join(machine.directory, 'root'),
    consoleLog: machine.consoleLog,
    exec,
    run,
    interact: machine.interact,
    async writeFile(path, text, mode = 0o644) {
      const script = 'mkdir -p "$1"; cat >"$2"; chmod "$3" "$2"';
      await onDisk(['sh', '-ec', script, 'sh', dirname(path), path, mode.toString(8)], text);
    },
    readFile: (path) => onDisk(['cat', path]),
    journal: (lines) => onDisk(['journalctl', '--quiet', `--lines=${lines}`, '--directory=/var/log/journal']),
    hasPower,
    isUp,
    waitBooted,
    powerCut: machine.powerOff,
    async boot() {
      await machine.powerOn();
      await keepCablesOut();
      await waitBooted();
    },
    async poweroff(timeoutMs = 180_000) {
      await exec(['systemctl', 'poweroff']);
      await machine.waitOff(timeoutMs);
    },
    async reboot(timeoutMs = 180_000) {
      await machine.restart(timeoutMs);
      await keepCablesOut();
      await waitBooted();
    },
    async cutNetwork(cable = 'lan') {
      writeFileSync(mark(cable), '');
      if (hasPower()) await setCable(cable, 'down');
    },
    networkIsCut: isOut,
    initPid: machine.initPid,
    async restoreNetwork(cable = 'lan') {
      rmSync(mark(cable), { force: true });
      if (hasPower()) await setCable(cable, 'up');
    },
  };
}
