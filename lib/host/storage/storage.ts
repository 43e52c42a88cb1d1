import { dirname, join, resolve } from 'node:path';
import type { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { uptimeSeconds } from '../clock';
import { jsonValue, withFields } from '../files/json';
import { linkTarget } from '../files/paths';
import { type ChildResult, runChild } from '../programs/child';
import { asIdentity, identify, killProcess, type ProcessIdentity, stillRuns } from '../programs/processes';
import { selfCommand } from '../programs/self';
import { forget, recall, remember, remembersWithPrefix } from '../run-state';
import { runningAction } from '../standstill';
import { type Mount, mountOf, readMounts } from './mounts';
import type { ChildRequest } from './storage-child';

/** What is asked of shared storage. */
type StorageRequest =
  | { readonly op: 'read'; readonly path: string }
  | { readonly op: 'kinds'; readonly paths: readonly string[] }
  | { readonly op: 'overwrite'; readonly path: string; readonly text: string; readonly sync?: boolean }
  | { readonly op: 'remove'; readonly path: string }
  | ChildRequest;

type PathKind = 'directory' | 'file' | 'other' | 'absent';

/** The result of each operation. The other operations return an empty object. */
interface Answers {
  readonly read: { readonly text: string | null };
  readonly kinds: { readonly kinds: readonly PathKind[] };
  readonly overwrite: { readonly found: boolean };
}

type StorageAnswer<Op extends string> = Op extends keyof Answers ? Answers[Op] : object;

/** The time limit for one small read or write on the shared directory, in ms. */
export const storageLimitMs = 5000;

/**
 * A shared directory; all access goes through here. Dead storage blocks a process for ever, even against SIGKILL, so a child process does
 * the work and is abandoned after a timeout. While that child hangs, the storage counts as hung and no second child is started.
 *
 * Each operation throws Failure `storage-hung` on a timeout, and `storage-delayed` if a responsive NFSv4 server delays it. All but `run`
 * throw `storage-full` if there is no space, and `storage-error` for any other system error.
 */
export class SharedStorage {
  constructor(
    readonly directory: string,
    readonly deadline: Deadline,
    /** For each operation. */
    private readonly limitMs: number,
  ) {}

  /** The text of a file; null when there is none. */
  async read(path: string): Promise<string | null> {
    return (await this.perform({ op: 'read', path })).text;
  }

  /** What each path is; links are followed. */
  async kinds(paths: readonly string[]): Promise<readonly PathKind[]> {
    return (await this.perform({ op: 'kinds', paths })).kinds;
  }

  /** Replaces a file atomically and durably. It keeps its owner and mode, and a missing directory is made. */
  async write(path: string, text: string): Promise<void> {
    await this.perform({ op: 'write', path, text });
  }

  /** Overwrites the beginning of a file, and returns whether it exists. For frequent writes: not atomic, and durable only with `sync`. */
  async overwrite(path: string, text: string, { sync = false } = {}): Promise<boolean> {
    return (await this.perform({ op: 'overwrite', path, text, sync })).found;
  }

  /** Removes a file, if it exists. */
  async remove(path: string): Promise<void> {
    await this.perform({ op: 'remove', path });
  }

  /** Runs a program that uses the directory. */
  run(words: readonly string[]): Promise<ChildResult> {
    return boundedChild(this.directory, { command: words, subject: this.directory }, this.deadline, this.limitMs);
  }

  /** Performs any request, including the rarer ones of storage-child.ts. */
  async perform<R extends StorageRequest>(request: R): Promise<StorageAnswer<R['op']>> {
    const { directory, deadline, limitMs } = this;
    const limit = waitsForLeasesOn(directory) ? deadline.remaining() : deadline.limit(limitMs);
    const tool = toolFor(request, limit);
    const subject = 'path' in request ? request.path : 'paths' in request ? request.paths.join(', ') : directory;
    const answer = tool.read(await boundedChild(directory, { ...tool, subject }, deadline, limitMs));
    if ('error' in answer) throw failureOf(directory, answer.error);
    return answer as StorageAnswer<R['op']>;
  }
}

export function sharedStorage(directory: string, deadline: Deadline, limitMs = storageLimitMs): SharedStorage {
  return new SharedStorage(directory, deadline, limitMs);
}

function failureOf(directory: string, error: string): Failure {
  const full = /no space left on device|quota exceeded/i.test(error);
  if (!full) return new Failure('storage-error', `${directory}: ${error}`);
  return new Failure('storage-full', `no space is left in ${directory} (${error}); free some there`);
}

/** Whether an agent's start is running, and the path is on NFSv4. */
export function waitsForLeasesOn(path: string): boolean {
  return runningAction()?.name === 'start' && nfs4MountOf(path) !== undefined;
}

export function nfs4MountOf(path: string): Mount | undefined {
  const mounts = readMounts();
  const mount = mounts.some(({ type }) => type === 'nfs4') ? mountBehindLinks(mounts, path) : undefined;
  return mount?.type === 'nfs4' ? mount : undefined;
}

async function boundedChild(
  directory: string,
  { command, input, subject }: Pick<Tool, 'command' | 'input'> & { readonly subject: string },
  deadline: Deadline,
  limitMs: number,
): Promise<ChildResult> {
  const stuck = stuckChild(directory);
  if (stuck) throw hung(directory, `process ${stuck.pid} still waits for it`);
  const ms = deadline.limit(limitMs);
  const limit = deadline.within(ms);
  const mount = nfs4MountOf(directory);
  let isDelayed = false;
  // On NFSv4, the second half of the timeout is also used to test whether the server is responsive.
  const overtime = async (exited: Promise<unknown>) => {
    const { awaitSlowRequest } = await import('./delays.js');
    const starter = runningAction()?.name === 'start' ? runningAction() : undefined;
    isDelayed = mount !== undefined && (await awaitSlowRequest({ mount, subject, exited, limit, deadline }, starter));
  };
  const answer = await (mount ? runChild(command, input, ms / 2, overtime) : runChild(command, input, ms));
  if (!('late' in answer)) return answer;
  if (answer.late !== undefined) {
    if (!isDelayed) rememberStuckChild(directory, answer.late);
    killProcess(answer.late);
  }
  throw isDelayed ? delayed(subject) : unanswered(directory, ms, limitMs);
}

/** This failure only degrades a monitor, because a restart would wait for the same file. */
function delayed(subject: string): Failure {
  const text = `the NFS server delays access to ${subject}; a failed client may hold a delegation until its lease expires`;
  return new Failure('storage-delayed', text);
}

/** The failure of a request that got `ms` of its `limitMs`. If the caller had almost no time left, it does not show that the storage hangs. */
function unanswered(directory: string, ms: number, limitMs: number): Failure {
  if (ms >= Math.min(1000, limitMs / 2)) return hung(directory, `no answer within ${ms} ms`);
  const text = `only ${ms} ms were left to wait for the storage under ${directory}; this host may be overloaded`;
  return new Failure('storage-hung', text);
}

function hung(directory: string, detail: string): Failure {
  return new Failure('storage-hung', `the storage under ${directory} hangs (${detail}); check it and its network`);
}

/** The command that performs a request, and the parser of its result. */
interface Tool {
  readonly command: readonly string[];
  readonly input?: string;
  readonly read: (result: ChildResult) => object | { readonly error: string };
}

/**
 * Monitors' requests use small system tools. The others use this program (storage-child.ts), which starts more slowly. On NFSv4, files are
 * opened with O_DIRECT: from version 4.1 this node then gets no delegation, which would delay the next node after a crash.
 */
export function toolFor(request: StorageRequest, limit: number): Tool {
  switch (request.op) {
    case 'read':
      return {
        command: nfs4MountOf(request.path)
          ? ['/bin/dd', `if=${request.path}`, 'iflag=direct', 'bs=1M', 'status=none']
          : ['/bin/cat', '--', request.path],
        read: (result) => (isAbsence(result.stderr) ? { text: null } : orError(result, { text: result.stdout })),
      };
    case 'kinds':
      return {
        command: ['/usr/bin/stat', '-L', '--format=%F:%n', '--', ...request.paths],
        read: (result) => kindsOf(request.paths, result),
      };
    case 'overwrite':
      return {
        command: [
          '/bin/dd',
          `of=${request.path}`,
          `conv=notrunc,nocreat${request.sync ? ',fsync' : ''}`,
          ...(nfs4MountOf(request.path) ? ['oflag=direct', 'bs=1M'] : []),
          'status=none',
        ],
        input: request.text,
        read: (result) =>
          result.code !== 0 && isAbsence(result.stderr) ? { found: false } : orError(result, { found: true }),
      };
    case 'remove':
      return { command: ['/bin/rm', '-f', '--', request.path], read: (result) => orError(result, {}) };
    default:
      return {
        command: selfCommand(['storage']),
        // Pass the request on standard input, because the text may be long or secret.
        input: JSON.stringify({ ...request, expires: uptimeSeconds() + limit / 1000 }),
        read: ({ stdout }) =>
          withFields<object>(jsonValue(stdout), {}) ?? { error: 'the child process for the storage was killed' },
      };
  }
}

/** Only ENOENT and ENOTDIR prove that a path does not exist. */
function isAbsence(complaint: string): boolean {
  return /: (No such file or directory|Not a directory)$/m.test(complaint);
}

function orError({ code, stderr }: ChildResult, answer: object): object | { error: string } {
  return code === 0 ? answer : { error: stderr.trim() || `the command exited with ${code}` };
}

function kindsOf(paths: readonly string[], { stdout, stderr }: ChildResult): object | { error: string } {
  const unknown = stderr.split('\n').find((line) => line !== '' && !isAbsence(line));
  if (unknown) return { error: unknown };
  const lines = stdout.split('\n').filter((line) => line !== '');
  const absences = stderr.split('\n').filter((line) => line !== '');
  // Output that was truncated by a full /run must not be taken to mean that the other paths are absent.
  if (lines.length + absences.length < paths.length) return { error: 'no answer (is there no room left in /run?)' };
  const found = new Map(lines.map((line) => [line.slice(line.indexOf(':') + 1), line] as const));
  return { kinds: paths.map((path) => kindOf(found.get(path))) };
}

function kindOf(line: string | undefined): PathKind {
  if (line === undefined) return 'absent';
  if (line.startsWith('directory:')) return 'directory';
  return /^regular (empty )?file:/.test(line) ? 'file' : 'other';
}

const stuckPrefix = 'storage+';

/** The child that still waits for the storage under a directory, whichever action left it behind; undefined when there is none. */
export function stuckChild(directory: string): ProcessIdentity | undefined {
  if (!remembersWithPrefix(stuckPrefix)) return undefined; // the common case, and cheaper to check than the mount table
  const record = stuckRecord(directory);
  const known = asIdentity(recall(record));
  if (known && stillRuns(known)) return known;
  if (known) forget(record);
  return undefined;
}

/** Records a hung child, so that no further one is started. Throws system errors. */
export function rememberStuckChild(directory: string, pid: number): void {
  const child = identify(pid);
  if (child) remember(stuckRecord(directory), child);
}

/** The run state name for a hung child. All directories of a file system share it, since the whole file system hangs. */
export function stuckRecord(directory: string): string {
  const mount = mountBehindLinks(readMounts(), directory);
  // On the local disk each directory has its own record: a local disk that hangs stops the node anyway.
  return `${stuckPrefix}${mount && mount.mountPoint !== '/' ? mount.device : directory.replaceAll('/', '+')}`;
}

/** Returns the mount that a path leads to. Only links on the root file system are followed, so no other file system is accessed. */
export function mountBehindLinks(mounts: readonly Mount[], path: string): Mount | undefined {
  return followLinks(mounts, path).mount;
}

/** Resolves a path in the same way, so that it can be compared with the mount table. */
export function pathBehindLinks(mounts: readonly Mount[], path: string): string {
  return followLinks(mounts, path).path;
}

function followLinks(mounts: readonly Mount[], path: string, depth = 0): { path: string; mount: Mount | undefined } {
  const names = path.split('/').filter(Boolean);
  for (const index of names.keys()) {
    const place = `/${names.slice(0, index + 1).join('/')}`;
    const mount = mountOf(mounts, place);
    if (mount?.mountPoint !== '/') return { path, mount };
    const target = linkTarget(place);
    if (target === undefined || depth > 8) continue;
    const behind = join(resolve(dirname(place), target), ...names.slice(index + 1));
    return followLinks(mounts, behind, depth + 1);
  }
  return { path, mount: mountOf(mounts, '/') };
}
