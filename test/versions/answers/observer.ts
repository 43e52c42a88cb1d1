import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { setSelfCommand } from '../../../lib/host/programs/self';
import { Deadline, waitUntil } from '../../../lib/ocf/deadline';
import { noLog } from '../../../lib/ocf/log';
import { tryLogin } from '../../../lib/resources/database/postgresql/login';
import { pendingConfigError, queryAndFindLocks } from '../../../lib/resources/database/server-facts';
import type { Server, ServerKind } from '../../../lib/resources/database/server-kind';
import type { DatabaseConnection } from '../../../lib/xcat/cfgloc';
import { compiledProgram } from '../../unit/support';
import { identify, type Recording, type Situation } from './recording';

const statementTimeoutMs = 2000;

/** Lets xcatha's own code question a server, and notes each command with its result. */
export class Observer {
  readonly recording: Recording;
  private current: Situation;

  constructor(
    private readonly kind: ServerKind,
    private readonly server: Server,
    private readonly connection: DatabaseConnection,
    version: string,
  ) {
    this.recording = { version, commands: {}, situations: {} };
    setSelfCommand(compiledProgram);
    // Unlike an import, this object can be changed.
    const programs = require('../../../lib/host/programs/run');
    const { run } = programs;
    programs.run = async (program, args, options) => {
      const result = await run(program, args, options);
      this.note(identify(program, args), result);
      return result;
    };
  }

  /** Asks what the deep monitor asks. `changed` stands for an edit of cfgloc. */
  async observe(name: string, changed: Partial<DatabaseConnection> = {}): Promise<void> {
    const context = this.begin(name);
    const connection = { ...this.connection, ...changed };
    const { problem } = await queryAndFindLocks(this.kind, connection, context);
    if (!problem) await pendingConfigError(connection, context);
    if (this.kind.engine === 'postgresql') this.current.login = await tryLogin(connection, statementTimeoutMs);
  }

  async observeFailedStart(name: string, log: string): Promise<void> {
    await this.kind.checkConfig(this.server, this.begin(name).deadline);
    this.current.log = log;
  }

  private begin(name: string) {
    this.current = { answers: {} };
    this.recording.situations[name] = this.current;
    return { kind: this.kind, server: this.server, deadline: Deadline.in(60_000), log: noLog, statementTimeoutMs };
  }

  private note({ question, command }, { code, stdout, stderr }): void {
    if (question === undefined) return;
    if (code === undefined) throw new Error(`this did not end in time: ${command}`);
    this.recording.commands[question] = command;
    this.current.answers[question] = {
      ...(code !== 0 && { code }),
      // Nothing reads the help that MariaDB prints.
      ...(stdout && question !== 'configuration' && { stdout }),
      ...(stderr && { stderr }),
    };
  }
}

/** Runs a task while these clients are connected. Each has run `statements`, and is idle. */
export async function withSessions(clients: readonly string[][], statements: string, task: () => Promise<void>) {
  const sessions = [];
  for (const [program, ...args] of clients) {
    const session = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    const ended = once(session, 'exit');
    session.stdin.write(`${statements} SELECT 1;\n`);
    await Promise.race([once(session.stdout, 'data'), ended]);
    if (session.exitCode !== null) throw new Error(`no session: ${program} ${args.join(' ')}`);
    sessions.push({ session, ended });
  }
  await task();
  for (const { session, ended } of sessions) {
    session.stdin.end();
    await ended;
  }
}

/** Runs a task while a file has another text. */
export async function withText(file: string, text: string, task: () => Promise<void>): Promise<void> {
  const original = readFileSync(file);
  writeFileSync(file, text);
  await task();
  writeFileSync(file, original);
}

/** A server that runs as a child of this process. */
export class ServerProcess {
  /** Of the latest start. */
  log = '';
  private child;
  private ended: Promise<unknown>;

  constructor(
    private readonly command: readonly string[],
    private readonly stopSignal: NodeJS.Signals,
    private readonly isReady: () => boolean,
  ) {}

  /** Stops the server if it runs, and starts it. Returns when it is ready or has failed. */
  async restart(isReady = this.isReady): Promise<void> {
    await this.stop();
    const [program, ...args] = this.command;
    this.log = '';
    this.child = spawn(program, args, { stdio: ['ignore', 'ignore', 'pipe'] });
    this.child.stderr.setEncoding('utf8').on('data', (text) => {
      this.log += text;
    });
    let hasEnded = false;
    this.ended = once(this.child, 'close').then(() => {
      hasEnded = true;
    });
    if (!(await waitUntil(() => hasEnded || isReady(), Deadline.in(60_000), 20))) throw new Error(this.log);
  }

  signal(signal: NodeJS.Signals): void {
    this.child?.kill(signal);
  }

  async stop(): Promise<void> {
    this.signal(this.stopSignal);
    await this.ended;
  }
}
