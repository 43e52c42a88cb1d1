import { rmSync, statSync, writeFileSync } from 'node:fs';
import { readBackupRuns, readLastBackup } from '../../cluster/last-backup';
import { deletePropertySet, propertySets } from '../../cluster/property-set';
import { uptimeSeconds } from '../../host/clock';
import { lockHolder } from '../../host/lock';
import { identityOf } from '../../host/programs/processes';
import { locks, runFiles } from '../../host/run-state';
import { queryCluster } from '../../inspection/facts/cluster';
import { Deadline } from '../../ocf/deadline';
import { errorText, succeeds } from '../../ocf/failure';
import { queryCib } from '../../pacemaker/access';
import { nodeAttributes, readAttribute, setAttribute } from '../../pacemaker/node-attributes';
import { startedState } from '../../resources/services/started-services';
import { dataSetInUse } from '../../xcat/attached-data';
import { localSetId } from '../../xcat/records/local-data-set';
import { type NightlySettings, nightlySettings, ownBackupJobs } from '../settings/nightly-backup';
import { configFile } from '../settings/settings-file';
import { backUp, recordFailure } from './backup';
import { excludedPathLines } from './format';

// xcatha-nightly-backup.timer runs this every minute on both nodes. The cluster records the timer's last backup, so a night that was
// missed is made up for by whichever node is active next.

const hourMs = 3600_000;
/** In local time. */
const backupHour = 3;
/** After a takeover, waiting clients come first. */
const settleSeconds = 60;
const retryMs = hourMs;
/** A site's own daily job has made its backup by then. */
const ownJobMs = 26 * hourMs;
/** While an administrator restores, the newest backup must stay the newest, and the oldest must stay at all. */
const afterRestoreMs = 2 * hourMs;
const queryMs = 60_000;
const watchMs = 100;

/** Tells both nodes' timers that an administrator is restoring. A dry run does too: the backup that it has read must stay. Never throws. */
export async function postponeNightlyBackup(): Promise<void> {
  await succeeds(setAttribute(nodeAttributes.lastRestore, new Date().toISOString()));
}

/** One run of the timer. `say` logs a line. A failure is recorded for `status`. */
export async function backUpIfDue(terminated: AbortSignal, say: (line: string) => void): Promise<void> {
  const since = dataSetInUse()?.since ?? 0;
  if (!dataSetInUse() || uptimeSeconds() - since < settleSeconds || isPausing()) return;
  const services = startedState.resources().join();
  if (!(await isDue(since)) || lockHolder(locks.backup) !== undefined) return;
  let hasYielded = false;
  const mustYield = () => {
    // A stop of the group begins with its services, so the backup is gone before the database stops and the disk is released.
    hasYielded ||= startedState.resources().join() !== services || lockHolder(locks.setup) !== undefined;
    return hasYielded || terminated.aborted;
  };
  if (mustYield()) return;
  try {
    writeFileSync(runFiles.nightlyBackup, JSON.stringify(identityOf(process.pid)));
    const settings = nightlySettings();
    if (settings.isOn) await backUpUnlessYielding(settings, mustYield, say);
    else await forgetEarlierFailure();
  } catch (error) {
    if (mustYield()) {
      rmSync(runFiles.nightlyBackup, { force: true });
      return say('the backup has given way to a stop or to xcatha-setup, and will be repeated');
    }
    say(`backup failed: ${errorText(error)}`);
    await recordFailure(error);
  }
}

/** Once the timer is turned off, no good backup would ever clear its last failure. */
async function forgetEarlierFailure(): Promise<void> {
  const { failure } = readBackupRuns(await queryCib(), localSetId());
  if (failure && Date.parse(failure.at) < statSync(configFile).ctimeMs)
    await deletePropertySet(propertySets.backupRuns);
}

/** Whether this node has tried recently, with the settings that it has now. */
function isPausing(): boolean {
  const [attempt, settings] = [runFiles.nightlyBackup, configFile].map((file) =>
    statSync(file, { throwIfNoEntry: false }),
  );
  return attempt !== undefined && isWithin(attempt.mtimeMs, retryMs) && (settings?.ctimeMs ?? 0) < attempt.mtimeMs;
}

/** A time far in the future is from a wrong clock, and must not hold the backups up. */
function isWithin(time: number, periodMs: number): boolean {
  return Math.abs(Date.now() - time) < periodMs;
}

/** Whether the cluster runs and manages all of the management node here, and the pair lacks this night's backup, or has lost its host. */
async function isDue(activeSince: number): Promise<boolean> {
  const deadline = Deadline.in(queryMs);
  const cluster = await queryCluster({ deadline }).catch(() => undefined);
  if (!cluster || cluster.situation.activeNode !== cluster.node) return false;
  if (!cluster.situation.resources.every(({ managed }) => managed)) return false;
  const { nightly } = readBackupRuns(cluster.cib, localSetId());
  const newest = await readLastBackup(cluster.cib, undefined, deadline, localSetId());
  const activeSeconds = uptimeSeconds() - activeSince;
  const last = Date.parse(nightly ?? '');
  const hasRunTonight = last >= startOfNight(new Date()).getTime() && last < Date.now() + hourMs;
  const isLeftToOthers = () => ownBackupJobs().length > 0 && isLeftToOwnJob(newest?.created, nightly, activeSeconds);
  const isOutOfReach = newest && !cluster.situation.nodes.some(({ name, online }) => online && name === newest.node);
  // A run that has given an unusable backup is not repeated.
  const replacesNewest = isOutOfReach && !isWithin(last, activeSeconds * 1000);
  if (!replacesNewest && (hasRunTonight || isLeftToOthers())) return false;
  const restores = await readAttribute(nodeAttributes.lastRestore, deadline);
  return ![...restores.values()].some((time) => isWithin(Date.parse(time), afterRestoreMs));
}

/** A site's own job replaces the timer only while it makes a backup every day. It may be a weekly one, or not run at all. */
export function isLeftToOwnJob(
  newest: string | undefined,
  ofTimer: string | undefined,
  activeSeconds: number,
): boolean {
  if (newest === undefined) return activeSeconds * 1000 < ownJobMs;
  return newest !== ofTimer && isWithin(Date.parse(newest), ownJobMs);
}

/** The last time at which a backup became due. */
export function startOfNight(now: Date): Date {
  const day = now.getHours() < backupHour ? now.getDate() - 1 : now.getDate();
  return new Date(now.getFullYear(), now.getMonth(), day, backupHour);
}

/** Makes a backup, and ends it as soon as it has to yield. @throws as backUp. */
async function backUpUnlessYielding(
  { directory, keep, exclude }: NightlySettings,
  mustYield: () => boolean,
  say: (line: string) => void,
): Promise<void> {
  const abort = new AbortController();
  const timer = setInterval(() => mustYield() && abort.abort(), watchMs);
  try {
    const io = { stop: abort.signal, say, warn: (text: string) => say(`warning: ${text}`) };
    const result = await backUp({ destination: directory, withInstall: false, exclude, keep, isNightly: true }, io);
    if ('activeOn' in result) return;
    for (const line of excludedPathLines(result.leftOut)) say(line);
    say(`backup complete: ${result.path}`);
  } finally {
    clearInterval(timer);
  }
}
