import { localAccounts } from '../host/accounts';
import { listeningPorts } from '../host/network/ports';
import { errorLine } from '../host/programs/error-line';
import { releaseUnits, takeOverUnits } from '../host/programs/owned-units';
import { commandLine, isSuspended, killProcess, parentOf, processesBelow } from '../host/programs/processes';
import { unitError } from '../host/programs/unit-log';
import { unitProcesses } from '../host/programs/unit-processes';
import { disableAtBoot, killUnit, startUnit, stopUnit } from '../host/programs/units';
import { ResourceMemory } from '../host/run-state';
import { sharedStorage } from '../host/storage/storage';
import { type Deadline, waitUntil } from '../ocf/deadline';
import { Failure, messageOf, type Problem } from '../ocf/failure';
import {
  attachedPlaces,
  namesOfPath,
  predatesSharedData,
  requireOnSharedData,
  sharedStorageAnswers,
} from '../xcat/attached';
import { type DatabaseConnection, parseConnection, readCfgloc } from '../xcat/cfgloc';
import { serverPathsOf } from '../xcat/database-servers';
import { isSetUp } from '../xcat/records/local-set';
import type { Database, DatabaseContext, Degradation } from './database';
import { failureOf, type QueryResult, querySiteTable, type Server, type ServerKind } from './server-kind';

/** The id that xcatha-setup gives the resource. */
const registered = 'xcat-db';
/** Records the server before start touches it, because stop must know it even when the storage is gone. */
const memory = new ResourceMemory<Server>('db-server', registered, { unit: 'string', data: 'string' });

/** The fraction of the action's remaining time that a server gets to shut down gracefully. */
const gracefulFraction = 0.5;
const suspendedMs = 1000;
/** How long systemd may take to notice that the server has been killed. */
const killedMs = 5000;

/** How long a server may listen on its port without answering at xCAT's address, before the start fails. */
const unreachableLimitMs = 15_000;
const pollMs = 300;

/** Implements Database for an engine that has a server. */
export function databaseServer(kind: ServerKind): Database {
  return {
    start: (context) => start(kind, context),
    stop: (context) => stop(kind, context),
    check: (context) => check(kind, context),
    whyWaiting: (context) => whyWaiting(kind, context),
    checkDeeply: (context) => checkDeeply(kind, context),
    version: kind.version,
    bootUnits: kind.bootUnits,
    runningUnits: kind.runningUnits,
  };
}

async function start(kind: ServerKind, context: DatabaseContext): Promise<void> {
  const { resource = registered, deadline } = context;
  const connection = await xcatConnection(deadline);
  const server = await kind.find(connection, context);
  requireOnSharedData(server.data);
  memory.remember(resource, server);
  await takeOverUnits([{ unit: server.unit, settings: kind.unitSettings() }], deadline);
  // A server that started before the virtual address will never listen on it, and one that started before the data was attached uses the
  // wrong data.
  const there = unitProcesses(server.unit);
  const mayStay = there.length > 0 && !there.some(predatesSharedData);
  const runsWell = mayStay && (await querySiteTable(kind, connection, context)).ok;
  if (!runsWell) {
    await shutDownServer(kind, server, deadline);
    const { awaitDatabaseFiles } = await import('../host/storage/delegations.js');
    await awaitDatabaseFiles(server.data, deadline);
    await kind.requireFittingVersion(server, context);
    await kind.removeStaleFiles?.(server, context);
    await chownData(kind, server, context);
    const began = Date.now();
    // A failed start may only be slow: recovering a long log can exceed the timeout of some units' start commands.
    const error = await startUnit(server.unit, deadline).then(() => undefined, messageOf);
    if (error !== undefined && unitProcesses(server.unit).length === 0) context.log.warning(error);
    await waitForTables(kind, server, connection, { began, error }, context);
  }
  // pgsqlsetup enables the server at boot.
  if (!context.keepsBoot) await disableAtBoot(kind.bootUnits(server.unit), deadline);
}

/**
 * Changes the owner of a server's data to the server's account on this node. Files store numeric UIDs, and Debian assigns those in the
 * order of package installation, so postgres may be 104 on one host and 190 on the other. The top directory is changed last, so one stat
 * shows whether anything remains to be done. The server must be stopped.
 * @throws Failure `db-owner`, `storage-*`.
 */
async function chownData(
  { engine, account }: ServerKind,
  { data }: Server,
  { deadline, log }: DatabaseContext,
): Promise<void> {
  const { users, groups } = localAccounts();
  const [user, group] = [users[account], groups[account]];
  const { shared } = serverPathsOf(engine);
  const top = shared.find((path) => data.startsWith(`${path}/`)) ?? data;
  // The trailing slash makes a symbolic link resolve to its target.
  const trees = [...shared.filter((path) => path !== top), top].map((path) => `${path}/`);
  const look = ['/usr/bin/stat', '--format=%u %g', '--', `${data}/`, ...trees];
  const seen = await sharedStorage(data, deadline).run(look);
  const owners = seen.stdout.split('\n').map((line) => line.split(' ').map(Number));
  // Files that belong to root are meant to, so id 0 is ignored.
  const former = (at: 0 | 1, own: number | undefined) =>
    own === undefined ? undefined : owners.map((numbers) => numbers[at]).find((number) => number && number !== own);
  const changes = [
    { from: former(0, user), words: (from: number) => [`--from=${from}`, `${user}`] },
    { from: former(1, group), words: (from: number) => [`--from=:${from}`, `:${group}`] },
  ];
  for (const { from, words } of changes) {
    if (from === undefined) continue;
    log.info(`the data is owned by id ${from}, which is not ${account} on this node: changing its owner`);
    const command = ['/bin/chown', '--recursive', '--no-dereference', ...words(from), '--', ...trees];
    const { code, stderr } = await sharedStorage(data, deadline, deadline.remaining()).run(command);
    if (code === 0) continue;
    throw new Failure(
      'db-owner',
      `${data} is owned by id ${from}, not ${account}, and chown failed: ${errorLine(stderr)}`,
    );
  }
}

interface StartAttempt {
  /** When the unit was started, ms since the epoch. */
  readonly began: number;
  /** Why systemd reported the start as failed, if it did. */
  readonly error: string | undefined;
}

/**
 * Waits until xCAT's tables answer over the connection in cfgloc. A running server may use the whole deadline, since it may be recovering
 * its log after a crash. @throws Failure `db-*` with the reason why it never will answer, or with its last error.
 */
async function waitForTables(
  kind: ServerKind,
  server: Server,
  connection: DatabaseConnection,
  attempt: StartAttempt,
  context: DatabaseContext,
): Promise<void> {
  const { deadline } = context;
  let deafSince: number | undefined;
  for (;;) {
    const answer = await querySiteTable(kind, connection, context);
    if (answer.ok) return;
    if (unitProcesses(server.unit).length === 0) throw await exitFailure(kind, server, attempt, context);
    if (answer.id === 'db-access' || answer.id === 'db-tables') throw failureOf(answer);
    const isDeaf = answer.id === 'db-silent' && listeningPorts().has('tcp', connection.port);
    deafSince = isDeaf ? (deafSince ?? performance.now()) : undefined;
    if (deafSince !== undefined && performance.now() - deafSince > unreachableLimitMs) {
      throw unreachableFailure(kind, server, connection, answer);
    }
    // Another query might exceed the deadline.
    if (deadline.remaining() < context.statementTimeoutMs + pollMs) throw failureOf(answer);
    await deadline.sleep(pollMs);
  }
}

async function exitFailure(
  kind: ServerKind,
  server: Server,
  attempt: StartAttempt,
  { deadline }: DatabaseContext,
): Promise<Failure> {
  const { unit } = server;
  const logFile = (await kind.ownLog(server, deadline)).split('\n');
  // Skip the log lines of earlier starts. If the server failed before it wrote to this file, the cause is in the journal.
  const lastStart = logFile.findLastIndex((line) => /starting (PostgreSQL|MariaDB|as process)/i.test(line));
  const error = await unitError(unit, attempt.began, deadline, logFile.slice(lastStart + 1).join('\n'));
  if (/No space left on device|disk (is )?full/i.test(error)) {
    return new Failure('db-disk-full', `${kind.name} has no space left on the shared directory (${error}); make room`);
  }
  // A unit that is masked or unknown logs nothing.
  if (error === '' && attempt.error !== undefined) return new Failure('db-down', attempt.error);
  return new Failure('db-down', `${kind.name} (unit ${unit}) ended after its start${error && `: ${error}`}`);
}

function unreachableFailure(
  kind: ServerKind,
  { unit }: Server,
  { host, port }: DatabaseConnection,
  answer: QueryResult & { readonly ok: false },
): Failure {
  const suspended = unitProcesses(unit).find(isSuspended);
  if (suspended !== undefined) {
    return hung(kind, suspended);
  }
  const text = `${kind.name} listens on tcp port ${port} but does not answer at ${host}: ${answer.text}`;
  return new Failure('db-not-on-vip', `${text}; check ${kind.listenSetting}`);
}

async function stop(kind: ServerKind, { resource = registered, deadline, log }: DatabaseContext): Promise<void> {
  const started = memory.recall(resource);
  const units = new Set([...(started ? [started.unit] : []), ...unitsOnSharedData(kind)]);
  // Leave the servers of other resources alone.
  for (const { unit } of memory.all(resource)) units.delete(unit);
  const storageAnswers = units.size === 0 || (await sharedStorageAnswers());
  for (const unit of units) {
    // On dead storage a clean shutdown would block in a write, and then survive even SIGKILL. Kill the server instead: it recovers its log
    // at the next start.
    if (!storageAnswers) await killUnit(unit, deadline);
    await shutDownServer(kind, { unit, data: started?.data }, deadline, storageAnswers ? undefined : killedMs);
  }
  try {
    // On a node that is set up, the units stay under cluster control, because reloading systemd would slow down every takeover.
    if (!isSetUp()) await releaseUnits([...units], deadline, storageAnswers);
  } catch (error) {
    // Keep the record, so that the next stop tries again.
    log.warning(`not everything was cleaned up: ${messageOf(error)}`);
    return;
  }
  memory.forget(resource);
}

/** Returns the running servers that use the management node's data. Other servers on this node are not ours. */
function unitsOnSharedData(kind: ServerKind): string[] {
  const inside = new Set(processesBelow(attachedPlaces()));
  return kind.runningUnits().filter((unit) => unitProcesses(unit).some((pid) => inside.has(pid)));
}

/**
 * Stops the server gracefully, then immediately, then with SIGKILL, and verifies that it no longer uses its data. @throws Failure
 * `unit-stop`, `db-stays`.
 */
async function shutDownServer(
  kind: ServerKind,
  { unit, data }: { unit: string; data?: string | undefined },
  deadline: Deadline,
  politeMs = deadline.remaining() * gracefulFraction,
): Promise<void> {
  // A stopped process (SIGSTOP) reacts to no signal but SIGKILL.
  if (unitProcesses(unit).some(isSuspended)) await stopUnit(unit, deadline, suspendedMs);
  else await stopUnit(unit, deadline, politeMs, kind.immediateStopSignal);
  if (data === undefined) return;
  const holders = () => processesBelow(namesOfPath(data)).filter((pid) => kind.isServer(commandLine(pid)));
  for (const pid of holders()) killProcess(pid);
  if (await waitUntil(() => holders().length === 0, deadline.within(10_000))) return;
  const pids = holders().join(', ');
  throw new Failure(
    'db-stays',
    `${kind.name} still works in ${data} after SIGKILL (process ${pids}); the storage may be dead`,
  );
}

/** Older log entries do not explain why a server has just ended, ms. */
const recentLogMs = 120_000;

/** Checks in /proc that the server's main process exists and is not stopped (SIGSTOP). Runs no program unless the server is down. */
async function check(kind: ServerKind, { resource, deadline }: DatabaseContext): Promise<undefined> {
  const { unit } = requireStarted(kind, resource);
  const pids = unitProcesses(unit);
  const main = pids.find((pid) => kind.isServer(commandLine(pid)) && !pids.includes(parentOf(pid) ?? 0));
  if (main === undefined) {
    const error = await unitError(unit, Date.now() - recentLogMs, deadline);
    throw new Failure('db-down', `${kind.name} (unit ${unit}) does not run${error && `: ${error}`}`);
  }
  if (isSuspended(main)) throw hung(kind, main);
  return undefined;
}

async function whyWaiting(kind: ServerKind, context: DatabaseContext): Promise<Problem | undefined> {
  try {
    const answer = await querySiteTable(kind, await xcatConnection(context.deadline), context);
    return !answer.ok && answer.id === 'db-silent'
      ? { id: 'xcatd-waits', message: `xcatd waits for ${answer.text}` }
      : undefined;
  } catch {
    // The storage or the client program is missing, which says nothing about the server.
    return undefined;
  }
}

/** How long a server may be overloaded, or recovering from the loss of one of its processes, before it counts as unresponsive. */
const recoveryMs = 30_000;

async function checkDeeply(kind: ServerKind, context: DatabaseContext): Promise<Degradation | undefined> {
  const connection = await xcatConnection(context.deadline);
  const question = async () => {
    await check(kind, context);
    return querySiteTable(kind, connection, context);
  };
  let answer = await question();
  const isOver = async () => {
    if (answer.ok || !['db-starting', 'db-silent'].includes(answer.id)) return true;
    answer = await question();
    return answer.ok;
  };
  // Wait, because a restart would only begin the recovery again.
  await waitUntil(isOver, context.deadline.within(recoveryMs), 1000);
  if (answer.ok) return undefined;
  // Only degraded, because neither a restart nor a failover would help. xCAT keeps working with its open connections; if it does not,
  // xcat-services reports that.
  if (answer.id === 'db-connections' || answer.id === 'db-access') return { id: answer.id, reason: answer.text };
  throw failureOf(answer);
}

function requireStarted(kind: ServerKind, resource = registered): Server {
  const started = memory.recall(resource);
  if (started) return started;
  throw new Failure('db-down', `${kind.name} was not started on this node`);
}

function hung({ name }: ServerKind, pid: number): Failure {
  return new Failure('db-hung', `${name} hangs: its process ${pid} is stopped (SIGSTOP)`);
}

/** Returns xCAT's connection settings from cfgloc. @throws Failure `storage-*`. */
async function xcatConnection(deadline: Deadline): Promise<DatabaseConnection> {
  return parseConnection((await readCfgloc(deadline)) ?? '');
}
