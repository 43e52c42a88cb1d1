import { type Test, test } from 'tap';

// test/cluster/changed-parameters.test.ts compares these warnings with what Pacemaker does.

const lib = '../../../../lib';

/** A CIB stands for its parameter `shares`. */
function warningsIf(t: Test, stopsBefore: (cib: string) => Promise<unknown>): Promise<string[]> {
  const draft = { access: { shares: '/srv/a' } };
  const { restartWarnings } = t.mockRequire(`${lib}/features/shares/restart.js`, {
    [`${lib}/cluster/change/draft.js`]: { draftPatch: (_before, _access, work) => work(draft) },
    [`${lib}/cluster/change/resource-settings.js`]: {
      writeParameter: async (_id, name, value, access) => Object.assign(access, { [name]: value }),
    },
    [`${lib}/pacemaker/access.js`]: { queryCib: async ({ shares }) => shares },
    [`${lib}/pacemaker/planned-stops.js`]: { stopsBefore },
  });
  return restartWarnings({ text: '<cib/>' }, ['/srv/a', '/srv/b'], 'mn1');
}

test('a change of the shared paths has a warning only if the scheduler would stop xcat-shareddata', async (t) => {
  const stopsForNewPaths = async (shares: string) => (shares === '/srv/a,/srv/b' ? [] : undefined);
  t.match(await warningsIf(t, stopsForNewPaths), [/^after a cleanup or refresh, .* restart xcatd/]);
  t.strictSame(await warningsIf(t, async () => undefined), []);
});

test('a scheduler that fails does not prevent the change, and its answer is unknown', async (t) => {
  const warnings = await warningsIf(t, () => Promise.reject(new Error('crm_simulate timed out')));
  t.match(warnings, [/^it is unknown whether .* restart services: crm_simulate timed out$/]);
});
