import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import type { Deadline } from '../../../../lib/ocf/deadline';
import { fakeClock } from '../../fake-clock';
import { sourceTree } from '../../support';

const lib = '../../../../lib';

/** Runs the duties of xcatha-compare.timer, each replaced by `work`. Returns the functions that were called, and the log. */
async function runCompare(t: Test, isActive: boolean, work = async (_name: string, _deadline?: Deadline) => {}) {
  const [called, said]: string[][] = [[], []];
  const recording = (...names: string[]) =>
    Object.fromEntries(
      names.map((name) => [
        name,
        (...args) =>
          called.push(name) &&
          work(
            name,
            args.find((one) => one?.remaining),
          ),
      ]),
    );
  const { runDuties } = t.mockRequire(`${lib}/commands/daemons/duties`, {
    // The module that the fake clock has patched, not a fresh copy.
    [`${lib}/ocf/deadline`]: require(`${lib}/ocf/deadline`),
    [`${lib}/xcat/attached-data`]: { dataSetInUse: () => (isActive ? {} : undefined) },
    [`${lib}/xcat/records/baselines`]: { pathsWithBaseline: () => [] },
    [`${lib}/readiness/questions`]: recording('isQuestionWaiting'),
    [`${lib}/readiness/comparison/refresh`]: { isServing: () => false },
    [`${lib}/commands/daemons/maintain-disk-guard`]: recording('maintainDiskGuard'),
    [`${lib}/commands/daemons/passive-exports`]: recording('withdrawStaleExports'),
    [`${lib}/commands/daemons/readiness-duties`]: recording('announceTakeover', 'reportAndTest', 'watchVerdicts'),
    [`${lib}/changes/runner/relay/channel`]: recording('serveRequests'),
  });
  await runDuties('compare', (line) => said.push(line));
  return { called, said };
}

test('each node does the duties of its role', async (t) => {
  const first = ['isQuestionWaiting', 'maintainDiskGuard'];
  t.strictSame((await runCompare(t, false)).called, [...first, 'withdrawStaleExports', 'reportAndTest']);
  t.strictSame((await runCompare(t, true)).called, [
    ...first,
    'announceTakeover',
    'reportAndTest',
    'watchVerdicts',
    'serveRequests',
  ]);
});

test('a duty that fails is logged, and the later ones still run', async (t) => {
  const { called, said } = await runCompare(t, false, async (name) => {
    if (name === 'maintainDiskGuard') throw new Error('no disk');
  });
  t.strictSame(said, ['guard of the shared disk: no disk']);
  t.equal(called.at(-1), 'reportAndTest');
});

test("a run in which every duty uses up its budget still ends before its unit's timeout", async (t) => {
  const clock = fakeClock(t);
  await runCompare(t, true, async (_name, deadline) => deadline?.sleep(Number.POSITIVE_INFINITY));
  const unit = readFileSync(join(sourceTree, 'packaging/units/xcatha-compare.service'), 'utf8');
  t.ok(clock.now() > 0 && clock.now() < 1000 * Number(/^TimeoutStartSec=(\d+)$/m.exec(unit)?.[1]));
});
