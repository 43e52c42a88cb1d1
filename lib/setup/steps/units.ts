import { disableAtBoot, enableAtBoot, startUnit, stopUnit } from '../../host/programs/units';
import { Deadline } from '../../ocf/deadline';
import { messageOf } from '../../ocf/failure';
import { localUnits } from '../../site/facts/site-units';
import { Finding, isActiveHere, type SetupContext, type Step } from '../step';

const lookMs = 60_000;
/** systemd's own default limit for a start or stop is 90 s. */
const politeMs = 100_000;
const unitMs = 120_000;

/** The site's units as they were before a run. */
export interface UnitsMemo {
  readonly enabled: readonly string[];
  /** Those that ran and were stopped. */
  readonly running: readonly string[];
}

/** From now on the cluster alone starts the site's units. On the active node they keep running, and the cluster adopts them. */
export const units: Step<UnitsMemo> = {
  id: 'units',
  name: "the site's units",
  title: ({ units: all }) => `only the cluster starts ${all.map(({ name }) => name).join(', ')}`,
  applies: ({ units: all }) => all.length > 0,

  async check(context) {
    const { enabled, running: now } = await toChange(context);
    // On the first node, the step "data" stops them.
    const running = context.manifest || context.journal.isDone('data') ? now : [];
    if (enabled.length + running.length === 0) return Finding.done('not enabled at boot');
    return Finding.todo(
      ...running.toReversed().map((unit) => `systemctl stop ${unit}`),
      ...enabled.map((unit) => `systemctl disable ${unit}`),
    );
  },

  async run({ context, memo, note, progress }) {
    const { enabled, running } = await toChange(context);
    const union = (before: readonly string[] = [], now: readonly string[]) => [...new Set([...before, ...now])];
    await note({ enabled: union(memo?.enabled, enabled), running: union(memo?.running, running) });
    await stopUnits(running, progress);
    await disableAtBoot(enabled, Deadline.in(lookMs));
  },

  async undo({ memo: { enabled, running }, warn }) {
    await enableAtBoot(enabled, Deadline.in(lookMs));
    await startUnits(running, warn);
  },
};

async function toChange(context: SetupContext): Promise<UnitsMemo> {
  const local = await localUnits(
    context.units.map(({ name }) => name),
    Deadline.in(lookMs),
  );
  return {
    enabled: local.filter(({ enabled }) => enabled).map(({ name }) => name),
    running: isActiveHere(context) ? [] : local.filter(({ running }) => running).map(({ name }) => name),
  };
}

/** The site's units that run on this node now, in start order. */
export async function runningSiteUnits(context: SetupContext): Promise<string[]> {
  const local = await localUnits(
    context.units.map(({ name }) => name),
    Deadline.in(lookMs),
  );
  return local.filter(({ running }) => running).map(({ name }) => name);
}

/** Stops units, the last first. @throws Failure `unit-stop`. */
export async function stopUnits(names: readonly string[], progress: (text: string) => void): Promise<void> {
  for (const unit of names.toReversed()) {
    progress(`stopping ${unit}`);
    await stopUnit(unit, Deadline.in(unitMs), politeMs);
  }
}

/** Starts units in order. One that fails is reported, and does not hold back the others. */
export async function startUnits(names: readonly string[], warn: (text: string) => void): Promise<void> {
  for (const unit of names)
    await startUnit(unit, Deadline.in(unitMs)).catch((error: unknown) => warn(messageOf(error)));
}
