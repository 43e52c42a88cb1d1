import { createHash } from 'node:crypto';

/**
 * One thing that is merged on its own. Its name is `user:NAME`, `group:NAME`, `member:GROUP:USER`, `admin:GROUP:USER` (a group's
 * administrator in /etc/gshadow) or `password:root`.
 */
export interface Entry {
  readonly name: string;
  /** The UID or GID. For root's password, a digest of its hash. */
  readonly id?: string | undefined;
  /** The other fields, with the password's hash. In a summary, their digest. */
  readonly content?: string | undefined;
  /** A user's primary group by name, because a system group's GID may differ between hosts. A number if the group is not local. */
  readonly group?: string | undefined;
  /** A user's ranges in /etc/subuid and /etc/subgid, as `START:COUNT,.../START:COUNT,...`. Undefined if they are not known. */
  readonly subIds?: string | undefined;
  /** Only in a summary, whose content does not show them. */
  readonly locks?: string | undefined;
  readonly isSystem?: true | undefined;
  /** It has no line in /etc/shadow or /etc/gshadow. */
  readonly isPartial?: true | undefined;
}

export interface SavedEntry extends Entry {
  /** Is new after each change, also after a return to an earlier state. */
  readonly stamp: string;
  /** The ids that it has had as an ordinary account. */
  readonly formerIds?: readonly string[] | undefined;
  readonly isDeleted?: true | undefined;
  /** The stamp of its last deletion. A new account of that name keeps it, for a host that has missed the deletion. */
  readonly deletion?: string | undefined;
  /** The same for the last deletion that left no home directory on the active node. */
  readonly homeRemoval?: string | undefined;
}

/** The management node's accounts. */
export interface SavedAccounts {
  readonly entries: readonly SavedEntry[];
  /** The entries that the last active node did not have in common with these. Its differences in them are no edits. */
  readonly unsettled: readonly string[];
  /** The accounts whose deletion an active node has held. Each active node reports them, until the administrator decides. */
  readonly lost?: readonly string[] | undefined;
}

export interface HostAccounts {
  readonly entries: readonly Entry[];
  readonly hasGshadow: boolean;
  /** The users and groups that the host lacks, although a shadow file or a line that cannot be read names them. Not in a summary. */
  readonly remnants?: ReadonlySet<string>;
}

export const rootPassword = 'password:root';

export function byName<T extends Entry>(entries: readonly T[]): Map<string, T> {
  const index = new Map<string, T>();
  for (const entry of entries) index.set(entry.name, entry);
  return index;
}

export function isMembership(name: string): boolean {
  return name.startsWith('member:') || name.startsWith('admin:');
}

/** The user or group under whose name an entry is reported and ignored. */
export function accountOf(name: string): string {
  if (name === rootPassword) return 'user:root';
  return isMembership(name) ? `group:${name.split(':')[1]}` : name;
}

/** The group and the user of a membership. */
export function accountsOfMembership(name: string): [group: string, user: string] {
  const [, group, user] = name.split(':');
  return [`group:${group}`, `user:${user}`];
}

/** `user ann` for `user:ann`. */
export function label(name: string): string {
  return name.replace(':', ' ');
}

export function digest(text: string): string {
  return createHash('sha256').update(text).digest('base64url').slice(0, 8);
}

export function unlessDeleted(saved: SavedEntry | undefined): SavedEntry | undefined {
  return saved?.isDeleted ? undefined : saved;
}

/** The hosts' ranges of ids may differ. An account that is ordinary on either host is ordinary on both. */
export function isSystemAccount(own: Entry, saved: SavedEntry | undefined): boolean {
  if (!own.isSystem) return false;
  return saved?.id === own.id ? saved?.isSystem === true : !hasHadId(saved, own);
}

export function hasHadId(saved: SavedEntry | undefined, own: Entry): boolean {
  return saved?.formerIds?.some((id) => id === own.id) ?? false;
}

export function isSame(own: Entry | undefined, saved: (Entry & Partial<SavedEntry>) | undefined): boolean {
  if (!own || !saved || saved.isDeleted) return !own && (!saved || saved.isDeleted === true);
  if (own.id !== saved.id) return false;
  if (own.name === rootPassword) return true;
  if (saved.isSystem) return own.isSystem === true;
  if (own.subIds !== undefined && saved.subIds !== undefined && own.subIds !== saved.subIds) return false;
  return own.content === saved.content && own.group === saved.group && own.isPartial === saved.isPartial;
}
