import { type Test, test } from 'tap';
import { Deadline } from '../../../lib/ocf/deadline';
import type * as ReportedCode from '../../../lib/pacemaker/reported-code';

const problems = [{ id: 'storage-full', message: 'why' }];

const [quick, deep] = [10_000, 60_000];

/** Functions that report an agent's result, and return what Pacemaker gets. No monitor is pending in this cluster. */
function simulated(t: Test) {
  process.env.HA_RSCTMP = t.testdir({});
  const published = new Map();
  const { codeForPacemaker } = t.mockRequire<typeof ReportedCode>('../../../lib/pacemaker/reported-code.js', {
    '../../../lib/pacemaker/degraded-attribute.js': {
      publishDegraded: async ({ interval }, found) => !published.set(interval, found),
      unpublishDegraded: async ({ interval }) => published.delete(interval),
    },
  });
  const report = (action: string, interval: number, code, resource = 'xcat-shareddata') =>
    codeForPacemaker({ action, resource, node: 'mn1', interval, code, problems }, Deadline.in(600_000));
  const monitor = (interval: number, code: number, resource?: string) => report('monitor', interval, code, resource);
  return { report, monitor, published };
}

test('a degraded probe returns 0, and any other result of a probe is unchanged', async (t) => {
  const { monitor } = simulated(t);
  t.equal(await monitor(0, 190), 0);
  for (const code of [0, 1, 5, 6, 7]) t.equal(await monitor(0, code), code);
});

test('both recurring monitors return 190 while neither has failed', async (t) => {
  const { monitor } = simulated(t);
  t.strictSame([await monitor(quick, 190), await monitor(deep, 190), await monitor(quick, 190)], [190, 190, 190]);
});

for (const [failing, other] of [
  [quick, deep],
  [deep, quick],
]) {
  test(`after a failure of the monitor of ${failing} ms, the other one only publishes that it is degraded`, async (t) => {
    const { monitor, published } = simulated(t);
    for (const code of [1, 7]) {
      t.equal(await monitor(failing, code), code);
      t.strictSame([await monitor(other, 190), await monitor(other, 0), await monitor(other, 190)], [0, 0, 0]);
    }
    t.strictSame([...published], [[other, problems]]);
  });
}

test('the failure of a monitor hides neither a failure of the other one, nor a degraded resource beside it', async (t) => {
  const { monitor } = simulated(t);
  await monitor(quick, 1);
  t.equal(await monitor(deep, 190, 'xcat-db'), 190);
  t.equal(await monitor(deep, 1), 1);
});

test('if both monitors have failed, one that becomes degraded repeats its failure', async (t) => {
  const { monitor } = simulated(t);
  await monitor(quick, 1);
  await monitor(deep, 7);
  t.equal(await monitor(deep, 190), 7);
  await monitor(quick, 0);
  t.equal(await monitor(deep, 190), 190);
});

test('two monitors that have failed return 190 once both find the resource only degraded', async (t) => {
  const { monitor } = simulated(t);
  for (const interval of [quick, deep]) await monitor(interval, 1);
  const codes = [];
  for (const interval of [quick, quick, deep, quick]) codes.push(await monitor(interval, 190));
  t.strictSame(codes, [1, 1, 190, 190]);
});

for (const [title, action, interval, code, expected] of [
  ['a stop', 'stop', 0, 0, 190],
  ['a start', 'start', 0, 0, 190],
  ['the probe after a cleanup', 'monitor', 0, 0, 190],
  ['a success of that monitor', 'monitor', quick, 0, 190],
  ['a degraded result of that monitor', 'monitor', quick, 190, 190],
  ['a reload', 'reload-agent', 0, 0, 0],
] as const) {
  test(`after a failure and ${title}, the other monitor returns ${expected} if it is degraded`, async (t) => {
    const { report, monitor } = simulated(t);
    await monitor(quick, 1);
    t.equal(await report(action, interval, code), code);
    t.equal(await monitor(deep, 190), expected);
  });
}
