import childProcess from 'node:child_process';
import fs from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { outputFileSync } from 'fs-extra';
import { type Test, test } from 'tap';
import { installFiles, rollBackFiles } from '../../../../lib/commands/backup/restore/install-files';
import { installFile, putInPlace, replaceFile, replaceWithLink } from '../../../../lib/host/files/atomic-file';
import { overrideFiles, restoreOriginals } from '../../../../lib/host/files/file-override';
import { restoreOriginalFiles, saveOriginalFiles } from '../../../../lib/host/files/original-files';
import { parentDirs } from '../../../../lib/host/files/paths';
import { Deadline } from '../../../../lib/ocf/deadline';
import { Installer } from '../../../../lib/resources/host-files/install';
import { FileChanges } from '../../../../lib/resources/services/packaged-files/shared-files';
import { type Program, spawner } from '../../agents/machine';
import { inAction } from '../../in-action';
import { memoryTestdir } from '../../memory-testdir';
import { replaceMethod } from '../../replace-method';

const typeNames = { [fs.constants.S_IFREG]: 'file', [fs.constants.S_IFDIR]: 'dir', [fs.constants.S_IFLNK]: 'lnk_file' };
const never = new AbortController().signal;

/**
 * A directory on a host with SELinux. The policy labels a path `TYPE:PATH`, and has `<<none>>` below `rootimg`. As on EL8, matchpathcon
 * follows a link unless it is asked about one. So does the reference of chcon.
 */
function host(t: Test, { hasSelinux = true, root = fs.realpathSync(memoryTestdir(t)) } = {}) {
  const labels = new Map<string, string>();
  const keyOf = ({ ino, birthtimeNs }: fs.BigIntStats) => `${ino} ${birthtimeNs}`;
  const labelOf = (path: string) => labels.get(keyOf(fs.lstatSync(path, { bigint: true })));
  const setLabel = (path: string, label: string) => labels.set(keyOf(fs.lstatSync(path, { bigint: true })), label);
  const policy = (path: string, type: string) =>
    path.includes('/rootimg/') ? '<<none>>' : `${type}:${path.slice(root.length)}`;
  const operands = (args: readonly string[]) => args.slice(args.indexOf('--') + 1);
  const programs: Record<string, Program> = {
    matchpathcon: (args) => {
      const type = args[args.indexOf('-m') + 1];
      const followed = (path: string) => (type !== 'lnk_file' && fs.existsSync(path) ? fs.realpathSync(path) : path);
      return operands(args)
        .map((path) => `${policy(followed(path), type)}\n`)
        .join('');
    },
    selabel_lookup: ([, , , , path, , mode]) => `Default context: ${policy(path, typeNames[mode])}\n`,
    chcon: (args) => {
      const model = args.find((word) => word.startsWith('--reference='))?.slice('--reference='.length);
      const [label, ...paths] = [...(model ? [labelOf(fs.realpathSync(model))] : []), ...operands(args)];
      for (const path of paths) setLabel(path, label);
      return undefined;
    },
  };
  const started: string[] = [];
  const { spawn } = childProcess;
  const double = spawner(
    () => true,
    ([program, ...args]) => programs[program](args, ''),
  );
  replaceMethod(t, childProcess, 'spawn', (program, args, options) => {
    started.push(program);
    return (program in programs ? double : spawn)(program, args, options);
  });
  const { existsSync } = fs;
  replaceMethod(t, fs, 'existsSync', (path) => (path === '/sys/fs/selinux/enforce' ? hasSelinux : existsSync(path)));
  const at = (name: string) => join(root, name);
  const put = (name: string, label: string) => {
    outputFileSync(at(name), 'old');
    setLabel(at(name), label);
  };
  return { root, at, put, programs, started, setLabel, labelOf: (name: string) => labelOf(at(name)) };
}

function stateOf(kind: 'file' | 'directory' | 'link', content = '') {
  return { kind, content, mode: 0o755, user: String(process.getuid()), group: String(process.getgid()) };
}

test('a replaced file keeps its label, also behind a link and inside an image', async (t) => {
  const { at, put, labelOf, started } = host(t);
  put('etc/shadow', 'own');
  put('rootimg/etc/shadow', 'of the image');
  fs.symlinkSync('etc/shadow', at('link'));
  for (const name of ['etc/shadow', 'link', 'rootimg/etc/shadow']) await replaceFile(at(name), 'new');
  t.strictSame([labelOf('etc/shadow'), labelOf('rootimg/etc/shadow')], ['own', 'of the image']);
  t.notOk(started.includes('matchpathcon'), 'the file contexts are not loaded');
});

test('a new file and its directories get the labels of their real paths, and none inside an image', async (t) => {
  const { at, labelOf } = host(t);
  fs.mkdirSync(at('real'));
  fs.symlinkSync('real', at('link'));
  await installFile(at('link/a/b/file'), 'text');
  t.strictSame(['real', 'real/a', 'real/a/b', 'real/a/b/file'].map(labelOf), [
    undefined,
    'dir:/real/a',
    'dir:/real/a/b',
    'file:/real/a/b/file',
  ]);
  await installFile(at('rootimg/etc/file'), 'text');
  t.strictSame(['rootimg', 'rootimg/etc', 'rootimg/etc/file'].map(labelOf), ['dir:/rootimg', undefined, undefined]);
});

test('a new file for which the policy has only the default keeps what it has inherited', async (t) => {
  const { at, labelOf, programs } = host(t);
  programs.matchpathcon = () => 'system_u:object_r:default_t:s0\n';
  await replaceFile(at('file'), 'text');
  t.equal(labelOf('file'), undefined);
});

test("a file that takes the place of a link does not get its target's label, nor the reverse", async (t) => {
  const { at, put, labelOf } = host(t);
  put('stub', 'of the target');
  put('resolv.conf', 'of the file');
  await replaceWithLink(at('resolv.conf'), 'stub');
  t.equal(labelOf('resolv.conf'), 'lnk_file:/resolv.conf');
  await putInPlace(at('resolv.conf'), (temporary) => fs.writeFileSync(temporary, ''));
  t.strictSame(['resolv.conf', 'stub'].map(labelOf), ['file:/resolv.conf', 'of the target']);
});

test('nothing is at its path before it has its label, so that a kill leaves no wrong one', async (t) => {
  const { at, put, labelOf, programs } = host(t);
  put('old', 'own');
  const { chcon } = programs;
  const seen: string[] = [];
  programs.chcon = (args, input) => {
    const present = ['new', 'new/file', 'old'].filter((name) => fs.existsSync(at(name)));
    seen.push(present.map(labelOf).join(' '));
    return chcon(args, input);
  };
  await installFile(at('new/file'), 'text');
  await replaceFile(at('old'), 'text');
  t.strictSame(seen, ['own', 'dir:/new own', 'dir:/new file:/new/file own']);
});

test('storage without labels takes the write', async (t) => {
  const { at, put, programs } = host(t);
  put('old', 'own');
  programs.chcon = () => ({ code: 1, stderr: 'chcon: failed to change context: Operation not supported' });
  for (const name of ['old', 'new/file']) {
    await installFile(at(name), 'text');
    t.equal(fs.readFileSync(at(name), 'utf8'), 'text');
  }
});

test('without an answer from the policy nothing is written, except by a stop', async (t) => {
  const { root, at, programs } = host(t);
  programs.matchpathcon = () => undefined;
  await t.rejects(
    inAction('start', () => replaceFile(at('file'), 'text')),
    /printed nothing/,
  );
  t.strictSame(fs.readdirSync(root), []);
  await inAction('stop', () => replaceFile(at('file'), 'text'));
  t.strictSame(fs.readdirSync(root), ['file']);
});

test('a host without SELinux runs no program', async (t) => {
  const { at, put, started } = host(t, { hasSelinux: false });
  put('old', 'own');
  await replaceFile(at('old'), 'text');
  await installFile(at('new/file'), 'text');
  await new FileChanges(at('kept'), () => undefined).install(at('old'), at('new/file'));
  t.strictSame(started, []);
});

test('a kept original has the right label again, although the place where it was kept has been relabelled', async (t) => {
  const { at, put, labelOf, setLabel } = host(t);
  put('named.conf', 'own');
  put('deleted.conf', 'own');
  const paths = ['named.conf', 'deleted.conf'].map(at);
  await saveOriginalFiles(paths, at('kept'));
  t.equal(labelOf(`kept${paths[0]}`), 'own', 'a copy of a secret is as well protected as the file');
  for (const path of paths) setLabel(at(`kept${path}`), 'relabelled');
  await replaceFile(at('named.conf'), 'of xCAT');
  fs.rmSync(at('deleted.conf'));
  await restoreOriginalFiles(at('kept'));
  t.strictSame(['named.conf', 'deleted.conf'].map(labelOf), ['own', 'file:/deleted.conf']);

  put('ntp.conf', 'own');
  fs.mkdirSync('/var/lib/xcatha', { recursive: true });
  await overrideFiles('labels', [{ path: at('ntp.conf'), text: 'shared' }]);
  t.equal(labelOf('ntp.conf'), 'own');
  setLabel(at('.ntp.conf.xcatha-local'), 'relabelled');
  await restoreOriginals('labels');
  t.strictSame([labelOf('ntp.conf'), fs.readFileSync(at('ntp.conf'), 'utf8')], ['own', 'old']);
});

test('a restore labels all that a new directory holds, and its undo leaves the labels as they were', async (t) => {
  const { root, at, put, labelOf } = host(t);
  put('old', 'own');
  for (const name of ['old', 'new/sub/file', 'new/rootimg/file']) put(`staging${root}/${name}`, 'staged');
  fs.symlinkSync('sub', at(`staging${root}/new/link`));
  const changes = { created: [at('new')], replaced: [at('old')], refused: [] };
  await installFiles(changes, at('staging'), at('copies'), never);
  t.strictSame(['old', 'new', 'new/link', 'new/sub/file', 'new/rootimg/file'].map(labelOf), [
    'own',
    'dir:/new',
    'lnk_file:/new/link',
    'file:/new/sub/file',
    undefined,
  ]);
  await rollBackFiles(changes, at('copies'), '2100-01-01');
  t.equal(labelOf('old'), 'own');
});

test('the file contexts are loaded a few times for many files in many directories', async (t) => {
  const { root, at, put, labelOf, started } = host(t);
  put('source', 'of the source');
  const namesBelow = (top: string) => Array.from({ length: 40 }, (_, index) => `${top}/${index}/file`);
  const writers = {
    async arrived(paths: string[]) {
      const installer = new Installer(Deadline.in(600_000), paths);
      const parents = Object.fromEntries(paths.flatMap(parentDirs).map((path) => [path, stateOf('directory')]));
      for (const path of paths) {
        await installer.createParents(path, parents);
        await installer.install(path, stateOf('file'), Buffer.from('text'));
      }
    },
    async packaged(paths: string[]) {
      const changes = new FileChanges(at('kept'), () => undefined);
      changes.expect(paths);
      for (const path of paths) await changes.install(path, at('source'));
    },
    async restored(paths: string[]) {
      for (const path of paths) outputFileSync(at(`staging${path}`), 'text');
      fs.mkdirSync(join(root, 'restored'));
      await installFiles({ created: paths.map(dirname), replaced: [], refused: [] }, at('staging'), '', never);
    },
  };
  for (const [top, write] of Object.entries(writers)) {
    const names = namesBelow(top);
    started.length = 0;
    await write(names.map(at));
    t.equal(started.filter((program) => program === 'matchpathcon').length, 2, top);
    t.strictSame(
      names.map((name) => [labelOf(dirname(name)), labelOf(name)]),
      names.map((name) => [`dir:/${dirname(name)}`, `file:/${name}`]),
    );
  }
});

test('a name that is too long for a suffix, or not UTF-8, is written and labelled', async (t) => {
  const { root, at, labelOf } = host(t);
  const [long, latin1] = [at('n'.repeat(255)), at('caf\udce9')];
  const installer = new Installer(Deadline.in(600_000), []);
  for (const path of [long, long, latin1, latin1]) await installer.install(path, stateOf('file'), Buffer.from('text'));
  t.equal(labelOf(basename(long)), `file:/${basename(long)}`);
  t.strictSame(fs.readdirSync(root, 'latin1').sort(), ['café', basename(long)]);
});
