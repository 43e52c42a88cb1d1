import { digest, type SavedAccounts } from './entries';

// By the version of the saved accounts that a passive host has merged, any node can tell whether that host lags.

/** The time in which a passive host merges a change. */
const mergeSeconds = 60;

export interface AccountVersions {
  readonly current: string;
  /** The versions that were current not long ago, and until when, in seconds since 1970. After a takeover, any may have been. */
  readonly replaced: readonly { readonly version?: string; readonly until: number }[];
}

/** `former` is undefined in a node's first save since it has become active. */
export function nextVersions(former: AccountVersions | undefined, { entries }: SavedAccounts): AccountVersions {
  const stamps = entries.map(({ name, stamp }) => name + stamp);
  const current = digest(stamps.sort().join());
  if (current === former?.current) return former;
  const now = Math.floor(Date.now() / 1000);
  const recent = former?.replaced.filter(({ until }) => now - until < mergeSeconds) ?? [];
  return { current, replaced: [...recent, { ...(former && { version: former.current }), until: now }] };
}

/** `due`: the host still has time to merge. `now` is in seconds since 1970. */
export function lagOf(merged: string | undefined, saved: AccountVersions, now: number): 'none' | 'due' | 'overdue' {
  if (merged === saved.current) return 'none';
  const isRecent = saved.replaced.some(
    ({ version = merged, until }) => version === merged && Math.abs(now - until) < mergeSeconds,
  );
  return isRecent ? 'due' : 'overdue';
}
