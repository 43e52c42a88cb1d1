import { listeningPorts } from '../../../host/network/ports';
import { signalProcesses } from '../../../host/programs/signals';
import { readUnitJournal } from '../../../host/programs/unit-log';
import { startUnit, stopUnit } from '../../../host/programs/units';
import { clearStall, stallTimeoutMs } from '../../../host/stall';
import { type Deadline, waitUntil } from '../../../ocf/deadline';
import { Failure, type Problem, tryCall } from '../../../ocf/failure';
import { startedBeforeAttach } from '../../../xcat/attached-data';
import { parseCfgloc, readCfgloc } from '../../../xcat/cfgloc';
import { type DatabaseInUse, databaseInUse, readTableFile, type SiteTable } from '../../../xcat/client';
import { xcatdUnit } from '../../../xcat/layout';
import { readWorkingSite, workingSiteOf } from '../../../xcat/working-site';
import { databaseProblem } from '../xcatd/health-check';
import { orphanedTftp, portOwnerText, xcatdProblem, xcatdProcesses, xcatdStopTimeoutMs } from '../xcatd/service';
import { resumeProcesses } from './stop-service';
import { type RetryContext, runWithRetries } from './with-retries';

interface StartEvents {
  /** Called as soon as xcatd listens, before it is queried. */
  readonly onUp: () => void;
  /** Decides whether the start succeeds although xcatd does not start, or refuses the queries. */
  readonly isExcused: (failure: Failure) => Promise<boolean>;
  readonly whyDatabaseWaits: () => Promise<Problem | undefined>;
}

/**
 * Starts xcatd and verifies that it uses the expected database, since it would also start on a passive node's empty local tables.
 * `saved` has the expected ports. Returns the site settings and the database host (undefined with SQLite). After an excused failure,
 * xcatd may be down.
 * @throws Failure `wrong-data`, or the reason why xcatd does not start.
 */
export async function startXcatd(
  database: string,
  saved: SiteTable,
  context: RetryContext,
  events: StartEvents,
): Promise<{ readonly site: SiteTable; readonly databaseHost: string | undefined }> {
  const work = () => tryStart(saved, context, events);
  const [inUse, site] = await runWithRetries('start', 'xcatd', work, context);
  const databaseHost = await hostInCfgloc(context.deadline);
  const problem = inUse && databaseProblem(inUse, { database, databaseHost });
  if (!problem) return { site, databaseHost };
  await stopUnit(xcatdUnit, context.deadline, xcatdStopTimeoutMs);
  throw problem;
}

/** The host of the database server that xcatd is to work on; undefined with SQLite. @throws Failure `storage-*`. */
async function hostInCfgloc(deadline: Deadline): Promise<string | undefined> {
  return parseCfgloc(await readCfgloc(deadline)).host;
}

async function tryStart(
  saved: SiteTable,
  { deadline, log }: RetryContext,
  { onUp, isExcused, whyDatabaseWaits }: StartEvents,
): Promise<readonly [DatabaseInUse | undefined, SiteTable]> {
  const there = xcatdProcesses();
  const { xcatdPort } = there.length === 0 ? await siteWithFreePorts(saved, deadline) : saved;
  // An incomplete xcatd, or one that works on this node's own data, is stopped first.
  if (there.length > 0 && (xcatdProblem(saved, false) || there.some(startedBeforeAttach)))
    await stopUnit(xcatdUnit, deadline, xcatdStopTimeoutMs);
  // A failed try needs time to stop xcatd, and to give its reason.
  const trying = deadline.reserving(Math.min(xcatdStopTimeoutMs, deadline.remaining() / 3));
  let lock: Failure | undefined;
  // A restart cannot end a lock, so that is no standstill of xcatd.
  const lookForLock = async () => {
    const why = await whyDatabaseWaits();
    if (why?.id === 'db-locked' && !lock) log.warning(`the start of xcatd is delayed: ${why.message}`);
    lock = why?.id === 'db-locked' ? new Failure(why.id, why.message) : undefined;
    if (lock) clearStall('xcatd');
  };
  const lookout = setInterval(lookForLock, Math.min(10_000, stallTimeoutMs() / 2));
  try {
    const patience = Math.min(Math.max(300_000, stallTimeoutMs()), Math.max(60_000, deadline.remaining() / 2));
    const isUp = unblockXcatdStart(startUnit(xcatdUnit, trying.within(patience)));
    await untilListening(xcatdPort, isUp, deadline);
    onUp();
    // Query sequentially: xCAT's clients are expensive, and other services have been waiting for xcatd too.
    const questions = databaseInUse(trying)
      .then(async (inUse) => [inUse, await readWorkingSite(trying)] as const)
      .catch(async (error: unknown) => {
        if (!(error instanceof Failure && (await isExcused(error)))) throw error;
        const site = readTableFile('site', deadline).then(workingSiteOf);
        return [undefined, await site.catch(() => saved)] as const;
      });
    const [answers] = await Promise.all([questions, isUp]);
    return answers;
  } catch (error) {
    const reason = lock ?? (await databaseWaitFailure(deadline)) ?? error;
    await stopUnit(xcatdUnit, deadline, xcatdStopTimeoutMs);
    const hasNotStarted = reason instanceof Failure && reason.id === 'unit-start';
    if (hasNotStarted && (await isExcused(reason))) return [undefined, saved];
    throw reason;
  } finally {
    clearInterval(lookout);
  }
}

/**
 * Waits until xcatd listens on its port, which happens half a second before its unit is up, or until the unit is up. Throws what `isUp`
 * throws.
 */
async function untilListening(port: number, isUp: Promise<void>, deadline: Deadline): Promise<void> {
  let hasEnded = false;
  const unitIsUp = isUp.finally(() => {
    hasEnded = true;
  });
  const listens = () => hasEnded || listeningPorts().has('tcp', port);
  await Promise.race([unitIsUp, waitUntil(listens, deadline, 200)]);
}

/**
 * Keeps systemd from waiting minutes for a broken start. If xcatd is killed while it starts, its leftover in.tftpd is killed too, so that
 * systemd sees the failure. Stopped xcatd processes (SIGSTOP) are continued. Throws what `isStarted` throws.
 */
async function unblockXcatdStart(isStarted: Promise<void>): Promise<void> {
  const help = () => {
    signalProcesses(orphanedTftp(), 'SIGKILL', 'xcatd has died during its start, and left its TFTP server behind');
    resumeProcesses(xcatdUnit);
  };
  const look = setInterval(() => tryCall(help), 1000);
  await isStarted.finally(() => clearInterval(look));
}

/** Without its database, xcatd retries for minutes, and `systemctl start` with it (docs/xcat.md, section 3). */
async function databaseWaitFailure(deadline: Deadline): Promise<Failure | undefined> {
  // Lines of earlier tries count too: the last one may have been too short to log anything.
  const lines = await readUnitJournal(xcatdUnit, deadline);
  const isWaiting = /waiting the database|Failed to connect to site table/i;
  if (!lines.slice(-15).some(({ text }) => isWaiting.test(text))) return undefined;
  const databaseHost = await hostInCfgloc(deadline).catch(() => undefined);
  const where = databaseHost === undefined ? '' : ` on ${databaseHost}`;
  const advice = 'check that server and /etc/xcat/cfgloc';
  return new Failure('xcatd-waits', `xcatd does not start: it waits for its database${where}; ${advice}`);
}

/**
 * xcatd takes its ports over from an older xcatd, but fails with an obscure error if another program holds them. The site table may have
 * been corrected since its settings were saved. @throws Failure `port-taken`.
 */
async function siteWithFreePorts(saved: SiteTable, deadline: Deadline): Promise<SiteTable> {
  if (takenPort(saved) === undefined) return saved;
  const table = readTableFile('site', deadline.within(deadline.remaining() / 3));
  const site = await table.then(workingSiteOf).catch(() => saved);
  const port = takenPort(site);
  if (port === undefined) return site;
  const holder = portOwnerText('tcp', port) ?? 'another program';
  throw new Failure('port-taken', `tcp port ${port} of xcatd is held by ${holder}; stop it`);
}

function takenPort({ xcatdPort, installPort }: SiteTable): number | undefined {
  const listening = listeningPorts();
  return [xcatdPort, installPort].find((port) => listening.has('tcp', port));
}
