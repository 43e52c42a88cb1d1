import { openLog } from '../../ocf/log';
import { printable } from '../../ocf/parameters';
import { runningAction } from '../stall';
import { identityOf, killProcess, programName } from './processes';

/** The signals that have been logged, each with its process. Callers repeat a signal until it works. */
const logged = new Set<string>();

/** Signals processes, and logs that with the reason. Ignores those that are gone. Throws other system errors. */
export function signalProcesses(pids: readonly number[], signal: NodeJS.Signals, reason: string): void {
  logSignal(pids, signal, reason);
  for (const pid of pids) killProcess(pid, signal);
}

/** Logs a signal that is about to be sent: in the log of the running action, or else to syslog. */
export function logSignal(pids: readonly number[], signal: string, reason: string): void {
  const keyOf = (pid: number) => `${signal} ${pid} ${identityOf(pid)?.startTime} ${reason}`;
  const unlogged = pids.filter((pid) => identityOf(pid) !== undefined && !logged.has(keyOf(pid)));
  if (unlogged.length === 0) return;
  for (const pid of unlogged) logged.add(keyOf(pid));

  const names = unlogged.map((pid) => `${printable(programName(pid))} (${pid})`);
  writeLine(signal === 'SIGKILL' ? 'warning' : 'info', `sending ${signal} to ${names.join(', ')}: ${reason}`);
}

function writeLine(level: 'info' | 'warning', line: string): void {
  const action = runningAction();
  if (action) {
    action.log[level](line);
    return;
  }
  const syslog = openLog(`xcatha[${process.pid}]`, { HA_LOGFACILITY: 'daemon' });
  syslog[level](line);
  // A log that cannot be written must not make the command fail.
  syslog.flush().catch(() => undefined);
}
