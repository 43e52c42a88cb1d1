import { registerFencing } from '../cluster/change/early-fencing';
import { examineFencing } from '../cluster/change/fencing-requirements';
import { fencesOf } from '../cluster/configuration/fencing';
import type { Cluster } from '../inspection/facts/cluster';
import type { SetupOptions } from '../options';
import { clusterAtRest } from '../pacemaker/access';
import { fenceId, hasWatchdog } from '../pacemaker/fencing/devices';
import { performUnjournaled } from '../runner/runner';
import { type Preliminary, StepPlan } from '../runner/step';

/** Longer than any storage resource takes to start. */
const startMs = 900_000;

/**
 * Returns a step that configures fencing first, because Pacemaker starts the --after resource only once there is a fencing device or
 * fencing is disabled.
 */
export async function preliminaryFencingStep(options: SetupOptions, { cib, node }: Cluster): Promise<Preliminary> {
  const { after, fencing, nodes } = options;
  const requested = fencesOf(options, hasWatchdog(cib));
  const { fences } = await examineFencing(cib, { fences: requested, noFencing: !fencing, nodes });
  const title = `${fencing ? 'the fencing devices are registered' : 'fencing is off'}, so that the cluster starts ${after}`;
  const changes = fencing
    ? fences.map((fence) => `add fencing device ${fenceId(fence.node)} (${fence.agent})`)
    : ['set the cluster property stonith-enabled=false'];
  return {
    id: 'fencing',
    title,
    finding: StepPlan.todo(...changes, `wait for ${after}`),
    node,
    perform: (reporter, stop) =>
      performUnjournaled(title, reporter, stop, async () => {
        reporter.say(`backup of the previous CIB: ${await registerFencing(fences, options)}`);
        reporter.progress(`waiting for ${after}`);
        await clusterAtRest(startMs, stop);
      }),
    // The storage resource is running by now and needs the fencing configuration, so that is not rolled back.
    abandon: async ({ message }) => new Error(`${message}; the change to the cluster's fencing stays`),
  };
}
