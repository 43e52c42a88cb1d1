import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Site } from '../cluster/support/site';
import type { LabNode } from '../lab';
import { projectRoot } from '../lab/paths';
import { limit } from './groups';
import { waitIdle } from './idle';
import { type Call, pairs, stockLinks } from './jobs';
import { markdownTable } from './markdown';
import { isFailure, judge, judgeAbsolute, judgementCells, judgementColumns, median, verdictCell } from './ratio';
import type { Report } from './results';

// The cost of our monitors and of the stock agents' monitors for the same jobs, called in turn on one node.

/** A single call is too noisy, so a round is the median of this many. */
const callsPerRound = 10;

/** All monitors together as a share of the stock agents' time, and the memory of each. */
const limits = { ratio: 0.45, peakMiB: 40 };
const ratioAim = 0.25;

interface Sample {
  readonly code: number;
  readonly wallMs: number;
  readonly cpuMs: number;
  readonly peakMiB: number;
}

type Cost = Omit<Sample, 'code'>;

/** The cost in each round of one of our monitors, and of the stock monitors for the same job if there are any. */
export interface MonitorCosts {
  readonly agent: string;
  readonly stockName: string;
  readonly ours: readonly Cost[];
  readonly stock: readonly Cost[];
}

/** Measures the monitors on the active node. */
export async function measureMonitors(site: Site, rounds: number): Promise<MonitorCosts[]> {
  const active = await site.waitActive();
  const resume = await pauseBackgroundWork(site, active);
  for (const { link, target } of stockLinks(site.directory)) await active.run(['ln', '--symbolic', target, link]);
  const all = pairs(active.name, site.directory, site.engine);
  const jobs = all.flatMap(({ ours, stock }) => [[ours], stock]);
  await active.writeFile('/run/measure.py', readFileSync(join(projectRoot(), 'test/bench/measure.py'), 'utf8'));
  const measured: Cost[][] = [];
  while (measured.length < rounds) measured.push(await measureRound(active, jobs));
  await resume();
  const costsOf = (job: number) => (jobs[job]?.length ? measured.flatMap((round) => round[job] ?? []) : []);
  return all.map(({ agent, stockName }, index) => ({
    agent,
    stockName,
    ours: costsOf(2 * index),
    stock: costsOf(2 * index + 1),
  }));
}

/** The cluster's own monitors and the readiness test would disturb the measurement. Returns a function that resumes them. */
async function pauseBackgroundWork(site: Site, active: LabNode): Promise<() => Promise<void>> {
  const setMaintenance = (value: boolean) =>
    active.run(['crm_attribute', '--type=crm_config', '--name=maintenance-mode', `--update=${value}`]);
  const systemctl = (...words: string[]) =>
    Promise.all(site.lab.nodes.map((node) => node.run(['systemctl', ...words], { timeoutMs: limit })));
  await waitIdle(site);
  await setMaintenance(true);
  await systemctl('stop', 'xcatha-compare.timer');
  // This waits for a run that is in progress.
  await systemctl('start', 'xcatha-compare.service');
  await waitIdle(site);
  return async () => {
    await systemctl('start', 'xcatha-compare.timer');
    await setMaintenance(false);
  };
}

/** The cost of each job; the calls of a job count together. @throws Error when a monitor does not report "running". */
async function measureRound(node: LabNode, jobs: readonly (readonly Call[])[]): Promise<Cost[]> {
  const input = JSON.stringify({ rounds: callsPerRound, jobs });
  const output = await node.run(['python3', '/run/measure.py'], { input, timeoutMs: 600_000 });
  return (JSON.parse(output) as Sample[][][]).map((repeats, job) => {
    for (const [call, { code }] of repeats.flatMap((samples) => [...samples.entries()])) {
      if (code !== 0) throw new Error(`the monitor of ${jobs[job]?.[call]?.words[0]} returned ${code}, not 0`);
    }
    const typical = (figure: keyof Cost) => median(repeats.map((samples) => sum(samples.map((one) => one[figure]))));
    return { wallMs: typical('wallMs'), cpuMs: typical('cpuMs'), peakMiB: peakMiB(repeats.flat()) };
  });
}

/** The tables of docs/performance.md. */
export function monitorReport(monitors: readonly MonitorCosts[]): Report {
  const ms = (values: readonly number[]) => (values.length > 0 ? `${median(values).toFixed(1)} ms` : '');
  const times = (costs: readonly Cost[]) => [
    ms(costs.map(({ wallMs }) => wallMs)),
    ms(costs.map(({ cpuMs }) => cpuMs)),
  ];
  const each = markdownTable(
    'lrrrlrr',
    ['monitor', 'time', 'CPU time', 'peak memory', 'stock agents', 'time', 'CPU time'],
    monitors.map(({ agent, ours, stockName, stock }) => [
      agent,
      ...times(ours),
      `${peakMiB(ours).toFixed(0)} MiB`,
      stockName,
      ...times(stock),
    ]),
  );

  // A monitor without a stock counterpart counts on neither side.
  const compared = monitors.filter(({ stock }) => stock.length > 0);
  const totals = (side: 'ours' | 'stock') =>
    (compared[0]?.[side] ?? []).map((_, round) => sum(compared.map((one) => one[side][round]?.wallMs ?? Number.NaN)));
  const time = judge(totals('ours'), totals('stock'), limits.ratio);
  const peaks = (monitors[0]?.ours ?? []).map((_, round) => peakMiB(monitors.flatMap(({ ours }) => ours[round] ?? [])));
  const memory = judgeAbsolute(peaks, limits.peakMiB);
  const together = markdownTable(
    'lrrrrrl',
    ['monitors', 'stock agents', 'xcatha', ...judgementColumns],
    [
      ['all that have a stock counterpart', ms(totals('stock')), ms(totals('ours')), ...judgementCells(time, ratioAim)],
      [
        'highest peak memory',
        '',
        `${median(peaks).toFixed(1)} MiB`,
        '',
        '',
        `≤ ${limits.peakMiB} MiB`,
        verdictCell(memory),
      ],
    ],
  );
  return { text: `### Monitors\n\n${each}\n\n${together}`, passed: !isFailure(memory) && !isFailure(time) };
}

function peakMiB(costs: readonly Cost[]): number {
  return Math.max(0, ...costs.map((cost) => cost.peakMiB));
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
