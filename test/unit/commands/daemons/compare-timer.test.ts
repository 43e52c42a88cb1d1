import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { Deadline } from '../../../../lib/ocf/deadline';
import { fakeClock } from '../../fake-clock';
import { sourceTree } from '../../support';

const lib = '../../../../lib';

test("a run in which every part reaches its deadline still ends before its unit's timeout", async (t) => {
  const clock = fakeClock(t);
  const exhaust = (deadline: Deadline) => deadline.sleep(Number.POSITIVE_INFINITY);
  let forComparison = 0;
  const { runCompareTimer } = t.mockRequire(`${lib}/commands/daemons/compare-timer`, {
    // The module that the fake clock has patched, not a fresh copy.
    [`${lib}/ocf/deadline`]: require(`${lib}/ocf/deadline`),
    'node:fs': { ...require('node:fs'), mkdirSync: () => {} },
    [`${lib}/xcat/records/local-data-set`]: { isSetUp: () => true },
    [`${lib}/xcat/attached-data`]: { dataSetInUse: () => undefined },
    [`${lib}/readiness/messages`]: {
      readVerdicts: (deadline: Deadline) => exhaust(deadline).then(() => Promise.reject(new Error('too late'))),
    },
    [`${lib}/readiness/comparison/refresh`]: {
      refreshReport: (_demand: unknown, deadline = Deadline.in(50_000)) => {
        forComparison = deadline.remaining();
        return exhaust(deadline);
      },
    },
  });
  await t.rejects(runCompareTimer(t.comment), /too late/);
  const unit = readFileSync(join(sourceTree, 'packaging/units/xcatha-compare.service'), 'utf8');
  t.ok(clock.now() < 1000 * Number(/^TimeoutStartSec=(\d+)$/m.exec(unit)?.[1]));
  t.ok(forComparison > 0, 'the comparison still has time');
});

test('a node that has just become active waits for the first request of the passive node', async (t) => {
  fakeClock(t);
  const pollsAfter = async (activeSeconds: number) => {
    let polls = 0;
    const { runCompareTimer } = t.mockRequire(`${lib}/commands/daemons/compare-timer`, {
      [`${lib}/ocf/deadline`]: require(`${lib}/ocf/deadline`),
      'node:fs': { ...require('node:fs'), mkdirSync: () => {} },
      [`${lib}/host/clock`]: { uptimeSeconds: () => 1000 + activeSeconds },
      [`${lib}/xcat/records/local-data-set`]: { isSetUp: () => true },
      [`${lib}/xcat/attached-data`]: { dataSetInUse: () => ({ since: 1000 }) },
      [`${lib}/readiness/cache`]: {
        loadCached: () => ({ activeSince: 1000, nodes: polls < 3 ? {} : { mn2: { id: 'a', uptime: 1000 } } }),
      },
      [`${lib}/readiness/messages`]: {
        readRequests: async () => {
          polls++;
          return new Map();
        },
      },
      [`${lib}/readiness/comparison/refresh`]: { refreshReport: async () => {} },
    });
    await runCompareTimer(() => {});
    return polls;
  };
  t.equal(await pollsAfter(8), 3);
  t.equal(await pollsAfter(600), 1, 'later runs do not wait');
});
