import { join } from 'node:path';
import { isBelow } from '../../host/files/paths';
import { sortedUnique } from '../../host/lists';
import { sharedStorage } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { followingPaths } from '../../site/facts/unshared-paths';
import { synclistSources } from '../../xcat/files/synclist';
import { policyUsers } from '../../xcat/files/users';
import { enabledRows, type TableRows } from '../../xcat/references/rows';

/** What xCAT's tables add to the comparison. Only the active node can find that out; it tells the others in its report. */
export interface Scope {
  /** Synclists and their sources, with wildcards. */
  readonly sources: readonly string[];
  /** How many more sources there are, which do not fit into a report. */
  readonly omitted?: number | undefined;
  /** The names in the policy table that may be users other than root. */
  readonly users: readonly string[];
  /** Paths that follow the management node, and so differ on a passive node. */
  readonly following: readonly string[];
}

export const emptyScope: Scope = { sources: [], users: [], following: [] };

/** Finds the scope on the active node, from the rows of three tables. @throws Failure `storage-*`. */
export async function readScope(tables: TableRows, directory: string, deadline: Deadline): Promise<Scope> {
  const installdir = enabledRows(tables, 'site').find(({ key }) => key === 'installdir')?.value || '/install';
  const defaults = (await defaultSynclists(installdir, directory, deadline)).map((path) => ({ path, environment: '' }));
  const texts = new Map<string, string>();
  const sources: string[] = [];
  for (const { path, environment } of [...imageSynclists(tables), ...defaults]) {
    const text = texts.get(path) ?? (await readSynclist(path, directory, deadline));
    texts.set(path, text);
    sources.push(path, ...synclistSources(text, environment));
  }
  const following = followingPaths();
  const local = sources.filter((path) => !isBelow(path, following));
  return { sources: sortedUnique(local), users: sortedUnique(policyUsers(tables)), following };
}

/** The synclists of the enabled images, each with the variables of its image. */
export function imageSynclists(tables: TableRows): { readonly path: string; readonly environment: string }[] {
  return enabledRows(tables, 'osimage')
    .flatMap(({ synclists = '', environvar: environment = '' }) =>
      synclists.split(',').map((path) => ({ path: path.trim(), environment })),
    )
    .filter(({ path }) => path.startsWith('/'));
}

/** Where xCAT looks for the synclist of a node that has no image. */
async function defaultSynclists(installdir: string, directory: string, deadline: Deadline): Promise<string[]> {
  const places = ['install', 'netboot'].map((method) => join('/', installdir, 'custom', method));
  const words = ['/usr/bin/find', '-L', ...places, '-maxdepth', '2', '-name', '*.synclist', '-type', 'f'];
  return (await sharedStorage(directory, deadline).run(words)).stdout.split('\n').filter(Boolean);
}

/** Returns an empty text if the synclist is missing or not a file, although xCAT would fail on it. */
async function readSynclist(path: string, directory: string, deadline: Deadline): Promise<string> {
  return (await sharedStorage(directory, deadline).run(['/bin/cat', '--', path])).stdout;
}
