import { join, resolve } from 'node:path';
import { isBelow } from '../../host/files/paths';
import { type Mount, mountOf, readMounts, resolveSymlinks } from '../../host/storage/mounts';
import { isKnownLocal, isPseudo } from '../../host/storage/submounts';
import { isRowEnabled, type Row, siteOf } from '../client';
import { pathsInValue } from '../data-paths';
import { type ServedDirectories, servedDirectories } from '../directories';
import { readSeveralTables, siteValues, type TableRows } from '../references/rows';
import { expandVariables } from './synclist';

// The files and directories of the management node that xCAT's tables name.

/**
 * `list` and `template` can include other files. A `source` is named in a synclist. `packages` is a directory that may be a part of the
 * installation media.
 */
export type FileKind = 'plain' | 'list' | 'template' | 'synclist' | 'source' | 'packages';

export interface UsedFile {
  readonly path: string;
  /** For messages: `linuximage.pkglist of compute`. */
  readonly namedBy: string;
  readonly kind: FileKind;
  /** False if xCAT works without the file or creates it, or if the path may be on another host. */
  readonly isRequired: boolean;
  /** xCAT or a server writes there, or needs it in order to start. */
  readonly isData?: true | undefined;
  /** The variables of its image, as in osimage.environvar. */
  readonly environment?: string;
}

interface PathColumn {
  readonly kind?: FileKind;
  readonly isOptional?: true;
  readonly isData?: true;
  /** The paths in a value, if it is more than a list of them. Relative ones are below the install directory. */
  readonly parse?: (value: string) => string[];
}

const optional: PathColumn = { isOptional: true };
const data: PathColumn = { isOptional: true, isData: true };
const list: PathColumn = { kind: 'list' };
const template: PathColumn = { kind: 'template' };

/** `script argument,script`. A prescript may be limited to an action: `install:script|netboot:script`. */
function scriptsIn(directory: string): PathColumn {
  const separator = directory === 'prescripts' ? /[,|]/ : ',';
  const entries = (value: string) => (value.startsWith('|') ? [] : value.split(separator));
  const script = (entry: string) => /^\s*(?:[^\s:]+:)?([\w./+@-]+)(?:\s|$)/.exec(entry)?.[1] ?? [];
  return {
    parse: (value) =>
      entries(value)
        .flatMap(script)
        .map((name) => join(directory, name)),
  };
}

const postscripts = { postscripts: scriptsIn('postscripts'), postbootscripts: scriptsIn('postscripts') };
const withArguments = (value: string) => pathsInValue('', value).map((command) => command.replace(/\s.*/s, ''));
/** `SERVER:/PATH`, up to the first directory with a variable. */
const exported: PathColumn = {
  ...data,
  parse: (value) => /(?<=^|:\/?)(\/[^/$#|:]+(?=\/|$))+/.exec(value)?.slice(0, 1) ?? [],
};
/** The root of a statelite node is below `netboot` in this directory, unless the value begins with two slashes. */
const nfsRoots: PathColumn = {
  ...data,
  parse: (value) => pathsInValue('', value.startsWith('//') ? value.slice(1) : join(value, 'netboot')),
};

/** By table, the columns with paths; of the site table, the keys. copycds sets otherpkgdir and rootimgdir without creating them. */
const columns: Readonly<Record<string, Readonly<Record<string, PathColumn>>>> = {
  site: { namedincludes: { isData: true }, iscsidir: data, masterimgdir: data },
  linuximage: {
    template,
    partitionfile: template,
    pkglist: list,
    otherpkglist: list,
    exlist: list,
    postinstall: { parse: withArguments },
    driverupdatesrc: {},
    kerneldir: {},
    pkgdir: { kind: 'packages' },
    otherpkgdir: optional,
    rootimgdir: data,
  },
  winimage: { template, partitionfile: {}, driverpath: optional },
  osimage: { synclists: { kind: 'synclist' }, cfmdir: optional, ...postscripts },
  osdistro: { dirpaths: { kind: 'packages' } },
  osdistroupdate: { dirpath: {} },
  kit: { kitdir: {} },
  kitrepo: { kitrepodir: {} },
  postscripts,
  prescripts: { begin: scriptsIn('prescripts'), end: scriptsIn('prescripts') },
  noderes: { tftpdir: data, nfsdir: nfsRoots },
  nodehm: { cmdmapping: {} },
  firmware: { cfgfile: {} },
  iscsi: { file: data },
  litetree: { directory: exported },
  statelite: { statemnt: exported },
  notification: { filename: {} },
  zone: { sshkeydir: {} },
};

export const tablesWithPaths = Object.keys(columns);

/** Whether a column, or a key of the site table, names files. */
export function namesFiles(table: string, column: string): boolean {
  return Object.hasOwn(columns[table] ?? {}, column);
}

/** Reduces a table to the enabled rows that name files. Of the nodes that name the same ones, the first is enough. */
export function pathRows(table: string, rows: readonly Row[]): Row[] {
  const enabled = rows.filter(isRowEnabled);
  const names = ['imagename', 'environvar', ...Object.keys(columns[table] ?? {})];
  if (table === 'site' || !(table in columns)) return enabled;
  const byValues = new Map(enabled.toReversed().map((row) => [names.map((name) => row[name]).join('\0'), row]));
  return [...byValues.values()].reverse();
}

/** The tables that this directory's functions need. */
export const fileTableNames = [...tablesWithPaths, 'nodetype', 'policy'];

/** @throws what `read` throws. */
export function readFileTables(read: (table: string) => Promise<readonly Row[]>): Promise<TableRows> {
  return readSeveralTables(fileTableNames, read);
}

export function siteDirectories(tables: TableRows): ServedDirectories {
  return servedDirectories(siteOf(tables.site ?? []));
}

/** The paths in the tables. Those of disabled rows are not required. Of the rows that have the same value, only the first is named. */
export function tableFiles(tables: TableRows): UsedFile[] {
  const { install } = siteDirectories(tables);
  const environments = new Map(tables.osimage?.map(({ imagename, environvar }) => [imagename, environvar]));
  const files = new Map<string, UsedFile[]>();
  for (const [table, pathColumns] of Object.entries(columns)) {
    for (const { row, isEnabled, ofRow } of describeRows(tables, table)) {
      const environment = environments.get(row.imagename) ?? '';
      for (const [name, { kind = 'plain', isOptional, isData, parse }] of Object.entries(pathColumns)) {
        const value = expandVariables(row[name] ?? '', environment);
        const key = [table, name, value, row.imagename, isEnabled].join('\0');
        if (value === '' || files.has(key)) continue;
        const paths = parse?.(value) ?? pathsInValue(name, value);
        const usedFiles = paths.map((path) => ({
          path: resolve(install, path),
          namedBy: `${table}.${name}${ofRow}`,
          kind,
          ...(isData && { isData }),
          environment,
          // xcatd answers with question marks for text outside ASCII, so the real name is unknown.
          isRequired: !isOptional && isEnabled && !/[$?]/.test(path),
        }));
        files.set(key, usedFiles);
      }
    }
  }
  return [...files.values()].flat();
}

interface DescribedRow {
  readonly row: Row;
  readonly isEnabled: boolean;
  /** Follows the name of a column in messages: ` of compute`. */
  readonly ofRow: string;
}

/** The site table counts as a single row, with its keys as the columns. */
function describeRows(tables: TableRows, table: string): DescribedRow[] {
  if (table === 'site') return [{ row: siteValues(tables), isEnabled: true, ofRow: '' }];
  return (tables[table] ?? []).map((row) => ({
    row,
    isEnabled: isRowEnabled(row),
    ofRow: ` of ${row.imagename ?? Object.values(row)[0]}`,
  }));
}

/**
 * The mount points whose files belong neither to this host nor to the shared storage: what is not known to be local and so may hang,
 * mounted media, and pseudo file systems.
 */
export function foreignMounts(directory: string, mounts: readonly Mount[] = readMounts()): string[] {
  const real = resolveSymlinks(mounts, directory);
  const device = mountOf(mounts, real)?.device;
  return mounts
    .filter((mount) => !isKnownLocal(mount, mounts) || isPseudo(mount) || ['iso9660', 'udf'].includes(mount.type))
    .filter((mount) => mount.device !== device && !isBelow(real, [mount.mountPoint]))
    .map(({ mountPoint }) => mountPoint);
}
