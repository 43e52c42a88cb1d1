import { type Test, test } from 'tap';
import { lostProbes, reconfiguredIds } from '../../../../lib/cluster/change/lost-probes';
import { parseCib } from '../../../../lib/pacemaker/cib';

type Result = readonly [operation: string, interval: number, code: number];

function withHistory(...results: Result[]) {
  const entries = results.map(
    ([operation, interval, code]) => `<lrm_rsc_op operation="${operation}" interval="${interval}" rc-code="${code}"/>`,
  );
  const history = `<lrm><lrm_resources><lrm_resource id="xcat-vip">${entries.join('')}</lrm_resource></lrm_resources></lrm>`;
  return parseCib(`<cib><configuration/><status><node_state uname="mn1">${history}</node_state></status></cib>`);
}

function withParameters(resources: Record<string, Record<string, string>>) {
  const primitives = Object.entries(resources).map(([id, parameters]) => {
    const pairs = Object.entries(parameters).map(([name, value]) => `<nvpair name="${name}" value="${value}"/>`);
    return `<primitive id="${id}" type="${id}"><instance_attributes id="${id}-set">${pairs.join('')}</instance_attributes></primitive>`;
  });
  return parseCib(`<cib><configuration><resources>${primitives.join('')}</resources></configuration><status/></cib>`);
}

const healthy: Result = ['monitor', 60_000, 0];
const degraded: Result = ['monitor', 10_000, 190];

test('a probe is lost if only recurring monitors are on record, or if it was degraded', async (t) => {
  const lost = [{ resource: 'xcat-vip', node: 'mn1' }];
  t.strictSame(lostProbes(await withHistory(degraded, healthy)), lost);
  t.strictSame(lostProbes(await withHistory(['monitor', 0, 190], healthy)), lost);
});

test('no probe is lost after a start, a stop, or a probe with another result', async (t) => {
  const others: Result[] = [
    ['start', 0, 0],
    ['stop', 0, 0],
    ['monitor', 0, 0],
    ['monitor', 0, 7],
    ['monitor', 0, 193],
  ];
  for (const result of others) t.strictSame(lostProbes(await withHistory(degraded, result)), [], result.join(' '));
});

/** Repeats the lost probes of these resources in a cluster whose probe returns `code`. Returns the commands. */
async function repeat(t: Test, ids: string[], code: number, maintenance = false): Promise<string[]> {
  const commands: string[] = [];
  const { repeatLostProbes } = t.mockRequire('../../../../lib/cluster/change/lost-probes.js', {
    '../../../../lib/cluster/change/order-copies.js': {
      addOrderCopies: async () => commands.push('add the copies'),
      removeOrderCopies: async () => commands.push('remove the copies'),
    },
    '../../../../lib/cluster/state/status.js': {
      readClusterStatus: async () => ({ nodes: [{ name: 'mn1', maintenance }] }),
    },
    '../../../../lib/pacemaker/access.js': {
      queryCib: () => (commands.length === 0 ? withHistory(degraded) : withHistory(['monitor', 0, code])),
      runToolOk: async (program, args) => commands.push([program, ...args].join(' ')),
      waitForIdleCluster: async () => true,
    },
  });
  await repeatLostProbes(ids, {});
  return commands;
}

test('only the lost probe of a reconfigured resource is repeated', async (t) => {
  t.strictSame(await repeat(t, ['xcat-vip'], 0), [
    'add the copies',
    'crm_resource --refresh --resource xcat-vip --node mn1',
    'remove the copies',
  ]);
  t.strictSame(await repeat(t, ['xcat-db'], 0), []);
});

test('the change is refused if the new probe is lost too', async (t) => {
  await t.rejects(repeat(t, ['xcat-vip'], 190), { message: /would not restart xcat-vip .*degrades it on mn1/ });
});

test('nothing is refreshed on a node that is in maintenance', async (t) => {
  await t.rejects(repeat(t, ['xcat-vip'], 0, true), { message: /end the maintenance of mn1/ });
});

test('a resource is reconfigured if a parameter changes, but not if it is new or only their order differs', async (t) => {
  const before = await withParameters({ changed: { a: '1' }, extended: {}, reordered: { a: '1', b: '2' } });
  const after = await withParameters({
    changed: { a: '2' },
    extended: { a: '1' },
    reordered: { b: '2', a: '1' },
    added: { a: '1' },
  });
  t.strictSame(reconfiguredIds(before, after), ['changed', 'extended']);
});

test('a reloadable parameter does not make a resource reconfigured', async (t) => {
  const before = await withParameters({ 'xcat-shareddata': { shares: '/a' }, 'xcat-db': { database: 'sqlite' } });
  const after = await withParameters({
    'xcat-shareddata': { shares: '/a /b', stall_timeout: '120s' },
    'xcat-db': { database: 'postgresql', stall_timeout: '120s' },
  });
  t.strictSame(reconfiguredIds(before, after), ['xcat-db']);
});
