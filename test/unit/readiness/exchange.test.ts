import { test } from 'tap';

test('a node that has published nothing yet is asked for its report, if it is set up', async (t) => {
  const asked: string[] = [];
  const { askForReports } = t.mockRequire('../../../lib/readiness/exchange', {
    '../../../lib/readiness/comparison/report': { reportKey: () => undefined, readHeaders: async () => new Map() },
    '../../../lib/readiness/questions': {
      async askNodes(nodes: string[]) {
        asked.push(...nodes);
        return new Map();
      },
    },
  });
  const nodes = ['mn1', 'mn2', 'arbiter'].map((name) => ({ name, online: true }));
  await askForReports({ node: 'mn1', situation: { nodes, activeNode: 'mn1' } }, 'check', async () => ['mn1', 'mn2']);
  t.strictSame(asked, ['mn2', 'mn1']);
});
