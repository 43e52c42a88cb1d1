import { type Test, test } from 'tap';
import { awaitOtherGuardsStep } from '../../../../lib/commands/setup/steps/guard-disk';
import { machine } from '../../agents/machine';

const context = { node: 'mn1', takesData: true };

/** Runs the step while mn2 reports its guard to this many queries. */
async function removal(t: Test, guardedQueries: number) {
  let queries = 0;
  const report = (node: string, value: string) => `name="xcatha-disk-guard" host="${node}" value="${value}"\n`;
  const attrd_updater = () => report('mn1', '1') + report('mn2', ++queries <= guardedQueries ? '1' : '-');
  machine(t, { programs: { attrd_updater } });
  const warnings: string[] = [];
  const { state } = await awaitOtherGuardsStep.check(context);
  const work = { context, stop: new AbortController().signal, warn: (text) => warnings.push(text) };
  if (state === 'todo') await awaitOtherGuardsStep.run(work);
  return { state, queries, warnings };
}

test('a removal keeps the storage here until the other node has ended its guard', async (t) => {
  t.strictSame(await removal(t, 30), { state: 'todo', queries: 31, warnings: [] });
});

test('it goes on with a warning if that node never does', async (t) => {
  t.match((await removal(t, Number.POSITIVE_INFINITY)).warnings, [/^mn2 can mount the shared disk only read-only/]);
});

test('it waits for no node that has no guard', async (t) => {
  t.match(await removal(t, 0), { state: 'unneeded' });
});
