import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { sourceTree } from '../support';

const directory = join(sourceTree, 'test', 'unit', 'releases');

/** The releases that record.ts has recorded, each in a directory of its name. */
export const releases: readonly string[] = readdirSync(directory, { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .map(({ name }) => name);

/** The newest of them. Only its public names are promised. */
export const lastRecorded = releases
  .filter((name) => name.includes('.'))
  .reduce((last, name) => (name.localeCompare(last, 'en', { numeric: true }) > 0 ? name : last));

export function recordOf(release: string, file: string): string {
  return readFileSync(join(directory, release, file), 'utf8');
}
