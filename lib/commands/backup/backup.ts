import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Refusal } from '../../changes/runner/refusal';
import type { StepIo } from '../../changes/runner/step';
import { recordBackupInCluster } from '../../cluster/last-backup';
import { withLock } from '../../host/lock';
import { useSeparateProcessGroups } from '../../host/programs/run';
import { type Fact, valueIfKnown } from '../../inspection/fact';
import type { Cluster } from '../../inspection/facts/cluster';
import { type FactQueries, factQueries } from '../../inspection/queries';
import { Deadline, sleep } from '../../ocf/deadline';
import { errorText } from '../../ocf/failure';
import { saveBeforeBackup } from '../../resources/services/data/save-state';
import { dataSetInUse } from '../../xcat/attached-data';
import { cfglocProblem, parseCfgloc, readCfgloc } from '../../xcat/cfgloc';
import { lastBackupFile } from '../../xcat/records/last-backup';
import { isSetUp } from '../../xcat/records/local-data-set';
import { unfinishedRestoreFile } from '../../xcat/records/unfinished-restore';
import { saveContents } from './contents';
import { beginBackup, checkDestination, deleteOldBackups, discardPartialBackup, finishBackup } from './destination';
import { type BackupIndex, backupName, type ExcludedPath, writeIndexAndChecksums } from './format';
import { describePair, heldClaim, otherActiveNode } from './running-pair';
import type { BackupJob } from './site-files';

const queryMs = 60_000;
const watchMs = 500;
const lockFile = '/run/xcatha-backup.lock';

export interface BackupRequest {
  /** The directory of the backups, as an absolute path. */
  readonly destination: string;
  readonly withInstall: boolean;
  /** How many backups to keep; undefined keeps all. */
  readonly keep: number | undefined;
}

interface Written {
  readonly path: string;
  readonly leftOut: readonly ExcludedPath[];
}

type BackupIo = Omit<StepIo, 'progress'>;

/**
 * Backs up the management node if it runs here, and returns the path of the backup. On a passive node, returns the name of the active node.
 * @throws Refusal; Error, also if no node is active, so that a nightly job is not silently skipped on both nodes.
 */
export async function backUp(request: BackupRequest, running: BackupIo): Promise<Written | { activeOn: string }> {
  if (!isSetUp()) throw new Refusal(['this node is not set up, so there is no management node to back up']);
  const site = factQueries(Deadline.in(queryMs));
  const directory = dataSetInUse()?.directory;
  if (directory === undefined) return { activeOn: requireActiveNode(await site.cluster()) };
  checkDestination(request.destination, directory, running.warn);
  // The tools that write the files inherit the umask.
  process.umask(0o077);
  useSeparateProcessGroups();
  const refusal = (error: unknown) => new Refusal([`another backup may be running: ${errorText(error)}`]);
  return withLock(lockFile, () => backUpHere(request, directory, site, running), refusal);
}

function requireActiveNode(cluster: Fact<Cluster | undefined>): string {
  const node = otherActiveNode(cluster);
  if (node !== undefined) return node;
  const why = valueIfKnown(cluster)
    ? 'no node is active'
    : 'this node is passive, and the cluster does not say whether another is active';
  throw new Error(`no backup was made: ${why}; see xcatha-setup status`);
}

async function backUpHere(
  request: BackupRequest,
  directory: string,
  site: FactQueries,
  running: BackupIo,
): Promise<Written> {
  const { destination, withInstall, keep } = request;
  const { manifest, pair, cib } = await describePair(directory, site).catch((error: unknown) => {
    throw error instanceof Refusal ? error : new Error(`no backup was made: ${errorText(error)}`);
  });
  if (await unfinishedRestoreFile(directory).read(Deadline.in(queryMs)))
    running.warn(
      'a restore of the tables has not finished, and the backup has them as they are now; see xcatha-setup check',
    );
  const cfgloc = parseCfgloc(await readCfgloc(Deadline.in(queryMs), directory));
  const hasCfgloc = cfglocProblem(cfgloc, manifest.database) === undefined;
  if (!hasCfgloc)
    running.warn(
      'this backup will have no usable /etc/xcat/cfgloc, so no earlier one is deleted; see xcatha-setup check',
    );
  await saveBeforeBackup().catch((error: unknown) =>
    running.warn(`the backup may lack the latest edits of local files such as /etc/hosts: ${errorText(error)}`),
  );
  // Backup names have a resolution of one second.
  while (existsSync(join(destination, backupName(new Date())))) await sleep(watchMs);
  const now = new Date();
  const path = join(destination, backupName(now));
  const created = now.toISOString();
  const target = beginBackup(destination, manifest.set);
  let contents: Pick<BackupIndex, 'trees' | 'siteFiles'>;
  try {
    contents = await saveWhileActive({ ...running, directory, manifest, target, withInstall });
    if (cib) writeFileSync(join(target, 'cib.xml'), cib.text);
    await writeIndexAndChecksums(target, { created, ...pair, ...contents }, running.stop);
    await finishBackup(target, path);
  } catch (error) {
    discardPartialBackup(target);
    throw new Error(`no backup was made: ${running.stop.aborted ? 'interrupted' : errorText(error)}`);
  }
  const last = { created, node: pair.node, path };
  await recordBackupInCluster(last, manifest.set).catch((error: unknown) =>
    running.warn(`the backup is complete, but the cluster has no record of it: ${errorText(error)}`),
  );
  try {
    if (dataSetInUse()) await lastBackupFile(directory).write(last, Deadline.in(queryMs));
    if (keep !== undefined && hasCfgloc) deleteOldBackups(path, keep);
  } catch (error) {
    running.warn(`the backup is complete, but: ${errorText(error)}`);
  }
  return { path, leftOut: contents.siteFiles?.leftOut ?? [] };
}

/**
 * Saves the contents, and aborts as soon as the data is detached, so as not to delay a move. The owner record is compared before and
 * after, to detect a takeover that this node has not noticed.
 */
async function saveWhileActive(saving: BackupJob) {
  const moved = new Error('the management node was stopped or moved meanwhile');
  const claim = await heldClaim(saving.directory);
  const detached = new AbortController();
  const timer = setInterval(() => dataSetInUse() ?? detached.abort(), watchMs);
  try {
    const result = await saveContents({ ...saving, stop: AbortSignal.any([saving.stop, detached.signal]) });
    if (claim === undefined || claim !== (await heldClaim(saving.directory))) throw moved;
    return result;
  } catch (error) {
    throw detached.signal.aborted ? moved : error;
  } finally {
    clearInterval(timer);
  }
}
