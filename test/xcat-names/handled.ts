import { namesOfUnit as mariadbUnit } from '../../lib/resources/database/mariadb/server';
import { distributionUnit as postgresqlUnit } from '../../lib/resources/database/postgresql/installed-servers';
import { catalogue, serviceNames } from '../../lib/resources/services/catalogue';
import { kea } from '../../lib/resources/services/dhcp/kea';
import { commandsConfiguring } from '../../lib/resources/services/xcatd/command-guard';
import { xcatCommands } from '../../lib/xcat/commands';
import { isPathSetting } from '../../lib/xcat/data-paths';
import { type Distribution, unitNames } from '../../lib/xcat/distribution';
import { namesFiles } from '../../lib/xcat/files/table-files';
import { bootMethods } from '../../lib/xcat/loaders';
import type { TableRows } from '../../lib/xcat/references/rows';
import { type ServerColumns, serverColumns, siteColumns } from '../../lib/xcat/references/schema';
import { oneHostWarnings } from '../../lib/xcat/references/single-host-settings';
import { siteKeys } from '../../lib/xcat/working-site';
import type { Kind } from './read';

// Whether the product's own tables have a name. This file lists none.

/** On a release that xcatha does not know, it tries every name of a unit. */
const anyDistribution: Distribution = { id: '', name: '', family: 'unknown', assumed: true, dhcp: 'isc' };

function isManagedUnit(name: string): boolean {
  const ofServices = serviceNames.flatMap((service) => catalogue[service].candidates(anyDistribution));
  const others = [...kea.units, mariadbUnit].flatMap((names) => unitNames(names, anyDistribution));
  return [...ofServices, ...others, postgresqlUnit].includes(name);
}

function namesServer(column: string, { lists = [], texts = [] }: Partial<ServerColumns> = {}): boolean {
  return [...lists, ...texts].includes(column);
}

function namesPath(table: string, column: string): boolean {
  return namesFiles(table, column) || isPathSetting(table, column);
}

/** Whether `check` reports these rows, which name only mn1. */
function isReportedForOneHost(tables: TableRows): boolean {
  const pair = {
    hosts: [
      { node: 'mn1', addresses: [] },
      { node: 'mn2', addresses: [] },
    ],
    virtual: [{ nic: 'eth0', ip: '192.0.2.100', prefix: 24 }],
    hostname: undefined,
  } as const;
  return oneHostWarnings(tables, pair, new Map()).length > 0;
}

function isHandledColumn(name: string): boolean {
  const [table, column] = name.split('.');
  // A column of servicenode switches a service on.
  const row = table === 'servicenode' ? { node: 'mn1', [column]: '1' } : { [column]: 'mn1' };
  return (
    namesServer(column, serverColumns[table]) || namesPath(table, column) || isReportedForOneHost({ [table]: [row] })
  );
}

function isHandledSiteKey(key: string): boolean {
  if (siteKeys.includes(key) || namesServer(key, siteColumns) || namesPath('site', key)) return true;
  return isReportedForOneHost({ site: [{ key, value: 'mn1' }] });
}

export const isHandled: Readonly<Record<Kind, (name: string) => boolean>> = {
  plugins: (name) => bootMethods.includes(name),
  commands: (name) => xcatCommands.has(name) || serviceNames.flatMap(commandsConfiguring).includes(name),
  bootMethods: (name) => bootMethods.includes(name),
  columns: isHandledColumn,
  siteKeys: isHandledSiteKey,
  units: isManagedUnit,
  startedUnits: isManagedUnit,
};
