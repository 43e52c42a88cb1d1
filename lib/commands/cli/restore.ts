import { resolve } from 'node:path';
import type { Command } from 'commander';
import { Refusal } from '../../changes/runner/refusal';
import type { OptionTexts } from '../../options';
import { hasOnlyTables } from '../backup/format';
import { postponeNightlyBackup } from '../backup/nightly';
import { chooseSource } from '../backup/restore/choice';
import { restoreOptions } from '../backup/restore/request';
import { isPlaceAside } from '../backup/restore/set-aside';
import type { RestoreSource } from '../backup/restore/source';
import { ChangeRunner } from './change-runner';
import { addOptions, addSubcommand, explicitOptions } from './command';
import { groupSetupOptions } from './help-groups';
import { refuseSetupOptions, restoreTables } from './restore-tables';
import { performSetup } from './setup-changes';

const help = `
Examples:
  After a mistake in xCAT's tables, on the active node, while the pair keeps running:
    xcatha-setup restore /var/backups/xcat --tables --dry-run
    xcatha-setup restore /var/backups/xcat --tables
    xcatha-setup restore /var/backups/xcat --tables --only-nodes 'cn[01-20],gpu'
  After damage to the shared data, on the active node; the present data is set aside:
    xcatha-setup restore /var/backups/xcat --replace
  The same, if a path of --share is damaged too:
    xcatha-setup restore /var/backups/xcat --replace --take-back /var/spool/slurmctld
  After the loss of the shared disk, with an empty file system on a new one:
    xcatha-setup restore /var/backups/xcat --device /dev/mapper/new
  Onto other empty storage, or on new hosts:
    xcatha-setup restore /var/backups/xcat

The other options are those of the set-up. They are needed only on new hosts, for what neither the backup nor the cluster has: fencing,
and storage that has changed. Then run xcatha-setup on the second host.

Exit codes: 0 restored; 1 a step failed, the run was interrupted, or the data is restored but the group could not be enabled;
2 refused, nothing was changed.`;

/** Adds `xcatha-setup restore`. Without --tables, it is a set-up whose options and data come from a backup. */
export function addRestoreCommand(program: Command): void {
  const command = addSubcommand(
    program,
    'restore',
    "bring back xCAT's tables, or the whole management node, from a backup",
  )
    .argument(
      '<directory>',
      'a backup, a directory of backups (the newest is used), the output of dumpxCATdb, or what --replace has set aside',
    )
    .addHelpText('after', help);
  groupSetupOptions(addOptions(command, 'setup'), 'Taken from the backup or the cluster, unless given:');
  // A restore cannot change the address.
  command.options.find((option) => option.attributeName() === 'changeAddress')?.hideHelp();
  command.action((directory: string) => {
    const path = resolve(directory);
    const given = explicitOptions(command);
    return ChangeRunner.run(program.name(), given, async (driver) => {
      if (given.tables) refuseSetupOptions(command);
      // A configuration file may still name a former disk.
      const mayChangeDisk = command.getOptionValueSource('device') === 'cli';
      const work = (stop: AbortSignal) =>
        given.tables ? restoreTables(driver, path, given, stop) : restore(driver, path, given, mayChangeDisk, stop);
      return driver.exclusively((stop) => work(stop).finally(postponeNightlyBackup));
    });
  });
}

async function restore(
  driver: ChangeRunner,
  directory: string,
  given: OptionTexts,
  mayChangeDisk: boolean,
  stop: AbortSignal,
): Promise<void> {
  if (given.onlyNodes || given.onlyTables) throw new Refusal(['--only-nodes and --only-tables need --tables']);
  const { say } = driver.session;
  const source: RestoreSource = isPlaceAside(directory)
    ? { path: directory }
    : await chooseSource(directory, stop, say, { withStorage: !mayChangeDisk, isDryRun: Boolean(given.dryRun) });
  if (source.backup && hasOnlyTables(source.backup))
    throw new Refusal([`${source.path} has only xCAT's tables: restore it with --tables`]);
  await performSetup(driver, await restoreOptions(source, given, say, stop, mayChangeDisk));
}
