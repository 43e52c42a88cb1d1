import { unitProcesses } from '../../../host/programs/unit-processes';
import { stopUnit } from '../../../host/programs/units';
import { detachedPaths } from '../../../host/storage/shared-path';
import type { ActionContext } from '../../../ocf/agent';
import { startedBeforeAttach } from '../../../xcat/attached-data';
import type { SavedState } from '../../saved-state/saved-state';
import { catalogue, type ServiceName, unitsOf } from '../catalogue';
import { keepHostFiles, serviceSharedPaths } from '../data/directories';
import { hasFilesEditedHere } from '../data/record';
import { stopLimitMs } from '../data/restore';
import { toServiceNames } from '../selection';
import type { StartedState } from '../started-services';

// What a start does about a daemon that is already running. An administrator or an xCAT command may have started it while its resource was
// stopped, and it then has this host's own files.

/**
 * Stops the daemons that do not run on the management node's data, and keeps a copy of the host's files where those may have changes.
 * Returns the services that go on running, and so need nothing restored. `states` are those that earlier starts have left on this node.
 * @throws Failure `unit-stop`, `storage-*`.
 */
export async function adoptOrStopDaemons(
  names: readonly ServiceName[],
  states: readonly StartedState[],
  savedState: SavedState | undefined,
  context: ActionContext,
): Promise<ServiceName[]> {
  const withData = names.filter((name) => catalogue[name].data !== undefined);
  const adopted = withData.filter(
    (name) => runningUnits(name).length > 0 && (!savedState || runsOnRestoredData(name, states, savedState)),
  );
  const others = withData.filter((name) => !adopted.includes(name));
  if (savedState) await Promise.all(others.map((name) => setHostFilesAside(name, savedState, context)));
  return adopted;
}

/** A single file does not show whose it is, so only a service that a start has recorded counts as restored. */
function runsOnRestoredData(name: ServiceName, states: readonly StartedState[], { directory }: SavedState): boolean {
  if (states.some(({ unshared }) => unshared.includes(name))) return true;
  const isRecorded = states.some(({ services, idle = [] }) => [...toServiceNames(services), ...idle].includes(name));
  return isRecorded && detachedPaths(serviceSharedPaths([{ name, units: [] }], directory)).length === 0;
}

async function setHostFilesAside(name: ServiceName, savedState: SavedState, context: ActionContext): Promise<void> {
  const { deadline, log } = context;
  const units = runningUnits(name);
  // A daemon that already ran on the passive node has no changes that were meant for the management node.
  const mayHaveChanges = units.flatMap(unitProcesses).some((pid) => !startedBeforeAttach(pid));
  if (units.length > 0) log.warning(`${name} was started on this host's own files: stopping it`);
  for (const unit of units) await stopUnit(unit, deadline, stopLimitMs);
  if (!mayHaveChanges && !(await hasFilesEditedHere(name, savedState))) return;
  const service = { name, units };
  await keepHostFiles(service, detachedPaths(serviceSharedPaths([service], savedState.directory)), savedState, log);
}

function runningUnits(name: ServiceName): string[] {
  return unitsOf(name).filter((unit) => unitProcesses(unit).length > 0);
}
