import type { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { uptimeSeconds } from '../clock';
import { ifValid, tryParseJson } from '../files/json';
import { type ChildResult, runChild } from '../programs/child';
import { killProcess } from '../programs/processes';
import { selfCommand } from '../programs/self';
import { runFiles } from '../run-state';
import { hostLoadText, runningAction, runningStartOrStop } from '../stall';
import { trackWait } from '../waiting';
import type { DelayCause } from './delays';
import { type Mount, readMounts, resolveMount } from './mounts';
import type { ChildRequest } from './storage-child';
import {
  clearChildStall,
  killStuckChild,
  recordChildStall,
  rememberStuckChild,
  stuckChild,
  takeChildError,
} from './stuck-child';

type PathKind = 'directory' | 'file' | 'other' | 'absent';

/** The tools that print something whenever they succeed. */
const neverSilent = /\/(stat|realpath)$/;

/** How long a monitor or a command waits for one small read or write on the shared directory, in ms. */
export const storageTimeoutMs = 5000;

/**
 * The limit for storing a record. That starts this program again and syncs a file, which is slow on a busy host or disk. A start or a stop
 * waits on after its limit, but a command fails, so it gets a longer one. That must stay well below the lease of a set-up (owner-lease.ts).
 */
export function recordWriteLimitMs(): number {
  return runningAction() ? storageTimeoutMs : 3 * storageTimeoutMs;
}

/**
 * A shared directory; all access goes through here. Dead storage blocks a process for ever, even against SIGKILL, so a child process does
 * the work. While an abandoned child still waits, no second one is started.
 *
 * A start or a stop waits for an answer until the storage has stood still for `stall_timeout`, and a command for `limitMs`; then they throw
 * Failure `storage-hung`. A monitor throws `storage-waits` after `limitMs`. The Failure is `storage-delayed` if a responsive NFSv4 server
 * delays the request, and `timeout` if the storage is not to blame. All operations but `run` throw `storage-full` if there is no space, and
 * `storage-error` for any other system error. All throw `storage-error` if a tool's output is lost.
 *
 * Monitors' requests use small system tools. On NFSv4, files are opened with O_DIRECT: from version 4.1 this node then gets no delegation,
 * which would delay the next node after a crash.
 */
export class SharedStorage {
  constructor(
    readonly directory: string,
    readonly deadline: Deadline,
    private readonly limitMs: number,
  ) {}

  /** The text of a file; null when there is none. */
  async read(path: string): Promise<string | null> {
    const command = findNfs4Mount(path)
      ? (await import('./direct-read.js')).directReadCommand(path, 'all')
      : ['/bin/cat', '--', path];
    const result = await this.child({ command, subject: path, mayOutlive: true });
    if (isAbsence(result.stderr)) return null;
    this.requireSuccess(result);
    if (result.stdout === '') await this.requireEmpty(path);
    return result.stdout;
  }

  /** The names in a directory; null when there is none. */
  async list(path: string): Promise<string[] | null> {
    // With -a, even an empty directory has two entries.
    const result = await this.child({ command: ['/bin/ls', '-1', '-a', '--', `${path}/`], subject: path });
    if (isAbsence(result.stderr)) return null;
    this.requireSuccess(result);
    if (result.stdout === '') throw this.failure(`ls printed nothing for ${path}`);
    return result.stdout.split('\n').filter((name) => !['', '.', '..'].includes(name));
  }

  /** What each path is; links are followed. */
  async kinds(paths: readonly string[]): Promise<readonly PathKind[]> {
    const command = ['/usr/bin/stat', '-L', '--format=%F:%n', '--', ...paths];
    const { stdout, stderr } = await this.child({ command, subject: paths.join(', '), mayOutlive: true });
    const lines = stdout.split('\n').filter((line) => line !== '');
    const complaints = stderr.split('\n').filter((line) => line !== '');
    const unknown = complaints.find((line) => !isAbsence(line));
    if (unknown) throw this.failure(unknown);
    // Output that was truncated by a full /run must not be taken to mean that the other paths are absent.
    if (lines.length + complaints.length < paths.length) throw this.failure('no answer (is /run full?)');
    const found = new Map(lines.map((line) => [line.slice(line.indexOf(':') + 1), line] as const));
    return paths.map((path) => kindOf(found.get(path)));
  }

  /** Replaces a file atomically and durably. It keeps its owner and mode, and a missing subdirectory is made. */
  async write(path: string, text: string, { keepsTime = false } = {}): Promise<void> {
    await this.perform({ op: 'write', directory: this.directory, path, text, keepsTime });
  }

  /** Overwrites the beginning of a file, and returns whether it exists. For frequent writes: not atomic, and durable only with `sync`. */
  async overwrite(path: string, text: string, { sync = false } = {}): Promise<boolean> {
    const direct = findNfs4Mount(path) ? ['oflag=direct', 'bs=1M'] : [];
    const command = ['/bin/dd', `of=${path}`, `conv=notrunc,nocreat${sync ? ',fsync' : ''}`, ...direct, 'status=none'];
    // A monitor overwrites only its own heartbeat, which does no harm when it is late.
    const isHeartbeat = runningAction()?.name === 'monitor';
    const result = await this.child({ command, input: text, subject: path, mayOutlive: isHeartbeat, isHeartbeat });
    if (isAbsence(result.stderr)) return false;
    this.requireSuccess(result);
    return true;
  }

  /** Removes a file, if it exists. */
  async remove(path: string): Promise<void> {
    this.requireSuccess(await this.child({ command: ['/bin/rm', '-f', '--', path], subject: path }));
  }

  /**
   * Runs a program that uses the directory. It must not wait for anything else, such as a name service, or the storage is blamed. So give
   * stat a format without names, and chown ids with a plus sign, which it does not look up.
   */
  async run(words: readonly string[]): Promise<ChildResult> {
    const result = await this.child({ command: words, subject: this.directory });
    const [program = ''] = words;
    if (result.code === 0 && result.stdout === '' && neverSilent.test(program))
      throw this.failure(`${program} printed nothing`);
    return result;
  }

  /** Has this program perform a request (storage-child.ts). It starts more slowly than a system tool. */
  async perform(request: ChildRequest): Promise<void> {
    const { directory, deadline, limitMs } = this;
    const limit = runningStartOrStop() ? deadline.remaining() : deadline.limit(limitMs);
    const { stdout } = await this.child({
      command: selfCommand(['storage']),
      // Pass the request on standard input, because the text may be long or secret.
      input: JSON.stringify({ ...request, expires: uptimeSeconds() + limit / 1000 }),
      subject: requestSubject(request, directory),
      mayOutlive: request.op === 'probe',
    });
    const answer = ifValid<{ readonly error?: string }>(tryParseJson(stdout), {});
    if (!answer) throw this.failure('the child process for the storage was killed');
    if (answer.error !== undefined) throw this.failure(answer.error);
  }

  private child(job: Job): Promise<ChildResult> {
    const mayOutlive = job.mayOutlive === true && runningAction() !== undefined;
    return boundedChild(this.directory, { ...job, mayOutlive }, this.deadline, this.limitMs);
  }

  /** test answers with its exit code, so it does not depend on the way by which output arrives. */
  private async requireEmpty(path: string): Promise<void> {
    const { code } = await this.child({ command: ['/usr/bin/test', '-s', path], subject: path, mayOutlive: true });
    if (code !== 1) throw this.failure(`the read of ${path} printed nothing, but the file is not empty`);
  }

  private requireSuccess({ code, stderr }: ChildResult): void {
    if (code !== 0) throw this.failure(stderr.trim() || `the command exited with ${code}`);
  }

  private failure(error: string): Failure {
    const full = /no space left on device|quota exceeded/i.test(error);
    if (!full) return new Failure('storage-error', `${this.directory}: ${error}`);
    return new Failure('storage-full', `no space is left in ${this.directory} (${error}); free some there`);
  }
}

/** The files that a request works on, for messages. */
function requestSubject(request: ChildRequest, directory: string): string {
  if ('path' in request) return request.path;
  if ('paths' in request) return request.paths.join(', ');
  return directory;
}

export function sharedStorage(directory: string, deadline: Deadline, limitMs = storageTimeoutMs): SharedStorage {
  return new SharedStorage(directory, deadline, limitMs);
}

/** Whether an agent's start is running, and the path is on NFSv4. */
export function isStartingOnNfs4(path: string): boolean {
  return runningAction()?.name === 'start' && findNfs4Mount(path) !== undefined;
}

export function findNfs4Mount(path: string): Mount | undefined {
  const mounts = readMounts();
  const mount = mounts.some(({ type }) => type === 'nfs4') ? resolveMount(mounts, path) : undefined;
  return mount?.type === 'nfs4' ? mount : undefined;
}

interface Job {
  readonly command: readonly string[];
  readonly input?: string;
  /** The files that it works on, for messages. */
  readonly subject: string;
  /** In an agent, the child is not killed when it is abandoned. Its end then shows that the storage is slow, and not dead. */
  readonly mayOutlive?: boolean;
  /** If the last one has failed after it was abandoned, its error is the answer to this one. */
  readonly isHeartbeat?: boolean;
}

/** Runs a job in a child process, once an earlier child that is stuck has ended. @throws as lateFailure, if either takes too long. */
async function boundedChild(directory: string, job: Job, deadline: Deadline, limitMs: number): Promise<ChildResult> {
  const { command, input, subject, isHeartbeat } = job;
  const earlier = stuckChild(directory);
  if (earlier) {
    const { awaitChild } = await import('./delays.js');
    const hasEnded = await awaitChild(directory, earlier, deadline);
    if (!hasEnded) throw lateFailure('storage', directory, subject, earlier.pid);
  }

  // A heartbeat reports the error that an abandoned one has left. A start or a stop discards it, because it tests the storage itself.
  const lateError = isHeartbeat || runningStartOrStop() ? takeChildError(directory) : undefined;
  if (isHeartbeat && lateError) return { code: 1, stdout: '', stderr: lateError };

  const ms = deadline.limit(limitMs);
  const request = { directory, subject, mount: findNfs4Mount(directory), limit: deadline.within(ms), ms, deadline };
  let delay = 'host' as DelayCause;
  const overtime = async (pid: number, exited: Promise<unknown>) => {
    const { awaitSlowChild } = await import('./delays.js');
    delay = await awaitSlowChild(request, pid, exited);
  };
  // On NFSv4, the second half of the limit is also used to test whether the server is responsive.
  const overtimeAfterMs = request.mount ? ms / 2 : ms;
  const errorLog = isHeartbeat ? runFiles.heartbeatErrors(directory) : undefined;
  const answer = await trackWait(`the storage under ${directory}`, () =>
    runChild(command, input, overtimeAfterMs, overtime, errorLog),
  );
  if (!('late' in answer)) return answer;

  // If the caller had almost no time left, that says nothing about the storage.
  if (ms < Math.min(1000, limitMs / 2)) delay = 'host';
  const failure = lateFailure(delay, directory, subject, answer.late ?? 0);
  if (answer.late !== undefined) abandonChild(directory, answer.late, delay, job);
  throw failure;
}

/** Kills a child that is late, unless it waits for the storage, may outlive the action, and is the only one that is stuck. */
function abandonChild(directory: string, pid: number, delay: DelayCause, { mayOutlive, isHeartbeat }: Job): void {
  if (delay === 'storage') {
    // Only the heartbeat reports a late error, as of a soft NFS mount. So it replaces a child that has got stuck meanwhile.
    if (isHeartbeat) killStuckChild(directory);
    if (!mayOutlive || stuckChild(directory)) killProcess(pid);
    rememberStuckChild(directory, pid);
  } else {
    killProcess(pid);
  }
  if (stuckChild(directory)?.pid !== pid) clearChildStall(pid);
}

/** In a monitor these only degrade the resource. xcat-shareddata decides when the storage has been silent for too long. */
function lateFailure(delay: DelayCause, directory: string, subject: string, pid: number): Failure {
  if (delay === 'lease') {
    const text = `the NFS server delays access to ${subject}; a failed client may hold a delegation until its lease expires`;
    return new Failure('storage-delayed', text);
  }
  if (delay === 'host')
    return new Failure('timeout', `this host did not finish a request to ${directory} in time (${hostLoadText()})`);
  const { seconds } = recordChildStall(directory, pid);
  const text = `the storage under ${directory} has not answered for ${seconds} s (process ${pid}; ${hostLoadText()})`;
  return new Failure(runningAction()?.name === 'monitor' ? 'storage-waits' : 'storage-hung', text);
}

/** Only ENOENT and ENOTDIR prove that a path does not exist. uutils adds the error's number. */
function isAbsence(complaint: string): boolean {
  return /: (No such file or directory|Not a directory)( \(os error \d+\))?$/m.test(complaint);
}

function kindOf(line: string | undefined): PathKind {
  if (line === undefined) return 'absent';
  if (line.startsWith('directory:')) return 'directory';
  return /^regular (empty )?file:/.test(line) ? 'file' : 'other';
}
