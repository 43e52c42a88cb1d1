import { runStage } from '../../../changes/runner/runner';
import { unitIdPrefix } from '../../../cluster/configuration/colocated';
import { groupId } from '../../../cluster/configuration/model';
import { groupFailures } from '../../../cluster/state/failures';
import { type ClusterStatus, isStarted, readClusterStatus } from '../../../cluster/state/status';
import { type Finding, listText, type Message, mergeFindings, toError, toMessage } from '../../../findings/finding';
import { queryCluster } from '../../../inspection/facts/cluster';
import { savedOrLocalSite } from '../../../inspection/facts/local-xcat';
import { simulateMove } from '../../../inspection/placement/simulation';
import { takeoverObstacles } from '../../../inspection/rules/takeover-obstacles';
import { Deadline, waitUntil } from '../../../ocf/deadline';
import { errorText, Failure } from '../../../ocf/failure';
import type { Options } from '../../../options';
import { clearFailedDrill, noteFailedDrill } from '../../../readiness/failed-drill';
import { catalogue, type ServiceName } from '../../../resources/services/catalogue';
import { type SiteTable, unknownSite } from '../../../xcat/client';
import { clearConstraint, clearMove, type RequestedMove, requestMove, requireNoConcurrentMove } from '../constraint';
import { requireNoFailedStop } from '../incidents';
import type { FailoverIo } from '../plan';
import { RequestWait } from '../running-requests';
import { banUntilMoved, stickinessBan } from '../stickiness';
import { moveFailure, waitUntilSettled, waitWithProgress } from '../with-pacemaker';
import { startCleanupUnit } from './cleanup-unit';
import { servicesToTest, type UntestedService } from './coverage';
import type { DrillPlan } from './plan';
import { type ServedUrl, servedUrls, type TestResult, testService, testServiceNodes } from './service-tests';

const stepIds = ['move', 'prove', 'clear', 'move-back', 'prove-back'] as const;
type StepId = (typeof stepIds)[number];

interface Step {
  readonly id: StepId;
  readonly title: string;
  readonly result: 'passed' | 'failed' | 'stopped';
  /** Why it has not passed. */
  readonly detail: Message;
  readonly seconds: number;
}

/** The result of a drill. Steps that were not begun are omitted. */
export interface DrillReport {
  readonly result: 'passed' | 'failed' | 'interrupted';
  readonly from: string;
  readonly to: string;
  /** Where the management node runs afterwards; null if nowhere, or if the cluster does not answer. */
  readonly activeNode: string | null;
  readonly readiness: string;
  readonly steps: readonly Step[];
  readonly services: readonly (TestResult & { readonly node: string })[];
  /** The services and units that were not in use, and so are not in `services`. */
  readonly unasked: readonly (UntestedService & { readonly node: string })[];
}

/** How long the formerly active node may take to become eligible again, for example until its DRBD copy has a promotion score. */
const recoveryMs = 60_000;
const queryMs = 30_000;

export function stepTitles({ home, passive, ip }: DrillPlan): Record<StepId, string> {
  return {
    move: `move ${groupId} from ${home} to ${passive}`,
    prove: `test the services at ${ip} on ${passive}`,
    clear: 'clear the move constraint',
    'move-back': `move ${groupId} back to ${home}`,
    'prove-back': `test the services at ${ip} on ${home}`,
  };
}

/**
 * Moves the management node to the passive node and back, and tests its services on both. It also moves back if that node has failed,
 * but not after an interruption. Both moves prefer a node, so the group can fail over at any moment. Only against infinite stickiness do
 * they ban a node, until the group has left it.
 */
export class Drill {
  private readonly steps: Step[] = [];
  private readonly proofs: DrillReport['services'][number][] = [];
  private readonly unasked: DrillReport['unasked'][number][] = [];
  /** What was asked on the first node is asked on the second too. */
  private services: readonly ServiceName[];
  private site: SiteTable = unknownSite;
  private urls: readonly ServedUrl[] = [];
  /** The service nodes that did not work before the first move. They fail the drill, but say nothing about a node's readiness. */
  private failedBefore: readonly string[] = [];

  /** `options` say how the move back treats running xCAT requests. */
  constructor(
    private readonly plan: DrillPlan,
    private readonly work: FailoverIo,
    private readonly options: Pick<Options, 'waitForRequests' | 'force'>,
  ) {
    this.services = plan.services;
  }

  /** @throws Failure as startCleanupUnit and requestMove, before anything has moved. */
  async run(): Promise<DrillReport> {
    const { found, home, passive, ban, readiness } = this.plan;
    const { stop } = this.work;
    await startCleanupUnit();
    await this.readSite();
    this.urls = await servedUrls(this.plan.ip, this.plan.web);
    const before = await this.askServiceNodes(Deadline.in(0));
    this.failedBefore = before.flatMap(({ service, result }) => (result === 'failed' ? service : []));
    for (const constraint of found.leftovers) await clearConstraint(constraint);
    if (stop.aborted) throw new Failure('failover-interrupted', 'interrupted; nothing was moved');
    const away = moveTo(passive);
    await requestMove(away);
    // Keep the constraint during the tests, or a location preference could move the group back too early.
    if ((await this.step('move', () => this.arrive(away, ban, found.situation))) && !stop.aborted) {
      await this.step('prove', () => this.proveOn(passive));
    }
    const isCleared = await this.step('clear', () => clearMove(away));
    if (isCleared && !stop.aborted && (await activeNodeAtRest()) !== home) {
      await this.step('move-back', () => this.moveBack());
    }
    const activeNode = await activeNodeAtRest();
    if (activeNode === home && !stop.aborted) await this.step('prove-back', () => this.proveOn(home));
    const result = this.overallResult(activeNode === home);
    const { steps, proofs: services, unasked } = this;
    return { result, from: home, to: passive, activeNode, readiness, steps, services, unasked };
  }

  private overallResult(isBackHome: boolean): DrillReport['result'] {
    if (this.work.stop.aborted) return 'interrupted';
    return isBackHome && this.steps.every(({ result }) => result === 'passed') ? 'passed' : 'failed';
  }

  /** Runs and records one step. Returns whether it passed. Never throws. */
  private async step(id: StepId, act: () => Promise<void>): Promise<boolean> {
    const { show, stop } = this.work;
    const title = stepTitles(this.plan)[id];
    const began = performance.now();
    const stage = { number: stepIds.indexOf(id) + 1, total: stepIds.length, title, stop };
    const { result, detail } = await runStage(show, stage, act).then(
      () => ({ result: 'passed', detail: '' }) as const,
      (error: unknown) => ({ result: stop.aborted ? 'stopped' : 'failed', detail: toMessage(error) }) as const,
    );
    this.steps.push({ id, title, result, detail, seconds: Math.round((performance.now() - began) / 100) / 10 });
    return result === 'passed';
  }

  private async arrive(own: RequestedMove, ban: RequestedMove | undefined, before: ClusterStatus): Promise<void> {
    await requireNoConcurrentMove(own);
    if (ban) await banUntilMoved(ban, own.node, this.work.stop);
    const now = await waitWithProgress(this.work);
    if (now.activeNode !== own.node) {
      const failure = await moveFailure(this.plan.found, now, own, [own.node]);
      await this.noteFailure(own.node, failure.message);
      throw failure;
    }
    requireNoFailedStop(before, now);
  }

  private async moveBack(): Promise<void> {
    const { found, home, passive } = this.plan;
    const { show, stop } = this.work;
    const stops = { node: passive, isHere: passive === found.node };
    const requests = new RequestWait(this.options, (line) => show.say(line), stop);
    let obstacles: Finding[] = [];
    let ban: RequestedMove | undefined;
    const isFit = async (): Promise<boolean> => {
      const deadline = Deadline.in(queryMs);
      const cluster = await queryCluster({ deadline });
      const forecast = await simulateMove(cluster, { to: [home], isHeld: true }, deadline);
      obstacles = takeoverObstacles(cluster, forecast, home).filter(({ isOverridable }) => !isOverridable);
      ban = stickinessBan(forecast, home);
      if (obstacles[0]) show.progress(`waiting, because ${obstacles[0].evidence}`);
      return obstacles.length === 0 || stop.aborted;
    };
    do await waitUntil(isFit, Deadline.in(recoveryMs), 2000);
    while (obstacles.length === 0 && (await requests.untilIdle({ stops })));
    if (stop.aborted) throw new Error('interrupted');
    if (obstacles.length > 0) throw toError(mergeFindings(...obstacles));
    const back = moveTo(home);
    const before = await readClusterStatus();
    await requestMove(back);
    await this.arrive(back, ban, before).finally(() => clearMove(back));
  }

  private async proveOn(node: string): Promise<void> {
    const { found, ip, extraIps, webPorts, units, parameters, directory } = this.plan;
    await this.readSite();
    const { services: inUse, unasked } = await servicesToTest(
      node,
      this.services,
      parameters,
      directory,
      Deadline.in(queryMs),
    );
    // A service that the site table has replaced may have run until the move, but is not started again.
    const services = inUse.filter((name) => !catalogue[name].externalReason?.(this.site));
    this.services = services;
    const target = { ip, extraIps, webPorts, site: this.site, urls: this.urls, isHere: node === found.node };
    const answers = await Promise.all([
      ...services.map((service) => testService(service, target, this.work.stop)),
      this.askServiceNodes(),
    ]);
    const now = await readClusterStatus();
    // Otherwise the answers may be another node's.
    if (now.activeNode !== node) throw new Error(`the management node did not stay on ${node}`);
    const proofs = [...answers.flat(), ...units.map((id) => unitProof(id, now))];
    this.proofs.push(...proofs.map((proof) => ({ node, ...proof })));
    const stopped = now.units.filter(({ id }) => !units.includes(id)).map(({ id }) => stoppedUnit(id));
    this.unasked.push(...[...unasked, ...stopped].map((untested) => ({ node, ...untested })));
    const failing = proofs.filter(({ result }) => result === 'failed');
    const wereDown = services.filter((service) => !this.plan.services.includes(service));
    const caused = failing.filter(({ service }) => ![...this.failedBefore, ...wereDown].includes(service));
    if (caused.length === 0) await clearFailedDrill(node);
    else await this.noteFailure(node, caused.map(({ service, detail }) => `${service}: ${detail}`).join(', '));
    if (failing.length === 0) return requireListedRootKey();
    const since = caused.length === 0 ? ', as before the drill: see xcatha-setup check' : '';
    throw new Error(`${listText(failing.map(({ service }) => service))} failed${since}`);
  }

  private askServiceNodes(deadline?: Deadline): Promise<TestResult[]> {
    const { ip, extraIps, serviceNodes } = this.plan;
    return testServiceNodes(serviceNodes, { ip, extraIps, site: this.site }, this.work.stop, deadline);
  }

  /** Keeps the node from counting as ready. An interrupted drill proves nothing. */
  private async noteFailure(node: string, why: string): Promise<void> {
    const { show, stop } = this.work;
    if (stop.aborted) return;
    await noteFailedDrill(node, why).then(
      () => show.say(`${node} is not ready until a drill passes there: see xcatha-setup status`),
      (error: unknown) => show.warn(`status will not show this failure: ${errorText(error)}`),
    );
  }

  /**
   * Reads the site settings once. With DRBD that works only while this node is active, so it is tried before the move and before each test.
   */
  private async readSite(): Promise<void> {
    if (this.site.master !== '') return;
    this.site = await savedOrLocalSite(this.plan.directory, Deadline.in(queryMs)).catch(() => unknownSite);
  }
}

/** The fault is in the shared data, so it fails the drill but says nothing about a node's readiness. */
async function requireListedRootKey(): Promise<void> {
  const { degraded } = groupFailures(await queryCluster({ deadline: Deadline.in(queryMs) }));
  const fault = degraded.flatMap(({ problems }) => problems).find(({ id }) => id === 'root-key-unlisted');
  if (fault) throw new Error(`${fault.message}: see xcatha-setup status`);
}

function moveTo(node: string): RequestedMove {
  return { resource: groupId, way: 'to', node };
}

/** Returns the active node once the cluster is idle. Ignores interruptions, because the report must say where the management node runs. */
async function activeNodeAtRest(): Promise<string | null> {
  const now = await waitUntilSettled(new AbortController().signal).catch(() => undefined);
  return now?.activeNode ?? null;
}

/** There is no generic request for a site's unit, so this reports the state of its resource. */
function unitProof(id: string, { units }: ClusterStatus): TestResult {
  const runs = units.some((unit) => unit.id === id && isStarted(unit));
  const detail = `resource ${id}: ${runs ? 'started' : 'not started'}`;
  return { service: id.slice(unitIdPrefix.length), result: runs ? 'passed' : 'failed', detail };
}

function stoppedUnit(id: string): UntestedService {
  return { service: id.slice(unitIdPrefix.length), detail: `resource ${id} was not started before the drill` };
}
