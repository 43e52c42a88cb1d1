import { test } from 'tap';
import { readOptions } from '../../../../lib/commands/setup/read-options';
import type { DrbdSetup } from '../../../../lib/features/drbd/preflight';
import { providedStorage } from '../../../../lib/features/drbd/storage';
import { storageFeature } from '../../../../lib/features/features';
import { Deadline } from '../../../../lib/ocf/deadline';
import { clusterOf } from '../../commands/check/samples';

// What the set-up's preflight learns from DRBD about the shared directory.

const site = { directory: '/shared', nic: 'eth0', ip: '10.0.0.100' };
const options = readOptions({ ...site, drbd: '/dev/sdb' });
const record = { set: 'set-1', first: 'mn1', fstype: 'xfs', hosts: [{ node: 'mn1' }, { node: 'mn2' }] };

async function provided(changes: Partial<DrbdSetup>, clusterNodes = ['mn1', 'mn2']) {
  const filesystem = { device: '/dev/drbd7', type: 'xfs', options: 'noatime' };
  const setup = { record, filesystem, disk: { bytes: 8000 }, needsFormat: false, ...changes } as DrbdSetup;
  return { setup, ...providedStorage(setup, { options, cluster: { ...(await clusterOf()), clusterNodes } }) };
}

test("the first node's plan assumes the file system that it will create", async (t) => {
  const { setup, set, context, canBeExamined, expected, emptyProblem } = await provided({
    part: 'first',
    needsFormat: true,
  });
  t.strictSame([set, canBeExamined, emptyProblem], ['set-1', true, undefined]);
  t.strictSame(context, { drbd: setup, expectedSpace: { bytes: 7000, inodes: undefined } });
  t.strictSame(expected, { kind: 'directory', writable: true, mode: 0o755, type: 'xfs', ownFileSystem: undefined });
});

test('the second node must mount the disk first, and find a data set on it', async (t) => {
  const { context, canBeExamined, expected, emptyProblem } = await provided({ part: 'second' });
  t.strictSame([canBeExamined, expected, context.expectedSpace], [false, {}, undefined]);
  t.match(emptyProblem.evidence, /^\/shared holds no data set/);
  t.equal((await provided({ part: 'member' })).emptyProblem, undefined);
});

test('--drbd implies --device and --fstype, and in a larger cluster --nodes', async (t) => {
  const implied = { ...options, device: '/dev/drbd7', fstype: 'xfs', mountOptions: 'noatime' };
  t.strictSame((await provided({})).options, implied);
  t.strictSame((await provided({}, ['mn1', 'mn2', 'mn3'])).options, { ...implied, nodes: ['mn1', 'mn2'] });
});

test('without --drbd, the feature provides no storage', async (t) => {
  const plain = readOptions(site);
  t.strictSame([options, plain].map(storageFeature.isRequested), [true, false]);
  const survey = { options: plain, cluster: await clusterOf(), earlier: undefined, relayed: undefined };
  t.equal(await storageFeature.examine({ ...survey, deadline: Deadline.in(60_000) }), undefined);
});
