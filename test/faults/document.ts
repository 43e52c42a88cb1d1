import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { projectRoot } from '../lab/paths';
import { type Fault, faultsTable } from './table';

const records = join(projectRoot(), 'build/faults');
const document = join(projectRoot(), 'docs/faults.md');
const reasons = join(projectRoot(), 'docs/exit-reasons.md');

/** Forgets what earlier runs have recorded. */
export function forgetFaults(): void {
  rmSync(records, { recursive: true, force: true });
}

/** Writes docs/faults.md from what the tests have recorded. Returns what is wrong: that the one that was there said otherwise. */
export function writeFaults(): string | undefined {
  return compare((seen, said) => {
    if (seen === said) return undefined;
    writeFileSync(document, seen);
    return 'docs/faults.md is not what the tests have seen; it is written anew: look at the difference and commit it';
  });
}

/** For a part of the tests: returns what they have recorded and docs/faults.md does not say. */
export function checkFaults(): string | undefined {
  return compare((seen, said) => {
    const known = said.split('\n');
    const missing = seen.split('\n').find((line) => !known.includes(line));
    return missing && `docs/faults.md does not have what the tests have seen (make test-all writes it): ${missing}`;
  });
}

function compare(judge: (seen: string, said: string) => string | undefined): string | undefined {
  const files = existsSync(records) ? readdirSync(records).sort() : [];
  const lines = files.flatMap((file) => readFileSync(join(records, file), 'utf8').split('\n').filter(Boolean));
  try {
    const rows = lines.map((line) => JSON.parse(line) as Fault);
    const said = existsSync(document) ? readFileSync(document, 'utf8') : '';
    return judge(faultsTable(rows, readFileSync(reasons, 'utf8')), said);
  } catch (error) {
    return `docs/faults.md cannot be written: ${error instanceof Error ? error.message : String(error)}`;
  }
}
