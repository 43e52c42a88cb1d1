import { stampAfter } from '../stamp';
import type { Merge } from './decide';
import { type Entry, isMembership, isSame, isSystemAccount, type SavedAccounts, type SavedEntry } from './entries';
import { withLocks } from './locks';
import type { AgreedAccounts } from './memory';

/** How many deleted entries are remembered. It allows for the deletion of 10,000 users with their groups and memberships. */
const deletedLimit = 50_000;
const formerIdLimit = 100;

export interface SaveContext {
  readonly merge: Merge;
  readonly agreed: AgreedAccounts;
  /** Whether a user that this host has deleted has left no home directory. */
  readonly isHomeGone: (user: Entry) => boolean;
}

/** The management node's accounts after the merge: this host's entries, except for those that are held. `old` itself if they are the same. */
export function nextSaved(old: SavedAccounts, own: ReadonlyMap<string, Entry>, context: SaveContext): SavedAccounts {
  const { merge, agreed, isHomeGone } = context;
  const agreedStamps = Object.values(agreed).flatMap((text) => text.split(' ', 1));
  const stamp = stampAfter([...old.entries.map((one) => one.stamp), ...agreedStamps]);
  const isRenumbered = (name: string) => merge.saved.get(name)?.id !== own.get(name)?.id;
  const present: SavedEntry[] = [];
  const renumbered = new Set<string | undefined>();
  for (const entry of own.values()) {
    const saved = merge.saved.get(entry.name);
    const locks = merge.locksToSave.get(entry.name);
    // A user's line changes with the GID of its group. Groups come first.
    const isUnchanged = isSame(entry, saved) && !hasUnsavedSubIds(entry, saved) && !renumbered.has(entry.group);
    const isKept = merge.held.has(entry.name) || isUnchanged;
    if (!isKept) present.push(changedEntry(entry, saved, stamp));
    else if (saved) present.push(locks ? { ...withLocks(saved, locks), stamp } : saved);
    if (!isKept && entry.name.startsWith('group:') && isRenumbered(entry.name))
      renumbered.add(entry.name.split(':')[1]);
  }
  const absent = old.entries.filter(({ name }) => !own.has(name));
  const stays = (saved: SavedEntry) => !saved.isDeleted && merge.held.has(saved.name);
  const deletion = (saved: SavedEntry): SavedEntry => ({
    ...deletedEntry(saved, stamp),
    ...(isHomeGone(saved) && { homeRemoval: stamp }),
  });
  const deleted = [
    ...absent.filter((saved) => saved.isDeleted),
    ...absent.filter((saved) => !saved.isDeleted && !stays(saved)).map(deletion),
  ];
  const entries = [...present, ...absent.filter(stays), ...deleted.slice(-deletedLimit)];
  const unsettled = [...merge.held].sort();
  const lost = [...merge.lost, ...merge.stillOpen(old.lost)].sort();
  const next = { entries, unsettled, lost };
  return listsOf(next) !== listsOf(old) || entries.some((entry) => entry.stamp === stamp) ? next : old;
}

function listsOf({ unsettled, lost = [] }: SavedAccounts): string {
  return JSON.stringify([unsettled, lost]);
}

/** Release 0.13.0 did not save them. */
function hasUnsavedSubIds({ subIds = '/' }: Entry, saved: SavedEntry | undefined): boolean {
  return subIds !== '/' && saved?.subIds === undefined && !saved?.isSystem;
}

function formerIdsOf(saved: SavedEntry | undefined): SavedEntry['formerIds'] {
  if (saved?.id === undefined || saved.isSystem) return saved?.formerIds;
  return [...(saved.formerIds ?? []).filter((id) => id !== saved.id), saved.id].slice(-formerIdLimit);
}

export function changedEntry(own: Entry, saved: SavedEntry | undefined, stamp: string): SavedEntry {
  const formerIds = saved?.id === own.id ? saved?.formerIds : formerIdsOf(saved);
  if (isSystemAccount(own, saved)) return { name: own.name, id: own.id, isSystem: true, stamp, formerIds };
  const subIds = own.subIds ?? saved?.subIds;
  const deletion = saved?.isDeleted && !isMembership(own.name) ? saved.stamp : saved?.deletion;
  return { ...own, subIds, isSystem: undefined, stamp, formerIds, deletion, homeRemoval: saved?.homeRemoval };
}

export function deletedEntry(saved: SavedEntry, stamp: string): SavedEntry {
  return { name: saved.name, isDeleted: true, stamp, formerIds: formerIdsOf(saved), homeRemoval: saved.homeRemoval };
}
