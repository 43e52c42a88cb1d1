import {
  allowedNodes,
  isAwaitingNodes,
  isNewHost,
  isNoNodeAllowed,
  newResourcesObstacle,
  outdatedNodes,
  possibleHosts,
} from '../../../changes/runner/membership';
import { type RemovalStep, type SetupContext, type Step, StepPlan, type StepRun } from '../../../changes/runner/step';
import {
  planRegistration,
  type RegistrationPlan,
  type RegistrationRequest,
  register as registerGroup,
} from '../../../cluster/change/register';
import { pinStorage, storageRunningHere } from '../../../cluster/change/storage-pin';
import { foreignResourcesProblem, objectsToUnregister, unregister } from '../../../cluster/change/unregister';
import { diskId, groupId } from '../../../cluster/configuration/model';
import type { GroupOptions } from '../../../cluster/configuration/resources';
import { requestedDevices } from '../../../cluster/fencing/request';
import { registeredUnits } from '../../../cluster/state/colocated';
import { registeredParameters } from '../../../cluster/state/group';
import { failCounts } from '../../../cluster/state/history';
import { idsBannedByProbe, relatedPrimitiveIds } from '../../../cluster/state/probes';
import { readClusterStatus } from '../../../cluster/state/status';
import { features } from '../../../features/features';
import { localUnitStates } from '../../../features/units/resources';
import { addHeading, mergeFindings, toMessage } from '../../../findings/finding';
import { stepTextWidth, wrap } from '../../../findings/render';
import { restartObstacles } from '../../../inspection/rules/takeover-obstacles';
import { lastCopyProgress, recordKeptAddresses, writeCopyProgress } from '../../../journal/removal-progress';
import { Deadline, waitUntil } from '../../../ocf/deadline';
import { errorText } from '../../../ocf/failure';
import type { OptionName } from '../../../options';
import { queryCib, runToolOk, waitForIdleCluster } from '../../../pacemaker/access';
import type { Cib } from '../../../pacemaker/cib';
import { configuredServices } from '../../../resources/services/required/managed-services';
import { addToManifest } from '../../../xcat/records/manifest';
import { changesParameters } from '../pending-fencing';
import { mergeLocalWrites } from './merge-writes';

const registrationMs = 180_000;

/** Longer than the start or stop timeouts of all resources together, ms. */
const settleMs = 900_000;
const queryMs = 30_000;
const unitsMs = 60_000;
const probeMs = 120_000;

/** What the check has drafted. On the first node the run is part of the outage, and the cluster shell takes seconds. */
const drafts = new WeakMap<SetupContext, RegistrationPlan>();

/**
 * The first node registers the group, banned from the nodes that are not set up. Each further node lifts its ban. Either is one atomic
 * change of the cluster's configuration, which is not rolled back: the management node may run on this node at once (lib/changes/runner/rollback-safety.ts).
 */
export const registerStep: Step<{ readonly admitsNode: true }> = {
  id: 'register',
  name: 'the registration',
  title: (context) => `the group g-xcat is registered in the cluster${isAwaitingNodes(context) ? ', stopped' : ''}`,

  async check(context) {
    try {
      const plan = await planRegistration(requestOf(context), { deadline: Deadline.in(registrationMs) });
      const outdated = newResourcesObstacle(plan.addedAgents, context);
      if (outdated !== undefined) {
        const why = `the registration waits, because ${outdated}`;
        // A new address must not get into the tables without the cluster.
        return context.former ? StepPlan.impossible(outdated) : { ...StepPlan.unneeded(why), warnings: [why] };
      }
      drafts.set(context, plan);
      const changesRunningPair = context.activeOn !== undefined && plan.changes.length > 0;
      const stopsServices = changesRunningPair && changesParameters(context, await queryCib());
      return { ...toStepPlan(plan, context), stopsServices };
    } catch (error) {
      return StepPlan.impossible(toMessage(error));
    }
  },

  async run({ context, say, note }) {
    if (!context.registered || context.banned.includes(context.node)) await note({ admitsNode: true });
    const request = { ...requestOf(context), drafted: drafts.get(context) };
    const result = await registerGroup(request, { deadline: Deadline.in(registrationMs) });
    for (const kept of result.plan.kept) say(`left unchanged: ${kept}`);
    if (result.backup) say(`backup of the previous CIB: ${result.backup}`);
  },
};

function toStepPlan({ changes, kept }: RegistrationPlan, context: SetupContext): StepPlan {
  const ofResolver = turnsNameserverOff(context)
    ? ['set xcat-vip set_nameserver=false, because site.externaldns is set']
    : [];
  return changes.length === 0
    ? StepPlan.done('the configuration needs no change')
    : { ...StepPlan.todo(...changes, ...ofResolver), kept };
}

/** The cluster also pauses between two transitions, as before it promotes DRBD. After this many looks it has given up. */
const idleLooks = 3;

/** Waits for the first start. The node is set up by now, so a group that does not start is only a warning. */
export const firstStartStep: Step = {
  id: 'first-start',
  name: 'the first start',
  title: () => 'the cluster starts the management node',
  applies: (context) => isNoNodeAllowed(context) && !isAwaitingNodes(context),

  check: async () => StepPlan.todo('wait until all resources are started'),

  async run(work) {
    const { stop, warn } = work;
    const isRunning = async () => (await readClusterStatus()).activeNode !== undefined;
    let idle = 0;
    const isOver = async (): Promise<boolean> => {
      if (stop.aborted || (await isRunning().catch(() => false))) return true;
      idle = (await waitForIdleCluster(1000)) ? idle + 1 : 0;
      return idle >= idleLooks;
    };
    await waitUntil(isOver, Deadline.in(settleMs), 1000);
    try {
      if (!(await isRunning())) warn('the management node does not run yet: xcatha-setup status says why');
    } catch (error) {
      warn(`cannot tell whether the management node runs: ${errorText(error)}`);
    }
    await mergeLocalWrites(work);
  },
};

/** Registers again, after a later step has changed what the model depends on. @throws as the step. */
export async function updateRegistration(context: SetupContext): Promise<void> {
  if ((await registerStep.check(context)).state === 'todo')
    await registerGroup(requestOf(context), { deadline: Deadline.in(registrationMs) });
}

/** The options for the group's resources, as this node has them. */
export function toGroupOptions({ address, hostname, directory, database, attach, shares }: SetupContext): GroupOptions {
  const { ip, prefix, nic } = address;
  return { ip, netmask: String(prefix), nic, hostname, directory, database, attach, shareList: shares.join(',') };
}

/** On a registered group the parameter is the administrator's, and a change of it would restart the group. */
function turnsNameserverOff({ hasExternalDns, registered }: SetupContext): boolean {
  return hasExternalDns && !registered;
}

/** The option that sets each parameter of the group, its storage and the arbiter. */
const optionOfParameter = {
  ip: 'ip',
  nic: 'nic',
  cidr_netmask: 'netmask',
  hostname: 'hostname',
  directory: 'directory',
  database: 'database',
  device: 'device',
  fstype: 'fstype',
  options: 'mountOptions',
  drbd_resource: 'drbd',
} as const satisfies Readonly<Record<string, OptionName>>;

/** The parameters whose options neither this run was given, nor the one that it continues. */
export function unaskedParameters({ options, journal }: SetupContext): string[] {
  const first = journal.options.given;
  if (!first) return [];
  const ofAddress = options.former ? ['ip', 'nic', 'netmask', 'hostname'] : [];
  const asked = [...first, ...(options.given ?? []), ...ofAddress];
  return Object.entries(optionOfParameter).flatMap(([parameter, option]) => (asked.includes(option) ? [] : parameter));
}

export function requestOf(context: SetupContext): RegistrationRequest {
  const { address, options, records, node, registered, after, filesystem } = context;
  // Where the nodes' interfaces have different names, the agent finds each node's own by the address's network.
  const sameNic = records.every((record) => record.node === node || record.nic === address.nic);
  // Setting it later, as when such a host has been replaced, would restart the group.
  const nic = sameNic && !context.findsOwnNic ? address.nic : undefined;
  // An administrator may have changed this on a registered group, so it is set only if it was given.
  const attach = registered ? options.attach : context.attach;
  // Inherit the values of other nodes' records only for the first registration. An administrator may have removed them since.
  const { prefer, ping } = registered ? options : context;
  return {
    ...options,
    prefer,
    ping,
    tuneCluster: options.tuneCluster ?? (!registered && records.some((record) => record.tuneCluster)),
    // For a registered group, the step "shares" sets the parameter together with attaching the paths.
    options: {
      ...toGroupOptions(context),
      nic,
      attach,
      setNameserver: turnsNameserverOff(context) ? 'false' : undefined,
      shareList: (!registered && context.shares.join(',')) || undefined,
    },
    unasked: unaskedParameters(context),
    further: (cib) => features.flatMap((feature) => feature.resources?.(context, cib) ?? []),
    after,
    filesystem,
    // A site's resource would stop while xcat-disk is banned from all nodes. An outdated node must not hold up the other changes.
    withoutDisk: after !== undefined && (isAwaitingNodes(context) || outdatedNodes(context).length > 0),
    nodes: possibleHosts(context),
    allowed: allowedNodes(context),
    unlisted: context.unlisted,
    fences: requestedDevices(options, context.hasWatchdog),
    keptDevices: context.keptDevices,
    noFencing: !options.fencing,
  };
}

/** Stops the group and removes it from the cluster. */
export const removeGroupStep: RemovalStep = {
  id: 'unregister',
  title: () => 'the group g-xcat is stopped and removed from the cluster',

  async check({ replacedBy, takesData, node }) {
    if (replacedBy !== undefined) return StepPlan.unneeded(`the group, if it exists, uses data set ${replacedBy}`);
    const cib = await queryCib({ deadline: Deadline.in(queryMs) });
    const problem = foreignResourcesProblem(cib);
    if (problem !== undefined) return StepPlan.impossible(problem);
    const objects = objectsToUnregister(cib);
    if (objects.length === 0) return StepPlan.done('the cluster has no group g-xcat');
    // Each failed attempt to fence aborts the transition, so the group would stop only in part.
    const obstacles = restartObstacles({ situation: await readClusterStatus({ deadline: Deadline.in(queryMs) }) });
    if (obstacles.length > 0)
      return StepPlan.impossible(
        addHeading(`the cluster cannot stop ${groupId} completely now`, mergeFindings(...obstacles)),
      );
    const storage = takesData ? await storageRunningHere(cib, node) : [];
    const staying = storage.map(({ attributes }) => attributes.id).filter((id) => id !== diskId);
    const plan = StepPlan.todo(
      ...staying.map((id) => `keep ${id} on ${node} until the data is copied`),
      'stop g-xcat',
      ...wrap(`delete ${objects.map(({ attributes }) => attributes.id).join(', ')}`, '', stepTextWidth),
    );
    return { ...plan, stopsXcatd: true };
  },

  async run({ context, say }) {
    // If the group has never run, the services return to their state before the set-up.
    if (context.takesData && !context.isUnused) {
      const { set, directory, linked } = context;
      const cib = await queryCib({ deadline: Deadline.in(queryMs) });
      const services = configuredServices(registeredParameters(cib));
      const units = registeredUnits(cib).map(({ name }) => name);
      // Record the paths, services and units before they are removed from the CIB.
      await addToManifest(directory, linked, Deadline.in(queryMs));
      await writeCopyProgress(lastCopyProgress(set) ?? { set, paths: [], services, units });
    }
    await recordKeptAddresses(context);
    if (context.takesData) await pinStorage(context.node);
    const { removed, backup } = await unregister({ stopBy: Deadline.in(settleMs) });
    const text = `removed from the cluster: ${removed.join(', ')}\nbackup of the previous CIB: ${backup ?? 'none needed'}`;
    for (const line of wrap(text, '', stepTextWidth)) say(line);
  },
};

/** Refreshes the probe results from before this node was set up, and waits for those that its ban has put off. There is nothing to undo. */
export const refreshProbesStep: Step = {
  id: 'probes',
  name: 'the probes',
  title: ({ node }) => `the cluster's probes of ${node} are current`,
  applies: ({ registered }) => registered,

  async check(context) {
    const ids = await outdatedProbes(context, await queryCib());
    if (ids.length > 0) return StepPlan.todo(`crm_resource --refresh --node ${context.node}, for ${ids.join(', ')}`);
    if (context.banned.includes(context.node) && !isNoNodeAllowed(context))
      return StepPlan.todo('wait for the first probes');
    return StepPlan.done('none has found a resource "not installed"');
  },

  /** The node is set up by now, so a failure is only a warning. */
  async run(work) {
    await refreshProbes(work).catch((error: unknown) =>
      work.warn(`${errorText(error)}; then run xcatha-setup here again`),
    );
  },
};

async function refreshProbes({ context, stop }: StepRun): Promise<void> {
  const { node } = context;
  const ids = await outdatedProbes(context, await queryCib());
  // Without --force, each member would refresh its whole group.
  for (const id of ids) await runToolOk('crm_resource', ['--refresh', '--force', '--resource', id, '--node', node], {});
  await waitForIdleCluster(probeMs, stop);
  const cib = await queryCib();
  const left = idsBannedByProbe(cib, node, await outdatedProbes(context, cib));
  if (left.length > 0)
    throw new Error(`${left.join(', ')} still cannot run on ${node}: install what xcatha-setup check reports`);
}

/**
 * Returns the resources to refresh: those probed as "not installed" and, on a new host, those that failed, such as a fencing device whose
 * agent was installed later.
 */
async function outdatedProbes(context: SetupContext, cib: Cib): Promise<string[]> {
  const units = await localUnitStates(registeredUnits(cib), Deadline.in(unitsMs));
  const ids = relatedPrimitiveIds(cib).filter((id) => !units.some((unit) => unit.id === id && !unit.installed));
  const failed = isNewHost(context) ? failCounts(cib).filter(({ node }) => node === context.node) : [];
  const banned = idsBannedByProbe(cib, context.node, ids);
  return ids.filter((id) => banned.includes(id) || failed.some(({ resource }) => resource === id));
}
