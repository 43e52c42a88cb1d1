import { isAccountFile } from '../../resources/host-files/own-files';
import { isOnHostOnlyList } from './compared-paths';
import { exportPrefix, sharedStorageMarker } from './listing';
import type { Difference, Pair } from './pair';

/** The advice for a difference that `xcatha-setup sync` does not offer to settle, because a copy would not help or might do harm. */
export function nonCopyRemedy({ own, other }: Pair, { name, here, there }: Difference): string | undefined {
  if ([here?.[0], there?.[0]].includes(sharedStorageMarker)) return 'give all nodes the same mounts and links';
  if (name.startsWith(exportPrefix))
    return 'give all nodes the same line in /etc/exports and the same data, or share the path with --share';
  const paths = [name, here?.[2], there?.[2]].filter((path) => path !== undefined);
  if (paths.some(isAccountFile)) return 'add the missing accounts with the same ids, or keep the source in /install';
  const [owner = ''] = paths.flatMap((path) => own.owners?.[path] ?? other.owners?.[path] ?? []);
  const [mine, theirs] = [own, other].map(({ sections }) => sections.packages.files[owner]?.[0] ?? 'none');
  if (mine !== theirs && !own.sections.packages.gap && !other.sections.packages.gap)
    return `install the same version of ${owner} on all nodes: ${own.node} has ${mine}, and ${other.node} has ${theirs}`;
  if (name.startsWith('~root/.ssh/')) return 'give root the same key on all nodes, or delete it';
  if (name.startsWith('~')) return `name the files in ${name} to xcatha-setup sync`;
  if (paths.some(isOnHostOnlyList))
    return "a file that holds a host's own address, name or identity: edit it on each host";
  // A file that moves, such as slurm.conf, is meant to be the same whatever hosts it names.
  const saved = (own.savedFiles ?? other.savedFiles)?.files[here?.[2] ?? name];
  const namesHost = (!saved || saved.stays) && [own, other].some(({ namingHosts }) => namingHosts.includes(name));
  return namesHost
    ? "a file that may hold a host's own address, name or identity: edit it on each host, or name it to xcatha-setup sync if it is meant to be the same"
    : undefined;
}
