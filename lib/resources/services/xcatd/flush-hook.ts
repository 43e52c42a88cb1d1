import { rmSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { removeFile, replaceFile } from '../../../host/files/atomic-file';
import { readLocalFile } from '../../../host/files/local-file';
import { withSettings } from '../../../host/programs/perl';
import { openFiles } from '../../../host/programs/processes';
import { runOk } from '../../../host/programs/run';
import { commandForXcat } from '../../../host/programs/self';
import { runFiles } from '../../../host/run-state';
import type { Deadline } from '../../../ocf/deadline';
import { commandsWith } from '../../../xcat/commands';
import { xcatDirectories } from '../../../xcat/directories';
import { configurationDirectory } from '../../../xcat/layout';
import { makednsMark } from '../dns/main-files';
import { filesHookText } from './files-hook';
import flushHook from './flush-hook.pm';
import { holdHookText } from './request-hold';
import tftpHook from './tftp-hook.pm';

// A Perl module that makes xCAT flush a command's result before it reports success (docs/xcat.md, section 11). A plugin could not do
// that, because the plugins of a command run in parallel. It also refuses commands on a host that is not ready for them.

/** xcatd and every program that opens xCAT's tables load the modules in this directory. */
export const flushHookFile = `${xcatDirectories.perl.path}/xCAT_schema/xcatha.pm`;
const moduleDirectory = dirname(flushHookFile);

/** With this exit code, `updateHosts` refuses a command, and prints why. */
export const refusalCode = 75;

/** The commands that look up the nodes' addresses in /etc/hosts. */
export const commandsReadingHosts = commandsWith('readsHosts');

interface HookSettings {
  /** Runs after a command that writes files, with its name. */
  readonly flush: readonly string[];
  /** Runs before one of `commandsReadingHosts` or `commandsUsingFiles`, with its name. Any exit code but `refusalCode` is ignored. */
  readonly updateHosts: readonly string[];
  /** The commands that need the names or the key which the start could not restore. */
  readonly refused?: readonly string[];
}

/** The module is one file, which is joined from parts that each compile alone. `tables`: the directory of the SQLite files. */
export function flushHookText(
  { flush, updateHosts, refused = [] }: HookSettings,
  tables = configurationDirectory,
): string {
  const main = withSettings(flushHook, {
    writes_files: commandsWith('writesFiles'),
    flush,
    reads_hosts: commandsReadingHosts,
    update_hosts: updateHosts,
    tables,
    makedns_mark: basename(makednsMark),
    refusal_code: refusalCode,
  });
  // A running xcatd reads this line from the file, also one that has loaded an earlier release's module.
  const withRefusals = main.replace(/^# Refused commands:$/m, (label) => `${label} ${refused.join(' ')}`);
  return [withRefusals, holdHookText(), filesHookText(), tftpHook].join('\n');
}

/** An xcatd that starts afterwards loads it. @throws as runOk; system errors. */
export async function installFlushHook(refused: readonly string[], deadline: Deadline): Promise<void> {
  const text = flushHookText({
    flush: commandForXcat(['flush', '--once']),
    updateHosts: commandForXcat(['update-hosts']),
    refused,
  });
  if (readLocalFile(flushHookFile) === text) return;
  const copiedFile = join(runFiles.moduleCopy, basename(flushHookFile));
  if (isCopyMounted()) return replaceFile(copiedFile, text);
  // An earlier module must stop refusing commands, even if the new one cannot be written.
  if (refused.length === 0) removeFile(flushHookFile);
  try {
    await replaceFile(flushHookFile, text);
  } catch (error) {
    if (refused.length === 0) throw error;
    rmSync(runFiles.moduleCopy, { force: true, recursive: true });
    await runOk('cp', ['--archive', `${moduleDirectory}/.`, runFiles.moduleCopy], { deadline });
    await replaceFile(copiedFile, text);
    // Read-only, because a module that the site adds to the copy would be lost.
    await runOk('mount', ['--bind', '-o', 'ro', runFiles.moduleCopy, moduleDirectory], { deadline });
  }
}

/** @throws as runOk; system errors. */
export async function removeFlushHook(deadline: Deadline): Promise<void> {
  if (isCopyMounted()) await runOk('umount', ['--lazy', moduleDirectory], { deadline });
  rmSync(runFiles.moduleCopy, { force: true, recursive: true });
  removeFile(flushHookFile);
}

function isCopyMounted(): boolean {
  const [copy, visible] = [runFiles.moduleCopy, moduleDirectory].map((path) =>
    statSync(path, { throwIfNoEntry: false }),
  );
  return copy !== undefined && copy.dev === visible?.dev && copy.ino === visible.ino;
}

/** Whether this process of xcatd has loaded the module, which may have been replaced since. */
export function hasFlushHook(pid: number): boolean {
  return openFiles(pid).some(({ target }) => /\/xCAT_schema\/xcatha\.pm( \(deleted\))?$/.test(target));
}
