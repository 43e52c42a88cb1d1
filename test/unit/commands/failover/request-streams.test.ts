import { type Test, test } from 'tap';
import * as deadlines from '../../../../lib/ocf/deadline';
import * as requests from '../../../../lib/resources/services/xcatd/requests';
import { fakeClock } from '../../fake-clock';

// A move while scripts send one request after another.

const lib = '../../../../lib';
const plan = { stops: { node: 'mn1', isHere: false } };

/** mn1 runs a script for each item. It has the durations of its requests in seconds, of which the last repeats; 0 ends the script. */
function busyNode(t: Test, ...scripts: number[][]) {
  const clock = fakeClock(t);
  const node = { isHeld: false, holds: [] as number[], running: () => running.filter(isRunning) };
  const running = scripts.map((durations) => ({ durations, pid: 0, start: 0, end: 0 }));
  const isRunning = ({ end }: { end: number }) => end > clock.now();
  let lastPid = 0;
  const publishedRequests = async () => {
    for (const one of running.filter((script) => !node.isHeld && !isRunning(script))) {
      const seconds = one.durations.length > 1 ? one.durations.shift() : one.durations[0];
      Object.assign(one, { pid: ++lastPid, start: clock.now(), end: clock.now() + 1000 * seconds });
    }
    const oldest = node
      .running()
      .map(({ pid, start }) => ({ pid, title: 'chdef', began: (Date.now() - clock.now() + start) / 1000 }));
    return { count: oldest.length, oldest };
  };
  const holdNewRequests = async () => {
    node.isHeld = true;
    node.holds.push(clock.now());
    return () => {
      node.isHeld = false;
    };
  };
  const { RequestWait } = t.mockRequire(`${lib}/commands/failover/running-requests`, {
    [`${lib}/resources/services/xcatd/requests`]: { ...requests, publishedRequests },
    [`${lib}/commands/failover/hold-requests`]: { holdNewRequests },
    [`${lib}/ocf/deadline`]: deadlines,
  });
  const move = async () => {
    const wait = new RequestWait({ waitForRequests: 60_000 }, () => {});
    while (await wait.untilIdle(plan));
  };
  return { node, clock, move };
}

test('a move gets through loops of short requests, and new ones stay held back for the stop', async (t) => {
  const { node, move } = busyNode(t, [1], [2], [3]);
  await move();
  t.strictSame(node.running(), []);
  t.equal(node.isHeld, true);
  t.equal(node.holds.length, 1);
});

test('nothing is held back for a single request, or on an idle node', async (t) => {
  for (const durations of [[0], [3, 0], [40, 0]]) {
    await t.test(`${durations}`, async (t) => {
      const { node, move } = busyNode(t, durations);
      await move();
      t.strictSame(node.holds, []);
    });
  }
});

test('nothing is held back until a long request has ended', async (t) => {
  const { node, move } = busyNode(t, [1], [1], [40, 0]);
  await move();
  t.strictSame(node.holds, [40_000]);
});

test('a request that turns out to be long ends the hold, and is not cut off', async (t) => {
  const { node, clock, move } = busyNode(t, [1], [1, 500]);
  clock.after(13_000, () => t.equal(node.isHeld, false));
  await t.rejects(move(), { id: 'requests-running' });
  t.equal(node.holds.length, 1);
  t.equal(node.isHeld, false);
});
