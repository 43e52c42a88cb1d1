import { withLockOrTimeout } from '../../host/lock';
import { messageOf } from '../../ocf/failure';
import type { Log } from '../../ocf/log';
import type { RoleState } from '../../role-state/role-state';
import type { SiteTable } from '../../xcat/client';
import { catalogue, type ServiceName } from '../catalogue';
import { backUpConfiguration } from '../data/directories';
import { recordGenerated } from '../data/record';
import { restoreServiceData } from '../data/restore';
import { recordStarted, running, updateState } from '../running';
import { type ServiceInstance, withChosenDhcp } from '../selection';
import { generateAndStart, isNonXcatd, type NonXcatdService, startService } from './start-service';
import type { ServiceContext } from './with-retries';

/**
 * Has xCAT generate the pending configurations of all resources on this node. They run one at a time, because in parallel they block each
 * other in xcatd (docs/xcat.md, section 5). Returns each service with its error, if any.
 */
export function generateConfigurations(
  site: SiteTable,
  roleState: RoleState | undefined,
  context: ServiceContext,
): Promise<ReadonlyMap<ServiceName, string | undefined>> {
  return withLockOrTimeout('/run/xcatha-making.lock', context.deadline, async () => {
    const problems = new Map<ServiceName, string | undefined>();
    for (const resource of running.resources()) {
      for (const service of servicesPendingConfig(resource)) {
        problems.set(service.name, undefined);
        try {
          // Where the site table names another DHCP server than expected, its directories are attached now.
          if (roleState) await restoreServiceData(resource, [service], roleState, context.log);
          const outdated = roleState && (await backUp(resource, service, roleState, context.log));
          const made = await (outdated
            ? startOnOldConfig(service, site, outdated, context)
            : generateAndStart(service, site, context));
          // A configuration that leaves the service idle also counts as generated, so the next start does not ask xCAT again.
          const isMade = made ? made.outdated === undefined : catalogue[service.name].idleReason?.() !== undefined;
          if (isMade && roleState) await recordGenerated(made ?? service, roleState);
          recordStarted(resource, service.name, made);
        } catch (error) {
          problems.set(service.name, messageOf(error));
        }
      }
    }
    return problems;
  });
}

/** Keeps a copy of the configuration that xCAT is about to replace. Returns why that has failed, if so. */
async function backUp(
  resource: string,
  service: NonXcatdService,
  roleState: RoleState,
  log: Log,
): Promise<string | undefined> {
  const { knowledge = [], backedUp = [] } = running.recall(resource) ?? {};
  try {
    const copy = backedUp.includes(service.name) ? undefined : await backUpConfiguration(service, knowledge, roleState);
    if (copy !== undefined)
      log.warning(`xCAT regenerates the configuration of ${service.name}; the former one is kept in ${copy}`);
    return undefined;
  } catch (error) {
    return `it was not regenerated, because it could not be backed up: ${messageOf(error)}`;
  }
}

async function startOnOldConfig(
  service: NonXcatdService,
  site: SiteTable,
  outdated: string,
  context: ServiceContext,
): Promise<ServiceInstance | undefined> {
  const started = await startService(service, site, 'asItIs', context);
  return started && { ...started, outdated };
}

/** Switches to the DHCP server that the site table selects, if the saved settings named the other, and schedules its configuration. */
export function correctDhcp(site: SiteTable, log: Log): void {
  for (const resource of running.resources()) {
    updateState(resource, ({ services, unmade = [] }) => {
      const chosen = withChosenDhcp(services, site, log);
      const isOther = chosen.some(({ units }, index) => units[0] !== services[index]?.units[0]);
      return isOther ? { services: chosen, unmade: [...new Set<ServiceName>([...unmade, 'dhcpd'])] } : {};
    });
  }
}

/** Returns the services of a resource whose configuration xCAT has yet to generate. */
export function servicesPendingConfig(resource: string): NonXcatdService[] {
  const { services = [], unmade = [] } = running.recall(resource) ?? {};
  return services.filter(isNonXcatd).filter(({ name }) => unmade.includes(name));
}
