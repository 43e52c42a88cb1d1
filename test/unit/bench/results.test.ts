import { test } from 'tap';
import { monitorReport } from '../../bench/monitors';
import { plot } from '../../bench/plot';
import { planSeries, type Series, type Takeover, takeoverReport } from '../../bench/results';
import { hasAnsweredSince, type Look, secondsWithout } from '../../bench/watch';

/** A complete run of three rounds. Each takeover takes 20 s with the stock agents, and by default 2 s with xcatha. */
function run(nodeCounts: number[], ours: (series: Series) => number[] | false = () => false): Takeover[] {
  return planSeries(nodeCounts).flatMap((series) => {
    const rounds = series.side === 'stock' ? [20, 20, 20] : ours(series) || [2, 2, 2];
    return (['planned move', 'power cut'] as const).flatMap((event) =>
      rounds.map((seconds) => ({
        ...series,
        event,
        started: seconds,
        dns: seconds,
        xcat: seconds,
        xcatdAlone: seconds,
      })),
    );
  });
}

function section(text: string, title: string): string {
  return text.split('### ').find((part) => part.startsWith(title)) ?? '';
}

test('a limit that is exceeded by less than the spread is reported, and the run passes', async (t) => {
  const { text, passed } = takeoverReport(
    run([1], () => [5, 7, 9]),
    [1],
  );
  t.match(
    text,
    '| planned move, without DNS | 20.0 s (20.0 to 20.0) | 7.0 s (5.0 to 9.0) | 0.35 | ± 0.10 | ≤ 0.3 (aim 0.1) | missed within the spread |',
  );
  t.ok(passed);
});

test('a result that meets the limit but not the target is reported, and the run passes', async (t) => {
  const report = takeoverReport(
    run([1], () => [5, 5, 5]),
    [1],
  );
  t.match(report, { passed: true, text: '| 0.25 | ± 0.00 | ≤ 0.3 (aim 0.1) | ok |' });
});

test('tuned and untuned series are judged separately', async (t) => {
  const { text, passed } = takeoverReport(
    run([1], ({ tuned }) => !tuned && [9, 9, 9]),
    [1],
  );
  t.notMatch(section(text, 'With `'), /missed/);
  t.match(section(text, 'Without `'), '| 0.45 | ± 0.00 | ≤ 0.3 (aim 0.1) | **missed** |');
  t.notOk(passed);
});

test("the takeover time with many compute nodes is compared with xcatha's time with the fewest", async (t) => {
  const counts = [1, 10_000];
  const reportWith = (seconds: number) =>
    takeoverReport(
      run(counts, ({ nodes }) => nodes > 1 && [seconds, seconds, seconds]),
      counts,
    );
  t.match(section(reportWith(2.6).text, 'Growth up to 10,000'), '| 1.30 | ± 0.00 | ≤ 1.5 (aim 1.2) | ok |');
  const { text, passed } = reportWith(3.2);
  t.match(section(text, 'Growth up to 10,000'), '| 1.60 | ± 0.00 | ≤ 1.5 (aim 1.2) | **missed** |');
  t.notOk(passed);
  t.ok(takeoverReport(run(counts), counts).passed);
});

test("xcatd's outage in a planned move is judged against the time of its start alone", async (t) => {
  const reportWith = (xcatdAlone: number | undefined) =>
    takeoverReport(
      run([1]).map((takeover) => (takeover.tuned ? { ...takeover, xcatdAlone } : takeover)),
      [1],
    );
  t.match(reportWith(1.25), {
    passed: true,
    text: '| With `--tune-cluster`, 1 compute node | 1.3 s (1.3 to 1.3) | 2.0 s (2.0 to 2.0) | 1.60 | ± 0.00 | ≤ 1.6 (aim 1.2) | ok |',
  });
  const { text, passed } = reportWith(1.2);
  t.match(text, '| 1.67 | ± 0.00 | ≤ 1.6 (aim 1.2) | **missed** |\n| Without `--tune-cluster`');
  t.match(text, '| 1.00 | ± 0.00 | ≤ 1.6 (aim 1.2) | ok |');
  t.notOk(passed);
  t.match(reportWith(undefined), { passed: false, text: '≤ 1.6 (aim 1.2) | **not measured** |' });
});

test('a run that ended early fails, and its tables show what is missing', async (t) => {
  const { text, passed } = takeoverReport(
    run([1]).filter(({ tuned }) => tuned),
    [1],
  );
  t.match(section(text, 'Without `'), '**not measured**');
  t.notMatch(text, /NaN|Infinity/);
  t.notOk(passed);
});

test('monitors are judged by their total time ratio and by memory, never by absolute time', async (t) => {
  const costs = (times: number[], peakMiB = 30) => times.map((wallMs) => ({ wallMs, cpuMs: wallMs, peakMiB }));
  const report = (times: number[], peakMiB?: number) =>
    monitorReport([
      { agent: 'xcat-vip', stockName: 'IPaddr2', ours: costs([500, 500]), stock: costs([1000, 1000]) },
      { agent: 'xcat-network', stockName: 'named', ours: costs(times), stock: costs([4000, 4000]) },
      { agent: 'xcat-db', stockName: 'none', ours: costs([900, 900], peakMiB), stock: [] },
    ]);
  t.match(report([400, 500]), {
    passed: true,
    text: '| 5000.0 ms | 950.0 ms | 0.19 | ± 0.01 | ≤ 0.45 (aim 0.25) | ok |',
  });
  t.ok(report([1600, 2000]).passed, 'a miss within the spread');
  t.notOk(report([1900, 2000]).passed, 'a larger miss');
  t.notOk(report([400, 500], 41).passed, 'too much memory');
});

test('the outage of a service is the sum of all its gaps', async (t) => {
  const samples = (answers: string): Look[] =>
    [...answers].map((answer, index) => ({ service: 'dns', at: 1000 + index * 500, answered: answer === '+' }));
  t.equal(secondsWithout(samples('++--+-++')), 1.5);
  t.equal(secondsWithout(samples('++--+-++').toReversed()), 1.5, 'samples may arrive out of order');
  t.equal(secondsWithout(samples('++++')), 0);
});

test('a service that answers slowly counts as back', async (t) => {
  const isBack = (answers: string, intervalMs: number, since = -3000) => {
    const looks = [...answers].map((answer, index) => ({
      at: (index - answers.length) * intervalMs,
      answered: answer === '+',
    }));
    return hasAnsweredSince(looks, since);
  };
  t.ok(isBack('-+++', 2000), 'with one query in the period');
  t.notOk(isBack('+-++', 2000), 'not after only two answers');
  t.notOk(isBack('++', 2000), 'nor after the first two queries');
  t.notOk(isBack('-++++', 250), 'not with a failure in the period');
  t.notOk(isBack('+++', 2000, -1000), 'not without an answer in the period');
});

test('the plot has a line for each group and service, and labels with units', async (t) => {
  const svg = plot(run([1, 10_000]), [1, 10_000], 'measured in a test');
  t.equal(svg.match(/<polyline/g)?.length, 8);
  // 20 s is the highest of all: the top of the scale.
  t.match(svg, /<polyline class="stock line" points="0,0 280,0"\/>/);
  t.match(svg, />planned move: seconds without DNS</);
  t.match(svg, />10,000</);
  t.notMatch(svg, /NaN/);
  t.notMatch(plot(run([1]), [1], ''), /NaN/, 'also with one number of nodes');
});
