import { markdownTable } from './markdown';
import { isFailure, type Judgement, judge, judgementCells, judgementColumns, median } from './ratio';

/** Which group fails over: that of the stock agents, or ours. */
export type Side = 'stock' | 'ours';
export type Event = 'planned move' | 'power cut';

/** The conditions under which takeovers are repeated. */
export interface Series {
  readonly side: Side;
  /** How many compute nodes are defined. */
  readonly nodes: number;
  /** Whether the cluster has the properties of `--tune-cluster`. */
  readonly tuned: boolean;
  /** Corosync's token timeout: the lab's short one, or the default. */
  readonly token: 'lab' | 'default';
}

/** One takeover; its figures are seconds. */
export interface Takeover extends Series {
  readonly event: Event;
  /** The token timeout that corosync reported. */
  readonly tokenMs: number;
  /** Until the cluster had started the last resource. */
  readonly started: number;
  /** How long a client got no answer from DNS, and from xcatd. */
  readonly dns: number;
  readonly xcat: number;
}

export type Figure = 'started' | 'dns' | 'xcat';

/** Markdown, and whether the benchmark passes. */
export interface Report {
  readonly text: string;
  readonly passed: boolean;
}

const figureNames: Readonly<Record<Figure, string>> = {
  started: 'until all has started',
  dns: 'without DNS',
  xcat: 'without xcatd',
};

/** The highest ratio of our time to that of the stock agents. */
const budgets: readonly (readonly [event: Event, figure: Figure, ratio: number])[] = [
  ['planned move', 'started', 0.4],
  ['planned move', 'dns', 0.15],
  ['planned move', 'xcat', 0.9],
  ['power cut', 'dns', 0.5],
  ['power cut', 'xcat', 1],
];

/** The highest ratio of our time with many compute nodes to our time with the fewest. */
const growthBudget = 1.2;

/** All series, in an order with few changes: switching groups or properties takes as long as a round. */
export function planSeries([fewest = 1, ...more]: readonly number[]): Series[] {
  const usual = { nodes: fewest, tuned: true, token: 'lab' } as const;
  return [
    { ...usual, side: 'ours' },
    { ...usual, side: 'ours', token: 'default' },
    { ...usual, side: 'stock' },
    { ...usual, side: 'stock', tuned: false },
    { ...usual, side: 'ours', tuned: false },
    ...more.flatMap((nodes) => (['ours', 'stock'] as const).map((side) => ({ ...usual, side, nodes }))),
  ];
}

/** One figure of each matching takeover, by default with the tuning and the lab's token timeout. */
export function figures(
  takeovers: readonly Takeover[],
  wanted: Pick<Takeover, 'side' | 'event' | 'nodes'> & Partial<Series>,
  figure: Figure | 'tokenMs',
): number[] {
  const conditions = Object.entries({ tuned: true, token: 'lab', ...wanted });
  return takeovers
    .filter((takeover) => conditions.every(([name, value]) => takeover[name as keyof Takeover] === value))
    .map((takeover) => takeover[figure]);
}

/** The tables of docs/performance.md for the series of `planSeries(nodeCounts)`. */
export function takeoverReport(takeovers: readonly Takeover[], [fewest = 1, ...more]: readonly number[]): Report {
  const sections = [
    besideStock(takeovers, fewest, true),
    besideStock(takeovers, fewest, false),
    byToken(takeovers, fewest),
    ...more.flatMap((nodes) => [besideStock(takeovers, nodes, true), growth(takeovers, fewest, nodes)]),
  ];
  return { text: sections.map(({ text }) => text).join('\n\n'), passed: sections.every(({ passed }) => passed) };
}

function besideStock(takeovers: readonly Takeover[], nodes: number, tuned: boolean): Report {
  const rows = budgets.map(([event, figure, budget]) => {
    const of = (side: Side) => figures(takeovers, { side, event, nodes, tuned }, figure);
    return row(event, figure, of('stock'), of('ours'), budget);
  });
  const title = `${tuned ? 'With' : 'Without'} \`--tune-cluster\`, ${computeNodes(nodes)}`;
  return section(title, ['stock agents', 'xcatha'], rows);
}

function growth(takeovers: readonly Takeover[], fewest: number, most: number): Report {
  const event = 'planned move';
  const of = (nodes: number) => figures(takeovers, { side: 'ours', event, nodes }, 'started');
  const rows = [row(event, 'started', of(fewest), of(most), growthBudget)];
  return section(`Growth up to ${computeNodes(most)}`, [computeNodes(fewest), computeNodes(most)], rows);
}

/** The highest ratio of our time with many nodes in /etc/hosts to our time with one. */
const hostsFileBudget = 2;

/** Planned moves with one node in /etc/hosts, and with `count`: the seconds until all has started. */
export function hostsFileReport(withOne: number[], withMany: number[], count: number): Report {
  const rows = [row('planned move', 'started', withOne, withMany, hostsFileBudget)];
  return section(`${computeNodes(count)} in /etc/hosts`, [computeNodes(1), computeNodes(count)], rows);
}

/** Not judged: the difference is corosync's, whatever the agents are. */
function byToken(takeovers: readonly Takeover[], nodes: number): Report {
  const rows = (['lab', 'default'] as const).map((token) => {
    const of = (figure: Figure | 'tokenMs') =>
      figures(takeovers, { side: 'ours', event: 'power cut', nodes, token }, figure);
    const [ms] = of('tokenMs');
    const name = token === 'lab' ? "the lab's" : "corosync's default";
    return [ms ? `${ms} ms, ${name}` : name, ...[of('started'), of('dns'), of('xcat')].map(seconds)];
  });
  const table = markdownTable('lrrr', ['token timeout', ...Object.values(figureNames)], rows);
  return { text: `### Power cut by token timeout, xcatha with \`--tune-cluster\`\n\n${table}`, passed: true };
}

interface Row {
  readonly cells: readonly string[];
  readonly judgement: Judgement;
}

function row(event: Event, figure: Figure, reference: number[], values: number[], budget: number): Row {
  const judgement = judge(values, reference, budget);
  const cells = [`${event}, ${figureNames[figure]}`, seconds(reference), seconds(values), ...judgementCells(judgement)];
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
