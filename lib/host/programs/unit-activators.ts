import { basename } from 'node:path';
import type { Deadline } from '../../ocf/deadline';
import { unitName } from './unit-files';
import { bootTarget, type GraphUnit, loadUnitGraph, templateName, type UnitGraph, wantsOrRequires } from './unit-graph';
import { type UnitLink, unitLinks } from './unit-links';

// Finds what can start a service outside the cluster's control, at boot or on demand.

/** All that can start one service. */
export interface UnitActivators {
  /** The service, without its suffix. */
  readonly name: string;
  /** Which of the service and its `sockets` are enabled at boot. */
  readonly enabled: readonly string[];
  /** The links that enable them, aliases included. */
  readonly links: readonly Pick<UnitLink, 'path' | 'target'>[];
  /** The service is a System V script that starts at boot. */
  readonly isEnabledScript: boolean;
  /** The sockets that activate it, and that can listen while it is stopped. */
  readonly sockets: readonly string[];
  /** The socket, timer and path units that activate it and are active now, whether they stop with it or not. */
  readonly activeTriggers: readonly string[];
  /** Descriptions of what could still start it after it is disabled and its `sockets` are tied to it. */
  readonly others: readonly string[];
}

/** The units of this node. */
export interface LocalUnitGraph extends UnitGraph {
  readonly links: readonly UnitLink[];
}

/** Loads the unit graph, including these services, and the unit links. @throws Failure as runOk; system errors. */
export async function readLocalUnitGraph(services: readonly string[], deadline: Deadline): Promise<LocalUnitGraph> {
  return { ...(await loadUnitGraph(services.map(unitName), deadline)), links: await unitLinks(deadline) };
}

/** The starters of those `services` that are installed. They, and the `controlled` services, are left to the cluster. */
export function findActivators(
  local: LocalUnitGraph,
  services: readonly string[],
  controlled: readonly string[] = [],
): UnitActivators[] {
  const members = [...services, ...controlled].flatMap((name) => local.units.get(unitName(name)) ?? []);
  return services.flatMap((name) => {
    const service = local.units.get(unitName(name));
    return service?.isLoaded ? [startersOfService(name, local, service, members)] : [];
  });
}

function startersOfService(
  name: string,
  local: LocalUnitGraph,
  service: GraphUnit,
  members: readonly GraphUnit[],
): UnitActivators {
  const independent = independentUnits(local, service, members);
  const activates = ({ triggers, accepts }: GraphUnit) => triggers.includes(service.id) && !accepts;
  const sockets = [...independent.keys()].filter((unit) => unit.id.endsWith('.socket') && activates(unit));
  const own = [service, ...sockets];
  const links = own.flatMap((unit) => linksTo(unit, local).filter(({ isConfigured }) => isConfigured));
  const isEnabledScript = service.isSysV && linksTo(service, local).some((link) => isRunlevelLink(link, service));

  const others = [...independent]
    .filter(([unit]) => !own.includes(unit))
    .flatMap(([unit, origin]) => {
      const through = origin === unit.id ? '' : ` (started by ${origin})`;
      return own.flatMap((target) => lastingDependency(unit, target, local) ?? []).map((text) => text + through);
    });
  const upholders = members.filter(({ upholds }) => upholds.includes(service.id)).map(({ id }) => id);
  return {
    name,
    enabled: own.filter((unit) => unit.isEnabled || (unit === service && isEnabledScript)).map(({ id }) => id),
    links: links.map(({ path, target }) => ({ path, target })),
    isEnabledScript,
    sockets: sockets.map(({ id }) => id),
    activeTriggers: [...new Set(local.units.values())]
      .filter((unit) => unit.isActive && activates(unit))
      .map(({ id }) => id),
    others: [...new Set([...others, ...upholders, ...busActivation(service, local)])],
  };
}

/**
 * Returns the units that can be active while the cluster keeps `service` stopped, each with the unit that ultimately starts it. These are
 * units started at boot or by D-Bus, and units that are active now or started by a member and do not stop with the service.
 */
function independentUnits(
  { units, busServices }: UnitGraph,
  service: GraphUnit,
  members: readonly GraphUnit[],
): Map<GraphUnit, string> {
  const named = (names: readonly string[]) => names.flatMap((name) => units.get(name) ?? []);
  const reach = (roots: readonly GraphUnit[], barred: readonly GraphUnit[]): Map<GraphUnit, string> => {
    const found = new Map(roots.filter((unit) => !barred.includes(unit)).map((unit) => [unit, unit.id]));
    // The iteration includes the entries that it adds.
    for (const [unit, origin] of found) {
      for (const next of named(unit.starts)) if (!found.has(next) && !barred.includes(next)) found.set(next, origin);
    }
    return found;
  };
  const running = [...[...units.values()].filter(({ isActive }) => isActive), ...reach(members, []).keys()];
  const outlasting = running.filter(({ stopsWith }) => !stopsWith.includes(service.id));
  const activated = named([bootTarget, ...busServices.flatMap(({ unit }) => unit ?? [])]);
  return reach([...activated, ...outlasting], members);
}

/** How `unit` starts `target`, in words; undefined if it does not, or no longer once `target` is disabled. */
function lastingDependency(unit: GraphUnit, target: GraphUnit, local: LocalUnitGraph): string | undefined {
  if (!unit.isLoaded) return undefined;
  const links = linksTo(target, local).filter(({ wantedBy = '' }) => unit.names.includes(wantedBy));
  const packaged = links.find((link) => !link.isConfigured && !isRunlevelLink(link, target));
  if (packaged) return `the link ${packaged.path}`;
  const runsInstances = unit.accepts && templateName(unit.id) === templateName(target.id);
  const isLasting = links.length === 0 || unit.triggers.includes(target.id) || wantsOrRequires(unit, target);
  return runsInstances || (unit.starts.includes(target.id) && isLasting) ? unit.id : undefined;
}

/** Activation through an alias ends when the service is disabled. */
function busActivation(service: GraphUnit, local: LocalUnitGraph): string[] {
  const aliases = linksTo(service, local).filter(({ wantedBy, isConfigured }) => isConfigured && !wantedBy);
  const lasting = service.names.filter((name) => !aliases.some((alias) => alias.name === name));
  return local.busServices
    .filter(({ name, unit }) => (unit ? lasting.includes(unit) : name !== '' && name === service.busName))
    .map(({ file }) => `D-Bus, through ${file}`);
}

/**
 * Returns the links that enable or alias a unit. For a unit file outside systemd's directories, the link that makes it known to systemd is
 * omitted, and its aliases are found by their target, because systemd does not list them among its names.
 */
function linksTo({ id, names }: GraphUnit, { links }: LocalUnitGraph): UnitLink[] {
  return links.filter(({ name, target, wantedBy }) =>
    name === id ? wantedBy !== undefined : names.includes(name) || basename(target) === id,
  );
}

/** systemd generates these from the runlevel links of a System V script. */
function isRunlevelLink({ path, wantedBy }: UnitLink, { isSysV }: GraphUnit): boolean {
  return isSysV && wantedBy !== undefined && path.startsWith('/run/systemd/generator.late/');
}
