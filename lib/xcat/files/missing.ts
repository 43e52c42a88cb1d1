import { existsSync } from 'node:fs';
import { join, normalize } from 'node:path';
import { leadsIntoAny } from '../../host/files/path-lookup';
import { isBelow } from '../../host/files/paths';
import { failureCause, requireOutput, run } from '../../host/programs/run';
import type { Deadline } from '../../ocf/deadline';
import { type ServedDirectories, servedDirectories } from '../directories';
import { loaderDirectories } from '../loaders';
import { grepOutputParser } from '../references/boot-files';
import type { TableRows } from '../references/rows';
import { kernelsInUse } from './images';
import { referencedFiles } from './includes';
import { foreignMounts, siteDirectories } from './table-files';

/** A needed file, with the first table, list or boot file that names it, and the number of references. */
export interface NeededFile {
  readonly path: string;
  readonly namedBy: string;
  readonly count: number;
}

export const missingAdvice =
  'put the files back, or correct the references to them; repeat copycds for media, and genimage, packimage and nodeset for diskless images';

/** Returns those of neededFiles that the active node lacks. @throws Error. */
export async function missingFiles(tables: TableRows, directory: string, deadline: Deadline): Promise<NeededFile[]> {
  return (await neededFiles(tables, directory, deadline)).filter(({ path }) => !existsSync(path));
}

/** Returns the files that tables, lists and boot files need. Network storage is skipped. @throws Error. */
export async function neededFiles(tables: TableRows, directory: string, deadline: Deadline): Promise<NeededFile[]> {
  const skipped = foreignMounts(directory);
  const required = referencedFiles(tables, skipped).files.filter(({ isRequired }) => isRequired);
  const references = [
    ...[...required, ...kernelsInUse(tables)].map(({ path, namedBy }) => ({ path, namedBy, count: 1 })),
    ...(await bootTargets(siteDirectories(tables), deadline)),
  ];
  const byPath = new Map<string, NeededFile>();
  for (const reference of references) {
    const first = byPath.get(reference.path);
    byPath.set(reference.path, first ? { ...first, count: first.count + reference.count } : reference);
  }
  return [...byPath.values()].filter(({ path }) => !leadsIntoAny(path, skipped));
}

const mostLines = 100;

/** One line for each file. */
export function missingFileLines(files: readonly NeededFile[]): string[] {
  const lines = files
    .slice(0, mostLines)
    .map(({ path, namedBy, count }) => `${path} (${namedBy}${count > 1 ? ` and ${count - 1} more` : ''}) is missing`);
  return files.length > mostLines ? [...lines, `${files.length - mostLines} more files are missing`] : lines;
}

/** Each match ends with the name of a kernel, a shim, an initrd, a root image or Ubuntu's ISO. */
const loading = String.raw`^\s*(kernel|shim|linux(efi|16)?|initrd(efi|16)?|imgfetch(\s+-n\s+\S+)?)\s+\K\S+|\b(initrd|imgurl|image)=\K[^\s"]*/[^\s"]+|\burl=\K\S+/install\.iso\b`;

/** Returns the files that the boot files load from the management node, each with the alphabetically first of those. @throws Error. */
async function bootTargets(directories: ServedDirectories, deadline: Deadline): Promise<NeededFile[]> {
  const places = loaderDirectories.map((place) => join(directories.tftp, place)).filter((place) => existsSync(place));
  if (places.length === 0) return [];
  const targets = new Map<string, NeededFile>();
  const onOutput = grepOutputParser((file, name) => {
    const path = servedPath(name, directories);
    if (path === undefined) return;
    const { namedBy = file, count = 0 } = targets.get(path) ?? {};
    // biome-ignore lint/complexity/useMathMinMax: these are texts, for which Math.min gives NaN
    targets.set(path, { path, namedBy: file < namedBy ? file : namedBy, count: count + 1 });
  });
  const flags = ['--recursive', '--with-filename', '--null', '-I', '--only-matching', '--ignore-case', '--perl-regexp'];
  // nodeset removes and recreates files at any time.
  const args = [...flags, '--no-messages', '-e', loading, '--', ...places];
  const result = await run('grep', args, { deadline, timeoutMs: deadline.remaining(), onOutput });
  if (result.code === undefined || result.stderr !== '')
    throw new Error(`cannot search the boot files: ${failureCause({ ...result, stdout: '' })}`);
  requireOutput(result);
  return [...targets.values()];
}

/**
 * Maps a name in a boot file to a local path. Returns undefined for a file that xCAT does not serve, a boot loader module, or a name with a
 * variable.
 */
function servedPath(name: string, { install, tftp }: ServedDirectories): string | undefined {
  const [, server, rest = ''] = /^(\w+:\/\/[^/]*)?(.*)$/s.exec(name) ?? [];
  if (/^-|[$(,?]|\.c32$/.test(rest)) return undefined;
  const path = normalize(`/${rest}`);
  if (isBelow(path, [install, tftp])) return path;
  const usual = servedDirectories();
  if (isBelow(path, [usual.tftp])) return join(tftp, path.slice(usual.tftp.length));
  if (isBelow(path, [usual.install])) return join(install, path.slice(usual.install.length));
  return server === undefined ? join(tftp, path) : undefined;
}
