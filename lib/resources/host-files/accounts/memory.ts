import type { SavedEntry } from './entries';
import { locksOf } from './locks';

// What a host remembers of its last merge, on its own disk. That tells its edits from what it has yet to get, and from what is its own.

/**
 * By the name of an entry, the version that this host last had in common with the management node: its stamp, followed by its locks or by
 * `deleted`. Release 0.13.0 stored only the stamp.
 */
export type AgreedAccounts = Readonly<Record<string, string>>;

/** An entry that the last merge has held. */
export interface ApartEntry {
  /** Those of the management node's entry then. */
  readonly stamp?: string | undefined;
  readonly savedLocks?: readonly string[] | undefined;
  /** `had`: the host had it, and not as a system account. `lost`: the host has deleted or lost it since. */
  readonly state?: 'had' | 'lost' | undefined;
  /** Those of the host's version. */
  readonly id?: string | undefined;
  readonly locks?: readonly string[] | undefined;
}

export interface AccountMemory {
  readonly agreed: AgreedAccounts;
  /** By name. Undefined before the host's first merge, and in what release 0.13.0 stored. */
  readonly apart?: Readonly<Record<string, ApartEntry>> | undefined;
}

export interface AgreedVersion {
  readonly stamp: string;
  readonly locks: readonly string[];
  readonly isDeleted: boolean;
}

export function agreedVersion(agreed: AgreedAccounts | undefined, name: string): AgreedVersion | undefined {
  const text = agreed?.[name];
  if (text === undefined) return undefined;
  const [stamp = '', ...words] = text.split(' ');
  const isDeleted = words[0] === 'deleted';
  return { stamp, locks: isDeleted ? [] : words, isDeleted };
}

export function versionText(entry: SavedEntry): string {
  return [entry.stamp, ...(entry.isDeleted ? ['deleted'] : locksOf(entry))].join(' ');
}
