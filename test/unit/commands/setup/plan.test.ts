import { join } from 'node:path';
import { test } from 'tap';
import { allowedNodes, mustRunXcatHere, nodesNotSetUp } from '../../../../lib/changes/runner/membership';
import { removalPlan, setupPlan } from '../../../../lib/commands/setup/plan';
import { Journal } from '../../../../lib/journal/journal';
import { options, record, sampleContext } from './samples';

test('the data is copied first, the copy is changed, and DNS and DHCP are stopped last', async (t) => {
  t.same(
    setupPlan.map((step) => step.id),
    [
      ...[
        'selinux-policy',
        'drbd',
        'hosts-entry',
        'vip-free',
        'pre-copy',
        'vip',
        'data',
        'units',
        'shares',
        'selinux-labels',
        'links',
        'extra-vips',
        'attributes',
        'database',
        'policy',
        'services',
        'ssh',
        'service-data',
        'deactivate',
      ],
      ...['admission', 'join', 'interfaces', 'drbd-secret', 'drbd-release', 'register', 'finish-restart'],
      ...[
        'disk-guard',
        'no-fencing',
        'options',
        'former-nodes',
        'probes',
        'first-start',
        'late-files',
        'linked-isos',
        'host-references',
        'not-stopped',
      ],
    ],
  );
});

test('a removal reverses the set-up, and leaves the data set as its last step', async (t) => {
  t.same(
    removalPlan.map(({ id }) => id),
    [
      'pre-copy',
      'unregister',
      'remove-disk-guard',
      'role-over',
      'bring-home',
      'keep-address',
      'own-xcat',
      'own-files',
      'own-services',
      'unit-links',
      'own-units',
      'remove-ssh',
      'remove-drbd',
      'other-disk-guards',
      'keep-hostname',
      'selinux-policy',
      'leave',
    ],
  );
});

test('every step that changes something has an undo, changes only the copy, or corrects the running pair', async (t) => {
  const without = setupPlan.filter((step) => step.run && !step.undo).map((step) => step.id);
  t.same(without, [
    'selinux-labels',
    'database',
    'deactivate',
    'admission',
    'drbd-secret',
    'register',
    'finish-restart',
    'disk-guard',
    'no-fencing',
    'former-nodes',
    'probes',
    'first-start',
    'late-files',
    'linked-isos',
    'host-references',
    'not-stopped',
  ]);
});

test('only the first node is activated during the set-up, and only until the deactivate step', async (t) => {
  const path = join(t.testdir(), 'journal.json');
  const journal = Journal.begin({ options, mode: 'create', node: 'mn1', set: 'set-1' }, undefined, path);
  t.equal(mustRunXcatHere(sampleContext(path, { journal })), true);
  t.equal(mustRunXcatHere(sampleContext(path, { mode: 'join' })), false);
  await journal.begin('deactivate');
  t.equal(mustRunXcatHere(sampleContext(path, { journal })), false);
});

test('nodesNotSetUp lists the expected nodes that have not joined', async (t) => {
  const path = join(t.testdir(), 'journal.json');
  t.same(nodesNotSetUp(sampleContext(path)), ['mn2']);
  t.same(nodesNotSetUp(sampleContext(path, { records: [{ ...record, node: 'mn2' }] })), []);
  t.same(nodesNotSetUp(sampleContext(path, { nodes: ['mn1'] })), []);
  t.same(nodesNotSetUp(sampleContext(path, { node: 'mn2', records: [record] })), []);
});

test('the group is allowed on the nodes that are set up, unless the storage may have to move to the next one', async (t) => {
  const path = join(t.testdir(), 'journal.json');
  const allowed = (changes: Parameters<typeof sampleContext>[1]) => allowedNodes(sampleContext(path, changes));
  const filesystem = { device: '/dev/sdb', type: 'xfs' };
  const three = ['mn1', 'mn2', 'mn3'];
  const second = { node: 'mn2', records: [record], registered: true };
  t.same(allowed({}), ['mn1']);
  t.same(allowed({ ...second, clusterNodes: three, banned: ['mn2', 'mn3'] }), ['mn1', 'mn2']);
  t.same(allowed({ registered: true, activeOn: 'mn2' }), ['mn1', 'mn2'], 'a lost record does not move it');
  t.same(allowed({ filesystem, options: { ...options, drbd: '/dev/sdb' } }), ['mn1']);
  for (const storage of [{ filesystem }, { after: 'fs' }]) {
    const atOnce = { ...storage, options: { ...options, serveAtOnce: true } };
    t.same(allowed(storage), []);
    t.same(allowed(atOnce), ['mn1']);
    t.same(allowed({ ...atOnce, registered: true, banned: ['mn1', 'mn2'] }), ['mn1'], 'also afterwards');
    t.same(allowed({ ...storage, nodes: ['mn1'] }), ['mn1']);
    t.same(allowed({ ...storage, registered: true, banned: ['mn2'] }), ['mn1'], 'a later run does not stop it');
    t.same(allowed({ ...storage, ...second, banned: ['mn1', 'mn2'] }), ['mn1', 'mn2']);
    t.same(allowed({ ...storage, ...second, clusterNodes: three, nodes: three, banned: three }), []);
  }
});

test('the deactivation warns of processes that block the unmount, and may end them, only if the disk may move next', async (t) => {
  const stops: unknown[] = [];
  const stub = (name: string, functions: object) => ({
    [`../../../../lib/${name}`]: { ...require(`../../../../lib/${name}`), ...functions },
  });
  const { deactivateStep } = t.mockRequire('../../../../lib/commands/setup/steps/activation', {
    ...stub('host/storage/disk-holders', { processesToBeKilled: async () => ['sleep (700)'] }),
    ...stub('commands/setup/steps/merge-writes', { awaitSharedWriters: async () => undefined }),
    ...stub('local-services', { stopServices: async () => undefined }),
    ...stub('features/extra-vips/steps', { stopExtraVips: async () => undefined }),
    ...stub('cluster/change/agent-run', {
      agentCommand: () => '',
      runAgent: async ({ name }, _, { isTrial }) => name === 'xcat-shareddata' && stops.push(isTrial),
    }),
  });
  const path = join(t.testdir(), 'journal.json');
  const warnings: unknown[] = [];
  for (const serveAtOnce of [false, true]) {
    const filesystem = { device: '/dev/sdb', type: 'xfs' };
    const context = sampleContext(path, { filesystem, options: { ...options, serveAtOnce } });
    warnings.push((await deactivateStep.check(context)).warnings?.length ?? 0);
    await deactivateStep.run({ context: { ...context, manifest: {}, hold: { pause: () => 0 } }, say: () => 0 });
  }
  t.strictSame({ warnings, stops }, { warnings: [1, 0], stops: [false, true] });
});

test('on a joining node, all activation steps are unneeded', async (t) => {
  const context = sampleContext(join(t.testdir(), 'journal.json'), { mode: 'join', activeOn: 'mn1' });
  for (const id of ['vip', 'links', 'extra-vips', 'attributes', 'policy', 'deactivate']) {
    const step = setupPlan.find((candidate) => candidate.id === id);
    t.equal((await step?.check(context))?.state, 'unneeded', id);
  }
});

test('after an interrupted table migration, cfgloc determines what remains to be done', async (t) => {
  const path = join(t.testdir(), 'journal.json');
  const journal = Journal.begin({ options, mode: 'create', node: 'mn1', set: 'set-1' }, undefined, path);
  const step = setupPlan.find(({ id }) => id === 'database');
  await journal.begin('database');
  await journal.note('database', { server: { unit: 'postgresql' }, created: true });
  const context = sampleContext(path, { journal, database: 'postgresql' });
  t.match(await step?.check(context), {
    state: 'todo',
    plan: [/./, /./, /./, /./, /verify the row counts/, /update .*cfgloc/, /takes/],
  });
  t.match(await step?.check({ ...context, engine: 'postgresql' }), {
    state: 'todo',
    plan: [/listen on 10\.88\.0\.100/, /cfgloc: host=10\.88\.0\.100/],
  });
  await journal.finish('database');
  t.match(await step?.check(context), { state: 'done' });
});
