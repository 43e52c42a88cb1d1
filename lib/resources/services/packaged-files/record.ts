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
  /** Of its regular files, by shared path. */
  readonly digests: Readonly<Record<string, string>>;
  /** The targets of its symbolic links, by shared path. Undefined if 0.13.0 or an earlier release wrote this, which installed none. */
  readonly links?: Readonly<Record<string, string>>;
}

export interface PackageRecord {
  /** By name. */
  readonly packages: Readonly<Record<string, RecordedPackage>>;
  /** The stamps of the hosts that have nothing to add. */
  readonly stamps: readonly string[];
}

export const recordName = 'packaged-files';
/** The record with the `version` of xCAT to which the shared tables have been migrated. */
export const migrationRecordName = 'migrated-tables';

/** @throws Failure `storage-*`. */
export async function readPackageRecord(savedState: SavedState): Promise<PackageRecord | undefined> {
  return ifValid<Pick<PackageRecord, 'stamps'>>(await savedState.read(recordName), { stamps: anyList }) as
    | PackageRecord
    | undefined;
}

/** Raise it when an update comes to do more, so that each host compares its packages again. */
const stampFormat = 2;

/** Changes when any package is installed on this host. Empty without a package manager. Throws system errors. */
export function packagesStamp(): string {
  const databases = packageDatabases.flatMap((path) => statSync(path, { throwIfNoEntry: false }) ?? []);
  return databases.length === 0 ? '' : [stampFormat, ...databases.map(changeStamp)].join();
}
