import { cpuAndIo, topLevelPids } from '../../host/programs/processes';
import { unitProcesses } from '../../host/programs/unit-processes';
import type { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import type { SiteTable } from '../../xcat/client';
import { conserver, goconserver } from './consoles';
import { dhcpd } from './dhcp/dhcpd';
import { named } from './dns/named';
import { http } from './http';
import { exportsOnlyShared, nfs } from './nfs/service';
import { ntp } from './ntp/service';
import { tftp } from './tftp';
import { xcatd } from './xcatd/service';

/** All services by name. Parameters and help texts are derived from this list. */
export const catalogue = { xcatd, named, dhcpd, conserver, goconserver, http, nfs, ntp, tftp } as const;

export type ServiceName = keyof typeof catalogue;

export const serviceNames = Object.keys(catalogue) as readonly ServiceName[];

/** Whether a service needs software of its own on a node: xcatd cannot provide it. */
export function needsOwnPackage(name: ServiceName): boolean {
  return !catalogue[name].replacesXcatdBuiltin;
}

export function unitsOf(name: ServiceName): string[] {
  return catalogue[name].units();
}

/**
 * Sends the service's own request, if it has one and the address of the management node is known. Returns the problem, if any. Without
 * `limitMs` it waits for as long as the service makes progress, and silence at the deadline is only `service-waits`.
 */
export async function sendHealthRequest(
  name: ServiceName,
  site: SiteTable,
  deadline: Deadline,
  limitMs?: number,
): Promise<Failure | undefined> {
  const { ask, hungReason = 'service-hung' } = catalogue[name];
  if (site.master === '' || !ask) return undefined;
  if (limitMs !== undefined) return ask(site, deadline.within(limitMs));
  const { awaitAnswer, busyProcessDetector } = await import('../../xcat/await-answer.js');
  const isWorking = busyProcessDetector(cpuAndIo);
  const sample = () => {
    const pids = unitsOf(name).flatMap(unitProcesses);
    // Only a new main process is a restart: the web server replaces its children all the time.
    return { progress: topLevelPids(pids).join(), isWorking: isWorking(pids) };
  };
  const daemon = { name, sample, reasons: { waits: 'service-waits', hung: hungReason } } as const;
  return awaitAnswer(daemon, (later) => ask(site, later), deadline).catch((error: unknown) =>
    error instanceof Failure ? error : Promise.reject(error),
  );
}

/** Whether a service belongs to the management node, so that only the cluster starts it and it is disabled at boot. */
export function isClusterManaged(name: ServiceName): boolean {
  return name === 'nfs' ? exportsOnlyShared() : catalogue[name].supervisor !== 'node';
}

/** Returns the installed units that belong to the management node, in start order. */
export function groupUnits(): string[] {
  return serviceNames.filter(isClusterManaged).flatMap(unitsOf);
}

/** Returns the local files that xCAT's commands write for its services, and their .xcatbak backups. */
export function generatedFiles({ bindConfig }: Pick<SiteTable, 'bindConfig'> = {}): string[] {
  const usual = Object.values(catalogue).flatMap(({ generator, data }) => [
    ...(generator?.writes ?? []),
    ...(data?.files ?? []),
  ]);
  const written = [...new Set([...usual, ...(bindConfig === undefined ? [] : [bindConfig])])];
  return [...written.flatMap((path) => [path, `${path}.xcatbak`]), '/etc/hosts.xcatbak'];
}

/** The units that must not run while a service does. */
export function conflictingUnits(service: { readonly name: ServiceName; readonly units: readonly string[] }): string[] {
  return catalogue[service.name].rivals?.().filter((unit) => !service.units.includes(unit)) ?? [];
}
