import type { ChildProcess } from 'node:child_process';
import { closeSync, existsSync, openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import type { execa as Execa } from 'execa';
import { type Deadline, raceTimeout } from '../../ocf/deadline';
import { errnoName, Failure } from '../../ocf/failure';
import { redact } from '../../ocf/secrets';
import { clearStall, runningStartOrStop } from '../stall';
import { trackWait } from '../waiting';
import { errorLine } from './error-line';
import { identityOf, killProcess } from './processes';
import { shellWord } from './shell-word';

/** How a command ended. Output is complete unless it timed out; the final newline is taken off. */
export interface CommandResult {
  /** The command as a person would write it, for logs and messages. */
  readonly command: string;
  /** The exit code; undefined when it was ended by a signal, timed out or could not be started. */
  readonly code: number | undefined;
  readonly stdout: string;
  readonly stderr: string;
  readonly timedOut: boolean;
  /** The program is not on this node. */
  readonly missing: boolean;
  /** Why it could not be started: an errno name (`EAGAIN`, ...). */
  readonly refusal?: string | undefined;
  /** The PID of a command that timed out and survived SIGKILL, because it is blocked on hung storage. */
  readonly survivor?: number | undefined;
}

export interface RunOptions {
  /**
   * After this many ms the command is killed. There is one exception: in an agent's start or stop, the timeout begins anew while the
   * disk or the processor holds the command up (see waitWhileHeldUp).
   */
  readonly timeoutMs?: number;
  /** The command is killed at this deadline at the latest, whatever its timeout. */
  readonly deadline?: Deadline | undefined;
  /** Added to the plain environment that every command gets. */
  readonly env?: Readonly<Record<string, string>>;
  /** Text for the command's standard input; without one it reads nothing. */
  readonly input?: string | Readable;
  /** A file for its standard input, and a new one for its standard output. This process opens them: the command may run as another user. */
  readonly inputFile?: string;
  readonly outputFile?: string;
  /** What `outputFile` has before the command's output. */
  readonly outputHeading?: string;
  /** Called with each chunk of standard output, for progress. The result then holds only the end of the output. */
  readonly onOutput?: (piece: string) => void;
  /** Aborting it sends SIGTERM to the command. */
  readonly stop?: AbortSignal | undefined;
  /** At its limit the command gets only SIGTERM, and may go on. It has its own process group, so that a kill of ours spares it too. */
  readonly mustNotBeKilled?: boolean;
}

const keptCharacters = 65_536;

let hasSeparateGroups = false;

/**
 * Runs all later commands in their own process groups, so that Ctrl-C and a hangup reach only this program. Agents must
 * not call it: Pacemaker kills a timed-out agent by its process group.
 */
export function useSeparateProcessGroups(): void {
  hasSeparateGroups = true;
}

export function usesSeparateProcessGroups(): boolean {
  return hasSeparateGroups;
}

/** The PATH for commands: the system's directories, then xCAT's, which Pacemaker's PATH lacks. */
const searchPath =
  '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/opt/xcat/sbin:/opt/xcat/bin:/opt/xcat/share/xcat/tools';

/** Whether a program exists in the search path. Runs nothing. */
export function isInstalled(program: string): boolean {
  if (program.startsWith('/')) return existsSync(program);
  return searchPath.split(':').some((directory) => existsSync(join(directory, program)));
}

/** Set for every program that xcatha starts. The guard of xCAT's commands lets those through. */
export const callerVariable = 'XCATHA_IS_CALLER';

/** The whole environment of a command. LC_ALL makes messages parsable. xCAT's clients need HOME, which Pacemaker does not set. */
const plainEnvironment = {
  PATH: searchPath,
  LC_ALL: 'C',
  HOME: '/root',
  XCATROOT: '/opt/xcat',
  TERM: 'dumb',
  [callerVariable]: '1',
};

const defaultTimeoutMs = 60_000;
/** How long a process that was killed may take to be gone, ms. */
const dyingMs = 300;
/** How long after its end a command's output is still read: a daemon that it left behind may hold the pipe for ever. */
const drainMs = 500;

/**
 * Runs a program to its end, or kills it at the limits in `options`. Never throws for what the program does. execa's own `timeout` and
 * `cancelSignal` would signal only one process of the group, and then wait for it even if it hangs in the kernel.
 */
export async function run(program: string, args: readonly string[], options: RunOptions = {}): Promise<CommandResult> {
  const { timeoutMs = defaultTimeoutMs, deadline, stop, onOutput } = options;
  const { execa } = await import('execa');
  const child = spawnProgram(execa, program, args, options);
  const command = [program, ...args].map(shellWord).join(' ');
  const stdout = child.stdout as Readable | null;
  const outputTail = forwardOutput(stdout, onOutput);

  const terminate = () => sendSignal(child, 'SIGTERM');
  if (stop?.aborted) terminate();
  stop?.addEventListener('abort', terminate);

  const drained = new Promise((resolve) =>
    child.nodeChildProcess.once('exit', () => setTimeout(resolve, drainMs).unref()),
  );
  const running: RunningCommand = { command, pid: child.pid, timeoutMs, ended: Promise.race([child, drained]) };
  const hasEnded = (await waitOneTimeout(running, deadline)) || (await waitWhileHeldUp(running, deadline));
  const timedOut = !hasEnded;
  stop?.removeEventListener('abort', terminate);
  if (timedOut) sendSignal(child, options.mustNotBeKilled ? 'SIGTERM' : 'SIGKILL');

  // With the pipes closed, execa returns what it has read as soon as the process is gone.
  stdout?.destroy();
  child.stderr.destroy();
  const result = await (timedOut ? raceTimeout(child, dyingMs, undefined) : child);

  const refusal = errnoName(result?.cause);
  return {
    command,
    code: timedOut ? undefined : result?.exitCode,
    stdout: withoutFinalNewline(result?.stdout ?? outputTail()),
    stderr: withoutFinalNewline(result?.stderr ?? ''),
    timedOut,
    missing: refusal === 'ENOENT',
    refusal,
    survivor: !result && child.pid !== undefined && identityOf(child.pid) ? child.pid : undefined,
  };
}

/** Starts a program with the input, output and environment that `options` ask for. Throws system errors if a file cannot be opened. */
function spawnProgram(execa: typeof Execa, program: string, args: readonly string[], options: RunOptions) {
  let inputFile: number | undefined;
  let outputFile: number | undefined;
  try {
    if (options.inputFile !== undefined) inputFile = openSync(options.inputFile, 'r');
    if (options.outputFile !== undefined) outputFile = openSync(options.outputFile, 'wx', 0o600);
    if (outputFile !== undefined && options.outputHeading) writeFileSync(outputFile, options.outputHeading);
    return execa(program, args, {
      reject: false,
      // The output of a copy of millions of files would exceed the maximum string length.
      buffer: { stdout: options.onOutput === undefined },
      maxBuffer: Number.POSITIVE_INFINITY,
      stripFinalNewline: false,
      cwd: '/',
      detached: hasSeparateGroups || options.mustNotBeKilled === true,
      ...(options.mustNotBeKilled && { forceKillAfterDelay: false }),
      extendEnv: false,
      env: { ...plainEnvironment, ...options.env },
      // execa's types know only the first few descriptors.
      ...(options.input === undefined ? { stdin: (inputFile as 0) ?? 'ignore' } : { input: options.input }),
      stdout: (outputFile as 1) ?? 'pipe',
    });
  } finally {
    if (inputFile !== undefined) closeSync(inputFile);
    if (outputFile !== undefined) closeSync(outputFile);
  }
}

/** Passes each chunk of output to `onOutput`, if there is one. Returns a function that gives the end of what has been passed on. */
function forwardOutput(stdout: Readable | null, onOutput: RunOptions['onOutput']): () => string {
  let tail = '';
  if (onOutput) {
    // setEncoding handles a character that is split between two chunks.
    stdout?.setEncoding('utf8').on('data', (piece: string) => {
      tail = (tail + piece).slice(-keptCharacters);
      onOutput(piece);
    });
  }
  return () => tail;
}

/** Signals a command, or its whole process group if it has its own. */
function sendSignal(child: Pick<ChildProcess, 'pid' | 'kill'>, signal: NodeJS.Signals): void {
  if (!hasSeparateGroups) child.kill(signal);
  else if (child.pid !== undefined) killProcess(-child.pid, signal);
}

interface RunningCommand {
  readonly command: string;
  /** Undefined if it could not be started. */
  readonly pid: number | undefined;
  readonly timeoutMs: number;
  /** Resolves when it has exited and its output has been read. */
  readonly ended: Promise<unknown>;
}

/** Returns whether the command has ended within its timeout and before the deadline. */
async function waitOneTimeout(
  { command, timeoutMs, ended }: RunningCommand,
  deadline: Deadline | undefined,
): Promise<boolean> {
  const waitMs = deadline?.limit(timeoutMs) ?? timeoutMs;
  const result = await trackWait(command, () => raceTimeout(ended, waitMs, 'late'));
  return result !== 'late';
}

/**
 * A start or a stop does not give up on a command that the disk or the processor holds up (docs/design.md, rule 28). It grants one timeout
 * after another, until the command or the storage has stood still for `stall_timeout`, or until the deadline, which by default is the
 * action's. Any other caller gets no more time. Returns whether the command has ended.
 */
async function waitWhileHeldUp(running: RunningCommand, deadline: Deadline | undefined): Promise<boolean> {
  const action = runningStartOrStop();
  if (!action) return false;

  const { areWaitingForIoOrCpu } = await import('../storage/stuck-child.js');
  const subject = `program+${running.pid}`;
  const patience = deadline ?? action.deadline;
  let hasEnded = false;
  while (!hasEnded && !patience.passed() && areWaitingForIoOrCpu(subject, [running.pid ?? 0])) {
    hasEnded = await waitOneTimeout(running, patience);
  }
  clearStall(subject);
  return hasEnded;
}

/** Runs a short query for a caller that cannot await. Nothing else runs meanwhile, so the program must not access storage that may hang. */
export function runBlocking(
  program: string,
  args: readonly string[],
  timeoutMs: number,
): Pick<CommandResult, 'stdout' | 'timedOut'> {
  // Loaded only when needed.
  const { spawnSync } = process.getBuiltinModule('node:child_process');
  const { stdout, error } = spawnSync(program, args, {
    cwd: '/',
    env: plainEnvironment,
    encoding: 'utf8',
    timeout: timeoutMs,
    killSignal: 'SIGKILL',
  });
  return { stdout: withoutFinalNewline(stdout ?? ''), timedOut: errnoName(error) === 'ETIMEDOUT' };
}

function withoutFinalNewline(text: string): string {
  return text.replace(/\n$/, '');
}

/** Runs a program that has to succeed. @throws Failure `missing-program` (5), or `command-timeout` or `command-failed` (1). */
export async function runOk(
  program: string,
  args: readonly string[],
  options: RunOptions = {},
): Promise<CommandResult> {
  return requireSuccess(program, await run(program, args, options));
}

/** @throws Failure as runOk. */
export function requireSuccess(program: string, result: CommandResult): CommandResult {
  if (result.code === 0) return result;
  if (result.missing) throw notInstalledFailure(program);
  throw new Failure(result.timedOut ? 'command-timeout' : 'command-failed', failureText(result));
}

/**
 * Runs a query whose failure is an answer too, as is a missing program. One that did not run to its end has given no answer.
 * @throws Failure `command-timeout`, or `command-failed` if it was killed or could not be started.
 */
export async function runToEnd(
  program: string,
  args: readonly string[],
  options: RunOptions = {},
): Promise<CommandResult> {
  const result = await run(program, args, options);
  if (result.code !== undefined || result.missing) return result;
  throw new Failure(result.timedOut ? 'command-timeout' : 'command-failed', failureText(result));
}

/**
 * Runs a query that always prints something, even to say "none", and returns its output. A program may succeed although its output is
 * lost, as when a security policy forbids it to write. @throws Failure as runOk, also if it prints nothing.
 */
export async function runForOutput(
  program: string,
  args: readonly string[],
  options: RunOptions = {},
): Promise<string> {
  return requireOutput(await runOk(program, args, options)).stdout;
}

/** The same for a query that may also fail, as grep does without a match. @throws Failure if it has succeeded and printed nothing. */
export function requireOutput(result: CommandResult): CommandResult {
  if (isSilent(result)) throw silenceFailure(result);
  return result;
}

/** Whether a command has succeeded without printing anything. */
export function isSilent({ code, stdout }: Pick<CommandResult, 'code' | 'stdout'>): boolean {
  return code === 0 && stdout.trim() === '';
}

export function silenceFailure({ command }: CommandResult): Failure {
  return new Failure('command-failed', `${redact(command)} printed nothing; a security policy may block its output`);
}

export function notInstalledFailure(program: string): Failure {
  return new Failure('missing-program', `${program} is not installed on this node`);
}

/** A failed command in one line: how it ended, and the error in its output. */
export function failureText(result: CommandResult): string {
  const command = redact(result.command);
  if (result.missing) return `${command}: not installed`;
  const error = errorLine(result.stderr, result.stdout);
  return error ? `${command} ${endOf(result)}: ${error}` : `${command} ${endOf(result)}`;
}

/** Why a command failed, for a message that names the command itself: the error in its output, or else how it ended. */
export function failureCause(result: CommandResult): string {
  if (result.missing) return failureText(result);
  const error = errorLine(result.stderr, result.stdout);
  if (result.code !== undefined && error) return error;
  return error ? `it ${endOf(result)}: ${error}` : `it ${endOf(result)}`;
}

function endOf({ code, refusal, timedOut }: CommandResult): string {
  if (timedOut) return 'timed out';
  if (refusal !== undefined) return `could not be started (${refusal})`;
  return code === undefined ? 'was killed' : `ended with ${code}`;
}
