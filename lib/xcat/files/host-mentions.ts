import { lstatSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { realPath } from '../../host/files/path-lookup';
import { isBelow } from '../../host/files/paths';
import { modifiedOrUnownedFiles } from '../../host/packages';
import { Deadline } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import { bootFilePaths } from '../references/boot-files';
import { replaceServersInText, type ServerReplacements } from '../references/replace-servers';
import type { TableRows } from '../references/rows';
import { rebuildablePaths } from './images';
import { referencedFiles } from './includes';
import { siteDirectories } from './table-files';

// The site's own scripts and configuration files that name a single host. They are reported, not changed.

const largestBytes = 256 * 1024;
const packagesMs = 30_000;

export interface HostMentions {
  readonly files: readonly string[];
  /** The places whose search the deadline has cut short. */
  readonly unsearched: readonly string[];
}

/**
 * Searches the small text files that nodes get from the management node, except for boot files, images, media and xCAT's own scripts.
 * Nothing in `skipped` is accessed. @throws Failure as runOk; system errors.
 */
export async function hostMentions(
  tables: TableRows,
  hosts: ServerReplacements,
  skipped: readonly string[],
  deadline: Deadline,
): Promise<HostMentions> {
  const real = (paths: readonly string[]) => [
    ...new Set(paths.flatMap((path) => tryCall(() => realPath(path, '/', skipped)) ?? [])),
  ];
  const { install, tftp } = siteDirectories(tables);
  const scripts = real([join(install, 'postscripts'), join(install, 'prescripts')]);
  const named = referencedFiles(tables, skipped).files.filter(({ kind }) => kind !== 'packages');
  const sources = real(named.flatMap(({ path, kind }) => (kind === 'source' ? path : [])));
  const inputs = real(named.map(({ path }) => path)).filter((path) => statsOf(path)?.isFile());
  const places = [...scripts, ...inputs, ...real([join(install, 'custom'), tftp]), ...sources];
  const bootFiles = bootFilePaths(tables, real([tftp]).length > 0 ? [tftp] : []);
  const done = new Set([...skipped, ...real([...bootFiles, ...rebuildablePaths(tables).map(({ path }) => path)])]);

  const mentioningFiles: string[] = [];
  /** Returns false if the time has run out. Links are not followed. */
  const search = (path: string): boolean => {
    if (done.has(path)) return true;
    if (deadline.passed()) return false;
    done.add(path);
    const stats = statsOf(path);
    if (stats?.isDirectory()) return (tryCall(() => readdirSync(path)) ?? []).every((name) => search(join(path, name)));
    if (stats?.isFile() && stats.size <= largestBytes && namesHost(path, hosts)) mentioningFiles.push(path);
    return true;
  };
  const unsearched = places.filter((place) => !search(place));

  // xCAT's scripts have example addresses.
  const inScripts = mentioningFiles.filter((path) => isBelow(path, scripts));
  const own = await modifiedOrUnownedFiles(inScripts, Deadline.in(packagesMs));
  return { files: [...own, ...mentioningFiles.filter((path) => !isBelow(path, scripts))].sort(), unsearched };
}

function statsOf(path: string) {
  return tryCall(() => lstatSync(path));
}

function namesHost(path: string, hosts: ServerReplacements): boolean {
  const text = tryCall(() => readFileSync(path, 'latin1')) ?? '';
  if (text.includes('\0')) return false;
  const statements = text.replace(/^[ \t]*#.*$/gm, '');
  return replaceServersInText(statements, hosts) !== statements;
}
