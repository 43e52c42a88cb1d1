import { test } from 'tap';
import { pointsOf } from '../sweep/points';
import { injectWithRetries } from '../sweep/retry';
import { injectionName, injectionsAt, whole } from '../sweep/strikes';
import { parseTrace } from '../sweep/trace';

/** A short action as strace shows it: 7 is the action, 8 a thread of it, 9 a command, 10 and 11 a child that works on storage. */
const trace = `7  100.000001 execve("/usr/lib/ocf/resource.d/xcat/xcat-db", ["/usr/lib/ocf/resource.d/xcat/xcat-db", "start"], 0x7f /* 9 vars */) = 0
7  100.000100 openat(AT_FDCWD</var>, "/etc/ld.so.cache", O_RDONLY|O_CLOEXEC) = 3</etc/ld.so.cache>
7  100.000200 clone3({flags=CLONE_VM|CLONE_FS|CLONE_THREAD, child_tid=0x7f}, 88) = 8
8  100.000300 openat(AT_FDCWD</var>, "/tmp/thread", O_WRONLY|O_CREAT, 0600) = 9</tmp/thread>
7  100.000400 openat(AT_FDCWD</var>, "/run/x/.db.7", O_WRONLY|O_CREAT|O_CLOEXEC, 0600 <unfinished ...>
8  100.000500 write(9</tmp/thread>, "a, b) = 1", 9) = 9
7  100.000600 <... openat resumed>)          = 5</run/x/.db.7>
7  100.000700 write(5</run/x/.db.7>, "{\\"x\\":\\"1\\"}", 9) = 9
7  100.000800 write(1<pipe:[123]>, "said", 4)  = 4
7  100.000900 fsync(5</run/x/.db.7>)         = 0
7  100.001000 unlink("/run/x/absent")        = -1 ENOENT (No such file or directory)
7  100.001100 unlink("/run/x/there")         = 0
7  100.001200 vfork( <unfinished ...>
9  100.001300 execve("/usr/sbin/ip", ["ip", "address", "show"], 0x7f /* 5 vars */ <unfinished ...>
7  100.001400 <... vfork resumed>)           = 9
9  100.001500 <... execve resumed>)          = 0
9  100.001600 openat(AT_FDCWD</>, "/tmp/ip", O_WRONLY|O_CREAT, 0600) = 3</tmp/ip>
9  100.101400 +++ exited with 0 +++
7  100.200000 vfork()                        = 10
10 100.200100 execve("/usr/lib/xcatha/xcatha", ["/usr/lib/xcatha/xcatha", "internal", "storage", "{\\"op\\":\\"write\\"}"], 0x7f /* 2 vars */) = 0
10 100.200200 unlink("/s/.new-0123456789abcdef0123456789abcdef") = -1 ENOENT (No such file or directory)
10 100.200300 unlink("/s/.new-0123456789abcdef0123456789abcdef") = 0
10 100.200400 write(1</run/x/.scratch.7 (deleted)>, "{}", 2) = 2
10 100.200500 +++ exited with 0 +++
7  100.300000 exit_group(0)                  = ?
7  100.300100 +++ exited with 0 +++
`;

const points = pointsOf(parseTrace(trace));

test("a trace's injection points are the action's changes, its commands, and its storage child's changes", (t) => {
  t.strictSame(
    points.map(({ syscall, ordinal, name, kind }) => [syscall, ordinal, name, kind]),
    [
      ['openat', 2, 'openat /run/x/.db.PID', 'change'],
      ['write', 1, 'write /run/x/.db.PID', 'change'],
      ['fsync', 1, 'fsync /run/x/.db.PID', 'sync'],
      ['unlink', 2, 'unlink /run/x/there', 'change'],
      ['vfork', 1, 'ip address show', 'spawn'],
      ['vfork', 2, 'xcatha internal storage {\\"op\\":\\"write\\"}', 'spawn'],
      ['unlink', 2, 'unlink /s/.new-ID', 'change'],
      ['exit_group', 1, 'exit_group', 'end'],
    ],
  );
  const { command: ip } = points[4] ?? {};
  t.match(ip, { program: 'ip', byName: true, ordinal: 1 });
  t.ok(ip && Math.abs(ip.ms - 100.2) < 1, `it ran ${ip?.ms} ms`);
  t.match(points[5]?.command, { program: 'xcatha', byName: false, ordinal: 1 });
  t.equal(points[6]?.storagePath, '/s/.new-0123456789abcdef0123456789abcdef');
  t.end();
});

test('a kill sweep injects before each change, and before, during and after each command', (t) => {
  t.strictSame(injectionsAt(points, 'kill', whole, new Set()).map(injectionName), [
    'group killed before openat 2, openat /run/x/.db.PID',
    'process killed before write 1, write /run/x/.db.PID',
    'process killed before unlink 2, unlink /run/x/there',
    'group killed before vfork 1, ip address show',
    'group killed right after vfork 1, ip address show',
    'process killed right after vfork 1, ip address show',
    'group killed 50 ms after vfork 1, ip address show',
    'process killed 50 ms after vfork 1, ip address show',
    'process killed before vfork 2, xcatha internal storage {\\"op\\":\\"write\\"}',
    'process killed right after vfork 2, xcatha internal storage {\\"op\\":\\"write\\"}',
    'group killed right after vfork 2, xcatha internal storage {\\"op\\":\\"write\\"}',
    'group killed before unlink 2, unlink /s/.new-ID',
    'process killed before exit_group 1, exit_group',
  ]);
  t.end();
});

test('a failure sweep fails each change and sync, and makes each command fail or not start', (t) => {
  t.strictSame(injectionsAt(points, 'fail', whole, new Set()).map(injectionName), [
    'ENOSPC at openat 2, openat /run/x/.db.PID',
    'ENOSPC at write 1, write /run/x/.db.PID',
    'EIO at fsync 1, fsync /run/x/.db.PID',
    'EIO at unlink 2, unlink /run/x/there',
    'failing at vfork 1, ip address show',
    'EAGAIN at vfork 1, ip address show',
    'EAGAIN at vfork 2, xcatha internal storage {\\"op\\":\\"write\\"}',
    'EIO at unlink 2, unlink /s/.new-ID',
  ]);
  t.end();
});

test('a bounded sweep injects once per point, skips points already covered, and respects its limit', (t) => {
  const each = { points: 'each', restartEvery: 1 } as const;
  const twice = [...points, ...points];
  const injections = injectionsAt(twice, 'kill', each, new Set(['unlink unlink /run/x/there']));
  t.equal(injections.length, 6);
  t.strictSame(injections, injectionsAt(points, 'kill', each, new Set(['unlink unlink /run/x/there'])));
  const few = injectionsAt(points, 'kill', { ...each, atMost: 3 }, new Set()).map(injectionName);
  t.equal(few.length, 3);
  t.match(few[2], /exit_group|unlink/, 'the selection reaches the end of the trace');
  t.end();
});

test('the parts of a sweep cover every injection exactly once', (t) => {
  const all = { points: 'all', restartEvery: 1 } as const;
  const complete = injectionsAt(points, 'kill', all, new Set()).map(injectionName);
  const parts = [1, 2, 3].map((number) =>
    injectionsAt(points, 'kill', { ...all, part: { number, of: 3 } }, new Set()).map(injectionName),
  );
  t.ok(parts.every((part) => part.length >= Math.floor(complete.length / 3)));
  t.strictSame(parts.flat().sort(), complete.sort());
  t.end();
});

test('a pattern restricts the sweep to matching points', (t) => {
  const chosen = injectionsAt(points, 'kill', { ...whole, matching: /unlink/ }, new Set());
  t.ok(chosen.length > 0);
  t.ok(chosen.every((injection) => injectionName(injection).includes('unlink')));
  t.end();
});

test('the polls of a slow start are not injection points and do not shift ordinals', async (t) => {
  const trace = parseTrace(`10 1.0 vfork() = 11
11 1.1 execve("/usr/bin/systemctl", ["systemctl", "list-jobs", "--full"], 0x1) = 0
10 1.2 vfork() = 12
12 1.3 execve("/usr/bin/mount", ["mount", "--bind"], 0x1) = 0
10 1.4 kill(11, SIGTERM) = 0
`);
  t.same(
    pointsOf(trace).map(({ name, ordinal }) => `${ordinal} ${name}`),
    ['1 mount --bind'],
  );
});

test('a missed point is looked up in a new recording, and left out only if that lacks the call', async (t) => {
  const [injection] = injectionsAt(points, 'kill', { ...whole, matching: /unlink 2, unlink \/run/ }, new Set());
  const retry = (again: typeof points) =>
    injectWithRetries(
      {
        record: async () => again,
        inject: async ({ point }) => ({ reached: point.ordinal === 1, outcome: undefined }),
      },
      points,
      injection,
    );
  t.match(await retry(points.map((point) => ({ ...point, ordinal: 1 }))), { reached: true });
  t.equal(await retry(points.filter((point) => point !== injection.point)), undefined);
  t.match(await retry(points), { reached: false });
});
