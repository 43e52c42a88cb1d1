import { existsSync, realpathSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';

// Unit names and unit files. Nothing here asks systemd.

/** Where systemd looks for unit files, generated ones (System V scripts) included. */
export const unitDirectories = [
  '/etc/systemd/system',
  '/run/systemd/system',
  '/usr/local/lib/systemd/system',
  '/usr/lib/systemd/system',
  '/lib/systemd/system',
  '/run/systemd/generator',
  '/run/systemd/generator.late',
];

/** Whether it names a unit that starts a service on demand. */
export function isTrigger(unit: string): boolean {
  return /\.(socket|timer|path)$/.test(unit);
}

/** The name for systemd. In xcatha, services are named without their suffix, and triggers with it. */
export function unitName(unit: string): string {
  return isTrigger(unit) ? unit : `${unit}.service`;
}

/** The reverse of unitName. */
export function serviceName(unit: string): string {
  return unit.replace(/\.service$/, '');
}

/** What is wrong with a text as the name of a service unit. */
export function unitNameProblem(text: string): string | undefined {
  if (/\.(service|socket|target|timer)$/.test(text)) return 'must be the name of a service unit without its suffix';
  return /^[\w.@:\\-]{1,200}$/.test(text) ? undefined : 'must be the name of a service unit';
}

/**
 * The first of these units that this node has, or undefined. Names without `.service`. If the name is only a link to another unit, as
 * nfs-kernel-server is to nfs-server on Debian, returns that unit's name: systemd tracks processes and boot state under it.
 */
export function installedUnit(
  candidates: readonly string[],
  directories: readonly string[] = unitDirectories,
): string | undefined {
  for (const name of candidates) {
    const file = directories.map((directory) => join(directory, `${name}.service`)).find((path) => existsSync(path));
    if (file === undefined) continue;
    const target = realpathSync(file);
    return directories.includes(dirname(target)) ? basename(target, '.service') : name;
  }
  return undefined;
}

/** Whether a unit, named with its suffix, has a file of its own: not only a mask, or one that was generated from a System V script. */
export function hasUnitFile(name: string): boolean {
  const files = unitDirectories.filter((path) => !path.includes('/generator')).map((path) => join(path, name));
  return files.some((file) => existsSync(file) && realpathSync(file) !== '/dev/null');
}

export type Trigger = `${string}.${'path' | 'timer'}`;
