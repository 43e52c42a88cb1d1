import { isAddressId } from '../../cluster/configuration/followers';
import { cleanupOf, forResources, groupId } from '../../cluster/configuration/model';
import { groupResources } from '../../cluster/configuration/resources';
import { joinRemedies, type Remedy, remedy } from '../../cluster/remedy';
import { storageAndParents, storageIds } from '../../cluster/state/dependencies';
import { bans, stoppedOnPurpose } from '../../cluster/state/group';
import { failCounts } from '../../cluster/state/history';
import { bannedByProbe, essentialIds } from '../../cluster/state/probes';
import type { NodeStatus, ResourceStatus, Situation } from '../../cluster/state/situation';
import {
  type Cib,
  clusterNodes,
  clusterProperty,
  fencingState,
  findResource,
  isFalse,
  valuesOf,
} from '../../pacemaker/cib';
import { corosyncConf, corosyncValues, keepsQuorumAlone } from '../../pacemaker/corosync';
import type { Cluster } from '../facts/cluster';
import { type Finding, listText, mergeFindings, problem, warning } from '../finding';
import { copyFinding } from './replication';

// What the cluster can do with the group. xcatha-failover refuses by these rules, `check` and `status` show them.

/** Whether the surviving node keeps quorum. `corosync` is the text of corosync.conf. */
export function quorumFinding(cib: Cib, corosync: string): Finding | undefined {
  if (keepsQuorumAlone(corosync) || ignoresQuorum(cib)) return undefined;
  return problem(
    'when one node is lost, the other one has no quorum, and stops all resources',
    `add "two_node: 1" to the quorum section of ${corosyncConf} on both nodes, and restart the cluster`,
  );
}

/** Whether a node that boots alone may start the group while another node runs it. */
export function startupFinding(cib: Cib): Finding | undefined {
  if (!isFalse(clusterProperty(cib, 'startup-fencing'))) return undefined;
  return problem('startup-fencing=false, so a node that boots alone assumes that the other nodes are off', {
    setProperty: { name: 'startup-fencing', value: 'true' },
  });
}

function ignoresQuorum(cib: Cib): boolean {
  return clusterProperty(cib, 'no-quorum-policy') === 'ignore';
}

type GroupState = Pick<Cluster, 'cib' | 'situation'>;

/** What keeps the cluster from starting or moving the group, on any node. `id` is that of the failover's refusal. */
export function groupObstacles({ cib, situation }: GroupState, corosync?: string) {
  const found: (Finding & { readonly id: 'no-quorum' | 'group-unmanaged' | 'group-stopped' })[] = [];
  // From the CIB: crm_mon does not report quorum during a DC election.
  if (cib.configuration.parent?.attributes['have-quorum'] === '0' && !ignoresQuorum(cib))
    found.push({ ...noQuorumFinding({ cib, situation }, corosync), id: 'no-quorum' });
  const unmanaged = unmanagedFinding(situation);
  if (unmanaged) found.push({ ...unmanaged, id: 'group-unmanaged' });
  for (const id of stoppedOnPurpose(cib)) {
    found.push({ ...problem(`${id} has been stopped by an administrator`, { start: id }), id: 'group-stopped' });
  }
  return found;
}

/** The usual case is a host that boots alone: with two_node, corosync waits until it has seen both. `corosync`: the text of corosync.conf. */
function noQuorumFinding({ cib, situation }: GroupState, corosync: string | undefined): Finding {
  const members = clusterNodes(cib);
  const absent = members.filter((name) => !situation.nodes.some((node) => node.name === name && node.isMember));
  const names = absent.length > 0 ? listText(absent) : 'the other nodes';
  const isTwoNode = corosync ? corosyncValues(corosync, 'quorum.two_node').at(-1) === '1' : members.length === 2;
  const command = isTwoNode
    ? 'corosync-cmapctl -s quorum.cancel_wait_for_all u8 1'
    : `corosync-quorumtool -e ${members.length - absent.length}`;
  const effect = fencingState(cib).enabled
    ? `this fences ${names}, even if it is running`
    : `fencing is off, so first make sure that ${names} is switched off`;
  return problem(
    'this part of the cluster has no quorum, so it starts nothing',
    remedy`start ${names}, or repair the network, whose links this shows: ${{ command: 'corosync-cfgtool -s' }}; or go on without ${names} (${effect}): ${{ command }}`,
  );
}

function unmanagedFinding({ resources, nodes, maintenanceMode }: Situation): Finding | undefined {
  if (maintenanceMode) {
    const end = { setProperty: { name: 'maintenance-mode', value: 'false' } };
    return warning('the cluster is in maintenance mode, so nothing fails over', remedy`when the work is done, ${end}`);
  }
  const unmanaged = resources.filter(({ managed }) => !managed);
  const blocked = unmanaged.filter((resource) => resource.blocked).map(({ id }) => id);
  if (blocked.length > 0) {
    return warning(
      `blocked after a failed stop: ${blocked.join(', ')}`,
      remedy`fix the cause, then ${cleanupOf(blocked)}`,
    );
  }
  const inMaintenance = (resource: ResourceStatus) =>
    nodes.find((one) => one.maintenance && resource.nodes.includes(one.name));
  const ids = unmanaged.filter((resource) => !inMaintenance(resource)).map(({ id }) => id);
  if (ids.length > 0) {
    const manage = forResources((id) => ({ manage: id }), ids);
    const end = forResources((id) => ({ endMaintenance: id }), ids);
    return warning(
      `unmanaged, so it does not move: ${ids.join(', ')}`,
      remedy`when the work is done, ${manage}, ${end}`,
    );
  }
  const node = unmanaged[0] && inMaintenance(unmanaged[0]);
  const finding = node && nodeFinding(node.name, node);
  return finding && warning(`${finding.evidence}, so the management node does not move`, finding.remedy ?? '');
}

/** Whether the state of a node keeps it from running resources. */
export function nodeFinding(name: string, node: NodeStatus | undefined): Finding | undefined {
  if (node?.isUnseen) {
    return problem(
      `${name} has not joined the cluster, and is not known to be off`,
      `start it, or the cluster fences it as soon as it has quorum; only if that fails, and ${name} is certainly switched off, stonith_admin --confirm ${name}`,
    );
  }
  if (node?.unclean) {
    const confirm = node.online ? '' : `, or, if ${name} is certainly switched off, stonith_admin --confirm ${name}`;
    const advice = `no takeover before fencing succeeds: check the fencing devices (stonith_admin --history '*')${confirm}`;
    return problem(`${name} has failed and is not yet fenced`, advice);
  }
  if (!node?.online) return warning(`${name} is not online`, 'bring it back; until then nothing can fail over to it');
  if (node.standby) return warning(`${name} is in standby`, remedy`when the work is done, ${{ unstandby: name }}`);
  if (!node.maintenance) return undefined;
  return warning(`${name} is in maintenance`, remedy`when the work is done, ${{ endNodeMaintenance: name }}`);
}

/** Why a node cannot become the active node: its state, a constraint, a probe, a fail count, or its DRBD copy. */
export function takeoverObstacle(cluster: Cluster, name: string): Finding | undefined {
  const { cib, situation } = cluster;
  const state = nodeFinding(
    name,
    situation.nodes.find((node) => node.name === name),
  );
  const ban = bans(cib, [groupId, ...storageAndParents(cib)]).find(({ node }) => node === name);
  if (state || !ban)
    return state ?? probeFinding(cib, name) ?? failCountFinding(cib, name) ?? copyFinding(cluster, name);
  return problem(
    `${name} is banned by the constraint ${ban.id}`,
    remedy`unless that is intended, ${{ deleteConstraint: ban.id }}`,
  );
}

/** Whether a node is still banned by a probe that returned "not installed". */
export function probeFinding(cib: Cib, name: string): Finding | undefined {
  const ids = bannedByProbe(cib, name, essentialIds(cib));
  if (ids.length === 0) return undefined;
  return problem(
    `${name} cannot take over, because the last probe there found ${listText(ids)} "not installed"`,
    `install what is missing, then run xcatha-setup on ${name}, which has the cluster probe again`,
  );
}

/** Whether a fail count has reached migration-threshold on a node. */
export function failCountFinding(cib: Cib, name: string): Finding | undefined {
  const isNeeded = (id: string): boolean => isInGroup(id) || isAddressId(id) || storageIds(cib).includes(id);
  const reached = failCounts(cib).find(
    ({ node, resource, count }) => node === name && isNeeded(resource) && hasFailedTooOften(cib, resource, count),
  );
  if (!reached) return undefined;
  const advice = remedy`fix the cause, then ${cleanupWithStorage(cib, [reached.resource])}, or wait for failure-timeout`;
  return warning(`${name} cannot take over because of the fail count of ${reached.resource}`, advice);
}

/** The cleanup commands for these resources. Storage resources get their own, because a cleanup of the group does not reach them. */
export function cleanupWithStorage(cib: Cib, ids: readonly string[]): Remedy {
  const storage = storageIds(cib).filter((id) => ids.includes(id));
  const own = ids.filter((id) => !storage.includes(id));
  return joinRemedies(
    [...storage.map((cleanup) => ({ cleanup })), ...(own.length > 0 ? [cleanupOf(own)] : [])],
    ' and ',
  );
}

function isInGroup(resource: string): boolean {
  return groupResources.some(({ name }) => name === resource);
}

/** A failed start counts as infinitely many failures. */
function hasFailedTooOften(cib: Cib, resource: string, count: string): boolean {
  const primitive = findResource(cib, resource);
  const members = [primitive, primitive?.parent].filter((one) => one !== undefined);
  const [threshold] = members.flatMap((one) => valuesOf(one, 'meta_attributes')['migration-threshold'] ?? []);
  const limit = Number(threshold) || Number.POSITIVE_INFINITY;
  return count === 'INFINITY' || Number(count) >= limit;
}

/** The other nodes that can become the active node, and why the rest cannot. */
export function successors(cluster: Cluster, node: string): { readonly fit: readonly string[]; readonly why: Finding } {
  const others = cluster.clusterNodes.filter((name) => name !== node);
  const alone = problem('the cluster has only this node', 'add a second one');
  return {
    fit: others.filter((name) => !takeoverObstacle(cluster, name)),
    why: others.length === 0 ? alone : mergeFindings(...others.map((name) => takeoverObstacle(cluster, name))),
  };
}
