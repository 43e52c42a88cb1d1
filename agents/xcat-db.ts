import { anyText } from '../lib/host/files/json';
import { isBelow } from '../lib/host/files/paths';
import { unitNameProblem } from '../lib/host/programs/unit-files';
import { PerResourceState, runRecords } from '../lib/host/run-state';
import { stallTimeoutParameter, trackActions } from '../lib/host/stall';
import type { ActionContext, Agent, AgentDefinition, Outcome } from '../lib/ocf/agent';
import { Failure, type Problem } from '../lib/ocf/failure';
import type { ParameterTable, ParameterValues, StopParameters } from '../lib/ocf/parameters';
import { ReturnCode } from '../lib/ocf/return-codes';
import type { Database, DatabaseContext } from '../lib/resources/database/database';
import { abortOnHungStorage, attachedPaths, requireSharedData } from '../lib/xcat/attached-data';
import { cfglocProblem, parseCfgloc, readCfgloc } from '../lib/xcat/cfgloc';
import { dbServerPaths } from '../lib/xcat/database-servers';
import { type DatabaseEngine, databaseEngines } from '../lib/xcat/layout';

const parameters = {
  database: {
    type: 'string',
    default: 'sqlite',
    oneOf: databaseEngines,
    shortdesc: 'database engine of xCAT',
    longdesc: `xCAT's database: ${databaseEngines.join(', ')}. It must match what /etc/xcat/cfgloc says; otherwise xcatd is not started, and the exit reason names both.`,
  },
  unit: {
    type: 'string',
    shortdesc: 'systemd unit of the database server',
    longdesc:
      'The systemd unit that runs the server, without ".service". Unset: the one of the distribution; where several servers of PostgreSQL stand side by side (Debian, Ubuntu, the PGDG packages), the one that holds the port in /etc/xcat/cfgloc, such as postgresql@15-main or postgresql-15. Of several PGDG versions with that port, the one that ran last. SQLite has none.',
    check: unitNameProblem,
  },
  statement_timeout: {
    type: 'duration',
    default: '5s',
    reloadable: true,
    shortdesc: 'time limit of a health query',
    longdesc:
      'How long one query of a start or monitor may take. The queries only read. One that takes longer only degrades the resource.',
  },
  stall_timeout: stallTimeoutParameter,
} as const satisfies ParameterTable;

export const definition: AgentDefinition<typeof parameters> = {
  name: 'xcat-db',
  shortdesc: 'Database of an xCAT management node',
  longdesc: `Runs the database that xCAT is configured for and makes sure that it answers before xCAT starts. A server (PostgreSQL,
MariaDB) is started through its systemd unit and is ready when xCAT's own tables answer over the connection that
/etc/xcat/cfgloc describes, through the virtual address; recovering its log after a crash may take most of the start timeout.
A server that answers keeps running in spite of a mistake in xCAT's files or tables, and the resource is degraded.
Stop ends the server that was started, whatever the parameters say by then, and checks that no process uses the data.
With SQLite, xCAT's default, there is no server: the table files must
be present, belong to the shared data and be sound.`,
  parameters,
  actions: [
    { name: 'start', timeout: 300 },
    { name: 'stop', timeout: 300 },
    // The interval is short because xCAT denies every request until a dead server is noticed and restarted.
    { name: 'monitor', timeout: 30, interval: 5, depth: 0 },
    { name: 'monitor', timeout: 60, interval: 60, depth: 10 },
    { name: 'reload-agent', timeout: 10 },
    { name: 'meta-data', timeout: 5 },
    { name: 'validate-all', timeout: 5 },
  ],
};

type Values = ParameterValues<typeof parameters>;
type Known = StopParameters<typeof parameters>;

const memory = new PerResourceState<{ readonly database: string }>(runRecords.database, definition.name, {
  database: anyText,
});

const isStarted = (id: string): boolean => memory.recall(id) !== undefined;

export const agent: Agent<typeof parameters> = {
  definition,
  actions: trackActions<typeof parameters>({ start, stop, monitor, isStarted }),
};

async function start(values: Values, context: ActionContext): Promise<void> {
  requireSharedData(context.log);
  const { startAfterPredecessors } = await import('../lib/resources/vip/predecessors.js');
  await startAfterPredecessors(() => startDatabase(values, context), context);
}

async function startDatabase(values: Values, context: ActionContext): Promise<void> {
  const { database } = values;
  const { node, deadline, log } = context;
  const { pacemakerRuns } = await import('../lib/pacemaker/installation.js');
  // Without Pacemaker, no monitor would report a fault, or follow its repair.
  const isClusterServer = node !== undefined && hasSharedServerData(database) && pacemakerRuns();
  const problem = await checkCfgloc(database, context);
  if (problem && !isClusterServer) throw new Failure(problem.id, problem.message);

  const earlier = startedEngine(context);
  if (earlier !== undefined && earlier !== database) await stop(values, context);
  memory.remember(context.instance, { database });

  const { announceIfSlow } = await import('../lib/host/action-waits.js');
  const recovery = isClusterServer ? await import('../lib/resources/database/start-recovery.js') : undefined;
  const starting = (await load(database)).start(databaseContext(values, context));
  const started = announceIfSlow(`the start of ${database}`, abortOnHungStorage(starting, deadline));
  const fault = await (recovery && node ? recovery.awaitServerStart(started, problem, node, context) : started);
  if (fault) log.warning(`database ${database} runs, but xCAT cannot use it: ${fault.message}`);
  else log.info(`database ${database} is ready [Passed]`);
}

/** Whether the engine has a server whose data is attached, which shows that the parameter `database` is right. */
function hasSharedServerData(engine: DatabaseEngine): boolean {
  const attached = attachedPaths().map(({ path }) => path);
  return engine !== 'sqlite' && dbServerPaths(engine).shared.some((path) => isBelow(path, attached));
}

/** @throws Failure `storage-*`. */
async function checkCfgloc(engine: DatabaseEngine, { deadline }: ActionContext): Promise<Problem | undefined> {
  return cfglocProblem(parseCfgloc(await readCfgloc(deadline)), engine);
}

/**
 * Ignores the parameter `database`, which may be invalid or may have changed since the start. Without a record of a start, it stops
 * a server of any engine that works on the shared data.
 */
async function stop(values: Known, context: ActionContext): Promise<void> {
  const started = startedEngine(context);
  for (const engine of started === undefined ? databaseEngines : [started]) {
    await (await load(engine)).stop(databaseContext(values, context));
  }
  memory.forget(context.instance);
}

async function monitor(values: Values, context: ActionContext): Promise<Outcome> {
  const started = startedEngine(context);
  if (started === undefined) return { code: ReturnCode.notRunning };
  const engine = await load(started);
  const surroundings = databaseContext(values, context);
  const isDeep = context.depth >= 10;
  // The check of a server reads cfgloc itself. A mistake there only degrades, because the running xcatd has already read the file.
  const ofCfgloc = isDeep && started === 'sqlite' ? await checkCfgloc(started, context) : undefined;
  const ofEngine = await (isDeep && !ofCfgloc ? engine.checkDeeply(surroundings) : engine.check(surroundings));
  const problem = ofCfgloc ?? ofEngine;
  return problem
    ? { code: ReturnCode.degraded, id: problem.id, reason: problem.message }
    : { code: ReturnCode.success };
}

/** Loads the engine's module. SQLite is loaded separately, to avoid loading the code for database servers. */
async function load(engine: DatabaseEngine): Promise<Database> {
  if (engine === 'sqlite') return (await import('../lib/resources/database/sqlite/database.js')).sqlite;
  return (await import('../lib/resources/database/engines.js')).databaseFor(engine);
}

function startedEngine({ instance }: ActionContext): DatabaseEngine | undefined {
  const recorded = memory.recall(instance)?.database;
  return databaseEngines.find((engine) => engine === recorded);
}

function databaseContext(values: Known, { instance, deadline, log }: ActionContext): DatabaseContext {
  return { resource: instance, deadline, log, statementTimeoutMs: values.statement_timeout, unit: values.unit };
}
