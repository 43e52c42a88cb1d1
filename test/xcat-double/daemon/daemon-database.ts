import { connect } from 'node:net';
import { type Database, openDatabase, type Row } from '../database/database';
import { DatabaseUnreachable } from '../database/unreachable';
import { writtenTables } from '../database/written-tables';
import { type Question, type Reply, workerSocket } from './database-worker';

/**
 * The tables that "DB Access" opened when the daemon started, even if the paths now lead elsewhere. If that worker is dead, requests open
 * the current paths.
 */
export class DaemonDatabase implements Database {
  #own: Database | undefined;

  /** `daemon` is the process number of the main process. */
  constructor(private readonly daemon = process.ppid) {}

  async describe(): Promise<readonly string[]> {
    return (await this.#ask('describe', [])) as readonly string[];
  }

  async reach(): Promise<void> {
    await this.#ask('reach', []);
  }

  async rows(table: string): Promise<Row[]> {
    return (await this.#ask('rows', [table])) as Row[];
  }

  async put(table: string, key: Row, values: Row): Promise<void> {
    writtenTables.add(table);
    await this.#ask('put', [table, key, values]);
  }

  async remove(table: string, match: Row): Promise<number> {
    writtenTables.add(table);
    return (await this.#ask('remove', [table, match])) as number;
  }

  async replace(table: string, rows: readonly Row[]): Promise<void> {
    writtenTables.add(table);
    await this.#ask('replace', [table, rows]);
  }

  async holdAll(): Promise<void> {
    await this.#ask('holdAll', []);
  }

  close(): void {
    this.#own?.close();
  }

  async #ask(call: Question['call'], args: readonly unknown[]): Promise<unknown> {
    const reply = await askWorker(this.daemon, { call, args });
    if (reply === undefined) {
      this.#own ??= openDatabase();
      const run = this.#own[call] as (...args: readonly unknown[]) => Promise<unknown>;
      return run.apply(this.#own, [...args]);
    }
    if (reply.error === undefined) return reply.result;
    throw reply.unreachable ? new DatabaseUnreachable(reply.error) : new Error(reply.error);
  }
}

/** The worker's reply; undefined when there is no worker. Waits for as long as the worker does. */
function askWorker(daemon: number, question: Question): Promise<Reply | undefined> {
  return new Promise((resolve) => {
    let text = '';
    const socket = connect({ path: workerSocket(daemon) }, () => socket.write(`${JSON.stringify(question)}\n`));
    socket.setEncoding('utf8');
    socket.on('data', (chunk: string) => {
      text += chunk;
    });
    socket.on('error', () => resolve(undefined));
    socket.on('close', () => resolve(text.endsWith('\n') ? JSON.parse(text) : undefined));
  });
}
