import { lstatSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { SetupContext } from '../../../changes/runner/step';
import { isBelow } from '../../../host/files/paths';
import { exclusionsOf } from '../../../readiness/comparison/moving-files';
import { intactStore } from '../../../resources/host-files/continuation';
import { storedHostRecord } from '../../../resources/host-files/host-record';
import { setUpTime } from '../../../xcat/records/local-data-set';
import { restoreDetails } from './files';
import type { FileChanges } from './install-files';
import { localTakenBack } from './take-back';

// What local.tar gives a host that has been the pair's: the paths that are named, and the files that it lacks and that nobody has deleted.

/** Narrows the changes to that, and removes the rest of what they would create from `top`. Throws system errors. */
export function suppliedChanges(changes: FileChanges, top: string, context: SetupContext): FileChanges {
  const named = localTakenBack(restoreDetails(context), context.options);
  const { isLeftToIndex, mayBeDeleted } = evidenceOf(context);
  const withheld: string[] = [];
  const isSupplied = (path: string): boolean => {
    if (isBelow(path, named)) return true;
    if (isLeftToIndex(path)) return false;
    if (!mayBeDeleted(path)) return true;
    withheld.push(path);
    return false;
  };
  const created = changes.created.filter((path) => prune(top, path, isSupplied));
  return {
    created,
    replaced: changes.replaced.filter((path) => isBelow(path, named)),
    refused: [...changes.refused, ...changes.replaced.filter((path) => !isBelow(path, named)), ...withheld].sort(),
  };
}

/** Removes the files that are not wanted, and the directories that this empties. Returns whether anything is left of the path. */
function prune(top: string, path: string, isWanted: (path: string) => boolean): boolean {
  const names = lstatSync(top + path).isDirectory() ? readdirSync(top + path) : [];
  const left = names.filter((name) => prune(top, join(path, name), isWanted));
  const isLeft = names.length > 0 ? left.length > 0 : isWanted(path);
  if (!isLeft) rmSync(top + path, { recursive: true });
  return isLeft;
}

function evidenceOf(context: SetupContext): Record<'isLeftToIndex' | 'mayBeDeleted', (path: string) => boolean> {
  const { directory, node, attachments, journal } = context;
  const { backup, aside } = restoreDetails(context);
  const { moving = [] } = backup?.siteFiles ?? {};
  const present = aside && intactStore(journal.isDone('set-aside') ? aside.place : directory)?.index.files;
  const { agreed = {} } = storedHostRecord() ?? {};
  const { stays } = exclusionsOf({ directory, shared: attachments.map(({ path }) => path) });
  // A host that was installed again has its former name.
  const isReinstalled = (setUpTime()?.getTime() ?? 0) > Date.parse(backup?.created ?? '');
  const hasHadAll = backup?.node === node && !isReinstalled;
  return {
    isLeftToIndex: (path) => !stays(path) && (present ? present[path]?.state !== undefined : isBelow(path, moving)),
    // What stays on each host, such as sudoers and root's authorized keys, is never supplied.
    mayBeDeleted: (path) => hasHadAll || stays(path) || path in agreed || present?.[path] !== undefined,
  };
}
