import { startUnits, type UnitsMemo } from '../../features/units/steps';
import { reloadUnits } from '../../host/programs/owned-units';
import { untieSocket } from '../../host/programs/tied-sockets';
import { unitName } from '../../host/programs/unit-files';
import { restoreLinks } from '../../host/programs/unit-links';
import { Deadline } from '../../ocf/deadline';
import { Journal } from '../../site/journal';
import { isSuperseded, type RemovalStep, StepPlan } from '../../steps/step';

const reloadMs = 60_000;

/** Restores the links and sockets of the site's units. The step "own-units" then starts the services. */
export const restoreUnitLinks: RemovalStep = {
  id: 'unit-links',
  title: () => "the links and sockets of the site's units are as before the set-up",
  applies: () => {
    const { links, ties } = pastChanges(Journal.read());
    return links.length + ties.length > 0;
  },

  async check(context) {
    const { links, ties } = pastChanges(context.journal);
    const plan = [
      ...ties.map(({ socket, service }) => `remove the drop-ins that tie ${socket} to ${service}`),
      ...(isSuperseded(context) ? [] : links.map(({ path }) => `restore ${path}`)),
    ];
    return plan.length > 0 ? StepPlan.todo(...plan) : StepPlan.unneeded('another host keeps xCAT');
  },

  async run({ context, warn }) {
    const { links, ties, running } = pastChanges(context.journal);
    for (const tie of ties) untieSocket(tie);
    if (!isSuperseded(context)) restoreLinks(links);
    await reloadUnits(Deadline.in(reloadMs));
    if (isSuperseded(context)) return;
    // A socket cannot start after its service.
    const sockets = ties.map(({ socket }) => socket).filter((one) => context.takesData || running.includes(one));
    await startUnits(sockets, warn);
  },
};

/** Whether one of a service's sockets was enabled before the set-up. The service then needs no enabling of its own. */
export function wasSocketActivated(name: string, journal: Journal): boolean {
  const { enabled, ties } = pastChanges(journal);
  return ties.some(({ socket, service }) => service === unitName(name) && enabled.includes(socket));
}

function pastChanges(journal: Journal | undefined): Required<Omit<UnitsMemo, 'stoppedForCopy'>> {
  const memos = journal?.pastMemos<UnitsMemo>('units') ?? [];
  return {
    enabled: memos.flatMap(({ enabled }) => enabled),
    running: memos.flatMap(({ running }) => running),
    links: memos.flatMap(({ links = [] }) => links),
    ties: memos.flatMap(({ ties = [] }) => ties),
  };
}
