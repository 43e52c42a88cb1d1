import { test } from 'tap';
import type { ClusterStatus } from '../../../../lib/cluster/state/status';
import { failedStopsAndFencing, requireNoFailedStop } from '../../../../lib/commands/failover/incidents';
import { clusterOf } from '../check/samples';

const fenced = (at: string, status = 'success', day = '2999-12-01') =>
  `<fence_event action="reboot" target="mn1" status="${status}" delegate="mn2" completed="${day} ${at}Z"/>`;
const failed = (task: string, call: number) =>
  `<failure op_key="xcat-unit-web_${task}_0" node="mn1" exitstatus="error" exitcode="1" call="${call}" task="${task}"/>`;

async function situation(events: string, failures = ''): Promise<ClusterStatus> {
  const more = `</resources><failures>${failures}</failures><fence_history>${events}</fence_history>`;
  return (await clusterOf({ mon: (text) => text.replace('</resources>', more) })).situation;
}

test('a move that reaches its target has failed if a node was fenced or a stop failed on the way', async (t) => {
  const before = await situation(fenced('04:00:00'));
  const afterFencing = await situation(fenced('05:00:00') + fenced('04:00:00'));
  t.throws(() => requireNoFailedStop(before, afterFencing), {
    id: 'failover-failed',
    message: /^mn2 is the management node, but the move was not clean: mn1 was fenced;/,
  });
  t.strictSame(failedStopsAndFencing(before, await situation(fenced('05:00:00', 'failed'), failed('stop', 9))), [
    'failed stop of xcat-unit-web on mn1: error',
    'the cluster tried to fence mn1',
  ]);
});

test('earlier incidents and failed monitors do not count', async (t) => {
  const before = await situation(fenced('04:00:00'), failed('stop', 9));
  const now = await situation(fenced('04:00:00'), failed('stop', 9) + failed('monitor', 12));
  t.doesNotThrow(() => requireNoFailedStop(before, now));
});

test('a fencing from before the command does not count, although this node has only just learnt of it', async (t) => {
  t.strictSame(
    failedStopsAndFencing(await situation(''), await situation(fenced('04:00:00', 'success', '2020-12-01'))),
    [],
  );
});

test('a new fencing counts although Pacemaker 2.1.2 dates it to 1970', async (t) => {
  const now = await situation(fenced('04:00:00', 'success', '1970-01-03'));
  t.strictSame(failedStopsAndFencing(await situation(''), now), ['mn1 was fenced']);
  t.strictSame(failedStopsAndFencing(now, now), []);
});
