import { resolve } from 'node:path';
import type { Command } from 'commander';
import { awaitJoin } from '../../cluster/state/joining';
import { trackWait } from '../../host/waiting';
import type { OptionTexts } from '../../options';
import { restoreOptions } from '../backup/restore/request';
import { openSource } from '../backup/restore/source';
import { ChangeRunner } from './change-runner';
import { addOptions, addSubcommand, explicitOptions } from './command';
import { groupSetupOptions } from './help-groups';
import { performSetup } from './setup-changes';

const help = `
Examples:
  On one node of a pair whose shared directory is empty:
    xcatha-setup restore /var/backups/xcat --dry-run
    xcatha-setup restore /var/backups/xcat

The options are those of the set-up. They are needed only on new hosts, for what neither the backup nor the cluster has: fencing, and
storage that has changed. Then run xcatha-setup on the second host.

Exit codes: 0 restored; 1 a step failed and the run was rolled back, the run was interrupted, or the data is restored but the
group could not be enabled; 2 refused, nothing was changed.`;

/** Adds `xcatha-setup restore`, a set-up whose options and data come from a backup. */
export function addRestoreCommand(program: Command): void {
  const command = addSubcommand(program, 'restore', 'bring the management node back on empty storage')
    .argument('<directory>', 'a backup, a directory of backups (the newest is used), or the output of dumpxCATdb')
    .addHelpText('after', help);
  groupSetupOptions(addOptions(command, 'setup'), 'Taken from the backup or the cluster, unless given:');
  // A restore cannot change the address.
  command.options.find((option) => option.attributeName() === 'changeAddress')?.hideHelp();
  command.action((directory: string) => {
    const path = resolve(directory);
    const given = explicitOptions(command);
    return ChangeRunner.run(program.name(), given, (driver) =>
      driver.exclusively((stop) => restore(driver, path, given, stop)),
    );
  });
}

async function restore(driver: ChangeRunner, directory: string, given: OptionTexts, stop: AbortSignal): Promise<void> {
  const { say } = driver.session;
  const source = await trackWait(`the verification of ${directory}`, () => openSource(directory, stop));
  const { path, backup } = source;
  if (backup) say(`the backup ${path} is intact; it was made on ${backup.node} at ${backup.created}`);
  await awaitJoin(say);
  await performSetup(driver, await restoreOptions(source, given, say));
}
