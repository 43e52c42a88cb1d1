import { readFileSync, rmSync, statSync } from 'node:fs';
import { replaceFile } from '../../host/files/atomic-file';
import type { Deadline } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import { readAccountFiles } from './accounts/file-access';
import { parseAccounts } from './accounts/file-format';
import { accountMemoryOf, type HostRecord, storedHostRecord, writeHostRecord } from './host-record';
import { withHostFilesLock } from './own-files';
import { accountsForNewHosts, rebuiltAccounts } from './restored-accounts';
import { absent } from './rule';
import { Store, type StoredFile, storeDirectory } from './store';

// xCAT's data goes back in a restore, and the hosts' files and accounts do not. So the restored data must not keep its old index as it is:
// each start would install that. Like store.ts, this module accesses the shared directory itself.

/** Undefined if the index in this shared directory is missing or damaged. */
export function intactStore(directory: string): Store | undefined {
  const store = tryCall(() => new Store(directory));
  return store?.index.revision ? store : undefined;
}

/** Gives the restored data in `directory` the present index. A damaged content is left for the next save to write. @throws as Store.commit. */
export async function copyIndex(present: Store, directory: string, deadline: Deadline): Promise<void> {
  const store = intactStore(directory) ?? emptyStore(directory);
  const whole = store.wholeContents();
  for (const { state } of Object.values(present.index.files)) {
    const bytes = state && tryCall(() => present.readContent(state));
    if (bytes) store.writeContent(bytes, whole);
  }
  await store.flushContents(deadline);
  // With the same revision, the last active node goes on as after any stop.
  await replaceFile(store.indexFile, readFileSync(present.indexFile, 'utf8'), 0o600);
}

/**
 * For when the present index is lost: brings the old one in `directory` up to what this host knows, so that each host keeps what it has later
 * versions of. @throws Error if this host's account files are damaged; as Store.commit.
 */
export function rebuildIndex(directory: string, deadline: Deadline): Promise<void> {
  return withHostFilesLock(deadline, async () => {
    const record = storedHostRecord();
    const old = intactStore(directory);
    const store = old && old.index.origin === record?.origin ? old : emptyStore(directory);
    // Nothing tells what has been deleted since, so the first active node decides, as after a set-up.
    if (!record) return;

    const writtenAt = store === old ? Math.floor(statSync(old.indexFile).mtimeMs) : 0;
    const files = { ...laterFiles(record), ...withTimes(store.index.files, writtenAt) };
    const own = record.accounts && parseAccounts(await readAccountFiles('', deadline));
    const accounts = own && rebuiltAccounts(store.index.accounts, own, accountMemoryOf(record));
    await writeHostRecord(withLaterVersions(record, files));
    store.index = { ...store.index, origin: record.origin };
    await store.commit({ ...store.index, files, accounts }, deadline);
  });
}

/** New hosts get all that the backup's index has, unless that is damaged. @throws as Store.commit. */
export async function prepareIndexForNewHosts(directory: string, deadline: Deadline): Promise<void> {
  const store = intactStore(directory) ?? emptyStore(directory);
  const { accounts } = store.index;
  if (accounts) await store.commit({ ...store.index, accounts: accountsForNewHosts(accounts) }, deadline);
}

/** With the present time, this host's versions of the paths replace the management node's. Throws system errors. */
export async function setSavingTimes(paths: readonly string[], time: number, deadline: Deadline): Promise<void> {
  if (paths.length === 0) return;
  await withHostFilesLock(deadline, async () => {
    const record = storedHostRecord();
    const times = Object.fromEntries(paths.map((path) => [path, time]));
    if (record) await writeHostRecord({ ...record, savedAt: { ...record.savedAt, ...times } });
  });
}

function emptyStore(directory: string): Store {
  rmSync(storeDirectory(directory), { force: true, recursive: true });
  return new Store(directory);
}

type Files = Readonly<Record<string, StoredFile>>;

/** The entries of release 0.13.0 have no time. */
function withTimes(files: Files, writtenAt: number): Files {
  return Object.fromEntries(Object.entries(files).map(([path, file]) => [path, { savedAt: writtenAt, ...file }]));
}

/** The files that the management node has got since the old index. Without an entry, they would count as this host's strays. */
function laterFiles(record: HostRecord): Files {
  const paths = Object.entries(record.agreed).flatMap(([path, version]) => (version === absent ? [] : path));
  return Object.fromEntries(paths.map((path) => [path, { version: absent, savedAt: 0, uses: [] }]));
}

/** A passive host notes no times. But a version that it has agreed on, and that the old index does not know, is a later one. */
function withLaterVersions(record: HostRecord, files: Files): HostRecord {
  const savedAt = { ...record.savedAt };
  for (const [path, { version, earlier = [], savedAt: time = 0 }] of Object.entries(files)) {
    const agreed = record.agreed[path];
    if (agreed !== undefined && agreed !== version && !earlier.includes(agreed))
      savedAt[path] = Math.max(savedAt[path] ?? 0, time + 1);
  }
  return { ...record, savedAt };
}
