import { isFormerXcatHost } from '../../../changes/runner/membership';
import { type RemovalContext, type RemovalStep, StepPlan } from '../../../changes/runner/step';
import { journaledUnitChanges, siteUnitsToRestore } from '../../../features/units/steps';
import { warning } from '../../../findings/finding';
import { remedy } from '../../../findings/remedy';
import { listeningPorts } from '../../../host/network/ports';
import { nfsPort } from '../../../host/nfs/ports';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { enableAtBoot, startUnit, stopUnit } from '../../../host/programs/units';
import { lastCopyProgress } from '../../../journal/removal-progress';
import { Deadline } from '../../../ocf/deadline';
import { databaseFor } from '../../../resources/database/engines';
import { serviceNames, unitsOf } from '../../../resources/services/catalogue';
import { fixLogrotateRule } from '../../../resources/services/console-logs';
import { isConsoleServer } from '../../../resources/services/consoles';
import { nfs } from '../../../resources/services/nfs/service';
import { xcatdUnit } from '../../../xcat/layout';
import { unitsLeftByOldSetup } from '../compat/old-tables';
import type { DataUndo } from './data';
import { enabledAmong, type ServicesMemo } from './service-state';

/** The timeout for a single unit. */
const unitMs = 120_000;
const gracefulStopMs = 20_000;

/**
 * Restores the services of this node: those that started at boot do so again, those that ran are started, others are stopped. Those that
 * would compete with the host that keeps xCAT stay off.
 */
export const restoreUnitsStep: RemovalStep = {
  id: 'own-units',
  title: ({ node }) => `the services of ${node} start at boot as before the set-up`,

  async check(context) {
    const { enabled, running, idle, withheld } = unitsToRestore(context);
    const lingering = idle.filter(runs);
    if ([enabled, running, lingering, withheld].flat().length === 0) return StepPlan.unneeded('none to restore');
    const atBoot = await enabledAmong(enabled);
    const commands = [
      ...enabled.filter((unit) => !atBoot.includes(unit)).map((unit) => `systemctl enable ${unit}`),
      ...running.filter((unit) => !runs(unit)).map((unit) => `systemctl start ${unit}`),
      ...lingering.map((unit) => `systemctl stop ${unit}`),
      ...withheld.map((unit) => `leave ${unit} stopped and disabled: ${whyWithheld(context)}`),
    ];
    const state = StepPlan.todoOr(commands, StepPlan.done([...new Set([...enabled, ...running])].join(', ')));
    const turnOff = remedy`to turn it off: ${{ command: 'systemctl disable --now xcatd' }}`;
    const warnings = [
      withheld.length > 0 && `left stopped and disabled, because ${whyWithheld(context)}: ${withheld.join(', ')}`,
      isFormerXcatHost(context) &&
        (running.includes(xcatdUnit) || runs(xcatdUnit)) &&
        warning(`xCAT on ${context.node} has the data from before the set-up`, turnOff),
    ];
    return { ...state, warnings: warnings.flatMap((text) => text || []) };
  },

  async run({ context, warn }) {
    const { enabled, running, idle, withheld } = unitsToRestore(context);
    await enableAtBoot(enabled, Deadline.in(unitMs));
    const told = (error: Error) => warn(error.message);
    if (withheld.includes('goconserver')) await fixLogrotateRule().catch(told);
    for (const unit of running) if (!runs(unit)) await startUnit(unit, Deadline.in(unitMs)).catch(told);
    for (const unit of idle) if (runs(unit)) await stopUnit(unit, Deadline.in(unitMs), gracefulStopMs).catch(told);
  },
};

function whyWithheld({ takesData, withoutStorage }: RemovalContext): string {
  if (takesData) return 'xCAT now uses the other console server';
  return withoutStorage ? 'the data here is from before the set-up' : 'xCAT stays on another host';
}

function runs(unit: string): boolean {
  // The NFS server's threads belong to no unit.
  return unit === nfs.units()[0] ? listeningPorts().has('tcp', nfsPort) : unitProcesses(unit).length > 0;
}

/** Returns `originalUnitStates` without the `withheld` units, which would serve old data in competition with the services that xCAT keeps. */
function unitsToRestore(
  context: RemovalContext,
): Record<'enabled' | 'running' | 'idle' | 'withheld', readonly string[]> {
  const { enabled, running, idle } = originalUnitStates(context);
  const site = journaledUnitChanges(context.journal);
  // Without the storage, the old data is all that the site has.
  const xcatd = context.withoutStorage ? [] : [xcatdUnit];
  const superseded = isFormerXcatHost(context) ? [...xcatd, ...unitsOf('dhcpd'), ...site.enabled, ...site.running] : [];
  const competing = [...superseded, ...staleConsoleServers(context)];
  const withheld = [...new Set([...enabled, ...running])].filter((unit) => competing.includes(unit));
  const restored = (units: readonly string[]) => units.filter((unit) => !withheld.includes(unit));
  return { enabled: restored(enabled), running: restored(running), idle, withheld };
}

/** A BMC has one serial session. A second console server takes it from the first, which still shows the console as connected. */
function staleConsoleServers({ takesData }: RemovalContext): string[] {
  const units = serviceNames.filter(isConsoleServer).flatMap(unitsOf);
  if (!takesData) return units;
  return units.some(runs) ? units.filter((unit) => !runs(unit)) : [];
}

/**
 * Returns the units to enable, start and stop after a removal. The running ones were recorded by the step "data" on the first node, and by
 * the step "services" on the others.
 */
export function originalUnitStates(
  context: RemovalContext,
): Required<Omit<ServicesMemo, 'owned' | 'keeps' | 'withdraws'>> {
  const { journal, set, takesData } = context;
  const services = journal.pastMemo<ServicesMemo>('services');
  const running = new Set([...(journal.pastMemo<DataUndo>('data')?.running ?? []), ...(services?.running ?? [])]);
  for (const unit of unitsLeftByOldSetup(context)) running.delete(unit);
  const enabled = new Set(services?.enabled);
  // xCAT stays on this node, with a database server that may never have started at boot here.
  if (takesData && (enabled.has(xcatdUnit) || lastCopyProgress(set)?.services !== undefined)) {
    const servers = databaseFor(context.database).bootUnits();
    // If several versions are installed, enable only the running one, which xCAT uses.
    for (const unit of [...(servers.length > 1 ? servers.filter(runs) : servers), xcatdUnit]) enabled.add(unit);
  }
  // The site's own units start last.
  const site = siteUnitsToRestore(context);
  for (const unit of site.enabled) enabled.add(unit);
  for (const unit of site.running) running.add(unit);
  return { enabled: [...enabled], running: [...running], idle: takesData ? [] : (services?.idle ?? []) };
}
