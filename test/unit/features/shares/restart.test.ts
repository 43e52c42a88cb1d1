import { type Test, test } from 'tap';

// test/cluster/changed-parameters.test.ts compares these warnings with what Pacemaker does.

const lib = '../../../../lib';

function warningsIf(t: Test, stopsBefore: () => Promise<unknown>): Promise<string[]> {
  const { restartWarnings } = t.mockRequire(`${lib}/features/shares/restart.js`, {
    [`${lib}/cluster/change/draft.js`]: { draftPatch: async () => '' },
    [`${lib}/pacemaker/planned-stops.js`]: { stopsBefore },
  });
  return restartWarnings({ text: '<cib/>' }, ['/srv/a'], 'mn1');
}

test('a change of the shared paths has a warning only if the scheduler would stop xcat-shareddata', async (t) => {
  t.match(await warningsIf(t, async () => []), [/^Pacemaker will restart the management node/]);
  t.strictSame(await warningsIf(t, async () => undefined), []);
});

test('a scheduler that fails does not prevent the change, and its answer is unknown', async (t) => {
  const warnings = await warningsIf(t, () => Promise.reject(new Error('crm_simulate timed out')));
  t.match(warnings, [/^it is unknown whether Pacemaker will restart .*: crm_simulate timed out$/]);
});
