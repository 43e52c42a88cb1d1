import { Refusal } from '../../changes/runner/refusal';
import { performUnjournaled } from '../../changes/runner/runner';
import { type PreparationStep, type SetupContext, StepPlan } from '../../changes/runner/step';
import { planRegistration, type RegistrationRequest, register } from '../../cluster/change/register';
import { groupId } from '../../cluster/configuration/model';
import { network, shareddata, vip } from '../../cluster/configuration/resources';
import { deletePropertySet, propertySets, putPropertySet, readPropertySet } from '../../cluster/property-set';
import { registeredUnits } from '../../cluster/state/colocated';
import { isGroupBroken, ownPrimitive } from '../../cluster/state/missing';
import { findPeerMount } from '../../cluster/state/storage';
import { type Finding, problem, toMessage } from '../../findings/finding';
import type { Cluster } from '../../inspection/facts/cluster';
import { Deadline } from '../../ocf/deadline';
import { queryCib, runToolOk, waitForIdleCluster } from '../../pacemaker/access';
import type { Cib } from '../../pacemaker/cib';
import { requestOf } from './steps/register';

const registrationMs = 180_000;
/** Longer than the stops and starts of all resources together, ms. */
const restartMs = 1_800_000;

/**
 * Returns a step that puts the group together again, if an administrator has deleted it or one of its members. It comes before the plan:
 * what is left of the group may be spread over both nodes, so that neither is active or passive. @throws Refusal.
 */
export async function preliminaryGroupStep(context: SetupContext): Promise<PreparationStep | undefined> {
  if (context.isNew || context.mode !== 'join' || context.options.restore) return undefined;
  const cib = await queryCib();
  if (!isGroupBroken(cib) && readPropertySet(cib, propertySets.groupRepair)?.set !== context.set) return undefined;
  const request = regroupingRequest(context, cib);
  const { changes } = await planRegistration(request, { deadline: Deadline.in(registrationMs) }).catch(
    (error: unknown) => {
      throw new Refusal([toMessage(error)]);
    },
  );
  const title = `the group ${groupId} has all its resources again`;
  return {
    id: 'regroup',
    title,
    finding: StepPlan.todo(
      ...changes,
      'clear the failures of these resources, and wait until the cluster has started them',
    ),
    node: context.node,
    awaits: `${groupId} is complete`,
    perform: (reporter, stop) =>
      performUnjournaled(title, reporter, stop, async () => {
        await putPropertySet(propertySets.groupRepair, { set: context.set });
        const { backup } = await register(request, { deadline: Deadline.in(registrationMs) });
        if (backup) reporter.say(`backup of the previous CIB: ${backup}`);
        reporter.progress('waiting for the cluster, which first lets a start that is under way end');
        await clearFailuresAndWait(stop);
        // A start that was under way without the virtual address has failed only now.
        await clearFailuresAndWait(stop);
        stop.throwIfAborted();
        await deletePropertySet(propertySets.groupRepair);
      }),
    abandon: async ({ message }) => new Error(`${message}; the repair of ${groupId} stays`),
  };
}

/** No node relays the shared directory while the group is broken, so this node would take the pair for a new one. */
export function brokenGroupElsewhereProblem(cluster: Cluster, directory: string): Finding | undefined {
  const node = isGroupBroken(cluster.cib) ? findPeerMount(cluster, directory)?.node : undefined;
  if (node === undefined) return undefined;
  return problem(`${groupId} must be repaired first, and ${directory} is mounted on ${node}`, 'run xcatha-setup there');
}

/** Without the resources before it, a member has failed to start on both nodes. */
async function clearFailuresAndWait(stop: AbortSignal): Promise<void> {
  for (const id of [groupId, network.name]) await runToolOk('crm_resource', ['--cleanup', '--resource', id], {});
  await waitForIdleCluster(restartMs, stop);
}

/** A resource that is still there keeps the administrator's parameters, and a deleted one gets those of a first registration. */
function regroupingRequest(context: SetupContext, cib: Cib): RegistrationRequest {
  const { options, shares, newShares, units, extraVips } = context;
  // The pair has served before. New shared paths, units and addresses are left to their own steps.
  const ofPair = {
    ...context,
    options: { ...options, serveAtOnce: true },
    shares: shares.filter((path) => !newShares.includes(path)),
    units: units.filter(({ name }) => registeredUnits(cib).some((unit) => unit.name === name)),
    extraVips: extraVips.filter(({ registeredAs }) => registeredAs !== undefined),
  };
  const request = requestOf(ofPair);
  const first = requestOf({ ...ofPair, registered: false, findsOwnNic: false }).options;
  const { nic, setNameserver } = ownPrimitive(cib, vip) ? { nic: undefined, setNameserver: undefined } : first;
  const { attach, shareList } = ownPrimitive(cib, shareddata) ? { attach: undefined, shareList: undefined } : first;
  return { ...request, regroups: true, options: { ...request.options, nic, setNameserver, attach, shareList } };
}
