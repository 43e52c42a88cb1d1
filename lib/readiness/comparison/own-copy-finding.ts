import { shellWord } from '../../host/programs/shell-word';
import { NotApplicable } from '../../site/fact';
import { type Finding, listText, mergeFindings, ok, warning } from '../../site/finding';
import { writtenList } from './own-copy';
import type { Pair } from './pair';

export function ownCopyFinding({ own, other, activeNode }: Pair): Finding {
  const findings = [own, other].flatMap(({ node, ownCopy }): Finding[] => {
    if (!ownCopy || node === activeNode) return [];
    const { files, count, isSearched, gap } = ownCopy;
    const gaps: Finding[] = gap ? [{ severity: 'unknown', evidence: `on ${node}, ${gap}` }] : [];
    if (count === 0)
      return [
        isSearched ? ok(`nothing on ${node}`) : { severity: 'skipped', evidence: `${node} is still searching` },
        ...gaps,
      ];
    const names = listText(count > files.length ? [...files, `${count - files.length} more`] : files);
    const sources = count > files.length ? `--from0 --files-from=${writtenList} /` : files.map(shellWord).join(' ');
    const command = `rsync -aR --no-implied-dirs --update --backup --remove-source-files ${sources} ${activeNode ?? 'ACTIVE-NODE'}:/`;
    const advice = `the shared data does not have these writes; on ${node}, bring them over: ${command}; what remains is older than the shared file: compare the two`;
    return [warning(`written to the own copy of ${node}: ${names}`, advice), ...gaps];
  });
  if (findings.length === 0) throw new NotApplicable('no passive node has reported yet');
  return mergeFindings(...findings);
}
