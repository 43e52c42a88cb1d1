import type { Deadline } from '../ocf/deadline';
import { truncateText, tryCall } from '../ocf/failure';
import { maskKeys } from '../ocf/secrets';
import type { Cib } from '../pacemaker/cib';
import { type LastBackup, lastBackupFile } from '../xcat/records/last-backup';
import { propertySets, putPropertySet, readPropertySet } from './property-set';

// The last backup is recorded in two places. The CIB has a copy on each host, and so outlasts the shared storage. The record on the shared
// directory is the only one if the backup was made while Pacemaker was stopped, or by an earlier release.

const reasonBytes = 400;
/** Stands for the directory of the timer, which may have changed when the record is read. */
const ofTimer = 'nightly';

export interface FailedBackup {
  /** In ISO 8601. */
  readonly at: string;
  readonly node: string;
  readonly reason: string;
  /** Where the run was to write, unless it was the timer's. */
  readonly directory?: string | undefined;
}

interface BackupRuns {
  /** When the timer's last backup began, even an unusable one, in ISO 8601. */
  readonly nightly?: string | undefined;
  readonly failure?: FailedBackup | undefined;
}

/** Updates the parts that are given. @throws Failure `cluster-refused`. */
export function recordBackupRun({ nightly, failure }: BackupRuns, set: string): Promise<void> {
  const encode = (text: string) => encodeURIComponent(text).replaceAll("'", '%27');
  const reason = encode(truncateText(maskKeys(failure?.reason ?? ''), reasonBytes));
  const directory = encode(failure?.directory ?? ofTimer);
  return putPropertySet(propertySets.backupRuns, {
    set,
    ...(nightly && { nightly }),
    ...(failure && { failed: failure.at, node: failure.node, reason, directory }),
  });
}

export function readBackupRuns(cib: Cib | undefined, dataSet: string | undefined): BackupRuns {
  const {
    set,
    nightly,
    failed,
    node = '',
    reason = '',
    directory = ofTimer,
  } = (cib && readPropertySet(cib, propertySets.backupRuns)) ?? {};
  if (set !== dataSet) return {};
  if (!failed) return { nightly };
  const decode = (text: string) => tryCall(() => decodeURIComponent(text)) ?? text;
  const failure = { at: failed, node, reason: decode(reason) };
  return { nightly, failure: directory === ofTimer ? failure : { ...failure, directory: decode(directory) } };
}

/** The failure of the last run, unless a good backup has followed it. */
export function lastRunFailure(
  cib: Cib | undefined,
  dataSet: string | undefined,
  last: LastBackup | undefined,
): FailedBackup | undefined {
  const { failure } = readBackupRuns(cib, dataSet);
  return failure && failure.at > (last?.created ?? '') ? failure : undefined;
}

/** @throws Failure `cluster-refused`. */
export function recordBackupInCluster({ created, node, path }: LastBackup, set: string): Promise<void> {
  // crmsh and pcs must be able to show and reload the value.
  return putPropertySet(propertySets.lastBackup, {
    set,
    created,
    node,
    path: encodeURI(path),
    [keyOfHost(node)]: `${set},${created}`,
  });
}

function keyOfHost(node: string): string {
  return `on-${node}`;
}

/** When the newest backup that one of these hosts has made began, in ms. Earlier releases recorded only the `last` of the pair. */
export function newestBackupTime(
  hosts: readonly string[],
  cib: Cib,
  dataSet: string | undefined,
  last: LastBackup | undefined,
): number | undefined {
  const recorded = readPropertySet(cib, propertySets.lastBackup) ?? {};
  const times = hosts.map((host) => {
    if (host === last?.node) return Date.parse(last.created);
    const [set, created = ''] = recorded[keyOfHost(host)]?.split(',') ?? [];
    return Date.parse(set === dataSet ? created : '');
  });
  const known = times.filter((time) => !Number.isNaN(time));
  return known.length > 0 ? Math.max(...known) : undefined;
}

/**
 * Returns the later of the two records. One that cannot be read is left out, and `onUnreadable` is told why. Given a data set, the cluster's
 * record of another one is left out too; `remove --without-storage` leaves that for a restore.
 */
export async function readLastBackup(
  cib: Cib | undefined,
  directory: string | undefined,
  deadline: Deadline,
  dataSet?: string,
  onUnreadable = (_error: unknown): void => {},
): Promise<LastBackup | undefined> {
  const inCluster = cib && backupInCluster(cib, dataSet);
  if (directory === undefined) return inCluster;
  const onStorage = await lastBackupFile(directory)
    .read(deadline)
    .catch((error: unknown) => {
      onUnreadable(error);
      return undefined;
    });
  if (!inCluster || !onStorage) return inCluster ?? onStorage;
  return onStorage.created > inCluster.created ? onStorage : inCluster;
}

function backupInCluster(cib: Cib, dataSet: string | undefined): LastBackup | undefined {
  const { set, created = '', node, path: encodedPath = '' } = readPropertySet(cib, propertySets.lastBackup) ?? {};
  if (dataSet !== undefined && set !== dataSet) return undefined;
  const path = tryCall(() => decodeURI(encodedPath));
  return node && path && !Number.isNaN(Date.parse(created)) ? { created, node, path } : undefined;
}
