import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, rmSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'tap';
import { Deadline } from '../../../../../lib/ocf/deadline';
import { homeOwner } from './home-owner';
import { fileNames, Pair } from './pair';

/** A pair whose host b has a change of each kind to take. */
async function pairBeforeMove(t) {
  const pair = new Pair(t.testdir());
  const { a, b } = pair;
  for (const host of [a, b]) {
    for (const [index, name] of ['alice', 'dave'].entries()) host.addUser(name, 1001 + 2 * index);
    host.addUser('bob', homeOwner, 1002);
    host.addGroup('bob', 1002);
    host.setMember('wheel', 'dave');
  }
  b.deleteUser('dave');
  await pair.settle(a);
  // b has merged, but has yet to get dave.
  await pair.follow(b, { ...pair.saved, entries: pair.saved.entries.filter(({ name }) => !name.endsWith(':dave')) });
  a.deleteUser('bob');
  a.renumberGroup('alice', 2001);
  a.addUser('carol', 1002, 10);
  a.addGroup('staff', 1001);
  a.setMember('staff', 'carol');
  a.setPassword('root', '$6$second');
  await pair.settle(a);
  return { pair, a, b };
}

for (const role of ['starting', 'passive']) {
  test(`after a kill of a ${role} host at any step, root can log in, and the next merge completes the work`, async (t) => {
    const { pair, a, b } = await pairBeforeMove(t);
    const { memory } = b;
    const before = b.texts();
    const request = JSON.stringify({ role, saved: pair.saved, memory, root: b.root });
    for (let step = 0; ; step++) {
      for (const [index, file] of fileNames.entries()) b.write(file, before[index]);
      b.memory = memory;
      rmSync(join(b.root, 'home'), { recursive: true, force: true });
      mkdirSync(join(b.root, 'home/bob'), { recursive: true });
      const { signal, status } = spawnSync(process.execPath, [join(__dirname, 'killed-merge.js'), request, `${step}`]);
      t.equal(b.uid('root'), '0');
      t.match(b.password('root'), /^\$6\$(first|second)$/);
      t.ok(b.uid('bob') || !existsSync(join(b.root, 'home/bob')), 'no home outlives its user');
      if (role === 'passive') t.strictSame(await pair.follow(b), []);
      else t.equal((await pair.merge(b)).saved, pair.saved, `step ${step}: nothing counts as an edit`);
      t.strictSame(b.texts(), a.texts());
      if (signal) continue;
      t.strictSame([status, step], [0, 21]);
      t.strictSame(readdirSync(b.path('')).sort(), ['.pwd.lock', ...fileNames].sort());
      break;
    }
  });
}

test('nothing is read while a tool holds a lock file', async (t) => {
  const { pair, a } = await pairBeforeMove(t);
  a.write('shadow.lock', `${process.ppid}\0`);
  a.remove('alice', 'passwd');
  await t.rejects(pair.merge(a, { deadline: Deadline.in(100) }), /another program holds .*shadow\.lock/);
  const settled = pair.settle(a);
  a.addUser('erin', 1500);
  a.append('passwd', 'alice:x:1001:2001::/home/alice:/bin/bash');
  rmSync(a.path('shadow.lock'));
  await settled;
  t.strictSame((await pair.forecast(pair.b)).deleted.toSorted(), ['group:bob', 'user:bob']);
});

test('a lock file from an earlier boot is ignored, although its PID is in use', async (t) => {
  const { pair, a, b } = await pairBeforeMove(t);
  b.write('passwd.lock', `${process.ppid}\0`);
  utimesSync(b.path('passwd.lock'), 1, 1);
  await pair.settle(b);
  t.strictSame(b.texts(), a.texts());
});

test("the merge waits for PAM's lock, and keeps what was changed under it", async (t) => {
  const { pair, b } = await pairBeforeMove(t);
  const script = `use Fcntl; open(F, '>', $ARGV[0]); fcntl(F, F_SETLKW, $l = pack('s x62', F_WRLCK)); syswrite(STDOUT, 1); <STDIN>`;
  const holder = spawn('perl', ['-e', script, b.path('.pwd.lock')]);
  t.teardown(() => holder.kill());
  await once(holder.stdout, 'data');
  const before = b.texts();
  await t.rejects(pair.merge(b, { deadline: Deadline.in(200) }), /another program holds .*\.pwd\.lock/);
  t.strictSame(b.texts(), before);

  const settled = pair.settle(b);
  b.addUser('own', 1500);
  holder.stdin.end();
  await settled;
  t.strictSame([b.uid('own'), b.uid('carol'), b.inconsistencies()], ['1500', '1002', []]);
});

test('no file is replaced if it cannot be kept, and the locks are released', async (t) => {
  const { pair, b } = await pairBeforeMove(t);
  const before = b.texts();
  const keep = () => {
    throw new Error('disk full');
  };
  await t.rejects(pair.merge(b, { keep }), /disk full/);
  t.strictSame(b.texts(), before);
  t.strictSame(readdirSync(b.path('')).sort(), ['.pwd.lock', ...fileNames].sort());
});
