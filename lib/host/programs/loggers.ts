import type { Deadline } from '../../ocf/deadline';
import { isBelow } from '../files/paths';
import { dropState, loadState, runRecords, storeState } from '../run-state';
import { openFiles } from './processes';
import { run } from './run';
import { unitProcesses } from './unit-processes';
import { stopUnit } from './units';

// The system logger runs on both nodes, and keeps its files open. After a path has been attached it would go on writing to the local
// files, and before a path is detached it keeps the shared file system busy.

export const loggerUnits: readonly string[] = ['rsyslog', 'syslog-ng'];

/** This socket restarts a stopped logger at the next message. */
const socket = 'syslog.socket';
const systemctlLimitMs = 5000;

/** The running loggers that have a file open in these paths, or may open one at any moment. */
function loggersUsing(paths: readonly string[]): string[] {
  const holdsLogs = paths.some((path) => isBelow(path, ['/var/log']));
  const uses = (pid: number) => holdsLogs || openFiles(pid).some(({ target }) => isBelow(target, paths));
  return loggerUnits.filter((unit) => unitProcesses(unit).some(uses));
}

/** Makes the logger open its files in these paths again. */
export async function reopenLogs(paths: readonly string[], deadline: Deadline): Promise<void> {
  const units = loggersUsing(paths);
  if (units.length > 0) await systemctl(['try-restart', '--no-block', ...units], deadline);
}

/** Stops the logger if it uses these paths, until `resumeLoggers`. One that does not stop is left to the caller. */
export async function pauseLoggers(paths: readonly string[], deadline: Deadline): Promise<void> {
  const units = loggersUsing(paths);
  if (units.length === 0) return;
  const sockets = (await systemctl(['is-active', socket], deadline)) ? [socket] : [];
  storeState(runRecords.pausedLoggers, [...new Set([...paused(), ...sockets, ...units])]);
  if (sockets.length > 0) await systemctl(['stop', '--no-block', socket], deadline);
  for (const unit of units)
    await stopUnit(unit, deadline.within(3 * systemctlLimitMs), systemctlLimitMs).catch(() => undefined);
}

/** Starts the paused loggers. If that fails, they stay recorded for the next call. */
export async function resumeLoggers(deadline: Deadline, warn?: (text: string) => void): Promise<void> {
  const units = paused();
  if (units.length === 0) return;
  // systemd limits how often a unit may start.
  await systemctl(['reset-failed', ...units], deadline);
  // Debian's rsyslog requires the socket, which does not start where rsyslog runs without being enabled.
  const start = ['start', '--no-block', '--job-mode=ignore-requirements', ...units];
  if (await systemctl(start, deadline)) dropState(runRecords.pausedLoggers);
  else warn?.(`systemctl start failed, so ${units.join(', ')} may still be stopped`);
}

function paused(): string[] {
  const units = loadState(runRecords.pausedLoggers);
  return Array.isArray(units) ? units : [];
}

async function systemctl(words: readonly string[], deadline: Deadline): Promise<boolean> {
  return (await run('systemctl', words, { deadline, timeoutMs: systemctlLimitMs })).code === 0;
}
