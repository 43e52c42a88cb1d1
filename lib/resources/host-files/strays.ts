import { filterByGlob } from '../../host/files/path-lookup';
import { isBelow } from '../../host/files/paths';
import { versionFile } from '../../xcat/layout';
import { isAccountFile } from './own-files';
import type { UsedPaths } from './request';
import { absent } from './rule';
import type { OwnState } from './save';
import type { Index, StoredFile } from './store';

// A stray is a file that a host had when it took over, in a place where the management node had none. It may be years old, so it is not
// given to the pair. The index records its absence instead, which makes it a conflict like any other.

/** The entries for this host's strays. `takenOverAt` is in ms since 1970: a file that has changed since is the active node's work. */
export function strayEntries(
  index: Index,
  { paths, scanned, ownFile }: Pick<OwnState, 'paths' | 'scanned' | 'ownFile'>,
  used: UsedPaths,
  takenOverAt: number,
): Record<string, StoredFile> {
  const newPlaces = unsearchedPlaces(used, index.searched);
  const entries = paths.flatMap((path): [string, StoredFile][] => {
    const file = scanned.get(path);
    if (!file || path in index.files || file.stats.ctimeMs >= takenOverAt || isBelow(path, newPlaces)) return [];
    // These are merged, and so not in the index.
    if (isAccountFile(path)) return [];
    const { release } = ownFile(path);
    // The index has xCAT's own files only if no package has installed them, and only those of one release.
    if (release !== undefined && release !== index.files[versionFile]?.release) return [];
    return [[path, { version: absent, release, uses: [...file.uses] }]];
  });
  return Object.fromEntries(entries);
}

/** The places that xCAT has only now begun to read. The former active node may have the same files there. */
function unsearchedPlaces({ paths }: UsedPaths, searched: Index['searched']): string[] {
  if (!searched) return [];
  const names = paths.map(({ path }) => path);
  const matches = searched.filter((one) => /[*?[]/.test(one)).flatMap((pattern) => filterByGlob(pattern, names));
  const known = new Set([...searched, ...matches]);
  return paths
    .filter(({ path, use }) => use !== 'credentials' && !known.has(path))
    .flatMap(({ path, real }) => (real ? [path, real] : [path]));
}

/** The value of `searched` after a save. */
export function searchedPlaces(
  { paths, patterns, isComplete }: UsedPaths,
  former: Index['searched'],
): Index['searched'] {
  const places = [...paths.map(({ path }) => path), ...patterns];
  return isComplete ? [...new Set(places)] : former && [...new Set([...former, ...places])];
}
