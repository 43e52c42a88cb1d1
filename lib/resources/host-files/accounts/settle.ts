import type { Deadline } from '../../../ocf/deadline';
import { type AccountConflict, Merge, type MergeRules } from './decide';
import { byName, label, type SavedAccounts } from './entries';
import { differingFiles, readAccountFiles, writeAccountFiles } from './file-access';
import { type AccountFiles, parseAccounts } from './file-format';
import { isHomeGone, setHomesAside } from './homes';
import type { AccountMemory } from './memory';
import { mergedFiles } from './merged-files';
import { nextMemory } from './next-memory';
import { nextSaved, type SaveContext } from './saved';
import { sharedRanges } from './shared-ranges';

export type { AccountConflict, SavedAccounts };

/** How a merge reaches this host's files. */
export interface HostAccess {
  /** Called with each file before it is replaced. */
  readonly keep: (path: string) => Promise<void>;
  readonly log: (line: string) => void;
  /** Storage that is not this host's own. A home directory there is left alone. */
  readonly skipped: readonly string[];
  readonly deadline: Deadline;
  /** A prefix for /etc and the home directories. */
  readonly root?: string;
}

export interface AccountsRequest extends MergeRules, HostAccess {
  /** Undefined in the first run. */
  readonly saved: SavedAccounts | undefined;
  readonly memory: AccountMemory;
}

export interface SettledAccounts {
  readonly saved: SavedAccounts;
  readonly memory: AccountMemory;
  readonly conflicts: readonly AccountConflict[];
  /** The accounts that a former active node has lost, and that are open on this one. */
  readonly stillOpen: readonly string[];
}

/**
 * Merges the management node's accounts into the files of the active node. The caller stores `saved` and then `memory`; each is the object
 * of the request if it has not changed.
 * @throws Error if a file is damaged or stays locked; system errors. The same request can be repeated then.
 */
export async function settleAccounts(request: AccountsRequest): Promise<SettledAccounts> {
  const { deadline, skipped, root = '', memory, saved: oldSaved = { entries: [], unsettled: [] } } = request;
  for (;;) {
    const files = await readAccountFiles(root, deadline);
    const merge = new Merge(oldSaved, parseAccounts(files), memory, request);
    const merged = await applyMerge(files, merge, request);
    if (!merged) continue;

    const isChanged = merged !== files;
    const context = {
      merge,
      agreed: memory.agreed,
      isHomeGone: (user) => isHomeGone(user, { root, skipped }),
    } satisfies SaveContext;
    let saved = nextSaved(oldSaved, isChanged ? merge.results() : merge.own, context);
    // Parsing again delays a start, and only this host's own changes need it: the merge may have renamed a user's group.
    if (isChanged && saved !== oldSaved) saved = nextSaved(oldSaved, byName(parseAccounts(merged).entries), context);
    return {
      saved,
      memory: nextMemory(memory, saved, merge, false),
      conflicts: merge.conflicts,
      stillOpen: merge.stillOpen(oldSaved.lost),
    };
  }
}

/**
 * Gives this host the result of a merge, and returns its files: `files` itself if they stay as they are, and undefined if another program
 * has changed them since they were read. @throws Error if a file stays locked; system errors.
 */
export async function applyMerge(
  files: AccountFiles,
  merge: Merge,
  access: HostAccess,
): Promise<AccountFiles | undefined> {
  const { deadline, keep, log, skipped, root = '' } = access;
  // First, because only the account tells where its home is.
  setHomesAside(merge, { root, skipped }, log);
  const merged = mergedFiles(files, merge);
  if (differingFiles(files, merged).length === 0) return files;
  if (!(await writeAccountFiles(files, merged, { root, deadline, keep }))) return undefined;
  for (const [verb, names] of Object.entries(merge.changes())) {
    for (const name of names) log(`${verb} ${label(name)}, as on the management node`);
  }
  for (const text of sharedRanges(merge)) log(text);
  return merged;
}
