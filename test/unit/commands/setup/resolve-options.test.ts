import { test } from 'tap';
import { setupOptionsForRestore } from '../../../../lib/commands/backup/running-pair';
import { optionRowsHaving } from '../../../../lib/commands/setup/read-options';
import { optionMismatches, recordedOptions, resolveOptions } from '../../../../lib/commands/setup/resolve-options';
import { requestedSettings } from '../../../../lib/inspection/facts/settings';
import type { SetupOptions } from '../../../../lib/options';
import { printed } from '../../support';
import { options, record } from './samples';

test('a later node inherits omitted options from the first node', async (t) => {
  const first = { ...record, attach: 'bind' as const, after: 'fs', nodes: ['mn1', 'mn2'] };
  t.same(resolveOptions(options, [first]), {
    directory: '/shared',
    ip: '10.88.0.100',
    database: 'sqlite',
    hostname: 'xcatmn',
    attach: 'bind',
    after: 'fs',
    nodes: ['mn1', 'mn2'],
  });
  t.same(printed(optionMismatches)(resolveOptions(options, [first]), [first]), []);
});

test('a new data set uses bind mounts, and an existing one keeps its symbolic links', async (t) => {
  const given = { ...options, hostname: 'xcatmn' };
  t.equal(resolveOptions(given, []).attach, 'bind');
  t.equal(resolveOptions(given, [record]).attach, 'symlink');
  t.equal(resolveOptions({ ...given, attach: 'symlink' }, []).attach, 'symlink');
});

test('an option that differs between nodes is reported with both values', async (t) => {
  const other = { ...options, ip: '10.88.0.101', hostname: 'othermn' };
  t.same(printed(optionMismatches)(resolveOptions(other, [record]), [record]), [
    '--vip is 10.88.0.101 here and was 10.88.0.100 on mn1: give the same on all nodes; to change it, run xcatha-setup on the active node with --change-address',
    '--hostname is othermn here and was xcatmn on mn1: give the same on all nodes; to change it, run xcatha-setup on the active node with --change-address',
  ]);
  const after = { ...options, after: 'fs' };
  t.same(printed(optionMismatches)(resolveOptions(after, [record]), [record]), [
    '--after is fs here and was not given on mn1: give the same on all nodes; to change it, first run xcatha-setup remove on each node that is set up',
  ]);
});

test('an option that differs from two other nodes is reported once', async (t) => {
  const other = { ...record, node: 'mn2' };
  t.equal(
    printed(optionMismatches)(resolveOptions({ ...options, ip: '10.88.0.101' }, [record, other]), [record, other])
      .length,
    1,
  );
});

test('the shared directory must be the same on all nodes', async (t) => {
  const elsewhere = { ...options, directory: '/mnt/shared' };
  t.same(printed(optionMismatches)(resolveOptions(elsewhere, [record]), [record]), [
    '--shared-directory is /mnt/shared here and was /shared on mn1: give the same on all nodes; to change it, first run xcatha-setup remove on each node that is set up',
  ]);
});

test('the list of nodes that was given last is inherited', async (t) => {
  const [one, both] = [
    { ...record, nodes: ['mn1'] },
    { ...record, node: 'mn2', nodes: ['mn1', 'mn2'] },
  ];
  t.same(resolveOptions(options, [one, both]).nodes, ['mn1', 'mn2']);
});

test('every recorded option reaches the next node and a backup, and one that must agree is compared', async (t) => {
  const further = optionRowsHaving('recorded').filter(([name]) => !(name in record) && name !== 'nodes');
  t.ok(further.length >= 3);
  for (const [name, { mustAgree }] of further) {
    const resolved = (value: string, records: (typeof record)[]) =>
      resolveOptions({ ...options, hostname: 'xcatmn', [name]: value } as SetupOptions, records);
    const first = { ...record, ...recordedOptions(resolved('one', [])) };
    t.has(resolveOptions(options, [first]), { [name]: 'one' }, `${name} is inherited`);
    t.has(setupOptionsForRestore(requestedSettings(options), first, undefined), { [name]: 'one' }, `${name} is saved`);
    t.equal(optionMismatches(resolved('two', [first]), [first]).length, mustAgree ? 1 : 0, name);
  }
});
