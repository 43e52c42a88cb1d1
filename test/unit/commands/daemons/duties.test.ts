import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { compareRun, retryRun } from '../../../../lib/commands/daemons/duties';
import type { Deadline } from '../../../../lib/ocf/deadline';
import { fakeClock } from '../../fake-clock';
import { sourceTree } from '../../support';

const lib = '../../../../lib';

/** Runs a timer with `work` in place of each duty. Returns the names of the duties that ran, and the log. */
async function run(t: Test, timer, isActive: boolean, work = async (_name: string, _deadline: Deadline) => {}) {
  const [called, said]: string[][] = [[], []];
  const { runDuties } = t.mockRequire(`${lib}/commands/daemons/duties`, {
    // The module that the fake clock has patched, not a fresh copy.
    [`${lib}/ocf/deadline`]: require(`${lib}/ocf/deadline`),
    [`${lib}/xcat/attached-data`]: { dataSetInUse: () => (isActive ? {} : undefined) },
  });
  const duties = Object.entries<object>(timer.duties).map(([name, duty]) => [
    name,
    { ...duty, run: (_say, deadline) => called.push(name) && work(name, deadline) },
  ]);
  await runDuties({ ...timer, mayHaveWork: async () => !timer.isIdle, duties: Object.fromEntries(duties) }, (line) =>
    said.push(line),
  );
  return { called, said };
}

test('only a passive node withdraws exports, and only the active one serves the relay', async (t) => {
  const ofRole = async (isActive: boolean) =>
    (await run(t, compareRun, isActive)).called.filter((name) => ['NFS exports', 'relay'].includes(name));
  t.strictSame([await ofRole(false), await ofRole(true)], [['NFS exports'], ['relay']]);
});

test('no duty runs while the timer can have no work', async (t) => {
  t.strictSame((await run(t, { ...retryRun, isIdle: true }, false)).called, []);
});

test('a duty that fails is logged, and the later ones still run', async (t) => {
  const { called, said } = await run(t, retryRun, false, async (name) => {
    if (name === 'change of the shared disk') throw new Error('no answer');
  });
  t.strictSame(said, ['change of the shared disk: no answer']);
  t.strictSame(called, Object.keys(retryRun.duties));
});

test('a duty that hangs holds the later ones up only for its budget, and is not abandoned', async (t) => {
  const duties = Object.entries(retryRun.duties).map(([name, duty]) => [name, { ...duty, budgetMs: 10 }]);
  const events: string[] = [];
  const hanging = Promise.withResolvers<void>();
  await run(t, { ...retryRun, duties: Object.fromEntries(duties) }, false, async (name) => {
    if (name === 'change of the shared disk') await hanging.promise;
    if (name === 'resumption of monitors') setImmediate(hanging.resolve);
    events.push(name);
  });
  t.strictSame(events, ['retry of failed resources', 'resumption of monitors', 'change of the shared disk']);
});

for (const [unit, timer] of Object.entries({ 'xcatha-compare': compareRun, 'xcatha-retry': retryRun })) {
  test(`a run of ${unit} in which every duty uses up its budget ends before the unit's timeout`, async (t) => {
    const clock = fakeClock(t);
    await run(t, timer, true, (_name, deadline) => deadline.sleep(Number.POSITIVE_INFINITY));
    const text = readFileSync(join(sourceTree, `packaging/units/${unit}.service`), 'utf8');
    t.ok(clock.now() > 0 && clock.now() < 1000 * Number(/^TimeoutStartSec=(\d+)$/m.exec(text)?.[1]));
  });
}
