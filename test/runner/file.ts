import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { guestFileSeconds, isUnit, usesGuests } from '../suite';
import { type Account, isRoot } from './account';

export interface Result {
  readonly name: string;
  readonly passed: number;
  readonly failed: number;
  /** Tests that need root. */
  readonly skipped: number;
  readonly seconds: number;
  /** The titles of the tests, and the details of each failure. */
  readonly lines: readonly string[];
}

/** Runs one test file. It also fails if it crashes, times out, asserts nothing, or skips a test although it runs as root. */
export async function runFile(name: string, { tree, node, env, ids }: Account): Promise<Result> {
  const began = performance.now();
  const timeoutSeconds = limitSeconds(name);
  // The agents' default, /run/resource-agents, needs root and belongs to this machine's own cluster.
  const runState = join(tree, '.tap/run-state', `${process.pid}-${name.replaceAll('/', '-')}`);
  const child = spawn(node, [join(tree, 'build/js/test', `${name}.test.js`)], {
    ...ids,
    cwd: tree,
    stdio: ['ignore', 'pipe', 'inherit'],
    env: { ...env, TAP_TIMEOUT: String(timeoutSeconds), ...(isUnit(name) && { HA_RSCTMP: runState }) },
    timeout: (timeoutSeconds + 30) * 1000,
  });
  const [output, [code, signal]] = await Promise.all([text(child.stdout), once(child, 'close')]);
  rmSync(runState, { recursive: true, force: true });
  const totals = output.match(/^# \{ total: .*/gm)?.at(-1) ?? '';
  const count = (key: string) => Number(new RegExp(`${key}: (\\d+)`).exec(totals)?.[1] ?? 0);
  const passed = count('pass');
  const skipped = isRoot && !ids ? 0 : count('skip');
  let failed = count('fail') + count('todo') + count('skip') - skipped;
  const lines = shownLines(output);
  if (failed === 0 && (code !== 0 || passed + skipped === 0)) {
    failed = 1;
    lines.push(`not ok - the file ended with ${signal ?? `exit code ${code}`} after ${passed} assertions`);
  }
  return { name, passed, failed, skipped, seconds: secondsSince(began), lines };
}

function limitSeconds(file: string): number {
  if (usesGuests(file)) return guestFileSeconds;
  return isUnit(file) ? 600 : 2700;
}

function shownLines(output: string): string[] {
  let inFailure = false;
  return output.split('\n').filter((line) => {
    if (/^\s*(not )?ok /.test(line)) inFailure = /^\s*not ok/.test(line);
    return inFailure || /^ok |^\s*Bail out!| # (SKIP|TODO)/.test(line);
  });
}

export function secondsSince(began: number): number {
  return Math.round((performance.now() - began) / 1000);
}
