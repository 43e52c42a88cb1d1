import { test } from 'tap';
import { waitingText } from '../../../lib/failover/with-pacemaker';
import { clusterOf } from '../check/samples';

test('a slow move names the resources that it waits for', async (t) => {
  const starting = await clusterOf({
    mon: (text) => text.replace(/(<resource id="xcat-db"[^>]* role=)"Started"/, '$1"Starting"'),
  });
  t.equal(waitingText(starting.situation), 'xcat-db is starting on mn2');
  t.equal(waitingText((await clusterOf()).situation), 'waiting for the cluster');
});
