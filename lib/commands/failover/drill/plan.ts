import { groupId } from '../../../cluster/configuration/model';
import { isStarted } from '../../../cluster/state/status';
import { addHeading, listText, mergeFindings, toFailure } from '../../../findings/finding';
import { isIPv4 } from '../../../host/network/ip-address';
import { isInstalled } from '../../../host/programs/run';
import { trackWait } from '../../../host/waiting';
import { configuredSettings, type Settings } from '../../../inspection/facts/settings';
import { simulateMove } from '../../../inspection/placement/simulation';
import { Deadline, pollUntil } from '../../../ocf/deadline';
import { Failure } from '../../../ocf/failure';
import { pacemakerRuns } from '../../../pacemaker/installation';
import { askForReports, readReadiness } from '../../../readiness/exchange';
import { readVerdicts } from '../../../readiness/messages';
import { type Requirements, readRequirements } from '../../../readiness/requirements';
import { isExemptFromReporting, type Readiness, readinessText, withoutFailedDrill } from '../../../readiness/verdict';
import { type ServiceName, serviceNames } from '../../../resources/services/catalogue';
import { managedServices } from '../../../resources/services/required/managed-services';
import type { RequestedMove } from '../constraint';
import { type FailoverState, readFailoverState, requireTargetNodes } from '../failover-state';
import { requireFreeSpace } from '../free-space';
import type { FailoverOptions } from '../plan';
import { stickinessBan } from '../stickiness';
import { answersNtp, servedPorts } from './service-tests';

/** A drill that has passed its preconditions. Nothing has been changed yet. */
export interface DrillPlan {
  /** The state of the cluster after the readiness test. */
  readonly found: FailoverState;
  /** The parameters of the registered resources. */
  readonly parameters: FailoverState['parameters'];
  /** The main virtual address. */
  readonly ip: string;
  /** The shared directory. */
  readonly directory: string;
  /** The active node, to which the drill moves the group back. */
  readonly home: string;
  /** The node that is to take over. */
  readonly passive: string;
  /** Set if stickiness holds the group on the active node against a preference. */
  readonly ban: RequestedMove | undefined;
  /** The result of the passive node's readiness test, as a sentence. */
  readonly readiness: string;
  /** The node on which the first move stops the services, and whether this command runs there. */
  readonly stops: { readonly node: string; readonly isHere: boolean };
  /** The further virtual IPv4 addresses. */
  readonly extraIps: readonly string[];
  /** The services that are in use, and so are tested. */
  readonly services: readonly ServiceName[];
  /** The URLs that compute nodes are given, if the active node has reported them. */
  readonly web: Requirements['web'];
  /** Undefined if the active node has not reported them. */
  readonly serviceNodes: Requirements['serviceNodes'];
  /** The web server's other ports that clients reach now. */
  readonly webPorts: readonly number[];
  /** The ids of the running resources of the site's units. */
  readonly units: readonly string[];
}

const planningMs = 300_000;
const testingMs = 90_000;

/**
 * Runs the passive node's readiness test and finds the services in use. With `force` or `isTested`, the last test result is used.
 * `beforeTest` is called once a move is known to be possible, while the administrator still has time to interrupt.
 * @throws Failure `cluster-down`, `not-running`, `standby-not-ready`; as readFailoverState, requireTargetNodes and requireFreeSpace.
 */
export async function planDrill(
  { force, dryRun }: FailoverOptions,
  isTested: boolean,
  beforeTest: () => Promise<void>,
): Promise<DrillPlan> {
  if (!pacemakerRuns()) throw new Failure('cluster-down', 'a drill needs Pacemaker, which does not run on this node');
  const deadline = Deadline.in(planningMs);
  const before = await readFailoverState(deadline, force);
  // Fail at once if no move is possible, without waiting for the readiness test.
  const tested = listText((await nodesOf(before, force, deadline)).candidates);
  await beforeTest();
  const test = async () =>
    readReadiness(before, deadline, force || isTested ? undefined : await askForReports(before, 'check'));
  // A test is incomplete while a host is still reading its files.
  const isComplete = (all: readonly Readiness[]) => force || dryRun || isTested || !all.some(isExemptFromReporting);
  const verdicts = await trackWait(`the readiness test of ${tested}`, () =>
    pollUntil(test, (all) => Boolean(isComplete(all)), deadline.within(testingMs), 2000),
  );
  const failoverState = await readFailoverState(deadline, force);
  const { home, candidates, forecast } = await nodesOf(failoverState, force, deadline);
  const ofCandidates = verdicts.filter(({ node }) => candidates.includes(node)).map(withoutFailedDrill);
  const verdict = ofCandidates.find(({ state }) => state === 'ready') ?? ofCandidates[0];
  const passive = verdict?.node ?? candidates[0] ?? '';
  const readiness = verdict ? readinessText(verdict) : `${passive} has not tested its readiness`;
  const isReady = verdict !== undefined && (dryRun ? verdict.reasons.length === 0 : verdict.state === 'ready');
  if (!isReady && !force) {
    const refusal = `nothing was moved: ${readiness}`;
    if (verdict?.reasons.length)
      throw toFailure('standby-not-ready', addHeading(refusal, mergeFindings(...verdict.reasons)));
    throw new Failure('standby-not-ready', [refusal, ...(verdict?.remarks ?? [])].join('; '));
  }
  const { node, cib, parameters, situation } = failoverState;
  if (!force) await requireFreeSpace(failoverState, deadline);
  const { ip, extraVips, directory, database } = configuredSettings(cib) as Settings;
  const { web, serviceNodes } = (await readRequirements(home, deadline)) ?? {};
  const closedPorts = (await readVerdicts(deadline)).get(passive)?.closedPorts;
  return {
    found: failoverState,
    parameters,
    ip,
    directory,
    home,
    passive,
    ban: stickinessBan(forecast, passive),
    readiness,
    stops: { node: home, isHere: home === node },
    extraIps: extraVips.map((extra) => extra.ip).filter(isIPv4),
    services: await servicesInUse(failoverState, ip, directory, deadline),
    web,
    serviceNodes: database === 'sqlite' ? [] : serviceNodes,
    webPorts: await servedPorts(ip, web, closedPorts),
    units: situation.units.filter(isStarted).map(({ id }) => id),
  };
}

/** Returns the active node, the possible targets and the forecast of the move. A drill that is run on a passive node targets that node. */
async function nodesOf(failoverState: FailoverState, force: boolean | undefined, deadline: Deadline) {
  const home = failoverState.situation.activeNode;
  if (home === undefined) {
    throw new Failure('not-running', `${groupId} is not completely started on one node: see xcatha-setup status`);
  }
  const isHome = home === failoverState.node;
  const to = isHome ? failoverState.clusterNodes.filter((node) => node !== home) : [failoverState.node];
  const forecast = await simulateMove(failoverState, { to, isHeld: true }, deadline);
  const candidates = requireTargetNodes(failoverState, isHome ? 'deactivate' : 'activate', forecast, force);
  return { home, candidates, forecast };
}

/** @throws Failure `services-unknown`. */
async function servicesInUse(
  failoverState: FailoverState,
  ip: string,
  directory: string,
  deadline: Deadline,
): Promise<ServiceName[]> {
  const { activeNode } = failoverState.situation;
  const services = await managedServices(failoverState.parameters, activeNode, directory, deadline);
  if (!services) {
    throw new Failure('services-unknown', `${activeNode} does not report its services: run the drill on that node`);
  }
  const names = new Set(services.running.map(({ name }) => name));
  // TFTP is never reported as running, because xcatd starts a server itself if xcatha does not.
  if (services.asked.includes('tftp') && isInstalled('in.tftpd')) names.add('tftp');
  // Most hosts run a time service only as a client.
  if (names.has('ntp') && !(await answersNtp(ip))) names.delete('ntp');
  return serviceNames.filter((name) => names.has(name));
}
