import { cpus } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Conflict, type Observation, Observer } from '../cluster/clients/observer';
import { Writer } from '../cluster/clients/table-writer';
import type { Site, SiteChoices } from '../cluster/support/site';
import { waitUntil } from '../lab/processes';
import { cleanUpTarget } from './bans';
import { ClusterLog, failedStopsIn, refusalsIn } from './cluster-log';
import { type Consequence, inflict, type Scene } from './fault';
import { secondsToService, violations } from './judge';
import { draw } from './kinds';
import { Random } from './random';
import { failures, repair, waitForRecovery } from './recovery';
import type { Result } from './results';

/** A campaign needs the fencing that the set-up registers, and a separate network for corosync. */
export const siteChoices = { fencedBy: 'setup', clusterNetwork: true } as const satisfies SiteChoices;

/** The result of a fault, with the cluster's log. */
export interface FaultReport {
  readonly result: Result;
  readonly log: string;
  /** Whether the pair is healthy again, unattended or after a repair. */
  readonly isHealthy: boolean;
}

/** Neither Pacemaker nor xcatha restarts a corosync that has crashed; the guide recommends this drop-in. */
const corosyncRestart = {
  path: '/etc/systemd/system/corosync.service.d/restart.conf',
  text: '[Service]\nRestart=on-failure\n',
};

/** The pause between the client's writes, which keeps the load of a long campaign low. */
const writerPauseMs = 1000;
/** xCAT counts as down if no write was acknowledged for this long (ms). */
const silenceMs = 4000;

/** Injects random faults into a running pair, one at a time, while monitoring the invariants from outside. */
export class Campaign {
  /** Each conflict and each lost write is reported once, with the first fault after which it is seen. */
  #reportedConflicts = 0;
  readonly #reportedLosses = new Set<number>();

  private constructor(
    private readonly site: Site,
    private readonly observer: Observer,
    private readonly writer: Writer,
    /** The observer's samples, in which xCAT counts as up only if writes succeed too. */
    private readonly observations: readonly Observation[],
    private readonly log: ClusterLog,
  ) {}

  /** Starts monitoring the site. */
  static async begin(site: Site): Promise<Campaign> {
    for (const node of site.lab.nodes) {
      await node.writeFile(corosyncRestart.path, corosyncRestart.text);
      await node.run(['systemctl', 'daemon-reload']);
    }
    await site.waitActive();
    await site.waitServed();
    const writer = await Writer.start(site, writerPauseMs);
    const observations: Observation[] = [];
    const onObservation = (observation: Observation) =>
      void observations.push({ ...observation, xcat: observation.xcat && writer.wroteWithin(silenceMs) });
    const observer = Observer.watch(site, onObservation);
    return new Campaign(site, observer, writer, observations, new ClusterLog(site.lab.nodes));
  }

  /** Stops monitoring. The site keeps running. */
  async end(): Promise<void> {
    await Promise.all([this.observer.end(), this.writer.end()]);
  }

  /** Injects the fault that a seed has at this number, and waits until the pair has recovered or has been repaired. */
  async suffer(seed: string, number: number): Promise<FaultReport> {
    const { site, observer } = this;
    const client = { observations: this.observations, now: () => observer.now(), sleep };
    const random = new Random(`${seed}/${number}`);
    const kind = draw(random);
    const cleanedUp = kind.requestsMove ? await cleanUpTarget(site, site.other(await site.waitActive())) : [];
    const active = await site.waitActive();
    const scene = { site, active, passive: site.other(active) };
    const [injectedAt, clock, processors] = [observer.now(), Date.now(), processorTime()];
    const { what, mendedAt, trouble } = await inflict(kind, scene, random, client.now);
    const { problem, possibleAt } = trouble
      ? { problem: trouble, possibleAt: mendedAt }
      : await waitForRecovery(site, client, mendedAt);
    const log = this.log.news();
    const idle = idleSince(processors);
    const unattended = {
      observations: client.observations.filter(({ at }) => at >= injectedAt),
      possibleAt,
      consequences: await this.consequences(scene, clock, log),
      may: kind.may,
      problem: problem && `${problem}; ${await failures(site)}`,
    };
    const isHealthy = problem === undefined || (await repair(site, client));
    const course = { ...unattended, lost: await this.newlyLostWrites(), conflicts: this.newConflicts() };
    const seconds = secondsToService(course);
    const rounded = seconds === undefined ? null : Math.round(seconds * 10) / 10;
    const result = { number, kind: kind.name, what, seconds: rounded, broken: violations(course), cleanedUp, idle };
    return { result, log: problem === undefined ? log : log + this.log.news(), isHealthy };
  }

  private newConflicts(): Conflict[] {
    const conflicts = this.observer.conflicts().slice(this.#reportedConflicts);
    this.#reportedConflicts += conflicts.length;
    return conflicts;
  }

  private async newlyLostWrites(): Promise<number[] | undefined> {
    let lost: number[] | undefined;
    const isRead = async () => {
      const [name] = this.site.holders();
      if (name) lost = await this.writer.lost(this.site.lab.node(name)).catch(() => undefined);
      return lost !== undefined;
    };
    await waitUntil(isRead, 60_000, "xCAT's tables are read").catch(() => undefined);
    const news = lost?.filter((write) => !this.#reportedLosses.has(write));
    for (const write of news ?? []) this.#reportedLosses.add(write);
    return news;
  }

  /** The cluster's reactions that only some faults justify. */
  private async consequences(
    { site, active }: Scene,
    since: number,
    log: string,
  ): Promise<(readonly [Consequence, string])[]> {
    const now = await site.lab.cluster.activeNode('xcat-services');
    const fenced = site.lab.fencings().filter(({ at }) => at >= since);
    return [
      ...(now === undefined || now === active.name ? [] : [['a move', `${active.name} to ${now}`] as const]),
      ...fenced.map(({ node }) => ['fencing', node] as const),
      ...failedStopsIn(log).map((stop) => ['a failed stop', stop] as const),
      ...refusalsIn(log).map((refusal) => ['a refusal of the data', refusal] as const),
    ];
  }
}

/** The machine's idle and total CPU time since boot (ms). */
function processorTime(): { readonly idle: number; readonly all: number } {
  const times = cpus().map((cpu) => cpu.times);
  const sum = (numbers: readonly number[]) => numbers.reduce((one, other) => one + other, 0);
  return { idle: sum(times.map(({ idle }) => idle)), all: sum(times.flatMap((each) => Object.values(each))) };
}

function idleSince(before: ReturnType<typeof processorTime>): number {
  const now = processorTime();
  return Math.round(((now.idle - before.idle) / (now.all - before.all)) * 100) / 100;
}
