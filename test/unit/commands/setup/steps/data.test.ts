import { existsSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { outputJsonSync } from 'fs-extra';
import { type Test, test } from 'tap';
import { copyDataStep, preCopyDataStep } from '../../../../../lib/commands/setup/steps/data';
import { setSelfCommand } from '../../../../../lib/host/programs/self';
import { startUnit } from '../../../../../lib/host/programs/units';
import { Deadline } from '../../../../../lib/ocf/deadline';
import { machine } from '../../../agents/machine';
import { compiledProgram } from '../../../support';
import { sampleContext } from '../samples';

/** Undoes mn1's data step on a shared directory with this owner. Returns whether the manifest still exists. */
async function manifestSurvivesUndo(t: Test, owner: object): Promise<boolean> {
  const top = t.testdir({ shared: { '.xcatha': { 'manifest.json': '{}' } }, state: {} });
  process.env.HA_RSCTMP = join(top, 'state');
  setSelfCommand(compiledProgram);
  const directory = join(top, 'shared');
  outputJsonSync(join(directory, '.xcatha', 'owner.json'), { boot: 'b', claim: 'c', ...owner });
  await copyDataStep.undo?.({
    memo: { directory, node: 'mn1', running: [], moved: [] },
    progress: () => {},
    warn: () => {},
  });
  return existsSync(join(directory, '.xcatha', 'manifest.json'));
}

test('undoing the data step removes the manifest only if this node owns the data', async (t) => {
  t.notOk(await manifestSurvivesUndo(t, { node: 'mn1', state: 'held' }));
  t.ok(await manifestSurvivesUndo(t, { node: 'mn2', state: 'held' }));
  t.ok(
    await manifestSurvivesUndo(t, { node: 'mn2', state: 'released' }),
    'also kept after the other node has released it',
  );
});

test('a joining node is refused at once if one of its paths cannot be attached', async (t) => {
  const top = t.testdir({ elsewhere: {}, own: {} });
  symlinkSync(join(top, 'elsewhere'), join(top, 'install'));
  const manifest = { layout: 1, set: 'set-1', database: 'sqlite', xcatVersion: '2.17.0', paths: [] } as const;
  const found = (name: string) => {
    const attachments = [{ path: join(top, name), source: '/shared/install' }];
    return copyDataStep.check(
      sampleContext(join(top, 'journal.json'), { mode: 'join', registeredAttach: 'bind', manifest, attachments }),
    );
  };
  t.match(await found('install'), {
    state: 'impossible',
    problems: [/install is a link to .*elsewhere.*bind mount/],
  });
  t.match(await found('own'), { state: 'done' });
});

test('an xcatd that runs on the local data blocks a resumed set-up, but not a resumed restore', async (t) => {
  machine(t, { units: { xcatd: { processes: ['xcatd: SSL listener'] } } });
  await startUnit('xcatd', Deadline.in(60_000));
  const context = sampleContext('/var/lib/xcatha/journal.json');
  await context.journal.finish('data');
  t.match(await copyDataStep.check(context), {
    state: 'impossible',
    problems: [{ evidence: /xCAT has been started on mn1/ }],
  });
  const restore = { path: '/backups/one', shares: [], kept: [], records: [] };
  t.match(await copyDataStep.check({ ...context, options: { ...context.options, restore } }), { state: 'done' });
});

test('a resumed run of release e528c78 makes the preliminary copy, unless its data is already being moved into place', async (t) => {
  const top = t.testdir({ install: { file: 'x' }, shared: {} });
  const [directory, path] = [join(top, 'shared'), join(top, 'install')];
  const attachments = [{ path, source: directory + path }];
  const context = sampleContext(join(top, 'journal.json'), { directory, attachments });
  const memo = { directory, node: 'mn1', running: ['xcatd'], moved: [] };
  await context.journal.note('data', memo);
  t.match(await preCopyDataStep.check(context), {
    state: 'todo',
    plan: [/^copy .* in 2 files .* while all services run$/, /xcatd is down for about 30 s .* DNS, .* about 15 s$/],
  });
  await context.journal.note('data', { ...memo, moved: [path] });
  t.match(await preCopyDataStep.check(context), { state: 'done' });
});
