import type { ActionContext, Agent, AgentDefinition, Outcome } from '../lib/ocf/agent';
import type { KnownValues, ParameterTable, ParameterValues } from '../lib/ocf/parameters';
import { ReturnCode } from '../lib/ocf/returncodes';
import { requireSharedData } from '../lib/xcat/data/attached';
import { type DatabaseEngine, databaseEngines } from '../lib/xcat/data/layout';
import { catalogue, serviceNames } from '../lib/xcat/services/catalogue';
import { askedOf, exceptProblem, needsNoXcatd, serviceListProblem, servicesProblem } from '../lib/xcat/services/chosen';
import { withMissing } from '../lib/xcat/services/expected';
import { monitoredServices, outdatedOutcome, watchServices, xcatdElsewhere } from '../lib/xcat/services/health';
import { recordServices, reportServices } from '../lib/xcat/services/reports';
import { recallRunning } from '../lib/xcat/services/running';
import { maintainUnits } from '../lib/xcat/services/unit-maintenance';

/** What needs neither xcatd nor its database. */
const networkServices = serviceNames.filter((name) => needsNoXcatd({ name })).join(', ');

const parameters = {
  services: {
    type: 'list',
    reloadable: true,
    shortdesc: 'services of the management node',
    longdesc: `Services to run, separated by commas or blanks: ${serviceNames.join(', ')} (one console server). Unset: those of them that this node has; of two console servers the one in use; nfs where /etc/exports names a path of the shared data. xcatd is one of them, named or not. Where a service that the management node has been running is not installed, the others start, and monitor reports "degraded". dhcpd is ISC dhcpd or Kea, as site.dhcpbackend and the distribution say. tftp is not: xcatd runs its own.`,
    check: servicesProblem,
  },
  except: {
    type: 'list',
    reloadable: true,
    shortdesc: 'services that another resource runs',
    longdesc: `Services to leave to another resource, or to give up: names, or words that stand for several: network (${networkServices}: what needs neither xcatd nor its database) and consoles. The management node has two resources of this agent: xcat-services with except=network, and xcat-network with except=xcatd,consoles.`,
    check: exceptProblem,
  },
  critical: {
    type: 'list',
    default: serviceNames.filter((name) => catalogue[name].critical).join(','),
    reloadable: true,
    shortdesc: 'services whose loss is a failure',
    longdesc:
      'Services whose loss makes monitor fail. The loss of any other makes it report "degraded", which changes nothing in the cluster.',
    check: serviceListProblem,
  },
  retries: {
    type: 'integer',
    default: '5',
    reloadable: true,
    shortdesc: 'tries for each service',
    longdesc: 'How often starting or stopping a service is tried before it counts as [Failed].',
  },
  retry_delay: {
    type: 'duration',
    default: '3s',
    reloadable: true,
    shortdesc: 'time between tries',
    longdesc: 'Time between two tries, for example 3s.',
  },
  regenerate: {
    type: 'string',
    default: 'auto',
    oneOf: ['auto', 'always', 'never'],
    reloadable: true,
    shortdesc: "whether the services' configuration is made again",
    longdesc:
      'Whether start makes the configuration of DNS, DHCP and the console server again from the tables of xCAT (makehosts, makedns -n, makedhcp -n and -a, makeconservercf or makegocons). auto: only what is not in the shared data, such as at the first start, or for another DHCP server or distribution; the time of a takeover does not grow with the number of nodes then. always: all of it, at each start. never: nothing.',
  },
  database: {
    type: 'string',
    default: 'sqlite',
    oneOf: databaseEngines,
    shortdesc: 'database engine that xcatd must be using',
    longdesc: `xCAT's database: ${databaseEngines.join(', ')}. xcatd also starts on empty local tables, and its clients return 0 all the same; start and monitor therefore compare the engine that xcatd reports with this one.`,
  },
} as const satisfies ParameterTable;

export const definition: AgentDefinition<typeof parameters> = {
  name: 'xcat-services',
  shortdesc: 'xcatd, DNS, DHCP and console services of an xCAT management node',
  longdesc: `Runs the services of an xCAT management node: ${networkServices}, which need only the data and the address;
xcatd, and the console server behind it. The data of DNS, DHCP and consoles (zones, leases, hosts, configuration) is on the
shared directory, so that the next management node answers as the previous one did; where none fits, it is made from xCAT's
tables. A start ends when each service answers. The names in /etc/hosts of the management node and root's ssh key that compute
nodes accept move with it. Stop ends the services, proves that none is left, and gives the node its own names and keys back.`,
  parameters,
  actions: [
    { name: 'start', timeout: 1800 },
    { name: 'stop', timeout: 300 },
    { name: 'monitor', timeout: 30, interval: 20, depth: 0 },
    { name: 'monitor', timeout: 60, interval: 60, depth: 10 },
    { name: 'reload-agent', timeout: 10 },
    { name: 'meta-data', timeout: 5 },
    { name: 'validate-all', timeout: 5 },
  ],
};

type Values = ParameterValues<typeof parameters>;

export const agent: Agent<typeof parameters> = { definition, actions: { start, stop, monitor } };

async function start(values: Values, context: ActionContext): Promise<void> {
  const steps = await import('../lib/xcat/services/resource-start.js');
  requireSharedData(context.log);
  const startup = await steps.prepareStart(values, context);
  await steps.startServices(startup);
  await steps.generateMissingConfig(startup);
  await steps.finishStart(startup);
}

async function stop(values: KnownValues<typeof parameters>, context: ActionContext): Promise<void> {
  const steps = await import('../lib/xcat/services/resource-stop.js');
  const shutdown = await steps.prepareStop(values, context);
  await steps.stopServices(shutdown, () => isDatabaseSilent(values.database, context));
  await steps.finishStop(shutdown);
}

async function monitor(values: Values, context: ActionContext): Promise<Outcome> {
  const state = recallRunning(context.instance);
  const asked = askedOf(values, context, state?.asked);
  if (context.isProbe) await reportServices(state, asked, context);
  if (!state) return { code: ReturnCode.notRunning };
  const { critical, database } = values;
  const watched = { ...state, database, services: monitoredServices(state, asked) };
  let problem = await watchServices(watched, critical, () => isDatabaseSilent(database, context), context);
  if (context.depth >= 10) {
    if (!problem) await maintainUnits(watched.services, context);
    await recordServices(state, asked, context);
    problem ??= await xcatdElsewhere(context.node, watched);
  }
  const missing = (state.missing ?? []).filter(({ name }) => asked.names.includes(name));
  return withMissing(problem ?? outdatedOutcome(watched), missing, context.instance);
}

/** Where xcatd does not answer, the cause may be its database. */
async function isDatabaseSilent(engine: DatabaseEngine, { deadline, log }: ActionContext): Promise<boolean> {
  const { databaseFor } = await import('../lib/database/engines.js');
  return databaseFor(engine).isSilent({ deadline, log, statementTimeoutMs: 2000 });
}
