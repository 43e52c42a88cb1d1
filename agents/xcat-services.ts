import { releaseUnits, takeOverUnits, updateOwnedUnits } from '../lib/host/programs/ownedunits';
import { identify } from '../lib/host/programs/processes';
import { unitProcesses } from '../lib/host/programs/unitprocesses';
import { disableAtBoot, startTrigger, stopTrigger } from '../lib/host/programs/units';
import type { ActionContext, Agent, AgentDefinition, Outcome } from '../lib/ocf/agent';
import { Deadline } from '../lib/ocf/deadline';
import { Failure, messageOf } from '../lib/ocf/failure';
import type { Log } from '../lib/ocf/log';
import type { KnownValues, ParameterTable, ParameterValues } from '../lib/ocf/parameters';
import { ReturnCode } from '../lib/ocf/returncodes';
import { definedNodes, readSite, type Site, unknownSite } from '../lib/xcat/client';
import { attachedSet, requireSharedData, sharedStorageAnswers } from '../lib/xcat/data/attached';
import { type DatabaseEngine, databaseEngines } from '../lib/xcat/data/layout';
import { isSetUp } from '../lib/xcat/data/manifest';
import { dropRoleLines, hasNewLines, noteNodes } from '../lib/xcat/rolestate/nodelines';
import { restoreNames, saveNames } from '../lib/xcat/rolestate/rolenames';
import { openRoleState, type RoleState, restore } from '../lib/xcat/rolestate/rolestate';
import { restoreOwnRootKeys, restoreRootKeys, saveComingRootKeys, saveRootKeys } from '../lib/xcat/rolestate/rootkeys';
import { catalogue, roleUnits, type ServiceName, serviceNames, unitsOf } from '../lib/xcat/services/catalogue';
import {
  askedOf,
  type Chosen,
  chooseServices,
  exceptProblem,
  needsNoXcatd,
  ownedUnits,
  serviceListProblem,
  servicesProblem,
  servicesToStop,
  withChosenDhcp,
} from '../lib/xcat/services/chosen';
import { renewConserver, saveConsoleServer } from '../lib/xcat/services/consoles';
import { missingAtStart, missingReason, readServiceRecord, withMissing } from '../lib/xcat/services/expected';
import { outdatedOutcome, watchServices, xcatdElsewhere } from '../lib/xcat/services/health';
import { nfsRuns } from '../lib/xcat/services/nfs';
import { lastRecorded, recordServices, reportServices } from '../lib/xcat/services/reports';
import {
  forgetSite,
  isSiteTold,
  isStarting,
  learnSite,
  note,
  noteStarted,
  type Running,
  recallRunning,
  running,
} from '../lib/xcat/services/running';
import type { ServiceContext } from '../lib/xcat/services/runservice';
import {
  detachServiceData,
  keepFormer,
  restoreServiceData,
  saveServiceDirectories,
  saveServiceFiles,
} from '../lib/xcat/services/servicedata';
import {
  correctDhcp,
  isPlain,
  makeConfigurations,
  type PlainService,
  startService,
  startXcatd,
  stopRivals,
  unmadeOf,
} from '../lib/xcat/services/start';
import { restartedMeanwhile, stopService } from '../lib/xcat/services/stop';
import { runsTftp, xcatdIsUp } from '../lib/xcat/services/xcatd';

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
type Known = KnownValues<typeof parameters>;

/** Calls `saveChanges` whenever a file has changed that belongs to the role state. */
const saveTrigger = 'xcatha-carry.path';
const saveLimitMs = 100_000;
/** How long a stop waits for xCAT's list of nodes, ms. */
const nodesLimitMs = 5000;
/** How long the database is given to answer, where xcatd's trouble may be its own, ms. */
const databaseLimitMs = 2000;

export const agent: Agent<typeof parameters> = { definition, actions: { start, stop, monitor } };

interface Startup {
  readonly values: Values;
  readonly context: ActionContext;
  readonly around: ServiceContext;
  readonly roleState: RoleState | undefined;
  /** Why critical services did not come up. */
  readonly failures: string[];
}

/**
 * Services that do not need xcatd start at once, on the data that they had on the previous node. Meanwhile xcatd starts, and then
 * what depends on it; last, xCAT makes the configurations that were not in the shared data.
 */
async function start(values: Values, context: ActionContext): Promise<void> {
  requireSharedData(context.log);
  const roleState = await openRoleState(context.node, context.deadline);
  const startup: Startup = { values, context, around: serviceContext(values, context), roleState, failures: [] };
  const { services, site, asked } = await begin(startup);
  const runsXcatd = services.some(({ name }) => name === 'xcatd');
  const plain = services.filter(isPlain);
  const restored = restoreAll(plain, startup);
  const sides = await Promise.allSettled([
    restored.then(() => startAll(plain.filter(needsNoXcatd), startup)),
    runsXcatd ? startXcatdAndConsoles(restored, startup) : undefined,
  ]);
  for (const side of sides) if (side.status === 'rejected') throw side.reason;
  const { unmade = [] } = running.recall(context.instance) ?? {};
  if (runsXcatd || (unmade.length > 0 && xcatdIsUp(site))) await makeMissingConfigurations(startup);
  // An upgrade may have enabled them since, as some of xCAT's commands do.
  await disableAtBoot(unitsOwnedFor(services), context.deadline);
  note(context.instance, () => ({ tftp: runsTftp() }));
  if (startup.failures.length > 0) throw new Failure('services-failed', startup.failures.join('; '));
  const started = running.recall(context.instance);
  if (started) await recordServices(started, asked, context);
}

/** Chooses the services, and takes over their units for the cluster, unless that was done at boot. */
async function begin({ values, context, roleState }: Startup): Promise<Running & Required<Pick<Running, 'asked'>>> {
  const { deadline, log, instance } = context;
  const known = running.recall(instance);
  const [savedSite, record] = await Promise.all([
    known?.site ?? roleState?.read('site'),
    roleState && readServiceRecord(instance, roleState),
  ]);
  const saved: Site = { ...unknownSite, ...(savedSite as Partial<Site> | undefined) };
  const asked = askedOf(values, context, record?.asked);
  const runsXcatd = asked.names.includes('xcatd');
  const site = runsXcatd ? saved : ((await siteNow(saved, context)) ?? saved);
  const missing = record ? missingAtStart(record, asked, site) : [];
  if (missing.length > 0) log.warning(missingReason(missing, instance));
  // A site that writes the configurations itself may have one for the other DHCP server.
  const isTried = (name: ServiceName) => values.regenerate === 'never' && unitsOf(name).length > 0;
  const names = asked.names.filter((name) => !missing.some((one) => one.name === name) || isTried(name));
  const chosen = await chooseServices({ ...asked, names }, roleState, deadline);
  // The resource that runs xcatd leaves out what another resource runs, whatever the parameters say: two would fight over it.
  const others = runsXcatd ? running.all(instance).flatMap((other) => namesOf(other.services)) : [];
  const own = chosen.filter(({ name }) => !others.includes(name));
  const services = site.master === '' ? own : withChosenDhcp(own, site, log);
  const now = {
    node: context.node,
    asked,
    missing,
    starter: identify(process.pid),
    ...{ services, site, databaseHost: known?.databaseHost, unmade: [], knowledge: known?.knowledge ?? [] },
    nfsRanBefore: known?.nfsRanBefore ?? (services.some(({ name }) => name === 'nfs') && (await nfsRuns(deadline))),
    ...{ settled: known?.settled ?? false, tftp: false, listeners: [] },
  } satisfies Running;
  running.remember(instance, now);
  await takeOverUnits(ownedUnits(services), deadline);
  return now;
}

/** What an xcatd that runs already says of the site, which may have changed; undefined where none does, as in a takeover. */
async function siteNow(saved: Site, context: ActionContext): Promise<Site | undefined> {
  if (!xcatdIsUp(saved)) return undefined;
  const told = await readSite(context.deadline).catch(() => undefined);
  return told && (await learnSite(told, context)).site;
}

/**
 * Restores the data of services, and notes those whose configuration xCAT has to make. A service that has run since the shared data
 * was attached is left alone.
 */
async function restoreAll(services: readonly PlainService[], { values, context, roleState }: Startup): Promise<void> {
  const { deadline, log, instance } = context;
  await Promise.all(services.map((service) => stopRivals(service, deadline)));
  const idle = services.filter(({ units }) => units.every((unit) => unitProcesses(unit).length === 0));
  const madeByXcat = (those: readonly PlainService[]) =>
    namesOf(those).filter((name) => catalogue[name].making !== undefined);
  const unfit = roleState ? await restoreServiceData(instance, idle, roleState, log) : madeByXcat(idle);
  const unmadeBy = { never: [], auto: unfit, always: madeByXcat(services) };
  note(instance, () => ({ unmade: unmadeBy[values.regenerate] }));
}

/** Starts in parallel the services that xCAT need not configure. Where one fails on its old configuration, xCAT makes a new one. */
async function startAll(services: readonly PlainService[], startup: Startup): Promise<void> {
  const { values, context, around, failures } = startup;
  const { instance, log } = context;
  const startOne = async (service: PlainService) => {
    const canBeMade = catalogue[service.name].making !== undefined && values.regenerate !== 'never';
    const { site = unknownSite, missing = [] } = recallRunning(instance) ?? {};
    try {
      const started = await startService(service, site, 'asItIs', canBeMade ? { ...around, retries: 1 } : around);
      noteStarted(instance, service.name, started);
    } catch (error) {
      if (canBeMade && (await leaveToXcat(service, messageOf(error), startup))) return;
      if (missing.some(({ name }) => name === service.name)) noteStarted(instance, service.name, undefined);
      else if (values.critical.includes(service.name)) failures.push(messageOf(error));
      else log.warning(`${service.name} is not critical: going on without it`);
    }
  };
  const { unmade = [] } = running.recall(instance) ?? {};
  await Promise.all(services.filter(({ name }) => !unmade.includes(name)).map(startOne));
}

/**
 * For a service that does not start on its old configuration. That is kept, since somebody may have edited it; where it cannot be
 * kept, xCAT must not overwrite it. Returns whether xCAT is to make a new one.
 */
async function leaveToXcat(service: PlainService, problem: string, { context, roleState }: Startup): Promise<boolean> {
  const { log, instance } = context;
  const { knowledge: attached = [] } = running.recall(instance) ?? {};
  const told: string[] = [];
  try {
    const kept = roleState && (await keepFormer(service, attached, roleState));
    if (kept !== undefined) told.push(`${service.name}'s bad configuration is kept in ${kept}: ${problem}`);
  } catch (error) {
    log.warning(`${service.name} keeps its configuration, which cannot be put aside: ${messageOf(error)}`);
    return false;
  }
  for (const text of told) log.warning(text);
  note(instance, ({ unmade = [], replaced = [] }) => ({
    unmade: [...unmade, service.name],
    replaced: [...replaced, ...told],
  }));
  return true;
}

/** Starts xcatd on the expected data, restores names and keys, and starts the console server. */
async function startXcatdAndConsoles(restored: Promise<void>, startup: Startup): Promise<void> {
  const { values, context, around, roleState } = startup;
  const { deadline, log, instance } = context;
  const warnings: string[] = [];
  const keys = roleState && restore("root's ssh key", restoreRootKeys(roleState, log), warnings);
  // The console server needs a running xcatd, not the answers to our questions, which take xCAT's clients a second.
  let consoles: Promise<void> | undefined;
  const startConsoles = () => {
    consoles ??= restored.then(() => startAll(consolesOf(instance), startup));
    consoles.catch(() => undefined);
  };
  const [{ site: told, databaseHost }] = await Promise.all([startXcatd(values.database, around, startConsoles), keys]);
  const { site, hasWrongMaster } = await learnSite(told, context);
  note(instance, () => ({ databaseHost }));
  await roleState?.write('site', site);
  const makehosts = hasWrongMaster ? 'never' : values.regenerate;
  const { settled = false } = running.recall(instance) ?? {};
  const names = restoreNames(site, makehosts, settled, roleState, deadline);
  const [areThere] = await Promise.all([restore('names in /etc/hosts', names, warnings), consoles]);
  note(instance, () => ({ settled: areThere, lacking: warnings }));
  if (roleState) await startTrigger(saveTrigger, deadline);
}

function consolesOf(instance: string): PlainService[] {
  const { services = [] } = running.recall(instance) ?? {};
  return services.filter(isPlain).filter((service) => !needsNoXcatd(service));
}

/** Has xCAT make missing configurations, or, where it must not, starts the services on what there is. */
async function makeMissingConfigurations(startup: Startup): Promise<void> {
  const { values, context, around, roleState, failures } = startup;
  const { deadline, log, instance } = context;
  // xcatd may have just started, with its site table not read yet.
  if (!isSiteTold()) await learnSite(await readSite(deadline), context);
  const { site = unknownSite, hasWrongMaster } = recallRunning(instance) ?? {};
  correctDhcp(site, log);
  if (values.regenerate === 'never' || hasWrongMaster) {
    const own = unmadeOf(instance);
    note(instance, () => ({ unmade: [] }));
    return startAll(own, { ...startup, values: { ...values, regenerate: 'never' } });
  }
  const { services = [] } = running.recall(instance) ?? {};
  const made = await makeConfigurations(site, roleState, around);
  for (const [name, problem] of made) {
    if (problem === undefined) continue;
    // A service of the other resource is reported by that one's monitor.
    const isOwn = services.some((service) => service.name === name);
    if (isOwn && values.critical.includes(name)) failures.push(problem);
    else log.warning(`going on without ${name}`);
  }
  if (roleState) await saveConsoleServer(roleState);
  // Some of xCAT's commands enable what they start.
  if (made.size > 0) await disableAtBoot(roleUnits(), deadline);
}

/** Stops the services in parallel; all of them, also when one does not stop. */
async function stop(values: Known, context: ActionContext): Promise<void> {
  const { deadline, log, instance } = context;
  // A process that waits for dead storage does not end by itself.
  const answers = await sharedStorageAnswers();
  const around = { ...serviceContext(values, context), hurried: !answers };
  const known = recallRunning(instance);
  if (known?.settled) await stopTrigger(saveTrigger, deadline);
  const roleState = answers ? await openRoleState(context.node, deadline).catch(() => undefined) : undefined;
  if (known?.settled) await saveRoleState(known.site, roleState, log);
  running.leave(instance);
  const others = running.all().flatMap((other) => other.services);
  const services = servicesToStop(askedOf(values, context, known?.asked), known?.services ?? [], others);
  const daemon = services.filter(({ name }) => name === 'xcatd');
  const plain = services.filter(isPlain);
  const ofOurs = (known?.services ?? []).filter(({ name }) => services.some((one) => one.name === name));
  const ranHere = ofOurs.filter(({ units }) => units.some((unit) => unitProcesses(unit).length > 0));
  const ranBefore = known?.nfsRanBefore ?? true;
  const stopXcatd = async () => {
    // When it ends, xcatd waits for its database; where that is silent there is nothing to wait for.
    const isAbandoned = daemon.length > 0 && answers && (await isDatabaseSilent(values.database, context));
    return stopAll(daemon, ranBefore, isAbandoned ? { ...around, hurried: true } : around);
  };
  const failures = (await Promise.all([stopAll(plain, ranBefore, around), stopXcatd()])).flat();
  // Where something has not stopped, the cluster fences the node.
  const again = failures.length === 0 ? await restartedMeanwhile(plain, deadline) : [];
  failures.push(...(await stopAll(again, ranBefore, around)));
  if (failures.length > 0) throw new Failure('services-stay', failures.join('; '));
  const tryOrWarn = (work: Promise<void>) =>
    work.catch((error: unknown) => log.warning(`not everything was cleaned up: ${messageOf(error)}`));
  const { knowledge: attached = [] } = known ?? {};
  if (roleState) {
    await tryOrWarn(saveServiceFiles([...namesOf(ranHere), ...(known?.idle ?? [])], roleState));
    await tryOrWarn(saveServiceDirectories(ranHere, attached, roleState));
  }
  await detachServiceData(plain, attached, attachedSet()?.directory, deadline, log);
  // Where xcatha-setup has run, the cluster keeps the units: a reload of systemd would slow down each takeover.
  if (!isSetUp()) {
    const units = new Set([...services.flatMap((one) => one.units), ...unitsOwnedFor(services)]);
    await tryOrWarn(releaseUnits([...units], deadline, answers));
  }
  if (daemon.length > 0) {
    forgetSite();
    await tryOrWarn(dropRoleLines());
    await tryOrWarn(restoreOwnRootKeys(log));
  }
  lastRecorded.forget(instance);
  running.forget(instance);
}

async function isDatabaseSilent(engine: DatabaseEngine, { deadline, log }: ActionContext): Promise<boolean> {
  const { databaseFor } = await import('../lib/database/engines.js');
  return databaseFor(engine).isSilent({ deadline, log, statementTimeoutMs: databaseLimitMs });
}

/** Saves the role state for the next node while xcatd still runs. The stop goes on where that fails. */
async function saveRoleState(site: Site, roleState: RoleState | undefined, log: Log): Promise<void> {
  try {
    if (!roleState) throw new Error("the shared directory does not answer, or is not this node's any more");
    await saveNames(site, roleState);
    await saveRootKeys(roleState);
    await saveConsoleServer(roleState);
    if (hasNewLines()) await noteNodes(await definedNodes(roleState.deadline.within(nodesLimitMs)));
  } catch (error) {
    log.warning(`the state of the management node was not saved for the next node: ${messageOf(error)}`);
  }
}

async function stopAll(services: readonly Chosen[], ranBefore: boolean, around: ServiceContext): Promise<string[]> {
  const results = await Promise.allSettled(services.map((service) => stopService(service, ranBefore, around)));
  return results.flatMap((result) => (result.status === 'rejected' ? [messageOf(result.reason)] : []));
}

async function monitor(values: Values, context: ActionContext): Promise<Outcome> {
  const known = recallRunning(context.instance);
  const asked = askedOf(values, context, known?.asked);
  if (context.isProbe) await reportServices(known, asked, context);
  if (!known) return { code: ReturnCode.notRunning };
  // A service whose configuration xCAT has yet to make waits for xcatd and for a start. One that the parameters no longer name
  // belongs to another resource.
  const { unmade = [] } = known;
  const waits = unmade.length > 0 && (isStarting() || !xcatdIsUp(known.site));
  const isMissed = ({ name }: Chosen) => asked.names.includes(name) && !(waits && unmade.includes(name));
  const { critical, database } = values;
  const watched = { ...known, database, services: known.services.filter(isMissed) };
  const trouble = await watchServices(watched, critical, () => isDatabaseSilent(database, context), context);
  // Some of xCAT's commands enable what they start, and after a power cut this node would serve beside the next management node.
  if (context.depth >= 10 && trouble === undefined) {
    const disabled = await disableAtBoot(unitsOwnedFor(watched.services), context.deadline).catch((error: unknown) => {
      context.log.warning(`services may start at boot: ${messageOf(error)}`);
      return [];
    });
    if (disabled.length > 0)
      context.log.info(`${disabled.join(', ')}: no longer started at boot, the cluster does that`);
  }
  const isDeep = context.depth >= 10 && watched.services.some(({ name }) => name === 'xcatd');
  if (context.depth >= 10) await recordServices(known, asked, context);
  // After an upgrade of xcatha, services that keep running have the drop-ins of the earlier release.
  if (isDeep && trouble === undefined) {
    await updateOwnedUnits(context.deadline).catch((error: unknown) =>
      context.log.warning(`the drop-ins of the cluster's units were not updated: ${messageOf(error)}`),
    );
  }
  const elsewhere = async () => (isDeep ? xcatdElsewhere(context.node, known.site.xcatdPort) : undefined);
  const missing = (known.missing ?? []).filter(({ name }) => asked.names.includes(name));
  return withMissing(trouble ?? (await elsewhere()) ?? outdatedOutcome(watched), missing, context.instance);
}

/** Saves files of the role state that have changed, for the next node. Run by xcatha-carry.service. Returns the exit code. */
export async function saveChanges(): Promise<number> {
  const deadline = Deadline.in(saveLimitMs);
  const own = running.resources().find((resource) => running.recall(resource)?.settled);
  const known = own === undefined ? undefined : recallRunning(own);
  const roleState = known && (await openRoleState(known.node, deadline));
  if (!known || !roleState) return 0;
  await saveNames(known.site, roleState);
  const site = await readSite(deadline).catch(() => undefined);
  if (site) await roleState.write('site', { ...site, master: known.site.master });
  const names = running.all().flatMap(({ services, idle = [] }) => [...namesOf(services), ...idle]);
  await saveServiceFiles(names, roleState);
  await saveConsoleServer(roleState);
  renewConserver();
  await noteNodes(await definedNodes(deadline));
  // Last: xcatconfig writes a new key before it has compute nodes let it in.
  await saveRootKeys(roleState);
  await saveComingRootKeys(roleState);
  return 0;
}

function namesOf(services: readonly Chosen[]): ServiceName[] {
  return services.map(({ name }) => name);
}

function unitsOwnedFor(services: readonly Chosen[]): string[] {
  return ownedUnits(services).map(({ unit }) => unit);
}

function serviceContext(values: Known, { deadline, log }: ActionContext): ServiceContext {
  return { deadline, log, retries: values.retries, retryDelayMs: values.retry_delay };
}
