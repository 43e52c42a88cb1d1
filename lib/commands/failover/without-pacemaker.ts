import { runStage } from '../../changes/runner/runner';
import { type AgentEnvironment, agentCommand, runAgent } from '../../cluster/change/agent-run';
import type { SiteUnit } from '../../cluster/configuration/colocated';
import { parametersFor, type ResourceDefinition, resourceDefinitions } from '../../cluster/configuration/resources';
import { registeredUnits } from '../../cluster/state/colocated';
import { registeredParameters } from '../../cluster/state/group';
import {
  extraVipDefinition,
  extraVipParameters,
  registeredExtraVipParameters,
} from '../../features/extra-vips/resources';
import { startSiteUnits, stopSiteUnits, unitsToChange } from '../../features/units/failover';
import { problem, toFailure } from '../../findings/finding';
import { remedy } from '../../findings/remedy';
import { shellWord } from '../../host/programs/shell-word';
import { Journal } from '../../journal/journal';
import type { Deadline } from '../../ocf/deadline';
import { errorText, Failure } from '../../ocf/failure';
import { ReturnCode } from '../../ocf/return-codes';
import { readOnDiskCib } from '../../pacemaker/access';
import { readSavedSite } from '../../resources/saved-state/saved-site';
import { savedStateIn } from '../../resources/saved-state/saved-state';
import { hasStoppedService } from '../../resources/services/faults/diagnosis-cache';
import { packagesText } from '../../resources/services/required/required-services';
import { guardedDevice } from '../../resources/shared-data/disk-guard';
import { actionOwnerId, readOwner } from '../../resources/shared-data/owner';
import { standardPaths } from '../../xcat/layout';
import { readManifest } from '../../xcat/records/manifest';
import { type NodeRecord, nodeRecordFile } from '../../xcat/records/node-record';
import { locallyMissingServices, requireNoMissingService } from './missing-services';
import type { FailoverAction, FailoverIo, FailoverOptions, FailoverPlan } from './plan';
import { requireWorkingSite } from './site-mistake';

/**
 * Plans a failover on a node where Pacemaker is not running: run the agents' start actions in order, or their stop actions in reverse. The
 * agents prevent two active nodes by probing for the address and by the owner record. Without a cluster no monitor renews that record, so
 * the administrator must confirm that its owner is powered off (`ownerIsOff`).
 * @throws Failure as recordedSetup and requireWorkingSite; `owner-held`, `not-mounted-here`, `target-incomplete`.
 */
export async function planWithoutPacemaker(
  direction: FailoverAction,
  deadline: Deadline,
  { ownerIsOff: ownerOff, force }: FailoverOptions,
): Promise<FailoverPlan> {
  const record = await recordedSetup(deadline);
  const { parameters } = record;
  // Use only the resources that were registered, if the cluster has ever run.
  const resources = resourceDefinitions.filter(({ name }) => name in parameters);
  resources.splice(1, 0, ...Object.keys(record.extraVips).map(extraVipDefinition));
  const isThere = await areActive(resources, record);
  const activates = direction === 'activate';
  if (activates && !isThere) await requireNoOwner(record, ownerOff, deadline);
  if (!activates && !force) await requireWorkingSite(deadline);
  const lacking = activates && !isThere ? await locallyMissingServices(parameters, deadline) : [];
  // Missing packages block a planned move, but not a takeover from a node that is powered off.
  if (!force && ownerOff === undefined) requireNoMissingService(record.node ?? 'this node', lacking);
  const missing = isThere ? [] : resources;
  // Stop all resources even if none is active: that removes what a crash has left, and each agent verifies that nothing remains.
  const order = activates ? missing : [...resources].reverse();
  const action = activates ? 'start' : 'stop';
  const standing = (active: boolean) => `this node is ${active ? '' : 'not '}the management node`;
  const units = await unitsToChange(action, record.units, deadline);
  const go = async (work: FailoverIo) => {
    if (!activates) await stopSiteUnits(units, work.show);
    await actOnAll(action, order, record, work);
    if (activates) await startSiteUnits(units, work.show);
    return lacking.length > 0 ? `${standing(activates)}, without ${packagesText(lacking)}` : standing(activates);
  };
  const stops = activates ? undefined : { node: record.node ?? 'this node', isHere: true };
  const ofAgents = order.map((resource) => agentCommand(resource, action));
  const ofUnits = units.map(({ name }) => `systemctl ${action} ${name}`);
  return {
    parameters,
    plan: activates ? [...ofAgents, ...ofUnits] : [...ofUnits, ...ofAgents],
    currentState: standing(isThere),
    stops,
    execute: go,
  };
}

async function requireNoOwner(
  { node, parameters }: AgentEnvironment,
  ownerOff: string | undefined,
  deadline: Deadline,
) {
  const directory = parameters['xcat-shareddata']?.directory;
  if (directory === undefined) return;
  const guarded = guardedDevice();
  if (guarded) {
    const lift = { command: `blockdev --setrw ${shellWord(guarded.path)}` };
    const advice = remedy`only if the other node is powered off or has unmounted it: ${lift}; then mount it afresh, and run this again`;
    throw toFailure('not-mounted-here', problem('the shared disk is read-only on this node', advice));
  }
  if (!(await readManifest(directory, deadline))) {
    throw new Failure(
      'not-mounted-here',
      `${directory} holds no data set: mount the shared storage, but only if you are sure that the other node is powered off or has unmounted it; then run this again`,
    );
  }
  const owner = await readOwner(directory, deadline);
  if (owner?.state !== 'held' || owner.node === actionOwnerId(node).node || owner.node === ownerOff) return;
  const seen = `${directory} is owned by ${owner.node}, and without Pacemaker it is unknown whether that node still uses it`;
  const advice = remedy`if the cluster is running there, start it here too: ${{ command: 'systemctl start corosync pacemaker' }}; and run this again; otherwise run on ${owner.node}: ${{ command: 'xcatha-failover --deactivate' }}; or, if you are sure that it is powered off, add --owner-is-off ${owner.node} here`;
  throw toFailure('owner-held', problem(seen, advice));
}

/** Whether all resources are active. A failed probe counts as inactive; the start or stop then reports the fault. */
async function areActive(resources: readonly ResourceDefinition[], record: AgentEnvironment): Promise<boolean> {
  for (const definition of resources) {
    const code = await runAgent(definition, 'monitor', record).catch(() => ReturnCode.generic);
    if (code !== ReturnCode.success && code !== ReturnCode.degraded) return false;
    // Without Pacemaker, no deep monitor follows.
    if (hasStoppedService(definition.name)) return false;
  }
  return true;
}

/**
 * Runs an action on each resource in turn. If a start fails, the resources started so far are stopped again. If a stop fails, the resources
 * that it depends on keep running, as under Pacemaker. @throws Failure `agent-failed`, `failover-interrupted`.
 */
async function actOnAll(
  action: 'start' | 'stop',
  resources: readonly ResourceDefinition[],
  record: RecordedSetup,
  { show, stop }: FailoverIo,
): Promise<void> {
  for (const [index, definition] of resources.entries()) {
    if (index > 0 && stop.aborted) {
      const advice = 'run it again to continue, or the opposite command to undo it';
      throw new Failure('failover-interrupted', `interrupted: ${advice}`);
    }
    const stage = { number: index + 1, total: resources.length, title: `${action} of ${definition.name}` };
    try {
      await runStage(show, stage, () => runAgent(definition, action, record));
    } catch (error) {
      // As under Pacemaker, a failed extra address does not keep the management node from serving the other networks.
      if (action === 'start' && definition.name in record.extraVips) {
        show.warn(`continuing without ${definition.name}: ${errorText(error)}; fix that and run this command again`);
        await rollBackStarts([definition], record, show);
        continue;
      }
      const rollbackProblem = action === 'start' && (await rollBackStarts(resources.slice(0, index + 1), record, show));
      if (!rollbackProblem) throw error;
      throw new Failure('agent-failed', `${errorText(error)}; the rollback failed too: ${rollbackProblem}`);
    }
  }
}

/** Stops the started resources in reverse order. Gives up at the first failure and returns its message. */
async function rollBackStarts(
  begun: readonly ResourceDefinition[],
  record: AgentEnvironment,
  show: FailoverIo['show'],
) {
  for (const definition of [...begun].reverse()) {
    show.undoing(`start of ${definition.name}`);
    const problem = await runAgent(definition, 'stop', record).then(() => undefined, errorText);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

/**
 * Returns the configuration from this node's saved CIB, which includes the administrator's changes. If the group was never registered, uses
 * the node record that the set-up wrote. @throws Failure `not-set-up`, `storage-*`.
 */
async function recordedSetup(deadline: Deadline): Promise<RecordedSetup> {
  const journal = Journal.read();
  const cib = await readOnDiskCib();
  const registered = cib && registeredParameters(cib);
  if (registered) {
    const extraVips = registeredExtraVipParameters(cib);
    return { node: journal?.node, parameters: { ...registered, ...extraVips }, extraVips, units: registeredUnits(cib) };
  }
  const record = journal && (await nodeRecordFile(journal.options.directory, journal.node).read(deadline));
  if (!record) throw new Failure('not-set-up', 'this node has not been set up: run xcatha-setup on both nodes first');
  const manifest = await readManifest(record.directory, deadline);
  const shares = manifest?.paths.filter((path) => !standardPaths(manifest.database).includes(path));
  const extraVips = extraVipParameters(record.extraVips ?? []);
  const { externalDns } = await readSavedSite(savedStateIn(record.directory, deadline));
  const parameters = { ...agentParameters(record, shares, externalDns), ...extraVips };
  return { node: record.node, parameters, extraVips, units: record.units ?? [] };
}

interface RecordedSetup extends AgentEnvironment {
  /** The parameters of further addresses, by the ids of their resources. */
  readonly extraVips: AgentEnvironment['parameters'];
  readonly units: readonly SiteUnit[];
}

/** The parameters that the group would be registered with for this node. */
export function agentParameters(
  { prefix, ...record }: NodeRecord,
  shares: readonly string[] = [],
  hasExternalDns = false,
): AgentEnvironment['parameters'] {
  const setNameserver = hasExternalDns ? 'false' : undefined;
  return parametersFor({ ...record, netmask: String(prefix), shareList: shares.join(','), setNameserver });
}
