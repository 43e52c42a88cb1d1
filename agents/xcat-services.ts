import { hasStalled, stallTimeoutParameter, trackActions } from '../lib/host/stall';
import type { ActionContext, Agent, AgentDefinition, Outcome } from '../lib/ocf/agent';
import { Failure, succeeds } from '../lib/ocf/failure';
import type { ParameterTable, ParameterValues, StopParameters } from '../lib/ocf/parameters';
import { ReturnCode } from '../lib/ocf/return-codes';
import { catalogue, serviceNames } from '../lib/resources/services/catalogue';
import { monitorServices } from '../lib/resources/services/monitor/monitor';
import { monitoredState } from '../lib/resources/services/monitor/processes';
import {
  exceptParameterProblem,
  isNetworkService,
  serviceListProblem,
  servicesForAction,
  servicesProblem,
} from '../lib/resources/services/selection';
import { readStartedState } from '../lib/resources/services/started-services';
import type { DatabaseQuestions } from '../lib/resources/services/xcatd/service';
import { abortOnHungStorage, requireSharedData } from '../lib/xcat/attached-data';
import { type DatabaseEngine, databaseEngines } from '../lib/xcat/layout';

/** The services that need neither xcatd nor its database. */
const networkServices = serviceNames.filter((name) => isNetworkService({ name })).join(', ');

const parameters = {
  services: {
    type: 'list',
    reloadable: true,
    shortdesc: 'services of the management node',
    longdesc: `Services to run, separated by commas or spaces: ${serviceNames.join(', ')} (only one console server). By default: all that are installed, the console server in use, and nfs if /etc/exports names a shared path. xcatd need not be listed. If a service that ran on the previous active node is not installed, the others start and the resource is degraded. dhcpd means ISC dhcpd or Kea, according to site.dhcpbackend and the distribution. tftp is included with dhcpd; where it is left out, xcatd runs its own server, which returns later in a takeover.`,
    check: servicesProblem,
  },
  except: {
    type: 'list',
    reloadable: true,
    shortdesc: 'services that another resource runs',
    longdesc: `Services to leave to another resource, or not to run: service names, or the groups network (${networkServices}) and consoles. The management node has two resources of this agent: xcat-services with except=network, and xcat-network with except=xcatd,consoles.`,
    check: exceptParameterProblem,
  },
  critical: {
    type: 'list',
    default: serviceNames.filter((name) => catalogue[name].critical).join(','),
    reloadable: true,
    shortdesc: 'services whose loss is a failure',
    longdesc:
      'Services whose loss is a monitor failure, unless the cause is a mistake in the shared data, or a network service was stopped by hand and starts again. The loss of any other only makes the resource degraded, and causes no recovery. A start waits only 30 s for such a service, and stall_timeout for nfs.',
    check: serviceListProblem,
  },
  retries: {
    type: 'integer',
    default: '5',
    reloadable: true,
    shortdesc: 'attempts for each service',
    longdesc:
      'Number of attempts to start or stop a service before it counts as [Failed]. The start of a service that is not critical is retried only during the first 30 s, or stall_timeout if that is shorter (for nfs, during stall_timeout).',
  },
  retry_delay: {
    type: 'duration',
    default: '3s',
    reloadable: true,
    shortdesc: 'delay between attempts',
    longdesc: 'Delay between two attempts, for example 3s.',
  },
  regenerate: {
    type: 'string',
    default: 'auto',
    oneOf: ['auto', 'always', 'never'],
    reloadable: true,
    shortdesc: 'when to regenerate configuration',
    longdesc:
      'Whether a start regenerates the configuration of DNS, DHCP and the console server from the xCAT tables (makehosts, makedns -n, makedhcp -n and -a, makeconservercf or makegocons). That discards edits by hand, so a copy is kept first. auto: only if the shared data has none, has one for another DHCP server or distribution, or names DHCP interfaces that cannot be matched to those of this node. always: at every start. never: not at all.',
  },
  database: {
    type: 'string',
    default: 'sqlite',
    oneOf: databaseEngines,
    shortdesc: 'database engine that xcatd must be using',
    longdesc: `xCAT's database: ${databaseEngines.join(', ')}. xcatd also starts on empty local tables, and its clients return 0 all the same; start and monitor therefore compare the engine that xcatd reports with this one.`,
  },
  stall_timeout: stallTimeoutParameter,
} as const satisfies ParameterTable;

export const definition: AgentDefinition<typeof parameters> = {
  name: 'xcat-services',
  shortdesc: 'xcatd, DNS, DHCP and console services of an xCAT management node',
  longdesc: `Runs the services of an xCAT management node: xcatd, the console server, and those that need only the shared data
and the address (${networkServices}). Zones, leases and configuration are kept in the shared directory, so that the next
active node gives the same answers. A start completes when every
critical service answers. The compute nodes' entries in /etc/hosts and root's ssh key move with the resource. A stop verifies that no
service is left running, and restores the node's own entries and key.`,
  parameters,
  actions: [
    { name: 'start', timeout: 1800 },
    { name: 'stop', timeout: 300 },
    // The interval is short because only Pacemaker restarts a dead xcatd.
    { name: 'monitor', timeout: 30, interval: 5, depth: 0 },
    { name: 'monitor', timeout: 60, interval: 60, depth: 10 },
    { name: 'reload-agent', timeout: 10 },
    { name: 'meta-data', timeout: 5 },
    { name: 'validate-all', timeout: 5 },
  ],
};

type Values = ParameterValues<typeof parameters>;

const isStarted = (id: string): boolean => readStartedState(id) !== undefined;

export const agent: Agent<typeof parameters> = {
  definition,
  actions: trackActions<typeof parameters>({ start, stop, monitor, isStarted }),
};

async function start(values: Values, context: ActionContext): Promise<void> {
  requireSharedData(context.log);
  const { startAfterPredecessors } = await import('../lib/resources/vip/predecessors.js');
  const work = () => abortOnHungStorage(runStartSteps(values, context), context.deadline);
  await startAfterPredecessors(work, context, () => lacksDatabase(values, context));
}

/** Whether the resource is to run xcatd, and its database server does not run on this node. xcatd would wait for it without end. */
async function lacksDatabase(values: Values, context: ActionContext): Promise<boolean> {
  const { database } = values;
  if (database === 'sqlite' || !servicesForAction(values, context, undefined).names.includes('xcatd')) return false;
  const { databaseFor } = await import('../lib/resources/database/engines.js');
  const check = databaseFor(database).check({ deadline: context.deadline, log: context.log, statementTimeoutMs: 0 });
  return check.then(
    () => false,
    (error: unknown) => error instanceof Failure && error.id === 'db-down',
  );
}

async function runStartSteps(values: Values, context: ActionContext): Promise<void> {
  const steps = await import('../lib/resources/services/actions/resource-start.js');
  const startup = await steps.prepareStart(values, context, databaseQuestions(values.database, context));
  const isConfigPending = await steps.startServices(startup);
  await steps.stopReplacedConsoleServer(startup);
  await steps.generateMissingConfig(startup, isConfigPending);
  await steps.finishStart(startup);
}

async function stop(values: StopParameters<typeof parameters>, context: ActionContext): Promise<void> {
  const steps = await import('../lib/resources/services/actions/resource-stop.js');
  const shutdown = await steps.prepareStop(values, context);
  await steps.stopServices(shutdown, () => isDatabaseLost(values.database, context));
  await steps.finishStop(shutdown);
}

async function monitor(values: Values, context: ActionContext): Promise<Outcome> {
  const state = readStartedState(context.instance);
  const asked = servicesForAction(values, context, state?.asked);
  if (!state) return { code: ReturnCode.notRunning };
  if (context.isProbe) {
    const { reportServices } = await import('../lib/resources/services/required/reports.js');
    await reportServices(state, asked, context);
  }
  const watch = {
    expected: () => monitoredState(readStartedState(context.instance) ?? state, asked, values.database),
    asked,
    critical: values.critical,
    database: databaseQuestions(values.database, context),
  };
  return monitorServices(watch, context);
}

function databaseQuestions(engine: DatabaseEngine, { deadline, log }: ActionContext): DatabaseQuestions {
  const load = async () => (await import('../lib/resources/database/engines.js')).databaseFor(engine);
  const context = { deadline, log, statementTimeoutMs: 2000 };
  return {
    whyWaiting: async () => (await load()).whyWaiting(context),
    // With SQLite there is nothing to ask, and a takeover need not load the code.
    whyUnusable: async () => (engine === 'sqlite' ? undefined : (await load()).whyUnusable(context)),
  };
}

/** Whether the database server is gone, stopped, or has been found hung. One that is only slow is not. */
async function isDatabaseLost(engine: DatabaseEngine, { deadline, log }: ActionContext): Promise<boolean> {
  const { databaseFor } = await import('../lib/resources/database/engines.js');
  const isRunning = () => succeeds(databaseFor(engine).check({ deadline, log, statementTimeoutMs: 0 }));
  return engine !== 'sqlite' && (hasStalled('database') || !(await isRunning()));
}
