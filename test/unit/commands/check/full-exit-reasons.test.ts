import { outputFileSync } from 'fs-extra';
import { type Test, test } from 'tap';
import { Deadline } from '../../../../lib/ocf/deadline';
import { ellipsis } from '../../../../lib/ocf/failure';
import { clusterOf } from './samples';

const whole = '[config-rejected] dhcpd is down: line 7';
const failure = { node: 'mn1', resource: 'xcat-network', reason: `[config-rejected] dhcpd ${ellipsis}` };

/** Loads a module on mn1, whose log has the whole reason. `searches` has the deadline of each search of the log. */
function withLog(t: Test, module: string, mocks = {}) {
  outputFileSync('/var/log/pacemaker/pacemaker.log', '');
  const searches: unknown[] = [];
  const run = async (program: string, _words, { deadline }) => {
    if (program === 'zgrep') searches.push(deadline);
    return { code: 0, stdout: `xcat-services(xcat-network)[4711]: ERROR: ${whole}\n` };
  };
  return { searches, ...t.mockRequire(module, { '../../../../lib/host/programs/run': { run }, ...mocks }) };
}

test('a query of the cluster does not search the log', async (t) => {
  const { cib, situation } = await clusterOf();
  const { searches, queryCluster } = withLog(t, '../../../../lib/inspection/facts/cluster', {
    '../../../../lib/pacemaker/access': { queryCib: async () => cib, thisNode: async () => 'mn1' },
    '../../../../lib/cluster/state/status': { readClusterStatus: async () => ({ ...situation, failures: [failure] }) },
  });
  await queryCluster({ deadline: Deadline.in(60_000) });
  t.equal(searches.length, 0);
});

test('one search within the deadline completes the failures and the logged operations', async (t) => {
  const { searches, withFullExitReasons } = withLog(t, '../../../../lib/commands/check/full-exit-reasons');
  const deadline = Deadline.in(60_000);
  const known = { node: 'mn1', situation: { failures: [failure] } };
  const { cluster, log } = await withFullExitReasons({ cluster: { known }, log: { operations: [failure] } }, deadline);
  t.strictSame([cluster.known.situation.failures[0].reason, log.operations[0].reason], [whole, whole]);
  t.strictSame(searches, [deadline]);
});
