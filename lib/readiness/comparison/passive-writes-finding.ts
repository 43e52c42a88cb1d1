import { type Finding, listText, mergeFindings, ok, unknown, warning } from '../../findings/finding';
import { type Remedy, remedy } from '../../findings/remedy';
import { isBelow } from '../../host/files/paths';
import { shellWord } from '../../host/programs/shell-word';
import { NotApplicable } from '../../inspection/fact';
import type { ReadError } from '../../pacemaker/attribute-records';
import { bootFileDirs } from '../../xcat/layout';
import type { Pair } from './pair';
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
    const mayHaveMore = (top: string) => count > files.length && bootFileDirs.includes(top);
    const tops = scope.shared.filter((top) => mayHaveMore(top) || files.some((path) => isBelow(path, [top])));
    const advice = transferAdvice(node, node === activeNode, tops);
    return [warning(`written to the local copy on ${node}: ${names}`, advice), ...gaps];
  });
  if (findings.length === 0) throw new NotApplicable('no passive node has reported yet');
  return mergeFindings(...findings);
}

function transferAdvice(host: string, isActive: boolean, tops: readonly string[]): Remedy {
  if (isActive)
    return `the shared data hides these files while ${host} is active; move the management node away, and this check gives the command that copies them`;
  const command = `xcatha-setup sync ${tops.map(shellWord).join(' ')}`;
  return remedy`delete the files that you do not need, and copy the others to the shared data ${{ command, host }}`;
}
