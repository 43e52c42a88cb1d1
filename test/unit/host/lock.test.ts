import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { takeLock, withLockOrTimeout } from '../../../lib/host/lock';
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
