import { hasSeen } from '../stamp';
import { isDamage } from './damage';
import {
  accountOf,
  accountsOfMembership,
  byName,
  type Entry,
  type HostAccounts,
  hasHadId,
  isMembership,
  isSame,
  isSystemAccount,
  label,
  rootPassword,
  type SavedAccounts,
  type SavedEntry,
  unlessDeleted,
} from './entries';
import { deliberateLocks, isUsableRootPassword, locksBeyond, locksOf, withLocks } from './locks';
import { type AccountMemory, type AgreedVersion, type ApartEntry, agreedVersion } from './memory';

export interface AccountConflict {
  /** `user:NAME` or `group:NAME`. If one id has two names, the management node's. */
  readonly name: string;
  readonly reason: string;
  /**
   * `clash`: the ids or groups do not fit. `own`: only this host has the account, a lock or a membership. `lost`: this host has deleted or lost it. `system`
   * concerns only a system account or root's password.
   */
  readonly kind: 'clash' | 'own' | 'lost' | 'system';
  /** The account files that differ because of it. */
  readonly files: readonly string[];
}

/** As a choice, it stands for all accounts that this host has lost. */
export const lostAccounts = '/etc/passwd';

export interface MergeRules {
  /** This host was the last to settle with the saved accounts, so its differences are edits on the active node. */
  readonly isContinuing: boolean;
  /** The accounts for which the administrator has chosen this host's version, or the management node's. */
  readonly keepOwn?: readonly string[];
  readonly takeSaved?: readonly string[];
  readonly isIgnored: (name: string) => boolean;
}

/**
 * Decides what becomes of each entry. One that is neither taken nor held stays as this host has it, and is saved when this host is active.
 * Access that the active node has revoked is given again only there. Changes nothing.
 */
export class Merge {
  readonly own: ReadonlyMap<string, Entry>;
  readonly saved: ReadonlyMap<string, SavedEntry>;
  /** This host gets the management node's version, or loses the entry if there is none. */
  readonly taken = new Set<string>();
  /** Each side keeps its version. */
  readonly held = new Set<string>();
  /** The held accounts that this host has deleted or lost. */
  readonly lost = new Set<string>();
  /** The locks that the management node's version of a held user gets from this host. */
  readonly locksToSave = new Map<string, readonly string[]>();
  /** The entries that this host may have to write. */
  readonly written: ReadonlySet<string>;
  /** The locks that an entry has on this host, whichever version it gets. */
  private readonly addedLocks = new Map<string, readonly string[]>();
  /** The held accounts whose memberships are held too. */
  private readonly isolated = new Set<string>();
  private readonly reported = new Map<string, AccountConflict>();
  private readonly unsettled: ReadonlySet<string>;
  private readonly keepOwn: ReadonlySet<string>;
  private readonly takeSaved: ReadonlySet<string>;
  private readonly isDamaged: boolean;

  constructor(
    saved: SavedAccounts,
    private readonly host: HostAccounts,
    private readonly memory: AccountMemory,
    private readonly rules: MergeRules,
  ) {
    this.own = byName(host.entries);
    this.saved = byName(saved.entries);
    this.unsettled = new Set(saved.unsettled);
    this.keepOwn = new Set(rules.keepOwn);
    this.takeSaved = new Set(rules.takeSaved);
    this.isDamaged = isDamage(
      saved.entries.filter((entry) => this.isDeletedOnActiveNode(entry)),
      host,
    );
    const names = [...this.saved.keys(), ...[...this.own.keys()].filter((name) => !this.saved.has(name))];
    for (const name of names) if (!isMembership(name)) this.decideAccount(name);
    this.holdWhatDoesNotFit();
    for (const name of this.isolated) this.exchangeLocks(name);
    for (const name of names) if (isMembership(name)) this.decideMembership(name);
    this.written = new Set([...this.taken, ...this.addedLocks.keys()]);
  }

  get conflicts(): AccountConflict[] {
    return [...this.reported.values()];
  }

  /** The entry that this host has after the merge. */
  result(name: string): Entry | undefined {
    const entry = this.taken.has(name) ? unlessDeleted(this.saved.get(name)) : this.own.get(name);
    const locks = this.addedLocks.get(name);
    return entry && locks ? withLocks(entry, locks) : entry;
  }

  /** All entries that this host has after the merge. */
  results(): Map<string, Entry> {
    const results = new Map(this.own);
    for (const name of this.written) {
      const entry = this.result(name);
      if (entry) results.set(name, entry);
      else results.delete(name);
    }
    return results;
  }

  /** The entries that the merge changes on this host. */
  differing(): string[] {
    return [...this.written].filter((name) => !isSame(this.own.get(name), this.result(name)));
  }

  /** The users and groups that the merge adds, changes and deletes on this host. */
  changes(): Record<'added' | 'changed' | 'deleted', string[]> {
    const accounts = [...new Set(this.differing().map(accountOf))];
    return {
      added: accounts.filter((name) => !this.own.has(name) && this.result(name)),
      changed: accounts.filter((name) => this.own.has(name) && this.result(name)),
      deleted: accounts.filter((name) => this.own.has(name) && !this.result(name)),
    };
  }

  /** The users that this host keeps out although the management node does not, apart from conflicts. */
  lockedOnlyHere(): string[] {
    const isLockedHere = (saved: SavedEntry) => {
      if (saved.isDeleted || saved.isSystem || this.held.has(saved.name)) return false;
      const entry = this.result(saved.name);
      return !entry || (entry.content !== saved.content && locksBeyond(locksOf(entry), locksOf(saved)).length > 0);
    };
    const users = [...this.saved.values()].filter(({ name }) => name.startsWith('user:'));
    return users.filter(isLockedHere).map(({ name }) => name);
  }

  /** Those of the accounts that a former active node has lost which are still open here, and undecided. */
  stillOpen(lost: readonly string[] = []): string[] {
    if (this.keepOwn.has(lostAccounts) || this.takeSaved.has(lostAccounts)) return [];
    // If this host has held one itself, it has repaired it.
    return lost.filter(
      (name) => this.result(name) && !this.apart(name) && !this.lost.has(name) && !this.isIgnored(name),
    );
  }

  /** Whether a difference in this entry was made on the active node. In the first run, all were. */
  isEdit(name: string): boolean {
    return this.saved.size === 0 || (this.rules.isContinuing && !this.unsettled.has(name));
  }

  isIgnored(name: string): boolean {
    return (isMembership(name) ? accountsOfMembership(name) : [accountOf(name)]).some(this.rules.isIgnored);
  }

  agreed(name: string): AgreedVersion | undefined {
    return agreedVersion(this.memory.agreed, name);
  }

  /** Whether this host has known the account, but not the event with this stamp. */
  hasMissed(name: string, stamp: string | undefined): boolean {
    if (stamp === undefined || this.isEdit(name)) return false;
    const known = [this.agreed(name)?.stamp, this.apart(name)?.stamp].filter((one) => one !== undefined);
    return known.length > 0 && !known.some((one) => hasSeen(one, stamp));
  }

  /** Whether the name has been deleted and given again since this host's last merge, so that what it has is the former account's. */
  private isReplaced(name: string): boolean {
    const own = this.own.get(name);
    const saved = this.saved.get(name);
    return this.hasMissed(name, saved?.deletion) && !(own && isSystemAccount(own, saved));
  }

  private apart(name: string): ApartEntry | undefined {
    return this.memory.apart?.[name];
  }

  /** Whether this host has had the management node's version in common with it, or a later one. */
  private isAgreed(saved: SavedEntry): boolean {
    return hasSeen(this.agreed(saved.name)?.stamp, saved.stamp);
  }

  /** Whether the management node's entry has gone back behind what this host knows, as with a snapshot. */
  private isOutdated(saved: SavedEntry): boolean {
    return this.isAgreed(saved) && this.agreed(saved.name)?.stamp !== saved.stamp;
  }

  /** Whether the active node has lost this account since its last run. It may have had it with another id. */
  private isDeletedOnActiveNode({ name, isDeleted }: SavedEntry): boolean {
    if (!this.rules.isContinuing || isDeleted || this.own.has(name) || isMembership(name)) return false;
    return (this.isEdit(name) || this.apart(name)?.state === 'had') && !this.isIgnored(name);
  }

  /** A user stands for its memberships too, and for the group of its name. */
  private isChosen(choices: ReadonlySet<string>, name: string): boolean {
    if (choices.size === 0) return false;
    if (name === rootPassword) return choices.has('user:root');
    if (isMembership(name)) return accountsOfMembership(name).some((account) => this.isChosen(choices, account));
    const own = this.own.get(name);
    const saved = this.saved.get(name);
    const isLost = own ? own.isPartial && !saved?.isPartial : this.apart(name)?.state === 'lost';
    const isNamed = (choices.has(name) && name !== 'user:root') || (isLost === true && choices.has(lostAccounts));
    // Of a system account, only the id is saved, so it cannot be taken.
    if (own ? isSystemAccount(own, saved) : saved?.isSystem) return isNamed && choices === this.keepOwn;
    return isNamed || choices.has(name.replace(/^group:/, 'user:'));
  }

  private decideAccount(name: string): void {
    const own = this.own.get(name);
    const saved = this.saved.get(name);
    if (this.isIgnored(name)) this.isolate(name);
    else if (own && name === rootPassword) this.decideRootPassword(own, saved);
    else if (this.isChosen(this.takeSaved, name)) this.taken.add(name);
    else if (this.isChosen(this.keepOwn, name)) return;
    else if (!saved || saved.isDeleted) this.decideUnsaved(name, own, saved);
    else if (this.isReplaced(name) && !saved.isSystem) this.taken.add(name);
    else if (!own) this.decideMissing(saved);
    else if (own.isPartial && !saved.isPartial && !saved.isSystem && own.id === saved.id) this.decideLostLine(saved);
    else if (this.isEdit(name) || isSame(own, saved)) return;
    else if (own.id === saved.id) this.decideContent(own, saved);
    else this.decideId(own, saved);
  }

  /** Each host keeps the password with which it was installed, until that of the active node is changed. */
  private decideRootPassword(own: Entry, saved: SavedEntry | undefined): void {
    const { name } = own;
    const apart = this.apart(name);
    const isUsable = isUsableRootPassword(own);
    const isChangedHere = this.isEdit(name) || (this.rules.isContinuing && apart !== undefined && apart.id !== own.id);
    if (!saved || isSame(own, saved) || (isUsable && (isChangedHere || this.isChosen(this.keepOwn, name)))) return;
    const isNews = !this.rules.isContinuing && !this.isAgreed(saved) && apart?.stamp !== saved.stamp;
    const isDue = this.isChosen(this.takeSaved, name) || (isNews && saved.formerIds !== undefined);
    if (isDue && isUsableRootPassword(saved)) this.taken.add(name);
    else if (!isUsable)
      this.report(name, 'system', "root's password is empty or locked on this host, and that does not move");
    else if (!this.isAgreed(saved) || apart)
      this.report(name, 'system', 'root has another password on this host than on the management node');
  }

  /** The management node has never had the account, or has deleted it. A deletion goes by the name, if this host has seen the account. */
  private decideUnsaved(name: string, own: Entry | undefined, saved: SavedEntry | undefined): void {
    if (this.isEdit(name) || (own && isSystemAccount(own, saved)) || (saved && this.isOutdated(saved))) return;
    // Without `own`, an interrupted merge may have left its line in a shadow file.
    const isMeant =
      saved && own && (hasHadId(saved, own) || this.hasMissed(name, saved.stamp)) && !this.isAgreed(saved);
    if (saved?.formerIds && (!own || isMeant)) this.taken.add(name);
    else if (own && (saved || this.isHostsOwn(name)))
      this.report(name, 'own', `${label(name)} exists only on this host`);
  }

  /** Whether this host has had the account since before its first merge. A later one is an edit. */
  private isHostsOwn(name: string): boolean {
    return this.memory.apart ? this.apart(name) !== undefined : this.agreed(name) === undefined;
  }

  private decideMissing(saved: SavedEntry): void {
    const { name } = saved;
    const agreed = this.agreed(name);
    const isDeletion = this.isDeletedOnActiveNode(saved);
    if (isDeletion && !this.isDamaged) return;
    if (agreed?.isDeleted && this.isOutdated(saved)) return;
    // Release 0.13.0 did not note whether a version was a deletion.
    const hasShared = this.isAgreed(saved) || (this.memory.apart !== undefined && agreed?.isDeleted === false);
    if (isDeletion || this.apart(name)?.state === 'lost') this.reportLost(name);
    else if (saved.isSystem) this.reportId(undefined, saved);
    else if (hasShared || this.apart(name)?.state === 'had') this.reportLost(name);
    else this.taken.add(name);
  }

  /** A line of a shadow file is repaired, unless it was lost on the active node: that may have been meant to keep the user out. */
  private decideLostLine({ name }: SavedEntry): void {
    if (this.rules.isContinuing) this.reportLost(name);
    else this.taken.add(name);
  }

  private decideContent(own: Entry, saved: SavedEntry): void {
    if (this.isOutdated(saved)) return;
    // Release 0.13.0 saved only the id of an account above UID_MAX.
    if (saved.isSystem)
      this.report(own.name, 'own', `${label(own.name)} may differ on this host: only its id was saved`);
    else if (this.isAgreed(saved)) this.addLocks(own, deliberateLocks(saved));
    else this.take(own, saved);
  }

  /** The locks that this host has added meanwhile stay. Without a known common version, a lock may as well be an outdated one. */
  private take(own: Entry, saved: SavedEntry): void {
    const { name } = own;
    const agreed = this.memory.apart && !this.apart(name) ? this.agreed(name) : undefined;
    this.taken.add(name);
    if (agreed) this.addLocks(saved, locksBeyond(locksOf(own), agreed.locks));
    else if (locksBeyond(deliberateLocks(own), locksOf(saved)).length > 0)
      this.report(name, 'own', `${label(name)} is locked only on this host`);
  }

  private addLocks(entry: Entry, locks: readonly string[]): void {
    if (locksBeyond(locks, locksOf(entry)).length > 0) this.addedLocks.set(entry.name, locks);
  }

  /** This host has the account with another id. */
  private decideId(own: Entry, saved: SavedEntry): void {
    if (hasHadId(saved, own) && !this.isAgreed(saved) && !saved.isSystem) this.take(own, saved);
    else if (!this.isOutdated(saved) || saved.isSystem) this.reportId(own, saved);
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

  /** A user that is held still gets each new lock of the active node, on both hosts. */
  private exchangeLocks(name: string): void {
    const own = this.own.get(name);
    const saved = unlessDeleted(this.saved.get(name));
    if (!own || !saved || own.isSystem || own.isPartial || saved.isSystem || this.isIgnored(name)) return;
    const apart = this.apart(name);
    this.addLocks(own, apart?.savedLocks ? locksBeyond(locksOf(saved), apart.savedLocks) : deliberateLocks(saved));
    if (!this.rules.isContinuing || !apart?.locks) return;
    const locks = locksBeyond(locksBeyond(locksOf(own), apart.locks), locksOf(saved));
    if (locks.length > 0) this.locksToSave.set(name, locks);
  }

  private decideMembership(name: string): void {
    const [group, user] = accountsOfMembership(name);
    const isDeletedHere = (account: string) =>
      this.taken.has(account) && this.own.has(account) && !this.result(account);
    if (isDeletedHere(group) || (isDeletedHere(user) && !unlessDeleted(this.saved.get(name)))) this.taken.add(name);
    else if (name.startsWith('admin:') && !this.host.hasGshadow) this.held.add(name);
    else if (this.isolated.has(group) || this.isolated.has(user)) this.decideIsolatedMembership(name, group, user);
    else if (!this.canMove(group, user)) this.held.add(name);
    else if (this.isChosen(this.takeSaved, name)) this.taken.add(name);
    else if (this.isEdit(name) || this.isChosen(this.keepOwn, name)) return;
    else if (this.isOwnMembership(name, group, user)) this.reportMembership(name, group, user);
    else if (!this.keepsMembership(name, group, user)) this.taken.add(name);
  }

  /** Whether only this host has had the membership, since before its first merge. */
  private isOwnMembership(name: string, group: string, user: string): boolean {
    if (!this.own.has(name) || this.saved.has(name) || this.isNewHere(group) || this.isNewHere(user)) return false;
    return this.memory.apart ? this.apart(name) !== undefined : !this.keepsMembership(name, group, user);
  }

  /** Whether the merge gives this host an account that it has not had, so that what names it is a leftover. */
  private isNewHere(account: string): boolean {
    return (!this.own.has(account) && this.result(account) !== undefined) || this.isReplaced(account);
  }

  /** While its user or group is held, only the end of a membership moves. */
  private decideIsolatedMembership(name: string, group: string, user: string): void {
    const saved = this.saved.get(name);
    const apart = this.apart(name);
    const isHere = (account: string) => !this.isolated.has(account) || this.own.has(account);
    const canEnd = isHere(group) && isHere(user) && !this.isIgnored(name);
    const hasEndedHere =
      !this.own.has(name) && (this.isEdit(name) || (this.rules.isContinuing && apart?.state === 'had'));
    if (canEnd && saved?.isDeleted && this.hasMissed(name, saved.stamp)) this.taken.add(name);
    else if (!canEnd || !hasEndedHere) this.held.add(name);
  }

  private canMove(group: string, user: string): boolean {
    const accounts = [group, user];
    if (accounts.some((name) => this.held.has(name) && !this.own.has(name))) return false;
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
    // A system group stays if the active node deletes it, but its members do not.
    for (const account of saved?.isDeleted ? [user] : [group, user]) {
      const isHere = this.own.has(account);
      const isSaved = unlessDeleted(this.saved.get(account)) !== undefined;
      if (!this.taken.has(account) && isHere !== isSaved && isHere === isMember) return true;
    }
    if (this.isNewHere(group) || this.isNewHere(user)) return false;
    if (!saved) return this.agreed(group) !== undefined;
    return saved.isDeleted ? this.isOutdated(saved) : this.isAgreed(saved);
  }

  private isolate(name: string): void {
    this.taken.delete(name);
    this.addedLocks.delete(name);
    this.held.add(name);
    this.isolated.add(name);
  }

  private reportId(own: Entry | undefined, saved: SavedEntry): void {
    const { name } = saved;
    const kind = saved.isSystem && (!own || isSystemAccount(own, saved)) ? 'system' : 'clash';
    const here = own ? `has ${idText(own)}` : 'is missing';
    this.report(name, kind, `${label(name)} ${here} on this host, but has ${idText(saved)} on the management node`);
  }

  /** It goes under the user's name, because a choice for a user covers its memberships. */
  private reportMembership(name: string, group: string, user: string): void {
    const reason = `${label(user)} is in ${label(group)} only on this host`;
    this.reported.set(name, { name: user, reason, kind: 'own', files: ['/etc/group', '/etc/gshadow'] });
    this.held.add(name);
  }

  private reportLost(name: string): void {
    this.lost.add(name);
    this.report(name, 'lost', `${label(name)} is deleted or damaged on this host, but the management node has it`);
  }

  /** Holds an entry as a conflict, which replaces an earlier one of its name. */
  private report(entry: string, kind: AccountConflict['kind'], reason: string): void {
    this.reported.set(entry, {
      name: accountOf(entry),
      reason,
      kind,
      files: filesOf(entry, kind, this.own.has(entry)),
    });
    if (kind === 'system') this.held.add(entry);
    else this.isolate(entry);
  }
}

function filesOf(name: string, kind: AccountConflict['kind'], exists: boolean): string[] {
  if (name === rootPassword) return ['/etc/shadow'];
  const files = name.startsWith('user:') ? ['/etc/passwd', '/etc/shadow'] : ['/etc/group', '/etc/gshadow'];
  // The shadow files have no ids.
  return exists && (kind === 'clash' || kind === 'system') ? files.slice(0, 1) : files;
}

function idText({ name, id }: Entry): string {
  return `${name.startsWith('group:') ? 'GID' : 'UID'} ${id}`;
}
