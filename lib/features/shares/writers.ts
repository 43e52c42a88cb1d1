import { listWriters, type UnitsAndDatabase } from '../../changes/transfer/switch/writers';
import { db } from '../../cluster/configuration/resources';
import { loggerUnits } from '../../host/programs/loggers';
import type { Writer } from '../../host/programs/writers';
import { databaseFor } from '../../resources/database/engines';
import { catalogue, unitsOf } from '../../resources/services/catalogue';
import { startedState } from '../../resources/services/started-services';
import { xcatdProcesses } from '../../resources/services/xcatd/service';
import { xcatdUnit } from '../../xcat/layout';

// While the management node runs, a path is switched by stopping only what writes to it. The plan and the run both ask here, so that the
// plan accepts no writer that the run would leave running.

/** The resources to stop, so that their services no longer write to these paths. */
export function writingResources(paths: readonly string[], database: UnitsAndDatabase['database']): string[] {
  const resources = listWriters(paths).map(resourceFinder(database));
  return [...startedState.resources(), db.name].filter((resource) => resources.includes(resource));
}

/** The writers that would remain after the stop of those resources, the site's units and the system logger. */
export function unpausedWriters(paths: readonly string[], { units, database }: UnitsAndDatabase): Writer[] {
  const paused = [...units.map(({ name }) => name), ...loggerUnits];
  const resourceOf = resourceFinder(database);
  return listWriters(paths).filter((writer) => !paused.includes(writer.unit ?? '') && !resourceOf(writer));
}

/** Returns a function that names the resource whose stop ends a process. */
function resourceFinder(database: UnitsAndDatabase['database']): (writer: Writer) => string | undefined {
  const byUnit = new Map(
    databaseFor(database)
      .runningUnits()
      .map((unit): [string, string] => [unit, db.name]),
  );
  for (const resource of startedState.resources()) {
    const { services = [], idle = [] } = startedState.recall(resource) ?? {};
    // xCAT may since have started a service that was idle.
    for (const { name, units } of [...services, ...idle.map((name) => ({ name, units: unitsOf(name) }))])
      if (catalogue[name].supervisor !== 'node') for (const unit of units) byUnit.set(unit, resource);
  }
  // restartxcatd starts xcatd outside its unit.
  const ofXcatd = xcatdProcesses();
  return ({ pid, unit = '' }) => byUnit.get(unit) ?? (ofXcatd.includes(pid) ? byUnit.get(xcatdUnit) : undefined);
}
