import { type DrbdClone, fencePeerBanId, isPromoted, promotionScore } from '../../cluster/state/drbd';
import { groupBans } from '../../cluster/state/group';
import type { ResourceStatus } from '../../cluster/state/status';
import { type Finding, listText, mergeFindings, problem, unknown } from '../../findings/finding';
import { crmMonCommand, onlyIf, type Remedy, remedy } from '../../findings/remedy';
import { firstLabel } from '../../host/names/hosts-file';
import { type DrbdPeer, isInSync } from '../../host/storage/drbd';
import { isDisabled } from '../../pacemaker/cib';
import { valueIfKnown } from '../fact';
import { type Cluster, canRunResources } from '../facts/cluster';
import type { Replication } from '../facts/replication';
import { manageRemedy } from '../placement/unmanaged';

// Whether a node's DRBD copy may serve. DRBD and Pacemaker enforce that; these rules only explain it, and never advise against them.
//
// The kernel's state is combined with the CIB, because a disconnected node still calls its own disk up to date. Nothing in xcatha lifts
// DRBD's fencing.

export const drbdGuide = 'docs/guide/drbd.md';

/** A node's copy, as this node sees it. */
interface DrbdCopy {
  readonly node: string;
  /** Primary or Secondary. Undefined if the copy cannot be seen from here. */
  readonly role: string | undefined;
  /** The state of its disk, such as UpToDate. Undefined if the copy cannot be seen from here. */
  readonly disk: string | undefined;
  /** The id of the constraint by which DRBD has fenced it. */
  readonly fencedBy: string | undefined;
}

/** A resource as `status` and `check` show it. */
export interface ReplicationReport {
  /** DRBD's name for it. */
  readonly resource: string;
  /** DRBD's connection state, or Down if the resource is down on this node, or Unknown. */
  readonly connection: string;
  /** Whether both copies are connected and up to date. */
  readonly inSync: boolean;
  /** The progress of a synchronisation that is under way. */
  readonly percent: number | undefined;
  /** Why I/O is suspended on this node, if it is. */
  readonly suspended: string | undefined;
  readonly copies: readonly DrbdCopy[];
}

export function replicationReport(cluster: Cluster, replication: Replication): ReplicationReport {
  const state = valueIfKnown(replication.state);
  const link = linkTo(cluster, replication, cluster.node);
  return {
    resource: replication.resource,
    connection: link?.connection ?? stateWithoutPeer(replication),
    inSync: state !== undefined && link !== undefined && isInSync(state, link),
    percent: link?.percent,
    suspended: state?.suspended,
    copies: replicaNodes(cluster).map((node) => copyOn(cluster, replication, node)),
  };
}

function stateWithoutPeer({ state }: Replication): string {
  if (!('known' in state)) return 'Unknown';
  return state.known ? 'StandAlone' : 'Down';
}

export function replicationText(report: ReplicationReport): string {
  const { resource, connection, inSync, percent, suspended, copies } = report;
  const words: Record<string, string> = {
    Connected: inSync ? 'in sync' : 'connected, not in sync',
    Down: 'down on this node',
    Unknown: 'state unknown',
  };
  const link = percent === undefined ? (words[connection] ?? `not connected (${connection})`) : 'synchronising';
  const nodes = copies.map(
    ({ node, role, disk, fencedBy }) =>
      `${node} ${role ? `${role}/${disk}` : 'unknown'}${fencedBy ? ' (may not be promoted)' : ''}`,
  );
  return `DRBD ${resource} ${link}${suspended ? ', I/O suspended' : ''}: ${nodes.join(', ')}`;
}

/** The nodes that need a copy. */
export function replicaNodes({ cib, clusterNodes }: Cluster): string[] {
  return clusterNodes.filter((name) => !groupBans(cib).some(({ node }) => node === name));
}

/** What is wrong with the copies on a node. For a passive node, that is why it cannot take over. */
export function replicaFinding(cluster: Cluster, node: string): Finding | undefined {
  const findings = cluster.replications.flatMap((replication) => judgeCopy(cluster, replication, node) ?? []);
  return findings.length > 0 ? mergeFindings(...findings) : undefined;
}

/** The same for each node that needs a copy, and can run resources. */
export function onlineReplicaFindings(cluster: Cluster): Finding[] {
  const online = replicaNodes(cluster).filter((node) => canRunResources(cluster, node));
  return online.flatMap((node) => replicaFinding(cluster, node) ?? []);
}

/** Reports that no node is active because the only available one, this node, has outdated data. */
export function outdatedReplicaFinding(cluster: Cluster): Finding | undefined {
  if (!isAlone(cluster)) return undefined;
  return cluster.replications
    .filter((replication) => writers(cluster, replication).length === 0)
    .filter((replication) => linkTo(cluster, replication, cluster.node)?.connection !== 'Connected')
    .map((replication) => survivorFinding(cluster, replication))
    .find((finding) => finding !== undefined);
}

function isAlone(cluster: Cluster): boolean {
  return replicaNodes(cluster).every((node) => node === cluster.node || !canRunResources(cluster, node));
}

function judgeCopy(cluster: Cluster, replication: Replication, node: string): Finding | undefined {
  const { resource, clone, state } = replication;
  if (!('known' in state)) {
    const evidence = `the state of DRBD ${resource} cannot be read: ${state.why}`;
    return unknown(evidence, { command: `drbdadm status ${resource}` });
  }
  if (state.known?.suspended) return suspendedFinding(resource, cluster.node, state.known.suspended);
  const stopped = clone && stoppedFinding(cluster, clone, node);
  if (stopped) return stopped;
  if (!state.known) {
    return problem(
      `DRBD ${resource} is down on ${cluster.node}`,
      clone ? 'Pacemaker starts it while the node is online' : 'bring it up there with drbdadm',
    );
  }
  const link = linkTo(cluster, replication, node);
  const copy = copyOn(cluster, replication, node);
  const writing = writers(cluster, replication);
  if (writing.includes(node)) return diskFinding(resource, copy, link);
  if (link?.connection === 'Connected') {
    return diskFinding(resource, copy, link) ?? (clone && promotionFinding(cluster, clone, copy));
  }
  // A disconnected Secondary still reports its disk as UpToDate, whatever the Primary has written since.
  const disconnected = linkFinding(cluster, resource, link);
  if (writing.length > 0 || node !== cluster.node) return disconnected;
  const stale = survivorFinding(cluster, replication);
  return stale && (isAlone(cluster) ? stale : disconnected);
}

function suspendedFinding(resource: string, node: string, reason: string): Finding {
  return problem(`I/O on DRBD ${resource} is suspended on ${node} (${reason})`, resumeAdvice(resource, node, reason));
}

function resumeAdvice(resource: string, node: string, reason: string): Remedy {
  if (reason.includes('fencing'))
    return remedy`DRBD waits until its fence-peer handler has fenced the other copy; if that lasts, see the handler's messages and the fencing history: ${{ command: 'journalctl -g crm-fence-peer' }} ${{ command: "stonith_admin --history '*' --verbose" }}`;
  if (reason !== 'user') return 'restore the connection to a node with current data';
  // The command also ends a wait for fencing, after which both copies could be written to.
  const isByHand = `drbdadm status ${resource} | grep -qE 'suspended:user( |$)'`;
  return remedy`when the work is done, on ${node}: ${onlyIf(isByHand, `drbdadm resume-io ${resource}`, 'it is not suspended only by hand')}`;
}

function stoppedFinding(cluster: Cluster, clone: DrbdClone, node: string): Finding | undefined {
  if (instances(cluster, clone).some(({ nodes }) => nodes.includes(node))) return undefined;
  const evidence = `Pacemaker has not started DRBD ${clone.resource} on ${node}`;
  if (isDisabled(clone.primitive))
    return problem(`${clone.id} has been stopped by an administrator`, { start: clone.id });
  if (!cluster.situation.mayAct) return problem(evidence, 'Pacemaker starts it once the cluster has quorum');
  if (!canRunResources(cluster, node)) return problem(evidence, `bring ${node} back online`);
  return problem(
    evidence,
    remedy`unless it is about to start, see why: ${crmMonCommand}; fix that, then ${{ cleanup: clone.id }}`,
  );
}

function linkFinding({ node }: Cluster, resource: string, link: DrbdPeer | undefined): Finding {
  if (link && link.connection !== 'StandAlone') {
    return problem(
      `DRBD ${resource} is disconnected`,
      remedy`check the replication network, and run on the other node: ${{ command: `drbdadm status ${resource}` }}; if that shows StandAlone, see "Split brain" in ${drbdGuide}`,
    );
  }
  return problem(
    `DRBD ${resource} is StandAlone on ${node}, as after a split brain or drbdadm disconnect`,
    remedy`run there: ${{ command: `drbdadm connect ${resource}` }}; if it stays disconnected, see "Split brain" in ${drbdGuide}`,
  );
}

function diskFinding(resource: string, { node, disk }: DrbdCopy, link: DrbdPeer | undefined): Finding | undefined {
  if (disk === undefined || disk === 'UpToDate') return undefined;
  if (link?.percent !== undefined) {
    const isPaused = link.replication.startsWith('Paused');
    return problem(
      `DRBD ${resource} is synchronising to ${node}, ${link.percent}% done${isPaused ? ', paused' : ''}`,
      isPaused
        ? remedy`see why: ${{ command: `drbdadm status ${resource}` }}; to end a pause made by hand: ${{ command: `drbdadm resume-sync ${resource}` }}`
        : 'wait until it has finished',
    );
  }
  if (/^(Diskless|Failed|Detaching)$/.test(disk)) {
    return problem(
      `DRBD ${resource} has no disk on ${node} (${disk})`,
      `its kernel log says why; see "Replacing a disk" in ${drbdGuide}`,
    );
  }
  return problem(
    `the copy of DRBD ${resource} on ${node} is ${disk}`,
    'if no synchronisation begins within a minute, the kernel log says why',
  );
}

/** Why Pacemaker would not promote a copy that is connected and up to date. */
function promotionFinding(cluster: Cluster, clone: DrbdClone, { node, fencedBy }: DrbdCopy): Finding | undefined {
  if (fencedBy !== undefined) {
    return problem(
      `${node} is up to date again, but still banned by DRBD's constraint ${fencedBy}`,
      remedy`the unfence handler should remove it within a minute; otherwise, while both copies are UpToDate, ${{ deleteConstraint: fencedBy }}`,
    );
  }
  const unmanaged = instances(cluster, clone).filter(({ managed }) => !managed);
  if (unmanaged.length > 0) {
    return problem(`${clone.id} is unmanaged, so it is not promoted on ${node}`, manageRemedy(cluster, unmanaged));
  }
  if (promotionScore(cluster.cib, clone, node)) return undefined;
  return problem(`${clone.id} has no promotion score on ${node} yet`, 'its next monitor there sets one');
}

/** Why this node, which cannot reach the other copy, must not start from its own. */
function survivorFinding(cluster: Cluster, replication: Replication): Finding | undefined {
  const { node, disk, fencedBy } = copyOn(cluster, replication, cluster.node);
  if (disk === undefined || (disk === 'UpToDate' && fencedBy === undefined)) return undefined;
  const others = listText(replicaNodes(cluster).filter((name) => name !== node));
  const reasons: Record<string, string> = {
    UpToDate: `was fenced (${fencedBy}) when ${others} continued without it`,
    Consistent: `may be outdated, which only a connection to ${others} can rule out`,
    Outdated: 'is outdated',
  };
  const reason = reasons[disk];
  const otherwise = reason ? 'accept the loss of the latest changes' : 'restore a backup';
  return problem(
    `the management node must not start on ${node}: its copy of DRBD ${replication.resource} ${reason ?? `is unusable (${disk})`}`,
    `bring ${others} back, which loses nothing; only if that data is permanently lost, ${otherwise}: see "An outdated survivor" in ${drbdGuide}`,
  );
}

function instances({ situation }: Cluster, { primitive }: DrbdClone): ResourceStatus[] {
  return situation.allResources.filter(({ id }) => id === primitive.attributes.id);
}

/** The nodes that may be writing to their copy. A node that has failed is about to be fenced. */
function writers(cluster: Cluster, { clone, state }: Replication): string[] {
  const { resources, nodes } = cluster.situation;
  const promoted = clone ? instances(cluster, clone).filter(({ role }) => isPromoted(role)) : resources;
  const here = valueIfKnown(state)?.role === 'Primary' ? [cluster.node] : [];
  return [...here, ...promoted.flatMap((one) => one.nodes)].filter(
    (node) => !nodes.some(({ name, unclean }) => name === node && unclean),
  );
}

/** The DRBD connection between this node and `node`. If `node` is this node, the connection to its peer. */
function linkTo(cluster: Cluster, { state }: Replication, node: string): DrbdPeer | undefined {
  const peers = valueIfKnown(state)?.peers ?? [];
  const wanted = node === cluster.node ? replicaNodes(cluster) : [node];
  // DRBD has host names, which the cluster may have with or without their domain.
  const named = peers.find(
    ({ name }) => name !== undefined && wanted.some((one) => firstLabel(one) === firstLabel(name)),
  );
  return named ?? (peers.length === 1 ? peers[0] : undefined);
}

function copyOn(cluster: Cluster, replication: Replication, node: string): DrbdCopy {
  const link = linkTo(cluster, replication, node);
  const peer = link?.connection === 'Connected' ? link : undefined;
  const view = node === cluster.node ? valueIfKnown(replication.state) : peer;
  const fencedBy = replication.clone && fencePeerBanId(cluster.cib, replication.clone, node);
  return { node, role: view?.role, disk: view?.disk, fencedBy };
}
