import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { ABORT, decodeRequest, END_OF_REQUEST, encodeRequest, isWellFormed, type Request } from '../protocol/message';
import type { Caller } from '../protocol/policy';
import { resolveHost } from './caller-host';
import { startUnderTitle } from './child';
import { answer } from './request-process';
import { REQUEST_TITLE, titles } from './titles';

/** The timeout of a client's handshake (ms). */
const HANDSHAKE_LIMIT = 10_000;
/** The interval between warnings about waiting clients (ms). */
const WARNING_INTERVAL = 30_000;

/** While clients wait, the real daemon looks for a free slot at this interval (ms). */
const POLL_INTERVAL = 100;
/** How long the process of a failed handshake takes to end (ms). */
const LINGERING = 1000;

/** The most frequent requests get no process of their own: starting a program costs much more than the real daemon's fork. */
const answeredHere: ReadonlySet<string> = new Set(['lsxcatd', 'tabdump']);

/**
 * Runs each request in a process named after it, except those in `answeredHere`. While more than `limit` are running, new clients are
 * accepted and queued.
 */
export class Requests {
  readonly #waiting: Socket[] = [];
  #running = 0;
  #warned = Number.NEGATIVE_INFINITY;
  #poll: NodeJS.Timeout | undefined;
  #whenDone: (() => void) | undefined;

  constructor(private readonly limit: number) {}

  /** Takes a client's connection. */
  accept(socket: Socket): void {
    socket.on('error', () => socket.destroy());
    this.#waiting.push(socket);
    this.#serveWaiting();
  }

  /** Resolves when the requests under way have ended. From now on no further one is served. */
  allDone(): Promise<void> {
    console.error(`xcatd is going to stop, waiting for ${this.#running} plugins to quit...`);
    return new Promise((resolve) => {
      this.#whenDone = resolve;
      if (this.#running === 0) resolve();
    });
  }

  #serveWaiting(): void {
    while (this.#whenDone === undefined && this.#running <= this.limit) {
      const socket = this.#waiting.shift();
      if (socket === undefined) return;
      void this.#serve(socket);
    }
    if (this.#waiting.length === 0) return;
    this.#warn();
    clearTimeout(this.#poll);
    this.#poll = setTimeout(() => this.#serveWaiting(), POLL_INTERVAL);
  }

  #warn(): void {
    if (performance.now() - this.#warned < WARNING_INTERVAL) return;
    this.#warned = performance.now();
    const clients = `Current client count (${this.#running + this.#waiting.length})`;
    console.error(`xcatd: Connections are being throttled. ${clients} is greater than allowed (${this.limit})`);
  }

  /** Without certificates, which are read for each connection, a client is turned away with a reset. */
  async #serve(socket: Socket): Promise<void> {
    this.#running++;
    await converse(socket).catch(() => socket.resetAndDestroy());
    this.#running--;
    if (this.#running === 0) this.#whenDone?.();
    this.#serveWaiting();
  }
}

/** Answers the one request of a client; returns when its process has ended, or when the client went away before it asked. */
async function converse(socket: Socket): Promise<void> {
  const client = new TLSSocket(socket, {
    isServer: true,
    requestCert: true,
    rejectUnauthorized: false,
    key: readCertificate('server-cred.pem'),
    cert: readCertificate('server-cred.pem'),
    ca: readCertificate('ca.pem'),
  });
  const text = await readRequest(client);
  if (text === undefined) return lingerAsListener();
  const name = client.getPeerCertificate()?.subject?.CN;
  // A client without a certificate is anonymous. A certificate from another CA, or outside its dates, is refused.
  if (name !== undefined && !client.authorized) {
    // With TLS 1.3 the client takes the handshake for complete, and reports an answer that has ended early.
    client.end('\n');
    return lingerAsListener();
  }
  // The real daemon logs its parser's error, and closes the connection without an answer.
  if (!isWellFormed(text)) return void client.end('\n');
  const request = decodeRequest(text);
  const caller = { name: name?.toString(), host: resolveHost(socket.remoteAddress ?? '') };
  client.on('end', () => client.destroy());
  if (answeredHere.has(request.command)) {
    await answer(request, caller, (piece) => void client.write(piece), process.pid);
    return void client.end();
  }
  const child = startRequest(request, caller);
  child.stdout?.on('data', (chunk: Buffer) => client.write(chunk));
  child.stdout?.on('end', () => client.end());
  // An interrupted client sends an abort, which ends its command. A killed client's command keeps running.
  client.on('data', (more: string) => {
    if (more.includes(ABORT)) endGroup(child);
  });
  await once(child, 'exit');
}

/** The real daemon forks for each connection, and the child has its parent's title until the handshake is complete. */
function lingerAsListener(): void {
  const child = spawn('cat', [], { argv0: titles.main, stdio: ['pipe', 'ignore', 'ignore'] });
  child.on('error', () => {});
  setTimeout(() => child.kill(), LINGERING);
}

/** The text of a client's request; undefined when the client goes away, or says nothing, before it is complete. */
function readRequest(client: TLSSocket): Promise<string | undefined> {
  return new Promise((resolve) => {
    const limit = setTimeout(() => client.destroy(), HANDSHAKE_LIMIT);
    let text = '';
    client.setEncoding('utf8');
    client.on('error', () => client.destroy());
    client.on('close', () => resolve(undefined));
    client.on('data', (chunk: string) => {
      clearTimeout(limit);
      text += chunk;
      if (!text.includes(END_OF_REQUEST)) return;
      client.removeAllListeners('data');
      resolve(text);
    });
  });
}

/** Starts the process that runs a request. */
function startRequest(request: Request, caller: Caller): ChildProcess {
  const range = request.command === 'rpower' ? ` to ${request.args.find((arg) => !arg.startsWith('-'))}` : '';
  const title = `${REQUEST_TITLE}${request.command}${range} for ${caller.name ? `${caller.name}@` : ''}${caller.host}`;
  const child = startUnderTitle(title, { environment: { XCATD_CALLER: JSON.stringify(caller) }, ownGroup: true });
  child.stdin?.end(encodeRequest(request));
  return child;
}

function endGroup(child: ChildProcess): void {
  if (child.pid !== undefined && child.exitCode === null && child.signalCode === null)
    process.kill(-child.pid, 'SIGTERM');
}

function readCertificate(file: string): Buffer {
  return readFileSync(`${process.env.XCATD_CERTIFICATES}/${file}`);
}
