import { loadState, runRecords, storeState } from '../../host/run-state';
import type { Log } from '../../ocf/log';
import { databaseServers, dbServerPaths, serverEngines } from '../../xcat/database-servers';
import { thisDistribution } from '../../xcat/distribution';
import { catalogue, type ServiceName, serviceNames, unitsOf } from './catalogue';

/** Describes what is assumed about an unknown distribution, for an administrator to check; undefined for a known one. */
export function assumedPlatformText(): string | undefined {
  const { name, assumed } = thisDistribution();
  if (!assumed) return undefined;
  const isMissing = (service: ServiceName) => unitsOf(service).length === 0;
  const installed = serviceNames.filter((service) => !isMissing(service));
  const assumptions = installed.map((service) => `${service} is unit ${unitsOf(service).join(' + ')}`);
  const missing = serviceNames.filter(isMissing);
  const looked = missing.map((service) => `${service} (no ${catalogue[service].candidates().join(', ')})`);
  const databases = serverEngines.map(
    (engine) => `${databaseServers[engine].title} would be in ${dbServerPaths(engine).shared.join(' and ')}`,
  );
  return [
    `distribution ${name} is unknown to xcatha, which assumes: ${assumptions.join(', ') || 'no service'}`,
    ...(looked.length > 0 ? [`not installed: ${looked.join(', ')}`] : []),
    databases.join(', '),
  ].join('; ');
}

/** Logs the assumptions about this node, once per boot. Throws system errors. */
export function logAssumedPlatform(log: Log): void {
  const { name, assumed } = thisDistribution();
  if (!assumed || loadState(runRecords.assumedDistribution) === name) return;
  log.warning(assumedPlatformText() ?? '');
  storeState(runRecords.assumedDistribution, name);
}
