import { type Command, Help } from 'commander';
import type { OptionName } from '../../options';

/** The set-up's options by their heading in the help. Those that are not listed come last. */
const furtherGroups: Readonly<Record<string, readonly OptionName[]>> = {
  'Fencing (needed unless the cluster has it already):': ['fences', 'sbd', 'fencing'],
  'Storage:': ['attach', 'after', 'drbd', 'drbdAddresses', 'device', 'fstype', 'mountOptions', 'serveAtOnce'],
  'Addresses:': ['hostname', 'netmask', 'extraVips', 'changeAddress'],
  'xCAT and its data:': ['database', 'databasePasswordFile', 'xcatInstall', 'checksum', 'giveUpOwnData'],
  'Your own paths and services:': ['shares', 'units'],
  'Cluster:': ['nodes', 'prefer', 'ping', 'tuneCluster', 'templates'],
};

/** Groups the options in the help of a command that has those of the set-up. `firstHeading` is that of -p, -i and -v. */
export function groupSetupOptions(command: Command, firstHeading: string): void {
  const groups = { [firstHeading]: ['directory', 'nic', 'ip'], ...furtherGroups };
  for (const [heading, names] of Object.entries<readonly string[]>(groups)) {
    for (const option of command.options) if (names.includes(option.attributeName())) option.helpGroup(heading);
  }
  command.configureHelp({
    // commander would order the groups by their first option, and so begin with that of --version.
    groupItems(items, visible, headingOf) {
      const listed = Object.keys(groups).flatMap((heading) => items.filter((item) => headingOf(item) === heading));
      return new Help().groupItems([...listed, ...items], visible, headingOf);
    },
  });
}
