import type { ActionContext } from '../../ocf/agent';
import type { Deadline } from '../../ocf/deadline';
import { Failure, tryCall } from '../../ocf/failure';
import type { Log } from '../../ocf/log';
import { wordsOf } from '../../ocf/parameters';
import type { SiteTable } from '../../xcat/client';
import type { SavedState } from '../saved-state/saved-state';
import {
  catalogue,
  conflictingUnits,
  isClusterManaged,
  needsOwnPackage,
  type ServiceName,
  serviceNames,
  unitsOf,
} from './catalogue';
import { consoleServerInUse, isConsoleServer } from './consoles';
import { exportsSharedPaths, xcatUsesNfs } from './nfs/service';
import { unitPackage } from './packages';

/** The services that a resource is to run. */
export interface RequestedServices {
  readonly names: readonly ServiceName[];
  /** If true, every service must be installed. If false, only the installed ones run. */
  readonly areRequired: boolean;
}

type SelectionParameters = Readonly<Partial<Record<'services' | 'except', readonly string[] | undefined>>>;

/** The parameters of xcat-services. Times in ms. */
export interface ServiceOptions extends SelectionParameters {
  readonly critical: readonly string[];
  readonly retries: number;
  readonly retry_delay: number;
  readonly regenerate: 'auto' | 'always' | 'never';
  readonly database: string;
}

/** Evaluates the parameters `services` and `except`. An explicit list always implies xcatd, and dhcpd implies tftp. */
export function requestedServices({ services = [], except = [] }: SelectionParameters): RequestedServices {
  const areRequired = services.length > 0;
  const named = [...services, 'xcatd', ...(services.includes('dhcpd') ? ['tftp'] : [])];
  const isMeant = (name: ServiceName) => !areRequired || named.includes(name);
  const isLeftOut = (name: ServiceName) => except.includes(name) || except.includes(catalogue[name].family);
  return { names: serviceNames.filter((name) => isMeant(name) && !isLeftOut(name)), areRequired };
}

/**
 * Returns the services requested for an action. If either parameter is invalid, the `last` valid selection applies: with the defaults, the
 * resource would start and stop services that the site has excluded or that belong to the other resource.
 */
export function servicesForAction(
  values: SelectionParameters,
  { instance, ignoredParameters }: Pick<ActionContext, 'instance' | 'ignoredParameters'>,
  last: RequestedServices | undefined,
): RequestedServices {
  const isExceptIgnored = ignoredParameters.includes('except');
  if (last && (isExceptIgnored || ignoredParameters.includes('services'))) return last;
  // It starts before the database, so it must not run xcatd.
  if (isExceptIgnored && instance === 'xcat-network')
    return requestedServices({ ...values, except: ['xcatd', 'consoles'] });
  return requestedServices(values);
}

export function isNetworkService({ name }: { readonly name: ServiceName }): boolean {
  return catalogue[name].family === 'network';
}

export function servicesProblem(text: string): string | undefined {
  const words = wordsOf(text);
  const hasBoth = words.includes('conserver') && words.includes('goconserver');
  return serviceListProblem(text) ?? (hasBoth ? 'names both console servers; xCAT runs one' : undefined);
}

export function exceptParameterProblem(text: string): string | undefined {
  const families = serviceNames.map((name) => catalogue[name].family);
  return serviceListProblem(text, [...new Set([...serviceNames, ...families])]);
}

/** Validates a list of words against `known`, by default the service names. Returns the problem, if any. */
export function serviceListProblem(text: string, known: readonly string[] = serviceNames): string | undefined {
  const unknown = wordsOf(text).find((word) => !known.includes(word));
  return unknown === undefined ? undefined : `unknown service "${unknown}"; there are ${known.join(', ')}`;
}

/** A service that the management node has been running, and the unit that ran it. */
export interface RequiredService {
  readonly name: ServiceName;
  readonly unit: string;
}

/** A service that this node runs, with its units: the main unit first, then any companions. */
export interface ServiceInstance {
  readonly name: ServiceName;
  readonly units: readonly string[];
  /** Why the start could not regenerate the configuration. The service runs on the old one. */
  readonly outdated?: string;
}

export function toServiceNames(services: readonly ServiceInstance[]): ServiceName[] {
  return services.map(({ name }) => name);
}

/**
 * Returns the services to run, in start order: the requested ones, limited to those installed unless they are required, and only one of the
 * two console servers.
 * @throws Failure `service-absent` (5) if xcatd or a required service is not installed; `storage-*`.
 */
export async function chooseServices(
  { names, areRequired }: RequestedServices,
  savedState: SavedState | undefined,
  deadline: Deadline,
): Promise<ServiceInstance[]> {
  const isToChoose = !areRequired && names.some(isConsoleServer);
  const consoleServer = isToChoose ? await consoleServerInUse(savedState, deadline) : undefined;
  const isHere = (name: ServiceName) =>
    name === 'xcatd' || (isPresent(name) && (!isConsoleServer(name) || name === consoleServer));
  const isWanted = (name: ServiceName) => (areRequired && needsOwnPackage(name)) || isHere(name);
  return names.filter(isWanted).map((name) => {
    const units = unitsOf(name);
    if (units.length > 0) return { name, units };
    const candidates = catalogue[name].candidates();
    const advice = `install the package ${unitPackage(candidates[0] ?? name)}`;
    const text = `service ${name} is not installed on this node (no unit ${candidates.join(' or ')}): ${advice}`;
    throw new Failure('service-absent', text);
  });
}

/** NFS counts as present only if it exports the management node's data. */
function isPresent(name: ServiceName): boolean {
  return unitsOf(name).length > 0 && (name !== 'nfs' || exportsSharedPaths());
}

/** The same services, each with the server that xCAT's site table selects for it. */
export function withChosenUnits(services: readonly ServiceInstance[], site: SiteTable, log: Log): ServiceInstance[] {
  return services.map((service) => {
    const chosen = catalogue[service.name].chosenUnits?.(site);
    if (chosen?.note) log.warning(chosen.note);
    return chosen ? { name: service.name, units: chosen.units } : service;
  });
}

/**
 * Returns the services to stop: both DHCP servers and both console servers, whichever was started, but none that another resource now runs.
 */
export function servicesToStop(
  asked: RequestedServices,
  started: readonly ServiceInstance[],
  others: readonly ServiceInstance[],
): ServiceInstance[] {
  // Exports that cannot be read must not fail a stop.
  const meant = asked.areRequired ? asked.names : asked.names.filter((name) => tryCall(() => isPresent(name)));
  const names = new Set([...started.map(({ name }) => name), ...meant]);
  return [...names].flatMap((name) => {
    if (others.some((other) => other.name === name)) return [];
    const known = started.find((service) => service.name === name)?.units ?? [];
    const units = [...new Set([...known, ...unitsOf(name)])];
    return units.length > 0 && catalogue[name].supervisor !== 'node' ? [{ name, units }] : [];
  });
}

/** The units that the cluster controls for these services, including units that must not run beside them. */
export function controlledUnits(services: readonly ServiceInstance[]): string[] {
  // An NFS server that also has exports of this host still starts at boot, but needs the settings.
  const own = services.filter(({ name }) => isClusterManaged(name) || (name === 'nfs' && xcatUsesNfs()));
  return [...new Set(own.flatMap((service) => [...service.units, ...conflictingUnits(service)]))];
}

/** Returns the names of the units that must be disabled at boot. */
export function unitsToDisable(services: readonly ServiceInstance[]): string[] {
  return controlledUnits(services.filter(({ name }) => isClusterManaged(name)));
}
