import { randomUUID } from 'node:crypto';
import { tryParseJson } from '../../host/files/json';
import { failureCause, run } from '../../host/programs/run';
import { selfCommand } from '../../host/programs/self';
import { isActive } from '../../host/programs/units';
import { afterXcatd } from '../../inspection/after-xcatd';
import { NotApplicable, type Results, valueIfKnown, valueOrSkip } from '../../inspection/fact';
import { factWrappers } from '../../inspection/fact-wrappers';
import type { Cluster } from '../../inspection/facts/cluster';
import { allVirtualAddresses } from '../../inspection/facts/settings';
import type { FactQueries, Facts } from '../../inspection/queries';
import { Deadline, waitUntil } from '../../ocf/deadline';
import { nodeAttributes, readAttribute, setAttribute } from '../../pacemaker/node-attributes';
import { isSetUp } from '../../xcat/records/local-data-set';
import { comparisons, type HostComparison, runComparisons } from './comparisons';
import type { Listing } from './listing';
import { makePair } from './pair';
import { compareTimer, type RefreshRequest, refreshReport, reportKey } from './refresh';
import { type ReadError, readHeaders, readListing } from './report';
import { readScope, type TableScope } from './scope';

/** A node whose timer runs confirms its report more often than this, in seconds. */
export const staleSeconds = 1200;
/** Nearly two periods of xcatha-compare.timer. */
const answerMs = 55_000;
const readAgainMs = 5000;

/** The last report of another node. */
export type Peer =
  | { readonly node: string; readonly at: number; readonly listing: Listing }
  | { readonly node: string; readonly obstacle: ReadError | 'damaged' };

export interface NodeListings {
  /** This node's listing, as of now. Undefined if it has no key. */
  readonly own: Listing | undefined;
  readonly others: readonly Peer[];
  readonly timerRuns: boolean | undefined;
  /** Why the files that xCAT's tables name could not be listed anew, although xcatd has answered other requests. */
  readonly tablesError?: string | undefined;
}

export type ComparisonFacts = Facts & Results<ReturnType<typeof comparisonFactQueries>>;

export function comparisonFactQueries(site: FactQueries, deadline: Deadline) {
  const { ofSetup, ofXcat } = factWrappers(site);
  const tables = ofXcat(async (_, directory) => {
    const settings = await site.settings();
    if (!settings || directory === undefined || (await site.role()) !== 'active') return undefined;
    const virtual = allVirtualAddresses(settings).map(({ ip }) => ip);
    const rows = valueOrSkip(await site.tables());
    return readScope(rows, { directory, virtual, isFromCheck: true }, afterXcatd(deadline));
  });
  return {
    /** What the nodes report of the files and settings that stay on each. */
    comparison: ofSetup(async () => {
      if ((await site.role()) === 'plain' || !isSetUp()) throw new NotApplicable('this node is not set up');
      const scope = await tables();
      const listings = await freshComparison(valueIfKnown(await site.cluster()), valueIfKnown(scope));
      // If xcatd answers nothing, xcatd-answers reports that.
      const hasFailed = 'why' in scope && scope.applies !== false && 'known' in (await site.tables());
      return hasFailed ? { ...listings, tablesError: scope.why } : listings;
    }),
  };
}

/**
 * Lists this node now. Before a difference is reported, the other node is asked for a new listing, because the administrator may have just
 * changed both. That wait has its own time limit.
 */
export async function freshComparison(
  cluster: Cluster | undefined,
  tables: TableScope | undefined,
  chosen: readonly Pick<HostComparison, 'judge'>[] = comparisons,
): Promise<NodeListings> {
  if (!cluster) throw new NotApplicable('the nodes report through the cluster, which does not answer');
  const limit = () => Deadline.in(30_000);
  const timerRuns = await isActive(compareTimer, limit());
  const compare = async (): Promise<NodeListings> => ({
    own: await ownListing({ isFromCheck: true, tables }, Deadline.in(answerMs)),
    others: await readPeers(cluster, reportKey(), limit()),
    timerRuns,
  });
  const first = await compare();
  const awaited = first.others
    .filter((peer) => isWorthAsking(cluster, first.own, peer, chosen))
    .map(({ node }) => node);
  if (awaited.length === 0) return first;
  await setAttribute(nodeAttributes.listingDemand, randomUUID().slice(0, 8));
  await awaitListings(awaited);
  return compare();
}

/** Waits, within a limit, until these nodes have met every demand for a new listing. */
export async function awaitListings(nodes: readonly string[]): Promise<void> {
  const haveAnswered = async () => {
    const limit = Deadline.in(30_000);
    const demands = [...(await readAttribute(nodeAttributes.listingDemand, limit)).values()];
    const heads = await readHeaders(reportKey(), limit);
    return nodes
      .map((node) => heads.get(node))
      .every((head) => typeof head !== 'object' || demands.every((demand) => head.demands.includes(demand)));
  };
  await waitUntil(haveAnswered, Deadline.in(answerMs), 1000);
}

function isWorthAsking(
  { node, situation }: Cluster,
  own: Listing | undefined,
  peer: Peer,
  chosen: readonly Pick<HostComparison, 'judge'>[],
): boolean {
  if ('obstacle' in peer) return peer.obstacle === 'damaged';
  if (!own || Math.abs(Date.now() / 1000 - peer.at) >= staleSeconds) return false;
  const pair = makePair({ ...own, node }, { ...peer.listing, node: peer.node }, situation.activeNode);
  return runComparisons(chosen, pair).some(
    ({ severity, pending = [] }) => pending.length > 0 || !['ok', 'skipped'].includes(severity),
  );
}

/** Like freshComparison, for the readiness test. The active node has listed itself before it answered. */
export async function publishedComparison(cluster: Cluster, deadline: Deadline): Promise<NodeListings> {
  const own = await refreshReport({}, deadline);
  return { own, others: await readPeers(cluster, reportKey(), deadline), timerRuns: true };
}

/** The reports of the other nodes. */
export async function readPeers(
  { node: own, clusterNodes }: Pick<Cluster, 'node' | 'clusterNodes'>,
  key: Buffer | undefined,
  deadline: Deadline,
): Promise<Peer[]> {
  const isOther = (node: string) => node !== own && clusterNodes.includes(node);
  let peers: Peer[] = [];
  const areWhole = async () => {
    peers = [];
    for (const [node, head] of [...(await readHeaders(key, deadline))].filter(([name]) => isOther(name))) {
      if (typeof head === 'string') {
        peers.push({ node, obstacle: head });
        continue;
      }
      const listing = key && (await readListing(node, head, key, deadline));
      peers.push(listing ? { node, at: head.at, listing } : { node, obstacle: 'damaged' });
    }
    return peers.every((peer) => !('obstacle' in peer) || peer.obstacle !== 'damaged');
  };
  await waitUntil(areWhole, deadline.within(readAgainMs), 1000);
  return peers;
}

/** Measures in a child process, because a file may be on hung storage. */
async function ownListing(demand: RefreshRequest, deadline: Deadline): Promise<Listing | undefined> {
  const [program = '', ...args] = selfCommand(['compare', '--now']);
  const result = await run(program, args, { input: JSON.stringify(demand), deadline });
  if (result.code !== 0) throw new Error(`the local files could not be read: ${failureCause(result)}`);
  return (tryParseJson(result.stdout) as Listing | null) ?? undefined;
}
