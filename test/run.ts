import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { natural } from './bench/settings';
import { checkFaults, forgetFaults, writeFaults } from './faults/document';
import { ensureGuestImage } from './lab/guest/image';
import { ensureImage } from './lab/image';
import { projectRoot } from './lab/paths';
import { ensurePrerequisites } from './lab/prerequisites';
import { profiles } from './lab/profiles';
import { findFiles, guestFileSeconds, isUnit, otherDistributions, selectFiles, usesGuests } from './suite';

// Runs test files and adds up their results. The last line is `N passed, N failed`.
// Usage: [ALL=1] [JOBS=N] [FILES='NAME...'] node build/js/test/run.js [NAME...]
//
// tap's own runner is not used: it sorts the files by name, holds back each result until all earlier files have ended, and adds loaders
// to every Node process.

/** Files at a time. A container test uses a third to half of a core, so four fit on two cores. Each file with guests needs a core. */
const jobs = { containers: 4, guests: 2 };

/** The length of the table of the slowest files. */
const slowestShown = 10;

interface Result {
  readonly name: string;
  readonly passed: number;
  readonly failed: number;
  readonly seconds: number;
}

const log = (line: string) => void process.stdout.write(`${line}\n`);

async function main(names: readonly string[]): Promise<number> {
  const began = performance.now();
  const all = Boolean(process.env.ALL);
  // By the sources: build/ keeps the output of files that were deleted or renamed.
  const { files, leftOut } = selectFiles(findFiles(join(projectRoot(), 'test')), names, all);
  if (leftOut.length > 0) log(`== only in make test-all: ${leftOut.join(', ')}`);
  if (!files.every(isUnit)) await makeImages(files);
  const recordsFaults = files.some((file) => file.startsWith('conformance/'));
  if (recordsFaults) forgetFaults();
  const results = await runFiles(files);
  if (files.length > slowestShown) logSlowest(results);
  if (recordsFaults && results.every(({ failed }) => failed === 0)) {
    const problem = all && names.length === 0 ? writeFaults() : checkFaults();
    log(problem === undefined ? 'ok - docs/faults.md' : `not ok - ${problem}`);
    results.push({ name: 'docs/faults.md', passed: problem ? 0 : 1, failed: problem ? 1 : 0, seconds: 0 });
  }
  log(`== ${files.length} files in ${secondsSince(began)} s`);
  for (const { name, failed } of results) if (failed > 0) log(`== FAILED: ${name}`);
  const sum = (key: 'passed' | 'failed') => results.reduce((total, result) => total + result[key], 0);
  log(`${sum('passed')} passed, ${sum('failed')} failed`);
  return sum('failed') === 0 && sum('passed') > 0 ? 0 : 1;
}

/** On a new machine this takes longer than a test may wait for a lab. */
async function makeImages(files: readonly string[]): Promise<void> {
  await ensurePrerequisites(log);
  const needsAll = files.some((file) => otherDistributions.includes(file));
  const needed = needsAll ? Object.values(profiles) : [profiles.debian12];
  await Promise.all(needed.map((profile) => ensureImage(profile, { log })));
  if (files.some(usesGuests)) await ensureGuestImage({ log });
}

async function runFiles(files: readonly string[]): Promise<Result[]> {
  // The disks that many labs start from are prepared once for each run.
  const disks = mkdtempSync(join(tmpdir(), 'xcatha-disks-'));
  const results: Result[] = [];
  const queue = files.values();
  const worker = async () => {
    for (const file of queue) results.push(await runFile(file, disks));
  };
  const usual = files.some(usesGuests) ? jobs.guests : jobs.containers;
  const length = natural('JOBS', process.env.JOBS || String(usual));
  await Promise.all(Array.from({ length }, worker)).finally(() => rmSync(disks, { recursive: true }));
  return results;
}

/** Runs one file, and prints the names of its tests and the details of each failure. */
async function runFile(name: string, disks: string): Promise<Result> {
  const began = performance.now();
  const timeoutSeconds = limitSeconds(name);
  const child = spawn(process.execPath, [join(__dirname, `${name}.test.js`)], {
    cwd: projectRoot(),
    stdio: ['ignore', 'pipe', 'inherit'],
    env: { ...process.env, LAB_DISKS: disks, TAP_TIMEOUT: String(timeoutSeconds) },
    timeout: (timeoutSeconds + 30) * 1000,
  });
  const [output, [code, signal]] = await Promise.all([text(child.stdout), once(child, 'close')]);
  const totals = output.match(/^# \{ total: .*/gm)?.at(-1) ?? '';
  const count = (key: string) => Number(new RegExp(`${key}: (\\d+)`).exec(totals)?.[1] ?? 0);
  const passed = count('pass');
  // Only tests that need root may be skipped.
  let failed = count('fail') + count('todo') + (process.getuid?.() === 0 ? count('skip') : 0);
  const lines = shownLines(output);
  if (failed === 0 && (code !== 0 || passed === 0)) {
    failed = 1;
    lines.push(`not ok - the file ended with ${signal ?? `exit code ${code}`} after ${passed} assertions`);
  }
  const seconds = secondsSince(began);
  log([`${name} (${seconds} s)${failed > 0 ? ' FAILED' : ''}`, ...lines].join('\n    '));
  return { name, passed, failed, seconds };
}

function logSlowest(results: readonly Result[]): void {
  const slowest = results.toSorted((one, other) => other.seconds - one.seconds).slice(0, slowestShown);
  log('== slowest files');
  for (const { name, seconds } of slowest) log(`${String(seconds).padStart(7)} s  ${name}`);
}

function limitSeconds(file: string): number {
  if (usesGuests(file)) return guestFileSeconds;
  return isUnit(file) ? 600 : 1800;
}

function shownLines(output: string): string[] {
  let inFailure = false;
  return output.split('\n').filter((line) => {
    if (/^\s*(not )?ok /.test(line)) inFailure = /^\s*not ok/.test(line);
    return inFailure || /^ok |^\s*Bail out!| # (SKIP|TODO)/.test(line);
  });
}

function secondsSince(began: number): number {
  return Math.round((performance.now() - began) / 1000);
}

main([...process.argv.slice(2), ...(process.env.FILES?.match(/\S+/g) ?? [])]).then(
  (code) => {
    process.exitCode = code;
  },
  (error: unknown) => {
    process.stderr.write(`run: ${error instanceof Error ? error.message : String(error)}\n`);
    process.exit(1);
  },
);
