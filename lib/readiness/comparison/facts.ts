import { isActive } from '../../host/programs/units';
import { NotApplicable, type Results, valueIfKnown } from '../../inspection/fact';
import { factWrappers } from '../../inspection/fact-wrappers';
import type { Cluster } from '../../inspection/facts/cluster';
import type { FactQueries, Facts } from '../../inspection/queries';
import { type Deadline, waitUntil } from '../../ocf/deadline';
import type { ReadError } from '../../pacemaker/attribute-records';
import { isSetUp } from '../../xcat/records/local-data-set';
import type { Listing } from './listing';
import { compareTimer } from './refresh';
import { readHeaders, readListing, reportKey } from './report';

/** A node whose timer runs confirms its report more often than this, in seconds. */
export const staleSeconds = 1200;
const readAgainMs = 5000;

/** The last report of a node. */
export type Peer =
  | { readonly node: string; readonly at: number; readonly listing: Listing }
  | { readonly node: string; readonly obstacle: ReadError };

export interface NodeListings {
  /** This node's listing. Undefined if it has no key. */
  readonly own: Listing | undefined;
  readonly others: readonly Peer[];
  readonly timerRuns: boolean | undefined;
  /** Why the files that xCAT's tables name could not be listed anew, although xcatd has answered other requests. */
  readonly tablesError?: string | undefined;
}

export type ComparisonFacts = Facts & Results<ReturnType<typeof comparisonFactQueries>>;

/** `whyOutdated`: the active node was asked for a new report, and has not published one. */
export function comparisonFactQueries(site: FactQueries, deadline: Deadline, whyOutdated?: string) {
  return {
    /** What the nodes report of the files and settings that stay on each. */
    comparison: factWrappers(site).ofSetup(async (): Promise<NodeListings> => {
      const role = await site.role();
      if (role === 'plain' || !isSetUp()) throw new NotApplicable('this node is not set up');
      const cluster = valueIfKnown(await site.cluster());
      if (!cluster) throw new NotApplicable('the nodes report through the cluster, which does not answer');
      if (whyOutdated) throw new Error(`${whyOutdated}; see systemctl status ${compareTimer} xcatha-answer there`);
      const listings = await readComparison(cluster, deadline);
      const { tablesError } = listings.own ?? {};
      // If xcatd answers nothing, xcatd-answers reports that.
      return tablesError && 'known' in (await site.tables()) ? { ...listings, tablesError } : listings;
    }),
  };
}

/** The published reports of this node and the others. @throws Error if this node has a key, but no report. */
export async function readComparison({ node, clusterNodes }: Cluster, deadline: Deadline): Promise<NodeListings> {
  const key = reportKey();
  const [all, timerRuns] = await Promise.all([
    readReports(clusterNodes, key, deadline),
    isActive(compareTimer, deadline),
  ]);
  const own = all.filter((one) => 'listing' in one).find((one) => one.node === node)?.listing;
  if (key && !own) throw new Error('this node has not listed its files: see journalctl -u xcatha-compare');
  return { own, others: all.filter((one) => one.node !== node), timerRuns };
}

/** The reports of those of the nodes that have one. */
export async function readReports(
  nodes: readonly string[],
  key: Buffer | undefined,
  deadline: Deadline,
): Promise<Peer[]> {
  let peers: Peer[] = [];
  const areWhole = async () => {
    peers = [];
    for (const [node, header] of [...(await readHeaders(key, deadline))].filter(([name]) => nodes.includes(name))) {
      if (typeof header === 'string') {
        peers.push({ node, obstacle: header });
        continue;
      }
      const listing = key && (await readListing(node, header, key, deadline));
      peers.push(listing ? { node, at: header.at, listing } : { node, obstacle: 'damaged' });
    }
    return peers.every((peer) => !('obstacle' in peer) || peer.obstacle !== 'damaged');
  };
  await waitUntil(areWhole, deadline.within(readAgainMs), 500);
  return peers;
}
