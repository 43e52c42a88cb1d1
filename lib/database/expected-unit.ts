import { existsSync } from 'node:fs';
import { listDir } from '../host/files/local-file';
import type { OwnedUnit } from '../host/programs/owned-units';
import { unitNameProblem } from '../host/programs/unit-files';
import type { DatabaseEngine } from '../xcat/layout';
import { serverKinds } from './engines';
import { usesDebianClusters } from './postgresql/server';

/**
 * Returns the unit that xcat-db will start on this passive node, so that its drop-in can be written before a takeover. `named` is the
 * resource's parameter `unit`. Among several servers only the shared data can decide, so then the list is empty and the start writes it.
 */
export function expectedDatabaseUnits(engine: DatabaseEngine, named?: string): OwnedUnit[] {
  if (engine === 'sqlite') return [];
  const { bootUnits, unitSettings: settings } = serverKinds[engine];
  if (named) return unitNameProblem(named) ? [] : [{ unit: named, settings }];
  const units = engine === 'postgresql' && usesDebianClusters() ? debianClusterUnits() : bootUnits();
  return units.length === 1 ? units.map((unit) => ({ unit, settings })) : [];
}

/** The clusters of each installed version. Where the set-up has moved them to the shared directory, the package's default is assumed. */
function debianClusterUnits(): string[] {
  const versions = listDir('/usr/lib/postgresql').filter((version) =>
    existsSync(`/usr/lib/postgresql/${version}/bin/postgres`),
  );
  const local = versions.flatMap((version) =>
    listDir(`/etc/postgresql/${version}`).map((name) => `${version}-${name}`),
  );
  const clusters = local.length > 0 ? local : versions.map((version) => `${version}-main`);
  return clusters.map((cluster) => `postgresql@${cluster}`);
}
