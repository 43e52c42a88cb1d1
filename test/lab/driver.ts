import type { ExecOptions, ExecResult } from './exec';
import type { Cable } from './network';

/** What differs between the two kinds of node: containers (container.ts) and guests (guest/driver.ts). */
export interface Driver {
  /** The machine's directory on the host. */
  readonly directory: string;
  readonly consoleLog: string;
  hasPower(): boolean;
  /** Returns long before the machine has booted. */
  powerOn(): Promise<void>;
  powerOff(): Promise<void>;
  waitOff(timeoutMs: number): Promise<void>;
  /** Reboots from inside, and returns when the old system has ended. */
  restart(timeoutMs: number): Promise<void>;
  exec(argv: readonly string[], options?: ExecOptions): Promise<ExecResult>;
  /** Runs a command on this process's standard streams, and returns its exit code. */
  interact(argv: readonly string[]): Promise<number>;
  /** Runs a task on the root file system of a machine without power. */
  withRoot<Result>(task: (root: string) => Promise<Result>): Promise<Result>;
  setCable(cable: Cable, state: 'up' | 'down'): Promise<void>;
  initPid(): number;
}
