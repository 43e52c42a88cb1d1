import { existsSync, realpathSync } from 'node:fs';
import { basename, dirname, join, normalize } from 'node:path';
import { Deadline } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import { type RunningAction, runningAction } from '../stall';
import { runBlocking } from './run';

// Unit names and unit files. Each daemon-reload deletes the files of generated units and writes them again, so systemd is asked before such
// a unit counts as missing. Otherwise the files decide, because every monitor looks up many units.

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

/** Whether a unit's file or directory is one that each daemon-reload replaces. */
export function isGenerated(path: string): boolean {
  return path.startsWith('/run/systemd/generator');
}

/** Whether it names a unit that starts a service on demand. */
export function isTrigger(unit: string): boolean {
  return /\.(socket|timer|path)$/.test(unit);
}

/** The name for systemd. In xcatha, services are named without their suffix, and triggers with it. */
export function unitName(unit: string): string {
  return isTrigger(unit) ? unit : `${unit}.service`;
}

/** Spells an absolute path as a unit's instance name, which the specifier %f turns back into the path (systemd.unit(5)). */
export function escapeUnitPath(path: string): string {
  const inHex = (character: string) => Buffer.from(character).toString('hex').replace(/../g, '\\x$&');
  return normalize(path)
    .slice(1)
    .replace(/^\.|[^\w:./]/gu, inHex)
    .replaceAll('/', '-');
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
    const target = existingFile(name, directories) ?? regeneratedFile(name);
    if (target === undefined) continue;
    return directories.includes(dirname(target)) ? basename(target, '.service') : name;
  }
  return undefined;
}

/** A unit's file, with links resolved. It may vanish at any moment. */
function existingFile(name: string, directories: readonly string[]): string | undefined {
  const file = directories.map((directory) => join(directory, `${name}.service`)).find((path) => existsSync(path));
  return file && tryCall(() => realpathSync(file), 'ENOENT');
}

/**
 * For a unit whose file was not found: the file that a running daemon-reload generates for it, if any. systemd is asked only if the unit has
 * an init script, or drop-ins from this boot, as all of the cluster's units do. Without an answer, such a unit is taken to exist.
 */
export function regeneratedFile(name: string): string | undefined {
  const traces = [`/etc/init.d/${name}`, `/run/systemd/system/${name}.service.d`];
  if (!traces.some((path) => existsSync(path))) return undefined;
  const action = runningAction();
  if (action && deniedDuring.get(name) === action) return undefined;
  const file = loadedFile(name) ?? `/run/systemd/generator.late/${name}.service`;
  // Until its next reload, systemd also remembers the file of a package that has been removed.
  if (isGenerated(file)) return file;
  if (action) deniedDuring.set(name, action);
  return undefined;
}

/** For each unit, the action in which systemd has said that no generator writes it. An action looks a unit up many times. */
const deniedDuring = new Map<string, RunningAction>();

/** How long to wait for the end of a reload, ms. */
const reloadMs = 3000;
/** How long a systemd that has not answered is left alone, ms. A hung generator must not hold up an action once for each lookup. */
const silenceMs = 30_000;
let silence = Deadline.in(0);

/** The file from which systemd has loaded a unit: empty if there is none, undefined without an answer. It answers only between reloads. */
function loadedFile(name: string): string | undefined {
  if (!silence.passed()) return undefined;
  const { stdout, timedOut } = runBlocking(
    'systemctl',
    ['show', '--property=FragmentPath', `${name}.service`],
    reloadMs,
  );
  if (timedOut) silence = Deadline.in(silenceMs);
  return /^FragmentPath=(.*)$/m.exec(stdout)?.[1];
}

/** Whether a unit, named with its suffix, has a file of its own: not only a mask, or one that was generated from a System V script. */
export function hasUnitFile(name: string): boolean {
  const files = unitDirectories.filter((path) => !isGenerated(path)).map((path) => join(path, name));
  return files.some((file) => existsSync(file) && realpathSync(file) !== '/dev/null');
}

export type Trigger = `${string}.${'path' | 'timer'}`;
