import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { basename, join } from 'node:path';
import { dropInFiles, iniValues } from '../files/ini-file';
import { readTextFile, textLines } from '../files/text-file';
import { isGenerated, regeneratedFile, unitDirectories } from './unit-files';

/** The names of xcatha's drop-ins: the one of a unit that the cluster controls, and the one that a removal leaves. */
export const dropInNames = { runtime: '50-xcatha.conf', permanent: 'xcat.conf' } as const;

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
  /** Likewise its EnvironmentFile= lines. */
  readonly replaceableEnvironmentFiles: readonly string[];
}

/**
 * Reads a unit's file and the site's drop-ins. systemd is not asked: its answer would include xcatha's own drop-ins, and slow a takeover.
 * Throws system errors.
 */
export function unitDefinition(name: string): UnitDefinition {
  const paths = unitDirectories.map((directory) => join(directory, `${name}.service`));
  const main = paths.map(readUnitFile).find((text) => text !== undefined) ?? generatedUnit(name);
  const isOwn = (file: string) => Object.values<string>(dropInNames).includes(basename(file));
  const dropIns = dropInFiles(paths.map((path) => `${path}.d`)).filter((file) => !isOwn(file));
  const earlier = dropIns.filter((file) => basename(file) < dropInNames.runtime);
  const values = (files: readonly string[], key: string) =>
    serviceValues([main, ...files.map((file) => readTextFile(file) ?? '')], key);
  return {
    name,
    type: values(dropIns, 'Type').at(-1) ?? 'simple',
    startCommands: values(dropIns, 'ExecStart'),
    replaceableCommands: values(earlier, 'ExecStart'),
    replaceableEnvironmentFiles: values(earlier, 'EnvironmentFile'),
  };
}

/** The path or pattern in an EnvironmentFile= line of a unit, with systemd's usual specifiers expanded. */
export function environmentPath(entry: string, unit: string): string {
  const [prefix = unit, instance = ''] = unit.split('@');
  const specifiers: Readonly<Record<string, string>> = {
    '%%': '%',
    '%n': `${unit}.service`,
    '%N': unit,
    '%p': prefix,
    '%i': instance,
    '%H': hostname(),
    '%h': '/root',
    '%E': '/etc',
    '%S': '/var/lib',
    '%t': '/run',
  };
  return entry.replace(/^-/, '').replace(/%./g, (specifier) => specifiers[specifier] ?? specifier);
}

/** A file that its generator has created but not yet filled counts as missing. Any other empty file is a mask. */
function readUnitFile(path: string): string | undefined {
  const text = readTextFile(path);
  return text === '' && isGenerated(path) ? undefined : text;
}

/** The text of a generated unit, whose file is missing for a moment during each daemon-reload. All init scripts get the same form. */
function generatedUnit(name: string): string {
  const script = `/etc/init.d/${name}`;
  if (existsSync(script)) return `[Service]\nType=forking\nExecStart=${script} start\n`;
  const file = regeneratedFile(name);
  return (file && readTextFile(file)) ?? '';
}

/** The values of a key in [Service] since its last empty assignment, which resets it. */
function serviceValues(texts: readonly string[], key: string): string[] {
  const values = texts.flatMap((text) => {
    const lines = textLines(text).filter((line) => !/^\s*[#;]/.test(line));
    return iniValues(lines.join('\n').replaceAll('\\\n', ' '), 'Service', key);
  });
  return values.slice(values.lastIndexOf('') + 1);
}
