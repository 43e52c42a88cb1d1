import { type Finding, listText, mergeFindings, ok, unknown, warning } from '../../findings/finding';
import {
  type Command,
  copyDirectoriesCommand,
  isActiveCondition,
  nodeNameCondition,
  onlyIf,
  type Remedy,
  remedy,
  rsyncWithBackup,
} from '../../findings/remedy';
import { parentDirs } from '../../host/files/paths';
import { shellWord } from '../../host/programs/shell-word';
import { NotApplicable } from '../../inspection/fact';
import { isChangedByMasking } from '../../ocf/secrets';
import type { ReadError } from '../../pacemaker/attribute-records';
import type { PassiveWrites } from './listing';
import type { Pair } from './pair';
import { passiveWritesFile } from './passive-writes';
import type { Header } from './report';

/** For `status`, which reads only the heads of the nodes' reports. */
export function ownWritesNotes(heads: ReadonlyMap<string, Header | ReadError>): Finding[] {
  const nodes = [...heads].flatMap(([node, head]) => (typeof head === 'object' && head.hasOwnWrites ? node : []));
  return nodes.map((node) =>
    warning(
      `files were written to /install or /tftpboot on ${node} while it was passive, and xCAT does not see them`,
      'xcatha-setup check names them: copy them to the shared data, or delete them',
    ),
  );
}

export function passiveWritesFinding({ own, other, activeNode, scope }: Pair): Finding {
  const findings = [own, other].flatMap(({ node, ownCopy }): Finding[] => {
    if (!ownCopy || (node === activeNode && ownCopy.count === 0)) return [];
    const { files, count, isSearched, gap } = ownCopy;
    const gaps = gap ? [unknown(`on ${node}, ${gap}`)] : [];
    if (count === 0 && isSearched) return [ok(`nothing on ${node}`), ...gaps];
    if (count === 0) return [{ severity: 'skipped', evidence: `${node} is still searching` }, ...gaps];
    const names = listText(count > files.length ? [...files, `${count - files.length} more`] : files);
    const to = activeNode ?? (node === own.node ? other : own).node;
    const advice = transferAdvice(node, to, ownCopy, scope.directory);
    return [warning(`written to the local copy on ${node}: ${names}`, advice), ...gaps];
  });
  if (findings.length === 0) throw new NotApplicable('no passive node has reported yet');
  return mergeFindings(...findings);
}

function transferAdvice(from: string, active: string, writes: PassiveWrites, directory?: string): Remedy {
  if (from === active)
    return `the shared data hides these files while ${from} is active; move the management node away, and this check gives the command that copies them`;
  return remedy`the shared data does not have these writes; on ${from}, delete the files that you do not need, and copy the others: ${transferCommand(from, active, writes, directory)}; what remains is older than the shared file: compare the two`;
}

/**
 * After a move, the same paths lead to the shared files, which must not be removed. So both ends test their role, and the private mount
 * namespace keeps rsync on the own copy if this node takes over meanwhile. The target is the shared `directory`, because rsync 3.5 does not
 * write through a path that is attached by a link.
 */
function transferCommand(from: string, to: string, { files, count }: PassiveWrites, directory?: string): Command {
  const names = files.map(shellWord).join(' ');
  const areNamed = count === files.length && !/\p{Cc}/u.test(names) && !isChangedByMasking(names);
  const sources = areNamed ? names : `--from0 --files-from=${passiveWritesFile} /`;
  const options = '-acR --no-implied-dirs --ignore-missing-args --update --remove-source-files';
  const rsync = `unshare --mount rsync ${options} --rsync-path='${isActiveCondition} && rsync'`;
  const directories = areNamed ? namedDirectoriesCommands(files, to) : [listedDirectoriesCommand(to)];
  return onlyIf(
    `${nodeNameCondition(from)} && ! ${isActiveCondition}`,
    rsyncWithBackup(rsync, sources, to, directories, directory),
    `this is for ${from} while it is passive`,
  );
}

function namedDirectoriesCommands(files: readonly string[], to: string): string[] {
  const directories = [...new Set(files.flatMap(parentDirs))];
  if (directories.length === 0) return [];
  return [copyDirectoriesCommand(directories.map(shellWord).join(' '), to, isActiveCondition)];
}

/** sed prints every directory above each file in the list, by removing one name after another from the end of its path. */
function listedDirectoriesCommand(to: string): string {
  const list = `sed -Ezn ':up; s|(.)/[^/]+$|\\1|p; t up' ${passiveWritesFile} | sort -zu`;
  return `${list} | ${copyDirectoriesCommand('--null -T -', to, isActiveCondition)}`;
}
