import { type FailedBackup, lastRunFailure, newestBackupTime } from '../../cluster/last-backup';
import { ageText, type Finding, ok, shortListText, unknown, warning } from '../../findings/finding';
import { remedy } from '../../findings/remedy';
import { shellWord } from '../../host/programs/shell-word';
import { isActive } from '../../host/programs/units';
import { type Check, check } from '../../inspection/check';
import { fact, NotApplicable, type Results, valueIfKnown, valueOrSkip } from '../../inspection/fact';
import type { Cluster } from '../../inspection/facts/cluster';
import type { FactQueries, Facts } from '../../inspection/queries';
import type { Deadline } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import { localTimeText } from '../../pacemaker/time';
import type { LastBackup } from '../../xcat/records/last-backup';
import { setUpTime } from '../../xcat/records/local-data-set';
import { inMemoryProblem, nightlySettings, nightlyTimer, ownBackupJobs } from '../settings/nightly-backup';
import { configFile } from '../settings/settings-file';

// What `check` and `status` say about the backups.

const dayMs = 24 * 3600_000;
/** With the timer turned off, a site's own job may be a weekly one. */
const overdueDays = { timer: 2, ownJob: 8 };

type BackupFacts = Results<ReturnType<typeof backupFactQueries>> & Pick<Facts, 'role' | 'now' | 'lastBackup'>;

export function backupFactQueries(site: FactQueries, deadline: Deadline) {
  return {
    backupSchedule: fact(async () => ({
      setUpAt: setUpTime(),
      jobs: ownBackupJobs(),
      usesTimer: nightlySettings().isOn,
      isTimerActive: await isActive(nightlyTimer, deadline),
    })),
    failedBackup: fact(async () =>
      lastRunFailure(
        valueIfKnown(await site.cluster())?.cib,
        await site.localSet(),
        valueIfKnown(await site.lastBackup()),
      ),
    ),
  };
}

export const backupCheck: Check<BackupFacts> = check(
  'database-dump',
  'the management node is backed up on a schedule',
  (facts) => {
    if (facts.role === 'plain') throw new NotApplicable('this node is not set up');
    const failure = valueIfKnown(facts.failedBackup);
    if (failure) return failedBackupFinding(failure);
    const { jobs, usesTimer, isTimerActive } = valueOrSkip(facts.backupSchedule);
    if (usesTimer && isTimerActive === undefined) return unknown(`systemd does not say whether ${nightlyTimer} runs`);
    if (usesTimer && !isTimerActive)
      return warning(`${nightlyTimer} does not run`, 'run xcatha-setup again on this node');
    const last = valueIfKnown(facts.lastBackup);
    if (usesTimer) return ageFinding(jobs.join(', ') || nightlyTimer, overdueDays.timer, facts);
    if (jobs.length > 0) return ageFinding(jobs.join(', '), overdueDays.ownJob, facts);
    // Another host may start the site's job.
    const ofManual = last && ageFinding('the nightly backup is off', overdueDays.ownJob, facts);
    if (ofManual?.severity === 'ok') return ofManual;
    return warning(
      'the nightly backup is off, and there is no recent backup',
      `remove nightly-backup from ${configFile}`,
    );
  },
);

/** The first backup is overdue as long after the set-up as any other is after the one before it. */
function ageFinding(schedule: string, limitDays: number, { lastBackup, backupSchedule, now }: BackupFacts): Finding {
  if (!('known' in lastBackup)) return ok(schedule);
  const last = lastBackup.known;
  const since = last ? new Date(last.created) : (valueOrSkip(backupSchedule).setUpAt ?? now);
  const isRecent = now.getTime() - since.getTime() < limitDays * dayMs;
  if (isRecent && !last) return ok(schedule);
  const evidence = `${schedule}; ${last ? `the newest backup is ${lastBackupText(last, now)}` : 'no backup has been made'}`;
  if (isRecent) return ok(evidence);
  const command = 'journalctl -t xcatha-nightly-backup -t xcatha-setup';
  return warning(
    evidence,
    remedy`the timer waits during maintenance; for other causes, run on the active node: ${{ command }}`,
  );
}

/** What `status` needs to know of this host in order to judge the age of the backups. */
export interface BackupDuty {
  readonly isOn: boolean;
  readonly setUpAt: Date | undefined;
  readonly now: Date;
}

/** A mistake in the settings does not turn the backups off. Throws system errors. */
export function backupDuty(): BackupDuty {
  return { isOn: tryCall(nightlySettings)?.isOn ?? true, setUpAt: setUpTime(), now: new Date() };
}

/** Says so if no host that is online has a recent backup, unless the pair is too new to have had one. */
export function noRecentBackupFinding(
  { cib, situation }: Cluster,
  dataSet: string | undefined,
  last: LastBackup | undefined,
  { isOn, setUpAt, now }: BackupDuty,
): Finding | undefined {
  if (!isOn || !setUpAt || situation.activeNode === undefined) return undefined;
  const online = situation.nodes.filter((node) => node.online).map(({ name }) => name);
  const since = last ? newestBackupTime(online, cib, dataSet, last) : setUpAt.getTime();
  if (since !== undefined && now.getTime() - since < overdueDays.timer * dayMs) return undefined;
  const evidence = 'no host that is online has a backup of the last two days';
  const directory = tryCall(nightlySettings)?.directory;
  if (directory === undefined || inMemoryProblem(directory)) return warning(evidence, `correct ${configFile}`);
  const command = `xcatha-setup backup ${shellWord(directory)}`;
  return warning(evidence, remedy`to make one now, run on the active node: ${{ command }}`);
}

export function lastBackupText({ created, node, path }: LastBackup, now: Date): string {
  return `${path} on ${node}, ${ageText(Math.max(0, now.getTime() - Date.parse(created)) / 1000)} old`;
}

export function failedBackupFinding({ at, node, reason, directory }: FailedBackup): Finding {
  const evidence = `the last run failed on ${node} at ${localTimeText(Date.parse(at) / 1000)}: ${reason}`;
  const advice = 'repair that; the next good backup clears this warning';
  const nightly = tryCall(nightlySettings);
  const destination = directory ?? (nightly?.isOn ? nightly.directory : undefined);
  if (destination === undefined || inMemoryProblem(destination)) return warning(evidence, advice);
  const command = `xcatha-setup backup ${shellWord(destination)}`;
  return warning(evidence, remedy`${advice}; to make one now, run on the active node: ${{ command }}`);
}

/** For shared storage that does not start. The hosts' own disks have the backups. `isDisk`: a restore can replace it with --device. */
export function lostStorageFinding(last: LastBackup | undefined, isDisk: boolean): Finding {
  const evidence = 'the shared storage cannot be mounted';
  if (!last)
    return warning(`${evidence}, and the cluster knows of no backup`, 'check its connection and its file system');
  const command = `xcatha-setup restore ${shellWord(last.path)}${isDisk ? ' --device NEW' : ''} --dry-run`;
  const first = isDisk ? 'make a file system on a new disk NEW, and ' : '';
  const plan = { command, host: last.node };
  return warning(
    `${evidence}; the last backup is ${last.path} on ${last.node}`,
    remedy`check its connection and its file system; if its data is lost, ${first}see what a restore needs ${plan}`,
  );
}

/** The reminder of the images that a restore could not bring back. */
export function unpackedImageFindings(names: readonly string[]): Finding[] {
  if (names.length === 0) return [];
  const command = `packimage ${shellWord(names[0] ?? '')}`;
  return [
    warning(
      `not packed since the restore, so nodes boot an older image or none: ${shortListText(names)}`,
      remedy`pack each on the active node, with your usual options, and repeat nodeset for its nodes: ${{ command }}`,
    ),
  ];
}
