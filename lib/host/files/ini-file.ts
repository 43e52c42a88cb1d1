import { basename } from 'node:path';
import { listPaths } from './local-file';
import { readTextFile, textLines } from './text-file';

// Configuration in the form that systemd and NetworkManager share: sections, KEY=VALUE lines, and directories of drop-ins.

/** The `*.conf` files of these directories, in the order in which they are read. Of files with the same name, the first one found counts. */
export function dropInFiles(directories: readonly string[]): string[] {
  const files = directories.flatMap((directory) => listPaths(directory, /^[^.].*\.conf$/));
  const byName = new Map(files.reverse().map((file) => [basename(file), file]));
  return [...byName.keys()].sort().flatMap((name) => byName.get(name) ?? []);
}

/** The last assignment of a key in these files, and the file that has it. Throws system errors. */
export function iniSetting(
  files: readonly string[],
  section: string,
  key: string,
): { readonly value: string; readonly file: string } | undefined {
  return files
    .flatMap((file) => iniValues(readTextFile(file) ?? '', section, key).map((value) => ({ value, file })))
    .at(-1);
}

/** All assignments of a key in a text, in order. */
export function iniValues(text: string, section: string, key: string): string[] {
  let current: string | undefined;
  return textLines(text).flatMap((line) => {
    current = /^\s*\[(.*)\]\s*$/.exec(line)?.[1] ?? current;
    const [, name, value = ''] = /^\s*([\w-]+)\s*=(.*)$/.exec(line) ?? [];
    return current === section && name === key ? [value.trim()] : [];
  });
}
