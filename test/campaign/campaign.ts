import { cpus } from 'node:os';
import { Observer, type Sight } from '../cluster/observer';
import type { Site, SiteChoices } from '../cluster/site';
import { Writer } from '../cluster/writer';
import { ClusterLog, failedStopsIn } from './clusterlog';
import { type Consequence, inflict, type Scene } from './fault';
import { broken, secondsToService } from './judge';
import { draw } from './kinds';
import { Random } from './random';
import { becomesWhole, failures, mendByHand } from './recovery';
import type { Result } from './results';

/** What a site has to be for a campaign: its fencing as the set-up registers it, and corosync on a network of its own. */
export const siteChoices = { fencedBy: 'setup', clusterNetwork: true } as const satisfies SiteChoices;

/** What came of a fault, and what the cluster wrote about it. */
export interface Outcome {
  readonly result: Pick<Result, 'kind' | 'what' | 'seconds' | 'broken' | 'mendedByHand' | 'idle'>;
  readonly log: string;
}

/** From an answer to the client's next write; a campaign runs for hours, beside others. */
const writerPauseMs = 1000;
/** xCAT serves while its writes are acknowledged, the last one not longer ago than that (ms). */
const silenceMs = 4000;

/** Random faults, one after another, on a site whose management node runs; from outside, all the time, the invariants. */
export class Campaign {
  private constructor(
    private readonly site: Site,
    private readonly observer: Observer,
    private readonly writer: Writer,
    /** The observer's, with xCAT serving only where it also writes. */
    private readonly sights: readonly Sight[],
    private readonly log: ClusterLog,
  ) {}

  /** Begins to watch the site. */
  static async begin(site: Site): Promise<Campaign> {
    await site.waitActive();
    await site.waitServed();
    const writer = await Writer.start(site, writerPauseMs);
    const sights: Sight[] = [];
    const onSight = (sight: Sight) => void sights.push({ ...sight, xcat: sight.xcat && writer.wroteWithin(silenceMs) });
    const observer = Observer.watch(site, onSight);
    return new Campaign(site, observer, writer, sights, new ClusterLog(site.lab.nodes));
  }

  /** Ends the watch; the site stays. */
  async end(): Promise<void> {
    await Promise.all([this.observer.end(), this.writer.end()]);
  }

  /** Lets the fault with this number of a seed's happen. Afterwards the pair is whole again, by itself or by hand. `budget` as in judge.ts. */
  async suffer(seed: string, number: number, budget?: number): Promise<Outcome> {
    const { site, observer } = this;
    const client = { sights: this.sights, now: () => observer.now() };
    const random = new Random(`${seed}/${number}`);
    const kind = draw(random);
    const active = await site.waitActive();
    const scene = { site, active, standby: site.other(active) };
    const [struckAt, clock, processors] = [observer.now(), Date.now(), processorTime()];
    const { what, mendedAt, trouble } = await inflict(kind, scene, random, client.now);
    const { amiss, possibleAt } = trouble
      ? { amiss: trouble, possibleAt: mendedAt }
      : await becomesWhole(site, client, mendedAt);
    const log = this.log.news();
    const course = {
      sights: client.sights.filter(({ at }) => at >= struckAt),
      possibleAt,
      conflicts: observer.conflicts(struckAt),
      lost: await this.lostWrites(),
      consequences: await this.consequences(scene, clock, log),
      may: kind.may,
      amiss,
    };
    const mendedByHand = amiss === undefined ? null : await failures(site);
    const idle = idleSince(processors);
    if (amiss !== undefined) await mendByHand(site, client);
    const seconds = secondsToService(course);
    const rounded = seconds === undefined ? null : Math.round(seconds * 10) / 10;
    const result = { kind: kind.name, what, seconds: rounded, broken: broken(course, budget), mendedByHand, idle };
    return { result, log };
  }

  private async lostWrites(): Promise<number[] | undefined> {
    const name = await this.site.lab.cluster.activeNode('xcat-services');
    return name === undefined ? undefined : this.writer.lost(this.site.lab.node(name));
  }

  /** What the cluster did since then that not every fault calls for. */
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
    ];
  }
}

/** The machine's processor time since its boot, ms: what nobody wanted, and all. */
function processorTime(): { readonly idle: number; readonly all: number } {
  const times = cpus().map((cpu) => cpu.times);
  const sum = (numbers: readonly number[]) => numbers.reduce((one, other) => one + other, 0);
  return { idle: sum(times.map(({ idle }) => idle)), all: sum(times.flatMap((each) => Object.values(each))) };
}

function idleSince(before: ReturnType<typeof processorTime>): number {
  const now = processorTime();
  return Math.round(((now.idle - before.idle) / (now.all - before.all)) * 100) / 100;
}
