import { Merge, type MergeRules } from './decide';
import { byName, type SavedEntry } from './entries';
import { readAccountFiles } from './file-access';
import { parseAccounts } from './file-format';
import { usersWithRemovedHome } from './homes';
import type { AccountMemory } from './memory';
import { nextMemory } from './next-memory';
import { applyMerge, type HostAccess } from './settle';
import { type SavedSummary, withoutSecrets } from './summary';

// The merge of a passive host. It cannot read the saved accounts, so it decides by their summary, and fetches only the entries that it needs.

export interface FollowRequest extends Pick<MergeRules, 'isIgnored'>, Pick<HostAccess, 'deadline' | 'root'> {
  readonly summary: SavedSummary;
  readonly memory: AccountMemory;
  /** Returns these entries as the active node has them now. @throws Error. */
  readonly fetch: (names: readonly string[]) => Promise<readonly SavedEntry[]>;
}

export interface FollowedAccounts {
  /** That of the request if it has not changed. */
  readonly memory: AccountMemory;
  /** The accounts that are locked, deleted or damaged only on this host. */
  readonly revoked: readonly string[];
}

/**
 * Prepares the merge, and returns the function that carries it out. A start may be waiting for that, but never for the active node.
 * @throws Error, as that function does, if the accounts of either host change meanwhile; as settleAccounts.
 */
export async function prepareToFollow(
  request: FollowRequest,
): Promise<(access: HostAccess) => Promise<FollowedAccounts>> {
  const { summary, memory, isIgnored, deadline, root = '' } = request;
  const rules = { isContinuing: false, isIgnored };
  const files = await readAccountFiles(root, deadline);
  const host = parseAccounts(files);
  const forecast = new Merge(summary, { ...host, entries: host.entries.map(withoutSecrets) }, memory, rules);
  // Deletions and memberships are fetched too: a member of haclient can put an earlier listing back.
  const wanted = new Set([...forecast.differing(), ...usersWithRemovedHome(forecast).map(({ name }) => name)]);
  const fetched = byName(wanted.size > 0 ? await request.fetch([...wanted]) : []);
  if ([...wanted].some((name) => fetched.get(name)?.stamp !== forecast.saved.get(name)?.stamp))
    throw new Error('the accounts have changed again on the active node');

  const own = byName(host.entries);
  const completed = (entry: SavedEntry): SavedEntry => {
    const isEqual = entry.content !== undefined && entry.content === forecast.own.get(entry.name)?.content;
    const { content, subIds } = own.get(entry.name) ?? {};
    return fetched.get(entry.name) ?? (isEqual ? { ...entry, content, subIds, locks: undefined } : entry);
  };
  const saved = { ...summary, entries: summary.entries.map(completed) };
  const merge = new Merge(saved, host, memory, rules);
  const isOnlyDigest = (name: string) => {
    const { content } = merge.saved.get(name) ?? {};
    return content !== undefined && content === forecast.saved.get(name)?.content;
  };
  const lacking = [...merge.taken].find(isOnlyDigest);
  if (lacking !== undefined) throw new Error(`${lacking} was not fetched from the active node`);

  return async (access) => {
    if (!(await applyMerge(files, merge, access))) throw new Error("this host's accounts have changed meanwhile");
    return { memory: nextMemory(memory, saved, merge, true), revoked: [...merge.lost, ...merge.lockedOnlyHere()] };
  };
}
