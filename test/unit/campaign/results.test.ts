import { test } from 'tap';
import { draw, kinds } from '../../campaign/kinds';
import { plot } from '../../campaign/plot';
import { Random } from '../../campaign/random';
import { report } from '../../campaign/report';
import { type Result, table } from '../../campaign/results';

const held: Result = {
  seed: '7',
  number: 1,
  kind: 'power cut: both',
  what: 'mn1 and mn2',
  database: 'sqlite',
  attach: 'bind',
  xcat: 'stand-in',
  seconds: 12.34,
  broken: [],
  mendedByHand: null,
};
const down: Result = {
  ...held,
  number: 2,
  seconds: null,
  broken: ['no service without a hand'],
  mendedByHand: 'link-down',
};

test('the same seed gives the same faults in the same order', async (t) => {
  const faults = (seed: string) => {
    const random = new Random(seed);
    return Array.from({ length: 50 }, () => draw(random).name).join();
  };
  t.equal(faults('7'), faults('7'));
  t.not(faults('7'), faults('8'));
});

test('each kind of fault is drawn, two at once and one in the middle of a move too', async (t) => {
  const drawn = new Set(Array.from({ length: 1000 }, (_, number) => draw(new Random(`all/${number}`)).name));
  for (const { name } of kinds) t.ok(drawn.has(name), name);
  t.ok(drawn.has('two at once'));
  t.ok(drawn.has('one in the middle of a move'));
});

test('the table: how often, how many held, median and worst', async (t) => {
  const lines = table([
    held,
    { ...held, seconds: 2 },
    { ...held, seconds: 30 },
    { ...down, kind: 'planned move' },
  ]).split('\n');
  t.ok(lines.includes('| power cut: both | 3 | 3 |  | 12.3 s | 30.0 s |'));
  t.ok(lines.includes('| planned move | 1 | 0 | 1 | never | never |'));
  t.equal(lines.at(-1), '| **all** | 4 | 3 | 1 | 12.3 s | never |');
});

test('the page names what broke, and how to repeat it; the plot has a dot for each fault', async (t) => {
  t.match(report([held, down]), /^- SEED=7 ONLY=2, power cut: both \(mn1 and mn2\): no service without a hand$/m);
  t.notMatch(report([held]), /Broken/);
  const svg = plot([held, down], 'measured in a test');
  t.equal(svg.match(/<circle/g)?.length, 2);
  t.equal(svg.match(/<circle class="stock"/g)?.length, 1);
  t.notMatch(svg, /NaN/);
});

test('the page counts for each site the faults since an invariant last broke', async (t) => {
  const linked = { ...held, attach: 'symlink', seconds: 20 } as const;
  const lines = report([{ ...held, seconds: 40 }, down, held, linked, { ...down, xcat: 'real' }]).split('\n');
  t.ok(lines.includes('| sqlite, stand-in xCAT | 4 | 1 | 2 | 20.0 s |'));
  t.ok(lines.includes('| sqlite, real xCAT | 1 | 0 | 0 |  |'));
});
