import { markdownTable } from './markdown';
import { isFailure, type Judgement, judge, judgementCells, judgementColumns, median } from './ratio';

/** Which group fails over: that of the stock agents, or ours. */
export type Side = 'stock' | 'ours';
/** A host that crashes keeps its power. In a power loss its BMC is off too. A power cut is either, on a pair without BMCs. */
export type Event = 'planned move' | 'killed xcatd' | 'power cut' | (typeof crashes)[number] | 'power loss';

/** With a BMC that acts at once, and with one that takes `slowBmcSeconds` for each command. */
export const crashes = ['host crash', 'host crash, slow BMC'] as const;
export const slowBmcSeconds = 3;

/** How soon DNS and DHCP should be back after a crash, with a BMC that acts at once: well before firmware stops asking. */
export const crashAimSeconds = 5;

export const bothSides: readonly Side[] = ['ours', 'stock'];

export const sideNames: Readonly<Record<Side, string>> = { stock: 'stock agents', ours: 'xcatha' };

/** The conditions under which takeovers are repeated. */
export interface Series {
  readonly side: Side;
  /** How many compute nodes are defined. */
  readonly nodes: number;
  /** Whether the cluster has the properties of `--tune-cluster`. */
  readonly tuned: boolean;
}

/** The times of one event, in seconds. */
export interface Times {
  /** Until the cluster had started the last resource. */
  readonly started: number;
  /** How long a client got no answer from DNS, and from xcatd. */
  readonly dns: number;
  readonly xcat: number;
  /** Until the fencing device confirmed that the lost node is off. */
  readonly off?: number;
  /** After a planned move of our group: from `systemctl start xcatd` alone until xcatd answered. */
  readonly xcatdAlone?: number;
}

export interface Takeover extends Series, Times {
  readonly event: Event;
}

export type Figure = 'started' | 'dns' | 'xcat';

/** Markdown, and whether the benchmark passes. */
export interface Report {
  readonly text: string;
  readonly passed: boolean;
}

export const figureNames: Readonly<Record<Figure, string>> = {
  started: 'until all has started',
  dns: 'without DNS',
  xcat: 'without xcatd',
};

/** The highest ratio of our time to that of the stock agents, and the one that we aim at. */
const limits: readonly (readonly [event: Event, figure: Figure, limit: number, aim?: number])[] = [
  ['planned move', 'started', 0.7, 0.25],
  ['planned move', 'dns', 0.3, 0.1],
  ['planned move', 'xcat', 1.2, 0.5],
  ['power cut', 'dns', 0.5],
  ['power cut', 'xcat', 1.2, 0.5],
];

/** The highest ratio of our time with many compute nodes to our time with the fewest, and the one that we aim at. */
const growthLimit = 1.5;
const growthAim = 1.2;

/** The highest ratio of xcatd's outage in a planned move to the time of its start alone, and the one that we aim at. */
const floorLimit = 1.6;
const floorAim = 1.2;

/** All series, in an order with few changes: switching groups or properties takes as long as a round. */
export function planSeries([fewest = 1, ...more]: readonly number[]): Series[] {
  const usual = { nodes: fewest, tuned: true } as const;
  return [
    { ...usual, side: 'ours' },
    { ...usual, side: 'stock' },
    { ...usual, side: 'stock', tuned: false },
    { ...usual, side: 'ours', tuned: false },
    ...more.flatMap((nodes) => (['ours', 'stock'] as const).map((side) => ({ ...usual, side, nodes }))),
  ];
}

type Selection = Pick<Takeover, 'side' | 'event' | 'nodes'> & Partial<Series>;

/** One figure of each matching takeover, by default with the tuning. */
export function figures(takeovers: readonly Takeover[], wanted: Selection, figure: Figure): number[] {
  return matching(takeovers, wanted).map((takeover) => takeover[figure]);
}

function matching(takeovers: readonly Takeover[], wanted: Selection): Takeover[] {
  const conditions = Object.entries({ tuned: true, ...wanted });
  return takeovers.filter((takeover) =>
    conditions.every(([name, value]) => takeover[name as keyof Takeover] === value),
  );
}

/** The tables of docs/performance.md for the series of `planSeries(nodeCounts)`. */
export function takeoverReport(takeovers: readonly Takeover[], [fewest = 1, ...more]: readonly number[]): Report {
  const ownMoves = planSeries([fewest, ...more])
    .filter(({ side }) => side === 'ours')
    .map((series) => [conditionsText(series), matching(takeovers, { ...series, event: 'planned move' })] as const);
  const sections = [
    besideStock(takeovers, fewest, true),
    besideStock(takeovers, fewest, false),
    ...more.flatMap((nodes) => [besideStock(takeovers, nodes, true), growth(takeovers, fewest, nodes)]),
    floorReport(ownMoves),
  ];
  return { text: sections.map(({ text }) => text).join('\n\n'), passed: sections.every(({ passed }) => passed) };
}

function besideStock(takeovers: readonly Takeover[], nodes: number, tuned: boolean): Report {
  const rows = limits.map(([event, figure, limit, aim]) => {
    const of = (side: Side) => figures(takeovers, { side, event, nodes, tuned }, figure);
    return row(event, figure, of('stock'), of('ours'), limit, aim);
  });
  return section(conditionsText({ nodes, tuned }), ['stock agents', 'xcatha'], rows);
}

function conditionsText({ nodes, tuned }: Omit<Series, 'side'>): string {
  return `${tuned ? 'With' : 'Without'} \`--tune-cluster\`, ${computeNodes(nodes)}`;
}

/** xcatd's outage in the planned moves of our group, beside the time that its own start takes. Each list of moves gets a row. */
export function floorReport(series: readonly (readonly [name: string, moves: readonly Times[]])[]): Report {
  const rows = series.map(([name, moves]): Row => {
    const floors = moves.flatMap(({ xcatdAlone }) => xcatdAlone ?? []);
    const outages = moves.map(({ xcat }) => xcat);
    const judgement = judge(outages, floors, floorLimit);
    return { judgement, cells: [name, seconds(floors), seconds(outages), ...judgementCells(judgement, floorAim)] };
  });
  return section("A planned move beside xcatd's own start", ['`systemctl start xcatd` alone', figureNames.xcat], rows);
}

function growth(takeovers: readonly Takeover[], fewest: number, most: number): Report {
  const event = 'planned move';
  const of = (nodes: number) => figures(takeovers, { side: 'ours', event, nodes }, 'started');
  const rows = [row(event, 'started', of(fewest), of(most), growthLimit, growthAim)];
  return section(`Growth up to ${computeNodes(most)}`, [computeNodes(fewest), computeNodes(most)], rows);
}

/** The highest ratio of our time with many nodes in /etc/hosts to our time with one. */
const hostsFileLimit = 2;

/** Planned moves with one node in /etc/hosts, and with `count`: the seconds until all has started. */
export function hostsFileReport(withOne: number[], withMany: number[], count: number): Report {
  const rows = [row('planned move', 'started', withOne, withMany, hostsFileLimit)];
  return section(`${computeNodes(count)} in /etc/hosts`, [computeNodes(1), computeNodes(count)], rows);
}

interface Row {
  readonly cells: readonly string[];
  readonly judgement: Judgement;
}

function row(event: Event, figure: Figure, reference: number[], values: number[], limit: number, aim?: number): Row {
  const judgement = judge(values, reference, limit);
  const cells = [
    `${event}, ${figureNames[figure]}`,
    seconds(reference),
    seconds(values),
    ...judgementCells(judgement, aim),
  ];
  return { cells, judgement };
}

function section(title: string, compared: readonly [string, string], rows: readonly Row[]): Report {
  const head = ['takeover', ...compared, ...judgementColumns];
  const table = markdownTable(
    'lrrrrrl',
    head,
    rows.map(({ cells }) => cells),
  );
  return { text: `### ${title}\n\n${table}`, passed: !rows.some(({ judgement }) => isFailure(judgement)) };
}

/** The median, and the range if there is more than one value. */
export function seconds(values: readonly number[]): string {
  if (values.length === 0) return '';
  const range = ` (${Math.min(...values).toFixed(1)} to ${Math.max(...values).toFixed(1)})`;
  return `${median(values).toFixed(1)} s${values.length > 1 ? range : ''}`;
}

export function computeNodes(count: number): string {
  return `${thousands(count)} compute node${count === 1 ? '' : 's'}`;
}

/** 10000 as 10,000. */
export function thousands(count: number): string {
  return count.toLocaleString('en');
}
