import { resolve } from 'node:path';
import type { Command } from 'commander';
import { restoreOptions } from '../backup/restore/request';
import { openSource } from '../backup/restore/source';
import { awaitJoin } from '../cluster/state/joining';
import { takenText } from '../setup/known-options';
import type { OptionTexts, SetupOptions } from '../site/options';
import { addOptions, addSubcommand, givenTexts } from './command';
import { changeNode, reportingErrors } from './interaction';

const help = `
Examples:
  On one node of a pair whose shared directory is empty:
    xcatha-setup restore /var/backups/xcat --dry-run
    xcatha-setup restore /var/backups/xcat

The options are those of the set-up. They are needed only on new hosts, for what neither the backup nor the cluster has: fencing, and
storage that has changed. Then run xcatha-setup on the second host.

Exit codes: 0 restored; 1 a step failed and the run was rolled back, or the run was interrupted; 2 refused, nothing was changed.`;

/** Adds `xcatha-setup restore`, which derives the options from a backup and passes them to the set-up's `perform`. */
export function addRestoreCommand(
  program: Command,
  perform: (options: SetupOptions, stop: AbortSignal) => Promise<void>,
): void {
  const command = addSubcommand(program, 'restore', 'bring the management node back on empty storage')
    .argument('<directory>', 'a backup, a directory of backups (the newest is used), or the output of dumpxCATdb')
    .addHelpText('after', help);
  addOptions(command, 'setup').action((directory: string) =>
    reportingErrors(() =>
      changeNode(async (stop) => perform(await optionsFor(directory, givenTexts(command), stop), stop)),
    ),
  );
}

async function optionsFor(directory: string, given: OptionTexts, stop: AbortSignal): Promise<SetupOptions> {
  const say = (text: string) => process.stderr.write(`xcatha-setup: ${text}\n`);
  if (process.stderr.isTTY) process.stderr.write(`verifying ${directory} ...\n`);
  const source = await openSource(resolve(directory), stop);
  const { path, backup } = source;
  if (backup) say(`the backup ${path} is intact; it was made on ${backup.node} at ${backup.created}`);
  await awaitJoin(say);
  return restoreOptions(source, given, ({ taken }) => {
    for (const one of taken) say(takenText(one));
  });
}
