import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { extended, isUnit, usesGuests } from '../suite';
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

const unitPreloads = ['module-cache', 'exact-patterns', 'private-host', 'uncaught-errors'];

/** Runs one test file. It also fails if it crashes, times out, asserts nothing, or skips a test although it runs as root. */
export async function runFile(name: string, { tree, memory, node, env, ids }: Account): Promise<Result> {
  const began = performance.now();
  const timeoutSeconds = limitSeconds(name);
  const directory = join(memory ?? join(tree, '.tap/hosts'), `${process.pid}-${name.replaceAll('/', '-')}`);
  const privateRoot = join(directory, 'host');
  const modules = isUnit(name) ? unitPreloads : ['exact-patterns'];
  const preload = modules.flatMap((module) => ['--require', join(tree, `build/js/test/runner/${module}.js`)]);
  const ofUnit = isUnit(name) && {
    MEMORY_TESTDIRS: join(directory, 'testdirs'),
    PRIVATE_ROOT: privateRoot,
    // Other programs, such as flock, are given paths of the agents' run state too.
    HA_RSCTMP: join(privateRoot, 'run/resource-agents'),
    // Unit tests use no network, and with this variable each Node process parses all certificates when it starts.
    NODE_EXTRA_CA_CERTS: undefined,
  };
  const child = spawn(node, [...preload, join(tree, 'build/js/test', `${name}.test.js`)], {
    ...ids,
    cwd: tree,
    stdio: ['ignore', 'pipe', 'inherit'],
    env: { ...env, TAP_TIMEOUT: String(timeoutSeconds), ...ofUnit },
    timeout: (timeoutSeconds + 30) * 1000,
    // A simulated machine replaces process.kill, with which execa would pass SIGTERM on to its own process.
    killSignal: isUnit(name) ? 'SIGKILL' : 'SIGTERM',
  });
  const [output, [code, signal]] = await Promise.all([text(child.stdout), once(child, 'close')]);
  rmSync(directory, { recursive: true, force: true });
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

/** These limits only end a file that hangs. Files set none of their own, which a busy machine would exceed. */
function limitSeconds(file: string): number {
  if (usesGuests(file) || extended.includes(file)) return 5400;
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
