import type { OwnedUnit } from '../host/programs/owned-units';
import type { ActionContext } from '../ocf/agent';
import type { Deadline } from '../ocf/deadline';
import { attempt, Failure } from '../ocf/failure';
import type { Log } from '../ocf/log';
import { wordsOf } from '../ocf/parameters';
import { ReturnCode } from '../ocf/return-codes';
import type { RoleState } from '../role-state/role-state';
import type { SiteTable } from '../xcat/client';
import {
  belongsToRole,
  catalogue,
  conflictingUnits,
  isIndependent,
  type ServiceName,
  serviceNames,
  unitsOf,
} from './catalogue';
import { consoleServerInUse, isConsoleServer } from './consoles';
import { chooseDhcp, dhcpUnits } from './dhcp/dhcpd';
import { roleIsExported, roleUsesNfs } from './nfs/service';
import { packageOf } from './packages';
import type { Service } from './service';

/** The services that a resource is to run. */
export interface RequestedServices {
  readonly names: readonly ServiceName[];
  /** Each of them has to be installed; else those that a node has are meant. */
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

/** Reads the parameters `services` and `except`. Where services are named xcatd is one of them all the same, and tftp goes with dhcpd. */
export function requestedServices({ services = [], except = [] }: SelectionParameters): RequestedServices {
  const areRequired = services.length > 0;
  const named = [...services, 'xcatd', ...(services.includes('dhcpd') ? ['tftp'] : [])];
  const isMeant = (name: ServiceName) => !areRequired || named.includes(name);
  const isLeftOut = (name: ServiceName) => except.includes(name) || except.includes(catalogue[name].family);
  return { names: serviceNames.filter((name) => isMeant(name) && !isLeftOut(name)), areRequired };
}

/**
 * The same for an action. Where one of the two parameters is invalid, the `last` valid ones hold: by the defaults a resource would start
 * and stop services that the site has left out, or that are the other resource's.
 */
export function requestedForAction(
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

export function needsNoXcatd({ name }: { readonly name: ServiceName }): boolean {
  return catalogue[name].family === 'network';
}

export function servicesProblem(text: string): string | undefined {
  const words = wordsOf(text);
  const hasBoth = words.includes('conserver') && words.includes('goconserver');
  return serviceListProblem(text) ?? (hasBoth ? 'names both console servers; xCAT runs one' : undefined);
}

export function exceptProblem(text: string): string | undefined {
  const families = serviceNames.map((name) => catalogue[name].family);
  return serviceListProblem(text, [...new Set([...serviceNames, ...families])]);
}

/** What is wrong with a text as a list of services, or of other words. */
export function serviceListProblem(text: string, known: readonly string[] = serviceNames): string | undefined {
  const unknown = wordsOf(text).find((word) => !known.includes(word));
  return unknown === undefined ? undefined : `unknown service "${unknown}"; there are ${known.join(', ')}`;
}

/** A service that the management node has been running, and the unit that ran it. */
export interface RequiredService {
  readonly name: ServiceName;
  readonly unit: string;
}

/** A service that this node runs, and its units: the one that does its work, then those beside it. */
export interface ServiceInstance {
  readonly name: ServiceName;
  readonly units: readonly string[];
  /** Why no new configuration could be made at the start: it runs on the old one. */
  readonly outdated?: string;
}

export function serviceNamesOf(services: readonly ServiceInstance[]): ServiceName[] {
  return services.map(({ name }) => name);
}

/**
 * The services to run, in starting order: those that were asked for, or that this node has of them; of the two console servers only one.
 * @throws Failure `service-absent` (5) for xcatd, or one that is required, where it is not installed; `storage-*`.
 */
export async function chooseServices(
  { names, areRequired }: RequestedServices,
  roleState: RoleState | undefined,
  deadline: Deadline,
): Promise<ServiceInstance[]> {
  const isToChoose = !areRequired && names.some(isConsoleServer);
  const consoleServer = isToChoose ? await consoleServerInUse(roleState, deadline) : undefined;
  const isHere = (name: ServiceName) =>
    name === 'xcatd' || (isPresent(name) && (!isConsoleServer(name) || name === consoleServer));
  const isWanted = (name: ServiceName) => (areRequired && isIndependent(name)) || isHere(name);
  return names.filter(isWanted).map((name) => {
    const units = unitsOf(name);
    if (units.length > 0) return { name, units };
    const candidates = catalogue[name].candidates();
    const advice = `install the package ${packageOf(candidates[0] ?? name)}`;
    const text = `service ${name} is not installed on this node (no unit ${candidates.join(' or ')}): ${advice}`;
    throw new Failure('service-absent', text, ReturnCode.installed);
  });
}

/** NFS only where it serves the management node's data. */
function isPresent(name: ServiceName): boolean {
  return unitsOf(name).length > 0 && (name !== 'nfs' || roleIsExported());
}

/** The same services with the DHCP server that xCAT's site table names. */
export function withChosenDhcp(services: readonly ServiceInstance[], site: SiteTable, log: Log): ServiceInstance[] {
  return services.map((service) => {
    if (service.name !== 'dhcpd') return service;
    const { backend, note } = chooseDhcp(site.dhcpBackend);
    if (note) log.warning(note);
    return { name: service.name, units: dhcpUnits(backend) };
  });
}

/**
 * All services that a stop has to end: both kinds of DHCP and console servers, whichever was started; not those that another
 * resource runs by now.
 */
export function servicesToStop(
  asked: RequestedServices,
  started: readonly ServiceInstance[],
  others: readonly ServiceInstance[],
): ServiceInstance[] {
  // Exports that cannot be read must not fail a stop.
  const meant = asked.areRequired ? asked.names : asked.names.filter((name) => attempt(() => isPresent(name)));
  const names = new Set([...started.map(({ name }) => name), ...meant]);
  return [...names].flatMap((name) => {
    if (others.some((other) => other.name === name)) return [];
    const known = started.find((service) => service.name === name)?.units ?? [];
    const units = [...new Set([...known, ...unitsOf(name)])];
    return units.length > 0 && catalogue[name].supervisor !== 'node' ? [{ name, units }] : [];
  });
}

/** All units of the management node on this node, for the cluster to control. */
export function roleOwnedUnits(): OwnedUnit[] {
  return ownedUnits(serviceNames.map((name) => ({ name, units: unitsOf(name) })));
}

/** The units that the cluster controls for these services, including units that must not run beside them. */
export function ownedUnits(services: readonly ServiceInstance[]): OwnedUnit[] {
  // An NFS server that also has exports of this host still starts at boot, but needs the settings.
  const own = services.filter(({ name }) => belongsToRole(name) || (name === 'nfs' && roleUsesNfs()));
  const units = new Set(own.flatMap((service) => [...service.units, ...conflictingUnits(service)]));
  return [...units].map((unit) => ({ unit, settings: settingsFor(unit) }));
}

/** Those of them that must not start at boot. */
export function ownedUnitNames(services: readonly ServiceInstance[]): string[] {
  return ownedUnits(services.filter(({ name }) => belongsToRole(name))).map(({ unit }) => unit);
}

/**
 * Settings for a unit, always the same: a change would need a reload of systemd during a takeover. Services with data on the shared
 * directory are stopped by a signal alone: a stop command would read their configuration there, where the storage may be dead.
 */
function settingsFor(unit: string): string[] {
  const name = serviceNames.find((each) => unitsOf(each).includes(unit));
  const { supervisor, settings, hooks, data, stopsAtOnce }: Partial<Service> = name ? catalogue[name] : {};
  return [
    // Also after SIGTERM, which is no failure to systemd.
    ...(supervisor === 'systemd' ? ['Restart=always', 'RestartSec=1s'] : []),
    ...(data && data.directories.length > 0 ? ['ExecStop='] : []),
    ...(stopsAtOnce ? ['ExecStop=', 'KillSignal=SIGTERM'] : []),
    ...(settings?.[unit] ?? []),
    ...(hooks?.(unit) ?? []),
  ];
}
