import { test } from 'tap';
import { run } from '../../../lib/host/programs/run';
import { mislabelledPaths, relabel } from '../../../lib/xcat/labels';
import { selinuxHost } from './host';

const image = 'shared/install/netboot/compute';

test('a tree that was copied without labels is relabelled, but not the root of an image', async (t) => {
  const { at, put, labelOf } = selinuxHost(t);
  const outside = ['shared/install/', 'shared/install/two words', `${image}/kernel`];
  const inside = [`${image}/rootimg/`, `${image}/rootimg/etc/shadow`, `${image}/rootimg-statelite/etc/passwd`];
  put(Object.fromEntries([...outside, ...inside].map((name) => [name, 'mnt_t'])));
  const trees = [at('shared/install'), at('shared/missing')];
  t.strictSame(await mislabelledPaths(trees, 'sample'), [at('shared/install')]);
  await relabel(trees, t.fail);
  t.strictSame(outside.map(labelOf), ['public_content_t', 'public_content_t', 'public_content_t']);
  t.strictSame(inside.map(labelOf), ['mnt_t', 'mnt_t', 'mnt_t']);
  t.strictSame(await mislabelledPaths(trees, 'sample'), []);
});

test('a profile that is named rootimg is relabelled, apart from its root', async (t) => {
  const { at, put, labelOf } = selinuxHost(t);
  const names = ['shared/install/rootimg/kernel', 'shared/install/rootimg/rootimg/etc/shadow'];
  put(Object.fromEntries(names.map((name) => [name, 'unlabeled_t'])));
  await relabel([at('shared/install')], t.fail);
  t.strictSame(names.map(labelOf), ['public_content_t', 'unlabeled_t']);
});

test("in a tree that has its labels, only the missing ones are set, and the site's own stay", async (t) => {
  const { at, put, labelOf } = selinuxHost(t);
  const files = { 'shared/install/a': 'unlabeled_t', 'shared/install/b': 'default_t', 'shared/install/own': 'own_t' };
  put({ 'shared/install/': 'public_content_t', ...files });
  t.strictSame((await mislabelledPaths([at('shared/install')], 'sample')).sort(), [
    at('shared/install/a'),
    at('shared/install/b'),
  ]);
  await relabel([at('shared/install')], t.fail);
  t.strictSame(Object.keys(files).map(labelOf), ['public_content_t', 'public_content_t', 'own_t']);
});

test('only a whole search finds a file deep in a tree, and a sample that runs out of time keeps its finds', async (t) => {
  const { at, put } = selinuxHost(t);
  const directories = ['', 'a/', 'a/b/', 'a/b/c/'].map((name) => [`shared/install/${name}`, 'public_content_t']);
  put({ ...Object.fromEntries(directories), 'shared/install/a/b/c/cn1': 'unlabeled_t' });
  const [trees, deep] = [[at('shared/install')], at('shared/install/a/b/c/cn1')];
  t.strictSame(await mislabelledPaths(trees, 'sample'), []);
  t.strictSame(await mislabelledPaths(trees, 'all'), [deep]);
  const timingOut = async ([program, ...args]) =>
    program === 'timeout' ? { code: 124, stdout: `${deep}\0/cut o`, stderr: '' } : run(program, args);
  t.strictSame(await mislabelledPaths(trees, 'sample', timingOut), [deep]);
  t.strictSame(await mislabelledPaths(trees, 'tops', timingOut), []);
  const killed = async ([program, ...args]) =>
    args.includes('-printf') ? { code: undefined, stdout: '', stderr: '' } : run(program, args);
  await t.rejects(mislabelledPaths(trees, 'all', killed), /search for missing SELinux labels was killed/);
});

test('a tree that the policy does not know keeps the labels that were set by hand', async (t) => {
  const { at, put, labelOf } = selinuxHost(t);
  put({ 'shared/data/': 'own_t', 'shared/data/file': 'own_t', 'shared/plain/': 'default_t' });
  const trees = [at('shared/data'), at('shared/plain')];
  t.strictSame(await mislabelledPaths(trees, 'sample'), []);
  await relabel(trees, t.fail);
  t.strictSame(['shared/data', 'shared/data/file'].map(labelOf), ['own_t', 'own_t']);
});

test('the directories above a tree get labels, so that a service can follow a link to it', async (t) => {
  const { at, put, labelOf } = selinuxHost(t);
  put({ 'shared/var/lib/pgsql/data': 'unlabeled_t', 'shared/var/other': 'unlabeled_t' });
  await relabel([at('shared/var/lib/pgsql')], t.fail);
  const names = ['var', 'var/lib', 'var/lib/pgsql/data', 'var/other'].map((name) => `shared/${name}`);
  t.strictSame(names.map(labelOf), ['var_t', 'var_t', 'postgresql_db_t', 'unlabeled_t']);
});

test('the top of a tree is labelled last, so that an interrupted run is repeated whole', async (t) => {
  const { at, put, labelOf, started } = selinuxHost(t);
  put({ 'shared/install/': 'mnt_t', 'shared/install/file': 'mnt_t' });
  const stop = new AbortController();
  const { push } = started;
  started.push = (command) => {
    if (command.includes('-mindepth')) stop.abort();
    return push.call(started, command);
  };
  await t.rejects(relabel([at('shared/install')], t.fail, stop.signal), /abort/);
  t.equal(labelOf('shared/install'), 'mnt_t');
  await relabel([at('shared/install')], t.fail);
  t.equal(labelOf('shared/install/file'), 'public_content_t');
});

test('a file that cannot be relabelled is a warning, and a tree that cannot is an error', async (t) => {
  const { at, put } = selinuxHost(t);
  put({ 'shared/install/file': 'mnt_t', 'shared/install/file.immutable': 'mnt_t' });
  put({ 'shared/pgsql/': 'mnt_t', 'shared/pgsql.immutable': 'mnt_t' });
  const warnings: string[] = [];
  await relabel([at('shared/install')], (text) => warnings.push(text));
  t.match(warnings, [/keep their SELinux labels: restorecon: Could not set/]);
  await t.rejects(
    relabel([at('shared/pgsql')], () => {}),
    /cannot set the SELinux label of .*pgsql/,
  );
});

for (const [name, choices] of Object.entries({
  'without SELinux': { mode: 'disabled' },
  'on storage without labels': { mountOptions: 'rw,context=u:r:nfs_t:s0' },
})) {
  test(`${name}, no program is started`, async (t) => {
    const { at, put, started } = selinuxHost(t, choices);
    put({ 'shared/install/': 'mnt_t' });
    await relabel([at('shared/install')], t.fail);
    t.strictSame(started, []);
  });
}
