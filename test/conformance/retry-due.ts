import { writeFileSync } from 'node:fs';
import { setTimeout as setFileTimeout, test } from 'tap';
import { mayRetryTimerHaveWork } from '../../lib/commands/daemons/retry-due';
import { all, cibFile, type Edit, location, order, replace, runningCluster, settled } from './takeover-cib';

// The one query of xcatha-retry.timer, with Pacemaker's own cibadmin. This runs in a node's image: see in-image.ts.
setFileTimeout(0);

const pair = runningCluster();
const controllerOfMn2 = (state: string) => replace(/(uname="mn2"[^>]* crmd=)"\w+"/, `$1"${state}"`);
const failCount = '<nvpair id="count" name="fail-count-xcat-vip#start_0" value="INFINITY"/>';
const degradedResult =
  '<lrm_rsc_op id="xcat-db_last_failure_0" operation_key="xcat-db_monitor_1" rc-code="190" interval="1"/>';

const situations: Readonly<Record<string, readonly [Edit, boolean]>> = {
  'a healthy pair': [all(), false],
  'a healthy pair with Pacemaker 2.1.7 or later': [controllerOfMn2('1799000000'), false],
  "a constraint of the site's own": [location('own', 'g-xcat', '50'), false],
  'a fail count': [replace('<instance_attributes id="status-mn2">', `$&${failCount}`), true],
  'a fenced node': [(cib) => settled(cib, '--node-fail=mn2'), true],
  'a node whose controller has left': [controllerOfMn2('offline'), true],
  'the same with Pacemaker 2.1.7 or later': [controllerOfMn2('0'), true],
  'a node that has not been seen since the start': [replace('</nodes>', '<node id="3" uname="mn3"/>$&'), true],
  'a degraded result without its monitor': [
    replace(/<lrm_resource id="xcat-db"[^>]*[^/]>/, `$&${degradedResult}`),
    true,
  ],
  'an order that a refresh has left': [order('xcatha-refresh-1', 'xcat-vip', 'xcat-db'), true],
  'a change of the disk': [location('xcatha-new-disk-node', 'g-xcat', 'INFINITY', 'mn1'), true],
};

test('the retry timer looks further only if the CIB shows possible work', async (t) => {
  for (const [situation, [edit, hasWork]] of Object.entries(situations)) {
    writeFileSync(cibFile, edit(pair));
    t.equal(await mayRetryTimerHaveWork({ cibFile }), hasWork, situation);
  }
});
