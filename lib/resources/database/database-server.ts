import { localAccounts } from '../../host/accounts';
import { anyText } from '../../host/files/json';
import { ipFamily, sameIp } from '../../host/network/ip-address';
import { localIps } from '../../host/network/local-ips';
import { listeningPorts } from '../../host/network/ports';
import { errorLine } from '../../host/programs/error-line';
import { releaseUnits, takeOverUnits } from '../../host/programs/owned-units';
import { hasCwdIn } from '../../host/programs/process-search';
import { allProcesses, commandLine, isSuspended } from '../../host/programs/processes';
import { signalProcesses } from '../../host/programs/signals';
import { unitProcesses } from '../../host/programs/unit-processes';
import { disableIfEnabled, killUnit, startUnit, stopUnit } from '../../host/programs/units';
import { PerResourceState, runRecords } from '../../host/run-state';
import { clearStall, hasStalled, hostLoadText, recordStall, stallTimeoutMs } from '../../host/stall';
import { sharedStorage } from '../../host/storage/storage';
import { type Deadline, waitUntil } from '../../ocf/deadline';
import { errorText, Failure, type Problem, tryCall } from '../../ocf/failure';
import {
  attachedPathsAndSources,
  isStorageResponsive,
  pathAliases,
  requireOnSharedData,
  startedBeforeAttach,
} from '../../xcat/attached-data';
import type { DatabaseConnection } from '../../xcat/cfgloc';
import { dbServerPaths } from '../../xcat/database-servers';
import { isSetUp } from '../../xcat/records/local-data-set';
import type { Database, DatabaseContext } from './database';
import { type DatabaseFacts, diagnoseDatabase, isDiagnosisPending, isFaultOfXcat } from './diagnosis';
import {
  gatherServerFacts,
  pendingConfigError,
  progressMarker,
  queryAndFindLocks,
  type ServerContext,
  type StartAttempt,
} from './server-facts';
import { querySiteTable, type Server, type ServerKind, type StartedServer } from './server-kind';
import { queryAsXcat, readXcatConnection, type XcatConnection } from './xcat-connection';

/** The id that xcatha-setup gives the resource. */
const registered = 'xcat-db';
const memory = new PerResourceState<StartedServer>(runRecords.databaseServer, registered, {
  unit: anyText,
  data: anyText,
});

/** The fraction of the action's remaining time that a server gets to shut down gracefully. */
const gracefulFraction = 0.5;
/** What a hung server gets instead. It is then killed, and recovers its log at the next start. */
const hungMs = 1000;
const pollMs = 300;

/** Implements Database for an engine that has a server. */
export function databaseServer(kind: ServerKind): Database {
  return {
    start: (context) => start(kind, context),
    stop: (context) => stop(kind, context),
    check: (context) => monitor(kind, undefined, context),
    // These two fail if the storage or the client program is missing, which says nothing about the server.
    whyWaiting: (context) => whyWaiting(kind, context).catch(() => undefined),
    whyUnusable: (context) => whyUnusable(kind, context).catch(() => undefined),
    checkDeeply: async (context) => monitor(kind, await readXcatConnection(kind.engine, context.deadline), context),
    version: kind.version,
    bootUnits: kind.bootUnits,
    runningUnits: kind.runningUnits,
  };
}

async function start(kind: ServerKind, action: DatabaseContext): Promise<void> {
  const { resource = registered, deadline } = action;
  const connection = await readXcatConnection(kind.engine, deadline);
  const server = await findServer(kind, connection, action);
  const context = { ...action, kind, server };
  requireOnSharedData(server.data);
  memory.remember(resource, server);
  await takeOverUnits([{ unit: server.unit, settings: kind.unitSettings }], deadline);
  // pgsqlsetup enables the server at boot.
  if (!context.keepsBoot) await disableIfEnabled(kind.bootUnits(server.unit), deadline);
  // A server that started before the virtual address will never listen on it, and one that started before the data was attached uses the
  // wrong data.
  const there = unitProcesses(server.unit);
  const mayStay = there.length > 0 && !there.some(startedBeforeAttach);
  const diagnosis = mayStay ? diagnoseDatabase(await gatherServerFacts(connection, context)) : undefined;
  if (diagnosis && diagnosis.row.start !== 'fails') await waitForTables(connection, { began: Date.now() }, context);
  else if (!mayStay || diagnosis) {
    await shutDownServer(kind, server, deadline);
    const { recallDatabaseDelegations } = await import('../../host/storage/delegations.js');
    await recallDatabaseDelegations(server.data, deadline);
    await kind.requireFittingVersion(server, context);
    await kind.removeStaleFiles?.(server, context);
    await chownData(context);
    await waitForTables(connection, await tryStart(context), context);
  }
  memory.remember(resource, { ...server, port: connection.port });
}

/** If cfgloc leads to no server, the one that ran last is started in spite of that. @throws as ServerKind.find. */
async function findServer(
  kind: ServerKind,
  { port, problem }: XcatConnection,
  { deadline, unit }: DatabaseContext,
): Promise<Server> {
  const lastUsed = () => kind.find(undefined, deadline, unit);
  if (problem) return lastUsed();
  try {
    return await kind.find(port, deadline, unit);
  } catch (error) {
    if (!(error instanceof Failure) || error.id !== 'db-no-server') throw error;
    return lastUsed().catch(() => Promise.reject(error));
  }
}

/**
 * Changes the owner of a server's data to the server's account on this node. Files store numeric UIDs, and Debian assigns those in the
 * order of package installation, so postgres may be 104 on one host and 190 on the other. The top directory is changed last, so one stat
 * shows whether anything remains to be done. The server must be stopped.
 * @throws Failure `db-owner`, `storage-*`.
 */
async function chownData({ kind, server, deadline, log }: ServerContext): Promise<void> {
  const { engine, account } = kind;
  const { data } = server;
  const { users, groups } = localAccounts();
  const { shared } = dbServerPaths(engine);
  const top = shared.find((path) => data.startsWith(`${path}/`)) ?? data;
  // The trailing slash makes a symbolic link resolve to its target.
  const trees = [...shared.filter((path) => path !== top), top].map((path) => `${path}/`);
  const statCommand = ['/usr/bin/stat', '--format=%u %g', '--', `${data}/`, ...trees];
  const statResult = await sharedStorage(data, deadline).run(statCommand);
  const owners = statResult.stdout.split('\n').map((line) => line.split(' ').map(Number));
  for (const [column, own] of [users[account], groups[account]].entries()) {
    // Files that root owns keep their owner, so id 0 is ignored.
    const from = owners.map((numbers) => numbers[column]).find((id) => id && id !== own);
    if (own === undefined || from === undefined) continue;
    log.info(`the data is owned by id ${from}, which is not ${account} on this node: changing its owner`);
    const ids = column === 0 ? [`--from=+${from}`, `+${own}`] : [`--from=:+${from}`, `:+${own}`];
    const command = ['/bin/chown', '--recursive', '--no-dereference', ...ids, '--', ...trees];
    const { code, stderr } = await sharedStorage(data, deadline, deadline.remaining()).run(command);
    if (code === 0) continue;
    throw new Failure(
      'db-owner',
      `${data} is owned by id ${from}, not ${account}, and chown failed: ${errorLine(stderr)}`,
    );
  }
}

/** A failed start may only be slow: recovering a long log can exceed the timeout of some units' start commands. */
async function tryStart({ server: { unit }, deadline, log }: ServerContext): Promise<StartAttempt> {
  const began = Date.now();
  const error = await startUnit(unit, deadline).then(() => undefined, errorText);
  if (error !== undefined && unitProcesses(unit).length === 0) log.warning(error);
  return { began, error };
}

/**
 * Waits until xCAT's tables answer over the connection in cfgloc. @throws Failure `db-*` with the reason why they never will, or with the
 * last one when the time is up.
 */
async function waitForTables(connection: XcatConnection, tried: StartAttempt, context: ServerContext) {
  const { kind, deadline } = context;
  const { host, port } = connection;
  for (;;) {
    const listens = listeningPorts().has('tcp', port);
    const facts = await gatherServerFacts(connection, context, tried);
    const { id, message } = facts.problem ?? {};
    const lacksAddress = ipFamily(host) !== undefined && !localIps().some((own) => sameIp(own, host));
    if (listens && (id === 'db-silent' || (id === 'db-waits' && lacksAddress))) {
      const text = `${kind.name} listens on tcp port ${port} but does not answer at ${host}: ${message}`;
      throw new Failure('db-not-on-vip', `${text}; check ${kind.listenSetting}`);
    }
    const diagnosis = diagnoseDatabase(facts);
    if (!diagnosis) return;
    // A server that has yet to open its port refuses the connection. Another query might exceed the deadline.
    const waits = diagnosis.row.start === 'waits' || id === 'db-silent';
    if (!waits || deadline.remaining() < 2 * context.statementTimeoutMs + pollMs)
      throw new Failure(diagnosis.id, diagnosis.message);
    await deadline.sleep(pollMs);
  }
}

async function stop(kind: ServerKind, { resource = registered, deadline, log }: DatabaseContext): Promise<void> {
  const started = memory.recall(resource);
  const units = new Set([...(started ? [started.unit] : []), ...unitsOnSharedData(kind)]);
  // Leave the servers of other resources alone.
  for (const { unit } of memory.all(resource)) units.delete(unit);
  const storageAnswers = units.size === 0 || (await isStorageResponsive());
  for (const unit of units) {
    // On dead storage a clean shutdown would block in a write, and then survive even SIGKILL. Kill the server instead: it recovers its log
    // at the next start.
    if (!storageAnswers) await killUnit(unit, 'the shared storage does not answer', deadline);
    await shutDownServer(kind, { unit, data: started?.data }, deadline, !storageAnswers);
  }
  try {
    // On a node that is set up, the units stay under cluster control, because reloading systemd would slow down every takeover.
    if (!isSetUp()) await releaseUnits([...units], deadline, storageAnswers);
  } catch (error) {
    // Keep the record, so that the next stop tries again.
    log.warning(`not everything was cleaned up: ${errorText(error)}`);
    return;
  }
  memory.forget(resource);
}

/** Returns the running servers that use the management node's data. Other servers on this node are not ours. */
function unitsOnSharedData(kind: ServerKind): string[] {
  const shared = attachedPathsAndSources();
  return kind.runningUnits().filter((unit) => unitProcesses(unit).some((pid) => hasCwdIn(pid, shared)));
}

/**
 * Stops the server gracefully unless it hangs, then immediately, then with SIGKILL, and verifies that it no longer uses its data.
 * @throws Failure `unit-stop`, `db-stays`.
 */
async function shutDownServer(
  kind: ServerKind,
  { unit, data }: { unit: string; data?: string | undefined },
  deadline: Deadline,
  wasKilled = false,
): Promise<void> {
  // A stopped process (SIGSTOP) reacts to no signal but SIGKILL.
  const hangs = unitProcesses(unit).some(isSuspended) || hasStalled('database');
  clearStall('database');
  if (hangs || wasKilled) await stopUnit(unit, deadline, hungMs);
  else await stopUnit(unit, deadline, deadline.remaining() * gracefulFraction, kind.immediateStopSignal);
  if (data === undefined) return;
  const holders = () =>
    allProcesses().filter((pid) => kind.isServer(commandLine(pid)) && hasCwdIn(pid, pathAliases(data)));
  signalProcesses(holders(), 'SIGKILL', `${kind.name} runs in ${data} outside the unit ${unit}`);
  if (await waitUntil(() => holders().length === 0, deadline.reserving(500).within(stallTimeoutMs()))) return;
  const pids = holders().join(', ');
  throw new Failure(
    'db-stays',
    `${kind.name} still runs in ${data} after SIGKILL (process ${pids}); the storage may be dead`,
  );
}

/** Returns what degrades the server, and throws what fails it. Only the deep monitor has a `connection`. */
async function monitor(
  kind: ServerKind,
  connection: XcatConnection | undefined,
  action: DatabaseContext,
): Promise<Problem | undefined> {
  const { resource = registered } = action;
  const server = memory.recall(resource);
  if (!server) throw new Failure('db-down', `${kind.name} was not started on this node`);
  const context = { ...action, kind, server };

  let facts = await gatherServerFacts(connection, context);
  // A server stays down after its configuration is repaired. The recorded mistake still counts, so that the start below is tried.
  if (facts.problem?.id === 'db-down') facts = { ...facts, mistake: facts.mistake ?? server.mistake };
  if (connection && facts.mistake) facts = (await startIfManaged(connection, context)) ?? facts;
  if (facts.mistake !== server.mistake) tryCall(() => memory.remember(resource, { ...server, mistake: facts.mistake }));
  if (connection && !facts.problem) facts = { ...facts, mistake: await pendingConfigError(connection, context) };

  // A restart cannot end a lock, so waiting for one is no standstill.
  const isTimed = isDiagnosisPending(facts) && !facts.lock;
  if (connection && !isTimed) clearStall('database');
  const standstill = isTimed ? recordStall('database', await progressMarker(context)) : undefined;

  const diagnosis = diagnoseDatabase({ ...facts, standstill, load: facts.problem && hostLoadText() });
  if (diagnosis?.row.monitor === 1) throw new Failure(diagnosis.id, diagnosis.message);
  return diagnosis;
}

/** Tries to start the server, and returns the facts after that. Does nothing if the resource is unmanaged, or Pacemaker does not say. */
async function startIfManaged(connection: XcatConnection, context: ServerContext): Promise<DatabaseFacts | undefined> {
  const { resource = registered, deadline } = context;
  const { isUnmanaged } = await import('../../pacemaker/fencing/node-state.js');
  if ((await isUnmanaged(resource, deadline)) !== false) return undefined;
  const attempt = await tryStart({ ...context, deadline: deadline.within(deadline.remaining() / 2) });
  return gatherServerFacts(connection, context, attempt);
}

/** What the server that the cluster has started on this node would reject at its next start. */
export async function nextStartConfigError(kind: ServerKind, connection: DatabaseConnection, context: DatabaseContext) {
  const server = memory.recall(registered);
  if (!server) return undefined;
  const remembered = unitProcesses(server.unit).length === 0 ? server.mistake : undefined;
  return (await pendingConfigError(connection, { ...context, kind, server })) ?? remembered;
}

async function whyWaiting(kind: ServerKind, context: DatabaseContext): Promise<Problem | undefined> {
  const connection = await readXcatConnection(kind.engine, context.deadline);
  if (connection.problem) return undefined;
  const { problem, lock } = await queryAndFindLocks(kind, connection, context, true);
  if (lock) return { id: 'db-locked', message: lock };
  if (!problem || ['db-access', 'db-connections', 'db-tables'].includes(problem.id)) return undefined;
  return { id: 'xcatd-waits', message: `xcatd waits for its database (see xcat-db): ${problem.message}` };
}

async function whyUnusable(kind: ServerKind, context: DatabaseContext): Promise<Problem | undefined> {
  const server = memory.recall(registered);
  if (!server) return undefined;
  const query = async (over: DatabaseConnection) => ({ problem: await querySiteTable(kind, over, context) });
  const connection = await readXcatConnection(kind.engine, context.deadline);
  const problem = connection.problem ?? (await queryAsXcat(connection, server, query)).problem;
  if (!problem || !isFaultOfXcat(problem)) return undefined;
  return { id: 'xcatd-waits', message: `xcatd cannot use its database (see xcat-db): ${problem.message}` };
}
