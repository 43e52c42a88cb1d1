import { performUnjournaled } from '../../changes/runner/runner';
import { type PreparationStep, StepPlan } from '../../changes/runner/step';
import { applyPatch, backUpCib, type Draft, draftPatch } from '../../cluster/change/draft';
import { buildModel } from '../../cluster/configuration/model';
import { render } from '../../cluster/configuration/render';
import type { GroupOptions } from '../../cluster/configuration/resources';
import { type FenceDeviceSpec, requestedDevices } from '../../cluster/fencing/request';
import { examineFencing, verifyStoredDevices } from '../../cluster/fencing/review';
import { valueIfKnown } from '../../inspection/fact';
import type { Cluster } from '../../inspection/facts/cluster';
import type { FactQueries } from '../../inspection/queries';
import type { SetupOptions } from '../../options';
import { type ClusterAccess, queryCib, runToolOk, waitForIdleCluster } from '../../pacemaker/access';
import { type Cib, fencingSetting, primitives } from '../../pacemaker/cib';
import { fenceId, hasWatchdog } from '../../pacemaker/fencing/devices';

/** Longer than any storage resource takes to start. */
const startMs = 900_000;

/**
 * Returns a step that configures fencing first, because Pacemaker starts the --after resource only once there is a fencing device or
 * fencing is disabled.
 */
export async function preliminaryFencingStep(options: SetupOptions, { cib, node }: Cluster): Promise<PreparationStep> {
  const { after, fencing, nodes } = options;
  const requested = requestedDevices(options, hasWatchdog(cib));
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
        await waitForIdleCluster(startMs, stop);
      }),
    // The storage resource is running by now and needs the fencing configuration, so that is not rolled back.
    abandon: async ({ message }) => new Error(`${message}; the change to the cluster's fencing stays`),
  };
}

/** Whether the resource of --after cannot mount the directory, because the cluster has no fencing yet. */
export async function storageAwaitsFencing(
  site: Pick<FactQueries, 'storage'>,
  { after }: SetupOptions,
  { cib }: Cluster,
): Promise<boolean> {
  if (after === undefined || !lacksFencingDevice(cib)) return false;
  const storage = valueIfKnown(await site.storage());
  return storage?.ownFileSystem !== undefined || storage?.kind === 'absent';
}

/** Whether Pacemaker starts no resource at all, because fencing is on and there is no device. */
export function lacksFencingDevice(cib: Cib): boolean {
  return fencingSetting(cib).enabled && !primitives(cib).some(({ attributes }) => attributes.class === 'stonith');
}

/**
 * Registers fencing devices before the group, in one atomic step, or turns fencing off if there are none. The arbiter and the levels are
 * registered later, with the group. Returns the path of the CIB backup. @throws Failure `cluster-refused`, `value-altered`.
 */
async function registerFencing(fences: readonly FenceDeviceSpec[], options: GroupOptions): Promise<string> {
  const cib = await queryCib();
  const model = buildModel(options, { fences });
  const patch = await draftPatch(cib.text, {}, async (draft) => {
    if (fences.length === 0) {
      await runToolOk('crm_attribute', ['--name', 'stonith-enabled', '--update', 'false'], draft.access);
      return;
    }
    // The template writes the whole configuration. It is loaded into a second copy, and the devices are taken from there.
    const whole = { ...draft.access, cibFile: draft.writeFile('whole.xml', cib.text) };
    await runToolOk('cibadmin', ['--modify', '--allow-create', '--xml-pipe'], whole, { input: render(model, 'cib') });
    for (const { device, keptOff } of model.fences) {
      await copyElement(`//primitive[@id='${device.id}']`, 'resources', whole, draft);
      if (keptOff) await copyElement(`//rsc_location[@id='${keptOff}']`, 'constraints', whole, draft);
    }
    verifyStoredDevices(fences, await queryCib(draft.access));
  });
  const backup = backUpCib(cib.text);
  await applyPatch(patch, {});
  return backup;
}

async function copyElement(xpath: string, scope: string, from: ClusterAccess, to: Draft): Promise<void> {
  const { stdout: input } = await runToolOk('cibadmin', ['--query', '--xpath', xpath], from);
  await runToolOk('cibadmin', ['--create', '--scope', scope, '--xml-pipe'], to.access, { input });
}
