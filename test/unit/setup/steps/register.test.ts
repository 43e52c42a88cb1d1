import { join } from 'node:path';
import { test } from 'tap';
import { outdatedNodes } from '../../../../lib/runner/membership';
import { registerStep } from '../../../../lib/setup/steps/register';
import { record, sampleContext } from '../samples';

test('nothing is registered that a node with release 3e3a6b7 cannot run', async (t) => {
  const old = { ...record, node: 'mn2' };
  const context = sampleContext(join(t.testdir(), 'journal'), { records: [record, old], clusterNodes: ['mn1', 'mn2'] });
  t.match(await registerStep.check(context), {
    state: 'unneeded',
    why: /^registration waits for: mn2, last set up with an older/,
  });
  t.same(
    outdatedNodes({ ...context, records: [record, { ...old, accounts: context.accounts }] }),
    [],
    'a later release can',
  );
  t.same(outdatedNodes({ ...context, addsLaterResources: false }), [], 'other changes, such as repairs, do not wait');
});
