import { nodeNameCondition, onlyIf, onlyOnNode, type Remedy, remedy } from '../../findings/remedy';
import type { Fingerprint } from '../../host/files/fingerprint';
import { shellWord } from '../../host/programs/shell-word';
import { isAccountFile, isOnHostOnlyList } from './compared-paths';
import { exportPrefix, type HostListing, sharedStorageMarker } from './listing';
import type { Difference, Pair } from './pair';

// A digest and a time do not tell which host is right, so the administrator gets both choices. A command may be pasted much later, or on
// the other host. It therefore acts only on its node, and only while both hosts are as they were compared.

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
  return paths.some((path) => unprintable.test(path)) ? 'rename the files that have unprintable names' : undefined;
}

/** The command that shows the difference, and then one for each host that may be right. */
export function fileRemedies({ own, other }: Pair, { name, here, there }: Difference): Remedy[] {
  const sides = [
    { ...own, entry: here },
    { ...other, entry: there },
  ] as const;
  const [first, second] = here ? sides : [sides[1], sides[0]];
  // A user's credentials, whose home may be elsewhere on the other host.
  if (name.startsWith('~')) {
    const copy = `rsync -a --ignore-existing ${name}/ ${shellWord(`${second.node}:${name}/`)}`;
    return [remedy`to copy ${name} to ${second.node} ${onlyOnNode(first.node, copy)}`];
  }
  const file = shellWord(name);
  const list = ({ entry }: Side) => `ls -ld ${[name, entry?.[2] ?? []].flat().map(shellWord).join(' ')}`;
  const show = second.entry
    ? `${list(first)}; ${over(second, list(second))}; ${over(second, `cat ${file}`)} | diff -u ${file} -`
    : `${list(first)}; diff -u /dev/null ${file}`;
  const choice = (text: string, at: Side, peer: Side, command: string) =>
    remedy`${text} ${ifUnchanged(at, fileTest(file, at.entry), command, over(peer, fileTest(file, peer.entry)))}`;
  const copy = (from: Side, to: Side) => choice(`to copy it to ${to.node}`, from, to, copyCommand(name, from, to));
  const copies = sides.some((side) => mayBelongTo(side, name))
    ? ["it may hold a host's own address, name or identity, so do not copy it, but edit it on each host"]
    : [copy(first, second), ...(second.entry ? [copy(second, first)] : [])];
  return [
    remedy`to see how ${name} differs ${{ command: show, host: first.node }}`,
    ...copies,
    ...(second.entry ? [] : [choice('or to remove it', first, second, `rm ${file}`)]),
  ];
}

/** Release 0.5.0 does not say which of its files name a host. */
function mayBelongTo({ entry, namingHosts }: Side, name: string): boolean {
  if (!entry) return false;
  return !namingHosts || namingHosts.includes(name) || isOnHostOnlyList(name) || isOnHostOnlyList(entry[2] ?? '');
}

/** It replaces only the file that was tested. A new link gets its target too, unless that exists. */
function copyCommand(name: string, { entry }: Side, to: Side): string {
  const rsync = (...words: string[]) =>
    ['rsync -acR --no-implied-dirs', ...[...words, `${to.node}:/`].map(shellWord)].join(' ');
  const target = entry?.[2];
  if (target === undefined) return rsync(name);
  if (!to.entry) return rsync('--ignore-existing', name, target);
  return target === to.entry[2] ? rsync(target) : rsync('--copy-links', name);
}

/** A digest needs the key, so the modification time stands for the content. grep's dot also matches the decimal comma of a locale. */
function fileTest(file: string, entry: Fingerprint | undefined): string {
  if (!entry) return `[ ! -e ${file} ] && [ ! -L ${file} ]`;
  const [, modified, target] = entry;
  const [format, time] = Number.isInteger(modified) ? ['%Y', modified] : ['%.3Y', modified.toFixed(3)];
  return `stat -${target === undefined ? '' : 'L'}c ${format} ${file} | grep -qx -- ${time}`;
}

/** For a directory, the command that gives each host the state of the other. rmdir leaves one that has got files since. */
export function directoryRemedies({ own, other }: Pair, { name, here, there }: Difference<number>): Remedy[] {
  if (unprintable.test(name)) return [];
  const directory = shellWord(name);
  const choice = (at: HostListing, mode: number | undefined, model: HostListing, wanted: number | undefined) => {
    const test =
      mode === undefined ? fileTest(directory, undefined) : `stat -Lc %a ${directory} | grep -qx ${mode.toString(8)}`;
    const command = wanted === undefined ? 'rmdir' : `install -d -m ${wanted.toString(8).padStart(5, '0')}`;
    return remedy`to have ${name} as on ${model.node} ${ifUnchanged(at, test, `${command} ${directory}`)}`;
  };
  return [choice(other, there, own, here), choice(own, here, other, there)];
}

/** `-n` keeps ssh from reading the next lines that were pasted. */
function over({ node }: HostListing, command: string): string {
  return `ssh -n ${shellWord(node)} ${shellWord(command)}`;
}

function ifUnchanged({ node }: HostListing, test: string, command: string, ...more: readonly string[]): Remedy {
  const otherwise = `this is for ${node}, and for the state that was compared`;
  return { ...onlyIf([nodeNameCondition(node), test, ...more].join(' && '), command, otherwise), host: node };
}
