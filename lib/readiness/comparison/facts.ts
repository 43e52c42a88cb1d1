import { jsonValue } from '../../host/files/json';
import { failureCause, run } from '../../host/programs/run';
import { selfCommand } from '../../host/programs/self';
import { isTriggerActive } from '../../host/programs/units';
import type { Deadline } from '../../ocf/deadline';
import { type Answers, NotApplicable, valueIfKnown, valueOrSkip } from '../../site/fact';
import type { Cluster } from '../../site/facts/cluster';
import { type Facts, factWrappers, type SiteQuestions } from '../../site/site';
import { compareTimer, type Demand, refreshReport } from './refresh';
import { areComparable, type NodeReport, type Report, readReports } from './report';
import { readScope, type Scope } from './scope';

/** A node whose timer runs confirms its report more often than this, in seconds. */
export const staleSeconds = 1200;
/** Two periods of xcatha-compare.timer. */
const answerMs = 60_000;

export interface Comparison {
  /** This node's report, as of now. */
  readonly own: Report;
  /** The last reports of the other nodes. */
  readonly others: readonly NodeReport[];
  readonly timerRuns: boolean;
}

export type ComparisonFacts = Facts & Answers<ReturnType<typeof comparisonQuestions>>;

export function comparisonQuestions(site: SiteQuestions, deadline: Deadline) {
  const { ofSetup, ofXcat } = factWrappers(site);
  const scope = ofXcat(async (_, directory) =>
    directory !== undefined && (await site.role()) === 'active'
      ? readScope(valueOrSkip(await site.tables()), directory, deadline)
      : undefined,
  );
  return {
    /** What the nodes report of the files and settings that stay on each. */
    comparison: ofSetup(async () =>
      freshComparison(valueIfKnown(await site.cluster()), valueIfKnown(await scope()), deadline),
    ),
  };
}

/** Refreshes this node's report. Where another node has yet to answer it, as after a change of a synclist, waits for that node's timer. */
async function freshComparison(
  cluster: Cluster | undefined,
  scope: Scope | undefined,
  deadline: Deadline,
): Promise<Comparison> {
  if (!cluster) throw new NotApplicable('the nodes report through the cluster, which does not answer');
  const timerRuns = await isTriggerActive(compareTimer, deadline);
  const patience = deadline.reserving(10_000).within(answerMs);
  let own = await ownReport({ scope }, deadline);
  for (;;) {
    const others = await otherReports(cluster, deadline);
    const awaited = others.filter((other) => !areComparable(own, other) && Date.now() / 1000 - other.at < staleSeconds);
    if (awaited.length === 0 || patience.passed()) return { own, others, timerRuns };
    await patience.sleep(1000);
    if (awaited.some(({ key, version }) => version > own.version || !(key in own.digests)))
      own = await ownReport({ scope }, deadline);
  }
}

/** Like freshComparison, for the timer: measures only what is due, and does not wait for other nodes. */
export async function publishedComparison(cluster: Cluster, deadline: Deadline): Promise<Comparison> {
  const own = await refreshReport(undefined, deadline);
  if (!own) throw new NotApplicable('this node is not set up');
  return { own, others: await otherReports(cluster, deadline), timerRuns: true };
}

async function otherReports(cluster: Cluster, deadline: Deadline): Promise<NodeReport[]> {
  return (await readReports(deadline)).filter(
    ({ node }) => node !== cluster.node && cluster.clusterNodes.includes(node),
  );
}

/** Makes the report in a child process, because a synclist source may be on hung storage. */
async function ownReport(demand: Demand, deadline: Deadline): Promise<Report> {
  const [program = '', ...args] = selfCommand(['compare', '--now']);
  const result = await run(program, args, { input: JSON.stringify(demand), deadline });
  if (result.code !== 0) throw new Error(`the local files could not be read: ${failureCause(result)}`);
  const report = jsonValue(result.stdout) as Report | undefined;
  if (!report) throw new NotApplicable('this node is not set up');
  return report;
}
