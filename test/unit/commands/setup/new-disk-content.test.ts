import { mkdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { type Test, test } from 'tap';
import * as space from '../../../../lib/changes/transfer/space';
import * as directories from '../../../../lib/host/storage/directory';
import { machine } from '../../agents/machine';

process.env.TZ = 'UTC';

const lib = '../../../../lib';
const newDisk = '/run/xcatha-new-disk';
const context = { directory: '/shared', set: 'a', node: 'mn1' };
const manifest = JSON.stringify({ layout: 1, set: 'a', database: 'sqlite', xcatVersion: '2.17', paths: [] });
const gib = 1024 ** 3;
const known = 2e12;

function write(path: string, text: string, time = 0): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  utimesSync(path, time, time);
}

function putDataSet(directory: string, age: object): void {
  write(`${directory}/.xcatha/manifest.json`, manifest);
  write(`${directory}/.xcatha/owner.json`, JSON.stringify({ node: 'mn2', state: 'held', ...age }), 60);
  write(`${directory}/.xcatha/owner.alive.mn2`, '', 3600);
}

/** The pair's data takes 10 GiB, as does a copy on the new disk. One of those is the reserve. */
function examiner(t: Test) {
  machine(t, { files: { '/var/lib/xcatha/set.json': '{"set":"a"}', '/var/lib/xcatha/generation': `a/${known}` } });
  t.teardown(() => rmSync(newDisk, { recursive: true, force: true }));
  const sizes = { '/shared': 10, [newDisk]: 10, [`${newDisk}/install`]: 9, [`${newDisk}/.xcatha/owner.reserve`]: 1 };
  const totalSize = async (paths: string[]) => ({
    bytes: paths.reduce((sum, path) => sum + (sizes[path] ?? 0) * gib, 0),
    inodes: 0,
  });
  return (here: object, there: object, freeGib = 100) => {
    putDataSet('/shared', here);
    putDataSet(newDisk, there);
    const { examineContent } = t.mockRequire(`${lib}/commands/setup/new-disk/preflight`, {
      [`${lib}/changes/transfer/space`]: { ...space, totalSize },
      [`${lib}/host/storage/directory`]: { ...directories, freeSpace: async () => ({ bytes: freeGib * gib }) },
    });
    return examineContent(context, { device: '/dev/new' });
  };
}

test('a data set on the new disk needs room beside the copy, apart from its reserve', async (t) => {
  const examine = examiner(t);
  const lastUse = 'last served by mn2 at 1970-01-01 01:00:00';
  t.match(await examine({ generation: known }, { generation: 5 }, 10), { size: { bytes: 10 * gib }, lastUse });
  await t.rejects(examine({ generation: known }, { generation: 5 }, 9), {
    message: RegExp(`^/dev/new holds a copy of the data \\(${lastUse}\\), which is never overwritten; .* needs`),
  });
});

test('the new disk is served as it is if the mounted one has a refused copy from before the upgrade', async (t) => {
  const examine = examiner(t);
  t.match(await examine({}, { generation: known }, 0), { isNewer: true, size: undefined });
  await t.rejects(examine({ acceptedUpTo: known }, { generation: known }), { message: /may hold newer data/ });
  mkdirSync(`${newDisk}/.xcatha-incoming-a`);
  t.match(await examine({ generation: 5 }, { generation: known }), { isNewer: true }, 'despite a staging directory');
});

test('a copy that was never served needs no room beside it, and is still served if it is newer', async (t) => {
  const examine = examiner(t);
  const unserved = { state: 'released', isUnservedCopy: true, generation: known };
  mkdirSync('/shared/install', { recursive: true });
  mkdirSync(`${newDisk}/install`, { recursive: true });
  t.match(await examine({ generation: known + 1 }, unserved, 9), { size: { bytes: 10 * gib }, lastUse: undefined });
  mkdirSync(`${newDisk}/.xcatha-incoming-a`);
  t.match(await examine({ generation: 5 }, unserved), { isNewer: true, lastUse: /^last served by mn2/ });
});
