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
export type ResourceStatus = Readonly<ReturnType<typeof resourceStatus>>;

/** A failed action of a resource; also a monitor that returned "degraded" (190). */
export type FailedAction = Readonly<ReturnType<typeof failedAction>>;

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

type Parsed = Awaited<ReturnType<typeof parseClusterState>>;

/** What one call of crm_mon reports. */
export type ClusterState = { readonly [Part in keyof Parsed]: Readonly<Parsed[Part]> };

/** Runs crm_mon with further options. @throws Failure `cluster-down`, `unreadable-xml`. */
export async function clusterState(options: readonly string[] = [], access: ClusterAccess = {}): Promise<ClusterState> {
  const result = await runTool('crm_mon', ['-1', '--output-as=xml', ...options], access, { timeoutMs: 15_000 });
  if (result.code !== 0) throw new Failure('cluster-down', `the cluster does not answer: ${failureText(result)}`);
  return parseClusterState(result.stdout);
}

/** Reads the output of `crm_mon --output-as=xml`. @throws Failure `unreadable-xml`. */
export async function parseClusterState(text: string) {
  const root = await parseXml(text, 'crm_mon');
  const dc = descendants(root, 'current_dc')[0]?.attributes ?? {};
  const options = descendants(root, 'cluster_options')[0]?.attributes ?? {};
  return {
    /** Cluster nodes, without remote and guest nodes. */
    nodes: childrenOf(root, 'nodes')
      .flatMap((nodes) => childrenOf(nodes, 'node'))
      .filter(({ attributes: { type = 'member' } }) => type === 'member')
      .map(nodeStatus),
    /** Stopped ones only with --inactive. */
    resources: descendants(root, 'resource').map(resourceStatus),
    /** The negative location scores, with rules, tags and patterns evaluated. `id` is that of the constraint or of its rule. */
    bans: descendants(root, 'ban').map(({ attributes: { id = '', resource = '', node = '' } }) => ({
      id,
      resource,
      node,
    })),
    /** Whether the cluster has quorum or ignores its loss. */
    mayAct: dc.with_quorum === 'true' || options['no-quorum-policy'] === 'ignore',
    /** The DC's release, such as 2.1.5. */
    release: dc.version?.split('-')[0],
    maintenanceMode: isTrue(options['maintenance-mode']),
    // Pacemaker 3.0.2 renamed the property.
    fencingEnabled: isTrue(options['fencing-enabled'] ?? options['stonith-enabled']),
    failures: descendants(root, 'failure').map(failedAction),
    /** Unless called with --exclude=operations, crm_mon omits those of a resource that has no operation on record. */
    failCounts: descendants(root, 'resource_history')
      .map(failCount)
      .filter(({ count }) => count > 0),
    /** The newest first. Successful events only with --fence-history=2. */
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
export function resourceStatus(resource: XmlElement) {
  const { attributes, parent } = resource;
  return {
    id: withoutCloneSuffix(attributes.id ?? ''),
    group: parent?.name === 'group' ? parent.attributes.id : undefined,
    /** Stopped by its target-role. */
    disabled: attributes.target_role?.toLowerCase() === 'stopped',
    /** Started, Stopped, Starting, Stopping, ... */
    role: attributes.role ?? 'Stopped',
    /** Its last action has failed, and the cluster neither ignores that nor has dealt with it yet. */
    failed: attributes.failed === 'true' && attributes.failure_ignored !== 'true',
    managed: attributes.managed === 'true',
    /** Its stop has failed, and without fencing the cluster takes no further action on it. */
    blocked: attributes.blocked === 'true',
    /** An operation on it is pending on some node. */
    pending: attributes.pending !== undefined,
    /** Where it is active; more than one node is a serious error. */
    nodes: descendants(resource, 'node').map((node) => node.attributes.name ?? ''),
  };
}

/** The id of a primitive, without the number that an instance of a clone may have. */
export function withoutCloneSuffix(id: string): string {
  return id.replace(/:\d+$/, '');
}

/** Names of operations are RESOURCE_TASK_INTERVAL; a resource's name may have underscores of its own. */
function failedAction({ attributes }: XmlElement) {
  const key = attributes.op_key ?? attributes.id ?? '';
  const [, resource = key, task = '', interval = '0'] = /^(.*)_([a-z-]+)_(\d+)$/.exec(key) ?? [];
  return {
    resource,
    node: attributes.node ?? '',
    /** start, stop, monitor, ... */
    task: attributes.task ?? task,
    /** The interval of a recurring operation in ms, otherwise 0. */
    interval: Number(interval),
    code: Number(attributes.exitcode),
    /** What the cluster calls the code, such as `not running`. */
    meaning: attributes.exitstatus ?? '',
    /** The exit reason of the agent; may be empty. */
    reason: decodeEntities(attributes.exitreason ?? ''),
    /** A timestamp in Pacemaker's format. */
    at: attributes['last-rc-change'] ?? '',
    /** The call id, which distinguishes repeated failures of the same action on a node. */
    call: attributes.call ?? '',
  };
}

const characters: Readonly<Record<string, string>> = { quot: '"', apos: "'", lt: '<', gt: '>', amp: '&' };

/** Pacemaker 2.1 escapes exit reasons for XML twice. */
export function decodeEntities(text: string): string {
  return text.replace(/&(quot|apos|lt|gt|amp);/g, (whole, name: string) => characters[name] ?? whole);
}

function failCount({ attributes, parent }: XmlElement) {
  const score = (name: string) => Number(attributes[name]?.replace('INFINITY', '1000000'));
  return {
    resource: attributes.id ?? '',
    node: parent?.attributes.name ?? '',
    /** INFINITY is 1000000. */
    count: score('fail-count'),
    migrationThreshold: score('migration-threshold'),
    /** A timestamp in Pacemaker's format. */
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
