import { anyThreadIs, commandLine, cpuAndIo, isSuspended, topLevelPids } from '../../host/programs/processes';
import { type CommandResult, run } from '../../host/programs/run';
import { lastRunLog, recentLogMs, unitError } from '../../host/programs/unit-log';
import { unitProcesses } from '../../host/programs/unit-processes';
import { sharedStorage } from '../../host/storage/storage';
import { type Deadline, raceTimeout } from '../../ocf/deadline';
import { type Problem, repairCommandPrefix } from '../../ocf/failure';
import { hasStuckStorageRequest } from '../../xcat/attached-data';
import type { DatabaseConnection } from '../../xcat/cfgloc';
import { sharedConfigError } from './config-errors';
import type { DatabaseContext } from './database';
import type { DatabaseFacts } from './diagnosis';
import { querySiteTable, type ServerKind, type StartedServer } from './server-kind';
import { queryAsXcat, type XcatConnection } from './xcat-connection';

// Gathers the facts for diagnosis.ts.

/** An action that works on one server. */
export interface ServerContext extends DatabaseContext {
  readonly kind: ServerKind;
  readonly server: StartedServer;
}

/** A start of the server's unit. */
export interface StartAttempt {
  /** In ms since the epoch. */
  readonly began: number;
  /** Why systemd reported it as failed, if it did. */
  readonly error?: string | undefined;
}

/** Looks at a server. Without a `connection` it sends no query, and runs no program unless the server is down. */
export async function gatherServerFacts(
  connection: XcatConnection | undefined,
  context: ServerContext,
  start?: StartAttempt,
): Promise<DatabaseFacts> {
  const { kind, server, deadline } = context;
  const { name } = kind;
  const checkServer = async () => {
    const main = mainProcess(context);
    if (main === undefined) return 'down';
    const hung: Problem = { id: 'db-hung', message: `${name} hangs: its process ${main} is stopped (SIGSTOP)` };
    if (isSuspended(main)) return { name, problem: hung };
    const query = (over: DatabaseConnection) => queryAndFindLocks(kind, over, context);
    return { name, ...(connection && (await queryAsXcat(connection, server, query))) };
  };
  const first = await checkServer();
  if (first !== 'down' && first.problem?.id !== 'db-silent') return first;
  // A systemd job shows a restart. Without a job, the server has either crashed or just finished restarting, so it is checked again.
  const words = ['show', '--property=Job', `${server.unit}.service`];
  if (/^Job=[1-9]/.test((await run('systemctl', words, { deadline, timeoutMs: 5000 })).stdout))
    return { name, problem: { id: 'db-starting', message: '' }, isRestarting: true };
  const second = await checkServer();
  return second === 'down' ? whyDown(context, start) : second;
}

function mainProcess({ kind, server }: ServerContext): number | undefined {
  return topLevelPids(unitProcesses(server.unit)).find((pid) => kind.isServer(commandLine(pid)));
}

/** Reads xCAT's site table. If that takes long, asks for locks while the query is still among the waiting ones. */
export async function queryAndFindLocks(
  kind: ServerKind,
  connection: DatabaseConnection,
  context: DatabaseContext,
  asksAnyway = false,
): Promise<Pick<DatabaseFacts, 'problem' | 'lock'>> {
  const query = querySiteTable(kind, connection, context);
  const holder = raceTimeout(query, context.statementTimeoutMs / 2, 'late').then((early) =>
    early === 'late' || asksAnyway ? lockHolder(kind, connection, context) : undefined,
  );
  const [problem, lock] = await Promise.all([query, holder]);
  return { problem, lock };
}

/** xCAT's own account comes second, because it sees less of the other sessions. */
async function askAsRootOrXcat(kind: ServerKind, ...query: Parameters<ServerKind['query']>): Promise<CommandResult> {
  const asRoot = await kind.adminQuery(...query);
  return asRoot.code ? kind.query(...query) : asRoot;
}

/** Never offers to end a session on a guess. The text is short, so that the command fits into the 128 characters of an exit reason. */
async function lockHolder(kind: ServerKind, connection: DatabaseConnection, context: DatabaseContext) {
  const { stdout } = await askAsRootOrXcat(kind, kind.lockQuery(connection), connection, context);
  const candidates = [...stdout.matchAll(/^(\d+) (.+)$/gm)];
  const [, id, session] = candidates[0] ?? [];
  if (id === undefined) return undefined;
  if (candidates.length > 1 && kind.listSessionsCommand) {
    return `one of ${candidates.length} sessions holds a lock${repairCommandPrefix}${kind.listSessionsCommand()}`;
  }
  return `${session} holds a lock${repairCommandPrefix}${kind.endSessionCommand(id, connection)}`;
}

/** ENOSPC in a server's log. MariaDB often gives only its number. */
const noSpace = /No space left on device|disk (is )?full|\b(error( number)?|errno|errcode):? 28\b/i;
/** A file in one of the host's directories for temporary files. */
const temporaryFile = /(?<![\w./-])(\/var)?\/tmp(?=\/)/;

async function whyDown({ kind, server, deadline }: ServerContext, start?: StartAttempt): Promise<DatabaseFacts> {
  const { name, engine } = kind;
  const { unit } = server;
  const [ownLog, objection, isFull] = await Promise.all([
    kind.ownLog(server, deadline),
    kind.checkConfig(server, deadline),
    isDiskFull(server.data, deadline),
  ]);
  // Skip what the server has survived. If it failed before it wrote to this file, the cause is in the journal.
  const logFile = ownLog.replace(
    /^[\s\S]*(starting (PostgreSQL|MariaDB|as process)|ready (to accept|for) conn).*/i,
    '',
  );
  const error = await unitError(unit, start?.began ?? Date.now() - recentLogMs, deadline, logFile);
  // Only a start reads pg_hba.conf.
  const mistake =
    (await sharedConfigError(engine, objection, deadline)) ??
    (await sharedConfigError(engine, `${await lastRunLog(unit, deadline, start?.began)}\n${logFile}`, deadline));
  const down = `${name} (unit ${unit}) ${start ? 'exited after it started' : 'does not run'}`;
  // A unit that is masked or unknown logs nothing.
  const downMessage = error ? `${down}: ${error}` : (start?.error ?? down);
  const temporary =
    /Read-only file system/.test(error) || noSpace.test(error) ? temporaryFile.exec(error)?.[0] : undefined;
  if (temporary) {
    const message = `${name} cannot write to ${temporary} on this node; ${downMessage}`;
    return { name, problem: { id: 'db-down', message }, mistake };
  }
  if (noSpace.test(error)) {
    const message = `${name} has no space left on the shared directory (${error}); free some space`;
    return { name, problem: { id: 'db-disk-full', message }, mistake };
  }
  // A mistake in the configuration explains the failure better, and must not cause a failover.
  if (isFull && !mistake && !server.mistake) {
    const message = `the shared directory is full, so free some space; ${downMessage}`;
    return { name, problem: { id: 'db-disk-full', message } };
  }
  return { name, problem: { id: 'db-down', message: downMessage }, mistake };
}

/** A segment of PostgreSQL's log. The server removes one that it could not finish, which leaves up to this much free. */
const neededBytes = 16 * 1024 * 1024;

/** Asks the file system, because the server's log may be in any language. False if it gives no figures. */
async function isDiskFull(data: string, deadline: Deadline): Promise<boolean> {
  const words = ['/usr/bin/stat', '--file-system', '--format=%S %b %a %c %d', '--', data];
  const answer = await sharedStorage(data, deadline)
    .run(words)
    .catch(() => undefined);
  if (answer?.code !== 0) return false;
  const [blockSize = 0, blocks = 0, freeBlocks = 0, inodes = 0, freeInodes = 0] = answer.stdout.split(' ').map(Number);
  const lacksBlocks = blocks > 0 && freeBlocks * blockSize < neededBytes;
  const lacksInodes = inodes > 0 && freeInodes === 0;
  return lacksBlocks || lacksInodes;
}

/** What a running server would reject at its next start. */
export async function pendingConfigError(connection: DatabaseConnection, context: ServerContext) {
  const { kind, server, deadline } = context;
  const [checked, asked] = await Promise.all([
    kind.checkConfig(server, deadline, (question) => askAsRootOrXcat(kind, question, connection, context)),
    kind.mistakesQuery && kind.adminQuery(kind.mistakesQuery, connection, context),
  ]);
  return sharedConfigError(kind.engine, `${checked}\n${asked ? asked.stdout : ''}`, deadline);
}

/**
 * A text that changes when the server works. It counts megabytes, because a hung server still wakes up now and then, and forks for our own
 * queries. While the server lacks a processor or its storage, the text differs every time: a restart would not help.
 */
export async function progressMarker(context: ServerContext): Promise<string> {
  if (hasStuckStorageRequest() || (await keepsBeingRunnable(context))) return `at ${Date.now()}`;
  const main = mainProcess(context);
  const pids = unitProcesses(context.server.unit);
  // A parent inherits the counters of its children when they end.
  const workers = pids.length > 1 ? pids.filter((pid) => pid !== main) : pids;
  return `${main} ${workers.reduce((sum, pid) => sum + Math.floor(cpuAndIo(pid) / 2 ** 20), 0)}`;
}

/** A server wants a processor if it is runnable in `needed` of `count` looks. */
const looks = { count: 10, needed: 3, apartMs: 100 };

/** One look would not do: it comes just after our own query was given up, which wakes the server for a moment. */
async function keepsBeingRunnable({ server, deadline }: ServerContext): Promise<boolean> {
  let runnable = 0;
  for (let look = 0; look < looks.count && runnable < looks.needed; look++) {
    if (unitProcesses(server.unit).some((pid) => anyThreadIs(pid, 'R'))) runnable++;
    await deadline.sleep(looks.apartMs);
  }
  return runnable >= looks.needed;
}
