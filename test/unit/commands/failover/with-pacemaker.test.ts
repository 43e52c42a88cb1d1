import { test } from 'tap';
import { waitingText } from '../../../../lib/commands/failover/with-pacemaker';
import { clusterOf } from '../check/samples';

test('a slow move names the resources that it waits for', async (t) => {
  const starting = await clusterOf({
    mon: (text) => text.replace(/(<resource id="xcat-db"[^>]* role=)"Started"/, '$1"Starting"'),
  });
  t.equal(waitingText(starting.situation), 'xcat-db is starting on mn2');
  t.equal(waitingText((await clusterOf()).situation), 'waiting for the cluster');
});

test('a move that waits for fencing names the node and suggests stonith_admin --confirm', async (t) => {
  const { situation } = await clusterOf();
  const nodes = situation.nodes.map((node) => (node.name === 'mn2' ? { ...node, online: false, unclean: true } : node));
  t.match(
    waitingText({ ...situation, nodes }),
    /^mn2 has failed and is not yet fenced: .*stonith_admin --confirm mn2; else .*; fi$/,
  );
});

test('after a confirmation, a move names the fencing attempt that it still waits for', async (t) => {
  const history = '<fence_history><fence_event target="mn1" action="off" status="pending"/></fence_history>';
  const { situation } = await clusterOf({ mon: (text) => text.replace('</resources>', `$&${history}`) });
  t.equal(waitingText(situation), 'an attempt to fence mn1 is still under way');
});
