import { type Command, Option } from 'commander';
import { Refusal } from '../../changes/runner/refusal';
import { awaitJoin } from '../../cluster/state/joining';
import { reworded, toObservation } from '../../findings/finding';
import type { OptionTexts } from '../../options';
import { completeOptions, inheritedOptionsText } from '../setup/inherited-options';
import { registeredFileSystem } from '../setup/new-disk/change';
import { lacksRequiredOption, readOptions } from '../setup/read-options';
import { addFormerAddress } from '../setup/resolve-options';
import { addBackupCommand } from './backup';
import { ChangeRunner } from './change-runner';
import { addCheckCommand } from './check';
import { addOptions, explicitOptions, newProgram, runProgram, usageError } from './command';
import { addConfigFile } from './config-file';
import { addGenerateCommand } from './generate';
import { groupSetupOptions } from './help-groups';
import { addRemoveCommands } from './remove';
import { addRestoreCommand } from './restore';
import { addRetireCommand } from './retire';
import { performSetup } from './setup-changes';
import { addStatusCommand } from './status';
import { addSyncCommand } from './sync';

const examples = `
Examples:
  On the first node:
    xcatha-setup -p /shared -i eth0 -v 10.0.0.100 -n xcatmn
  On the second node, on a host that replaces another, after an upgrade, or to continue an interrupted run:
    xcatha-setup
  Also register fencing devices:
    xcatha-setup -p /shared -i eth0 -v 10.0.0.100 -n xcatmn \\
      --fence mn1=fence_ipmilan:lanplus=1,ip=10.0.1.11,username=root,password=@/root/ipmi.password \\
      --fence mn2=fence_ipmilan:lanplus=1,ip=10.0.1.12,username=root,password=@/root/ipmi.password
  Replicate a blank disk of each node with DRBD, and mount it on the shared directory:
    xcatha-setup -p /shared -i eth0 -v 10.0.0.100 -n xcatmn --drbd /dev/sdb --fence ... --fence ...
  Show the plan without changing anything:
    xcatha-setup -p /shared -i eth0 -v 10.0.0.100 -n xcatmn --dry-run
  If the cluster resource fs-shared mounts the shared directory:
    xcatha-setup -p /shared -i eth0 -v 10.0.0.100 -n xcatmn --after fs-shared --serve-at-once
  Give the management node another address and name, on the active node:
    xcatha-setup --change-address -v 10.0.0.101 -n xcat
  Copy the data to another shared disk and switch to it, on the active node:
    xcatha-setup --device /dev/mapper/new
  Roll back an interrupted run:
    xcatha-setup rollback
  Show the active node and check the pair (see status --help and check --help for their exit codes):
    xcatha-setup status
    xcatha-setup check
  Make the other host's files like this host's, where they keep the pair from being ready:
    xcatha-setup sync
  Save the management node, and bring it back after the loss of the shared storage:
    xcatha-setup backup /var/backups/xcat
    xcatha-setup restore /var/backups/xcat
  Take a path, a unit or an address out of the pair, first on the active node, then on the passive node:
    xcatha-setup retire --share /var/spool/slurmctld --unit slurmctld
  Remove the set-up, first on the active node, then on the passive node:
    xcatha-setup remove --dry-run
    xcatha-setup remove

Exit codes: 0 done, or nothing to do; 1 a step failed and the run was rolled back, or the run was interrupted (the output lists the
completed steps); 2 refused, nothing was changed.`;

/** The program xcatha-setup. Returns its exit code. */
export function runSetup(args: readonly string[]): Promise<number> {
  return runProgram(setupCommand(), args);
}

/** Defines the command line of xcatha-setup. The keys of the configuration file are derived from it. */
export function setupCommand(): Command {
  const description =
    'Sets up this node as one of a high-availability pair of xCAT management nodes, and registers the cluster resources. On an existing pair, give only the options that are new.';
  const program = newProgram('xcatha-setup', '[-p DIRECTORY -i NIC -v ADDRESS] [options]', description, examples);
  program.configureOutput({
    outputError: (text, write) => {
      // If the program has its own action, commander reports an unknown command as an excess argument.
      const isNoCommand = text.startsWith('error: too many arguments. ');
      write(usageError(isNoCommand ? `there is no command "${program.args[0]}"` : text, program.name()));
    },
  });
  groupSetupOptions(addOptions(program, 'setup'), 'Every new pair needs:');
  // xCAT's xcatha.py needs this flag for what this program does by default.
  program.addOption(new Option('-s, --setup').hideHelp());
  addSyncCommand(program);
  addRetireCommand(program);
  addRemoveCommands(program);
  addBackupCommand(program);
  addRestoreCommand(program);
  addGenerateCommand(program);
  addCheckCommand(program);
  addStatusCommand(program);
  const placed = addConfigFile(program);
  // Adds the configuration file's name and line to each refusal of an option that was set there.
  const withLocations = (error: unknown) => {
    throw error instanceof Refusal ? new Refusal(error.problems.map((problem) => reworded(problem, placed))) : error;
  };
  return program.action(() => {
    const given = explicitOptions(program);
    const onCommandLine = Object.keys(given).filter((name) => program.getOptionValueSource(name) === 'cli');
    return ChangeRunner.run(program.name(), given, (driver) =>
      setUp(driver, given, onCommandLine).catch(withLocations),
    );
  });
}

/** Runs the set-up with the given options, completed with those that the pair already has. @throws Refusal. */
async function setUp(driver: ChangeRunner, given: OptionTexts, onCommandLine: readonly string[]): Promise<void> {
  const { say } = driver.session;
  await awaitJoin(say);
  const mounted = onCommandLine.includes('device') ? await registeredFileSystem() : undefined;
  const ofDisk = mounted && { fstype: mounted.type, ...(mounted.options && { mountOptions: mounted.options }) };
  const { texts, taken } = await completeOptions({ ...ofDisk, ...given });
  for (const one of taken) say(toObservation(inheritedOptionsText(one)));
  if (lacksRequiredOption(texts))
    say('found no earlier set-up; to take its options, run this as root on a node that has joined the cluster');
  const options = { ...readOptions(texts, given), given: Object.keys(given), onCommandLine };
  await driver.exclusively(async () => performSetup(driver, await addFormerAddress(options)));
}
