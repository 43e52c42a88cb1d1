import { existsSync } from 'node:fs';
import { isSkipped } from '../../host/files/path-lookup';
import type { Deadline } from '../../ocf/deadline';
import type { TableRows } from '../references/rows';
import { type BootTarget, bootTargets } from './boot-targets';
import { kernelsInUse } from './images';
import { namedFiles } from './includes';
import { foreignMounts, siteDirectories } from './table-files';

/** `namedBy` is the first of the references to it, in a table, a list or a boot file. */
export type MissingFile = BootTarget;

export const missingAdvice =
  'put the files back, or correct what names them; repeat copycds for media, and genimage, packimage and nodeset for images';

/** Returns those of neededFiles that the active node lacks. @throws Error. */
export async function missingFiles(tables: TableRows, directory: string, deadline: Deadline): Promise<MissingFile[]> {
  return (await neededFiles(tables, directory, deadline)).filter(({ path }) => !existsSync(path));
}

/** Returns the files that tables, lists and boot files need. Network storage is skipped. @throws Error. */
export async function neededFiles(tables: TableRows, directory: string, deadline: Deadline): Promise<MissingFile[]> {
  const skipped = foreignMounts(directory);
  const required = namedFiles(tables, skipped).files.filter(({ isRequired }) => isRequired);
  const references = [
    ...[...required, ...kernelsInUse(tables)].map(({ path, namedBy }) => ({ path, namedBy, count: 1 })),
    ...(await bootTargets(siteDirectories(tables), deadline)),
  ];
  const byPath = new Map<string, MissingFile>();
  for (const reference of references) {
    const first = byPath.get(reference.path);
    byPath.set(reference.path, first ? { ...first, count: first.count + reference.count } : reference);
  }
  return [...byPath.values()].filter(({ path }) => !isSkipped(path, skipped));
}

const mostLines = 100;

/** One line for each file. */
export function missingLines(files: readonly MissingFile[]): string[] {
  const lines = files
    .slice(0, mostLines)
    .map(({ path, namedBy, count }) => `${path} (${namedBy}${count > 1 ? ` and ${count - 1} more` : ''}) is missing`);
  return files.length > mostLines ? [...lines, `${files.length - mostLines} more files are missing`] : lines;
}
