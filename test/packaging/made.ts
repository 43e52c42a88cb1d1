import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { withLock } from '../lab/lock';

const projectRoot = join(__dirname, '..', '..', '..', '..');
const runFile = promisify(execFile);

/** Runs a program on this machine and returns its output. Throws its error message if it fails. */
export async function run(program: string, args: readonly string[], cwd = projectRoot): Promise<string> {
  // Do not pass on the settings of a parent make.
  const { MAKEFLAGS: _flags, MAKELEVEL: _level, NODE_OPTIONS: _tap, ...env } = process.env;
  const { stdout } = await runFile(program, [...args], { cwd, env, maxBuffer: 64 * 1024 * 1024 });
  return stdout;
}

/** Runs a program that writes to build/: test files run side by side, and must take turns there. */
export function build(program: string, args: readonly string[]): Promise<string> {
  return withLock(join(projectRoot, 'build'), () => run(program, args));
}

/** Makes a package as the README says; returns its path. */
export async function makePackage(kind: 'deb' | 'rpm', runtime: 'bun' | 'node'): Promise<string> {
  const words = (await build('make', ['--no-print-directory', kind, `RUNTIME=${runtime}`])).trim().split('\n');
  return join(projectRoot, words.at(-1) ?? '');
}
