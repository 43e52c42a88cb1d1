import { spawn } from 'node:child_process';
import fs, { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { takeLock, withLockOrTimeout } from '../../../lib/host/lock';
import { identityOf } from '../../../lib/host/programs/processes';
import { Deadline } from '../../../lib/ocf/deadline';

test('a lock is exclusive, and can be taken again after its release', async (t) => {
  const path = join(t.testdir(), 'lock');
  const release = takeLock(path);
  t.throws(() => takeLock(path), { message: `process ${process.pid} is still running on this node` });
  release();
  takeLock(path)();
  t.same(readdirSync(t.testdirName), []);
});

test('a stale lock is taken over, even if its pid has been reused', async (t) => {
  const path = join(t.testdir(), 'lock');
  writeFileSync(path, JSON.stringify({ pid: process.pid, startTime: '1' }));
  const release = takeLock(path);
  t.ok(existsSync(path));
  t.throws(() => takeLock(path), { message: `process ${process.pid} is still running on this node` });
  release();
  t.same(readdirSync(t.testdirName), []);
});

test('a release does not throw if the lock file cannot be removed', async (t) => {
  const path = join(t.testdir(), 'lock');
  const release = takeLock(path);
  rmSync(path);
  mkdirSync(path);
  t.doesNotThrow(release);
});

for (const failing of [1, 2]) {
  test(`a process can take its lock again after file removal number ${failing} has failed`, async (t) => {
    const path = join(t.testdir(), 'lock');
    let removals = 0;
    const remove = (file, options) => {
      if (++removals === failing) throw Object.assign(new Error('input/output error'), { code: 'EIO' });
      rmSync(file, options);
    };
    const locks = t.mockRequire('../../../lib/host/lock', { 'node:fs': { ...fs, rmSync: remove } });
    locks.takeLock(path)();
    const release = locks.takeLock(path);
    t.equal(locks.lockHolder(path), process.pid);
    t.throws(() => locks.takeLock(path), { id: 'locked' });
    release();
    t.same(readdirSync(t.testdirName), []);
  });
}

test('the lock of another running process is respected', async (t) => {
  const path = join(t.testdir(), 'lock');
  const other = spawn(process.execPath, ['-e', 'process.stdin.resume()']);
  t.teardown(() => other.kill());
  writeFileSync(path, JSON.stringify(identityOf(other.pid)));
  t.throws(() => takeLock(path), { message: `process ${other.pid} is still running on this node` });
});

test('withLockOrTimeout waits for the holder, and runs without the lock after the deadline', async (t) => {
  const path = join(t.testdir(), 'lock');
  const order: string[] = [];
  const release = takeLock(path);
  const second = withLockOrTimeout(path, Deadline.in(10_000), async () => order.push('second'));
  await withLockOrTimeout(path, Deadline.in(50), async () => order.push('impatient'));
  order.push('first');
  release();
  await second;
  t.strictSame(order, ['impatient', 'first', 'second']);
  await t.rejects(
    withLockOrTimeout(path, Deadline.in(50), () => Promise.reject(new Error('work'))),
    /work/,
  );
  writeFileSync(path, '');
  await withLockOrTimeout(join(path, 'lock'), Deadline.in(10_000), async () => order.push('without a lock'));
  t.equal(order.at(-1), 'without a lock', 'the work also runs if the lock cannot be created');
});
