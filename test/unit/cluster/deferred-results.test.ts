import { test } from 'tap';
import { publishedDegradedResults } from '../../../lib/cluster/state/failures';
import { parseCib } from '../../../lib/pacemaker/cib';

test('the degraded attribute of a monitor whose interval has changed is ignored', async (t) => {
  const cib = await parseCib(`<cib><configuration><resources><primitive id="xcat-network"><operations>
      <op name="monitor" interval="5s"/><op name="monitor" interval="1min"/>
    </operations></primitive></resources></configuration><status><node_state uname="mn1">
      <nvpair name="xcatha-degraded-xcat-network-20000" value="former"/>
      <nvpair name="xcatha-degraded-xcat-network-60000" value="current"/>
    </node_state></status></cib>`);
  t.strictSame(publishedDegradedResults(cib), [
    { resource: 'xcat-network', interval: 60_000, node: 'mn1', reason: 'current', problems: [] },
  ]);
});
