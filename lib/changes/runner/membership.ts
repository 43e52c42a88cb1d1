import { addressResourceId } from '../../cluster/configuration/colocated';
import { isReleaseBefore } from '../../pacemaker/release';
import { release } from '../../release';
import { managementHosts, recordedHosts } from '../../xcat/records/management-hosts';
import type { RemovalContext, SetupContext } from './step';

// Where this node and the others stand in the pair: which are set up, which is active, and where the group may therefore run.

type PairRecords = Pick<SetupContext, 'records' | 'node' | 'clusterNodes'>;

/** Whether this node is the management node now: its services belong to the cluster. */
export function isActiveHere({ activeOn, node }: SetupContext): boolean {
  return activeOn === node;
}

/** Whether this host was the site's management node before the set-up, and another one keeps xCAT now. */
export function isFormerXcatHost({ journal, takesData }: RemovalContext): boolean {
  return !takesData && journal.pastMemo('data') !== undefined;
}

/** Whether no set-up has been completed on this host yet. Unlike `isNew`, that holds throughout an interrupted run. */
export function isNewHost({ journal }: Pick<SetupContext, 'journal'>): boolean {
  return journal.pastMemo('join') === undefined;
}

/**
 * Whether this node must still act as the management node for the set-up. That is true only on the first node and until the step
 * "deactivate", after which no xCAT runs here. A joining node never does: the attributes and policy are already in the shared data, and the
 * address may be in use elsewhere.
 */
export function mustRunXcatHere({ mode, journal }: SetupContext): boolean {
  return mode === 'create' && journal.entry('deactivate') === undefined;
}

/** The members of the cluster that are known to be management hosts. This node is one, and so is the active node even if its record is lost. */
export function hostNodes(context: SetupContext): string[] {
  const { node, activeOn, records, clusterNodes, registered, banned, options } = context;
  // A backup may be older than a host, and a dump has no records.
  const allowed = options.restore && registered ? clusterNodes.filter((name) => !banned.includes(name)) : [];
  const joined = [node, activeOn ?? node, ...allowed, ...records.map((record) => record.node)];
  return managementHosts(clusterNodes, joined, context.nodes);
}

/** Whether any of several other members may yet become the second host, because --nodes has not named it. */
export function isSecondHostUnknown(context: SetupContext): boolean {
  return context.nodes === undefined && context.clusterNodes.length > 2 && hostNodes(context).length < 2;
}

/** The management hosts, or all members while the second host is unknown. */
export function possibleHosts(context: SetupContext): readonly string[] {
  return isSecondHostUnknown(context) ? context.clusterNodes : hostNodes(context);
}

/** Whether the set-ups of the other nodes have taken this one for a management host, and so have provided for it. */
export function wasExpected({ node, clusterNodes, records }: SetupContext): boolean {
  const others = records.filter((record) => record.node !== node);
  return recordedHosts(clusterNodes, others).includes(node);
}

/** The nodes that are to be set up, and have not been; this node counts as joined. */
export function nodesNotSetUp(context: SetupContext): string[] {
  const joined = [context.node, ...context.records.map((record) => record.node)];
  return possibleHosts(context).filter((name) => !joined.includes(name));
}

/** The nodes that the group may run on after this run. The active node is one of them even if its record is lost. */
export function allowedNodes(context: SetupContext): string[] {
  if (isAwaitingNodes(context)) return [];
  const missing = nodesNotSetUp(context).filter((name) => name !== context.activeOn);
  return hostNodes(context).filter((name) => !missing.includes(name));
}

/** Whether the group may run on no node yet. */
export function isNoNodeAllowed({ registered, banned, clusterNodes }: SetupContext): boolean {
  return !registered || clusterNodes.every((name) => banned.includes(name));
}

/**
 * Whether the group waits for the last node. With --device and --after, the administrator may move the storage to each node for its set-up,
 * and must not find it in use by the cluster.
 */
export function isAwaitingNodes(context: SetupContext): boolean {
  const { options, after, filesystem } = context;
  const mayBeMoved = options.drbd === undefined && (after ?? filesystem) !== undefined;
  return mayBeMoved && !options.serveAtOnce && isNoNodeAllowed(context) && nodesNotSetUp(context).length > 0;
}

/** The other hosts that were last set up with an older release, whose agents may ignore a new resource or shared path, or fail on it. */
export function outdatedNodes({ records, node, clusterNodes }: PairRecords): string[] {
  const others = records.filter((record) => record.node !== node && clusterNodes.includes(record.node));
  return others.filter((record) => isReleaseBefore(record.release ?? '0.0.0', release)).map((record) => record.node);
}

/**
 * Why a running pair cannot get these resources yet, if it cannot. An address that all hosts have recorded was deleted by mistake, and is
 * known to them.
 */
export function newResourcesObstacle(ids: readonly string[], context: SetupContext): string | undefined {
  const { activeOn, records } = context;
  const isKnown = (id: string) =>
    records.every(({ extraVips = [] }) => extraVips.some(({ ip }) => addressResourceId(ip) === id));
  return activeOn === undefined || ids.every(isKnown) ? undefined : outdatedNodesText(context);
}

/** Returns a message that names the outdated nodes, or undefined if there are none. */
export function outdatedNodesText(pair: PairRecords): string | undefined {
  const names = outdatedNodes(pair).join(', ');
  const advice = 'upgrade xcatha there, then run xcatha-setup there';
  return names ? `${names} was last set up with an older xcatha: ${advice}` : undefined;
}
