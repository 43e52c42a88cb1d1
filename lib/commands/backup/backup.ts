import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Refusal } from '../../changes/runner/refusal';
import type { StepIo } from '../../changes/runner/step';
import { recordBackupInCluster, recordBackupRun } from '../../cluster/last-backup';
import { lockHolder, withLock } from '../../host/lock';
import { useSeparateProcessGroups } from '../../host/programs/run';
import { locks, runFiles } from '../../host/run-state';
import { type Fact, valueIfKnown } from '../../inspection/fact';
import type { Cluster } from '../../inspection/facts/cluster';
import { type FactQueries, factQueries } from '../../inspection/queries';
import { Deadline, sleep } from '../../ocf/deadline';
import { errorText, succeeds } from '../../ocf/failure';
import { thisNode } from '../../pacemaker/access';
import { saveBeforeBackup } from '../../resources/services/data/save-state';
import { dataSetInUse } from '../../xcat/attached-data';
import { cfglocProblem, parseCfgloc, parseConnection, readCfgloc } from '../../xcat/cfgloc';
import { lastBackupFile } from '../../xcat/records/last-backup';
import { isSetUp, localSetId } from '../../xcat/records/local-data-set';
import { unfinishedRestoreFile } from '../../xcat/records/unfinished-restore';
import { type SavedContents, saveContents } from './contents';
import {
  beginBackup,
  checkDestination,
  checkPersistence,
  deleteOldBackups,
  discardPartialBackup,
  finishBackup,
  requireMounted,
} from './destination';
import { backupName, type ExcludedPath, unusableSuffix, writeIndexAndChecksums } from './format';
import type { BackupJob } from './job';
import { savedName } from './omissions';
import { lackOfRoom, roomAdvice, shortageText } from './room';
import { describePair, heldClaim, otherActiveNode } from './running-pair';

const queryMs = 60_000;
const watchMs = 500;

export interface BackupRequest {
  /** The directory of the backups, as an absolute path. */
  readonly destination: string;
  readonly withInstall: boolean;
  /** How many backups to keep; undefined keeps all. */
  readonly keep: number | undefined;
  /** Paths that are left out on purpose. */
  readonly exclude: readonly string[];
  /** Set by the timer. */
  readonly isNightly?: true;
}

interface Written {
  readonly path: string;
  readonly leftOut: readonly ExcludedPath[];
}

type BackupIo = Omit<StepIo, 'progress'>;

/**
 * Backs up the management node if it runs here, and returns the path of the backup. On a passive node, returns the name of the active node.
 * @throws Refusal; Error, also for a backup that does not count, and if no node is active: a job must not be silently skipped on both nodes.
 */
export async function backUp(request: BackupRequest, running: BackupIo): Promise<Written | { activeOn: string }> {
  if (!isSetUp()) throw new Refusal(['this node is not set up, so there is no management node to back up']);
  if (!request.isNightly) await awaitTimer(running);
  const site = factQueries(Deadline.in(queryMs));
  const directory = dataSetInUse()?.directory;
  if (directory === undefined) return { activeOn: requireActiveNode(await site.cluster()) };
  requireMounted(request.destination);
  checkDestination(request.destination, directory, running.warn);
  checkPersistence(request.destination, request.isNightly ?? false, running.warn);
  // The tools that write the files inherit the umask.
  process.umask(0o077);
  useSeparateProcessGroups();
  const refusal = (error: unknown) => new Refusal([`another backup may be running: ${errorText(error)}`]);
  return withLock(locks.backup, () => backUpHere(request, directory, site, withoutRepeats(running)), refusal);
}

/** The files are saved again if they do not fit. */
function withoutRepeats(running: BackupIo): BackupIo {
  const warned = new Set<string>();
  const warn = (text: string) => {
    if (!warned.has(text)) running.warn(text);
    warned.add(text);
  };
  return { ...running, warn };
}

/** A site's script must not be refused because it happens to meet the timer. */
async function awaitTimer({ say, stop }: BackupIo): Promise<void> {
  if (lockHolder(runFiles.nightlyBackup) !== undefined) say('waiting for the nightly backup to end');
  while (lockHolder(runFiles.nightlyBackup) !== undefined && !stop.aborted) await sleep(watchMs);
}

/**
 * Records a failed run for `status` on both nodes, unless the management node has left this node. The timer gives no `directory`.
 * Never throws.
 */
export async function recordFailure(error: unknown, directory?: string): Promise<void> {
  const set = localSetId();
  if (set === undefined || !dataSetInUse()) return;
  const failure = { at: new Date().toISOString(), reason: errorText(error), directory };
  await succeeds(thisNode().then((node) => recordBackupRun({ failure: { ...failure, node } }, set)));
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
  const { destination, withInstall, exclude, keep, isNightly } = request;
  const { manifest, pair, cib } = await describePair(directory, site).catch((error: unknown) => {
    throw error instanceof Refusal ? error : new Error(`no backup was made: ${errorText(error)}`);
  });
  const cfgloc = await readCfgloc(Deadline.in(queryMs), directory);
  const unfinished = await unfinishedRestoreFile(directory).read(Deadline.in(queryMs));
  let flaw = unfinished
    ? 'a restore of the tables has not finished'
    : cfglocProblem(parseCfgloc(cfgloc), manifest.database)?.message;
  await saveBeforeBackup().catch((error: unknown) =>
    running.warn(`the backup may lack the latest edits of local files such as /etc/hosts: ${errorText(error)}`),
  );
  // Backup names have a resolution of one second.
  const isTaken = (name: string) => existsSync(name) || existsSync(name + unusableSuffix);
  while (isTaken(join(destination, backupName(new Date())))) await sleep(watchMs);
  const now = new Date();
  const path = join(destination, backupName(now));
  const created = now.toISOString();
  const target = beginBackup(destination, manifest.set);
  const connection = parseConnection(cfgloc ?? '');
  let contents: SavedContents;
  try {
    contents = await saveWhileActive({
      ...running,
      directory,
      manifest,
      pair,
      connection,
      target,
      withInstall,
      isNightly,
      excluded: exclude.map((one) => savedName(one, directory)),
    });
    flaw ??= contents.flaw;
    if (cib) writeFileSync(join(target, 'cib.xml'), cib.text);
    await writeIndexAndChecksums(target, { created, ...pair, ...contents, isNightly, flaw }, running.stop);
    await finishBackup(target, flaw ? path + unusableSuffix : path);
  } catch (error) {
    const cause = running.stop.aborted ? 'interrupted' : await causeOf(error, target, isNightly);
    discardPartialBackup(target);
    throw new Error(`no backup was made: ${cause}`);
  }
  // Repeated every hour, an unusable backup would fill the disk, and a partial one would displace those of earlier nights.
  if (isNightly)
    await recordBackupRun({ nightly: created }, manifest.set).catch((error: unknown) =>
      running.warn(`the cluster has no record of this night's run: ${errorText(error)}`),
    );
  if (flaw) throw new Error(`${path}${unusableSuffix} does not count as a backup: ${flaw}`);
  const last = { created, node: pair.node, path };
  await recordBackupInCluster(last, manifest.set).catch((error: unknown) =>
    running.warn(`the backup is complete, but the cluster has no record of it: ${errorText(error)}`),
  );
  try {
    if (dataSetInUse()) await lastBackupFile(directory).write(last, Deadline.in(queryMs));
    if (keep !== undefined) deleteOldBackups(path, keep);
  } catch (error) {
    running.warn(`the backup is complete, but: ${errorText(error)}`);
  }
  const { leftOut = [] } = contents.siteFiles ?? {};
  if (contents.lack) await reportShortage(shortageText(leftOut, contents.lack, isNightly), request, running);
  return { path, leftOut };
}

async function causeOf(error: unknown, target: string, isNightly: true | undefined): Promise<string> {
  const lack = await lackOfRoom(error, target);
  return lack === undefined ? errorText(error) : `${lack}; ${roomAdvice(isNightly)}`;
}

/** `status` shows a backup that had no room for everything as a failed run. */
async function reportShortage(text: string | undefined, request: BackupRequest, { warn }: BackupIo): Promise<void> {
  if (text === undefined) return;
  warn(text);
  await recordFailure(new Error(text), request.isNightly ? undefined : request.destination);
}

/**
 * Saves the contents, and aborts as soon as the data is detached, so as not to delay a move. The owner record is compared before and
 * after, to detect a takeover that this node has not noticed.
 */
async function saveWhileActive(saving: BackupJob): Promise<SavedContents> {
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
