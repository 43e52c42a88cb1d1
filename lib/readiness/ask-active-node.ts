import { listText } from '../findings/finding';
import { uptimeSeconds } from '../host/clock';
import { blockedPorts, startRecordingProbes, stopRecordingProbes } from '../host/network/firewall-probe';
import { isIPv4 } from '../host/network/ip-address';
import { isInstalled } from '../host/programs/run';
import type { Deadline } from '../ocf/deadline';
import { errorText } from '../ocf/failure';
import type { ExchangeResult } from './facts';
import type { Verdict } from './messages';
import { type Answer, ask, type Occasion } from './questions';
import { probedPorts, readRequirements, unknownRequirements } from './requirements';
import { portsClosedOnBoth } from './web-server';

// The part of the readiness test that needs the active node. answer.ts is the other side.

/** How long to wait for an active node that is working on its answer. */
const answerMs = 90_000;

interface Parties {
  readonly activeNode: string;
  /** This node's address in the network of the virtual one. */
  readonly own: string | undefined;
  readonly virtual: string;
}

/** What the exchange gives the rules, and what goes into the verdict as it is. */
type Exchanged = ExchangeResult &
  Pick<Verdict, 'activeAt' | 'unansweredSince' | 'remarks' | 'closedPorts'> &
  Pick<Answer<'report'>, 'isActiveListed'>;

/** Asks the active node to publish its requirements and its time, and to send packets that test this node's firewall. */
export async function askActiveNode(
  { activeNode, own, virtual }: Parties,
  last: Verdict | undefined,
  occasion: Occasion,
  deadline: Deadline,
): Promise<Exchanged> {
  const uptime = uptimeSeconds();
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
        ...(activeAt === undefined && unansweredTimes(last, uptime)),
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

function unansweredTimes(last: Verdict | undefined, uptime: number) {
  const unansweredSince = last?.unansweredSince ?? uptime;
  return { unansweredSince, unansweredSeconds: uptime - unansweredSince };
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
