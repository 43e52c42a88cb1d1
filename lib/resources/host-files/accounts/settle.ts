import { randomBytes } from 'node:crypto';
import { Deadline } from '../../../ocf/deadline';
import { type AccountConflict, Merge, type MergeRules } from './decide';
import {
  type AgreedAccounts,
  accountOf,
  byName,
  type Entry,
  type HostAccounts,
  isMembership,
  isSame,
  isSystemAccount,
  type SavedAccounts,
  type SavedEntry,
  unlessDeleted,
} from './entries';
import { differingFiles, readAccountFiles, writeAccountFiles } from './file-access';
import { digest, mergedFiles, type ParsedAccounts, parseAccounts } from './file-format';

export type { AccountConflict, AgreedAccounts, SavedAccounts };

/** How many deleted entries are remembered. It allows for the deletion of 10,000 users with their groups and memberships. */
const deletedLimit = 50_000;
const formerIdLimit = 100;
/** How long a summary waits for a tool that is changing the accounts. */
const summaryWaitMs = 2000;

export interface AccountsRequest extends MergeRules {
  /** Undefined in the first run. */
  readonly saved: SavedAccounts | undefined;
  /** Undefined on a new host. */
  readonly agreed: AgreedAccounts | undefined;
  /** Called with each file before it is replaced. */
  readonly keep: (path: string) => Promise<void>;
  readonly log: (line: string) => void;
  readonly deadline: Deadline;
  /** A prefix for /etc. */
  readonly root?: string;
}

export interface SettledAccounts {
  readonly saved: SavedAccounts;
  readonly agreed: AgreedAccounts;
  readonly conflicts: readonly AccountConflict[];
}

/**
 * Merges the management node's accounts into this host's files. The caller stores `saved` and then `agreed`; each is the object of the
 * request if it has not changed.
 * @throws Error if a file is damaged or stays locked; system errors. The same request can be repeated then.
 */
export async function settleAccounts(request: AccountsRequest): Promise<SettledAccounts> {
  const { deadline, keep, root = '', agreed = {}, saved: oldSaved = { entries: [], unsettled: [] } } = request;
  for (;;) {
    const files = await readAccountFiles(root, deadline);
    const host = parseAccounts(files);
    const merge = new Merge(oldSaved, host, agreed, request);
    if (request.isContinuing) checkComplete(host, merge);
    const merged = mergedFiles(files, merge);
    const isChanged = differingFiles(files, merged).length > 0;
    if (isChanged && !(await writeAccountFiles(files, merged, { root, deadline, keep }))) continue;

    for (const [verb, names] of Object.entries(merge.changes())) {
      for (const name of names) request.log(`${verb} ${name.replace(':', ' ')}, as on the management node`);
    }
    let saved = nextSaved(oldSaved, isChanged ? merge.results() : merge.own, merge);
    // Parsing again delays a start, and only this host's own changes need it: the merge may have renamed a user's group.
    if (isChanged && saved !== oldSaved) saved = nextSaved(oldSaved, byName(parseAccounts(merged).entries), merge);
    return { saved, agreed: nextAgreed(agreed, saved, merge, () => true), conflicts: merge.conflicts };
  }
}

/** @throws Error if what would be saved as an edit looks like a file that was cut short. */
function checkComplete(host: ParsedAccounts, merge: Merge): void {
  const gidsWithoutGroup = new Set(host.entries.map(({ group }) => group));
  for (const saved of merge.saved.values()) {
    const { name } = saved;
    if (saved.isDeleted || saved.isSystem || !merge.isEdit(name) || merge.held.has(name)) continue;
    const own = merge.own.get(name);
    const isStillInUse = name.startsWith('group:') && gidsWithoutGroup.has(saved.id);
    const isCutOff = !own && (host.cutOff.has(name) || isStillInUse);
    if (isCutOff || (own?.isPartial && !saved.isPartial)) {
      throw new Error(`the account files disagree about ${accountOf(name).replace(':', ' ')}; pwck and grpck show how`);
    }
  }
}

/** The management node's accounts after the merge: this host's entries, except for those that are held. */
function nextSaved(old: SavedAccounts, own: ReadonlyMap<string, Entry>, merge: Merge): SavedAccounts {
  const stamp = randomBytes(6).toString('base64url');
  const isRenumbered = (name: string) => merge.saved.get(name)?.id !== own.get(name)?.id;
  const present: SavedEntry[] = [];
  const renumbered = new Set<string | undefined>();
  for (const entry of own.values()) {
    const saved = merge.saved.get(entry.name);
    // A user's line changes with the GID of its group. Groups come first.
    const isKept = merge.held.has(entry.name) || (isSame(entry, saved) && !renumbered.has(entry.group));
    if (!isKept) present.push(changedEntry(entry, saved, stamp));
    else if (saved) present.push(saved);
    if (!isKept && entry.name.startsWith('group:') && isRenumbered(entry.name))
      renumbered.add(entry.name.split(':')[1]);
  }
  const absent = old.entries.filter(({ name }) => !own.has(name));
  const stays = (saved: SavedEntry) => !saved.isDeleted && merge.held.has(saved.name);
  const deleted = [
    ...absent.filter((saved) => saved.isDeleted),
    ...absent.filter((saved) => !saved.isDeleted && !stays(saved)).map((saved) => deletedEntry(saved, stamp)),
  ];
  const entries = [...present, ...absent.filter(stays), ...deleted.slice(-deletedLimit)];
  const unsettled = [...merge.held].sort();
  const isChanged = entries.some((entry) => entry.stamp === stamp) || unsettled.join() !== old.unsettled.join();
  return isChanged ? { entries, unsettled } : old;
}

function formerIdsOf(saved: SavedEntry | undefined): SavedEntry['formerIds'] {
  if (saved?.id === undefined || saved.isSystem) return saved?.formerIds;
  return [...(saved.formerIds ?? []).filter((id) => id !== saved.id), saved.id].slice(-formerIdLimit);
}

function changedEntry(own: Entry, saved: SavedEntry | undefined, stamp: string): SavedEntry {
  const formerIds = saved?.id === own.id ? saved?.formerIds : formerIdsOf(saved);
  if (isSystemAccount(own, saved)) return { name: own.name, id: own.id, isSystem: true, stamp, formerIds };
  return { ...own, isSystem: undefined, stamp, formerIds };
}

function deletedEntry(saved: SavedEntry, stamp: string): SavedEntry {
  return { name: saved.name, isDeleted: true, stamp, formerIds: formerIdsOf(saved) };
}

function nextAgreed(
  old: AgreedAccounts,
  saved: SavedAccounts,
  merge: Merge,
  isInCommon: (entry: SavedEntry) => boolean,
): AgreedAccounts {
  const stampOf = (entry: SavedEntry) => {
    // The members of a system group move whatever its GID is.
    const isHeld = merge.held.has(entry.name) && !(entry.isSystem && merge.own.get(entry.name)?.isSystem);
    return !isHeld && isInCommon(entry) ? entry.stamp : old[entry.name];
  };
  if (saved.entries.every((entry) => stampOf(entry) === old[entry.name])) return old;
  const agreed: Record<string, string> = {};
  for (const entry of saved.entries) {
    const stamp = stampOf(entry);
    if (stamp !== undefined) agreed[entry.name] = stamp;
  }
  return agreed;
}

/** The management node's accounts without secrets. */
export type SavedSummary = SavedAccounts;

/** A host's accounts without secrets. */
export interface HostSummary extends HostAccounts {
  readonly agreed: AgreedAccounts;
}

export interface AccountsForecast {
  /** As `user:NAME` and `group:NAME`. A group also changes with its members. */
  readonly added: readonly string[];
  readonly changed: readonly string[];
  readonly deleted: readonly string[];
  readonly conflicts: readonly AccountConflict[];
  /** The plain names of all local users and groups that the host has afterwards. */
  readonly users: ReadonlySet<string>;
  readonly groups: ReadonlySet<string>;
}

function withoutSecrets<T extends Entry>(entries: readonly T[]): T[] {
  return entries.map((entry) => (entry.content === undefined ? entry : { ...entry, content: digest(entry.content) }));
}

export function summarizeSaved(saved: SavedAccounts): SavedSummary {
  return { entries: withoutSecrets(saved.entries), unsettled: [] };
}

async function readWithoutSecrets(root: string): Promise<ParsedAccounts> {
  const host = parseAccounts(await readAccountFiles(root, Deadline.in(summaryWaitMs)));
  return { ...host, entries: withoutSecrets(host.entries) };
}

/** @throws Error if a file is damaged or stays locked; system errors. */
export async function summarizeHost(agreed: AgreedAccounts | undefined, root = ''): Promise<HostSummary> {
  const { entries, hasGshadow } = await readWithoutSecrets(root);
  return { entries, hasGshadow, agreed: agreed ?? {} };
}

/** What a takeover by that host would do to its accounts. */
export function forecastAccounts(
  saved: SavedSummary,
  host: HostSummary,
  isIgnored: MergeRules['isIgnored'],
): AccountsForecast {
  const merge = new Merge(saved, host, host.agreed, { isContinuing: false, keepOwn: [], isIgnored });
  const names = [...merge.own.keys(), ...merge.taken].filter((name) => merge.result(name));
  const namesOf = (kind: string) =>
    new Set(names.filter((name) => name.startsWith(kind)).map((name) => name.slice(kind.length)));
  return { ...merge.changes(), conflicts: merge.conflicts, users: namesOf('user:'), groups: namesOf('group:') };
}

/** Notes what a passive host has in common with the management node. Returns `agreed` itself if nothing is new. Throws as summarizeHost. */
export async function learnAgreement(
  saved: SavedSummary,
  agreed: AgreedAccounts | undefined,
  root = '',
): Promise<AgreedAccounts> {
  const host = await readWithoutSecrets(root);
  const merge = new Merge(saved, host, agreed ?? {}, { isContinuing: false, keepOwn: [], isIgnored: () => false });
  // Once a group is agreed on, a member that the management node never had counts as added by this host.
  const surplus = [...merge.taken].filter((name) => isMembership(name) && !merge.saved.has(name));
  const differing = new Set([...surplus.map(accountOf), ...host.cutOff]);
  return nextAgreed(agreed ?? {}, saved, merge, (entry) => {
    const own = merge.own.get(entry.name);
    const isSystemOnBoth = own?.isSystem && unlessDeleted(entry)?.isSystem;
    return !differing.has(entry.name) && (isSystemOnBoth || isSame(own, entry));
  });
}
