import { test } from 'tap';
import { cleanupsFor } from '../../../../lib/commands/failover/second-try';
import { clusterOf } from '../check/samples';

const withFailCount = (text: string) =>
  text.replace(
    '<nvpair id="status-1-.feature-set"',
    '<nvpair id="q" name="fail-count-xcat-db#start_0" value="INFINITY"/>$&',
  );
const stopped = (text: string) => text.replace(/(<resource id="xcat-db"[^>]* role=)"Started"/, '$1"Stopped"');
const failure = (task: string, code: number, reason: string) => (text: string) =>
  text.replace(
    '</resources>',
    `$&<failures><failure op_key="xcat-network_${task}_0" task="${task}" node="mn2" exitcode="${code}" exitreason="${reason}" interval="0"/></failures>`,
  );

async function commands(mon?: (text: string) => string, node = 'mn1'): Promise<string[]> {
  const cluster = await clusterOf({ cib: withFailCount, ...(mon && { mon }) });
  return cleanupsFor(cluster, [node]).map(({ command }) => command.join(' '));
}

const cleanup = ['crm_resource --cleanup --force --resource xcat-db --node mn1'];

test('the target of a move is cleaned up only if the management node works nowhere', async (t) => {
  t.strictSame(await commands(stopped), cleanup);
  t.strictSame(await commands(failure('monitor', 190, '[fails-everywhere] named')), cleanup);
  t.strictSame(await commands(), []);
  t.strictSame(await commands(failure('monitor', 190, '[config-invalid] named')), []);
});

test('neither another node nor a failed stop is cleaned up', async (t) => {
  t.strictSame(await commands(stopped, 'mn2'), []);
  t.strictSame(await commands((text) => failure('stop', 1, '')(stopped(text))), []);
});
