import { anyText, ifValid, number } from '../../host/files/json';
import { dropState, loadState, runRecords, storeState } from '../../host/run-state';
import type { SiteTable } from '../../xcat/client';
import type { SavedState } from './saved-state';

// A copy of the site table's settings on the shared directory. DNS, DHCP and the web server start before the database does, and a passive
// node never reads the tables. The set-up saves the first copy, and the active node keeps it current.

export const siteRecordName = 'site';

/** Returns the saved settings, with xCAT's defaults for any that are missing. @throws Failure `storage-*`. */
export async function readSavedSite(savedState: SavedState | undefined): Promise<SiteTable> {
  // Loaded on demand, because every monitor of xcat-services loads this file.
  const { unknownSite } = await import('../../xcat/client.js');
  return { ...unknownSite, ...((await savedState?.read(siteRecordName)) as Partial<SiteTable> | undefined) };
}

/** @throws Failure `storage-*`; system errors. */
export async function saveSite(site: SiteTable, savedState: SavedState): Promise<void> {
  await savedState.write(siteRecordName, site);
  storeState(runRecords.savedSite, site);
}

/** The settings that this node has saved last, if any. Does not access the storage. */
export function lastSavedSite(): SiteTable | undefined {
  return ifValid<SiteTable>(loadState(runRecords.savedSite), {
    master: anyText,
    xcatdPort: number,
    installPort: number,
  });
}

/** Whether the settings differ from those that this node has saved last. Does not access the storage. */
export function differsFromSaved(site: SiteTable): boolean {
  const saved = loadState(runRecords.savedSite);
  return saved !== undefined && JSON.stringify(saved) !== JSON.stringify(site);
}

export function forgetSavedSite(): void {
  dropState(runRecords.savedSite);
}
