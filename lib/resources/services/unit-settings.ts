import { isBelow } from '../../host/files/paths';
import type { OwnedUnit } from '../../host/programs/owned-units';
import { environmentPath, type UnitDefinition, unitDefinition } from '../../host/programs/unit-definition';
import { runFiles } from '../../host/run-state';
import { standardPaths } from '../../xcat/layout';
import { catalogue, serviceNames, unitsOf } from './catalogue';
import { initScriptSettings, wrapsInitScript } from './dhcp/dhcpd';
import { controlledUnits, type ServiceInstance } from './selection';
import { hookCommand, type Service } from './service';

// What the cluster adds to the units of the services. One name stands for different units on different distributions, so a setting that
// fits only one form of unit depends on the unit's definition.

/** All units of the management node on this node, for the cluster to control. Throws system errors. */
export function unitsToManage(): OwnedUnit[] {
  return ownedUnits(serviceNames.map((name) => ({ name, units: unitsOf(name) })));
}

/** The units that the cluster controls for these services, with their settings. Throws system errors. */
export function ownedUnits(services: readonly ServiceInstance[]): OwnedUnit[] {
  return controlledUnits(services).map((unit) => {
    const definition = unitDefinition(unit);
    // Up to 0.4.0 a removal made these permanent for Ubuntu's unit too, whose start would now wait for ever for the PID file.
    const unfit = !wrapsInitScript(definition) && { obsolete: initScriptSettings };
    return { unit, settings: settingsFor(definition), ...unfit };
  });
}

/**
 * Returns the drop-in settings for a unit. They depend only on this node, because a change would need a systemd reload during a takeover.
 * Services with data on the shared directory are stopped by signal only: a stop command would read their configuration from storage that
 * may be dead.
 */
function settingsFor(definition: UnitDefinition): string[] {
  const unit = definition.name;
  const name = serviceNames.find((each) => unitsOf(each).includes(unit));
  const { supervisor, settings, hooks, data, generator }: Partial<Service> = name ? catalogue[name] : {};
  const lines = [
    // `always` also covers SIGTERM, which systemd does not count as a failure. The retries would use up the start limit, which
    // also refuses an administrator's start, so the monitor ends a crash loop instead. [Service] takes only this older name of the limit.
    ...(supervisor === 'systemd' ? ['Restart=always', 'RestartSec=1s', 'StartLimitInterval=0'] : []),
    ...(data && data.directories.length > 0 ? ['ExecStop='] : []),
    ...environmentSettings(definition, data?.directories ?? []),
    ...(settings?.(definition) ?? []),
    ...(hooks?.(definition) ?? []),
    ...(generator ? [`ExecStartPost=-${hookCommand('unit-started', unit)}`] : []),
  ];
  // systemd refuses to load a oneshot unit that is to be restarted.
  return definition.type === 'oneshot' ? lines.filter((line) => !line.startsWith('Restart')) : lines;
}

/**
 * systemd itself reads a unit's environment files, before each of its commands, and would hang with the storage. xcatd has one in /etc/xcat
 * from xCAT 2.20. A process of the unit therefore copies them at each start (unit-environment.ts).
 */
function environmentSettings({ name, replaceableEnvironmentFiles }: UnitDefinition, own: readonly string[]): string[] {
  const shared = [...standardPaths('sqlite'), ...own];
  if (!replaceableEnvironmentFiles.some((entry) => isBelow(environmentPath(entry, name), shared))) return [];
  return [
    'EnvironmentFile=',
    `EnvironmentFile=-${runFiles.unitEnvironment(name)}`,
    `ExecCondition=${hookCommand('unit-environment', name)}`,
  ];
}
