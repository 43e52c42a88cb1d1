import { pingId } from '../../cluster/configuration/model';
import { fencingGap } from '../../cluster/fencing/gaps';
import { isStarted, type ResourceStatus } from '../../cluster/state/status';
import { type Finding, listText, problem, unknown } from '../../findings/finding';
import { crmMonCommand, remedy } from '../../findings/remedy';
import type { CrmHandler } from '../../host/storage/drbd-configuration';
import { attributesOfNode, type Cib, constraints, elementById, fencingSetting } from '../../pacemaker/cib';
import { corosyncConf, hasQuorumDevice, keepsQuorumAlone } from '../../pacemaker/corosync';
import { type Device, mayFence } from '../../pacemaker/fencing/devices';
import { levelsFor, readFencing } from '../../pacemaker/fencing/topology';
import { keepsQuorumWithout } from '../../pacemaker/votequorum';
import { type Cluster, ignoresQuorum } from '../facts/cluster';
import { crmHandlers } from '../facts/replication';
import type { NodeLoss } from '../placement/simulation';
import { failedDeviceFinding } from './failed-devices';

// What the scheduler takes for granted when a node is lost: that the others keep quorum, and that they can fence it.

const addTwoNode = `add "two_node: 1" to the quorum section of ${corosyncConf} on both nodes, and restart the cluster`;

/** With no-quorum-policy=ignore the scheduler goes on without quorum, but DRBD's fence-peer handler may not. */
function needsQuorum(cib: Cib, handlers: readonly CrmHandler[]): boolean {
  return !ignoresQuorum(cib) || handlers.some((handler) => handler.needsQuorum);
}

const despiteIgnore = 'DRBD would not be promoted: its fence-peer handler needs quorum despite no-quorum-policy=ignore';

/** Whether corosync.conf, whose text is given, lets the surviving node keep quorum. `handlers`: those of DRBD below the group. */
export function quorumFinding(cib: Cib, corosync: string, handlers: readonly CrmHandler[]): Finding | undefined {
  if (keepsQuorumAlone(corosync) || !needsQuorum(cib, handlers)) return undefined;
  const effect = ignoresQuorum(cib) ? despiteIgnore : 'stops all resources';
  return problem(`when one node is lost, the other one has no quorum, and ${effect}`, addTwoNode);
}

/** Whether the other nodes would keep quorum, by the votes that they have now. If votequorum does not answer, by corosync.conf. */
export function votesFinding(
  { cib, situation, replications }: Cluster,
  { node, votes, corosync }: Pick<NodeLoss, 'node' | 'votes' | 'corosync'>,
): Finding | undefined {
  const handlers = crmHandlers(replications);
  if (!needsQuorum(cib, handlers)) return undefined;
  if (!votes) {
    if (!hasQuorumDevice(corosync)) return quorumFinding(cib, corosync, handlers);
    const evidence = 'it is not known whether the quorum device votes';
    return unknown(evidence, { command: 'corosync-quorumtool -s' });
  }
  const lostId = situation.nodes.find(({ name }) => name === node)?.id ?? '';
  if (keepsQuorumWithout(votes, lostId, corosync)) return undefined;
  const survivors = votes.members.filter(({ id }) => id !== lostId);
  const names = listText(survivors.map(({ id }) => situation.nodes.find((one) => one.id === id)?.name ?? `node ${id}`));
  const evidence = `when ${node} is lost, ${names} would have no quorum${ignoresQuorum(cib) ? ` (${despiteIgnore})` : ''}`;
  if (survivors.some(({ device }) => device === 'not-voting')) {
    const advice = `check corosync-qnetd and the network to it: corosync-qdevice-tool -sv on ${names}`;
    return problem(`${evidence}, because the quorum device does not vote`, advice);
  }
  if ((votes.deviceVotes > 0 || hasQuorumDevice(corosync)) && survivors.every(({ device }) => device === 'absent'))
    return problem(`${evidence}, because corosync-qdevice does not run there`, {
      command: 'systemctl start corosync-qdevice',
    });
  if (situation.nodes.length === 2 && votes.expected === 2)
    return problem(`${evidence}, because two_node is not in effect`, addTwoNode);
  return problem(
    evidence,
    remedy`bring the missing nodes back; this shows the votes: ${{ command: 'corosync-quorumtool -s' }}`,
  );
}

/** Why the other nodes could not, or might not, fence the lost one. `after` holds the resources as the scheduler would place them, if that is known. */
export function fencingFindings(
  cluster: Cluster,
  loss: NodeLoss,
  after: readonly ResourceStatus[] | undefined,
): Finding[] {
  const { node, corosync, traits } = loss;
  if (!fencingSetting(cluster.cib).enabled) return [];
  const fencing = readFencing(cluster.cib, traits);
  const inLevels = levelsFor(fencing, node).flatMap(({ devices }) => devices);
  const faults = new Map(
    fencing.devices
      .filter((device) => (inLevels.length > 0 ? inLevels.includes(device.id) : mayFence(device, node)))
      .map((device) => [device.id, deviceFault(cluster, device, node, after)]),
  );
  const devices = fencing.devices.map((device) => (faults.get(device.id) ? { ...device, isEnabled: false } : device));
  // Another level may still work.
  const gap = fencingGap({ ...fencing, devices }, node, corosync);
  if (!gap) return [];
  const found = [...faults.values()].filter((fault) => fault !== undefined);
  if (found.length === 0) return [problem(gap.evidence, gap.remedy)];
  return found;
}

/** Whether a node can be fenced although the devices with these ids fail. */
export function canFenceWithout({ cib }: Cluster, ids: readonly string[], node: string, corosync: string): boolean {
  if (!fencingSetting(cib).enabled) return true;
  const fencing = readFencing(cib);
  const devices = fencing.devices.map((device) => (ids.includes(device.id) ? { ...device, isEnabled: false } : device));
  return fencingGap({ ...fencing, devices }, node, corosync) === undefined;
}

function deviceFault(
  cluster: Cluster,
  device: Device,
  lost: string,
  after: readonly ResourceStatus[] | undefined,
): Finding | undefined {
  const { cib, situation } = cluster;
  const { id, kind, params, isEnabled } = device;
  const cannot = `${lost} cannot be fenced`;
  const survivors = situation.nodes.flatMap(({ name, online }) => (online && name !== lost ? [name] : []));
  const isInstance = (one: ResourceStatus) => one.id === id;
  const instances = situation.allResources.filter(isInstance);
  // Diskless SBD needs no running resource.
  if (kind === 'watchdog') return undefined;
  if (!isEnabled) return problem(`${cannot}: ${id} is disabled`, { enableDevice: id });

  const failure = situation.failures.find((one) => one.resource === id && survivors.includes(one.node));
  if (failure && !instances.some((one) => isStarted(one) && one.nodes.some((node) => survivors.includes(node)))) {
    return { ...failedDeviceFinding(cluster, device, failure), id: 'fencing-failures' };
  }
  // The fencer does not use a device that has a negative score on its node, even if the resource runs there.
  const bans = situation.bans.filter(({ resource }) => resource === id || resource === instances[0]?.group);
  if (survivors.every((name) => bans.some(({ node }) => node === name))) {
    const ids = bans.filter(({ node }) => node !== lost).map((ban) => constraintWith(cib, ban.id));
    const evidence = `${cannot}: ${id} has a negative score on ${listText(survivors)} by the constraint ${listText(ids)}`;
    return problem(evidence, { deleteConstraint: ids.join(' ') });
  }
  if (after && !after.some((one) => isInstance(one) && isStarted(one))) {
    const advice = remedy`see why: ${crmMonCommand} ${{ command: 'crm_simulate --live-check --show-scores' }}; after a failure, ${{ cleanup: id }}`;
    return problem(`fencing of ${lost} may fail: ${id} would be stopped on ${listText(survivors)}`, advice);
  }
  const reachesNothing = (node: string) =>
    attributesOfNode(cib, node).some(({ attributes }) => attributes.name === pingId && attributes.value === '0');
  if (kind !== 'arbiter' || !params.ping || !survivors.every(reachesNothing)) return undefined;
  return problem(
    `${cannot}: ${id} would refuse, because ${listText(survivors)} reaches no --ping address (${params.ping}; ${pingId} is 0)`,
    'repair the network, or if the address has changed, run xcatha-setup again with --ping ADDRESS',
  );
}

/** The id of the constraint that has this id, or has a rule with it. */
function constraintWith(cib: Cib, id: string): string {
  return constraints(cib).find((constraint) => elementById(constraint, id))?.attributes.id ?? id;
}
