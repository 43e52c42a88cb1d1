import { test } from 'tap';

const lib = '../../../../lib';

test('publishing the running requests is retried after a failure', async (t) => {
  const stop = new AbortController();
  let attempts = 0;
  let rounds = 0;
  const { trackRequests } = t.mockRequire(`${lib}/services/clients/client-tracker`, {
    'node:timers/promises': { setTimeout: async () => ++rounds < 5 },
    [`${lib}/pacemaker/installation`]: { pacemakerRuns: () => true },
    [`${lib}/pacemaker/node-attributes`]: {
      nodeAttributes: {},
      setAttribute: async () => {
        if (++attempts < 3) throw new Error('attrd does not answer');
      },
    },
  });
  await trackRequests(stop.signal);
  t.equal(attempts, 3, 'retries stop after a success');
});
