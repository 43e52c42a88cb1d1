import { partsOf, type Severity, shortList } from '../../findings/finding';
import { hasCommand, remedy, syncCommand } from '../../findings/remedy';
import { remedyLines, wrap } from '../../findings/render';
import { comparisons } from '../../readiness/comparison/comparisons';
import { syncAdvice } from '../../readiness/comparison/file-findings';
import type { CheckResult } from '../check/inspect';

// The short form in which `check` lists the differences between the hosts: a line for each, and what to run next.

const itemsPerCheck = 6;
const idWidth = 18;
const todoLabel = '           to do: ';

/** The verdict counts if it only refers to other checks. A problem is always shown in full. */
export function isDifference(result: CheckResult): boolean {
  if (result.id === 'nodes-ready') return partsOf(result).every(({ remedy: advice }) => advice === undefined);
  return result.severity !== 'problem' && comparisons.some(({ id }) => id === result.id);
}

export function briefDifferences(
  results: readonly CheckResult[],
  label: (severity: Severity) => string,
  width: number,
): string[] {
  if (results.length === 0) return [];
  const lines = results.flatMap((result) => {
    const heading = `  ${result.severity.padEnd(8)} ${result.id.padEnd(idWidth)} `;
    const [first = '', ...rest] = wrap(statementsOf(result).join('\n'), heading, width);
    return [first.replace(result.severity.padEnd(8), label(result.severity)), ...rest];
  });
  const ids = results.filter(({ id }) => id !== 'nodes-ready').map(({ id }) => id);
  const details = { command: `xcatha-setup check ${ids.join(' ')}` };
  const advice = [
    results.some((one) => hasCommand(one.remedy ?? '', syncCommand)) ? syncAdvice : [],
    ids.length > 0 ? remedy`for the details, and what else to do: ${details}` : [],
  ];
  return [...lines, ...remedyLines(advice, { label: todoLabel, width })];
}

function statementsOf(result: CheckResult): readonly string[] {
  if (result.id === 'nodes-ready') return [result.summary ?? result.evidence];
  if (result.severity === 'ok') return ['has a note on differences that may not matter'];
  const statements = partsOf(result).flatMap(({ items, evidence }) => items ?? evidence);
  return shortList(statements, itemsPerCheck);
}
