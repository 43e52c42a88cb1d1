import { clusterAtRest, queryCib, runToolOk, thisNode } from '../../host/cluster/access';
import {
  type Cib,
  childrenOf,
  descendants,
  findConstraint,
  findResource,
  parseXml,
  type XmlElement,
} from '../../host/cluster/cib';
import { secondsOf } from '../../host/cluster/time';
import { withFields } from '../../host/files/json';
import { recall, remember } from '../../host/runstate';
import { ReturnCode } from '../../ocf/returncodes';
import { orderId } from '../configuration/model';
import { groupResources, network, resourceDefinitions, shareddata } from '../configuration/resources';
import { type FailedAction, parseSituation } from '../state/situation';

// Pacemaker takes one failed start as final on a node, and so do three failed monitors, until failure-timeout. That is right while another
// node is left, and wrong where none is: the restart of a switch would stop the management node for an hour.

/** Less than the interval of the timer, which is the shortest time between two tries. */
const firstPause = 5;
const longestPause = 600;
/** A resource that fails this long after it was tried, s, had been running: the pauses begin anew. */
const calm = 900;
/** The same for a node that the management node does not need now: it has to be free within a minute. */
const firstPauseElsewhere = 45;

/** How often a resource was retried without success, and when last, in seconds since 1970. */
export interface Tried {
  readonly times: number;
  readonly at: number;
}

/** What keeps a resource off a node. */
type Bar = Pick<FailedAction, 'resource' | 'node' | 'task' | 'reason' | 'meaning' | 'at'>;

/** A resource that the cluster is to try again, or for a running one, nodes that are to be free for it again. */
export interface Try {
  readonly resource: string;
  /** Where it runs. */
  readonly runsOn?: string;
  /** The failures to clean up: the latest one on each node where it is retried. */
  readonly failures: readonly Bar[];
  /** The node that does the cleanup, so that only one does. */
  readonly by: string;
  /** Including this one. */
  readonly times: number;
}

const memory = 'retry';
const restMs = 1000;

/**
 * Cleans up failures whose cause may have passed, and that keep a resource off every node or would keep a running one from failing
 * over. `xml`: crm_mon's output. @throws Failure `cluster-refused`, ...
 */
export async function retryResources(xml: string, say: (text: string) => void): Promise<void> {
  const now = Date.now() / 1000;
  const tried = withFields<Record<string, Tried>>(recall(memory), {}) ?? {};
  const due = await dueTries(xml, tried, now, storageOf(await queryCib()));
  if (due.length === 0) return;
  const me = await thisNode();
  const mine = due.filter(({ by }) => by === me);
  // While the cluster is not idle it may still start it elsewhere.
  if (mine.length === 0 || !(await clusterAtRest(restMs))) return;
  for (const { resource, runsOn, failures, times } of mine) {
    tried[runsOn === undefined ? resource : `${resource} beside ${runsOn}`] = { times, at: now };
    remember(memory, tried);
    const why = failures.map(failureText).join('; ');
    say(
      runsOn === undefined
        ? `${resource} is stopped: ${why}. The cause may have passed: the cluster retries`
        : `${resource} runs on ${runsOn}, and the cluster would keep it there: ${why}. The cause may have passed: that is forgotten`,
    );
    await Promise.all(failures.map(({ node }) => forgetFailures(resource, node)));
  }
}

async function forgetFailures(resource: string, node: string): Promise<void> {
  // Without --force those of the whole group go, and with them what keeps another resource off a node for good reason.
  const args = ['--cleanup', '--force', '--resource', resource, '--node', node];
  await runToolOk('crm_resource', args, {}, { timeoutMs: 30_000 });
}

function failureText({ task, node, reason, meaning }: Bar): string {
  return `its ${task} failed on ${node} (${reason || meaning})`;
}

/** The resources that have to run before the group: what mounts the shared directory. Not clones, of which a part may rest. */
function storageOf(cib: Cib): string[] {
  const first = findResource(cib, findConstraint(cib, orderId)?.attributes.first ?? '');
  const found = first?.name === 'group' ? childrenOf(first, 'primitive') : first?.name === 'primitive' ? [first] : [];
  return found.flatMap(({ attributes: { id } }) => id ?? []);
}

/**
 * What is to be tried now. `tried` is what this node remembers of earlier tries, by resource; `storage`: the resources that the group waits
 * for. @throws Failure `unreadable-xml`.
 */
export async function dueTries(
  xml: string,
  tried: Readonly<Record<string, Tried>>,
  now: number,
  storage: readonly string[] = [],
): Promise<Try[]> {
  const { mayAct, maintenanceMode, nodes, failures } = await parseSituation(xml);
  if (!mayAct || maintenanceMode) return [];
  const fit = nodes.filter((node) => node.online && !node.unclean && !node.standby && !node.maintenance);
  const newestFirst = failures
    .filter(({ code }) => code !== ReturnCode.degraded)
    .sort((one, other) => secondsOf(other.at) - secondsOf(one.at));
  const root = await parseXml(xml, 'crm_mon');
  const bars = [...newestFirst, ...reachedThresholds(root)];
  /** The last failure on each node that can run the resource, where its cause may have passed. */
  const failuresOf = (resource: string) =>
    fit
      .flatMap(({ name }) => bars.find((one) => one.resource === resource && one.node === name) ?? [])
      .filter(({ reason }) => mayPass(reason));
  const resources = descendants(root, 'resource');
  const place = nodeOf(shareddata.name, resources);
  const waiting = stopped([...storage, ...groupResources.map(({ name }) => name)], resources, place !== undefined);
  const tries = waiting.flatMap((resource) => tryOf(resource, failuresOf(resource), place, tried[resource], now) ?? []);
  // A failure of minutes ago may bar what runs from the other node for an hour: the management node could not fail over.
  // - All runs: to forget the failure moves nothing, since the group stays where it is (resource-stickiness).
  // - The data is attached nowhere: that other node may be the one that can take it.
  // - The data is attached and a resource is stopped: the group may move once, lest DNS and DHCP run to and fro.
  const pause = place === undefined ? firstPause : firstPauseElsewhere;
  const mayMoveOften = place === undefined || waiting.length === 0;
  const barred = resourceDefinitions.flatMap(({ name: resource }) => {
    const runsOn = nodeOf(resource, resources);
    if (runsOn === undefined) return [];
    return failuresOf(resource).flatMap((failure) => {
      const failedAt = secondsOf(failure.at);
      const before = triesBefore(tried[`${resource} beside ${runsOn}`], failedAt);
      const isDue = !isTooEarly(failedAt, pause * 2 ** before, now) && (before === 0 || mayMoveOften);
      if (failure.node === runsOn || !isDue) return [];
      return [{ resource, runsOn, failures: [failure], by: failure.node, times: before + 1 }];
    });
  });
  return [...tries, ...barred];
}

/** A node whose controller is restarted forgets its failed actions and keeps their fail counts. A retry brings the reason back, if any. */
function reachedThresholds(root: XmlElement): Bar[] {
  return descendants(root, 'resource_history')
    .filter(({ attributes }) => Number(attributes['fail-count']) >= Number(attributes['migration-threshold']))
    .map(({ attributes, parent }) => ({
      resource: attributes.id ?? '',
      node: parent?.attributes.name ?? '',
      task: 'start or monitor',
      reason: '',
      meaning: 'the cluster no longer knows why',
      at: attributes['last-failure'] ?? '',
    }));
}

/** The node on which a resource is started. */
function nodeOf(resource: string, resources: readonly XmlElement[]): string | undefined {
  const started = resources.find(({ attributes: { id, role } }) => id === resource && role === 'Started');
  return started && descendants(started, 'node')[0]?.attributes.name;
}

/** Resources that should run and do not, without those that only wait for one before them in `order`. */
function stopped(order: readonly string[], resources: readonly XmlElement[], hasData: boolean): string[] {
  const isStopped = (id: string) =>
    resources.some(
      ({ attributes }) =>
        attributes.id === id &&
        attributes.role === 'Stopped' &&
        attributes.managed === 'true' &&
        attributes.target_role?.toLowerCase() !== 'stopped',
    );
  const first = order.find(isStopped);
  return [...(first === undefined ? [] : [first]), ...(hasData && isStopped(network.name) ? [network.name] : [])];
}

/**
 * While the data is attached nowhere, nothing runs that a retry could disturb. Later DNS and DHCP run, and a move would interrupt them: so
 * the resource is retried where they are, with growing pauses, and only the second retry is on all nodes where it can run.
 */
function tryOf(
  resource: string,
  failures: readonly Bar[],
  place: string | undefined,
  tried: Tried | undefined,
  now: number,
): Try | undefined {
  const here = failures.filter(({ node }) => node === place);
  const by = (here[0] ?? failures[0])?.node;
  if (by === undefined) return undefined;
  const failedAt = Math.max(...failures.map(({ at }) => secondsOf(at)));
  const before = place === undefined ? 0 : triesBefore(tried, failedAt);
  if (isTooEarly(failedAt, firstPause * 2 ** before, now)) return undefined;
  return { resource, failures: here.length === 0 || before === 1 ? failures : here, by, times: before + 1 };
}

/** How often it was tried without success before it failed at `failedAt`. */
function triesBefore(tried: Tried | undefined, failedAt: number): number {
  return tried && failedAt - tried.at < calm ? tried.times : 0;
}

function isTooEarly(failedAt: number, pause: number, now: number): boolean {
  const since = now - failedAt;
  // A failure with a future time comes from a node whose clock is wrong.
  return since >= 0 && since < Math.min(pause, longestPause);
}

/**
 * The exit reasons that need an administrator: a retry would not help, and would only disturb running services. The cause of any other
 * one may pass. docs/exit-reasons.md has the same for each.
 */
export const needHand: readonly string[] = [
  'bad-parameter',
  'not-root',
  'missing-program',
  'no-host-address',
  'no-hostname',
  'bad-manifest',
  'wrong-set',
  'bad-set-record',
  'wrong-database',
  'data-missing',
  'path-foreign',
  'path-mounted',
  'path-fixed',
  'database-mismatch',
  'bad-cfgloc',
  'sqlite-tables',
  'sqlite-damaged',
  'db-no-server',
  'db-no-data',
  'db-version',
  'data-not-shared',
  'db-owner',
  'db-not-on-vip',
  'db-access',
  'db-tables',
  'service-absent',
  'xcatd-certificates',
];

/** Whether the cause of a failure may pass, by its exit reason. A killed action has no reason of ours. */
export function mayPass(reason: string): boolean {
  const id = /^\[([a-z-]+)\]/.exec(reason)?.[1];
  return id === undefined || !needHand.includes(id);
}
