import { appendFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { draw, kinds } from '../../campaign/kinds';
import { plot } from '../../campaign/plot';
import { Random } from '../../campaign/random';
import { report, withResults } from '../../campaign/report';
import { latestRunDirectory, loadRun, type Result, type Run, saveResult, saveRun } from '../../campaign/results';

const run: Run = {
  seed: '7',
  count: 3,
  commit: 'abc1234',
  command: 'make campaign SEED=7 COUNT=3',
  setupCommand: 'xcatha-setup --tune-cluster',
  hardware: '2 cores',
  software: 'Pacemaker 2.1.5',
};
const held: Result = { number: 1, kind: 'power cut', what: 'mn1', seconds: 12.34, broken: [], cleanedUp: [] };
const late: Result = { ...held, number: 2, seconds: 90.1 };
const down: Result = {
  ...held,
  number: 3,
  kind: 'planned move',
  seconds: null,
  broken: [{ invariant: 'manual repair', detail: 'xcat-db is Stopped' }],
};

test('the same seed gives the same faults in the same order', async (t) => {
  const faults = (seed: string) => {
    const random = new Random(seed);
    return Array.from({ length: 50 }, () => draw(random).name).join();
  };
  t.equal(faults('7'), faults('7'));
  t.not(faults('7'), faults('8'));
});

test('every kind of fault is drawn, including two at once and one during a move', async (t) => {
  const drawn = new Set(Array.from({ length: 1000 }, (_, number) => draw(new Random(`all/${number}`)).name));
  for (const { name } of kinds) t.ok(drawn.has(name), name);
  t.ok(drawn.has('two faults at once'));
  t.ok(drawn.has('a fault during a move'));
  t.ok(drawn.has('planned move while systemd reloads'));
});

test('the report has median and worst, for all faults and for each kind', async (t) => {
  const text = report(run, [held, { ...held, seconds: 0 }, { ...held, seconds: 90, cleanedUp: ['xcat-vip'] }]);
  t.match(
    text,
    'Time to service: median 12.3 s, worst 90.0 s.\nOf the 2 faults with a time above zero, the median is 51.2 s.',
  );
  t.match(text, '| power cut | 3 | 0 | 0 | 12.3 s | 90.0 s |');
  t.match(text, '| cleanup of the target before a planned move | 1 |');
  t.notMatch(text, /###|not completed|NaN/);
});

test('slow recoveries are listed separately from violated invariants', async (t) => {
  const [tables, broken, slow] = report(run, [held, late, down]).split('### ');
  t.match(tables, '| lost write | 0 |\n| two owners | 0 |\n| manual repair | 1 |');
  t.match(tables, '| service after more than 90 s | 1 |');
  t.match(tables, '| planned move | 1 | 1 | 0 | no recovery | no recovery |');
  t.match(tables, 'Service did not return unattended after 1 of the faults.');
  t.equal(
    broken,
    'Broken invariants\n\n- Fault 3, planned move (mn1): no service; BROKEN, manual repair: xcat-db is Stopped\n\n',
  );
  t.equal(slow, 'Service after more than 90 s\n\n- Fault 2, power cut (mn1): 90.1 s; LATE');
});

test('a run that was killed is reported as incomplete', async (t) => {
  const parent = t.testdir();
  t.throws(() => latestRunDirectory(parent), /has no run/);
  const directory = join(parent, '2026-02');
  for (const each of [directory, join(parent, '2026-01')]) saveRun(each, run);
  t.throws(() => loadRun(directory), /has no results/);
  for (const result of [late, held]) saveResult(directory, result, 'log');
  appendFileSync(join(directory, 'results.jsonl'), '{"number":3,');
  const saved = loadRun(latestRunDirectory(parent));
  t.same(saved, { run, results: [held, late] });
  t.match(report(saved.run, saved.results), '- Faults: 2 of 3; the run was not completed');
  t.same(
    readdirSync(directory).filter((name) => name.endsWith('.log')),
    ['2.log'],
  );
});

test('a new run replaces the results on the page and keeps the method', async (t) => {
  const first = withResults('# Random faults\n\nThe method.\n\n## Results\n', run, [down]);
  const second = withResults(first, { ...run, commit: 'def5678' }, [held]);
  t.match(second, /^# Random faults\n\nThe method.\n\n## Results\n\n- Commit: def5678\n/);
  t.notMatch(second, /abc1234|Broken/);
});

test('the plot has a dot for each fault', async (t) => {
  const svg = plot([held, down], 'measured in a test');
  t.equal(svg.match(/<circle/g)?.length, 2);
  t.equal(svg.match(/<circle class="stock"/g)?.length, 1);
  t.notMatch(svg, /NaN/);
});
