import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { shortListText } from '../../findings/finding';
import { anyList, anyText, fields, tryParseJson } from '../../host/files/json';
import { sharedStorage } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { errorText } from '../../ocf/failure';
import { openLog } from '../../ocf/log';
import { publishRecord, readRecordsOrErrors } from '../../pacemaker/attribute-records';
import { nodeAttributes } from '../../pacemaker/node-attributes';
import type { SavedEntry } from '../../resources/host-files/accounts/entries';
import type { AccountVersions } from '../../resources/host-files/accounts/versions';
import { movesAccounts } from '../../resources/host-files/own-files';
import { followAccounts } from '../../resources/host-files/passive';
import { type Index, storeDirectory } from '../../resources/host-files/store';
import { dataSetInUse } from '../../xcat/attached-data';
import { ask, type Details } from '../questions';
import { exclusionsOf } from './moving-files';
import { knownSavedFiles } from './moving-listing';
import { type Header, type MergedAccounts, reportKey } from './report';
import { mayHang } from './scan';
import type { Scope } from './scope';

// How a passive host gets the accounts. The active node's listing has their summary. For the entries that differ, the passive host asks a
// question. The answer has password hashes, so it is a record of its own: the key of the reports is secret even where corosync has none.

/** The entries of one answer. With their hashes they fill less than half of a record. */
const entryLimit = 5000;

const entriesShape = fields({ nonce: anyText, entries: anyList });

interface Source {
  /** These two are undefined on the active node, and while there is none. */
  readonly activeNode: string | undefined;
  readonly activeHead: Header | undefined;
  readonly key: Buffer;
  readonly scope: Scope;
  readonly ignoredByOthers: readonly string[];
}

/** A node that is starting or stopping has the data, and merges the accounts from there. */
function versionToMerge(activeHead: Header | undefined): string | undefined {
  return dataSetInUse() ? undefined : activeHead?.savedAccounts?.current;
}

export function isMergeDue(activeHead: Header | undefined, { mergedAccounts }: Header): boolean {
  const version = versionToMerge(activeHead);
  return version !== undefined && (version !== mergedAccounts?.version || mergedAccounts.error !== undefined);
}

/**
 * On a passive host, merges the management node's accounts. Returns what the host's next header is to say. `ownVersions` are those of the
 * active node. Never throws.
 */
export async function accountsAfterMerge(
  ownVersions: AccountVersions | undefined,
  source: Source,
  published: Header | undefined,
  deadline: Deadline,
): Promise<MergedAccounts> {
  if (ownVersions) return { version: ownVersions.current };
  const { activeNode, key, scope, ignoredByOthers } = source;
  const former = published?.mergedAccounts ?? {};
  const version = versionToMerge(source.activeHead);
  if (activeNode === undefined || version === undefined) return former;
  const log = openLog(`xcatha-files[${process.pid}]`, { HA_LOGFACILITY: 'daemon' });
  try {
    const { isIgnored } = exclusionsOf(scope, ignoredByOthers);
    if (!movesAccounts(isIgnored)) return { version };
    const saved = knownSavedFiles();
    if (!saved?.accounts || saved.accountVersions?.current !== version)
      throw new Error(`the listing of ${activeNode} could not be read`);
    const revoked = await followAccounts({
      origin: saved.origin,
      summary: saved.accounts,
      fetch: (names) => fetchEntries(names, activeNode, key, deadline),
      isIgnored,
      // This host's own copy of a shared /home is outdated, but its ssh keys still count here.
      skipped: [...mayHang({ directory: scope.directory, shared: [] }), ...(scope.mounted ?? [])],
      log,
      deadline,
    });
    return { version, revoked: revoked.length > 0 ? shortListText(revoked) : undefined };
  } catch (error) {
    if (errorText(error) !== former.error) log.warning(`the accounts are not merged yet: ${errorText(error)}`);
    return { ...former, error: errorText(error) };
  } finally {
    await log.flush();
  }
}

async function fetchEntries(
  names: readonly string[],
  activeNode: string,
  key: Buffer,
  deadline: Deadline,
): Promise<SavedEntry[]> {
  const entries: SavedEntry[] = [];
  for (let first = 0; first < names.length; first += entryLimit) {
    const nonce = randomUUID();
    await ask(activeNode, 'accounts', { nonce, names: names.slice(first, first + entryLimit) }, deadline);
    const isActive = (node: string) => node === activeNode;
    const records = await readRecordsOrErrors(nodeAttributes.accounts, entriesShape, deadline, key, isActive);
    const record = records.get(activeNode);
    if (typeof record !== 'object' || record.nonce !== nonce)
      throw new Error(`the accounts that ${activeNode} has sent could not be read`);
    entries.push(...(record.entries as readonly SavedEntry[]));
  }
  return entries;
}

/** On the active node, publishes the saved entries that a passive host has asked for. @throws Error. */
export async function publishEntries({ nonce, names }: Details<'accounts'>, deadline: Deadline): Promise<void> {
  const directory = dataSetInUse()?.directory;
  const key = reportKey();
  if (directory === undefined || !key) throw new Error('this node is not active, or has no key for the reports');
  const file = join(storeDirectory(directory), 'index.json');
  const read = await sharedStorage(directory, deadline).run(['/bin/cat', '--', file]);
  // The error of JSON.parse would quote the text, and that has hashes.
  const index = read.code === 0 ? (tryParseJson(read.stdout) as Index | undefined) : undefined;
  if (!index?.accounts) throw new Error(`the accounts in ${file} could not be read`);
  const wanted = new Set(names);
  const entries = index.accounts.entries.filter(({ name }) => wanted.has(name));
  await publishRecord(nodeAttributes.accounts, { nonce, entries }, deadline, key);
}
