import { closeSync, openSync, rmSync } from 'node:fs';
import { raceTimeout } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import { openScratchFile, readOpenFile } from '../files/scratch-file';
import { usesSeparateProcessGroups } from './run';

/** The exit code and output of a child that ended in time. */
export interface ChildResult {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** The child's standard input, output and error, as file descriptors. */
type Files = readonly [number | 'ignore', number, number];

/** The part of Bun's spawn API that is used here. */
interface BunRuntime {
  spawn(
    words: readonly string[],
    options: { cwd: string; detached: boolean; env: Readonly<Record<string, string>>; stdio: Files },
  ): { pid: number; exited: Promise<number>; exitCode: number | null; unref(): void };
}

/**
 * Starts a program with files as its standard streams. The child is unreferenced, so this process can exit while it hangs. Under Bun this
 * uses Bun.spawn, because loading node:child_process takes as long as running two small children. `exited` resolves to the exit code, or to
 * null after a signal, and rejects if the program could not be started.
 */
async function startChild(
  words: readonly string[],
  stdio: Files,
): Promise<{ pid: number | undefined; exited: Promise<number | null> }> {
  const options = {
    cwd: '/',
    detached: usesSeparateProcessGroups(),
    env: { LC_ALL: 'C', PATH: '/usr/sbin:/usr/bin:/sbin:/bin' },
  };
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

const unfinished = new Set<number>();

/** The children that have neither ended nor been abandoned. */
export function awaitedChildren(): number[] {
  return [...unfinished];
}

/**
 * Runs a small program and returns its output. If it has not ended within `limitMs`, it is abandoned and its PID is returned. Its streams
 * are files in memory rather than pipes: Node's streams are slow to load, and a pipe could be left open. `overtime` is called when the
 * limit has passed, and extends the limit until it returns. With `errorFile`, the errors of an abandoned child can be read there later.
 */
export async function runChild(
  words: readonly string[],
  input: string | undefined,
  limitMs: number,
  overtime?: (pid: number, exited: Promise<unknown>) => Promise<void>,
  errorFile?: string,
): Promise<ChildResult | { readonly late: number | undefined }> {
  const stdin = input === undefined ? 'ignore' : openScratchFile(input);
  const stdout = openScratchFile();
  const stderr = (errorFile && tryCall(() => openSync(errorFile, 'w+', 0o600))) || openScratchFile();
  let pid: number | undefined;
  try {
    const child = await startChild(words, [stdin, stdout, stderr]);
    const { exited } = child;
    pid = child.pid;
    if (pid !== undefined) unfinished.add(pid);
    let code = await raceTimeout(exited, limitMs, 'late');
    if (code === 'late' && pid !== undefined && overtime)
      code = await overtime(pid, exited).then(() => raceTimeout(exited, 0, 'late'));
    if (code === 'late') return { late: pid };
    if (errorFile) rmSync(errorFile, { force: true });
    return { code, stdout: readOpenFile(stdout), stderr: code === 0 ? '' : readOpenFile(stderr) };
  } finally {
    if (pid !== undefined) unfinished.delete(pid);
    for (const file of [stdin, stdout, stderr]) if (typeof file === 'number') closeSync(file);
  }
}
