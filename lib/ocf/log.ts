import { appendFileSync, readlinkSync } from 'node:fs';
import { Deadline, raceTimeout } from './deadline';
import { errorText, tryCall } from './failure';
import { maskKeys } from './secrets';

/** The log of an action. */
export interface Log {
  debug(text: string): void;
  info(text: string): void;
  warning(text: string): void;
  error(text: string): void;
}

/** A log that discards everything, for callers that report the result themselves. */
export const noLog: Log = { debug: () => {}, info: () => {}, warning: () => {}, error: () => {} };

/** For the `catch` of a step that may fail: logs the error as a warning, after `what` if that is given. */
export function asWarning(log: Log, what?: string): (error: unknown) => undefined {
  return (error) => void log.warning(what === undefined ? errorText(error) : `${what}: ${errorText(error)}`);
}

type Level = keyof Log;

/**
 * A log whose `flush` waits until all lines have reached syslog, but at most half a second, so that a hung journal cannot block the action.
 */
export interface ActionLog extends Log {
  flush(): Promise<void>;
}

const priority: Record<Level, number> = { debug: 7, info: 6, warning: 4, error: 3 };
const facilities = 'kern user mail daemon auth syslog lpr news uucp cron authpriv ftp'.split(' ');
const flushLimitMs = 500;

/**
 * Opens the log that the cluster's environment specifies: syslog with HA_LOGFACILITY (unless it is "none" or unset), the file HA_LOGFILE,
 * and stderr if that is a terminal. Debug messages need HA_debug. Nothing is opened before the first line, since a successful monitor
 * writes none. After the `deadline`, `logger` is neither started nor waited for.
 */
export function openLog(tag: string, env: NodeJS.ProcessEnv, deadline = Deadline.in(Infinity)): ActionLog {
  const debugging = Number(env.HA_debug ?? env.HA_DEBUG ?? 0) > 0;
  const syslog = facilityNumber(env.HA_LOGFACILITY || env.HA_logfacility || 'none');
  let logger: ReturnType<typeof startLogger> | undefined;
  const write = (level: Level) => (text: string) => {
    if (level === 'debug' && !debugging) return;
    const line = maskKeys(text).replace(/[\r\n]+/g, ' | ');
    if (tryCall(() => readlinkSync('/proc/self/fd/2'))?.startsWith('/dev/pts/'))
      process.stderr.write(`${tag}: ${level}: ${line}\n`);
    appendToFile(env.HA_LOGFILE || env.HA_logfile, `${tag}: ${level.toUpperCase()}: ${line}`);
    if (syslog === undefined || (!logger && deadline.passed())) return;
    logger = (logger ?? startLogger(tag)).then((running) => {
      running.stdin.write(`<${syslog * 8 + priority[level]}>${line}\n`);
      return running;
    });
  };
  return {
    debug: write('debug'),
    info: write('info'),
    warning: write('warning'),
    error: write('error'),
    async flush() {
      const running = await logger;
      running?.stdin.end();
      if (running) await raceTimeout(running.ended, deadline.limit(flushLimitMs), undefined);
    },
  };
}

/** Starts the one `logger` process that receives all lines of an action, which keeps them in order. */
async function startLogger(tag: string) {
  const { spawn } = await import('node:child_process');
  const child = spawn('/usr/bin/logger', ['-t', tag, '--prio-prefix'], { stdio: ['pipe', 'ignore', 'ignore'] });
  const ended = new Promise<unknown>((resolve) => child.once('error', resolve).once('close', resolve));
  // A log that cannot be written must not make the action fail.
  child.stdin.on('error', () => {});
  return { stdin: child.stdin, ended };
}

function facilityNumber(name: string): number | undefined {
  const known = facilities.indexOf(name.toLowerCase());
  if (known >= 0) return known;
  const local = /^local([0-7])$/i.exec(name)?.[1];
  return local === undefined ? undefined : 16 + Number(local);
}

function appendToFile(file: string | undefined, line: string): void {
  if (!file?.startsWith('/') || file === '/dev/null') return;
  tryCall(() => appendFileSync(file, `${timestamp(new Date())} ${line}\n`, { mode: 0o640 }));
}

// Not toLocaleString: it loads the whole of ICU.
function timestamp(now: Date): string {
  const time = [now.getHours(), now.getMinutes(), now.getSeconds()].map((value) => String(value).padStart(2, '0'));
  return `${now.toDateString().slice(4, 10)} ${time.join(':')}`;
}
