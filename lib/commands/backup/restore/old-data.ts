import { isBelow, outermostPaths } from '../../../host/files/paths';
import { type SharedStorage, sharedStorage } from '../../../host/storage/storage';
import type { Deadline } from '../../../ocf/deadline';
import { sharedServiceDirectories } from '../../../resources/services/data/directories';
import { defaultPaths } from '../../../xcat/directories';
import { recordsDirectory } from '../../../xcat/layout';
import { manifestFile } from '../../../xcat/records/manifest';
import { type RestoreSource, restoredPaths } from './source';

const records = recordsDirectory('/');
const manifest = manifestFile('/').path;

/** What the shared directory holds before a restore. The paths are relative to it, and begin with a slash. */
export interface OldData {
  /** What has to be set aside. */
  readonly inTheWay: readonly string[];
  /** The paths that the source does not restore, and that the pair goes on using as they are. */
  readonly kept: readonly string[];
}

export interface DataSetPaths {
  readonly directory: string;
  /** xCAT's standard paths. */
  readonly standard: readonly string[];
  readonly shares: readonly string[];
  /** The site's paths, which stay if the storage still has them. */
  readonly staying?: readonly string[] | undefined;
  /** Further paths that will be replaced. */
  readonly returning?: readonly string[] | undefined;
}

/** Looks only at what exists, since the records may be damaged too. @throws Failure `storage-*`; Error. */
export async function findOldData(
  source: RestoreSource,
  { directory, standard, shares, staying = [], returning = [] }: DataSetPaths,
  deadline: Deadline,
): Promise<OldData> {
  const storage = sharedStorage(directory, deadline);
  const reusable = [...defaultPaths('isServed'), ...shares];
  const spared: string[] = [];
  for (const path of await existingPaths(storage, reusable))
    if (staying.includes(path) && !(await isEmpty(storage, path))) spared.push(path);
  const restored = restoredPaths({ ...source, kept: spared }).filter((path) => !isBelow(path, [records]));
  const replaced = await existingPaths(storage, [
    ...restored,
    ...returning,
    ...standard.filter((path) => !reusable.includes(path)),
    ...(await sharedServiceDirectories(directory, deadline)),
    manifest,
  ]);
  const kept = (await existingPaths(storage, reusable)).filter((path) => !isBelow(path, replaced));
  // Records without a manifest or data, as a rollback leaves them, do no harm.
  if (replaced.length === 0) return { inTheWay: [], kept };
  const paths = outermostPaths([...(await existingPaths(storage, [records])), ...replaced]);
  return { inTheWay: paths.sort(), kept };
}

async function existingPaths(storage: SharedStorage, paths: readonly string[]): Promise<string[]> {
  const kinds = await storage.kinds(paths.map((path) => storage.directory + path));
  return paths.filter((_path, index) => kinds[index] !== 'absent');
}

async function isEmpty(storage: SharedStorage, path: string): Promise<boolean> {
  return (await storage.list(storage.directory + path))?.length === 0;
}
