import { rmSync } from 'node:fs';
import { isActiveHere, isFormerXcatHost } from '../../changes/runner/membership';
import {
  type RemovalContext,
  type RemovalStep,
  type SetupContext,
  type Step,
  StepPlan,
} from '../../changes/runner/step';
import { distinct, listText } from '../../findings/finding';
import {
  bindSocketToService,
  isSocketBound,
  type SocketBinding,
  unbindSocket,
} from '../../host/programs/bound-sockets';
import { reloadUnits } from '../../host/programs/owned-units';
import { findActivators, readLocalUnitGraph, type UnitActivators } from '../../host/programs/unit-activators';
import { isTrigger, serviceName, unitName } from '../../host/programs/unit-files';
import { restoreLinks, type Symlink } from '../../host/programs/unit-links';
import { disableUnits, enableAtBoot, startUnit, stopUnit } from '../../host/programs/units';
import { activatorFindings } from '../../inspection/rules/unit-activators';
import type { Journal } from '../../journal/journal';
import { lastCopyProgress } from '../../journal/removal-progress';
import { Deadline } from '../../ocf/deadline';
import { errorText } from '../../ocf/failure';

const systemctlMs = 60_000;
/** systemd's own default limit for a start or stop is 90 s. */
const gracefulStopMs = 100_000;
const unitMs = 120_000;

/** The site's units and their sockets as they were before a run. Services are named without their suffix. */
export interface UnitsUndo {
  readonly enabled: readonly string[];
  /** The units that were running, and that this step has stopped. */
  readonly running: readonly string[];
  /**
   * The running units that the step "data" stopped, and that its undo starts. Earlier releases recorded neither this field nor the next
   * two.
   */
  readonly stoppedForCopy?: readonly string[];
  /** The links that were removed. */
  readonly links?: readonly Symlink[];
  readonly ties?: readonly SocketBinding[];
}

/**
 * From now on the cluster alone starts the site's units, and their sockets start and stop with them. On the active node they keep running,
 * and the cluster adopts them.
 */
export const unitsStep: Step<UnitsUndo> = {
  id: 'units',
  name: "the site's units",
  title: ({ units: all }) => `only the cluster starts ${all.map(({ name }) => name).join(', ')}`,
  applies: ({ units: all }) => all.length > 0,

  async check(context) {
    // systemd may still know links that the interrupted run has removed.
    if (context.journal.entry('units')?.state === 'begun') return StepPlan.todo('finish disabling them');
    const { starters, running } = await survey(context);
    const problems = starters.flatMap(activatorFindings);
    if (problems.length > 0) return StepPlan.impossible(...problems);
    // On the first node, the step "data" stops them.
    const isStoppedHere = context.manifest || context.journal.isDone('data');
    const toStop = isActiveHere(context) ? [] : running;
    const plan = [
      ...(isStoppedHere ? toStop.toReversed().map((unit) => `systemctl stop ${unit}`) : []),
      ...starters.flatMap(disablingPlan),
    ];
    const stopped = [...toStop, ...stoppedForCopy(context)];
    if (plan.length === 0 && stopped.length > 0) plan.push(`leave ${listText(stopped)} stopped`);
    return StepPlan.todoOr(plan, StepPlan.done('nothing else starts them'));
  },

  async run({ context, memo, note }) {
    const { starters, running } = await survey(context);
    const toStop = isActiveHere(context) ? [] : running;
    const links = starters.flatMap((starter) => starter.links);
    const untied = starters.flatMap(tiesOf).filter((tie) => !isSocketBound(tie));
    const ties = union(memo?.ties, untied);
    await note({
      enabled: union(memo?.enabled, starters.flatMap(({ enabled }) => enabled).map(serviceName)),
      running: union(memo?.running, [...stoppedForCopy(context), ...toStop]),
      stoppedForCopy: stoppedForCopy(context),
      links: union(memo?.links, links),
      ties,
    });
    await stopUnits(toStop);
    for (const tie of ties) await bindSocketToService(tie);
    // systemctl disable would also disable the units of Also=, and remove a unit file that is itself a link.
    for (const { path } of links) rmSync(path, { force: true });
    const scripts = starters.filter(({ isEnabledScript }) => isEnabledScript).map(({ name }) => name);
    await disableUnits(scripts, Deadline.in(systemctlMs));
    await reloadUnits(Deadline.in(systemctlMs));
    await requireNoStarters(context);
  },

  async undo({ memo, warn }) {
    await restoreSocketsAndLinks(memo.ties ?? [], memo.links ?? []);
    await enableAtBoot(memo.enabled, Deadline.in(systemctlMs));
    const stopped = memo.running.filter((unit) => !memo.stoppedForCopy?.includes(unit));
    await startUnits(stopped, warn);
  },
};

/** Unties these sockets from their services, and puts back these links. */
export async function restoreSocketsAndLinks(ties: readonly SocketBinding[], links: readonly Symlink[]): Promise<void> {
  for (const tie of ties) unbindSocket(tie);
  restoreLinks(links);
  await reloadUnits(Deadline.in(systemctlMs));
}

/** What can start the site's units, and which of them and their sockets run now, in start order. */
async function survey(
  context: Pick<SetupContext, 'units'>,
): Promise<{ starters: UnitActivators[]; running: string[] }> {
  const names = context.units.map(({ name }) => name);
  const local = await readLocalUnitGraph(names, Deadline.in(systemctlMs));
  const starters = findActivators(local, names);
  const running = names.flatMap((name) => [
    ...(starters.find((one) => one.name === name)?.activeTriggers ?? []),
    ...(local.units.get(unitName(name))?.isActive ? [name] : []),
  ]);
  return { starters, running };
}

function tiesOf({ name, sockets }: UnitActivators): SocketBinding[] {
  return sockets.map((socket) => ({ socket, service: unitName(name) }));
}

function disablingPlan(starters: UnitActivators): string[] {
  const { name, enabled, links } = starters;
  const removal = links.length > 0 ? ` (removes only ${listText(links.map(({ path }) => path))})` : '';
  const disabled = enabled.map(serviceName).join(' ') || name;
  return [
    ...(enabled.length + links.length > 0 ? [`systemctl disable ${disabled}${removal}`] : []),
    ...tiesOf(starters).map(({ socket }) => `add drop-ins that start and stop ${socket} with ${name}`),
  ];
}

/**
 * Returns the site's units that the step "data" stopped. This step records them too, so that a removal can tell them from xCAT's services.
 */
function stoppedForCopy({ journal, units: all }: SetupContext): string[] {
  const stopped = journal.memo<Pick<UnitsUndo, 'running'>>('data')?.running ?? [];
  return stopped.filter((unit) => isTrigger(unit) || all.some(({ name }) => name === unit));
}

async function requireNoStarters(context: SetupContext): Promise<void> {
  for (const { name, enabled, sockets, others } of (await survey(context)).starters) {
    const left = [...enabled.map((unit) => `${unit}, which is still enabled`), ...sockets, ...others];
    if (left.length > 0) throw new Error(`${name} can still be started outside the cluster by ${listText(left)}`);
  }
}

function union<T>(before: readonly T[] = [], now: readonly T[]): T[] {
  return distinct([...before, ...now]);
}

/** The site's units that run on this node now, and their sockets, in start order. */
export async function runningSiteUnits(context: Pick<SetupContext, 'units'>): Promise<string[]> {
  return context.units.length > 0 ? (await survey(context)).running : [];
}

/** Stops units, the last first. @throws Failure `unit-stop`. */
export async function stopUnits(names: readonly string[]): Promise<void> {
  for (const unit of names.toReversed()) await stopUnit(unit, Deadline.in(unitMs), gracefulStopMs);
}

/** Starts units in order. One that fails is reported, and does not hold back the others. */
export async function startUnits(names: readonly string[], warn: (text: string) => void): Promise<void> {
  for (const unit of names)
    await startUnit(unit, Deadline.in(unitMs)).catch((error: unknown) => warn(errorText(error)));
}

/** Restores the links and sockets of the site's units. The step "own-units" then starts the services. */
export const restoreUnitLinksStep: RemovalStep = {
  id: 'unit-links',
  title: () => "the links and sockets of the site's units are as before the set-up",
  applies({ journal }) {
    const { links, ties } = journaledUnitChanges(journal);
    return links.length + ties.length > 0;
  },

  async check(context) {
    const { links, ties } = journaledUnitChanges(context.journal);
    const plan = [
      ...ties.map(({ socket, service }) => `remove the drop-ins that tie ${socket} to ${service}`),
      ...(isFormerXcatHost(context) ? [] : links.map(({ path }) => `restore ${path}`)),
    ];
    return StepPlan.todoOr(plan, StepPlan.unneeded('xCAT stays on another host'));
  },

  async run({ context, warn }) {
    const { links, ties, running } = journaledUnitChanges(context.journal);
    await restoreSocketsAndLinks(ties, isFormerXcatHost(context) ? [] : links);
    if (isFormerXcatHost(context)) return;
    // A socket cannot start after its service.
    const sockets = ties.map(({ socket }) => socket).filter((one) => context.takesData || running.includes(one));
    await startUnits(sockets, warn);
  },
};

/** The units that a removal enables and starts. On the node that gets the data, they keep running as they did in the cluster. */
export function siteUnitsToRestore({
  journal,
  set,
  takesData,
}: RemovalContext): Pick<UnitsUndo, 'enabled' | 'running'> {
  const kept = takesData ? (lastCopyProgress(set)?.units ?? []) : [];
  const atBoot = kept.filter((unit) => !wasSocketActivated(unit, journal));
  const { enabled, running } = journaledUnitChanges(journal);
  return { enabled: [...atBoot, ...enabled], running: [...kept, ...running] };
}

/** Whether one of a service's sockets was enabled before the set-up. The service then needs no enabling of its own. */
export function wasSocketActivated(name: string, journal: Journal): boolean {
  const { enabled, ties } = journaledUnitChanges(journal);
  return ties.some(({ socket, service }) => service === unitName(name) && enabled.includes(socket));
}

export function journaledUnitChanges(journal: Journal): Required<Omit<UnitsUndo, 'stoppedForCopy'>> {
  const memos = journal.pastMemos<UnitsUndo>('units');
  return {
    enabled: memos.flatMap(({ enabled }) => enabled),
    running: memos.flatMap(({ running }) => running),
    links: memos.flatMap(({ links = [] }) => links),
    ties: memos.flatMap(({ ties = [] }) => ties),
  };
}
