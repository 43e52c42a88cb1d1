import { readClusterStatus } from '../cluster/state/status';
import { type Finding, findingText, listText } from '../findings/finding';
import { uptimeSeconds } from '../host/clock';
import { blockedPorts, startRecordingProbes, stopRecordingProbes } from '../host/network/firewall-probe';
import { isIPv4 } from '../host/network/ip-address';
import { hostIpInSubnet } from '../host/network/virtual-address';
import { isInstalled } from '../host/programs/run';
import { bootId } from '../host/run-state';
import type { Check } from '../inspection/check';
import { fact, type QueryTable, valueIfKnown } from '../inspection/fact';
import { type Deadline, waitUntil } from '../ocf/deadline';
import { errorText, succeeds } from '../ocf/failure';
import { deleteAttribute, nodeAttributes, setAttribute } from '../pacemaker/node-attributes';
import { dataSetInUse } from '../xcat/attached-data';
import { whyComparisonPending } from './comparison/checks';
import { refreshReport } from './comparison/refresh';
import { readStateIds } from './comparison/report';
import { type ExchangeResult, readinessFactQueries } from './facts';
import { pendingComparisonResult, reasonsNotReady, type TestFacts } from './judge';
import { needsRetest, publishVerdict, type Verdict } from './messages';
import { type Answer, ask, type Occasion } from './questions';
import { probedPorts, readRequirements, unknownRequirements } from './requirements';
import { portsClosedOnBoth } from './web-server';

/** How long to wait for an active node that is working on its answer. */
const answerMs = 90_000;
const moveMs = 15_000;

/** What the test uses of `xcatha-setup check`, which is in a higher layer. */
interface Checks<Known> {
  allFactQueries(
    deadline: Deadline,
  ): QueryTable<Known> & QueryTable<Omit<TestFacts, keyof ReturnType<typeof readinessFactQueries>>>;
  readonly allChecks: readonly Check<Known>[];
}

/**
 * Tests this passive node and publishes the verdict. Does nothing unless the group runs on another node, or while xcatha-setup runs here,
 * because the findings would describe a transient state. @throws Failure as runOk.
 */
export async function testReadiness<Known>(
  { allFactQueries, allChecks }: Checks<Known>,
  last: Verdict | undefined,
  occasion: Occasion,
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
  const own = hostIpInSubnet({ ...settings, nic: undefined }, valueIfKnown(await site.addresses()) ?? [])?.ip;
  const parties = { activeNode, own, virtual: settings.ip };
  const { remarks, activeAt, closedPorts, isActiveListed, ...found } = await exchange(
    parties,
    last,
    occasion,
    deadline,
  );
  const unansweredSince = activeAt === undefined ? (last?.unansweredSince ?? uptime) : undefined;
  const exchanged = { ...found, unansweredSeconds: uptime - (unansweredSince ?? uptime) };
  if (dataSetInUse() || (await site.atWork()) !== undefined) return untested;
  // The active node has listed itself before it answered, so this listing has the same scope.
  const listed = await fact(() => refreshReport(occasion, deadline))();
  const stateIds = await readStateIds(deadline);
  const at = Math.round(Date.now() / 1000);
  const comparison = 'why' in listed ? async () => listed : site.comparison;
  const questions = { ...site, ...readinessFactQueries(exchanged, cluster, settings, deadline), comparison };
  const faults = await reasonsNotReady(questions, allChecks);
  const compared = valueIfKnown(await comparison());
  const diskRemarks = valueIfKnown(await questions.disks())?.remarks ?? [];
  if ((await readClusterStatus({ deadline })).activeNode !== activeNode) return untested;
  const { blocked } = exchanged;
  const pending = compared ? whyComparisonPending(compared, cluster.node, activeNode) : [];
  const progress = pendingComparisonResult(pending, uptime, last?.uncomparedSince);
  const reasons = [...faults, ...progress.reasons];
  const verdict = {
    boot: bootId(),
    uptime,
    at,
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

interface Parties {
  readonly activeNode: string;
  /** This node's address in the network of the virtual one. */
  readonly own: string | undefined;
  readonly virtual: string;
}

/** What the exchange gives the rules, and what goes into the verdict as it is. */
type Exchanged = ExchangeResult &
  Pick<Verdict, 'activeAt' | 'remarks' | 'closedPorts'> &
  Pick<Answer<'report'>, 'isActiveListed'>;

/** Asks the active node to publish its requirements and its time, and to send packets that test this node's firewall. */
async function exchange(
  { activeNode, own, virtual }: Parties,
  last: Verdict | undefined,
  occasion: Occasion,
  deadline: Deadline,
): Promise<Exchanged> {
  const hasNft = isInstalled('nft');
  const address = hasNft && own !== undefined && isIPv4(own) ? own : undefined;
  const lacking = hasNft ? 'no IPv4 address' : 'no nft';
  try {
    let obstacle = address
      ? await startRecordingProbes({ own: address, virtual }, deadline).then(() => undefined, errorText)
      : lacking;
    const asked = Date.now() / 1000;
    const details = { occasion, address: obstacle ? undefined : address };
    const answer = await ask(activeNode, 'requirements', details, deadline.within(answerMs)).catch(() => undefined);
    const activeAt = answer?.at;
    const needs = await readRequirements(activeNode, deadline);
    // Keep the last result, because an incomplete test must not clear a fault. Drop it if the firewall cannot be tested at all.
    let blocked = address ? (last?.blocked ?? []) : [];
    if (activeAt === undefined || !needs)
      return {
        activeNode,
        needs,
        blocked,
        clockAhead: 0,
        remarks: [unansweredRemark(activeNode, needs !== undefined)],
      };
    const clockAhead = minimumClockOffset(asked, Date.now() / 1000, activeAt);
    try {
      if (!obstacle) blocked = await blockedPorts(probedPorts(needs), deadline);
    } catch (error) {
      obstacle = errorText(error);
    }
    const { closed, untested } = await portsClosedOnBoth(needs.web, blocked, virtual, last?.blocked ?? []);
    return {
      activeNode,
      needs,
      blocked: blocked.filter(({ port }) => !closed.includes(port)),
      closedPorts: closed,
      clockAhead,
      activeAt,
      isActiveListed: answer?.isListed,
      remarks: [
        ...untestedRemarks(activeNode, obstacle, unknownRequirements(needs)),
        ...untested.map(
          (port) => `tcp port ${port} is blocked here, and ${activeNode} did not answer whether it is open there`,
        ),
      ],
    };
  } finally {
    await stopRecordingProbes(deadline);
  }
}

/** Requirements that the active node has published earlier can be tested without its answer. */
function unansweredRemark(activeNode: string, hasRequirements: boolean): string {
  const what = hasRequirements
    ? 'the firewall and the clock'
    : 'programs, Perl modules, ports, accounts, versions and the clock';
  return `not tested, because ${activeNode} did not answer: ${what}`;
}

/** What could not be tested although the active node has answered. */
function untestedRemarks(
  activeNode: string,
  firewallObstacle: string | undefined,
  unknown: readonly string[],
): string[] {
  return [
    ...(firewallObstacle ? [`the firewall was not tested: ${firewallObstacle}`] : []),
    ...(unknown.length > 0 ? [`${listText(unknown)} were not tested: ${activeNode} could not list them`] : []),
  ];
}

/**
 * Returns the smallest possible offset of the local clock from another clock, which showed `other` at some local time between `from` and
 * `to`. Positive if the local clock is ahead.
 */
export function minimumClockOffset(from: number, to: number, other: number): number {
  return Math.max(0, from - other) + Math.min(0, to - other);
}
