import { type ClusterAccess, queryCib, runTool } from '../../host/cluster/access';
import { childrenOf, descendants, elementById, isTrue, parseXml, type XmlElement } from '../../host/cluster/cib';
import { failureText } from '../../host/programs/run';
import { Failure } from '../../ocf/failure';
import { groupId } from '../configuration/model';
import { network, shareddata } from '../configuration/resources';
import { startsUnderWay } from './history';

/** A node as the cluster sees it now. */
export interface NodeStatus {
  readonly name: string;
  readonly online: boolean;
  readonly standby: boolean;
  readonly maintenance: boolean;
  /** Failed, and not yet known to be off. */
  readonly unclean: boolean;
}

/** A resource of the group, or the network resource beside it, as the cluster sees it now. */
export interface ResourceStatus {
  readonly id: string;
  /** Started, Stopped, Starting, Stopping, ... */
  readonly role: string;
  /** Its last action has failed, and the cluster neither ignores that nor has dealt with it yet. */
  readonly failed: boolean;
  readonly managed: boolean;
  /** It has failed to stop, and without fencing the cluster does nothing with it any more. */
  readonly blocked: boolean;
  /** The cluster waits for an operation of it, on whichever node. */
  readonly pending: boolean;
  /** Where it is active; more than one node is a serious error. */
  readonly nodes: readonly string[];
}

/** A failed action of a resource; also a monitor that returned "degraded" (190). */
export interface FailedAction {
  readonly resource: string;
  readonly node: string;
  /** start, stop, monitor, ... */
  readonly task: string;
  readonly code: number;
  /** What the cluster calls the code, such as `not running`. */
  readonly meaning: string;
  /** The exit reason of the agent; may be empty. */
  readonly reason: string;
  /** As the cluster writes it. */
  readonly at: string;
  /** Of a recurring operation, in ms; 0 for one that is done once. */
  readonly interval: number;
  /** Tells a failure from a later one of the same action on that node. */
  readonly call: string;
}

/** A failed action, in one line. */
export function failedText({ resource, task, node, reason, meaning }: FailedAction): string {
  return `${task} of ${resource} on ${node}: ${reason || meaning}`;
}

/** A fencing action that the cluster remembers. */
export interface FencingEvent {
  readonly target: string;
  /** reboot, off, on. */
  readonly action: string;
  /** success, failed or pending. */
  readonly status: string;
  /** The node that did it, and who asked for it. */
  readonly by: string;
  readonly client: string;
  /** As the cluster writes it; empty while it is pending. */
  readonly at: string;
}

/** The state of the cluster: all that one call of crm_mon reports. */
export interface Situation {
  readonly nodes: readonly NodeStatus[];
  /** The resources of the group and the network resource; none when they are not registered. */
  readonly resources: readonly ResourceStatus[];
  /** The node on which all resources are started: the management node. */
  readonly activeNode: string | undefined;
  /** It has quorum, or goes on without. */
  readonly mayAct: boolean;
  /** The cluster's own release, such as 2.1.5. */
  readonly release: string | undefined;
  readonly maintenanceMode: boolean;
  readonly failures: readonly FailedAction[];
  /** The newest first. */
  readonly fencing: readonly FencingEvent[];
}

/**
 * Everything at once, stopped resources included. A resource whose start has not ended is `Starting`: crm_mon calls one `Started` while a
 * monitor on the node that it came from is on record as pending too, as after one that said "degraded".
 * @throws Failure `cluster-down`, `unreadable-xml`.
 */
export async function clusterSituation(access: ClusterAccess = {}): Promise<Situation> {
  const args = ['-1', '--output-as=xml', '--inactive', '--fence-history=2'];
  const result = await runTool('crm_mon', args, access, { timeoutMs: 15_000 });
  if (result.code !== 0) throw new Failure('cluster-down', `the cluster does not answer: ${failureText(result)}`);
  const situation = await parseSituation(result.stdout);
  if (!situation.resources.some(({ pending }) => pending)) return situation;
  const starts = startsUnderWay(await queryCib(access));
  const isStarting = ({ id, nodes }: ResourceStatus) =>
    starts.some(({ resource, node }) => resource === id && nodes.includes(node));
  const resources = situation.resources.map((resource) =>
    isStarting(resource) ? { ...resource, role: 'Starting' } : resource,
  );
  return { ...situation, resources, activeNode: placeOf(resources) };
}

/** Reads what `crm_mon --output-as=xml` says. @throws Failure `unreadable-xml`. */
export async function parseSituation(text: string): Promise<Situation> {
  const root = await parseXml(text, 'crm_mon');
  const summary = childrenOf(root, 'summary')[0];
  const of = (name: string) => (summary && childrenOf(summary, name)[0]?.attributes) ?? {};
  const resources = ownResources(root).map(resourceStatus);
  return {
    // The group never runs on remote and guest nodes.
    nodes: childrenOf(root, 'nodes')
      .flatMap((nodes) => childrenOf(nodes, 'node'))
      .filter(({ attributes: { type = 'member' } }) => type === 'member')
      .map(nodeStatus),
    resources,
    activeNode: placeOf(resources),
    mayAct: of('current_dc').with_quorum === 'true' || of('cluster_options')['no-quorum-policy'] === 'ignore',
    release: of('current_dc').version?.split('-')[0],
    maintenanceMode: isTrue(of('cluster_options')['maintenance-mode']),
    failures: descendants(root, 'failure').map(failedAction),
    fencing: descendants(root, 'fence_event').map(fencingEvent),
  };
}

/** Those of the group and the network resource, in their start order. */
function ownResources(root: XmlElement): XmlElement[] {
  const group = elementById(root, groupId);
  const resources = group ? descendants(group, 'resource') : [];
  const beside = group && elementById(root, network.name);
  // It starts after the data.
  if (beside && !resources.includes(beside)) {
    resources.splice(resources.findIndex(({ attributes }) => attributes.id === shareddata.name) + 1, 0, beside);
  }
  return resources;
}

/** The one node where every resource is started, or undefined. */
function placeOf(resources: readonly ResourceStatus[]): string | undefined {
  const first = resources[0]?.nodes[0];
  const isThere = (resource: ResourceStatus) =>
    isStarted(resource) && resource.nodes[0] === first && resource.nodes.length === 1;
  return resources.every(isThere) ? first : undefined;
}

/** Whether it is started, and well as far as the cluster knows: a start that has failed leaves the role `Started` until the cluster stops it. */
export function isStarted({ role, failed }: ResourceStatus): boolean {
  return role === 'Started' && !failed;
}

/** Whether it is just being started, stopped or moved. */
export function isInTransition({ role }: { readonly role: string }): boolean {
  return /ing$/.test(role);
}

function nodeStatus({ attributes }: XmlElement): NodeStatus {
  // A node that joins or leaves is "pending": Pacemaker reports it as online and in standby, whether it is or not.
  const pending = attributes.pending === 'true';
  return {
    name: attributes.name ?? '',
    online: attributes.online === 'true' && !pending,
    standby: attributes.standby === 'true' && !pending,
    maintenance: attributes.maintenance === 'true',
    unclean: attributes.unclean === 'true',
  };
}

function resourceStatus(resource: XmlElement): ResourceStatus {
  const { id = '', role = '', failed, failure_ignored: ignored, managed, blocked, pending } = resource.attributes;
  const nodes = descendants(resource, 'node').map((node) => node.attributes.name ?? '');
  const hasFailed = failed === 'true' && ignored !== 'true';
  const is = { managed: managed === 'true', blocked: blocked === 'true', pending: pending !== undefined };
  return { id, role, failed: hasFailed, ...is, nodes };
}

/** Names of operations are RESOURCE_TASK_INTERVAL; a resource's name may have underscores of its own. */
function failedAction({ attributes }: XmlElement): FailedAction {
  const key = attributes.op_key ?? attributes.id ?? '';
  const [, resource = key, task = '', interval = '0'] = /^(.*)_([a-z-]+)_(\d+)$/.exec(key) ?? [];
  return {
    resource,
    node: attributes.node ?? '',
    task: attributes.task ?? task,
    interval: Number(interval),
    code: Number(attributes.exitcode),
    meaning: attributes.exitstatus ?? '',
    reason: unescaped(attributes.exitreason ?? ''),
    at: attributes['last-rc-change'] ?? '',
    call: attributes.call ?? '',
  };
}

const characters: Readonly<Record<string, string>> = { quot: '"', apos: "'", lt: '<', gt: '>', amp: '&' };

/** Pacemaker 2.1 escapes exit reasons for XML twice. */
function unescaped(text: string): string {
  return text.replace(/&(quot|apos|lt|gt|amp);/g, (whole, name: string) => characters[name] ?? whole);
}

function fencingEvent({ attributes }: XmlElement): FencingEvent {
  const { target = '', action = '', status = '', delegate = '', client = '', completed = '' } = attributes;
  return { target, action, status, by: delegate, client: client.replace(/\.\d+$/, ''), at: completed };
}
