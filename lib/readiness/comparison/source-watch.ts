import { once } from 'node:events';
import { lstatSync } from 'node:fs';
import { uptimeSeconds } from '../../host/clock';
import { changeStamp } from '../../host/files/fingerprint';
import { onDisk } from '../../host/files/lossless-text';
import { isAlive } from '../../host/programs/processes';
import { run } from '../../host/programs/run';
import { selfCommand } from '../../host/programs/self';
import { sharedStorage, storageTimeoutMs } from '../../host/storage/storage';
import { Deadline, sleep } from '../../ocf/deadline';
import { succeeds, tryCall } from '../../ocf/failure';
import { agedTables, copyFileTables, markedTables } from '../../resources/host-files/file-tables';
import { type LastRun, readLastRun, settleInChild } from '../../resources/host-files/report';
import { startedState } from '../../resources/services/started-services';
import { dataSetInUse } from '../../xcat/attached-data';

// A power cut or a move may follow an edit at once. So the active node looks at the files that move every second, from xcatha-clients.

const watchPeriodMs = 1000;
/** The pauses are this many times as long as the work, so that thousands of files, or one that always changes, cost little. */
const pauseFactor = { look: 200, save: 2, listing: 4 };
const longestPauseMs = 4000;
/** A look at the lists on the shared directory takes a process. */
const sharedPeriodMs = 2500;
/** A run that has failed, or has left something, is repeated after this time. */
const retryMs = 10_000;
const workMs = 60_000;
/** After this time, xcat-services is taken to be stopped on purpose. */
const startingSeconds = 60;

/** On the active node, saves the files that move whenever one changes, and lists this host again. */
export async function watchSources(stop: AbortSignal): Promise<void> {
  const listing = { isDue: false };
  await Promise.all([saveOnChange(listing, stop), listWhenDue(listing, stop), readTablesWhenAged(stop)]);
}

/** The start of xcatd's resource installs the files, and must not wait for a save. */
function hasStarted(): boolean {
  const state = startedState.all().find(({ services }) => services.some(({ name }) => name === 'xcatd'));
  if (state) return !state.starter || !isAlive(state.starter);
  return uptimeSeconds() - (dataSetInUse()?.since ?? Infinity) > startingSeconds;
}

async function saveOnChange(listing: { isDue: boolean }, stop: AbortSignal): Promise<void> {
  let watched: LastRun['watched'];
  let savedStamps: string | undefined;
  let retry: Deadline | undefined;
  const recentSharedStamps = sharedStampCache();
  for (let pauseMs = watchPeriodMs; await sleep(pauseMs, stop);) {
    if (!hasStarted()) {
      savedStamps = undefined;
      continue;
    }
    const began = performance.now();
    const local = watched?.local.map((path) => tryCall(() => changeStamp(lstatSync(onDisk(path))))).join();
    pauseMs = within(watchPeriodMs, longestPauseMs, (performance.now() - began) * pauseFactor.look);
    const stamps = `${local}${await recentSharedStamps(watched?.shared ?? [])}`;
    if (stamps === savedStamps && !retry?.passed()) continue;

    const saveBegan = performance.now();
    const failure = await settleInChild('save', Deadline.in(workMs), stop);
    const lastRun = readLastRun();
    listing.isDue ||= stamps !== savedStamps;
    savedStamps = stamps;
    watched = lastRun?.watched ?? watched;
    retry = failure || lastRun?.isIncomplete || markedTables().length > 0 ? Deadline.in(retryMs) : undefined;
    pauseMs = within(pauseMs, longestPauseMs, (performance.now() - saveBegan) * pauseFactor.save);
  }
}

function within(least: number, most: number, value: number): number {
  return Math.min(most, Math.max(least, value));
}

/** Returns a function like sharedStamps that repeats its last result for a while. */
function sharedStampCache(): (paths: readonly string[]) => Promise<string> {
  let last = { paths: '', stamps: '', expiry: Deadline.in(0) };
  return async (paths) => {
    if (last.expiry.passed() || last.paths !== paths.join())
      last = { paths: paths.join(), stamps: await sharedStamps(paths), expiry: Deadline.in(sharedPeriodMs) };
    return last.stamps;
  };
}

async function sharedStamps(paths: readonly string[]): Promise<string> {
  const directory = dataSetInUse()?.directory;
  if (directory === undefined || paths.length === 0) return '';
  const words = ['/usr/bin/stat', '--format=%i %s %z', '--', ...paths];
  const result = await sharedStorage(directory, Deadline.in(storageTimeoutMs))
    .run(words)
    .catch(() => undefined);
  return result?.stdout ?? '';
}

async function listWhenDue(listing: { isDue: boolean }, stop: AbortSignal): Promise<void> {
  for (let pauseMs = 0; await sleep(Math.max(watchPeriodMs / 4, pauseMs), stop);) {
    const began = performance.now();
    if (listing.isDue) {
      listing.isDue = false;
      const [program = '', ...args] = selfCommand(['compare', '--now']);
      await succeeds(run(program, args, { timeoutMs: workMs, stop }));
    }
    pauseMs = (performance.now() - began) * pauseFactor.listing;
  }
}

async function readTablesWhenAged(stop: AbortSignal): Promise<void> {
  const stopped = once(stop, 'abort');
  for (let pauseMs = watchPeriodMs; await sleep(pauseMs, stop);) {
    if (!hasStarted()) continue;
    // The unit's stop must not wait for xcatd.
    await Promise.race([succeeds(copyFileTables(agedTables(), Deadline.in(workMs))), stopped]);
    pauseMs = retryMs;
  }
}
