import { fstatSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Command } from 'commander';
import { Refusal } from '../../changes/runner/refusal';
import { lockHolder } from '../../host/lock';
import { locks } from '../../host/run-state';
import { openSyslog } from '../../host/syslog';
import { errorText } from '../../ocf/failure';
import { printable } from '../../ocf/parameters';
import { type OptionTexts, optionTable } from '../../options';
import { backUp, recordFailure } from '../backup/backup';
import { excludedPathLines } from '../backup/format';
import { ownBackupJobs } from '../settings/nightly-backup';
import { addSubcommand } from './command';
import { describeError } from './errors';
import { print, printToStderr } from './terminal';

const help = `
Examples:
  Before an upgrade, with the media and images:
    xcatha-setup backup /var/backups/xcat --with-install
  In /etc/cron.d on both nodes, in place of the nightly timer:
    0 3 * * * root /usr/sbin/xcatha-setup backup /var/backups/xcat --keep 14 >/dev/null

Each backup is a new directory in the given one, and its path is printed. What it leaves out, such as installation media and packed
images, is listed with its size on standard error, unless the output goes to /dev/null. On the passive node the command does nothing.
If there is too little room, it leaves out images and media, or else the largest directories, and warns.

Exit codes: 0 the backup is complete, or another node is active; 1 no backup was made, also because no node is active, or its
tables could not be restored, or it had no room for a directory of the site's; 2 refused.`;

/** Adds `xcatha-setup backup`. */
export function addBackupCommand(program: Command): void {
  addSubcommand(program, 'backup', 'save what is needed to rebuild the management node, while it runs')
    .argument('<directory>', 'where the backups are kept, away from the shared storage')
    .addHelpText('after', help)
    .action((directory: string, texts: OptionTexts) => run(directory, texts).catch(reportError));
}

async function run(directory: string, { withInstall = false, keep, exclude = [] }: OptionTexts): Promise<void> {
  const problem = keep === undefined ? undefined : optionTable.keep.problem(keep);
  if (problem !== undefined) throw new Refusal([`--keep "${keep}" ${problem}`]);
  for (const path of exclude) {
    const mistake = optionTable.exclude.problem(path);
    if (mistake !== undefined) throw new Refusal([`--exclude "${printable(path)}" ${mistake}`]);
  }
  if (directory === '') throw new Refusal(['the directory for the backups must not be empty']);
  if (process.getuid?.() !== 0) throw new Refusal(["a backup has xCAT's keys and passwords: run this as root"]);
  const log = openSyslog('xcatha-setup');
  const running = {
    stop: abortOnSignals(),
    say(text: string) {
      log(text);
      // Only on a terminal, because cron mails any output.
      if (process.stderr.isTTY) printToStderr(text);
    },
    warn(text: string) {
      log(`warning: ${text}`);
      printToStderr(`warning: ${text}`);
    },
  };
  const request = {
    destination: resolve(directory),
    withInstall,
    exclude,
    keep: keep === undefined ? undefined : Number(keep),
  };
  const result = await backUp(request, running).catch(async (error: unknown) => {
    log(`backup failed: ${errorText(error)}`);
    if (isFailedRun(error) && !running.stop.aborted) await recordFailure(error, request.destination);
    throw error;
  });
  if ('activeOn' in result) return running.say(`no backup on this node: ${result.activeOn} is active`);
  for (const line of excludedPathLines(result.leftOut)) {
    log(line);
    if (!isOutputDiscarded()) printToStderr(line);
  }
  const isPartial = result.leftOut.some(({ omitted }) => omitted === 'too-large');
  log(`backup ${isPartial ? 'incomplete' : 'complete'}: ${result.path}`);
  print(`${result.path}\n`);
  if (isPartial) process.exitCode = 1;
}

/** A refusal counts only for a site's job, which nobody watches, and not if another backup is running. */
function isFailedRun(error: unknown): boolean {
  if (!(error instanceof Refusal)) return true;
  return !process.stderr.isTTY && ownBackupJobs().length > 0 && lockHolder(locks.backup) === undefined;
}

function reportError(error: unknown): void {
  const { exitCode, messages } = describeError(error);
  process.exitCode = exitCode;
  for (const message of messages) printToStderr(message);
}

/** A backup can be aborted at any time without harm to a service, so it also ends when its terminal session does. */
function abortOnSignals(): AbortSignal {
  const controller = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
    process.on(signal, () => {
      if (!controller.signal.aborted) printToStderr(`${signal}: stopping the backup`);
      controller.abort();
    });
  }
  return controller.signal;
}

/** A nightly job that sends its output to /dev/null wants mail only for warnings and errors. */
function isOutputDiscarded(): boolean {
  return !process.stdout.isTTY && fstatSync(process.stdout.fd).isCharacterDevice();
}
