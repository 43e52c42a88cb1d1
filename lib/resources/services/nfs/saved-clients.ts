import { statSync } from 'node:fs';
import { exportsDirectory, listExportsFiles } from '../../../host/exports';
import { anyList, ifValid } from '../../../host/files/json';
import { sortedUnique } from '../../../host/lists';
import { withLockOrTimeout } from '../../../host/lock';
import { type ClientRecord, clientRecordsFile, readClientRecords } from '../../../host/nfs/client-records';
import { isInGracePeriod, lockHolders, lockHoldersDirectory } from '../../../host/nfs/lock-holders';
import { locks } from '../../../host/run-state';
import { Deadline } from '../../../ocf/deadline';
import { openSavedState, type SavedState } from '../../saved-state/saved-state';
import { startedState } from '../started-services';
import { saveExports } from './exports';
import { sharedExports } from './service';

// The server keeps its lists of clients on the local disk, where they also serve the host's own exports and mounts, and where dead shared
// storage cannot block them. xcatha-clients.service copies each change to the saved state.

const recordName = 'nfs-clients';
const saveLimitMs = 30_000;

/** The clients that may reclaim open files and locks on the next active node. */
export interface NfsClients {
  readonly v4: readonly ClientRecord[];
  readonly v3: readonly string[];
}

export const noClients: NfsClients = { v4: [], v3: [] };

/** Returns undefined if no clients were ever saved. @throws Failure `storage-*`. */
export async function readSavedClients(savedState: SavedState): Promise<NfsClients | undefined> {
  return ifValid<NfsClients>(await savedState.read(recordName), { v4: anyList, v3: anyList });
}

/** Does nothing unless the shared data is exported now. @throws Failure `storage-*`, or as runOk; system errors. */
export async function saveClients(savedState: SavedState): Promise<void> {
  if (sharedExports().length === 0) return;
  // statd lists a client of the previous node only after it has reclaimed its locks.
  const expected = isInGracePeriod() ? ((await readSavedClients(savedState))?.v3 ?? []) : [];
  const v3 = sortedUnique([...expected, ...lockHolders()]);
  const v4 = sortedUnique(await readClientRecords(savedState.deadline));
  await savedState.write(recordName, { v4, v3 } satisfies NfsClients);
}

/** Keeps the agent and the helper units from saving or changing the exports at the same time. */
export function withNfsSaveLock<T>(deadline: Deadline, save: () => Promise<T>): Promise<T> {
  return withLockOrTimeout(locks.nfs, deadline.within(5000), save);
}

/** Returns a function that saves the exports and clients if they have changed since its last call. It throws as saveClients. */
export function nfsChangeSaver(): () => Promise<void> {
  const serving = () => startedState.all().find(({ nfs }) => nfs === 'serving');
  const lists = [clientRecordsFile(), lockHoldersDirectory()];
  let saved: string | undefined;
  return async () => {
    const now = [isInGracePeriod(), ...[...lists, exportsDirectory, ...listExportsFiles()].map(versionOf)].join();
    if (now === saved || !serving()) return;
    const deadline = Deadline.in(saveLimitMs);
    await withNfsSaveLock(deadline, async () => {
      const known = serving();
      const savedState = known && (await openSavedState(known.node, deadline));
      if (!savedState) return;
      await saveClients(savedState);
      await saveExports(savedState);
      saved = now;
    });
  };
}

/** A file that has just changed may not be complete, so it counts as changed once more a second later. */
function versionOf(path: string): string {
  const changed = statSync(path, { throwIfNoEntry: false })?.ctimeMs ?? 0;
  return `${changed} ${Date.now() - changed < 1000}`;
}
