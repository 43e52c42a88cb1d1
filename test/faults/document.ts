import { join } from 'node:path';
import { existsSync, outputFileSync, readdirSync, readFileSync } from 'fs-extra';
import { type Fault, faultsTable } from './table';

/**
 * Compares test/faults/faults.md in `tree` with what the conformance tests have saved in the directory `records`, and returns the problem,
 * if any. After all tests the page must be identical, and the correct one is left in build/. After some of them it must contain their results.
 */
export function checkFaults(tree: string, records: string, ran: 'all' | 'some'): string | undefined {
  const read = (...path: string[]) => readFileSync(join(...path), 'utf8');
  const files = existsSync(records) ? readdirSync(records).sort() : [];
  const lines = files.flatMap((file) => read(records, file).split('\n').filter(Boolean));
  let observed: string;
  try {
    const rows = lines.map((line) => JSON.parse(line) as Fault);
    observed = faultsTable(rows, read(tree, 'docs/exit-reasons.md'));
  } catch (error) {
    return `test/faults/faults.md cannot be generated: ${error instanceof Error ? error.message : String(error)}`;
  }
  const documented = read(tree, 'test/faults/faults.md');
  if (ran === 'all') {
    outputFileSync(join(tree, 'build/faults.md'), observed);
    return observed === documented
      ? undefined
      : 'test/faults/faults.md is out of date: review build/faults.md and copy it there';
  }
  const known = resultsIn(documented);
  const missing = resultsIn(observed).find((result) => !known.includes(result));
  return (
    missing && `test/faults/faults.md lacks a result of the tests (make test-all generates build/faults.md): ${missing}`
  );
}

/** Each filled cell of the page, with its heading, row and column. A table has only the columns that the tests which ran have filled. */
function resultsIn(page: string): string[] {
  return page.split(/^## /m).flatMap((section) => {
    const [situation, ...lines] = section.split('\n');
    const table = lines
      .filter((line) => line.startsWith('|'))
      .map((line) =>
        line
          .split('|')
          .slice(1, -1)
          .map((cell) => cell.trim()),
      );
    const [[, ...actions] = [], , ...rows] = table;
    return rows.flatMap(([agent, ...cells]) =>
      cells.flatMap((cell, at) => (cell ? `${situation}: ${agent}: ${actions[at]}: ${cell}` : [])),
    );
  });
}
