import { dirname, resolve } from 'node:path';
import { type ConfigFiles, pathIn, readConfigFiles, statementsOf } from '../../host/files/config-files';
import { readLocalFile } from '../../host/files/local-file';
import { attempt } from '../../ocf/failure';
import type { SiteTable } from '../../xcat/client';

// Parses the parts of named's configuration that xcatha needs.

/** A statement with braces. */
export interface Block {
  /** The text between the keyword and the opening brace. */
  readonly head: string;
  readonly body: string;
  /** The position of the body. */
  readonly at: number;
}

export interface Zone {
  /** In lower case, with the final dot. */
  readonly name: string;
  readonly file: string | undefined;
  readonly isPrimary: boolean;
  /** named writes the file and a journal: the zone is dynamic, or transferred from another server. */
  readonly isWritten: boolean;
  /** The keys in its allow-update. */
  readonly updateKeys: readonly string[];
}

/** The zones that distributions declare. */
export const stockZones =
  /^(\.|localhost(\.localdomain)?\.|(0|255|(1\.0\.0\.|0\.0\.)?127)\.in-addr\.arpa\.|[01](\.0){30,31}\.ip6\.arpa\.)$/;

/** The files that makedns may have written. */
export function namedConfigurations({ bindConfig }: Pick<SiteTable, 'bindConfig'>): string[] {
  return bindConfig === undefined ? ['/etc/named.conf', '/etc/bind/named.conf'] : [bindConfig];
}

/** Throws system errors. */
export function readNamedConf(site: Pick<SiteTable, 'bindConfig'>): ConfigFiles {
  return readConfigFiles(...namedConfigurations(site));
}

/** The blocks of one keyword, at any depth, in a text without comments. */
export function blocksIn(statements: string, keyword: string): Block[] {
  const heads = statements.matchAll(new RegExp(`(?<![\\w"./-])${keyword}(?![\\w-])([^;{}]*)\\{`, 'g'));
  return [...heads].map(({ 0: whole, 1: head = '', index }) => {
    const at = index + whole.length;
    let end = at;
    for (let depth = 1; end < statements.length; end++) {
      if (statements[end] === '{') depth++;
      if (statements[end] === '}' && --depth === 0) break;
    }
    return { head: head.trim(), body: statements.slice(at, end), at };
  });
}

export function zonesIn(files: ConfigFiles): Zone[] {
  const directory = workingDirectory(files);
  return blocksIn(statementsOf(files), 'zone').map(({ head, body }) => {
    const file = /(?<![\w-])file\s+"([^"]+)"/.exec(body)?.[1];
    const updaters = blocksIn(body, 'allow-update')[0]?.body ?? 'none';
    return {
      name: absoluteName(nameIn(head)),
      file: file && pathIn(resolve(directory, file)),
      isPrimary: /\btype\s+(master|primary)\b/.test(body),
      isWritten: !/^\s*none\b/.test(updaters) || /\b(update-policy|masters|primaries|dnssec-policy)\b/.test(body),
      updateKeys: [...updaters.matchAll(/\bkey\s+"?([\w.-]+)/g)].map(([, key = '']) => key),
    };
  });
}

/** Returns the files that these zones read through $INCLUDE, at any depth. Throws system errors. */
export function zoneIncludes(zones: readonly Zone[], files: ConfigFiles): string[] {
  const own = zones.flatMap(({ file }) => file ?? []);
  const found = new Set(own);
  // The iteration includes the paths that it adds.
  for (const path of found) {
    const text = attempt(() => readLocalFile(path, 'latin1'), 'EISDIR') ?? '';
    for (const [, quoted, plain = ''] of text.matchAll(/^\$INCLUDE\s+(?:"([^"]+)"|([^\s;]+))/gim))
      found.add(pathIn(resolve(workingDirectory(files), quoted ?? plain)));
  }
  return [...found].filter((path) => !own.includes(path));
}

export function workingDirectory(files: ConfigFiles): string {
  const [main = '/'] = files.keys();
  return /(?<![\w-])directory\s+"([^"]+)"/.exec(statementsOf(files))?.[1] ?? dirname(main);
}

/** The keys by name, each as nsupdate's command `key` takes it. */
export function keysIn(files: ConfigFiles): Map<string, string> {
  return new Map(
    blocksIn(statementsOf(files), 'key').map(({ head, body }) => {
      const value = (option: string) => new RegExp(`\\b${option}\\s+"?([^";]+)`).exec(body)?.[1];
      return [nameIn(head), `${value('algorithm')}:${nameIn(head)} ${value('secret')}`];
    }),
  );
}

export function absoluteName(name: string): string {
  return name.toLowerCase().replace(/\.?$/, '.');
}

function nameIn(head: string): string {
  return /[^"\s]+/.exec(head)?.[0] ?? '';
}
