import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { sourceTree } from '../support';

const directory = join(sourceTree, 'test', 'unit', 'releases');

/** The releases that record.ts has recorded, each in a directory of its name. */
export const releases: readonly string[] = readdirSync(directory, { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .map(({ name }) => name);

export function recordOf(release: string, file: string): string {
  return readFileSync(join(directory, release, file), 'utf8');
}
