import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { tryCall, withPathInErrors } from '../ocf/failure';
import { type FieldTypes, ifValid } from './files/json';
import { listDir } from './files/local-file';

/** The directory for the state that agents keep between actions. HA_RSCTMP is in memory, so it needs no disk and is cleared at boot. */
export function runStateDirectory(): string {
  return join(process.env.HA_RSCTMP || '/run/resource-agents', 'xcatha');
}

/** The remembered value, or undefined when there is none (or none that can be read). */
export function loadState(name: string): unknown {
  return tryCall(() => JSON.parse(readFileSync(fileOf(name), 'utf8')));
}

function fileOf(name: string): string {
  return join(runStateDirectory(), `${name}.json`);
}

/** Whether any stored name starts with `beginning`, ignoring those that start with `except`. */
export function hasStateWithPrefix(beginning: string, except?: string): boolean {
  return filesHere().some((file) => file.startsWith(beginning) && !(except && file.startsWith(except)));
}

/** Returns the values whose names start with `beginning`. */
export function loadStates(beginning: string): unknown[] {
  return filesHere().flatMap((file) => (file.startsWith(beginning) ? [loadState(file.replace(/\.json$/, ''))] : []));
}

/** Stores a value atomically. Throws system errors. */
export function storeState(name: string, value: unknown): void {
  mkdirSync(runStateDirectory(), { recursive: true, mode: 0o700 });
  const temporary = join(runStateDirectory(), `.${name}.${process.pid}`);
  withPathInErrors(temporary, () => writeFileSync(temporary, JSON.stringify(value), { mode: 0o600 }));
  renameSync(temporary, fileOf(name));
}

/** Deletes a value, if it exists, and the temporary files of killed actions. */
export function dropState(name: string): void {
  rmSync(fileOf(name), { force: true });
  dropLeftovers();
}

/** Removes temporary files whose writer is gone. Their names end with the writer's PID. Throws system errors. */
function dropLeftovers(): void {
  for (const file of filesHere()) {
    const writer = /^\..*\.(\d+)$/.exec(file)?.[1];
    if (writer !== undefined && !existsSync(`/proc/${writer}`))
      rmSync(join(runStateDirectory(), file), { force: true, recursive: true });
  }
}

/** Runs `work` with a new directory in memory that only root can enter. What a killed process leaves is removed by the next one. */
export async function runWithTempDirectory<T>(work: (directory: string) => Promise<T>): Promise<T> {
  dropLeftovers();
  const directory = join(runStateDirectory(), `.${crypto.randomUUID()}.${process.pid}`);
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  try {
    return await work(directory);
  } finally {
    rmSync(directory, { force: true, recursive: true });
  }
}

/** The suffix of the entry of a resource that is stopping. It cannot clash with an id, because ids are URI-encoded. */
const leaving = '=leaving';

/** The run state of one agent's resources, by resource id. A node may run several, such as one for each address. */
export class PerResourceState<T> {
  /**
   * `name` identifies this state among all others. `registered` is the id that xcatha-setup gives the agent's resource; its entry has the
   * plain `name`, as in earlier releases, so that a running resource finds it after an upgrade. An entry without the `fields` counts as
   * missing, which every action can handle.
   */
  constructor(
    private readonly name: string,
    private readonly registered: string,
    private readonly fields: FieldTypes<T>,
  ) {}

  /** Returns the resource's state, or undefined if it does not run on this node. */
  recall(resource: string): T | undefined {
    const name = this.nameOf(resource);
    return ifValid(loadState(name), this.fields) ?? ifValid(loadState(`${name}${leaving}`), this.fields);
  }

  /** Throws system errors. */
  remember(resource: string, value: T): void {
    const name = this.nameOf(resource);
    storeState(name, value);
    dropState(`${name}${leaving}`);
  }

  /** Marks the resource as stopping: `all` no longer includes it, but `recall` still finds it. Throws system errors. */
  leave(resource: string): void {
    const name = this.nameOf(resource);
    if (loadState(name) !== undefined) renameSync(fileOf(name), fileOf(`${name}${leaving}`));
  }

  forget(resource: string): void {
    const name = this.nameOf(resource);
    for (const each of [name, `${name}${leaving}`]) dropState(each);
  }

  /** The ids of the agent's resources that have state on this node and are not stopping. */
  resources(): string[] {
    const names = filesHere().map((file) => file.replace(/\.json$/, ''));
    const ofAgent = names.filter((name) => name === this.name || name.startsWith(`${this.name}+`));
    const staying = ofAgent.filter((name) => !name.endsWith(leaving)).sort();
    return staying.map((name) =>
      name === this.name ? this.registered : decodeURIComponent(name.slice(this.name.length + 1)),
    );
  }

  /** Returns the state of all resources that are not stopping, except `exceptFor`. */
  all(exceptFor?: string): T[] {
    const counted = this.resources().filter((resource) => resource !== exceptFor);
    return counted.flatMap((resource) => this.recall(resource) ?? []);
  }

  private nameOf(resource: string): string {
    return resource === this.registered ? this.name : `${this.name}+${encodeURIComponent(resource)}`;
  }
}

function filesHere(): string[] {
  return listDir(runStateDirectory());
}

/** This boot's id: a value with another id, on disk or on shared storage, is from before the last reboot. */
export function bootId(): string {
  return readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
}
