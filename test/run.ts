import { spawn } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, relative } from 'node:path';
import { createInterface } from 'node:readline';
import { checkFaults, forgetFaults, writeFaults } from './faults/document';
import { ensureImage } from './lab/image';
import { ensurePrerequisites } from './lab/prerequisites';
import { profiles } from './lab/profiles';

/**
 * All tests, in one command: each phase's files of tap tests, their counts added up. The last line is `N passed, N failed`.
 * Usage: node build/js/test/run.js [PHASE...]
 */
interface Phase {
  readonly name: string;
  /** Directories below build/js/test whose *.test.js belong to the phase. */
  readonly directories: readonly string[];
  /** Files that take minutes, the longest first, so that none of them is alone at the end; the others follow by name. */
  readonly first?: readonly string[];
  /** Limit of one file, s. */
  readonly timeout: number;
  /** Brings up nodes. */
  readonly nodes: boolean;
}

const phases: readonly Phase[] = [
  { name: 'unit', directories: ['unit'], first: ['setup', 'owner'], timeout: 120, nodes: false },
  {
    name: 'lab',
    directories: ['lab', 'packaging'],
    timeout: 900,
    nodes: true,
  },
  {
    name: 'conformance',
    directories: ['conformance', 'sweep'],
    first: ['services', 'bounded', 'cluster-debian12', 'cluster-debian13', 'contract', 'storagefaults', 'setup'],
    timeout: 1800,
    nodes: true,
  },
  {
    name: 'cluster',
    directories: ['cluster'],
    first: [
      'comeback',
      'shared-storage',
      'outages',
      'week',
      'life-mariadb',
      'life-rhel9',
      'life-debian13',
      'failover',
      'life-postgresql',
      'life-sqlite',
      'refusals',
      'size',
      'production',
      'tie',
      'remove',
      'network',
      'records',
    ],
    timeout: 1800,
    nodes: true,
  },
];

/** The files that only `make test-all` runs. `make test` runs all others: each agent, each database, fencing and each design rule. */
const extended: readonly string[] = [
  // Other distributions than Debian 12. A new machine takes minutes to make the image of each.
  'lab/debian13',
  'conformance/cluster-debian13',
  'conformance/contract-debian13',
  'cluster/life-debian13',
  'cluster/records',
  'cluster/pcs-move',
  'lab/rhel9',
  'cluster/life-rhel9',
  'cluster/xcat-double/rhel9',
  // Variations of what other files cover.
  'sweep/setup',
  'conformance/vip-addresses',
  'cluster/size',
  'cluster/life-sqlite',
  'cluster/life-mariadb',
  // The stand-in for xCAT itself, except for its comparison with recordings of the real one.
  ...['daemon', 'faults', 'move', 'kea', 'mariadb', 'postgresql'].map((name) => `cluster/xcat-double/${name}`),
  // These need the git history and the npm registry.
  'cluster/upgrade/from-3e3a6b7',
  'cluster/upgrade/from-4ca9e03',
  'cluster/npm',
];

/** Files at a time. Those that bring up nodes wait more than they work: three labs stand side by side on two cores. */
const jobs = 3;

const testRoot = __dirname;
const projectRoot = join(testRoot, '../../..');

interface Counts {
  passed: number;
  failed: number;
}

async function main(asked: readonly string[]): Promise<number> {
  const unknown = asked.find((name) => !phases.some((phase) => phase.name === name));
  if (unknown) {
    process.stderr.write(`run: no phase "${unknown}"; there are ${phases.map((phase) => phase.name).join(', ')}\n`);
    return 2;
  }
  const chosen = phases.filter(({ name }) => asked.length === 0 || asked.includes(name));
  const haveNodes = chosen.some(({ nodes }) => nodes);
  const leftOut = haveNodes && !process.env.ALL ? extended : [];
  if (leftOut.length > 0) process.stdout.write(`== only in make test-all: ${leftOut.join(', ')}\n`);
  const began = performance.now();
  if (haveNodes) await makeImages(leftOut);
  if (chosen.some(({ name }) => name === 'conformance')) forgetFaults();
  // What many labs begin with is made once in a run.
  const disks = mkdtempSync(join(tmpdir(), 'xcatha-disks-'));
  process.env.LAB_DISKS = disks;
  const { sums, took } = await runFiles(chosen, leftOut);
  rmSync(disks, { recursive: true });
  const slowest = [...took].sort(([, one], [, other]) => other - one).slice(0, 30);
  const inAll = secondsSince(began);
  process.stdout.write(
    `== ${inAll} s; longest: ${slowest.map(([file, seconds]) => `${file} ${seconds}`).join(', ')}\n`,
  );
  const total: Counts = { passed: 0, failed: 0 };
  for (const [name, counts] of sums) {
    if (name === 'conformance') addFaults(counts, leftOut.length === 0);
    process.stdout.write(`== ${name}: ${counts.passed} passed, ${counts.failed} failed\n`);
    total.passed += counts.passed;
    total.failed += counts.failed;
  }
  process.stdout.write(`${total.passed} passed, ${total.failed} failed\n`);
  return total.failed === 0 && total.passed > 0 ? 0 : 1;
}

/** What the nodes are made of: on a new machine that takes longer than a test may wait for a lab. */
async function makeImages(leftOut: readonly string[]): Promise<void> {
  const log = (line: string) => void process.stdout.write(`${line}\n`);
  await ensurePrerequisites(log);
  const needed = Object.entries(profiles).filter(([name]) => !leftOut.includes(`lab/${name}`));
  await Promise.all(needed.map(([, profile]) => ensureImage(profile, { log })));
}

/**
 * Counts docs/faults.md as one more test. After a run of all files it has to say exactly what the conformance tests saw; after a run of
 * some, it has to contain what they saw.
 */
function addFaults(counts: Counts, areAll: boolean): void {
  if (counts.failed > 0) return;
  const problem = areAll ? writeFaults() : checkFaults();
  if (problem === undefined) counts.passed++;
  else counts.failed++;
  process.stdout.write(problem === undefined ? '    ok - docs/faults.md\n' : `    not ok - ${problem}\n`);
}

/** Runs the files of the phases, one phase after another; nobody waits for the last file of a phase. Returns each phase's sum, and each file's seconds. */
async function runFiles(chosen: readonly Phase[], leftOut: readonly string[]) {
  const work = chosen.map((phase) => ({ phase, files: filesOf(phase, leftOut) }));
  // A phase without a file is a failure.
  const sums = new Map(work.map(({ phase, files }) => [phase.name, { passed: 0, failed: files.length === 0 ? 1 : 0 }]));
  const next = work.flatMap(({ phase, files }) => files.map((file) => ({ file, phase }))).values();
  const took = new Map<string, number>();
  const worker = async () => {
    for (const { file, phase } of next) {
      const began = performance.now();
      const { passed, failed } = await runFile(file, phase.timeout);
      took.set(nameOf(file), secondsSince(began));
      const sum = sums.get(phase.name);
      if (sum === undefined) continue;
      sum.passed += passed;
      sum.failed += failed;
    }
  };
  await Promise.all(Array.from({ length: jobs }, worker));
  return { sums, took };
}

function secondsSince(began: number): number {
  return Math.round((performance.now() - began) / 1000);
}

function filesOf({ directories, first = [] }: Phase, leftOut: readonly string[]): string[] {
  const rank = (file: string) => {
    const place = first.indexOf(basename(file, '.test.js'));
    return place < 0 ? first.length : place;
  };
  const files = directories.flatMap((directory) => testFiles(join(testRoot, directory)));
  return files.filter((file) => !leftOut.includes(nameOf(file))).sort((one, other) => rank(one) - rank(other));
}

/** A file of tests as people call it: `cluster/failover`. */
function nameOf(file: string): string {
  return relative(testRoot, file).replace('.test.js', '');
}

/**
 * Runs one file of tests. By Node alone, without tap's runner: its loaders would triple the time of a small file, and what
 * they are for (TypeScript, coverage) is not needed here.
 */
async function runFile(file: string, timeout: number): Promise<Counts> {
  const began = performance.now();
  const child = spawn(process.execPath, ['--enable-source-maps', file], {
    cwd: projectRoot,
    stdio: ['ignore', 'pipe', 'inherit'],
    env: { ...process.env, TAP_TIMEOUT: String(timeout) },
  });
  const timer = setTimeout(() => child.kill('SIGTERM'), (timeout + 30) * 1000);
  const report = readTap(createInterface({ input: child.stdout }));
  const code = await new Promise<number>((resolve) => child.once('close', (exit) => resolve(exit ?? 1)));
  clearTimeout(timer);
  const { passed, failed, shown } = await report;
  process.stdout.write(`${nameOf(file)} (${secondsSince(began)} s)\n${shown.join('')}`);
  // A file that ended badly without a failed assertion (a crash, a time-out), or that asserted nothing, is one failure.
  const endedBadly = code !== 0 || passed + failed === 0;
  return { passed, failed: endedBadly && failed === 0 ? 1 : failed };
}

/** Reads tap's own sum, and keeps what a person wants to see: the tests' names and all of a failure. */
async function readTap(lines: AsyncIterable<string>): Promise<Counts & { shown: string[] }> {
  const counts: Counts = { passed: 0, failed: 0 };
  const shown: string[] = [];
  let inFailure = false;
  for await (const line of lines) {
    const sum = /^# \{ total: \d+(?:, pass: (\d+))?(?:, fail: (\d+))?/.exec(line);
    if (sum) Object.assign(counts, { passed: Number(sum[1] ?? 0), failed: Number(sum[2] ?? 0) });
    if (/^\s*(not )?ok /.test(line)) inFailure = /^\s*not ok/.test(line);
    if (inFailure || /^ok /.test(line)) shown.push(`    ${line}\n`);
  }
  return { ...counts, shown };
}

function testFiles(directory: string): string[] {
  if (!statSync(directory, { throwIfNoEntry: false })) return [];
  return readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.test.js'))
    .sort()
    .map((file) => join(directory, file));
}

main(process.argv.slice(2)).then(
  (code) => process.exit(code),
  (error: unknown) => {
    process.stderr.write(`run: ${error instanceof Error ? error.message : String(error)}\n`);
    process.exit(1);
  },
);
