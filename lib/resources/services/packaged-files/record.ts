import { statSync } from 'node:fs';
import { changeStamp } from '../../../host/files/fingerprint';
import { anyList, ifValid } from '../../../host/files/json';
import { packageDatabases } from '../../../host/packages';
import type { SavedState } from '../../saved-state/saved-state';

/** A package whose files the shared data has received. */
export interface RecordedPackage {
  readonly version: string;
  /** As in PackagedFile. */
  readonly built: number;
  /** By shared path. */
  readonly digests: Readonly<Record<string, string>>;
}

export interface PackageRecord {
  /** By name. */
  readonly packages: Readonly<Record<string, RecordedPackage>>;
  /** The stamps of the hosts that have nothing to add. */
  readonly stamps: readonly string[];
}

export const recordName = 'packaged-files';

/** @throws Failure `storage-*`. */
export async function readPackageRecord(savedState: SavedState): Promise<PackageRecord | undefined> {
  return ifValid<Pick<PackageRecord, 'stamps'>>(await savedState.read(recordName), { stamps: anyList }) as
    | PackageRecord
    | undefined;
}

/** Changes when any package is installed on this host. Empty without a package manager. Throws system errors. */
export function packagesStamp(): string {
  return packageDatabases
    .flatMap((path) => statSync(path, { throwIfNoEntry: false }) ?? [])
    .map(changeStamp)
    .join();
}
