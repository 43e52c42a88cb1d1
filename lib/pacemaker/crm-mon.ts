import { failureText } from '../host/programs/run';
import { Failure } from '../ocf/failure';
import { type ClusterAccess, runTool } from './access';
import { childrenOf, descendants, isTrue, parseXml, type XmlElement } from './cib';

// The only reader of crm_mon's XML. It knows nothing about xCAT.

/** A node as the cluster sees it now. */
export interface NodeStatus {
  readonly name: string;
  /** Its id in the CIB. */
  readonly id: string;
  readonly online: boolean;
  /** Online, or only in corosync's membership: joining, leaving, or with Pacemaker stopped. */
  readonly isMember: boolean;
  readonly standby: boolean;
  readonly maintenance: boolean;
  /** Failed, and not yet known to be off. */
  readonly unclean: boolean;
  /** Unclean only because it has not joined since the cluster started. It may have been shut down cleanly. */
  readonly isUnseen?: boolean;
}

/** A primitive as the cluster sees it now. All instances of a clone have the same id. */
export interface ResourceStatus {
  readonly id: string;
  /** The id of the group that it is a member of. */
  readonly group: string | undefined;
  /** Stopped by its target-role. */
  readonly disabled: boolean;
  /** Started, Stopped, Starting, Stopping, ... */
  readonly role: string;
  /** Its last action has failed, and the cluster neither ignores that nor has dealt with it yet. */
  readonly failed: boolean;
  /** False if the cluster neither starts nor stops it, as in maintenance mode. */
  readonly managed: boolean;
  /** Its stop has failed, and without fencing the cluster takes no further action on it. */
  readonly blocked: boolean;
  /** An operation on it is pending on some node. */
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
  /** The interval of a recurring operation in ms, otherwise 0. */
  readonly interval: number;
  /** The agent's return code. */
  readonly code: number;
  /** What the cluster calls the code, such as `not running`. */
  readonly meaning: string;
  /** The exit reason of the agent; may be empty. */
  readonly reason: string;
  /** A timestamp in Pacemaker's format. */
  readonly at: string;
  /** The call id, which distinguishes repeated failures of the same action on a node. */
  readonly call: string;
}

/** An entry of the fencing history. */
export interface FencingEvent {
  readonly target: string;
  /** reboot, off, on. */
  readonly action: string;
  /** success, failed or pending. */
  readonly status: string;
  /** The node that executed the fencing; `client` is the program that requested it. */
  readonly by: string;
  readonly client: string;
  /** A timestamp in Pacemaker's format; empty while the action is pending. */
  readonly at: string;
}

/** How often a resource has failed on a node. */
interface FailCount {
  readonly resource: string;
  readonly node: string;
  /** INFINITY is 1000000. */
  readonly count: number;
  /** The count at which the resource is banned from the node. */
  readonly migrationThreshold: number;
  /** A timestamp in Pacemaker's format. */
  readonly lastFailure: string;
}

/** A negative location score of a resource on a node. */
interface Ban {
  /** The id of the constraint, or of its rule. */
  readonly id: string;
  readonly resource: string;
  readonly node: string;
}

/** What one call of crm_mon reports. */
export interface ClusterState {
  /** Cluster nodes, without remote and guest nodes. */
  readonly nodes: readonly NodeStatus[];
  /** Stopped resources are listed only with --inactive. */
  readonly resources: readonly ResourceStatus[];
  /** The negative location scores, with rules, tags and patterns evaluated. */
  readonly bans: readonly Ban[];
  /** Whether the cluster has quorum or ignores its loss. */
  readonly mayAct: boolean;
  /** The DC's release, such as 2.1.5. */
  readonly release: string | undefined;
  /** The cluster property maintenance-mode. */
  readonly maintenanceMode: boolean;
  /** The cluster property stonith-enabled. */
  readonly fencingEnabled: boolean;
  readonly failures: readonly FailedAction[];
  /** Unless called with --exclude=operations, crm_mon omits those of a resource that has no operation on record. */
  readonly failCounts: readonly FailCount[];
  /** The fencing history, newest first. Successful events are listed only with --fence-history=2. */
  readonly fencing: readonly FencingEvent[];
}

/** Runs crm_mon with further options. @throws Failure `cluster-down`, `unreadable-xml`. */
export async function clusterState(options: readonly string[] = [], access: ClusterAccess = {}): Promise<ClusterState> {
  const result = await runTool('crm_mon', ['-1', '--output-as=xml', ...options], access, { timeoutMs: 15_000 });
  if (result.code !== 0) throw new Failure('cluster-down', `the cluster does not answer: ${failureText(result)}`);
  return parseClusterState(result.stdout);
}

/** Reads the output of `crm_mon --output-as=xml`. @throws Failure `unreadable-xml`. */
export async function parseClusterState(text: string): Promise<ClusterState> {
  const root = await parseXml(text, 'crm_mon');
  const dc = descendants(root, 'current_dc')[0]?.attributes ?? {};
  const options = descendants(root, 'cluster_options')[0]?.attributes ?? {};
  return {
    nodes: childrenOf(root, 'nodes')
      .flatMap((nodes) => childrenOf(nodes, 'node'))
      .filter(({ attributes: { type = 'member' } }) => type === 'member')
      .map(nodeStatus),
    resources: descendants(root, 'resource').map(resourceStatus),
    bans: descendants(root, 'ban').map(({ attributes: { id = '', resource = '', node = '' } }) => ({
      id,
      resource,
      node,
    })),
    mayAct: dc.with_quorum === 'true' || options['no-quorum-policy'] === 'ignore',
    release: dc.version?.split('-')[0],
    maintenanceMode: isTrue(options['maintenance-mode']),
    // Pacemaker 3.0.2 renamed the property.
    fencingEnabled: isTrue(options['fencing-enabled'] ?? options['stonith-enabled']),
    failures: descendants(root, 'failure').map(failedAction),
    failCounts: descendants(root, 'resource_history')
      .map(failCount)
      .filter(({ count }) => count > 0),
    fencing: fencingEvents(root),
  };
}

function nodeStatus({ attributes }: XmlElement): NodeStatus {
  // A node that joins or leaves is "pending": Pacemaker reports it as online and in standby, whether it is or not.
  const pending = attributes.pending === 'true';
  const { unclean, online, expected_up: isExpected, resources_running: running } = attributes;
  const isUnseen = unclean === 'true' && online === 'false' && isExpected === 'false' && running === '0';
  return {
    name: attributes.name ?? '',
    id: attributes.id ?? '',
    online: attributes.online === 'true' && !pending,
    isMember: attributes.online === 'true',
    standby: attributes.standby === 'true' && !pending,
    maintenance: attributes.maintenance === 'true',
    unclean: attributes.unclean === 'true',
    ...(isUnseen && { isUnseen }),
  };
}

/** crm_simulate writes the same element. A primitive of the CIB reads as a resource that is stopped and unmanaged. */
export function resourceStatus(resource: XmlElement): ResourceStatus {
  const { attributes, parent } = resource;
  return {
    id: withoutCloneSuffix(attributes.id ?? ''),
    group: parent?.name === 'group' ? parent.attributes.id : undefined,
    disabled: attributes.target_role?.toLowerCase() === 'stopped',
    role: attributes.role ?? 'Stopped',
    failed: attributes.failed === 'true' && attributes.failure_ignored !== 'true',
    managed: attributes.managed === 'true',
    blocked: attributes.blocked === 'true',
    pending: attributes.pending !== undefined,
    nodes: descendants(resource, 'node').map((node) => node.attributes.name ?? ''),
  };
}

/** The id of a primitive, without the number that an instance of a clone may have. */
export function withoutCloneSuffix(id: string): string {
  return id.replace(/:\d+$/, '');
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
    reason: decodeEntities(attributes.exitreason ?? ''),
    at: attributes['last-rc-change'] ?? '',
    call: attributes.call ?? '',
  };
}

const characters: Readonly<Record<string, string>> = { quot: '"', apos: "'", lt: '<', gt: '>', amp: '&' };

/** Pacemaker 2.1 escapes exit reasons for XML twice. */
export function decodeEntities(text: string): string {
  return text.replace(/&(quot|apos|lt|gt|amp);/g, (whole, name: string) => characters[name] ?? whole);
}

function failCount({ attributes, parent }: XmlElement): FailCount {
  const score = (name: string) => Number(attributes[name]?.replace('INFINITY', '1000000'));
  return {
    resource: attributes.id ?? '',
    node: parent?.attributes.name ?? '',
    count: score('fail-count'),
    migrationThreshold: score('migration-threshold'),
    lastFailure: attributes['last-failure'] ?? '',
  };
}

/** stonith_admin --history writes the same elements. */
export function fencingEvents(root: XmlElement): FencingEvent[] {
  return descendants(root, 'fence_event').map(({ attributes }) => {
    const { target = '', action = '', status = '', delegate = '', client = '', completed = '' } = attributes;
    // With --tag, stonith_admin 2.1 calls itself (null).TAG.
    return { target, action, status, by: delegate, client: client.replace(/^\(null\)\.|\.\d+$/g, ''), at: completed };
  });
}
