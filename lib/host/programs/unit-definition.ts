import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import { dropInFiles, iniValues } from '../files/ini-file';
import { readTextFile, textLines } from '../files/text-file';
import { unitDirectories } from './unit-files';

/** The names of xcatha's drop-ins: the one of a unit that the cluster controls, and the one that a removal leaves. */
export const ownDropIns = { runtime: '50-xcatha.conf', permanent: 'xcat.conf' } as const;

/** A service unit as its package and the site have defined it. */
export interface UnitDefinition {
  /** Without `.service`. */
  readonly name: string;
  /** Its Type=. */
  readonly type: string;
  /** Its ExecStart= lines, as they are written. */
  readonly startCommands: readonly string[];
  /** Those that systemd has read when it comes to the cluster's drop-in, which can therefore replace them. */
  readonly replaceableCommands: readonly string[];
}

/**
 * Reads a unit's file and the site's drop-ins. systemd is not asked: its answer would include xcatha's own drop-ins, and slow a takeover.
 * Throws system errors.
 */
export function unitDefinition(name: string): UnitDefinition {
  const paths = unitDirectories.map((directory) => join(directory, `${name}.service`));
  const main = paths.filter((path) => existsSync(path)).slice(0, 1);
  const isOwn = (file: string) => Object.values<string>(ownDropIns).includes(basename(file));
  const dropIns = dropInFiles(paths.map((path) => `${path}.d`)).filter((file) => !isOwn(file));
  const earlier = dropIns.filter((file) => basename(file) < ownDropIns.runtime);
  return {
    name,
    type: serviceValues([...main, ...dropIns], 'Type').at(-1) ?? 'simple',
    startCommands: serviceValues([...main, ...dropIns], 'ExecStart'),
    replaceableCommands: serviceValues([...main, ...earlier], 'ExecStart'),
  };
}

/** The values of a key in [Service] since its last empty assignment, which resets it. */
function serviceValues(files: readonly string[], key: string): string[] {
  const values = files.flatMap((file) => {
    const lines = textLines(readTextFile(file) ?? '').filter((line) => !/^\s*[#;]/.test(line));
    return iniValues(lines.join('\n').replaceAll('\\\n', ' '), 'Service', key);
  });
  return values.slice(values.lastIndexOf('') + 1);
}
