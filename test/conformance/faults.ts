import { appendFileSync, mkdirSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { Test } from 'tap';
import type { Fault } from '../faults/table';
import { projectRoot } from '../lab/paths';
import { type CallResult, ends } from './agent-node';

const directory = process.env.FAULT_RECORDS ?? join(projectRoot(), 'build/faults');
let file: string | undefined;

/**
 * Checks the return code and the exit reason of an action under a fault. An action that runs out of time has the reason `timeout`, so
 * any other result shows that it ended in time. Each check is a row of test/faults/faults.md.
 */
export function fault(t: Test, outcome: CallResult, row: Fault): void {
  const { agent, situation, action, code, id } = row;
  const what = `${agent}, ${situation}: ${action}`;
  ends(t, outcome, code, id, what);
  appendFileSync(recordFile(), `${JSON.stringify(row)}\n`);
}

/** Each test file has its own record file, which each run replaces. */
function recordFile(): string {
  if (file === undefined) {
    mkdirSync(directory, { recursive: true });
    file = join(directory, `${basename(process.argv[1] ?? 'tests', '.test.js')}.jsonl`);
    rmSync(file, { force: true });
  }
  return file;
}
