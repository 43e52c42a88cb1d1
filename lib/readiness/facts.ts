import { accessSync, constants, existsSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { registeredUnits } from '../cluster/state/colocated';
import { neededPrimitives } from '../cluster/state/dependencies';
import { readLocalFile } from '../host/files/local-file';
import { parentDirs } from '../host/files/paths';
import { nicAddresses } from '../host/network/addresses';
import { kernelNicName, linkState } from '../host/network/interfaces';
import { isSamePort, listeningSockets } from '../host/network/sockets';
import { apacheConfiguration } from '../host/programs/apache';
import { type LocalUnit, localUnits } from '../host/programs/local-units';
import type { LoadedModules } from '../host/programs/perl';
import { procText, programName } from '../host/programs/processes';
import { type CommandResult, failureCause, failureText, isInstalled, requireOutput, run } from '../host/programs/run';
import { unitDefinition } from '../host/programs/unit-definition';
import { escapeUnitPath, unitName } from '../host/programs/unit-files';
import { type MissingRequirement, missingRequirements } from '../host/programs/unit-graph';
import { escapeRegExp } from '../host/regexp';
import { type Fact, fact, NotApplicable, once, type Results } from '../inspection/fact';
import type { Cluster } from '../inspection/facts/cluster';
import type { Settings } from '../inspection/facts/settings';
import type { Facts } from '../inspection/queries';
import type { Deadline } from '../ocf/deadline';
import { Failure, tryCall } from '../ocf/failure';
import { filesystemResources, nvpairValues } from '../pacemaker/cib';
import { type Device, mayFence, readDevices } from '../pacemaker/fencing/devices';
import { isConsoleServer } from '../resources/services/consoles';
import { installedServices } from '../resources/services/required/required-services';
import { isAheadOf } from '../resources/shared-data/generation';
import { loadXcatdModules } from '../xcat/perl-modules';
import { cached } from './cache';
import type { FirewallFacts } from './firewall';
import { gatewayFindings } from './gateway';
import type { ServicePort } from './messages';
import { type Requirements, uniquePorts, webServerProgram } from './requirements';
import { testDisks } from './shared-disks';
import { webFindings } from './web-server';

/** The result of the exchange with the active node. */
export interface ExchangeResult {
  readonly activeNode: string;
  /** Undefined if it has published none. */
  readonly needs: Requirements | undefined;
  readonly blocked: readonly ServicePort[];
  /** How far this node's clock is at least ahead of the active node's, in seconds; negative if it is behind. */
  readonly clockAhead: number;
  /** How long the active node has left tests unanswered, although its release supports them. */
  readonly unansweredSeconds?: number;
}

/** All facts that the readiness test uses. */
export interface ReadinessFacts extends Facts, FirewallFacts, Results<ReturnType<typeof readinessFactQueries>> {
  /** That of the check site-units. */
  readonly siteUnits: Fact<readonly LocalUnit[]>;
}

const limitMs = 15_000;

/** The facts that a passive node collects in addition to factQueries. Collecting them changes nothing. */
export function readinessFactQueries(
  exchanged: () => Promise<ExchangeResult>,
  cluster: Cluster,
  settings: Settings,
  deadline: Deadline,
) {
  const ofNeeds = <T>(gather: (needs: Requirements, activeNode: string) => T | Promise<T>) =>
    fact(async () => {
      const { needs, activeNode } = await exchanged();
      if (!needs) throw new NotApplicable(`${activeNode} has not reported its requirements`);
      return gather(needs, activeNode);
    });
  return {
    exchanged,
    needs: ofNeeds((needs) => needs),
    neededUnits: ofNeeds(({ services }) =>
      localUnits(
        services.flatMap(({ units }) => units),
        deadline,
      ),
    ),
    missingRequirements: ofNeeds((needs) => unmetRequirements(needs, cluster, settings, deadline)),
    consoleServers: once(() =>
      installedServices()
        .map(({ name }) => name)
        .filter(isConsoleServer),
    ),
    programFaults: ofNeeds((all) => programFaults(all, deadline)),
    webServerError: ofNeeds((all) => webServerError(all, settings, deadline)),
    webFaults: ofNeeds((all, activeNode) => webFaults(all, settings, activeNode, deadline)),
    gatewayFaults: ofNeeds(async ({ gateways = [] }, activeNode) =>
      gatewayFindings(gateways, await nicAddresses(deadline), activeNode, deadline),
    ),
    moduleFailure: ofNeeds(({ modules = [] }) => moduleFailure(modules, deadline)),
    missingLocales: ofNeeds(({ locales = [] }) => missingLocales(locales, deadline)),
    missingPaths: ofNeeds(({ paths = [] }) => paths.filter(({ path }) => !existsSync(path))),
    portHolders: ofNeeds((all) => portHolders(all, deadline)),
    /** The interface of the virtual address. */
    link: fact(async () =>
      settings.nic === undefined ? undefined : linkState(await kernelNicName(settings.nic, deadline)),
    ),
    mountNeeds: fact(() => mountNeeds(cluster, settings, deadline)),
    disks: fact(async () => {
      const { needs, activeNode } = await exchanged();
      return testDisks(cluster, needs?.disks, activeNode, deadline);
    }),
    knowsNewerData: once(async () => isAheadOf((await exchanged()).activeNode, deadline)),
    /** Pacemaker tests a fencing device only on the node where its resource runs, but any node may have to use it. */
    devicesWithoutAgent: once(async () => {
      const { activeNode } = await exchanged();
      return readDevices(cluster.cib).filter(
        (device) => device.kind !== 'watchdog' && mayFence(device, activeNode) && lacksAgent(device),
      );
    }),
  };
}

/** The agents of Linux-HA, such as external/ipmi, are plugins and no programs. */
function lacksAgent({ agent }: Device): boolean {
  return agent.startsWith('fence_') && !isInstalled(agent);
}

/** Runs a program whose failure is an answer too. @throws Error if it times out, is killed or cannot be started. */
async function ask(program: string, args: readonly string[], deadline: Deadline, env = {}): Promise<CommandResult> {
  const result = await run(program, args, { env, deadline, timeoutMs: limitMs });
  if (result.code === undefined) throw new Error(failureText(result));
  return result;
}

/** The daemons and start commands that cannot run here, by service. */
async function programFaults({ services }: Requirements, deadline: Deadline) {
  const wanted = services.flatMap(({ name, units, programs }) => {
    const commands = units.flatMap((unit) => unitDefinition(unit).startCommands);
    const starters = commands.flatMap((command) => /^[@+!:]*(\/\S+)/.exec(command)?.[1] ?? []);
    return [...new Set([...programs, ...starters])].map((program) => ({ service: name, program }));
  });
  const daemons = [...new Set(services.flatMap(({ programs }) => programs))]
    .filter(isExecutable)
    .filter(isRootControlled);
  // ldd names each file only if it gets more than one.
  const { stdout } = requireOutput(await ask('ldd', ['/bin/true', ...daemons], deadline));
  return wanted.flatMap(({ service, program }) => {
    if (!isExecutable(program))
      return [{ service, fault: `${program} is ${existsSync(program) ? 'not executable' : 'missing'}` }];
    const libraries = stdout.split(/^(?=\/.*:$)/m).find((part) => part.startsWith(`${program}:`));
    const missing = libraries?.match(/\S+(?= => not found)/g);
    return missing ? [{ service, fault: `${program} lacks ${[...new Set(missing)].join(', ')}` }] : [];
  });
}

/** Whether only root can have put a file there. ldd is not safe on other programs, and any member of haclient can name one. */
function isRootControlled(path: string): boolean {
  const stats = tryCall(() => statSync(path));
  return (
    stats?.uid === 0 && (stats.mode & constants.S_IWOTH) === 0 && (path === '/' || isRootControlled(dirname(path)))
  );
}

function isExecutable(path: string): boolean {
  return tryCall(() => accessSync(path, constants.X_OK) ?? true) ?? false;
}

/** The web server is the one service whose configuration stays on each host. */
async function webServerError({ services }: Requirements, { attachments }: Settings, deadline: Deadline) {
  const program = webServerProgram(services);
  if (program === undefined || !isInstalled(program)) return undefined;
  const result = await ask(program, ['-t'], deadline);
  // It may refer to files that only the active node has.
  const isShared = attachments.some(({ path }) =>
    new RegExp(`(^|[\\s'"])${escapeRegExp(path)}\\b`).test(result.stderr),
  );
  return result.code === 0 || isShared ? undefined : { command: result.command, error: failureCause(result) };
}

/** None if Apache cannot list its configuration: webServerError reports that, if it is a fault. */
async function webFaults({ services, web }: Requirements, settings: Settings, activeNode: string, deadline: Deadline) {
  const program = webServerProgram(services);
  const unlessTimedOut = (error: unknown): undefined => {
    if (error instanceof Failure && error.id === 'command-timeout') throw error;
  };
  const configuration = web && program && (await apacheConfiguration(program, deadline).catch(unlessTimedOut));
  return web && configuration ? webFindings(web, configuration, settings, activeNode) : [];
}

/** Loading xCAT's modules takes seconds, so a success is cached until a file changes, and a module that failed is tried first. */
async function moduleFailure(names: readonly string[], deadline: Deadline) {
  const load = async (former?: ModuleLoadResult): Promise<ModuleLoadResult> => {
    const first = names.filter((name) => name === former?.failure?.name);
    const { failure, files } = await loadXcatdModules([...first, ...names], deadline);
    return { failure, files, stamps: stampsOf(files) };
  };
  const isCurrent = (last: ModuleLoadResult) => !last.failure && last.stamps === stampsOf(last.files);
  return (await cached('modules-loaded', load, { key: names.join(), isCurrent })).failure;
}

interface ModuleLoadResult extends Pick<LoadedModules, 'failure' | 'files'> {
  readonly stamps: string;
}

function stampsOf(files: readonly string[]): string {
  return files.map((file) => tryCall(() => statSync(file).ctimeMs)).join();
}

async function missingLocales(locales: readonly string[], deadline: Deadline): Promise<string[]> {
  const missing: string[] = [];
  for (const locale of locales) {
    const { stderr } = await ask('locale', ['charmap'], deadline, { LC_ALL: locale });
    if (stderr.includes('Cannot set')) missing.push(locale);
  }
  return missing;
}

/** The processes that listen at the ports of the services, each with the unit that it runs in. */
async function portHolders(needs: Requirements, deadline: Deadline) {
  const ports = uniquePorts(needs.services);
  return (await listeningSockets(deadline)).flatMap(({ pids, ...socket }) => {
    if (pids.length === 0 || !ports.some((port) => isSamePort(port, socket))) return [];
    const pid = Math.min(...pids);
    const unit = /([^/]+)\.service$/m.exec(procText(`${pid}/cgroup`))?.[1];
    return [{ ...socket, pid, program: programName(pid), unit }];
  });
}

/** What this node lacks for the resources that provide the shared directory. Pacemaker probes them only once. */
async function mountNeeds({ cib }: Cluster, { directory }: Settings, deadline: Deadline) {
  const below = neededPrimitives(cib).filter(({ attributes }) => attributes.provider !== 'xcat');
  const agents = below.flatMap(({ attributes: { provider, type } }) =>
    provider ? [`/usr/lib/ocf/resource.d/${provider}/${type}`] : [],
  );
  const mounts = filesystemResources(cib, directory).map((one) => nvpairValues(one, 'instance_attributes'));
  const types: string[] = [];
  for (const { fstype } of mounts) if (fstype && !(await canMount(fstype, deadline))) types.push(fstype);
  return { agents: agents.filter((agent) => !isExecutable(agent)), types };
}

async function canMount(type: string, deadline: Deadline): Promise<boolean> {
  if (type === 'none' || isInstalled(`mount.${type}`)) return true;
  if (/^(nfs4?|cifs)$/.test(type)) return false;
  if (readLocalFile('/proc/filesystems')?.split(/\s+/).includes(type)) return true;
  return (
    isInstalled('modprobe') && (await ask('modprobe', ['--dry-run', '--quiet', `fs-${type}`], deadline)).code === 0
  );
}

/** The mount units of the shared paths are left out: they exist only while the cluster has mounted those. */
async function unmetRequirements(
  { services }: Requirements,
  { cib }: Cluster,
  { directory, attachments }: Settings,
  deadline: Deadline,
): Promise<MissingRequirement[]> {
  const started = [...services.flatMap(({ units }) => units), ...registeredUnits(cib).map(({ name }) => name)];
  const mounted = [directory, ...parentDirs(directory), ...attachments.map(({ path }) => path)];
  const mountUnits = mounted.map((path) => `${escapeUnitPath(path)}.mount`);
  const missing = await missingRequirements(started.map(unitName), deadline);
  return missing.filter(({ unit }) => !mountUnits.includes(unit));
}
