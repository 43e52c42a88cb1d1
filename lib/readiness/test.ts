import { readClusterStatus } from '../cluster/state/status';
import { type Finding, findingText } from '../findings/finding';
import { uptimeSeconds } from '../host/clock';
import { lockHolder } from '../host/lock';
import { hostIpInSubnet } from '../host/network/virtual-address';
import { bootId, locks } from '../host/run-state';
import type { Check } from '../inspection/check';
import { type Fact, fact, once, type QueryTable, valueIfKnown } from '../inspection/fact';
import { type Deadline, waitUntil } from '../ocf/deadline';
import { succeeds } from '../ocf/failure';
import { deleteAttribute, nodeAttributes, setAttribute } from '../pacemaker/node-attributes';
import { dataSetInUse } from '../xcat/attached-data';
import { askActiveNode } from './ask-active-node';
import { whyComparisonPending } from './comparison/checks';
import { refreshReport } from './comparison/refresh';
import { readStateIds } from './comparison/report';
import { readinessFactQueries } from './facts';
import { pendingComparisonResult, reasonsNotReady, type TestFacts } from './judge';
import { needsRetest, publishVerdict, type Verdict } from './messages';
import type { Answer, Occasion } from './questions';

const moveMs = 15_000;

/** What the test uses of `xcatha-setup check`, which is in a higher layer. */
interface Checks<Known> {
  allFactQueries(
    deadline: Deadline,
  ): QueryTable<Known> & QueryTable<Omit<TestFacts, keyof ReturnType<typeof readinessFactQueries>>>;
  readonly allChecks: readonly Check<Known>[];
}

interface TestRequest {
  readonly last: Verdict | undefined;
  readonly occasion: Occasion;
  /** Publishes this node's report, unless it has been called before. */
  readonly report: () => Promise<Fact<unknown>>;
}

/**
 * Tests this passive node and publishes the verdict. Does nothing unless the group runs on another node, or while xcatha-setup runs here,
 * because the findings would describe a transient state. @throws Failure as runOk.
 */
export async function testReadiness<Known>(
  { allFactQueries, allChecks }: Checks<Known>,
  { last, occasion, report }: TestRequest,
  say: (line: string) => void,
  deadline: Deadline,
): Promise<Answer<'report'>> {
  const untested = { isTested: false };
  if (!last && occasion === 'timer') await awaitActiveNode(deadline);
  const uptime = uptimeSeconds();
  const site = allFactQueries(deadline);
  const cluster = valueIfKnown(await site.cluster());
  const settings = await site.settings();
  const activeNode = cluster?.situation.activeNode;
  if (!cluster || !settings || activeNode === undefined || activeNode === cluster.node) return untested;
  if (isTransient()) return untested;
  const own = hostIpInSubnet({ ...settings, nic: undefined }, valueIfKnown(await site.addresses()) ?? [])?.ip;
  const exchanged = once(() => askActiveNode({ activeNode, own, virtual: settings.ip }, last, occasion, deadline));
  const reportedIds = once(() => report().then(() => readStateIds(deadline)));
  const afterExchange = once(async () => {
    const [, , listed] = await Promise.all([exchanged(), reportedIds(), report()]);
    // The active node has listed itself before it answered. If its scope has changed, this node has to list itself again.
    const listedAgain = await fact(() => refreshReport('known' in listed ? 'timer' : occasion, deadline))();
    return { listed: listedAgain, active: (await readStateIds(deadline)).active };
  });
  const comparison = async () => {
    const { listed } = await afterExchange();
    return 'why' in listed ? listed : site.comparison();
  };
  const questions = {
    ...site,
    ...readinessFactQueries(exchanged, cluster, settings, deadline),
    comparison,
    descriptions: () => afterExchange().then(site.descriptions),
  };
  // The rules that need nothing of the active node run while it works on its answer. They begin after this node's report, so that the
  // verdict covers every change that has gone into its state id.
  const [faults, { active }] = await Promise.all([
    reportedIds().then(() => reasonsNotReady(questions, allChecks)),
    afterExchange(),
    // The next test must not begin while this one records probes.
  ]).finally(exchanged);
  const stateIds = [(await reportedIds()).own, active].filter((id) => id !== undefined);
  const { remarks, activeAt, unansweredSince, blocked, closedPorts, isActiveListed } = await exchanged();
  const compared = valueIfKnown(await comparison());
  const diskRemarks = valueIfKnown(await questions.disks())?.remarks ?? [];
  if ((await readClusterStatus({ deadline })).activeNode !== activeNode || isTransient()) return untested;
  const pending = compared ? whyComparisonPending(compared, cluster.node, activeNode) : [];
  const progress = pendingComparisonResult(pending, uptime, last?.uncomparedSince);
  const reasons = [...faults, ...progress.reasons];
  const verdict = {
    boot: bootId(),
    uptime,
    at: Math.round(Date.now() / 1000),
    activeAt,
    unansweredSince,
    isCompared: pending.length === 0,
    uncomparedSince: progress.since,
    stateIds,
    reasons,
    remarks: [...remarks, ...diskRemarks, ...progress.remarks],
    blocked,
    closedPorts,
  };
  await publishVerdict(verdict, deadline);
  await announceResult(verdict, last, say);
  return { isTested: true, isActiveListed };
}

function isTransient(): boolean {
  return dataSetInUse() !== undefined || lockHolder(locks.setup) !== undefined;
}

/** Updates the public attribute, and logs the result if other rules fail than in the last test. */
async function announceResult(verdict: Verdict, last: Verdict | undefined, say: (line: string) => void): Promise<void> {
  const { reasons } = verdict;
  if (needsRetest(verdict)) {
    await succeeds(deleteAttribute(nodeAttributes.ready));
    return;
  }
  await succeeds(setAttribute(nodeAttributes.ready, summary(reasons)));
  if (summary(reasons) === summary(last?.reasons ?? [])) return;
  if (reasons.length === 0) say('this node is ready to take over again');
  for (const reason of reasons) say(`this node is not ready: ${findingText(reason)}`);
}

function summary(reasons: readonly Finding[]): string {
  return reasons.length === 0 ? 'yes' : `no: ${[...new Set(reasons.map(({ id }) => id))].join()}`;
}

/** Waits for a move that is under way, so that the node that the group has left is tested as soon as it ends. */
async function awaitActiveNode(deadline: Deadline): Promise<void> {
  const hasSettled = () =>
    readClusterStatus({ deadline }).then(
      ({ activeNode }) => activeNode !== undefined,
      () => true,
    );
  await waitUntil(hasSettled, deadline.within(moveMs), 3000);
}
