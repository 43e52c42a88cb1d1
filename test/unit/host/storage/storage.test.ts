import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { uptimeSeconds } from '../../../../lib/host/clock';
import { identityOf } from '../../../../lib/host/programs/processes';
import { setSelfCommand } from '../../../../lib/host/programs/self';
import { storeState } from '../../../../lib/host/run-state';
import { resolveMount } from '../../../../lib/host/storage/mounts';
import { sharedStorage } from '../../../../lib/host/storage/storage';
import { serveStorageRequest } from '../../../../lib/host/storage/storage-child';
import { stuckChild, stuckChildStateName } from '../../../../lib/host/storage/stuck-child';
import { Deadline, waitUntil } from '../../../../lib/ocf/deadline';
import { fakeClock } from '../../fake-clock';
import { compiledProgram, failureFrom } from '../../support';

const limitMs = 60_000;

/** A shared directory with one file, and a place for the run state. */
function fixture(t: Test): string {
  const directory = t.testdir({ shared: { file: 'text' }, state: {} });
  process.env.HA_RSCTMP = join(directory, 'state');
  setSelfCommand(compiledProgram);
  return join(directory, 'shared');
}

/** A read of it waits for a writer. */
function fifoIn(shared: string): string {
  execFileSync('mkfifo', [join(shared, 'fifo')]);
  return join(shared, 'fifo');
}

/** Serves a storage request in this process instead of a child. */
function serve(request: object, expires = uptimeSeconds() + 60): Record<string, unknown> {
  return JSON.parse(serveStorageRequest(JSON.stringify({ ...request, expires })));
}

const storageOf = (directory: string) => sharedStorage(directory, Deadline.in(limitMs), limitMs);

test('shared files are read and written through a child process', async (t) => {
  const shared = fixture(t);
  const read = (name: string) => storageOf(shared).read(join(shared, name));
  t.strictSame(await read('file'), 'text');
  t.strictSame(await read('absent'), null);
  const path = join(shared, 'new', 'file');
  await storageOf(shared).write(path, 'written');
  t.equal(readFileSync(path, 'utf8'), 'written');
});

test('a system error is a Failure that names the directory', async (t) => {
  const shared = fixture(t);
  const failure = await failureFrom(() => storageOf(shared).read(shared));
  t.equal(failure.id, 'storage-error');
  t.match(failure.message, new RegExp(`^${shared}: .*cat: .*Is a directory`));
});

test('a command gives up on hung storage after its limit, and kills the child', async (t) => {
  const shared = fixture(t);
  const failure = await failureFrom(() => sharedStorage(shared, Deadline.in(limitMs), 600).read(fifoIn(shared)));
  t.match(failure, {
    id: 'storage-hung',
    message: /has not answered for \d+ s \(process \d+; load [\d.]+, \d+ in I\/O wait\)$/,
  });
  const pid = Number(/process (\d+)/.exec(failure.message)?.[1]);
  t.ok(await waitUntil(() => identityOf(pid) === undefined, Deadline.in(limitMs)), 'it has ended');
  const read = storageOf(shared).read(join(shared, 'file'));
  t.strictSame(await read, 'text', 'storage that answers again is used again');
});

test('a request whose deadline has expired fails with timeout, and the storage is not reported as hung', async (t) => {
  const shared = fixture(t);
  const fifo = fifoIn(shared);
  fakeClock(t);
  t.match(await failureFrom(() => sharedStorage(shared, Deadline.in(300), limitMs).read(fifo)), { id: 'timeout' });
  t.equal(stuckChild(shared), undefined);
});

test('while a child hangs no second one is started', async (t) => {
  const shared = fixture(t);
  // This process plays the child that survived SIGKILL.
  storeState(stuckChildStateName(shared), identityOf(process.pid));
  setSelfCommand(['/nonexistent/program']);
  const failure = await failureFrom(() => storageOf(shared).read(join(shared, 'file')));
  t.match(failure, { id: 'storage-hung', message: `process ${process.pid}` });
});

test('a child that has exited, or whose pid was reused, does not count as hung', async (t) => {
  const shared = fixture(t);
  storeState(stuckChildStateName(shared), { pid: process.pid, startTime: '1' });
  t.strictSame(await storageOf(shared).read(join(shared, 'file')), 'text');
});

test('an expired write request is not carried out, and leaves nothing behind', async (t) => {
  const shared = fixture(t);
  const path = join(shared, 'file');
  t.match(serve({ op: 'write', directory: '/', path, text: 'late' }, uptimeSeconds() - 1), { error: /had expired/ });
  t.equal(readFileSync(path, 'utf8'), 'text');
  t.strictSame(readdirSync(shared), ['file']);
});

test('a write replaces the file atomically, with mode 0600', async (t) => {
  const shared = fixture(t);
  const path = join(shared, 'deep', 'er', 'file');
  t.strictSame(serve({ op: 'write', directory: '/', path, text: 'one' }), {});
  const { ino } = statSync(path);
  t.strictSame(serve({ op: 'write', directory: '/', path, text: 'two' }), {});
  t.equal(readFileSync(path, 'utf8'), 'two');
  t.not(statSync(path).ino, ino);
  t.equal(statSync(path).mode & 0o777, 0o600);
  t.strictSame(readdirSync(join(shared, 'deep', 'er')), ['file']);
});

test('overwrite updates an existing heartbeat file in place', async (t) => {
  const shared = fixture(t);
  const overwrite = (path: string, text: string) => storageOf(shared).overwrite(path, text);
  const path = join(shared, 'sequence');
  writeFileSync(path, '0001\n');
  const { ino } = statSync(path);
  t.same(await overwrite(path, '0002\n'), true);
  t.equal(readFileSync(path, 'utf8'), '0002\n');
  t.equal(statSync(path).ino, ino);
  for (const absent of [['sequence.other'], ['absent', 'sequence']]) {
    t.same(await overwrite(join(shared, ...absent), '0003\n'), false);
    t.notOk(existsSync(join(shared, ...absent)), 'a missing file is not created');
  }
  const failure = await failureFrom(() => overwrite(shared, '0003\n'));
  t.equal(failure.id, 'storage-error');
});

test('ENOSPC is reported as storage-full', async (t) => {
  const failure = await failureFrom(() => storageOf(fixture(t)).overwrite('/dev/full', '0001\n'));
  t.equal(failure.id, 'storage-full');
  t.match(failure.message, /^no space is left in .*No space left on device/);
});

test('kinds classifies paths as directory, file, other or absent', async (t) => {
  const shared = fixture(t);
  mkdirSync(join(shared, 'directory'));
  writeFileSync(join(shared, 'empty'), '');
  symlinkSync('directory', join(shared, 'link'));
  symlinkSync('nowhere', join(shared, 'dangling'));
  execFileSync('mkfifo', [join(shared, 'fifo')]);
  const expected = {
    directory: 'directory',
    file: 'file',
    empty: 'file',
    link: 'directory',
    dangling: 'absent',
    fifo: 'other',
    absent: 'absent',
    'file/below': 'absent',
  };
  const paths = Object.keys(expected).map((name) => join(shared, name));
  const answer = await storageOf(shared).kinds(paths);
  t.strictSame(answer, Object.values(expected));
});

test('the probe leaves nothing behind, and says why when it cannot write', async (t) => {
  const shared = fixture(t);
  const before = readdirSync(shared);
  t.strictSame(serve({ op: 'probe', directory: shared }), {});
  t.strictSame(readdirSync(shared), before);
  t.match(serve({ op: 'probe', directory: join(shared, 'absent') }), { error: /ENOENT/ });
});

test('the probe reports the error of unlink, which Bun does not garble as that of rm', async (t) => {
  t.match(serve({ op: 'probe', directory: join(fixture(t), 'file') }), { error: /^ENOTDIR.*unlink/ });
});

test('a malformed request is answered with an error', async (t) => {
  t.match(JSON.parse(serveStorageRequest('not JSON')), { error: /JSON/ });
});

test("a path's file system is found through symbolic links, without accessing that file system", async (t) => {
  const directory = t.testdir({ local: {} });
  symlinkSync('/shared/xcat/etc', join(directory, 'link'));
  symlinkSync('local/../link', join(directory, 'relative'));
  symlinkSync('loop', join(directory, 'loop'));
  const rest = { id: '1', root: '/', type: 'any', source: 'any' };
  const mount = (mountPoint: string, device: string) => ({ ...rest, mountPoint, device });
  const mounts = [
    mount('/', '8:1'),
    mount('/shared', '0:42'),
    mount(join(directory, 'local'), '0:43'),
    mount('/shared/disk', '7:0'),
  ];
  const device = (path: string) => resolveMount(mounts, path)?.device;
  t.equal(device('/shared/xcat/nowhere'), '0:42');
  t.equal(device('/shared/disk/xcat'), '7:0', 'a file system that is mounted in another one');
  t.equal(device(join(directory, 'link')), '0:42');
  t.equal(device(join(directory, 'link', 'file')), '0:42');
  t.equal(device(join(directory, 'relative', 'file')), '0:42');
  t.equal(device(join(directory, 'local', 'file')), '0:43');
  t.equal(device(join(directory, 'absent', 'file')), '8:1');
  t.equal(device(join(directory, 'loop')), '8:1');
});

test("a path missing from stat's output is an error, not absent, since the output may be truncated", async (t) => {
  const shared = fixture(t);
  const kindsAfter = (stdout: string, stderr: string) => {
    const mocks = { '../../../../lib/host/programs/child.js': { runChild: async () => ({ code: 1, stdout, stderr }) } };
    const { sharedStorage: mocked } = t.mockRequire('../../../../lib/host/storage/storage.js', mocks);
    return mocked(shared, Deadline.in(limitMs)).kinds(['/one', '/two']);
  };
  const absent = (path: string) => `stat: cannot statx '${path}': No such file or directory`;
  const said = 'directory:/one\n';
  t.strictSame(await kindsAfter(said, `${absent('/two')}\n`), ['directory', 'absent']);
  await t.rejects(kindsAfter(said, ''), { id: 'storage-error', message: /no answer/ });
  await t.rejects(kindsAfter('', ''), { id: 'storage-error', message: /no answer/ });
});

test('a write does not create a shared directory that is gone', async (t) => {
  const shared = join(fixture(t), 'gone');
  const failure = await failureFrom(() => storageOf(shared).write(join(shared, 'new', 'file'), 'text'));
  t.equal(failure.id, 'storage-error');
  t.strictSame(await storageOf(shared).kinds([shared]), ['absent']);
});

test('a missing path is recognised in the words of uutils, and no other error is taken for one', async (t) => {
  const kindsAfter = (error: string) => {
    const runChild = async () => ({ code: 1, stdout: '', stderr: `stat: cannot stat '/a': ${error}\n` });
    const mocks = { '../../../../lib/host/programs/child.js': { runChild } };
    const code = t.mockRequire('../../../../lib/host/storage/storage.js', mocks);
    return code.sharedStorage(shared, Deadline.in(limitMs)).kinds(['/a']);
  };
  const shared = fixture(t);
  t.strictSame(await kindsAfter('No such file or directory (os error 2)'), ['absent']);
  t.strictSame(await kindsAfter('Not a directory (os error 20)'), ['absent']);
  await t.rejects(kindsAfter('Input/output error (os error 5)'), { id: 'storage-error' });
});
