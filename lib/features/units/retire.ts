import { basename } from 'node:path';
import { type Step, StepPlan } from '../../changes/runner/step';
import { unitResourceId } from '../../cluster/configuration/colocated';
import { registeredUnits } from '../../cluster/state/colocated';
import { lastMemberId } from '../../cluster/state/group';
import { registeredShares } from '../../cluster/state/retired';
import { type Finding, listText, problem } from '../../findings/finding';
import { remedy } from '../../findings/remedy';
import { localUnits } from '../../host/programs/local-units';
import { serviceName, unitName } from '../../host/programs/unit-files';
import type { Symlink } from '../../host/programs/unit-links';
import { enableAtBoot } from '../../host/programs/units';
import { findWriters } from '../../host/programs/writers';
import type { Journal } from '../../journal/journal';
import { Deadline } from '../../ocf/deadline';
import type { Cib } from '../../pacemaker/cib';
import { attachedPaths } from '../../xcat/attached-data';
import type { RetirableOption, RetireFacts } from '../feature';
import { parseUnit } from './options';
import { unitResources } from './resources';
import { journaledUnitChanges, restoreSocketsAndLinks, startUnits, type UnitsUndo, wasSocketActivated } from './steps';

const enableUnitsMs = 60_000;

export const retirableUnits: RetirableOption = {
  option: 'units',
  nameOf: (text) => parseUnit(text).name,
  resolve: async (names, deadline) => (await localUnits(names, deadline)).map(({ realName }) => realName),
  registered: (cib) => registeredUnits(cib).map(({ name }) => name),
  leftOver({ journal }) {
    const { enabled, running } = journaledUnitChanges(journal);
    return [...enabled, ...running];
  },
};

/** A unit goes on running, under systemd, on the host where it ran. On any other host it stays off, so that it never runs twice. */
export const retireUnitsStep: Step<never, RetireFacts> = {
  id: 'retire-units',
  name: "the site's units",
  title: ({ request }) => `systemd alone controls ${request.units.join(', ')}`,
  applies: ({ request }) => request.units.length > 0,

  async check(context) {
    const { request, journal, node, cluster, registered } = context;
    const kept = runningUnits(context);
    const problems = writerProblems(context, kept);
    if (problems.length > 0) return StepPlan.impossible(...problems);
    const off = request.units.filter((name) => !kept.includes(name));
    const plan = [
      ...changesOf(request.units, journal).ties.map(
        ({ socket, service }) => `remove the drop-ins that tie ${socket} to ${service}`,
      ),
      ...kept.map((name) => `start ${name} on ${node}, and enable it at boot`),
    ];
    const moving = registeredShares(cluster.cib).filter((path) => !request.shares.includes(path));
    const idle = registered.units.map(({ name }) => name).filter((name) => off.includes(name));
    const warnings = [
      kept.length > 0 &&
        moving.length > 0 &&
        `${listText(moving)} will still move with the management node: if ${kept.join(' or ')} uses one of them, retire that path too`,
      idle.length > 0 &&
        `${listText(idle)} does not run now, and will be off on all hosts: enable it where you want it`,
    ].flatMap((text) => text || []);
    return { ...StepPlan.todoOr(plan, StepPlan.done('nothing to change on this host')), warnings };
  },

  async run({ context, warn }) {
    const { request, journal } = context;
    const kept = runningUnits(context);
    const { links, ties } = changesOf(kept, journal);
    await restoreSocketsAndLinks(changesOf(request.units, journal).ties, links);
    const atBoot = kept.filter((name) => !wasSocketActivated(name, journal));
    await enableAtBoot(atBoot, Deadline.in(enableUnitsMs));
    // A socket cannot start after its service.
    await startUnits([...ties.map(({ socket }) => socket), ...kept], warn);
  },
};

/** The retired units that ran on this node when the run began, in start order. */
export function runningUnits({ registered, cluster, node, journal }: RetireFacts): readonly string[] {
  const noted = journal.memo<Pick<UnitsUndo, 'running'>>('retire-stop');
  const runs = (id: string) => cluster.situation.units.some((one) => one.id === id && one.nodes.includes(node));
  return noted?.running ?? registered.units.filter(({ id }) => runs(id)).map(({ name }) => name);
}

/** The orders of the units that stay. One that started after a retired unit now starts after the unit before that. */
export function remainingOrderConstraints({ request }: RetireFacts, cib: Cib) {
  const units = registeredUnits(cib).filter(({ name }) => !request.units.includes(name));
  const staying = unitResources(units, lastMemberId(cib));
  return staying.flatMap((one) => one.constraints).flatMap((one) => ('first' in one ? [one] : []));
}

/** Nothing would stop such a unit before a failover takes its files away. */
function writerProblems({ request }: RetireFacts, kept: readonly string[]): Finding[] {
  const staying = attachedPaths().filter(({ path }) => !request.shares.includes(path));
  const writers = findWriters(staying.map(({ path }) => path));
  return kept.flatMap((name) => {
    const place = writers.find(({ unit }) => unit === name)?.place;
    const advice = remedy`retire that path too, or stop the unit first: ${{ stop: unitResourceId(name) }}`;
    return place ? problem(`${name} writes to ${place}, which moves with the management node`, advice) : [];
  });
}

/** What the set-ups of this host have changed for these units. */
function changesOf(names: readonly string[], journal: Journal) {
  const past = journaledUnitChanges(journal);
  const ties = past.ties.filter(({ service }) => names.includes(serviceName(service)));
  const files = [...names.map(unitName), ...ties.map(({ socket }) => socket)];
  const isOwnLink = ({ path, target }: Symlink) => files.includes(basename(path)) || files.includes(basename(target));
  return { ties, links: past.links.filter(isOwnLink), files };
}

/** The history in this node's journal without the retired units, which a removal must leave alone. */
export function historyWithoutUnits({ request, journal }: RetireFacts): Journal['past'] {
  return journal.past.map((entry) =>
    entry.memo && ['units', 'data'].includes(entry.step)
      ? { ...entry, memo: withoutUnits(entry.memo as Partial<UnitsUndo>, request.units, journal) }
      : entry,
  );
}

function withoutUnits(memo: Partial<UnitsUndo>, names: readonly string[], journal: Journal): Partial<UnitsUndo> {
  const { ties, links, files } = changesOf(names, journal);
  const others = (all: readonly string[]) => all.filter((unit) => !files.includes(unitName(unit)));
  return {
    ...memo,
    ...(memo.enabled && { enabled: others(memo.enabled) }),
    ...(memo.running && { running: others(memo.running) }),
    ...(memo.links && { links: memo.links.filter((link) => !links.includes(link)) }),
    ...(memo.ties && { ties: memo.ties.filter((tie) => !ties.includes(tie)) }),
  };
}
