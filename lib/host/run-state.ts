import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { attempt, withPathInErrors } from '../ocf/failure';
import { type Fields, withFields } from './files/json';
import { namesIn } from './files/local-file';

/** What agents remember between their actions, under HA_RSCTMP: in memory, so that it needs no disk and is gone with the boot. */
export function runStateDirectory(): string {
  return join(process.env.HA_RSCTMP || '/run/resource-agents', 'xcatha');
}

/** The remembered value, or undefined when there is none (or none that can be read). */
export function recall(name: string): unknown {
  return attempt(() => JSON.parse(readFileSync(fileOf(name), 'utf8')));
}

function fileOf(name: string): string {
  return join(runStateDirectory(), `${name}.json`);
}

/** Whether a value is remembered under any name that begins so, and not with `except`. */
export function remembersWithPrefix(beginning: string, except?: string): boolean {
  return filesHere().some((file) => file.startsWith(beginning) && !(except && file.startsWith(except)));
}

/** Remembers a value; a reader sees the old one or the new one. Throws system errors. */
export function remember(name: string, value: unknown): void {
  mkdirSync(runStateDirectory(), { recursive: true, mode: 0o700 });
  const temporary = join(runStateDirectory(), `.${name}.${process.pid}`);
  withPathInErrors(temporary, () => writeFileSync(temporary, JSON.stringify(value), { mode: 0o600 }));
  renameSync(temporary, fileOf(name));
}

/** Forgets a value, and what actions that were killed have left here; one that is not there is already forgotten. */
export function forget(name: string): void {
  rmSync(fileOf(name), { force: true });
  dropLeftovers();
}

/** Takes away files whose writer, the number at the end of their name, was killed. Throws system errors. */
export function dropLeftovers(): void {
  for (const file of filesHere()) {
    const writer = /^\..*\.(\d+)$/.exec(file)?.[1];
    if (writer !== undefined && !existsSync(`/proc/${writer}`))
      rmSync(join(runStateDirectory(), file), { force: true });
  }
}

/** Behind the name of the memory of a resource that is stopping; no id has an equals sign as it is written there. */
const leaving = '=leaving';

/** What the resources of one agent remember, each by its id in the cluster: a node may have two, such as one for each address. */
export class ResourceMemory<T> {
  /**
   * `name`: of this memory among all; `registered`: the id that xcatha-setup gives the agent's resource. That one's memory bears
   * the plain name, as it did when there was one for the whole agent: after an upgrade a resource that runs finds its own.
   * What does not have the `fields` counts as nothing remembered, which every action can work with.
   */
  constructor(
    private readonly name: string,
    private readonly registered: string,
    private readonly fields: Fields<T>,
  ) {}

  /** What the resource remembers; undefined where it does not run on this node. */
  recall(resource: string): T | undefined {
    const name = this.nameOf(resource);
    return withFields(recall(name), this.fields) ?? withFields(recall(`${name}${leaving}`), this.fields);
  }

  /** Throws system errors. */
  remember(resource: string, value: T): void {
    const name = this.nameOf(resource);
    remember(name, value);
    forget(`${name}${leaving}`);
  }

  /** The resource is about to stop: it does not count any more among `all`, but still remembers. Throws system errors. */
  leave(resource: string): void {
    const name = this.nameOf(resource);
    if (recall(name) !== undefined) renameSync(fileOf(name), fileOf(`${name}${leaving}`));
  }

  forget(resource: string): void {
    const name = this.nameOf(resource);
    for (const each of [name, `${name}${leaving}`]) forget(each);
  }

  /** The ids of the agent's resources on this node that remember something and are not about to stop. */
  resources(): string[] {
    const names = filesHere().map((file) => file.replace(/\.json$/, ''));
    const ofAgent = names.filter((name) => name === this.name || name.startsWith(`${this.name}+`));
    const staying = ofAgent.filter((name) => !name.endsWith(leaving)).sort();
    return staying.map((name) =>
      name === this.name ? this.registered : decodeURIComponent(name.slice(this.name.length + 1)),
    );
  }

  /** What they remember: all of them, or all but the given one. */
  all(exceptFor?: string): T[] {
    const counted = this.resources().filter((resource) => resource !== exceptFor);
    return counted.flatMap((resource) => this.recall(resource) ?? []);
  }

  private nameOf(resource: string): string {
    return resource === this.registered ? this.name : `${this.name}+${encodeURIComponent(resource)}`;
  }
}

function filesHere(): string[] {
  return namesIn(runStateDirectory());
}

/** This boot's id: a value with another id, on disk or on shared storage, is from before the last reboot. */
export function bootId(): string {
  return readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
}
