import { dirname, join, resolve } from 'node:path';
import type { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { uptimeSeconds } from '../clock';
import { jsonValue, withFields } from '../files/json';
import { linkTarget } from '../files/paths';
import { askChild, type ChildResult } from '../programs/child';
import { asIdentity, identify, killProcess, type ProcessIdentity, stillRuns } from '../programs/processes';
import { selfCommand } from '../programs/self';
import { forget, recall, remember, remembersLike } from '../runstate';
import { type Mount, mountOf, readMounts } from './mounts';
import type { OwnRequest } from './storagechild';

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
  | OwnRequest;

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
 * @throws Failure `storage-hung` when it does not answer in time, `storage-full` when there is no room for what is to be
 * written, `storage-error` when it answers with another system error.
 */
export async function onStorage<R extends StorageRequest>(
  directory: string,
  request: R,
  deadline: Deadline,
  limitMs: number,
): Promise<StorageAnswer<R['op']>> {
  const limit = deadline.limit(limitMs);
  const { command, input, read } = toolFor(request, limit);
  const answer = read(await boundedChild(directory, command, input, limit));
  if ('error' in answer) throw failureOf(directory, answer.error);
  return answer as StorageAnswer<R['op']>;
}

function failureOf(directory: string, error: string): Failure {
  const full = /no space left on device|quota exceeded/i.test(error);
  if (!full) return new Failure('storage-error', `${directory}: ${error}`);
  return new Failure('storage-full', `no space is left in ${directory} (${error}); free some there`);
}

/** Runs a program of the system on the shared directory, bounded in the same way. @throws Failure `storage-hung`. */
export function programOnStorage(
  directory: string,
  words: readonly string[],
  deadline: Deadline,
  limitMs: number,
): Promise<ChildResult> {
  return boundedChild(directory, words, undefined, deadline.limit(limitMs));
}

async function boundedChild(
  directory: string,
  words: readonly string[],
  input: string | undefined,
  limit: number,
): Promise<ChildResult> {
  const stuck = stuckChild(directory);
  if (stuck) throw hung(directory, `process ${stuck.pid} still waits for it`);
  const answer = await askChild(words, input, limit);
  if (!('late' in answer)) return answer;
  if (answer.late !== undefined) {
    rememberStuckChild(directory, answer.late);
    killProcess(answer.late);
  }
  throw hung(directory, `no answer within ${limit} ms`);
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

/** What monitors ask is done by the smallest tools of the system, the rest by this program (storagechild.ts), which starts slower. */
export function toolFor(request: StorageRequest, limit: number): Tool {
  switch (request.op) {
    case 'read':
      return {
        command: ['/bin/cat', '--', request.path],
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
  if (!remembersLike(stuckPrefix)) return undefined; // as nearly always, and cheaper to see than the mounts are to read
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
