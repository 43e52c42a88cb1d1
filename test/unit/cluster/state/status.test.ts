import { test } from 'tap';
import { endedOperations, failCounts } from '../../../../lib/cluster/state/history';
import { parseCib } from '../../../../lib/pacemaker/cib';
import { recorded } from '../../commands/check/samples';
import { parseSituation } from '../../crm-mon';
import { cib, failureOf } from '../sources';

test('a degraded member is parsed from crm_mon of Pacemaker 2.1.5', async (t) => {
  const situation = await parseSituation(recorded('crm_mon-degraded.xml'));
  t.match(situation, { mayAct: true, release: '2.1.5', maintenanceMode: false, activeNode: 'mn2' });
  t.strictSame(situation.fencing, []);
  t.same(situation.failures, [
    {
      resource: 'xcat-services',
      node: 'mn2',
      task: 'monitor',
      interval: 20000,
      code: 190,
      meaning: 'OCF_DEGRADED',
      reason: 'http: unit apache2 has no process [service-degraded]',
      at: '2026-11-25 04:06:07Z',
      call: '39',
    },
  ]);
});

test('an exit reason that crm_mon has escaped twice is decoded', async (t) => {
  const twice =
    '&amp;quot;site.master&amp;quot; &amp;lt;none&amp;gt; &amp;amp; it&amp;apos;s &amp;amp;quot;so&amp;amp;quot;';
  const text = recorded('crm_mon-degraded.xml').replace('http: unit apache2 has no process', twice);
  const { failures } = await parseSituation(text);
  t.equal(failures[0]?.reason, `"site.master" <none> & it's &quot;so&quot; [service-degraded]`);
});

test('the fencing history is parsed from crm_mon', async (t) => {
  const { fencing, failures, nodes } = await parseSituation(recorded('crm_mon-fenced.xml'));
  t.same(failures, []);
  t.same(fencing, [
    {
      target: 'mn2',
      action: 'reboot',
      status: 'success',
      by: 'mn1',
      client: 'pacemaker-controld',
      at: '2026-11-25 04:06:25Z',
    },
  ]);
  t.equal(nodes.find(({ name }) => name === 'mn2')?.online, false);
  t.equal(await failureOf(() => parseSituation('Connection refused')), 'unreadable-xml');
});

test('fail counts come with their migration thresholds', async (t) => {
  const { failCounts } = await parseSituation(recorded('crm_mon-barred.xml'));
  const banned = {
    resource: 'xcat-vip',
    count: 1_000_000,
    migrationThreshold: 3,
    lastFailure: 'Thu Dec 17 22:20:19 2026',
  };
  t.same(
    failCounts.toSorted((one, other) => one.node.localeCompare(other.node)),
    [
      { ...banned, node: 'mn1' },
      { ...banned, node: 'mn2' },
    ],
  );
});

test("the operation history is read from the CIB's status section", async (t) => {
  const history = endedOperations(await parseCib(recorded('cib-fenced.xml')));
  const start = history.find(({ resource, task }) => resource === 'xcat-services' && task === 'start');
  t.match(start, { node: 'mn1', code: 0, interval: 0, reason: '' });
  t.ok(start && start.ended >= start.since + 1, 'the end time includes the duration');
  t.equal(history.find(({ resource, interval }) => resource === 'xcat-vip' && interval === 60_000)?.task, 'monitor');
  t.same(endedOperations(await cib()), [], 'an empty status section');
});

test('an operation that is still under way has no result', async (t) => {
  const text = recorded('cib-fenced.xml').replace(/(operation_key="xcat-vip_start_0".*?rc-code=)"0"/, '$1"193"');
  const history = endedOperations(await parseCib(text));
  t.notOk(history.some(({ resource, task }) => resource === 'xcat-vip' && task === 'start'));
});

test('non-zero fail counts are read from the CIB', async (t) => {
  const count = (name: string, value: string) => `<nvpair id="${name}" name="${name}" value="${value}"/>`;
  const more = count('fail-count-xcat-db#start_0', 'INFINITY') + count('fail-count-xcat-vip#monitor_10000', '0');
  const text = recorded('cib-fenced.xml').replace('<nvpair id="status-1-.feature-set"', `${more}$&`);
  t.same(failCounts(await parseCib(text)), [{ node: 'mn1', resource: 'xcat-db', count: 'INFINITY' }]);
});
