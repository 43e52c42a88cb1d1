import { connect } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { type ExecOptions, type ExecResult, plainEnvironment } from '../exec';
import type { Guest } from './hardware';

// The host's side of files/guest/usr/local/sbin/lab-exec, which describes the protocol.

interface Command {
  readonly argv: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly stdin: Readable;
  readonly stdout: (data: Buffer) => void;
  readonly stderr: (data: Buffer) => void;
  readonly signal?: AbortSignal;
}

/** Runs a command in a guest. As in a container, the exit code is 137 when it was killed or the machine has gone. */
export async function execIn(guest: Guest, argv: readonly string[], options: ExecOptions): Promise<ExecResult> {
  const [stdout, stderr]: [Buffer[], Buffer[]] = [[], []];
  const timeout = AbortSignal.timeout(options.timeoutMs ?? 120_000);
  const code = await converse(guest, {
    argv,
    env: options.env ?? {},
    stdin: Readable.from(options.input ? [Buffer.from(options.input)] : []),
    stdout(data) {
      stdout.push(data);
      options.onOutput?.(data.toString());
    },
    stderr: (data) => stderr.push(data),
    signal: AbortSignal.any([timeout, ...(options.signal ? [options.signal] : [])]),
  });
  const text = (chunks: Buffer[]) => Buffer.concat(chunks).toString();
  return { code, stdout: text(stdout), stderr: text(stderr), timedOut: timeout.aborted };
}

/** Runs a command in a guest on this process's standard streams. From a terminal it gets a terminal. */
export async function interact(guest: Guest, argv: readonly string[]): Promise<number> {
  const { stdin, stdout, stderr } = process;
  const isTerminal = stdin.isTTY && stdout.isTTY;
  const quoted = argv.map((word) => `'${word.replaceAll("'", "'\\''")}'`).join(' ');
  const inTerminal = ['script', '-qec', `stty rows ${stdout.rows} cols ${stdout.columns}; exec ${quoted}`, '/dev/null'];
  if (isTerminal) stdin.setRawMode(true);
  return converse(guest, {
    argv: isTerminal ? inTerminal : argv,
    env: { TERM: process.env.TERM ?? 'dumb' },
    stdin,
    stdout: (data) => stdout.write(data),
    stderr: (data) => stderr.write(data),
  }).finally(() => stdin.destroy());
}

async function converse(guest: Guest, { argv, env, stdin, stdout, stderr, signal }: Command): Promise<number> {
  const socket = connect(join(guest.directory, 'exec'));
  const closed = new Promise((resolve) => socket.on('close', resolve));
  const close = () => socket.destroy();
  const send = (message: object) => socket.write(`${JSON.stringify(message)}\n`);
  let code = 137;
  signal?.addEventListener('abort', close);
  send({ argv, env: { ...plainEnvironment, ...env } });
  stdin.on('data', (data: Buffer) => send({ input: data.toString('base64') }));
  stdin.on('end', () => send({ input: '' }));
  createInterface(socket)
    .on('error', close)
    .on('line', (line) => {
      if (!line.endsWith('}')) return; // cut short by a power cut
      const message: { stdout?: string; stderr?: string; code?: number } = JSON.parse(line);
      if (message.stdout) stdout(Buffer.from(message.stdout, 'base64'));
      if (message.stderr) stderr(Buffer.from(message.stderr, 'base64'));
      if (message.code === undefined) return;
      code = message.code;
      close();
    });
  socket.on('error', close);
  await closed;
  signal?.removeEventListener('abort', close);
  return code;
}
