import { findActivators, readLocalUnitGraph, type UnitActivators } from '../../host/programs/unit-activators';
import { bootUnits } from '../../local-services';
import type { Deadline } from '../../ocf/deadline';
import { databaseFor } from '../../resources/database/engines';
import { unitsOf } from '../../resources/services/catalogue';
import type { DatabaseEngine } from '../../xcat/layout';

/** What can start the units that the cluster controls on this node. */
export interface ActivatorFacts {
  /** Of the units of xcat-services and xcat-db. */
  readonly managed: readonly UnitActivators[];
  /** Of the site's own units. */
  readonly site: readonly UnitActivators[];
}

/** @throws Failure as runOk; system errors. */
export async function activatorFacts(
  database: DatabaseEngine,
  siteUnits: readonly { readonly name: string }[],
  deadline: Deadline,
): Promise<ActivatorFacts> {
  const site = siteUnits.map(({ name }) => name);
  const all = new Set([...bootUnits(database), ...databaseFor(database).runningUnits()]);
  // An NFS server may run on a passive node: the shared data is not exported there.
  const managed = [...all].filter((unit) => !unitsOf('nfs').includes(unit));
  const local = await readLocalUnitGraph([...managed, ...site], deadline);
  return { managed: findActivators(local, managed, site), site: findActivators(local, site) };
}
