import { dirname, join, resolve } from 'node:path';
import type { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { ReturnCode } from '../../ocf/return-codes';
import { uptimeSeconds } from '../clock';
import { jsonValue, withFields } from '../files/json';
import { linkTarget } from '../files/paths';
import { type ChildResult, runChild } from '../programs/child';
import { asIdentity, identify, killProcess, type ProcessIdentity, stillRuns } from '../programs/processes';
import { selfCommand } from '../programs/self';
import { forget, recall, remember, remembersWithPrefix } from '../run-state';
import type { StartAction } from './delays';
import { type Mount, mountOf, readMounts } from './mounts';
import type { ChildRequest } from './storage-child';

/** What is asked of shared storage. */
type StorageRequest =
  /** The text of a file, null when there is none. */
  | { readonly op: 'read'; readonly path: string }
  /** What each path is; links are followed. */
  | { readonly op: 'kinds'; readonly paths: readonly string[] }
  /** Writes over the beginning of a file that is there. Not in one step, and durable only with `sync`: for frequent writes. */
  | { readonly op: 'overwrite'; readonly path: string; readonly text: string; readonly sync?: boolean }
  /** Removes a file; one that is not there is already removed. */
  | { readonly op: 'remove'; readonly path: string }
  | ChildRequest;

type PathKind = 'directory' | 'file' | 'other' | 'absent';

/** What the answers hold; those that are not here hold nothing. */
interface Answers {
  readonly read: { readonly text: string | null };
  readonly kinds: { readonly kinds: readonly PathKind[] };
  readonly overwrite: { readonly found: boolean };
}

type StorageAnswer<Op extends string> = Op extends keyof Answers ? Answers[Op] : object;

/**
 * The only way to a shared directory. Dead storage blocks any process that touches it for ever, even against SIGKILL: so a child
 * process does it, under a time limit, and one that does not answer is not waited for. While such a child hangs, the
 * storage counts as hung and no second one is started: at most one is left behind for a directory.
 *
 * @throws Failure `storage-hung` when it does not answer in time, `storage-delayed` when an NFSv4 server works but holds this request back,
 * `storage-full` when there is no room for what is to be written, `storage-error` when it answers with another system error.
 */
export async function onStorage<R extends StorageRequest>(
  directory: string,
  request: R,
  deadline: Deadline,
  limitMs: number,
): Promise<StorageAnswer<R['op']>> {
  const limit = waitsForLeasesOn(directory) ? deadline.remaining() : deadline.limit(limitMs);
  const tool = toolFor(request, limit);
  const subject = 'path' in request ? request.path : 'paths' in request ? request.paths.join(', ') : directory;
  const answer = tool.read(await boundedChild(directory, { ...tool, subject }, deadline, limitMs));
  if ('error' in answer) throw failureOf(directory, answer.error);
  return answer as StorageAnswer<R['op']>;
}

function failureOf(directory: string, error: string): Failure {
  const full = /no space left on device|quota exceeded/i.test(error);
  if (!full) return new Failure('storage-error', `${directory}: ${error}`);
  return new Failure('storage-full', `no space is left in ${directory} (${error}); free some there`);
}

/** Runs a program of the system on the shared directory, bounded in the same way. @throws Failure `storage-hung`, `storage-delayed`. */
export function programOnStorage(
  directory: string,
  words: readonly string[],
  deadline: Deadline,
  limitMs: number,
): Promise<ChildResult> {
  return boundedChild(directory, { command: words, subject: directory }, deadline, limitMs);
}

let starter: StartAction | undefined;

/** Wraps an agent's start action: while it runs, a request that an NFSv4 server delays is waited for beyond its limit (delays.ts). */
export function waitingForLeases<Values, Context extends StartAction>(
  start: (values: Values, context: Context) => Promise<void>,
): typeof start {
  return (values, context) => {
    starter = context;
    return start(values, context).finally(() => {
      starter = undefined;
    });
  };
}

/** Whether such a start is running, and the path is on NFSv4. */
export function waitsForLeasesOn(path: string): boolean {
  return starter !== undefined && nfs4MountOf(path) !== undefined;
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
  // On NFSv4 the second half of the time also shows whether the server works.
  const overtime = async (exited: Promise<unknown>) => {
    const { awaitSlowRequest } = await import('./delays.js');
    isDelayed = mount !== undefined && (await awaitSlowRequest({ mount, subject, exited, limit, deadline }, starter));
  };
  const answer = await (mount ? runChild(command, input, ms / 2, overtime) : runChild(command, input, ms));
  if (!('late' in answer)) return answer;
  if (answer.late !== undefined) {
    if (!isDelayed) rememberStuckChild(directory, answer.late);
    killProcess(answer.late);
  }
  throw isDelayed ? delayed(subject) : hung(directory, `no answer within ${ms} ms`);
}

/** A monitor is only degraded by it: a restart would wait for the same file. */
function delayed(subject: string): Failure {
  const text = `the NFS server delays access to ${subject}; a failed client may hold a delegation until its lease expires`;
  return new Failure('storage-delayed', text, ReturnCode.generic, ReturnCode.degraded);
}

function hung(directory: string, detail: string): Failure {
  return new Failure('storage-hung', `the storage under ${directory} hangs (${detail}); check it and its network`);
}

/** How a program is called that does what is asked, and what its answer means. */
interface Tool {
  readonly command: readonly string[];
  readonly input?: string;
  readonly read: (result: ChildResult) => object | { readonly error: string };
}

/**
 * What monitors ask is done by the smallest tools of the system, the rest by this program (storagechild.ts), which starts slower.
 * On NFSv4, files are opened with O_DIRECT: from 4.1 on this node then gets no delegation, which would delay the next one after a crash.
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
        // By its standard input: what is written may be long, and is not for everybody's eyes.
        input: JSON.stringify({ ...request, expires: uptimeSeconds() + limit / 1000 }),
        read: ({ stdout }) =>
          withFields<object>(jsonValue(stdout), {}) ?? { error: 'the child process for the storage was killed' },
      };
  }
}

/** ENOENT and ENOTDIR mean that it is not there; with any other error that is unknown. */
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
  // An answer for some of the paths only, for lack of space, does not mean that the others are absent.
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
  if (!remembersWithPrefix(stuckPrefix)) return undefined; // as nearly always, and cheaper to see than the mounts are to read
  const record = stuckRecord(directory);
  const known = asIdentity(recall(record));
  if (known && stillRuns(known)) return known;
  if (known) forget(record);
  return undefined;
}

/** Remembers that a child does not end, so that no other one is sent after it. Throws system errors. */
export function rememberStuckChild(directory: string, pid: number): void {
  const child = identify(pid);
  if (child) remember(stuckRecord(directory), child);
}

/** Under which name it is remembered: one for all directories of a file system, since all of it hangs. */
export function stuckRecord(directory: string): string {
  const mount = mountBehindLinks(readMounts(), directory);
  // On the local disk each directory has its own record: a local disk that hangs stops the node anyway.
  return `${stuckPrefix}${mount && mount.mountPoint !== '/' ? mount.device : directory.replaceAll('/', '+')}`;
}

/** The mount that a path leads to by links on the root file system; what lies on any other one is not touched. */
export function mountBehindLinks(mounts: readonly Mount[], path: string): Mount | undefined {
  return followLinks(mounts, path).mount;
}

/** The same path as the mount table spells it. */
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
