import { dirname, resolve } from 'node:path';
import {
  type ConfigFiles,
  readConfigFiles,
  readIncludes,
  statementsOf,
  utf8Path,
} from '../../../host/files/config-files';
import { findBlocks, findChild, type Statement } from '../../../host/files/config-statements';
import { unquoted } from '../../../host/files/config-tokens';
import type { Network } from '../../../host/network/ip-address';
import type { SiteTable } from '../../../xcat/client';
import { namedConfPaths } from './main-files';

// Parses the parts of named's configuration that xcatha needs.

/** A zone that named's configuration declares. */
export interface Zone {
  /** In lower case, with the final dot. */
  readonly name: string;
  /** The absolute path of its zone file, if it has one. */
  readonly file: string | undefined;
  /** Its type is `primary` or `master`. */
  readonly isPrimary: boolean;
  /** named writes the file and a journal: the zone is dynamic, or transferred from another server. */
  readonly isWritten: boolean;
  /** The keys in its allow-update. */
  readonly updateKeys: readonly string[];
}

/** The zones that distributions declare. */
export const stockZones =
  /^(\.|localhost(\.localdomain)?\.|(0|255|(1\.0\.0\.|0\.0\.)?127)\.in-addr\.arpa\.|[01](\.0){30,31}\.ip6\.arpa\.)$/;

/** Throws as readConfigFiles. */
export function readNamedConf(site: Pick<SiteTable, 'bindConfig'>): ConfigFiles {
  return readConfigFiles(...namedConfPaths(site));
}

export function parseZones(files: ConfigFiles): Zone[] {
  const statements = statementsOf(files);
  const directory = workingDirectory(files, statements);
  const [options] = findBlocks(statements, 'options');
  const updaters = new Map(findBlocks(statements, 'allow-update').map(({ parent, body }) => [parent, body]));
  return findBlocks(statements, 'zone').map((zone) => {
    const file = valueIn(zone, 'file');
    const isPrimary = /^(master|primary)$/i.test(valueIn(zone, 'type'));
    const inherited = isPrimary ? (updaters.get(zone.parent) ?? updaters.get(options)) : [];
    const allowed = updaters.get(zone) ?? inherited ?? [];
    return {
      name: absoluteName(unquoted(zone.values[0])),
      file: file ? resolve(directory, utf8Path(file)) : undefined,
      isPrimary,
      isWritten:
        allowed.some(({ first }) => unquoted(first).toLowerCase() !== 'none') ||
        ['update-policy', 'masters', 'primaries', 'dnssec-policy'].some((keyword) => findChild(zone, keyword)),
      updateKeys: allowed
        .flatMap((entry) => (entry.keyword === '{' ? entry.body : entry))
        .flatMap(({ keyword, values }) => (keyword === 'key' ? unquoted(values[0]).toLowerCase() : [])),
    };
  });
}

/** Returns the files that these zones read through $INCLUDE, at any depth. Throws as readConfigFiles. */
export function zoneIncludes(zones: readonly Zone[], files: ConfigFiles): string[] {
  const directory = workingDirectory(files);
  const own = new Set(zones.flatMap(({ file }) => file ?? []));
  const includesOf = (text: string) =>
    [...text.matchAll(/^\$INCLUDE\s+(?:"([^"]+)"|([^\s;]+))/gim)].map(([, quoted, plain = '']) =>
      resolve(directory, utf8Path(quoted ?? plain)),
    );
  return Array.from(readIncludes([...own], includesOf), ([path]) => path).filter((path) => !own.has(path));
}

/** What named uses beside its zones: the directories that hold its state, its log files, and what it only needs to find. */
export function nonZonePaths(files: ConfigFiles): Record<'places' | 'logs' | 'inputs', string[]> {
  const statements = statementsOf(files);
  const directory = workingDirectory(files, statements);
  const pathsOf = (keywords: readonly string[], block?: string) =>
    statements
      .filter(({ keyword, parent }) => keywords.includes(keyword) && (!block || parent?.keyword === block))
      .map(({ values }) => resolve(directory, utf8Path(unquoted(values[0]))));
  return {
    places: [
      ...pathsOf(['key-directory', 'managed-keys-directory', 'new-zones-directory']),
      ...pathsOf(['journal']).map(dirname),
    ],
    logs: pathsOf(['file'], 'channel'),
    inputs: [directory, ...pathsOf(['key-file', 'cert-file', 'ca-file', 'dhparam-file', 'tkey-gssapi-keytab'])],
  };
}

export function workingDirectory(files: ConfigFiles, statements = statementsOf(files)): string {
  const [main = '/'] = files.keys();
  return resolve('/', utf8Path(valueIn(findBlocks(statements, 'options')[0], 'directory')) || dirname(main));
}

/** The keys by name in lower case, each as nsupdate's command `key` takes it. */
export function parseTsigKeys(files: ConfigFiles): Map<string, string> {
  return new Map(
    findBlocks(statementsOf(files), 'key').map((key) => {
      const name = unquoted(key.values[0]).toLowerCase();
      return [name, `${valueIn(key, 'algorithm')}:${name} ${valueIn(key, 'secret').replace(/\s/g, '')}`];
    }),
  );
}

/** The general forwarders, except those on another port. */
export function parseForwarders(files: ConfigFiles): string[] {
  const list = findChild(findBlocks(statementsOf(files), 'options')[0], 'forwarders');
  if (list?.values.length !== 0) return [];
  return list.body.filter(({ values }) => values.length === 0).map(({ first }) => first.text);
}

export function absoluteName(name: string): string {
  return name.toLowerCase().replace(/\.?$/, '.');
}

/** An address or a network, which may be abbreviated as in 10/8. */
export function parseBindNetwork(text: string): Network {
  const [ip = '', prefix = 32] = text.split('/');
  return { ip: `${ip}.0.0.0`.split('.', 4).join('.'), prefix: Number(prefix) };
}

/** The value of a statement in a block; empty if there is none. */
function valueIn(block: Statement | undefined, keyword: string): string {
  return findChild(block, keyword)?.values.map(unquoted).join('') ?? '';
}
