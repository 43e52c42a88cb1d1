import type { Fingerprint } from '../../host/files/fingerprint';
import { isBelow } from '../../host/files/paths';
import { type AccountsForecast, forecastAccounts, withoutLocks } from '../../resources/host-files/accounts/summary';
import { isBesideCredentials } from '../../resources/host-files/credentials';
import { isAccountFile, isInXcat } from '../../resources/host-files/own-files';
import type { OwnListing } from '../../resources/host-files/passive';
import type { SavedListing, Unsettled } from '../../resources/host-files/report';
import { absent, decide } from '../../resources/host-files/rule';
import type { UsedPath } from '../../resources/host-files/scan';
import { accountProblem, matters } from '../../resources/host-files/unsettled';
import { type HostListing, sharedStorageMarker } from './listing';

/** `settles`: the next start removes the difference. `unlisted`: the passive node has yet to list the file. */
export type Outlook = 'settles' | 'stays' | 'unlisted';

export type Conflict = Pick<Unsettled, 'name' | 'reason' | 'uses' | 'kind'>;

/** What a start on the passive node would do with the files and accounts that move. It asks the rules that the start uses. */
export class Forecast {
  readonly accounts: AccountsForecast | undefined;
  /** What the start would leave unsettled. A conflict between accounts that no synclist distributes has no uses. */
  readonly conflicts: Conflict[] = [];
  /** The management node's files that the passive node has yet to list. */
  readonly unlisted: Conflict[] = [];
  private readonly linked: readonly UsedPath[];
  private readonly outlooks = new Map<string, Outlook>();

  /** Undefined unless both hosts have a release that moves files, and one of them has saved its files as the active node. */
  static of(hosts: readonly HostListing[], isExempt: (name: string) => boolean): Forecast | undefined {
    const active = hosts.find(({ savedFiles }) => savedFiles);
    const passive = hosts.find(({ movesFiles, isActive }) => movesFiles && !isActive);
    return active?.savedFiles && passive ? new Forecast(active, active.savedFiles, passive, isExempt) : undefined;
  }

  private constructor(
    readonly active: HostListing,
    private readonly saved: SavedListing,
    readonly passive: HostListing,
    isExempt: (name: string) => boolean,
  ) {
    const own = passive.ownFiles;
    this.linked = saved.used.filter(({ real }) => real);
    const ownAccounts = own?.accounts && (saved.accountVersions ? own.accounts : withoutLocks(own.accounts));
    this.accounts = saved.accounts && ownAccounts && forecastAccounts(saved.accounts, ownAccounts, isExempt);
    for (const conflict of this.accounts?.conflicts ?? []) {
      const { name, reason, uses, kind, isHostsOwn } = accountProblem(conflict, saved.distributed);
      if (!isHostsOwn) this.conflicts.push({ name, reason: reason.replace('this host', passive.node), uses, kind });
    }
    for (const { name, reason, kind } of saved.accountConflicts ?? [])
      this.conflicts.push({ name, reason: reason.replace('this host', active.node), uses: [], kind });
    if (own?.accountsError) {
      const reason = `cannot be merged on ${passive.node}: ${own.accountsError}`;
      this.conflicts.push({ name: '/etc/passwd', reason, uses: saved.distributed.length > 0 ? ['source'] : [] });
    }
    this.judgeFiles(own, (path) => !isExempt(path) && !isBesideCredentials(path));
  }

  private judgeFiles(own: OwnListing | undefined, isMeant: (path: string) => boolean): void {
    const { files, used } = this.saved;
    for (const path of Object.keys(files).filter(isMeant)) this.outlooks.set(path, this.judge(path, own));
    // The comparison has only one name for all of a user's credentials. It finds the other strays itself.
    const homes = used.flatMap(({ path, use }) => (use === 'credentials' ? path : []));
    for (const name of Object.keys(own?.files ?? {}).filter(isMeant))
      if (!(name in files) && isBelow(name, homes))
        this.conflicts.push({ name, reason: `is missing on ${this.active.node}`, uses: ['credentials'] });
  }

  /** What becomes of a difference that the comparison has found, given what the active and the passive node have under that name. */
  outlook(name: string, ofActive: Fingerprint | undefined, ofPassive: Fingerprint | undefined): Outlook {
    if ([ofActive?.[0], ofPassive?.[0]].includes(sharedStorageMarker)) return 'stays';
    const own = this.passive.ownFiles;
    const path = ofActive?.[2] ?? ofPassive?.[2] ?? this.realPathOf(name);
    const outlook = this.outlooks.get(path);
    if (outlook) return outlook === 'unlisted' && !ofPassive ? 'settles' : outlook;
    // These are among the conflicts, if they have any.
    const isMerged = isAccountFile(path) && this.saved.accounts !== undefined;
    if (isMerged || /^~[^/]+\/\.xcat$/.test(name)) return own ? 'settles' : 'unlisted';
    return ofPassive && ofActive && isInXcat(path) ? this.outlookOfUnsaved(path) : 'stays';
  }

  /** The passive node's edit of a file that xCAT's packages have installed on both hosts moves from then on. */
  private outlookOfUnsaved(path: string): Outlook {
    const file = this.passive.ownFiles?.files[path];
    if (file) return file.stays || file.release === undefined ? 'stays' : 'settles';
    return this.passive.scope.filesId === this.active.scope.filesId ? 'stays' : 'unlisted';
  }

  private realPathOf(name: string): string {
    const { path, real } = this.linked.find((one) => isBelow(name, [one.path])) ?? {};
    return path && real ? real + name.slice(path.length) : name;
  }

  private judge(path: string, own: OwnListing | undefined): Outlook {
    const saved = this.saved.files[path];
    const file = own?.files[path];
    if (!saved || this.saved.unsettled.includes(path)) return 'stays';
    const note = (list: Conflict[], reason: string): void => {
      if (matters(path, saved.uses, saved)) list.push({ name: path, reason, uses: saved.uses });
    };
    if (!file) {
      note(this.unlisted, '');
      return saved.stays ? 'stays' : 'unlisted';
    }
    const decision = decide(saved, file);
    if (decision === 'other-release' || (own?.unreachable.includes(path) && decision !== 'same')) return 'stays';
    const lacking = decision === 'install' ? this.lackingOwner(saved.owners) : undefined;
    if (lacking) note(this.conflicts, `belongs to the ${lacking}, which ${this.passive.node} lacks`);
    else if (decision === 'conflict' || decision === 'outdated')
      note(
        this.conflicts,
        saved.version === absent ? `is missing on ${this.active.node}` : `differs on ${this.passive.node}`,
      );
    else if (!saved.stays && !file.stays) return 'settles';
    return 'stays';
  }

  private lackingOwner([user, group]: readonly string[] = []): string | undefined {
    const { users, groups } = this.accounts ?? {};
    const lacks = (names: ReadonlySet<string> | undefined, name = '0') =>
      names && !/^\d+$/.test(name) && !names.has(name);
    if (lacks(users, user)) return `user ${user}`;
    return lacks(groups, group) ? `group ${group}` : undefined;
  }
}
