import type { Site } from '../cluster/support/site';
import type { LabNode } from '../lab';
import { readTuning, setTuning } from './cluster-settings';
import { defineComputeNodes } from './compute-nodes';
import { moveAndPowerCut, prepareEvent } from './events';
import { groups, limit, switchGroups, whereStarted } from './groups';
import { confirmedOff, type Pair } from './pairs';
import { computeNodes, type Event, planSeries, type Series, type Side, type Takeover, type Times } from './results';
import { keepConfiguration } from './stock';
import { type KnownName, Watch } from './watch';
import { timeXcatdAlone } from './xcatd-alone';

/** What is measured: with these numbers of compute nodes, each takeover so many times. */
export interface Extent {
  readonly nodeCounts: readonly number[];
  readonly rounds: number;
  /** The groups that are measured where no limit compares them. Ours is the first. */
  readonly sides: readonly Side[];
}

/**
 * Moves the group and cuts the power of the active node, under the conditions of each series, on the same pair and the same data. The
 * set-up is done, with `--tune-cluster`, and our group runs.
 */
export async function* measureTakeovers(
  site: Site,
  { nodeCounts, rounds }: Extent,
  say: (line: string) => void,
): AsyncGenerator<Takeover> {
  // Lets the commands of the stand-in for xCAT slow down with the number of nodes as the real ones do.
  for (const node of site.lab.nodes) await node.writeFile('/etc/xcat-double.conf', 'growth=1\n');
  const tuning = await readTuning(site);
  const plan = planSeries(nodeCounts);
  let before: Series = { side: 'ours', nodes: 0, tuned: true };
  let known: KnownName | undefined;
  for (const [index, series] of plan.entries()) {
    const { side, nodes, tuned } = series;
    const conditions = `${side}, ${tuned ? 'tuned' : 'not tuned'}, ${computeNodes(nodes)}`;
    say(`series ${index + 1} of ${plan.length}: ${conditions}`);
    if (tuned !== before.tuned) await setTuning(site, tuning, tuned);
    if (side !== before.side) await switchGroups(site, before.side);
    if (nodes !== before.nodes || !known) known = await defineNodes(site, nodes);
    before = series;
    for (let round = 0; round < rounds; round++) {
      for (const event of await moveAndPowerCut(site, side)) {
        const times = await takeOverWithFloor({ site }, side, event, known);
        say(`  ${event}: ${timesText(times)}`);
        yield { ...series, event, ...times };
      }
    }
  }
}

export function timesText(times: Times): string {
  const [started, dns, xcat] = [times.started, times.dns, times.xcat].map((value) => value.toFixed(1));
  const off = times.off === undefined ? '' : `off after ${times.off.toFixed(1)} s, `;
  const alone = times.xcatdAlone === undefined ? '' : `, its start alone ${times.xcatdAlone.toFixed(1)} s`;
  return `${off}started in ${started} s, without DNS ${dns} s, without xcatd ${xcat} s${alone}`;
}

/** While our group runs; what xCAT's commands make of the nodes is kept for the stock agents, which call none. */
export async function defineNodes(site: Site, count: number): Promise<KnownName> {
  const active = await whereStarted(site, 'ours');
  const known = await defineComputeNodes(site, active, count);
  await keepConfiguration(active);
  return known;
}

/** One event, as the cluster and a client see it. Both nodes are there again afterwards. */
export async function takeOver(pair: Pair, side: Side, event: Event, known: KnownName): Promise<Times> {
  const { site } = pair;
  const { from, to, cause, restore } = await prepareEvent(pair, side, event);
  const watch = Watch.begin(site, known);
  await watch.served(limit);
  const begin = Date.now();
  await cause();
  if (event !== 'planned move') watch.lose(begin, from === to ? ['xcat'] : ['dns', 'xcat']);
  await watch.servedAgain(begin, limit);
  await whereStarted(site, side, to);
  const started = ((await lastStart(to, side, begin)) - begin) / 1000;
  watch.end();
  const offAt = confirmedOff(pair, from, begin);
  await restore();
  const without = { dns: watch.without('dns', begin), xcat: watch.without('xcat', begin) };
  return { started, ...without, ...(offAt && { off: (offAt - begin) / 1000 }) };
}

/** Like takeOver. A planned move of our group is followed at once by a start of xcatd alone, because the machine's speed varies. */
export async function takeOverWithFloor(pair: Pair, side: Side, event: Event, known: KnownName): Promise<Times> {
  const times = await takeOver(pair, side, event, known);
  if (side !== 'ours' || event !== 'planned move') return times;
  return { ...times, xcatdAlone: await timeXcatdAlone(pair.site, known) };
}

/** When the last resource of a group started (ms since 1970). Read from the log, because polling would slow down the takeover. */
async function lastStart(node: LabNode, side: Side, since: number): Promise<number> {
  const log = await node.readFile('/var/log/pacemaker/pacemaker.log');
  const result = `Result of start operation for ${groups[side].prefix}`;
  const lines = log.split('\n').filter((line) => line.includes(result) && line.includes(': ok'));
  // "Dec 17 21:40:44.641 mn2 pacemaker-controld": the year is this one.
  const times = lines.map((line) => Date.parse(`${new Date().getFullYear()} ${line.slice(0, 19)}`));
  const last = Math.max(...times);
  if (!(last > since)) throw new Error(`the log of the cluster on ${node.name} tells of no start of ${side}`);
  return last;
}
