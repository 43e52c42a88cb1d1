import { dirname, join } from 'node:path';
import { localHomes } from '../../host/accounts';
import { expandGlob, realPath } from '../../host/files/path-lookup';
import { entryExists, isBelow } from '../../host/files/paths';
import type { Deadline } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import { referencedFiles } from '../../xcat/files/includes';
import { foreignMounts, type UsedFile } from '../../xcat/files/table-files';
import { admittedUsers, hasHostCredentials, homeDirectories } from '../../xcat/files/users';
import { xcatRoot } from '../../xcat/layout';
import type { TableRows } from '../../xcat/references/rows';
import { copiedFileTables, fileTables } from './file-tables';
import type { UsedPaths } from './request';
import type { UsedPath } from './scan';

/** Whether a file that the tables name moves. Installation media and the directories that xCAT fills have to be shared instead. */
export function isMoving({ kind, isData }: UsedFile): boolean {
  return kind !== 'packages' && !isData;
}

/** What xCAT reads outside `skipped`, by the last copy of its tables. It reads lists on the shared `directory`. Throws system errors. */
export async function findUsedPaths(
  directory: string,
  skipped: readonly string[],
  deadline: Deadline,
): Promise<UsedPaths> {
  const tables = copiedFileTables();
  const foreign = foreignMounts(directory);
  const { files, patterns, unread } = referencedFiles(tables, foreign);
  const realOf = (path: string) => tryCall(() => realPath(path, '/', foreign));

  const named = new Map<string, UsedPath>();
  for (const { path, kind } of files.filter(isMoving)) {
    const real = named.has(`${kind} ${path}`) ? undefined : realOf(path);
    if (real === undefined || isBelow(real, skipped)) continue;
    // A link in /install may lead to this host's own disk.
    const place = real === path || isBelow(path, skipped) ? { path: real } : { path, real };
    named.set(`${kind} ${path}`, { ...place, use: kind });
  }
  const credentials = await credentialPaths(tables, skipped, deadline).catch(() => undefined);

  const lists = files.filter(({ kind }) => ['list', 'template', 'synclist'].includes(kind)).map(({ path }) => path);
  const signals = [...new Set([...lists, ...patterns.flatMap((pattern) => directoriesOf(pattern, foreign))])];
  const places = signals.flatMap((path) => realOf(path) ?? []);
  return {
    paths: [...named.values(), { path: xcatRoot, use: 'program' }, ...(credentials ?? [])],
    patterns,
    isComplete: fileTables.every((table) => table in tables) && unread.length === 0 && credentials !== undefined,
    localLists: places.filter((path) => !isBelow(path, skipped)),
    sharedLists: places.filter((path) => isBelow(path, skipped)),
  };
}

/** The directories that change when a pattern gets a new match. */
function directoriesOf(pattern: string, skipped: readonly string[]): string[] {
  if (!/[*?[]/.test(pattern)) return [];
  return [...expandGlob(dirname(pattern), skipped), ...directoriesOf(dirname(pattern), skipped)];
}

/** A policy rule may admit everybody, so any local user's ~/.xcat counts. That of a user with a rule counts even before it exists. */
async function credentialPaths(tables: TableRows, skipped: readonly string[], deadline: Deadline): Promise<UsedPath[]> {
  const named = await admittedUsers(tables, deadline);
  const local = localHomes();
  const others = await homeDirectories(
    named.filter((user) => !local.has(user)),
    deadline,
  );
  return [...local, ...others].flatMap(([user, home]): UsedPath[] => {
    if (hasHostCredentials(user, named)) return [];
    const path = tryCall(() => join(realPath(home, '/', skipped) ?? '', '.xcat'));
    if (!path?.startsWith('/') || isBelow(path, skipped)) return [];
    return named.includes(user) || tryCall(() => entryExists(path)) ? [{ path, use: 'credentials' }] : [];
  });
}
