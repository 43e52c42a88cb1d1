import { createReadStream, lstatSync } from 'node:fs';
import { Readable } from 'node:stream';
import { problem, toError } from '../../findings/finding';
import { remedy } from '../../findings/remedy';
import { changeStamp } from '../../host/files/fingerprint';
import { tryParseJson } from '../../host/files/json';
import { onDisk } from '../../host/files/lossless-text';
import { failureCause, run } from '../../host/programs/run';
import { selfPath } from '../../host/programs/self';
import { shellWord } from '../../host/programs/shell-word';
import { errorText } from '../../ocf/failure';
import { thisNode } from '../../pacemaker/access';
import type { Entry as AccountEntry } from '../../resources/host-files/accounts/entries';
import { dataSetInUse } from '../../xcat/attached-data';
import {
  type Change,
  changeAccounts,
  changeFiles,
  copyMs,
  decideConflicts,
  type Entry,
  type HostView,
  placeOf,
  setRootPassword,
  viewHost,
} from './host';
import { Input } from './input';

// Root's ssh starts `xcatha internal sync` on the other host. Its input is the length of a request, the request, and the contents of the
// files. So no path and no secret is on a command line.

const lengthDigits = 10;

/** A host, in the role for which the plan was made. */
export interface Host {
  readonly node: string;
  readonly isActive: boolean;
}

/** `backups` is the directory that keeps what is replaced. */
export type Request =
  | { readonly action: 'view'; readonly paths: readonly string[] }
  | { readonly action: 'files'; readonly changes: readonly Change[]; readonly backups: string }
  | { readonly action: 'password'; readonly hash: string; readonly backups: string }
  | {
      readonly action: 'accounts';
      readonly names: readonly string[];
      readonly entries: readonly AccountEntry[];
      readonly backups: string;
    }
  | { readonly action: 'keep'; readonly names: readonly string[]; readonly backups: string };

interface Reply {
  readonly view?: HostView | undefined;
  readonly error?: string;
}

/** A file whose content follows the request. */
export type Source = readonly [path: string, entry: Entry];

/** Has the other host carry out a request. @throws Error. */
export async function askHost(
  { node, isActive }: Host,
  request: Request,
  stop: AbortSignal,
  sources: readonly Source[] = [],
): Promise<HostView | undefined> {
  const head = Buffer.from(JSON.stringify({ node, isActive, request }));
  let sourceError: unknown;
  async function* pieces(): AsyncGenerator<Buffer> {
    yield Buffer.concat([Buffer.from(String(head.length).padStart(lengthDigits)), head]);
    try {
      for (const source of sources) yield* contentOf(source);
    } catch (error) {
      // The input ends here, so the other host discards that file.
      sourceError = error;
    }
  }
  const options = ['BatchMode=yes', 'ConnectTimeout=15', 'ServerAliveInterval=15'].flatMap((one) => ['-o', one]);
  const env = process.env.SSH_AUTH_SOCK ? { SSH_AUTH_SOCK: process.env.SSH_AUTH_SOCK } : {};
  const remoteCommand = [shellWord(selfPath()), 'internal', 'sync'];
  const input = Readable.from(pieces(), { objectMode: false });
  const result = await run('ssh', [...options, '-T', node, ...remoteCommand], { input, env, stop, timeoutMs: copyMs });
  if (sourceError) throw sourceError;
  // Root's shell may print lines of its own first.
  const reply = tryParseJson(result.stdout.split('\n').at(-1)) as Reply | undefined;
  if (result.code === 0 && reply) {
    if (reply.error !== undefined) throw new Error(`on ${node}: ${reply.error}`);
    return reply.view;
  }
  if (result.code === 2 || result.code === 127)
    throw toError(problem(`${node} has no ${selfPath()} that knows sync`, 'install the same release on both hosts'));
  const advice = remedy`sync needs root's ssh without a password: run sshd there, add this host's key to its /root/.ssh/authorized_keys, and try ${{ command: `ssh ${shellWord(node)} true` }}`;
  throw toError(problem(`ssh to ${node} has failed: ${failureCause(result)}`, advice));
}

/** The last piece is sent only if the file is still as it was planned. */
async function* contentOf([path, { size, stamp }]: Source): AsyncGenerator<Buffer> {
  if (size === 0) return;
  const place = onDisk(placeOf(path));
  let last: Buffer | undefined;
  for await (const piece of createReadStream(place, { end: size - 1 })) {
    if (last) yield last;
    last = piece;
  }
  if (!last || changeStamp(lstatSync(place)) !== stamp) throw new Error(`${path} has changed since the plan was made`);
  yield last;
}

/** Carries out the request that arrives on a descriptor, and returns the reply as one line. Never throws. */
export async function answerSync(descriptor: number): Promise<string> {
  try {
    const input = new Input(descriptor);
    const head = input.read(Number(input.read(lengthDigits).toString())).toString();
    const { node, isActive, request } = JSON.parse(head) as Host & { readonly request: Request };
    const own = await thisNode();
    if (own !== node) throw new Error(`ssh has reached ${own} under that name`);
    const requireRole = () => {
      if ((dataSetInUse() !== undefined) !== isActive)
        throw new Error('the management node has moved or stopped meanwhile');
    };
    requireRole();
    const view = await perform(request, input);
    requireRole();
    return JSON.stringify({ view } satisfies Reply);
  } catch (error) {
    return JSON.stringify({ error: errorText(error) } satisfies Reply);
  }
}

async function perform(request: Request, input: Input): Promise<HostView | undefined> {
  if (request.action === 'view') return viewHost(request.paths);
  if (request.action === 'files') await changeFiles(request.changes, request.backups, input);
  else if (request.action === 'password') await setRootPassword(request.hash, request.backups);
  else if (request.action === 'accounts') await changeAccounts(request.names, request.entries, request.backups);
  else await decideConflicts(request.action, request.names, request.backups);
  return undefined;
}
