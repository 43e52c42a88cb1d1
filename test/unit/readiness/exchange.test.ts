import { type Test, test } from 'tap';
import { locationPrefix } from '../../../lib/cluster/configuration/model';
import { parseCib } from '../../../lib/pacemaker/cib';

/** The nodes that mn1 asks, if `published` have a report. The node `new` is not set up. */
async function askedNodes(t: Test, clusterNodes: string[], published: string[]) {
  const asked: string[] = [];
  const { askForReports } = t.mockRequire('../../../lib/readiness/exchange', {
    '../../../lib/readiness/comparison/report': {
      reportKey: () => undefined,
      readHeaders: async () => new Map(published.map((node) => [node, {}])),
    },
    '../../../lib/readiness/questions': {
      async askNodes(nodes: string[]) {
        asked.push(...nodes);
        return new Map();
      },
    },
  });
  const nodes = [...clusterNodes, 'remote'].map((name) => ({ name, online: true }));
  const cib = await parseCib(`<cib><configuration><constraints>
    <rsc_location id="${locationPrefix}new" rsc="g-xcat" node="new" score="-INFINITY"/>
  </constraints></configuration><status/></cib>`);
  const situation = { nodes, activeNode: 'mn1' };
  await askForReports({ node: 'mn1', cib, clusterNodes, situation }, 'move');
  return asked;
}

test('a node that has published nothing yet is asked for its report, if it is set up', async (t) => {
  t.strictSame(await askedNodes(t, ['mn1', 'mn2', 'new'], []), ['mn2', 'mn1']);
});

test('a silent third member is not waited for', async (t) => {
  t.strictSame(await askedNodes(t, ['mn1', 'mn2', 'third'], ['mn1', 'mn2']), ['mn2', 'mn1']);
});
