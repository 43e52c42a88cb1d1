import { Deadline } from '../../../ocf/deadline';
import { type AccountConflict, Merge, type MergeRules } from './decide';
import { digest, type Entry, type HostAccounts, type SavedAccounts } from './entries';
import { readAccountFiles } from './file-access';
import { parseAccounts } from './file-format';
import { locksOf } from './locks';
import type { AccountMemory } from './memory';

// The accounts without their secrets, as the hosts' listings have them. They are enough to tell what a merge would do.

/** How long a summary waits for a tool that is changing the accounts. */
const summaryWaitMs = 2000;

export type SavedSummary = SavedAccounts;

export interface HostSummary extends HostAccounts, AccountMemory {}

export interface AccountsForecast {
  /** As `user:NAME` and `group:NAME`. A group also changes with its members. */
  readonly added: readonly string[];
  readonly changed: readonly string[];
  readonly deleted: readonly string[];
  readonly conflicts: readonly AccountConflict[];
  /** The users that are locked on that host, but not on the management node. */
  readonly locked: readonly string[];
  /** The plain names of all local users and groups that the host has afterwards. */
  readonly users: ReadonlySet<string>;
  readonly groups: ReadonlySet<string>;
}

export function withoutSecrets<T extends Entry>(entry: T): T {
  const { content, subIds = '/' } = entry;
  if (content === undefined) return entry;
  return {
    ...entry,
    content: digest(subIds === '/' ? content : `${content}:${subIds}`),
    subIds: undefined,
    locks: locksOf(entry).join(' ') || undefined,
  };
}

export function summarizeSaved(saved: SavedAccounts): SavedSummary {
  return { entries: saved.entries.map(withoutSecrets), unsettled: [] };
}

/** @throws Error if a file is damaged or stays locked; system errors. */
export async function summarizeHost(memory: AccountMemory, root = ''): Promise<HostSummary> {
  const { entries, hasGshadow } = parseAccounts(await readAccountFiles(root, Deadline.in(summaryWaitMs)));
  return { entries: entries.map(withoutSecrets), hasGshadow, ...memory };
}

/** For a comparison with a summary of release 0.13.0, which shows no locks. */
export function withoutLocks(host: HostSummary): HostSummary {
  return { ...host, entries: host.entries.map((entry) => ({ ...entry, locks: undefined })) };
}

/** What a merge would do to the accounts of that passive host. */
export function forecastAccounts(
  saved: SavedSummary,
  host: HostSummary,
  isIgnored: MergeRules['isIgnored'],
): AccountsForecast {
  const merge = new Merge(saved, host, host, { isContinuing: false, isIgnored });
  const names = [...merge.own.keys(), ...merge.taken].filter((name) => merge.result(name));
  const namesOf = (kind: string) =>
    new Set(names.filter((name) => name.startsWith(kind)).map((name) => name.slice(kind.length)));
  return {
    ...merge.changes(),
    conflicts: merge.conflicts,
    locked: merge.lockedOnlyHere(),
    users: namesOf('user:'),
    groups: namesOf('group:'),
  };
}
