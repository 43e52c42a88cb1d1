import { closeSync } from 'node:fs';
import { raceTimeout } from '../../ocf/deadline';
import { contentOf, scratchFile } from '../files/scratch-file';

/** The exit code and output of a child that ended in time. */
export interface ChildResult {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** The child's standard input, output and error: open files of ours, or nothing. */
type Files = readonly [number | 'ignore', number, number];

/** What is used here of Bun's own way to start a process. */
interface BunRuntime {
  spawn(
    words: readonly string[],
    options: { cwd: string; env: Readonly<Record<string, string>>; stdio: Files },
  ): { pid: number; exited: Promise<number>; exitCode: number | null; unref(): void };
}

/**
 * Starts a program with files for its standard streams, unreferenced: this process can end while the child cannot. Where we
 * are compiled by Bun in Bun's own way, since loading Node's takes as long as two small children take to run. `exited`: the exit code,
 * null when a signal ended it; rejects when it could not be started.
 */
async function startChild(
  words: readonly string[],
  stdio: Files,
): Promise<{ pid: number | undefined; exited: Promise<number | null> }> {
  const options = { cwd: '/', env: { LC_ALL: 'C', PATH: '/usr/sbin:/usr/bin:/sbin:/bin' } };
  const bun = (globalThis as { Bun?: BunRuntime }).Bun;
  if (bun) {
    const child = bun.spawn(words, { ...options, stdio });
    child.unref();
    return { pid: child.pid, exited: child.exited.then(() => child.exitCode) };
  }
  const { spawn } = await import('node:child_process');
  const [program = '', ...args] = words;
  const child = spawn(program, args, { ...options, stdio: [...stdio] });
  child.unref();
  const exited = new Promise<number | null>((resolve, reject) => child.once('error', reject).once('exit', resolve));
  return { pid: child.pid, exited };
}

/**
 * Runs a small program, with `input` to read, and returns its output; where it has not ended within `limitMs`, its pid: it is no longer
 * waited for. Its streams are files in memory, not pipes: Node's streams would take longer to load than it takes,
 * and none can be left open. `overtime` is called when the limit has passed, and extends it until it returns.
 */
export async function runChild(
  words: readonly string[],
  input: string | undefined,
  limitMs: number,
  overtime?: (exited: Promise<unknown>) => Promise<void>,
): Promise<ChildResult | { readonly late: number | undefined }> {
  const stdin = input === undefined ? 'ignore' : scratchFile(input);
  const stdout = scratchFile();
  const stderr = scratchFile();
  try {
    const { pid, exited } = await startChild(words, [stdin, stdout, stderr]);
    let code = await raceTimeout(exited, limitMs, 'late');
    if (code === 'late' && overtime) code = await overtime(exited).then(() => raceTimeout(exited, 0, 'late'));
    if (code === 'late') return { late: pid };
    return { code, stdout: contentOf(stdout), stderr: code === 0 ? '' : contentOf(stderr) };
  } finally {
    for (const file of [stdin, stdout, stderr]) if (typeof file === 'number') closeSync(file);
  }
}
