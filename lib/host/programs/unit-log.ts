import type { Deadline } from '../../ocf/deadline';
import { redact } from '../../ocf/secrets';
import { type OutputLine, outputLines, summarizeErrors } from './error-line';
import { run } from './run';

/** Lines that systemd logs for any unit that fails or ends, whatever the cause. Most others of that kind have the priority "info". */
const commonplace =
  /^(Stopp(ed|ing)|Started) |Failed to start |Failed with result |Control process exited|Consumed .* CPU time|Killing process |Found left-over|indicates unclean termination/;

/** What follows the line that says how a unit has ended. */
const afterEnd = /Consumed .* CPU time|scheduling restart/;

/** The unit was ended from outside, so its own errors are not the cause. */
const killed = /code=killed, status=9\/KILL|killed by the OOM killer/;

/** xcatd logs this at each start if the service tftp has the port, after in.tftpd's own complaint, and works on. */
const ownTftpFailed = /Can not execute command \S*in\.tftpd/;

/** Older log entries do not explain why a unit has just ended, ms. */
export const recentLogMs = 120_000;

/** A line of the journal, and whether it is the service manager's. */
export interface JournalLine extends OutputLine {
  readonly byManager: boolean;
  /** It has the syslog priority "info" or lower. */
  readonly isRoutine?: boolean;
}

/**
 * Why a unit failed, in one line without secrets; empty if its log does not say. Only entries after `since` count (ms since the
 * epoch). `logFile` is the end of a log that the daemon writes instead of the journal.
 */
export async function unitError(unit: string, since: number, deadline: Deadline, logFile = ''): Promise<string> {
  return journalError(await readUnitJournal(unit, deadline, since), logFile);
}

/** What a unit's processes have logged during its last run, without secrets. */
export async function lastRunLog(unit: string, deadline: Deadline, since = 0): Promise<string> {
  const own = lastRun(await readUnitJournal(unit, deadline, since)).filter(({ byManager }) => !byManager);
  return own.map(({ text }) => redact(text)).join('\n');
}

/** Whether a unit's last job was a stop, after `since` (ms since the epoch). systemd logs "Stopped" for no other end of a unit. */
export async function wasStoppedOnRequest(unit: string, since: number, deadline: Deadline): Promise<boolean> {
  const lines = await readUnitJournal(unit, deadline, since);
  const job = lines.findLast(({ text, byManager }) => byManager && /^(Starting|Started|Stopped) /.test(text));
  return job?.text.startsWith('Stopped') ?? false;
}

/** The latest lines in the journal of a unit, of earlier starts too; none when the journal cannot be asked. */
export async function readUnitJournal(unit: string, deadline: Deadline, since = 0): Promise<JournalLine[]> {
  // systemctl returns before journald has stored the daemon's last lines.
  await run('journalctl', ['--sync'], { deadline, timeoutMs: 2000 });
  const format = ['-o', 'json', '--output-fields=_PID,PRIORITY,MESSAGE', '--no-pager'];
  const args = ['-u', `${unit}.service`, '-n', '200', ...format];
  const journal = await run('journalctl', args, { deadline, timeoutMs: 3000 });
  return journal.code === 0 ? parseJournal(journal.stdout, since) : [];
}

/** Extracts the cause of a failure from journal lines: the daemon's own error if there is one, otherwise systemd's report of its exit. */
export function journalError(journal: readonly JournalLine[], logFile = ''): string {
  const lines = lastRun(journal);
  const manager = lines.filter(({ byManager }) => byManager);
  const kill = manager.find(({ text }) => killed.test(text))?.text;
  // The daemon has survived what it logged up to here.
  const survived = lines.findLastIndex(({ text, byManager }) =>
    byManager ? kill !== undefined && text.startsWith('Started ') : ownTftpFailed.test(text),
  );
  const own = summarizeErrors(
    lines.slice(survived + 1).filter(({ byManager }) => !byManager),
    outputLines(logFile),
  );
  if (own.isError) return kill === undefined ? own.text : `${kill}; ${own.text}`;
  const notable = manager.filter((line) => !line.isRoutine || summarizeErrors([line]).isError);
  const ending = notable.find(({ text }) => !commonplace.test(text))?.text;
  const result = notable.at(-1) ?? manager.findLast(({ text }) => !afterEnd.test(text));
  return [ending, own.text].filter(Boolean).join('; ') || (result?.text ?? '');
}

/** The lines since the unit's last start. An automatic restart that has not failed yet does not count as a start. */
function lastRun(lines: readonly JournalLine[]): readonly JournalLine[] {
  const last = (pattern: RegExp, among = lines) =>
    among.findLastIndex(({ text, byManager }) => byManager && pattern.test(text));
  const restart = last(/Scheduled restart job/);
  const ended = restart > last(/Failed with result /) ? lines.slice(0, restart) : lines;
  // A unit of Type=simple logs only "Started".
  const starting = last(/^Starting /, ended);
  return ended.slice((starting < 0 ? last(/^Started /, ended) : starting) + 1);
}

interface JournalEntry {
  /** An array of bytes if the message has unprintable characters. */
  readonly MESSAGE?: string | number[] | null;
  readonly PRIORITY?: string;
  readonly _PID?: string;
  readonly __REALTIME_TIMESTAMP?: string;
}

const errorPriority = 3;
const infoPriority = 6;

/** Parses the output of `journalctl -o json`. Entries before `since` (ms since the epoch) are left out. */
export function parseJournal(output: string, since = 0): JournalLine[] {
  const entries = output.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line) as JournalEntry]));
  return entries.flatMap(({ MESSAGE: message, PRIORITY: priority, _PID: pid, __REALTIME_TIMESTAMP: microseconds }) => {
    if (Number(microseconds) / 1000 < since) return [];
    const lines = outputLines(Array.isArray(message) ? Buffer.from(message).toString() : (message ?? ''));
    const origin = {
      byManager: pid === '1',
      isError: Number(priority) <= errorPriority,
      isRoutine: Number(priority) >= infoPriority,
    };
    return lines.filter(({ text }) => text.trim() !== '').map(({ text }) => ({ text, ...origin }));
  });
}
