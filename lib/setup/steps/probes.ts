import { registeredUnits } from '../../cluster/state/followers';
import { failCounts } from '../../cluster/state/history';
import { bannedByProbe, relatedIds } from '../../cluster/state/probes';
import { withLocalState } from '../../features/units/resources';
import { Deadline } from '../../ocf/deadline';
import { messageOf } from '../../ocf/failure';
import { clusterAtRest, queryCib, runToolOk } from '../../pacemaker/access';
import type { Cib } from '../../pacemaker/cib';
import { isNewHost, isUnstarted } from '../../runner/membership';
import { type SetupContext, type Step, StepPlan, type StepRun } from '../../runner/step';

const lookMs = 60_000;
const probeMs = 120_000;

/** Refreshes the probe results from before this node was set up, and waits for those that its ban has put off. There is nothing to undo. */
export const probes: Step = {
  id: 'probes',
  name: 'the probes',
  title: ({ node }) => `the cluster's probes of ${node} are current`,
  applies: ({ registered }) => registered,

  async check(context) {
    const ids = await outdated(context, await queryCib());
    if (ids.length > 0) return StepPlan.todo(`crm_resource --refresh --node ${context.node}, for ${ids.join(', ')}`);
    if (context.banned.includes(context.node) && !isUnstarted(context))
      return StepPlan.todo('wait for the first probes');
    return StepPlan.done('none has found a resource "not installed"');
  },

  /** The node is set up by now, so a failure is only a warning. */
  async run(work) {
    await refresh(work).catch((error: unknown) => work.warn(`${messageOf(error)}; then run xcatha-setup here again`));
  },
};

async function refresh({ context, stop }: StepRun): Promise<void> {
  const { node } = context;
  const ids = await outdated(context, await queryCib());
  // Without --force, each member would refresh its whole group.
  for (const id of ids) await runToolOk('crm_resource', ['--refresh', '--force', '--resource', id, '--node', node], {});
  await clusterAtRest(probeMs, stop);
  const cib = await queryCib();
  const left = bannedByProbe(cib, node, await outdated(context, cib));
  if (left.length > 0)
    throw new Error(`${left.join(', ')} still cannot run on ${node}: install what xcatha-setup check reports`);
}

/**
 * Returns the resources to refresh: those probed as "not installed" and, on a new host, those that failed, such as a fencing device whose
 * agent was installed later.
 */
async function outdated(context: SetupContext, cib: Cib): Promise<string[]> {
  const units = await withLocalState(registeredUnits(cib), Deadline.in(lookMs));
  const ids = relatedIds(cib).filter((id) => !units.some((unit) => unit.id === id && !unit.installed));
  const failed = isNewHost(context) ? failCounts(cib).filter(({ node }) => node === context.node) : [];
  const banned = bannedByProbe(cib, context.node, ids);
  return ids.filter((id) => banned.includes(id) || failed.some(({ resource }) => resource === id));
}
