import { test } from 'tap';

test("the set-up replaces this node's report if an earlier release has published it", async (t) => {
  const headers = new Map<string, unknown>([
    ['mn1', { id: 'current' }],
    ['mn2', 'other-release'],
  ]);
  let refreshes = 0;
  const { replaceOldReport } = t.mockRequire('../../../../../lib/commands/setup/steps/join', {
    '../../../../../lib/readiness/comparison/report': { reportKey: () => undefined, readHeaders: async () => headers },
    '../../../../../lib/readiness/comparison/refresh': { refreshReport: async () => refreshes++ },
  });
  await replaceOldReport('mn1');
  t.equal(refreshes, 0);
  await replaceOldReport('mn2');
  t.equal(refreshes, 1);
});
