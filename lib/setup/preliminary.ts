import { registerFencing } from '../cluster/change/early-fencing';
import { examineFencing } from '../cluster/change/fencing-requirements';
import { fencesOf } from '../cluster/configuration/fencing';
import type { Log } from '../ocf/log';
import { clusterAtRest } from '../pacemaker/access';
import { fenceId, hasWatchdog } from '../pacemaker/fencing/devices';
import type { Cluster } from '../site/facts/cluster';
import { Journal } from '../site/journal';
import type { SetupOptions } from '../site/options';
import { Refusal } from '../site/refusal';
import type { Reporter } from '../site/reporter';
import { OwnerLease } from '../steps/owner-lease';
import { checkPlan, performSteps, performUnjournaled, undoSteps } from '../steps/runner';
import { type DiskContext, StepPlan } from '../steps/step';
import { localSet } from '../xcat/records/local-set';
import { type DrbdSetup, nodesOf } from './drbd';
import { drbd } from './steps/drbd';

/** A step that makes the shared directory visible on this node. The other steps depend on what is there, and are planned afterwards. */
export interface Preliminary {
  readonly id: string;
  readonly title: string;
  readonly finding: StepPlan;
  readonly node: string;
  /** The closing message for the administrator. Set only if the directory stays on another node, so that no step follows. */
  readonly conclusion?: string | undefined;
  /** @throws as performPlan. */
  perform(reporter: Reporter, stop: AbortSignal): Promise<void>;
  /** Called if the other steps were refused. Rolls this one back if possible, and returns the error to report. */
  abandon(refusal: Refusal, reporter: Reporter): Promise<Error>;
}

/** Longer than any storage resource takes to start. */
const startMs = 900_000;

/**
 * Returns a step that configures fencing first, because Pacemaker starts the --after resource only once there is a fencing device or
 * fencing is disabled.
 */
export async function fencingFirst(options: SetupOptions, { cib, node }: Cluster): Promise<Preliminary> {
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

/** Returns the step "drbd" as a preliminary step. `earlier` is this node's journal, if it has one. @throws Refusal. */
export async function drbdFirst(
  options: SetupOptions,
  { node }: Cluster,
  setup: DrbdSetup,
  earlier: Journal | undefined,
  log: Log,
): Promise<Preliminary> {
  const { directory } = options;
  const former = localSet() === undefined ? undefined : earlier;
  // The other options cannot be compared with the data set from here, so a node that is set up keeps the ones that it has.
  const kept = { ...(former?.options ?? options), ...(options.drbd && { drbd: options.drbd }) };
  const journal = earlier?.unfinished
    ? earlier
    : Journal.begin({ options: kept, mode: 'join', node, set: setup.record.set }, former);
  const context: DiskContext = {
    options,
    node,
    directory,
    journal,
    drbd: setup,
    hold: new OwnerLease(directory, node, log),
  };
  const checked = await checkPlan([drbd], context);
  const isAlone = (): boolean => journal.entries.every(({ step }) => step === drbd.id);
  return {
    id: drbd.id,
    title: drbd.title(context),
    finding: checked[0]?.finding ?? StepPlan.done(''),
    node,
    conclusion: setup.part === 'member' ? conclusionOf(context, setup) : undefined,
    async perform(reporter, stop) {
      await performSteps(checked, context, reporter, stop, isAlone());
      if (setup.part === 'member' && (isAlone() || journal.isDone('join'))) await journal.complete();
    },
    async abandon(refusal, reporter) {
      const leftovers = isAlone() ? await undoSteps([drbd], journal, reporter) : [];
      return new Refusal([...refusal.problems, ...leftovers]);
    },
  };
}

function conclusionOf({ node, directory }: DiskContext, { record, isRegistered }: DrbdSetup): string {
  if (!isRegistered) {
    const other = nodesOf(record).filter((name) => name !== node);
    return `xCAT, DNS and DHCP are off until ${other} has been set up too: run xcatha-setup there`;
  }
  if (localSet() !== undefined)
    return `only the disk was examined, because ${directory} is not mounted here: run xcatha-setup again when the management node runs`;
  return `${node} has not joined the data set yet, because ${directory} is not mounted here and the management node does not run: run xcatha-setup again when it does`;
}
