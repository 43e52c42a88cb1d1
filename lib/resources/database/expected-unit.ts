import { existsSync } from 'node:fs';
import { listDir } from '../../host/files/local-file';
import type { OwnedUnit } from '../../host/programs/owned-units';
import { unitNameProblem } from '../../host/programs/unit-files';
import type { DatabaseEngine } from '../../xcat/layout';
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

/** The default cluster of each installed version. None if the site has created others here, since any of them may be xCAT's. */
function debianClusterUnits(): string[] {
  const versions = listDir('/usr/lib/postgresql').filter((version) =>
    existsSync(`/usr/lib/postgresql/${version}/bin/postgres`),
  );
  const localNames = versions.flatMap((version) => listDir(`/etc/postgresql/${version}`));
  if (localNames.some((name) => name !== 'main')) return [];
  return versions.map((version) => `postgresql@${version}-main`);
}
