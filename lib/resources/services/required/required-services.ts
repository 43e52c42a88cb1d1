import { anyList, ifValid } from '../../../host/files/json';
import type { SiteTable } from '../../../xcat/client';
import type { SavedState } from '../../saved-state/saved-state';
import { catalogue, needsOwnPackage, type ServiceName, serviceNames, unitsOf } from '../catalogue';
import { isConsoleServer, savedConsoleServer } from '../consoles';
import { configuredUnit } from '../data/record';
import { dhcpUnits, preferredDhcp } from '../dhcp/dhcpd';
import { unitPackage, unitProgram } from '../packages';
import type { RequestedServices, RequiredService } from '../selection';

// A resource runs the services that its node has installed. So that none is dropped unnoticed on a node that lacks a package, the role
// state records which ones it has been running. A site drops a service with the parameter `except` or `services`.

/** What is saved in the saved state for each resource. */
export interface ServiceRecord {
  /** The services that its last valid parameters requested. Undefined if an earlier release ran it. */
  readonly asked?: RequestedServices | undefined;
  readonly expected: readonly RequiredService[];
}

function recordName(resource: string): string {
  return `resource-${encodeURIComponent(resource)}`;
}

/**
 * Reads the record of a resource. Earlier releases kept none, so DNS, DHCP and consoles are inferred from what they saved. @throws Failure
 * `storage-*`.
 */
export async function readServiceRecord(resource: string, savedState: SavedState): Promise<ServiceRecord> {
  const record = ifValid<ServiceRecord>(await savedState.read(recordName(resource)), { expected: anyList });
  if (record) return record;
  const consoles = await savedConsoleServer(savedState);
  const units = {
    named: await configuredUnit('named', savedState),
    dhcpd: await configuredUnit('dhcpd', savedState),
    ...(consoles && { [consoles]: catalogue[consoles].candidates()[0] }),
  } as Partial<Record<ServiceName, string>>;
  return { expected: serviceNames.flatMap((name) => (units[name] ? [{ name, unit: units[name] }] : [])) };
}

/** @throws Failure `storage-*`. */
export function writeServiceRecord(resource: string, record: ServiceRecord, savedState: SavedState): Promise<void> {
  return savedState.write(recordName(resource), record);
}

/** The services that this node has the software for, once for each unit. */
export function installedServices(): RequiredService[] {
  return serviceNames.filter(needsOwnPackage).flatMap((name) => unitsOf(name).map((unit) => ({ name, unit })));
}

/** The expected services that are still asked for and are not installed. */
export function missingServices(
  expected: readonly RequiredService[],
  asked: readonly ServiceName[],
  installed: readonly RequiredService[],
): RequiredService[] {
  const isAsked = ({ name }: RequiredService) => asked.includes(name);
  return expected.filter(isAsked).filter((one) => !installed.some((other) => isAsked(other) && canRun(other, one)));
}

/** One console server can replace the other. The DHCP servers cannot, because xCAT configures only the one that the site table selects. */
function canRun(installed: RequiredService, { name, unit }: RequiredService): boolean {
  if (isConsoleServer(name)) return isConsoleServer(installed.name);
  return installed.name === name && (name !== 'dhcpd' || unitProgram(installed.unit) === unitProgram(unit));
}

/**
 * Returns the missing services that a start continues without. Excludes xcatd, and any that the site table has since replaced or delegated
 * to other hosts.
 */
export function missingAtStart(
  { expected }: ServiceRecord,
  asked: RequestedServices,
  site: SiteTable,
): RequiredService[] {
  const hasWantedDhcp = dhcpUnits(preferredDhcp(site.dhcpBackend)).length > 0;
  const isReplaced = (name: ServiceName) =>
    (name === 'dhcpd' && hasWantedDhcp) || catalogue[name].externalReason?.(site) !== undefined;
  const missing = missingServices(expected, asked.names, installedServices());
  return missing.filter(({ name }) => name !== 'xcatd' && !isReplaced(name));
}

/** Such as `package bind9 (service named)`. */
export function packagesText(missing: readonly RequiredService[]): string {
  const list = (noun: string, words: readonly string[]) => {
    const distinct = [...new Set(words)];
    return `${noun}${distinct.length > 1 ? 's' : ''} ${distinct.join(', ')}`;
  };
  const packages = missing.map(({ unit }) => unitPackage(unit));
  const services = missing.map(({ name }) => name);
  return `${list('package', packages)} (${list('service', services)})`;
}

/** Why services that were missing at the start of `resource` do not run, and what to do. */
export function missingServicesText(missing: readonly RequiredService[], resource: string): string {
  const restart = `restart ${resource}`;
  if (missingServices(missing, serviceNames, installedServices()).length === 0) {
    return `${packagesText(missing)}: installed after the start; ${restart}`;
  }
  return `not installed on this node: ${packagesText(missing)}; install and ${restart}, or add to its parameter except`;
}
