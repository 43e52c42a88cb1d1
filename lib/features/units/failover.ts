import type { Reporter } from '../../changes/runner/reporter';
import type { SiteUnit } from '../../cluster/configuration/colocated';
import { startUnit, stopUnit } from '../../host/programs/units';
import { Deadline } from '../../ocf/deadline';
import { errorText } from '../../ocf/failure';
import { localUnitStates, unitTimeouts } from './resources';

// The site's own units in a failover without Pacemaker: they start after the management node, and stop before it.

/**
 * Returns the units to act on, in order. A start selects those that are not running. A stop selects all installed ones, because a socket
 * may outlive its service. If systemd does not answer, both select all units.
 */
export async function unitsToChange(
  action: 'start' | 'stop',
  units: readonly SiteUnit[],
  deadline: Deadline,
): Promise<SiteUnit[]> {
  const assumed = units.map((unit) => ({ ...unit, installed: true, running: false }));
  const local = await localUnitStates(units, deadline).catch(() => assumed);
  if (action === 'start') return local.filter(({ running }) => !running);
  return local.filter(({ installed, running }) => installed || running).toReversed();
}

/** Starts all of them. @throws Failure `unit-start` for the first critical one that failed; the management node stays up. */
export async function startSiteUnits(units: readonly SiteUnit[], show: Reporter): Promise<void> {
  const failures: unknown[] = [];
  for (const { name, critical } of units) {
    try {
      await startUnit(name, Deadline.in(1000 * unitTimeouts.start));
      show.say(`started ${name}`);
    } catch (error) {
      if (critical) failures.push(error);
      else show.warn(errorText(error));
    }
  }
  if (failures.length > 0) throw failures[0];
}

/** @throws Failure `unit-stop`. */
export async function stopSiteUnits(units: readonly SiteUnit[], show: Reporter): Promise<void> {
  for (const { name } of units) {
    await stopUnit(name, Deadline.in(1000 * unitTimeouts.stop), 500 * unitTimeouts.stop);
    show.say(`stopped ${name}`);
  }
}
