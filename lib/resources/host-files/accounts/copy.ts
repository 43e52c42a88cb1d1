import { Deadline } from '../../../ocf/deadline';
import { Merge } from './decide';
import { accountsOfMembership, type Entry, isMembership } from './entries';
import { readAccountFiles } from './file-access';
import { parseAccounts } from './file-format';
import { applyMerge, type HostAccess } from './settle';

// How `xcatha-setup sync` gives another host this host's version of some accounts, or its lack of them.

const readMs = 10_000;

/** The entries of these accounts: with its memberships, and for a user the group of its name. @throws as parseAccounts. */
export async function entriesOf(accounts: readonly string[], root = ''): Promise<Entry[]> {
  const names = new Set(accounts.flatMap((name) => [name, name.replace(/^user:/, 'group:')]));
  const isMeant = ({ name }: Entry) =>
    (isMembership(name) ? accountsOfMembership(name) : [name]).some((account) => names.has(account));
  return parseAccounts(await readAccountFiles(root, Deadline.in(readMs))).entries.filter(isMeant);
}

/** Replaces this host's version of the accounts with `entries`. @throws Error, and changes nothing, if they do not fit; as applyMerge. */
export async function takeEntries(
  accounts: readonly string[],
  entries: readonly Entry[],
  access: HostAccess,
): Promise<void> {
  const saved = { entries: entries.map((entry) => ({ ...entry, stamp: '' })), unsettled: [] };
  for (;;) {
    const files = await readAccountFiles(access.root ?? '', access.deadline);
    const rules = { isContinuing: true, takeSaved: accounts, isIgnored: () => false };
    const merge = new Merge(saved, parseAccounts(files), { agreed: {} }, rules);
    const [conflict] = merge.conflicts;
    if (conflict) throw new Error(conflict.reason.replace('the management node', 'the host that runs sync'));
    if (await applyMerge(files, merge, access)) return;
  }
}
