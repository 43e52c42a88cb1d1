import { join } from 'node:path';
import { test } from 'tap';
import { allowedNodes, hostNodes, nodesNotSetUp, wasExpected } from '../../../../lib/changes/runner/membership';
import type { SetupContext } from '../../../../lib/changes/runner/step';
import { resolveOptions } from '../../../../lib/commands/setup/resolve-options';
import { admitHostStep } from '../../../../lib/commands/setup/steps/replacement';
import { options, record, sampleContext } from './samples';

// Which members of the cluster the set-up takes for management hosts.

const three = { clusterNodes: ['mn1', 'mn2', 'q3'] };
const second = { node: 'mn2', mode: 'join', records: [record], registered: true, banned: ['mn2', 'q3'] } as const;

test('the members that are management hosts', async (t) => {
  const context = (changes: Partial<SetupContext>) => sampleContext(join(t.testdirName, 'journal.json'), changes);

  t.strictSame(hostNodes(context({})), ['mn1', 'mn2'], 'both of two, from the start');
  t.strictSame(hostNodes(context(three)), ['mn1'], 'of three, only those that are set up');
  t.strictSame(hostNodes(context({ ...three, ...second })), ['mn1', 'mn2']);
  t.strictSame(hostNodes(context({ ...three, nodes: ['mn1', 'mn2'] })), ['mn1', 'mn2'], 'or listed');
  const restoring = { ...three, registered: true, banned: ['q3'], options: { ...options, restore: { path: '/dump' } } };
  t.strictSame(hostNodes(context(restoring)), ['mn1', 'mn2'], 'a restore without records keeps both hosts');

  t.strictSame(nodesNotSetUp(context(three)), ['mn2', 'q3'], 'either may become the second host');
  t.strictSame(nodesNotSetUp(context({ ...three, ...second })), [], 'no third one is waited for');
  t.strictSame(
    nodesNotSetUp(context({ ...three, ...second, nodes: three.clusterNodes })),
    ['q3'],
    'unless it is listed',
  );

  const filesystem = { device: '/dev/sdb', type: 'xfs' };
  t.strictSame(allowedNodes(context({ ...three, filesystem })), [], 'with a disk, the group waits for the second host');
  t.strictSame(allowedNodes(context({ ...three, ...second, filesystem, banned: three.clusterNodes })), ['mn1', 'mn2']);

  t.equal(wasExpected(context(second)), true, 'the first set-up has provided for the other one of two');
  t.equal(wasExpected(context({ ...three, ...second })), false);
  t.equal(wasExpected(context({ ...three, ...second, records: [{ ...record, nodes: ['mn1', 'mn2'] }] })), true);
});

test('an unexpected host may not join while nobody can grant it access to the database', async (t) => {
  const stateOf = async (changes: Partial<SetupContext>) => {
    const given = { ...three, ...second, database: 'postgresql', ...changes };
    return (await admitHostStep.check(sampleContext(join(t.testdirName, 'journal.json'), given))).state;
  };
  t.equal(await stateOf({}), 'impossible');
  t.equal(await stateOf({ activeOn: 'mn1' }), 'todo', 'the active node grants it');
  t.equal(await stateOf({ database: 'sqlite' }), 'unneeded');
  t.equal(await stateOf({ records: [{ ...record, nodes: ['mn1', 'mn2'] }] }), 'done', 'the first set-up has');
});

test('a shorter list of nodes is inherited if it was given later', async (t) => {
  const long = { ...record, nodes: three.clusterNodes, joined: 1000 };
  const short = { ...record, node: 'mn2', nodes: ['mn1', 'mn2'], joined: 2000 };
  t.strictSame(resolveOptions(options, [long, short]).nodes, ['mn1', 'mn2']);
});
