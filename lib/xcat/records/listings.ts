import { existsSync, rmdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { listDir, readLocalFile } from '../../host/files/local-file';
import { tryCall } from '../../ocf/failure';
import { listingsDirectory } from '../layout';

// While a path is switched, this node's disk has a listing of the side that is left (lib/changes/transfer/switch). It is named after that side: the
// local path, or its source in the shared directory.

export function listingFiles(side: string): Record<'directory' | 'entries' | 'ignored' | 'report', string> {
  const directory = join(listingsDirectory, encodeURIComponent(side));
  return {
    directory,
    entries: join(directory, 'entries'),
    ignored: join(directory, 'ignored'),
    report: join(directory, 'report'),
  };
}

export function hasListing(side: string): boolean {
  return existsSync(listingFiles(side).entries);
}

export function pathsWithListing(): string[] {
  return (tryCall(() => listDir(listingsDirectory)) ?? []).map(decodeURIComponent);
}

/** Names the files that were written to the local side of a path and are not in the shared data, once they have been found. */
export function unmergedFilesText(path: string): string | undefined {
  return tryCall(() => readLocalFile(listingFiles(path).report));
}

/** Throws system errors. */
export function forgetListings(sides: readonly string[] = pathsWithListing()): void {
  for (const side of sides) rmSync(listingFiles(side).directory, { recursive: true, force: true });
  tryCall(() => rmdirSync(listingsDirectory));
}
