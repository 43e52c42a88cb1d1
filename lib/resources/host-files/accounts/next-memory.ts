import { hasSeen } from '../stamp';
import type { Merge } from './decide';
import { byName, isSame, rootPassword, type SavedAccounts, type SavedEntry, unlessDeleted } from './entries';
import { locksOf } from './locks';
import { type AccountMemory, type AgreedAccounts, type ApartEntry, agreedVersion, versionText } from './memory';

/**
 * What this host remembers once it has the result of the merge, and the management node has `saved`. A passive host has in common only what
 * is equal or taken. Returns `old` itself if nothing has changed.
 */
export function nextMemory(old: AccountMemory, saved: SavedAccounts, merge: Merge, isPassive: boolean): AccountMemory {
  const agreed = nextAgreed(old.agreed, saved, merge, isPassive);
  const apart = nextApart(old, saved, merge);
  return agreed === old.agreed && JSON.stringify(apart) === JSON.stringify(old.apart) ? old : { agreed, apart };
}

function nextAgreed(old: AgreedAccounts, saved: SavedAccounts, merge: Merge, isPassive: boolean): AgreedAccounts {
  const isInCommon = (entry: SavedEntry): boolean => {
    const own = merge.result(entry.name);
    // The members of a system group move whatever its GID is.
    if (own?.isSystem && unlessDeleted(entry)?.isSystem) return true;
    return !merge.held.has(entry.name) && (!isPassive || merge.taken.has(entry.name) || isSame(own, entry));
  };
  const textOf = (entry: SavedEntry): string | undefined => {
    const stamp = agreedVersion(old, entry.name)?.stamp;
    if (stamp === entry.stamp) return versionText(entry);
    // The management node's accounts have gone back, and this host must still know the later version when it takes over.
    if (isPassive && hasSeen(stamp, entry.stamp)) return old[entry.name];
    return isInCommon(entry) ? versionText(entry) : old[entry.name];
  };
  const changes = saved.entries.map((entry) => [entry.name, textOf(entry)] as const);
  if (changes.every(([name, text]) => text === old[name])) return old;
  const agreed: Record<string, string> = isPassive ? { ...old } : {};
  for (const [name, text] of changes) if (text !== undefined) agreed[name] = text;
  return agreed;
}

function nextApart(old: AccountMemory, saved: SavedAccounts, merge: Merge): Record<string, ApartEntry> {
  const held = byName(saved.entries.filter(({ name }) => merge.held.has(name)));
  const apart: Record<string, ApartEntry> = {};
  for (const name of merge.held) {
    const own = merge.result(name);
    const former = old.apart?.[name];
    if (merge.isIgnored(name)) {
      if (former) apart[name] = former;
    } else if (own && !own.isSystem) {
      const id = name === rootPassword ? own.id : undefined;
      apart[name] = {
        stamp: held.get(name)?.stamp,
        state: 'had',
        id,
        locks: locksOf(own),
        savedLocks: locksOf(held.get(name)),
      };
    } else {
      apart[name] = { stamp: held.get(name)?.stamp, state: merge.lost.has(name) ? 'lost' : undefined };
    }
  }
  return apart;
}
