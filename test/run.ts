import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { natural } from './bench/settings';
import { checkFaults } from './faults/document';
import { ensureGuestImage } from './lab/guest/image';
import { ensureImage } from './lab/image';
import { projectRoot } from './lab/paths';
import { ensurePrerequisites } from './lab/prerequisites';
import { profiles } from './lab/profiles';
import { selinuxTree } from './lab/trees';
import { hasRelease, lastRelease } from './packaging/releases';
import { isRoot, ownAccount, unprivilegedAccount } from './runner/account';
import { type Result, runFile, secondsSince } from './runner/file';
import { memoryDirectory } from './runner/memory';
import { Progress } from './runner/progress';
import { findFiles, isUnit, needsSelinux, otherDistributions, selectFiles, usesGuests } from './suite';

// Runs test files and adds up their results. The last line is `N passed, N failed`.
// Usage: [ALL=1] [RESUME=1] [JOBS=N] [UNIT_USER=nobody] [FILES='NAME...'] node build/js/test/run.js [NAME...]
//
// tap's own runner is not used: it sorts the files by name, holds back each result until all earlier files have ended, and adds loaders
// to every Node process.

/**
 * Files in parallel. A container test uses a third to half of a core, so four fit on two cores. Each file with guests or with other
 * versions needs a core.
 */
const jobs = { containers: 4, heavy: 2 };

/** The length of the table of the slowest files. */
const slowestShown = 10;

const log = (line: string) => void process.stdout.write(`${line}\n`);

async function main(names: readonly string[]): Promise<number> {
  const began = performance.now();
  const all = Boolean(process.env.ALL);
  // Lists the sources, because build/ keeps the output of files that were deleted or renamed.
  const selection = selectFiles(findFiles(join(projectRoot(), 'test')), names, all);
  if (selection.leftOut.length > 0) log(`== only in make test-all: ${selection.leftOut.join(', ')}`);
  const impossible = all ? [] : selection.files.filter((file) => missingFor(file, names));
  const files = selection.files.filter((file) => !impossible.includes(file));
  const needsLab = !files.every(isUnit);
  if (needsLab) await ensurePrerequisites(log);
  // Making an image keeps one core busy, and the unit tests can use the other.
  const images = needsLab ? makeImages(files) : Promise.resolve();

  const progress = all || process.env.RESUME ? Progress.open<Result>(projectRoot(), log) : undefined;
  const faultRecords = join(progress?.directory ?? scratchDirectory(), 'faults');
  const [results] = await Promise.all([runFiles(files, images, faultRecords, progress), images]);
  if (files.length > slowestShown) logSlowest(results);
  if (files.some((file) => file.startsWith('conformance/')) && results.every(({ failed }) => failed === 0)) {
    const problem = checkFaults(projectRoot(), faultRecords, all && names.length === 0 ? 'all' : 'some');
    log(problem === undefined ? 'ok - test/faults/faults.md' : `not ok - ${problem}`);
    const failed = problem ? 1 : 0;
    results.push({ name: 'test/faults/faults.md', passed: 1 - failed, failed, skipped: 0, seconds: 0, lines: [] });
  }

  log(`== ${files.length} files in ${secondsSince(began)} s`);
  for (const file of impossible) log(`== left out (needs ${missingFor(file, names)}): ${file}`);
  for (const { name, skipped } of results)
    if (skipped > 0) log(`== left out (needs root): ${skipped} of the tests in ${name}`);
  for (const { name, failed } of results) if (failed > 0) log(`== FAILED: ${name}`);
  const sum = (key: 'passed' | 'failed') => results.reduce((total, result) => total + result[key], 0);
  log(`${sum('passed')} passed, ${sum('failed')} failed`);
  return sum('failed') === 0 && sum('passed') > 0 ? 0 : 1;
}

/** What a file of `make test`, `make test-ci` or `make test-kernel` needs and does not have here. Files that the user has asked for fail instead. */
function missingFor(file: string, names: readonly string[]): string | undefined {
  if (names.length === 0 && !isRoot && !isUnit(file)) return 'root';
  const isNamed = names.some((name) => name.startsWith('kernel/'));
  if (needsSelinux(file) && !isNamed && !selinuxTree()) return 'LAB_SELINUX, see docs/lab.md';
  const needsHistory = names.includes('ci') && file === `cluster/upgrade/from-${lastRelease}`;
  return needsHistory && !hasRelease(lastRelease) ? 'the git history' : undefined;
}

/** On a new machine this takes longer than a test may wait for a lab. */
async function makeImages(files: readonly string[]): Promise<void> {
  const needsAll = files.some((file) => otherDistributions.includes(file));
  const needed = needsAll ? Object.values(profiles) : [profiles.debian12];
  await Promise.all(needed.map((profile) => ensureImage(profile, { log })));
  if (files.some((file) => usesGuests(file) && !needsSelinux(file))) await ensureGuestImage({ log });
  if (files.some(needsSelinux) && selinuxTree()) await ensureGuestImage({ log }, selinuxTree());
}

/** Runs several files at a time, and prints each result as soon as its file has ended. */
async function runFiles(
  files: readonly string[],
  images: Promise<void>,
  faultRecords: string,
  progress: Progress<Result> | undefined,
): Promise<Result[]> {
  const run = fileRunner(files, faultRecords);
  const results: Result[] = [];
  const queue = files.values();
  const worker = async () => {
    for (const file of queue) {
      if (!isUnit(file)) await images;
      const earlier = progress?.passed(file);
      const result = earlier ?? (await run(file));
      const title = `${file} (${result.seconds} s)${result.failed > 0 ? ' FAILED' : ''}`;
      log(earlier ? `${title} passed earlier` : [title, ...result.lines].join('\n    '));
      if (result.failed + result.skipped === 0) progress?.savePassed(file, result);
      results.push(result);
    }
  };
  const isHeavy = (file: string) => usesGuests(file) || file.startsWith('versions/');
  const usual = files.some(isHeavy) ? jobs.heavy : jobs.containers;
  await Promise.all(Array.from({ length: natural('JOBS', process.env.JOBS || String(usual)) }, worker));
  return results;
}

/** Unit tests run as UNIT_USER, if that is set. A file in which that user had to skip a test then runs again as root. */
function fileRunner(files: readonly string[], faultRecords: string): (file: string) => Promise<Result> {
  // The disks that many labs start from are prepared once for each run.
  const variables = { LAB_DISKS: scratchDirectory(), FAULT_RECORDS: faultRecords, MODULE_CACHE: scratchDirectory() };
  const own = ownAccount(variables, scratchInMemory());
  const user = process.env.UNIT_USER;
  if (!user || !isRoot || !files.some(isUnit)) return (file) => runFile(file, own);
  log(`== the unit tests run as ${user}`);
  // Root's TMPDIR may be private.
  const unprivileged = unprivilegedAccount(user, scratchDirectory('/var/tmp'), scratchInMemory());
  return async (file) => {
    const result = await runFile(file, isUnit(file) ? unprivileged : own);
    return result.failed === 0 && result.skipped > 0 ? runFile(file, own) : result;
  };
}

/** A new directory that is deleted at the end of the run. */
function scratchDirectory(parent = tmpdir()): string {
  const directory = mkdtempSync(join(parent, 'xcatha-test-'));
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

function scratchInMemory(): string | undefined {
  const parent = memoryDirectory();
  if (parent === undefined) return undefined;
  const directory = scratchDirectory(parent);
  // Some tests run programs as another user.
  chmodSync(directory, 0o755);
  return directory;
}

function logSlowest(results: readonly Result[]): void {
  const slowest = results.toSorted((one, other) => other.seconds - one.seconds).slice(0, slowestShown);
  log('== slowest files');
  for (const { name, seconds } of slowest) log(`${String(seconds).padStart(7)} s  ${name}`);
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
