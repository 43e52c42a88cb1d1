import {
  type AgreedAccounts,
  accountOf,
  byName,
  type Entry,
  type HostAccounts,
  hasHadId,
  isMembership,
  isSame,
  isSystemAccount,
  rootPassword,
  type SavedAccounts,
  type SavedEntry,
  unlessDeleted,
} from './entries';

export interface AccountConflict {
  /** `user:NAME` or `group:NAME`. If one id has two names, the management node's. */
  readonly name: string;
  readonly reason: string;
  /** `system` concerns only a system account or root's password. */
  readonly kind: 'clash' | 'system';
  /** The account files that differ because of it. */
  readonly files: readonly string[];
}

export interface MergeRules {
  /** This host was the last to settle with the saved accounts, so its differences are edits on the active node. */
  readonly isContinuing: boolean;
  /** The conflicts in which the administrator has chosen this host's version. */
  readonly keepOwn: readonly string[];
  readonly isIgnored: (name: string) => boolean;
}

/** Decides what becomes of each entry. One that is neither taken nor held stays as this host has it, and is saved. Changes nothing. */
export class Merge {
  readonly own: ReadonlyMap<string, Entry>;
  readonly saved: ReadonlyMap<string, SavedEntry>;
  /** This host gets the management node's version, or loses the entry if there is none. */
  readonly taken = new Set<string>();
  /** Each side keeps its version. */
  readonly held = new Set<string>();
  readonly conflicts: AccountConflict[] = [];
  /** The held accounts whose memberships are held too. */
  private readonly isolated = new Set<string>();
  private readonly unsettled: ReadonlySet<string>;

  constructor(
    saved: SavedAccounts,
    private readonly host: HostAccounts,
    private readonly agreed: AgreedAccounts,
    private readonly rules: MergeRules,
  ) {
    this.own = byName(host.entries);
    this.saved = byName(saved.entries);
    this.unsettled = new Set(saved.unsettled);
    const names = [...this.saved.keys(), ...[...this.own.keys()].filter((name) => !this.saved.has(name))];
    for (const name of names) if (!isMembership(name)) this.decideAccount(name);
    this.holdWhatDoesNotFit();
    for (const name of names) if (isMembership(name)) this.decideMembership(name);
  }

  /** The entry that this host has after the merge. */
  result(name: string): Entry | undefined {
    return this.taken.has(name) ? unlessDeleted(this.saved.get(name)) : this.own.get(name);
  }

  /** All entries that this host has after the merge. */
  results(): Map<string, Entry> {
    const results = new Map(this.own);
    for (const name of this.taken) {
      const entry = this.result(name);
      if (entry) results.set(name, entry);
      else results.delete(name);
    }
    return results;
  }

  /** The users and groups that the merge adds, changes and deletes on this host. */
  changes(): Record<'added' | 'changed' | 'deleted', string[]> {
    const differing = [...this.taken].filter((name) => !isSame(this.own.get(name), this.saved.get(name)));
    const accounts = [...new Set(differing.map(accountOf))];
    return {
      added: accounts.filter((name) => !this.own.has(name) && this.result(name)),
      changed: accounts.filter((name) => this.own.has(name) && this.result(name)),
      deleted: accounts.filter((name) => this.own.has(name) && !this.result(name)),
    };
  }

  /** Whether a difference in this entry was made on the active node. */
  isEdit(name: string): boolean {
    return this.rules.isContinuing && !this.unsettled.has(name);
  }

  /** Whether the management node's entry is as it was when this host last had it too. */
  private isAgreed(saved: SavedEntry): boolean {
    return this.agreed[saved.name] === saved.stamp;
  }

  private decideAccount(name: string): void {
    const own = this.own.get(name);
    const saved = this.saved.get(name);
    if (this.rules.isIgnored(accountOf(name))) this.isolate(name);
    else if (!saved || this.isEdit(name)) return;
    else if (saved.isDeleted) this.decideDeleted(own, saved);
    else if (isSame(own, saved) || this.rules.keepOwn.includes(accountOf(name))) return;
    else if (own?.id === saved.id) this.decideContent(own, saved);
    else this.decideId(own, saved);
  }

  private decideDeleted(own: Entry | undefined, saved: SavedEntry): void {
    const wasOrdinary = saved.formerIds !== undefined;
    if (!wasOrdinary || this.rules.keepOwn.includes(saved.name)) return;
    // An interrupted merge may have left its line in a shadow file.
    if (!own) this.taken.add(saved.name);
    if (!own || this.isAgreed(saved) || isSystemAccount(own, saved)) return;
    // With an id that the management node never had, it is another account, unless this host has renumbered it.
    if (hasHadId(saved, own) || saved.name in this.agreed) this.taken.add(saved.name);
  }

  private decideContent(own: Entry | undefined, saved: SavedEntry): void {
    const hasLostLine = own?.isPartial && !saved.isPartial;
    if (!saved.isSystem && (hasLostLine || !this.isAgreed(saved))) this.taken.add(saved.name);
  }

  /** This host lacks the account, or has it with another id. */
  private decideId(own: Entry | undefined, saved: SavedEntry): void {
    const { name } = saved;
    const isOutdated = !own || (hasHadId(saved, own) && !this.isAgreed(saved));
    if (isOutdated && !saved.isSystem) {
      this.taken.add(name);
    } else if (name === rootPassword) {
      // After a restore, the saved accounts do not know the passwords that were set since the backup.
      const reason = 'root has another password on this host than on the management node';
      if (!this.isAgreed(saved)) this.report(name, 'system', reason);
    } else {
      const kind = saved.isSystem && (!own || isSystemAccount(own, saved)) ? 'system' : 'clash';
      const here = own ? `has ${idText(own)}` : 'is missing';
      this.report(name, kind, `${label(name)} ${here} on this host, but has ${idText(saved)} on the management node`);
    }
  }

  /** Each account that is held may be in the way of another, so this repeats until nothing changes. */
  private holdWhatDoesNotFit(): void {
    let before: number;
    do {
      before = this.isolated.size;
      this.holdSharedIds();
      this.holdForPrimaryGroups();
    } while (this.isolated.size > before);
  }

  /** Two names for one id are accepted only if one side has both. */
  private holdSharedIds(): void {
    const incoming = new Map<string, SavedEntry>();
    for (const name of [...this.taken, ...this.held]) {
      const saved = unlessDeleted(this.saved.get(name));
      if (saved && saved.id !== this.own.get(name)?.id) incoming.set(idText(saved), saved);
    }
    if (incoming.size === 0) return;
    for (const own of this.own.values()) {
      if (own.id === undefined || this.taken.has(own.name) || this.saved.get(own.name)?.id === own.id) continue;
      const saved = incoming.get(idText(own));
      if (!saved || (saved.isSystem && own.isSystem) || this.rules.isIgnored(saved.name)) continue;
      const reason = `${idText(own)} is ${label(own.name)} on this host, but ${label(saved.name)} on the management node`;
      if (!this.isolated.has(saved.name)) this.report(saved.name, 'clash', reason);
      this.isolate(own.name);
    }
  }

  private holdForPrimaryGroups(): void {
    const takenIds = new Set([...this.taken].flatMap((name) => this.result(name) ?? []).map(idText));
    for (const name of this.taken) {
      const group = this.result(name)?.group;
      if (group === undefined || group === this.own.get(name)?.group || /^\d+$/.test(group)) continue;
      const isClashing = this.isolated.has(`group:${group}`) && !this.rules.isIgnored(`group:${group}`);
      if (this.result(`group:${group}`) && !isClashing) continue;
      this.report(name, 'clash', `${label(name)} needs the group ${group}, which is missing or differs on this host`);
    }
    const deleted = [...this.taken].flatMap((name) => (this.result(name) ? [] : (this.own.get(name) ?? [])));
    const lost = deleted.filter((own) => own.name.startsWith('group:') && !takenIds.has(idText(own)));
    const lostGroups = new Set(lost.map(({ name }) => name.slice('group:'.length)));
    for (const { name, group } of this.own.values()) {
      if (group === undefined || this.taken.has(name) || !lostGroups.delete(group)) continue;
      const reason = `group ${group} is deleted on the management node, but is the primary group of ${label(name)} on this host`;
      this.report(`group:${group}`, 'clash', reason);
      if (this.saved.get(name)?.group !== group) this.isolate(name);
    }
  }

  private decideMembership(name: string): void {
    const [role, groupName, userName] = name.split(':');
    const group = `group:${groupName}`;
    const user = `user:${userName}`;
    const isDeletedHere = (account: string) =>
      this.taken.has(account) && this.own.has(account) && !this.result(account);
    if (isDeletedHere(group) || (isDeletedHere(user) && !unlessDeleted(this.saved.get(name)))) this.taken.add(name);
    else if ((role === 'admin' && !this.host.hasGshadow) || !this.canMove(group, user)) this.held.add(name);
    else if (!this.isEdit(name) && !this.keepsMembership(name, group, user)) this.taken.add(name);
  }

  private canMove(group: string, user: string): boolean {
    const accounts = [group, user];
    if (accounts.some((name) => this.isolated.has(name) || (this.held.has(name) && !this.own.has(name)))) return false;
    return !accounts.every((name) => {
      const own = this.own.get(name);
      return own && isSystemAccount(own, this.saved.get(name));
    });
  }

  private keepsMembership(name: string, group: string, user: string): boolean {
    const saved = this.saved.get(name);
    const isMember = this.own.has(name);
    // Taking it changes nothing but an /etc/gshadow that an interrupted merge has left different from /etc/group.
    if (isSame(this.own.get(name), saved)) return false;
    for (const account of [group, user]) {
      const isHere = this.own.has(account);
      const isSaved = unlessDeleted(this.saved.get(account)) !== undefined;
      if (!this.taken.has(account) && isHere !== isSaved && isHere === isMember) return true;
    }
    const isAdded = (account: string) => !this.own.has(account) && this.result(account) !== undefined;
    if (isAdded(group) || isAdded(user)) return false;
    return saved ? this.isAgreed(saved) : group in this.agreed;
  }

  private isolate(name: string): void {
    this.taken.delete(name);
    this.held.add(name);
    this.isolated.add(name);
  }

  /** Holds an entry as a conflict, which replaces an earlier one of its name. */
  private report(entry: string, kind: AccountConflict['kind'], reason: string): void {
    const name = accountOf(entry);
    const earlier = this.held.has(entry) ? this.conflicts.findIndex((conflict) => conflict.name === name) : -1;
    if (earlier >= 0) this.conflicts.splice(earlier, 1);
    this.conflicts.push({ name, reason, kind, files: filesOf(entry, this.own.has(entry)) });
    if (kind === 'clash') this.isolate(entry);
    else this.held.add(entry);
  }
}

function filesOf(name: string, exists: boolean): string[] {
  if (name === rootPassword) return ['/etc/shadow'];
  const files = name.startsWith('user:') ? ['/etc/passwd', '/etc/shadow'] : ['/etc/group', '/etc/gshadow'];
  // The shadow files have no ids.
  return exists ? files.slice(0, 1) : files;
}

function idText({ name, id }: Entry): string {
  return `${name.startsWith('group:') ? 'GID' : 'UID'} ${id}`;
}

function label(name: string): string {
  return name.replace(':', ' ');
}
