import { test } from 'tap';
import { locationPrefix } from '../../../lib/cluster/configuration/model';
import { parseCib } from '../../../lib/pacemaker/cib';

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
  const nodes = ['mn1', 'mn2', 'new', 'arbiter'].map((name) => ({ name, online: true }));
  const cib = await parseCib(`<cib><configuration><constraints>
    <rsc_location id="${locationPrefix}new" rsc="g-xcat" node="new" score="-INFINITY"/>
  </constraints></configuration><status/></cib>`);
  const situation = { nodes, activeNode: 'mn1' };
  await askForReports({ node: 'mn1', cib, clusterNodes: ['mn1', 'mn2', 'new'], situation }, 'move');
  t.strictSame(asked, ['mn2', 'mn1']);
});
