import { type Test, test } from 'tap';
import * as deadlines from '../../../../lib/ocf/deadline';
import { fakeClock } from '../../fake-clock';

const lib = '../../../../lib';

/** Begins a hold. `pass` lets seconds go by, and returns what has been done since it was last called. */
async function holding(t: Test, isHere: boolean) {
  fakeClock(t);
  const events: string[] = [];
  let tick: (() => void) | undefined;
  t.capture(globalThis, 'setInterval', (work) => {
    tick = work;
    return { unref: () => {} };
  });
  t.capture(globalThis, 'clearInterval', () => {
    tick = undefined;
  });
  const { holdNewRequests } = t.mockRequire(`${lib}/commands/failover/hold-requests`, {
    [`${lib}/ocf/deadline`]: deadlines,
    [`${lib}/resources/services/xcatd/request-hold`]: {
      renewHold: () => events.push('renewed'),
      endHold: () => events.push('ended'),
    },
    [`${lib}/pacemaker/node-attributes`]: {
      nodeAttributes: {},
      setAttribute: async (_attribute, _value, { node }) => events.push(`asked ${node}`),
    },
  });
  const release = await holdNewRequests({ node: 'mn1', isHere });
  const pass = async (seconds: number) => {
    for (let second = 0; second < seconds; second++) {
      await deadlines.Deadline.in(1000).sleep(1000);
      tick?.();
    }
    return events.splice(0);
  };
  return { release, pass };
}

test('a hold on this node ends by itself after 20 s', async (t) => {
  const { pass } = await holding(t, true);
  t.strictSame(await pass(60), [...Array(20).fill('renewed'), 'ended']);
});

test('a hold on another node is renewed through the cluster until it is released', async (t) => {
  const { release, pass } = await holding(t, false);
  t.strictSame(await pass(1), ['asked mn1', 'asked mn1']);
  release();
  t.strictSame(await pass(5), []);
});
