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
import { options, sampleContext } from '../samples';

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

/** The problems of the data step on a host with this shared directory, given as in mountinfo, and maybe a further mount. */
async function problemsOn(t: Test, shared: string, changes: object = {}, further = ''): Promise<string> {
  const mountinfo = `1 0 8:1 / / rw - ext4 /dev/sda1 rw\n2 1 0:9 / /shared rw - ${shared}\n${further}`;
  const files = { '/proc/self/mountinfo': mountinfo, '/install/file': '', '/shared/file': '' };
  machine(t, { files, programs: { systemctl: () => 'Id=default.target' } });
  const context = sampleContext('/var/lib/xcatha/journal.json', { fileSystem: shared.split(' ')[0], ...changes });
  return JSON.stringify((await copyDataStep.check(context)).problems ?? []);
}

const [soft, hard, cifs] = ['nfs4 nas:/xcat rw,soft', 'nfs4 nas:/xcat rw,hard,softreval', 'cifs //nas/xcat rw,soft'];
const bind = '3 1 8:1 /srv/repo /install/repo rw - ext4 /dev/sda1 rw\n';
const joining = { mode: 'join', manifest: { set: 'set-1' } };
const restoring = { options: { ...options, restore: { path: '/backups/one', shares: [], kept: [], records: [] } } };
const accepted = /^\[\]$/;

for (const [name, expected, ...host] of [
  ['a soft NFS mount is refused', /is a soft NFS mount/, soft],
  ['softerr is refused', /is a soft NFS mount/, 'nfs nas:/xcat rw,softerr'],
  ['--mount-options soft is refused', /soft .*--mount-options/, hard, { filesystem: { type: 'nfs', options: 'soft' } }],
  ['a host that joins with a soft mount is refused', /is a soft NFS mount/, soft, joining],
  ['a directory in memory is refused', /lost at the next boot/, 'tmpfs none rw'],
  ['CIFS is refused', /is on cifs/, cifs],
  ['a bind below /install is refused', /repo \(ext4\) is a mount/, hard, {}, bind],
  ['a hard NFS mount is accepted', accepted, hard],
  [
    'a host that is set up can be upgraded with a soft mount and a bind',
    accepted,
    soft,
    { ...joining, isNew: false },
    bind,
  ],
  ['a host can join a pair that is on CIFS already', accepted, cifs, joining],
  ['a restore accepts a soft mount and a bind', accepted, soft, restoring, bind],
  ['a restore accepts CIFS', accepted, cifs, restoring],
] as const)
  test(name, async (t) => t.match(await problemsOn(t, ...host), expected));
