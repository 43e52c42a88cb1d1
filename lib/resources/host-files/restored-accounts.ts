import { isDamage } from './accounts/damage';
import {
  byName,
  type Entry,
  type HostAccounts,
  isMembership,
  isSame,
  rootPassword,
  type SavedAccounts,
  type SavedEntry,
} from './accounts/entries';
import { type AccountMemory, type AgreedVersion, agreedVersion } from './accounts/memory';
import { changedEntry, deletedEntry } from './accounts/saved';
import { stampAfter, stampAt, timeOf } from './stamp';

// The accounts of restored data whose present index is lost.

/** New hosts keep the root password with which they were installed. */
export function accountsForNewHosts(old: SavedAccounts): SavedAccounts {
  return { ...old, entries: old.entries.filter(({ name }) => name !== rootPassword) };
}

/** Brings the accounts of an old index up to what a host of the pair knows. An old entry stays only if the host knows no later one. */
export function rebuiltAccounts(
  old: SavedAccounts | undefined,
  host: HostAccounts,
  memory: AccountMemory,
): SavedAccounts {
  const saved = byName(old?.entries ?? []);
  const own = byName(host.entries);
  const now = stampAfter(Object.keys(memory.agreed).flatMap((name) => agreedVersion(memory.agreed, name)?.stamp ?? []));
  const lost = lostByDamage(saved, host, memory);

  const sharedEntry = (name: string, agreed: AgreedVersion): SavedEntry => {
    const entry = saved.get(name);
    if (!entry || !isAsLateAs(entry, agreed.stamp)) {
      // The other host may know a still later version, which must win.
      return ownEntry(name, own.get(name), entry, stampAt((timeOf(agreed.stamp) ?? 0) + 1));
    }
    const isEditedSince = entry.stamp === agreed.stamp && !entry.isSystem && !isSame(own.get(name), entry);
    return isEditedSince ? ownEntry(name, own.get(name), entry, now) : entry;
  };
  const entries = [...new Set([...saved.keys(), ...Object.keys(memory.agreed)])].flatMap((name) => {
    const entry = saved.get(name);
    const agreed = agreedVersion(memory.agreed, name);
    const apart = memory.apart?.[name];
    if (agreed && !apart && !lost.has(name)) return sharedEntry(name, agreed);
    // This host does not have the management node's version.
    const known = apart?.stamp ?? agreed?.stamp;
    return entry && (known === undefined || isAsLateAs(entry, known)) ? entry : [];
  });
  return { entries: entries.map(withTime), unsettled: [] };
}

/** Of two different stamps of release 0.13.0, the host's counts as the later one. */
function isAsLateAs({ stamp }: SavedEntry, known: string | undefined): boolean {
  return stamp === known || (timeOf(stamp) ?? -1) > (timeOf(known) ?? -1);
}

function ownEntry(name: string, own: Entry | undefined, old: SavedEntry | undefined, stamp: string): SavedEntry {
  return own ? changedEntry(own, old, stamp) : deletedEntry(old ?? { name, stamp, formerIds: [] }, stamp);
}

/** An entry of release 0.13.0 is older than any change that has a time. */
function withTime(entry: SavedEntry): SavedEntry {
  return timeOf(entry.stamp) === undefined ? { ...entry, stamp: stampAt(0) } : entry;
}

/** The entries that the host lacks, wholly or in part, because its files are damaged. They must not become deletions. */
function lostByDamage(saved: ReadonlyMap<string, SavedEntry>, host: HostAccounts, memory: AccountMemory): Set<string> {
  const own = byName(host.entries);
  const had = Object.keys(memory.agreed).filter(
    (name) => !agreedVersion(memory.agreed, name)?.isDeleted && !saved.get(name)?.isDeleted && !memory.apart?.[name],
  );
  const missing = had.filter((name) => !own.has(name));
  const gone = missing
    .filter((name) => !isMembership(name))
    .map((name) => saved.get(name) ?? { name, id: '', stamp: '' });
  const partial = had.filter((name) => own.get(name)?.isPartial && saved.has(name) && !saved.get(name)?.isPartial);
  return new Set([...partial, ...(isDamage(gone, host) ? missing : [])]);
}
