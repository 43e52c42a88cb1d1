import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, realpathSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import * as operations from '../../../../../lib/changes/transfer/file-operations';
import { writeFiles } from '../lived-in-files';

const lib = '../../../../../lib';
const paths = ['/etc/xcat', '/.xcatha', '/var/lib/dhcp'];

function storage(t: Test) {
  const directory = realpathSync(t.testdir());
  writeFiles(directory, {
    '.xcatha/manifest.json': 'old',
    'etc/xcat/site': 'old',
    'var/lib/dhcp/leases': 'old',
    'var/own': 'stays',
  });
  const state = { movesLeft: Number.POSITIVE_INFINITY, isStopped: true, hasDataSteps: false, isMounted: true };
  const { setAsideStep, readDataAside } = t.mockRequire(`${lib}/commands/backup/restore/set-aside`, {
    [`${lib}/changes/transfer/file-operations`]: {
      ...operations,
      moveTree: (from, to) => (state.movesLeft-- > 0 ? operations.moveTree(from, to) : Promise.reject(Error('killed'))),
    },
    [`${lib}/commands/backup/restore/group`]: {
      isGroupStopped: async () => state.isStopped,
      hasDataSteps: () => state.hasDataSteps,
    },
    [`${lib}/host/storage/mounts`]: { readMounts: () => [], localOnlyFs: () => (state.isMounted ? undefined : 'root') },
  });
  const aside = { place: join(directory, 'before-restore.20270101T000000Z'), paths };
  return {
    directory,
    state,
    aside,
    read: () => readDataAside(aside.place, directory),
    run: () => setAsideStep.run({ context: { options: { restore: { aside } } }, note: async () => {} }),
    undo: () => setAsideStep.undo({ memo: aside, warn: () => {} }),
    files: (top = directory) => execFileSync('sh', ['-c', 'grep -r . | sort'], { cwd: top, encoding: 'utf8' }),
  };
}

for (const moves of [0, 1, 2]) {
  test(`a run that is killed after ${moves} moves can be repeated, and so can its rollback`, async (t) => {
    const { directory, state, aside, read, run, undo, files } = storage(t);
    const before = files();
    const killed = async (work: () => Promise<void>, after: number) => {
      state.movesLeft = after;
      await t.rejects(work(), /killed/);
      state.movesLeft = Number.POSITIVE_INFINITY;
      if (after > 0) t.notOk(readdirSync(directory).includes('.xcatha'), 'a part of the data has no records');
    };
    await killed(run, moves);
    await undo();
    t.equal(files(), before);
    await killed(run, moves);
    await run();
    t.strictSame(await read(), aside);
    t.equal(statSync(aside.place).mode & 0o777, 0o700);
    t.equal(files(join(directory, 'var')), 'own:stays\n');
    await killed(undo, moves);
    for (const _attempt of [1, 2]) await undo();
    t.equal(files(), before);
    t.strictSame(readdirSync(directory).sort(), ['.xcatha', 'etc', 'var']);
  });
}

test('a rollback keeps what the restore has left', async (t) => {
  const { directory, run, undo } = storage(t);
  await run();
  writeFiles(directory, { '.xcatha/kept/work': 'new' });
  await undo();
  t.equal(readFileSync(join(directory, 'rolled-back.20270101T000000Z/.xcatha/kept/work'), 'utf8'), 'new');
  t.strictSame(readdirSync(join(directory, '.xcatha')), ['manifest.json']);
});

test('nothing moves while the data is in use, unmounted, or exposed to the undo of another step', async (t) => {
  const { state, run, undo, files } = storage(t);
  state.isStopped = false;
  await t.rejects(run(), /is in use/);
  state.isStopped = true;
  await run();
  const before = files();
  Object.assign(state, { isStopped: false });
  await t.rejects(undo(), /is in use/);
  Object.assign(state, { isStopped: true, isMounted: false });
  await t.rejects(undo(), /not mounted/);
  Object.assign(state, { isMounted: true, hasDataSteps: true });
  await t.rejects(undo(), /until the other steps are rolled back/);
  t.equal(files(), before);
});

test('a directory without a valid list of its paths is no source', async (t) => {
  const { aside, read, run } = storage(t);
  await t.rejects(read(), /holds no data/);
  await run();
  for (const list of ['["/../etc"]', '["/"]', '["etc"]', '{']) {
    writeFileSync(join(aside.place, 'paths.json'), list);
    await t.rejects(read(), /holds no data/, list);
  }
});
