import { readLocalFile } from '../../host/files/local-file';
import { findActivators, readLocalUnitGraph, type UnitActivators } from '../../host/programs/unit-activators';
import { unitProcesses } from '../../host/programs/unit-processes';
import { isEnabledAtBoot } from '../../host/programs/units';
import { bootUnits } from '../../local-services';
import type { Deadline } from '../../ocf/deadline';
import { corosyncConf, hasQuorumDevice } from '../../pacemaker/corosync';
import { databaseFor } from '../../resources/database/engines';
import { unitsOf } from '../../resources/services/catalogue';
import { unitsToDisable } from '../../resources/services/selection';
import { startedState } from '../../resources/services/started-services';
import type { DatabaseEngine } from '../../xcat/layout';

/** The state of all units of the management node, including the database's. @throws Failure as run. */
export async function unitFacts(database: DatabaseEngine, deadline: Deadline) {
  const atBoot = bootUnits(database);
  // On Debian an umbrella unit starts the database servers. Only that unit is enabled by hand; a generator enables the others.
  const names = [...new Set([...atBoot, ...databaseFor(database).runningUnits()])];
  const maintained = unitsToDisable(startedState.all().flatMap(({ services }) => services));
  return Promise.all(
    names.map(async (unit) => ({
      unit,
      enabled: atBoot.includes(unit) && (await isEnabledAtBoot(unit, deadline)),
      /** A resource that runs here disables it again. */
      ...(maintained.includes(unit) && { isMaintained: true }),
      running: unitProcesses(unit).length > 0,
    })),
  );
}

/** Whether Pacemaker and the quorum device daemon are enabled and running. Corosync is left out, because Pacemaker starts it. */
export async function clusterUnitStates(deadline: Deadline) {
  const units = ['pacemaker', ...(hasQuorumDevice(readLocalFile(corosyncConf) ?? '') ? ['corosync-qdevice'] : [])];
  return Promise.all(
    units.map(async (unit) => ({
      unit,
      enabled: await isEnabledAtBoot(unit, deadline),
      running: unitProcesses(unit).length > 0,
    })),
  );
}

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
