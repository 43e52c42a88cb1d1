import {
  type Command,
  copyDirectoriesCommand,
  makeBackupDirectory,
  onlyIf,
  type Remedy,
  remedy,
  rsyncWithBackup,
} from '../../findings/remedy';
import type { Fingerprint } from '../../host/files/fingerprint';
import { parentDirs } from '../../host/files/paths';
import { shellWord } from '../../host/programs/shell-word';
import { isChangedByMasking } from '../../ocf/secrets';
import { isAccountFile } from '../../resources/host-files/own-files';
import { isOnHostOnlyList } from './compared-paths';
import { exportPrefix, type HostListing, sharedStorageMarker } from './listing';
import type { Difference, Pair } from './pair';

// A digest and a time do not tell which host is right, so the administrator gets both choices. A command may be pasted much later, or on
// the other host. It therefore keeps every file that it replaces or removes, and can be undone.

/** A host, with what it has of a file. */
interface Side extends HostListing {
  readonly entry: Fingerprint | undefined;
}

/** Such a name cannot be pasted as part of one line. */
const unprintable = /[\p{Cc}\p{Cs}]/u;

/** The advice for a difference that no copy removes. */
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
  if (name.startsWith('~') && here && there) return 'move the outdated ~/.xcat aside, and check again';
  // The shell does not expand ~USER if a part of it is quoted.
  if (name.startsWith('~') && shellWord(name.slice(1)) !== name.slice(1))
    return `copy ${name} yourself: no command is shown for a user name with special characters`;
  if (paths.map(shellWord).some(isChangedByMasking))
    return 'compare and copy the files with masked names yourself: no command is shown for a name that looks like a secret';
  return paths.some((path) => unprintable.test(path)) ? 'rename the files that have unprintable names' : undefined;
}

/** The command that shows the difference, and then one for each host that may be right. */
export function fileRemedies({ own, other }: Pair, { name, here, there }: Difference): Remedy[] {
  const sides = [
    { ...own, entry: here },
    { ...other, entry: there },
  ] as const;
  const [first, second] = here ? sides : [sides[1], sides[0]];
  if (name.startsWith('~')) {
    const { command } = homeCopyCommand(name, second);
    return [remedy`to copy ${name} to ${second.node} ${{ command, host: first.node }}`];
  }
  const copy = (from: Side, to: Side) =>
    remedy`to copy it to ${to.node} ${{ command: copyCommand(name, from, to), host: from.node }}`;
  const removal = { command: `mv -v ${shellWord(name)} "$(${makeBackupDirectory})"`, host: first.node };
  const copies = sides.some((side) => mayBelongTo(side, name))
    ? ["it may hold a host's own address, name or identity, so do not copy it, but edit it on each host"]
    : [copy(first, second), ...(second.entry ? [copy(second, first)] : [])];
  return [
    remedy`to see how ${name} differs ${{ command: showCommand(name, first, second), host: first.node }}`,
    ...copies,
    ...(second.entry ? [] : [remedy`or to remove it ${removal}`]),
  ];
}

/** Runs on `first`, which has the file. */
function showCommand(name: string, first: Side, second: Side): string {
  const file = shellWord(name);
  const list = ({ entry }: Side) => `ls -ld ${[name, entry?.[2] ?? []].flat().map(shellWord).join(' ')}`;
  if (!second.entry) return `${list(first)} && diff -u /dev/null ${file}`;
  return `${list(first)} && ${over(second, list(second))} && ${over(second, `cat ${file}`)} | diff -u ${file} -`;
}

function mayBelongTo({ entry, namingHosts }: Side, name: string): boolean {
  if (!entry) return false;
  return namingHosts.includes(name) || isOnHostOnlyList(name) || isOnHostOnlyList(entry[2] ?? '');
}

/**
 * Copies a user's ~/.xcat or one of root's ssh keys, and changes nothing that exists. The home may be elsewhere on the other host. tar only
 * creates the directory, because it could leave half a file. Root must not write through a link that the user has made there.
 */
function homeCopyCommand(name: string, to: Side): Command {
  const [home, directory, key] = name.split('/');
  const path = `${home}/${directory}`;
  const extract = `tar -C ${home} -xp --skip-old-files`;
  const create = `tar -C ${home} -ch --no-recursion ${directory} | ssh ${shellWord(to.node)} ${shellWord(extract)}`;
  const copy = (sources: string) =>
    `${create} && rsync -a --ignore-existing ${sources} ${shellWord(`${to.node}:${path}/`)}`;
  if (key) return onlyIf(`test -e ${name}`, copy(`--copy-links ${name}`), `${name} is missing on this host`);
  const credential = `${path}/client-cred.pem`;
  const authority = `${path}/ca.pem`;
  return onlyIf(
    `test -e ${credential} -o -e ${authority} && ${over(to, `test ! -L ${path}`)}`,
    copy(`--ignore-missing-args ${credential} ${authority}`),
    `${name} has no credentials here or is a link on ${to.node}, or ssh failed`,
  );
}

/** It replaces only the file that was compared. A new link gets its target too, unless that exists. */
function copyCommand(name: string, { entry }: Side, to: Side): string {
  const rsync = 'rsync -acR --no-implied-dirs';
  const target = entry?.[2];
  if (!to.entry) {
    const paths = [name, target ?? []].flat();
    const words = [...paths, `${to.node}:/`].map(shellWord);
    return [...directoryCommands(paths, to), `${rsync} --ignore-existing ${words.join(' ')}`].join(' && ');
  }
  if (target === undefined) return replaceCommand(rsync, name, to);
  if (target === to.entry[2]) return replaceCommand(rsync, target, to);
  return replaceCommand(`${rsync} --copy-links`, name, to);
}

/** The command that creates the directories of these files, unless the host is known to have them. */
function directoryCommands(paths: readonly string[], { node, sections }: HostListing): string[] {
  const listed = Object.values(sections).flatMap(({ files, directories }) => Object.keys({ ...files, ...directories }));
  const exists = (directory: string) => listed.some((path) => `${path}/`.startsWith(`${directory}/`));
  const missing = [...new Set(paths.flatMap(parentDirs))].filter((directory) => !exists(directory));
  return missing.length === 0 ? [] : [copyDirectoriesCommand(missing.map(shellWord).join(' '), node)];
}

/** If the contents are equal, rsync changes the mode and owner in place and makes no backup. So those are recorded first. */
function replaceCommand(rsync: string, path: string, to: Side): string {
  const file = shellWord(path);
  const stat = over(to, `stat ${file}`);
  return rsyncWithBackup(rsync, file, to.node, [`${stat} ">$old/mode-and-owner"`]);
}

/** For a directory, the command that gives each host the state of the other, where it would change nothing. */
export function directoryRemedies({ own, other }: Pair, { name, here, there }: Difference<number>): Remedy[] {
  if (unprintable.test(name)) return [];
  const choice = (at: HostListing, model: HostListing, program: string) =>
    remedy`to have ${name} as on ${model.node} ${{ command: `${program} ${shellWord(name)}`, host: at.node }}`;
  return [choice(other, own, directoryProgram(there, here)), choice(own, other, directoryProgram(here, there))];
}

/** None of these loses anything: rmdir leaves a directory that has files, mkdir one that exists, and chmod prints the previous mode. */
function directoryProgram(mode: number | undefined, wanted: number | undefined): string {
  if (wanted === undefined) return 'rmdir';
  // With fewer than five digits, a directory would keep its setgid bit.
  const digits = wanted.toString(8).padStart(5, '0');
  return mode === undefined ? `mkdir -p -m ${digits}` : `chmod -c ${digits}`;
}

/** `-n` keeps ssh from reading the next lines that were pasted. */
function over({ node }: HostListing, command: string): string {
  return `ssh -n ${shellWord(node)} ${shellWord(command)}`;
}
