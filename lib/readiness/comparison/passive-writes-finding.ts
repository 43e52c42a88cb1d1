import { type Finding, listText, mergeFindings, ok, unknown, warning } from '../../findings/finding';
import {
  type Command,
  isActiveCondition,
  nodeNameCondition,
  onlyIf,
  remedy,
  rsyncWithBackup,
} from '../../findings/remedy';
import { shellWord } from '../../host/programs/shell-word';
import { NotApplicable } from '../../inspection/fact';
import { isChangedByMasking } from '../../ocf/secrets';
import type { PassiveWrites } from './listing';
import type { Pair } from './pair';
import { passiveWritesFile } from './passive-writes';

export function passiveWritesFinding({ own, other, activeNode }: Pair): Finding {
  const findings = [own, other].flatMap(({ node, ownCopy }): Finding[] => {
    if (!ownCopy || node === activeNode) return [];
    const { files, count, isSearched, gap } = ownCopy;
    const gaps = gap ? [unknown(`on ${node}, ${gap}`)] : [];
    if (count === 0 && isSearched) return [ok(`nothing on ${node}`), ...gaps];
    if (count === 0) return [{ severity: 'skipped', evidence: `${node} is still searching` }, ...gaps];
    const names = listText(count > files.length ? [...files, `${count - files.length} more`] : files);
    const command = transferCommand(node, activeNode ?? (node === own.node ? other : own).node, ownCopy);
    const advice = remedy`the shared data does not have these writes; on ${node}, copy them: ${command}; what remains is older than the shared file: compare the two`;
    return [warning(`written to the local copy on ${node}: ${names}`, advice), ...gaps];
  });
  if (findings.length === 0) throw new NotApplicable('no passive node has reported yet');
  return mergeFindings(...findings);
}

/**
 * After a move, the same paths lead to the shared files, which must not be removed. So both ends test their role, and the private mount
 * namespace keeps rsync on the own copy if this node takes over meanwhile.
 */
function transferCommand(from: string, to: string, { files, count }: PassiveWrites): Command {
  const names = files.map(shellWord).join(' ');
  const areNamed = count === files.length && !/\p{Cc}/u.test(names) && !isChangedByMasking(names);
  const sources = areNamed ? names : `--from0 --files-from=${passiveWritesFile} /`;
  const options = '-acR --no-implied-dirs --ignore-missing-args --update --remove-source-files';
  return onlyIf(
    `${nodeNameCondition(from)} && ! ${isActiveCondition}`,
    rsyncWithBackup(`unshare --mount rsync ${options} --rsync-path='${isActiveCondition} && rsync'`, sources, to),
    `this is for ${from} while it is passive`,
  );
}
