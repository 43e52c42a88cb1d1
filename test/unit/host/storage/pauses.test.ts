import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import fc from 'fast-check';
import { type Test, test } from 'tap';
import { actionWaitTexts } from '../../../../lib/host/action-waits';
import { findProcesses } from '../../../../lib/host/programs/process-search';
import { killProcess } from '../../../../lib/host/programs/processes';
import { setSelfCommand } from '../../../../lib/host/programs/self';
import { clearStall, hasStalled, recordStall } from '../../../../lib/host/stall';
import { sharedStorage } from '../../../../lib/host/storage/storage';
import { hasStorageStalled, rememberStuckChild, stuckChild } from '../../../../lib/host/storage/stuck-child';
import { Deadline, waitUntil } from '../../../../lib/ocf/deadline';
import { noLog } from '../../../../lib/ocf/log';
import { takeOwnership } from '../../../../lib/resources/shared-data/claim';
import { stalledStorageOutcome } from '../../../../lib/resources/shared-data/monitor';
import { nodeOwnerId, ownsData } from '../../../../lib/resources/shared-data/owner';
import { inAction, skippableUptime } from '../../in-action';
import { compiledProgram, failureFrom } from '../../support';

// A FIFO stands in for storage that pauses: a read of it waits until the test writes to it.

const long = () => Deadline.in(300_000);

function fixture(t: Test) {
  const top = t.testdir({ shared: { file: 'text' }, state: {} });
  process.env.HA_RSCTMP = join(top, 'state');
  setSelfCommand(compiledProgram);
  const [shared, fifo] = [join(top, 'shared'), join(top, 'shared', 'fifo')];
  execFileSync('mkfifo', [fifo]);
  const readers = () => findProcesses((words) => words.includes(fifo));
  t.teardown(() => {
    for (const pid of readers()) killProcess(pid);
  });
  const storage = () => sharedStorage(shared, long(), 300);
  /** The id with which the monitor of xcat-shareddata ends after reading a file. */
  const monitor = (path = fifo) =>
    inAction('monitor', () =>
      sharedStorage(shared, long(), path === fifo ? 300 : 60_000)
        .read(path)
        .then(
          () => 'healthy',
          async (error) => (await stalledStorageOutcome(error, shared, long())).id,
        ),
    ).catch(({ id }) => id);
  const resume = async () => {
    const waiting = readers();
    writeFileSync(fifo, 'late');
    await waitUntil(() => !readers().some((pid) => waiting.includes(pid)), long());
  };
  /** On a busy machine the first child may still be starting when its time is up. */
  const untilWaiting = () => waitUntil(async () => (await monitor()) === 'storage-waits', long());
  return { shared, fifo, storage, monitor, resume, readers, untilWaiting, skip: skippableUptime(t) };
}

test('a pause of 90 s only degrades the monitor, which then recovers', async (t) => {
  const { shared, monitor, resume, readers, untilWaiting, skip } = fixture(t);
  await untilWaiting();
  skip(90);
  t.equal(await monitor(), 'storage-waits');
  t.equal(readers().length, 1, 'one child waits');
  t.notOk(hasStorageStalled());
  await resume();
  t.equal(await monitor(join(shared, 'file')), 'healthy');
});

test('a stall that reaches stall_timeout fails the monitor, and a later stop or start fails without waiting', async (t) => {
  const { shared, storage, monitor, untilWaiting, skip } = fixture(t);
  await untilWaiting();
  skip(120);
  t.equal(await monitor(), 'storage-hung');
  t.ok(hasStorageStalled());
  for (const action of ['stop', 'start'] as const)
    await t.rejects(
      inAction(action, () => storage().read(join(shared, 'file'))),
      { id: 'storage-hung' },
    );
});

test("storage that completes each request after the monitor's limit only degrades the monitor", async (t) => {
  const { monitor, resume, untilWaiting, skip } = fixture(t);
  for (let round = 0; round < 3; round++) {
    await untilWaiting();
    skip(70);
    t.equal(await monitor(), 'storage-waits');
    await resume();
  }
});

/** Returns a function that writes a heartbeat as a monitor does, and gives the id of its failure if there is one. */
function heartbeatIn(shared: string) {
  return (path: string, ms: number) =>
    inAction('monitor', () => sharedStorage(shared, long(), ms).overwrite(path, 'x', { sync: true })).catch(
      ({ id }) => id,
    );
}

test('a heartbeat write that fails after its timeout fails the next monitor, unless a start came first', async (t) => {
  const { shared, fifo, readers } = fixture(t);
  const beat = heartbeatIn(shared);
  // The write to the FIFO goes on when it is read, and then fsync fails.
  const failLate = async () => {
    await waitUntil(async () => (await beat(fifo, 300)) === 'storage-waits', long());
    readFileSync(fifo);
    await waitUntil(() => readers().length === 0 && !stuckChild(shared), long());
  };
  await failLate();
  t.equal(await beat(join(shared, 'file'), 60_000), 'storage-error');
  t.equal(await beat(join(shared, 'file'), 60_000), true, 'only once');
  await failLate();
  await inAction('start', () => sharedStorage(shared, long()).read(join(shared, 'file')));
  t.equal(await beat(join(shared, 'file'), 60_000), true);
});

test("a heartbeat's late error is also seen if another monitor's child got stuck first", async (t) => {
  const { shared, fifo, readers } = fixture(t);
  const beat = heartbeatIn(shared);
  // On a busy machine the child may still be starting when its time is up.
  const getsStuckSecond = async () => {
    const other = spawn('sleep', ['600']);
    const late = beat(fifo, 1000);
    rememberStuckChild(shared, other.pid);
    const [id] = await Promise.all([late.finally(() => other.kill()), once(other, 'exit')]);
    return id === 'storage-waits';
  };
  await waitUntil(getsStuckSecond, long());
  if (!t.strictSame(readers(), [stuckChild(shared)?.pid], 'the heartbeat is the child that waits')) return;
  readFileSync(fifo);
  await waitUntil(() => !stuckChild(shared), long());
  t.equal(await beat(join(shared, 'file'), 60_000), 'storage-error');
});

for (const action of ['start', 'stop'] as const) {
  test(`a ${action} waits out a pause, and status shows the wait`, async (t) => {
    const { fifo, storage, resume, skip } = fixture(t);
    const read = inAction(action, () => storage().read(fifo));
    await Promise.race([waitUntil(() => actionWaitTexts().length > 0, long()), read]);
    t.match(actionWaitTexts()[0], /^xcat-db is waiting for the storage under .*shared \(load/);
    skip(90);
    await resume();
    t.equal(await read, 'late');
    t.strictSame(actionWaitTexts(), []);
  });

  test(`a ${action} waits for the child that a monitor has left behind`, async (t) => {
    const { shared, storage, resume, untilWaiting } = fixture(t);
    await untilWaiting();
    const read = inAction(action, () => storage().read(join(shared, 'file')));
    await Promise.race([waitUntil(() => actionWaitTexts().length > 0, long()), read]);
    await resume();
    t.equal(await read, 'text');
  });

  test(`a ${action} gives up after stall_timeout`, async (t) => {
    const { fifo, storage } = fixture(t);
    await t.rejects(
      inAction(action, () => storage().read(fifo), { stallMs: 2000 }),
      { id: 'storage-hung' },
    );
  });
}

test('a claim of ownership that a storage pause interrupts is retried, and succeeds', async (t) => {
  const { shared, fifo, readers } = fixture(t);
  // The first child that is to write pauses for ever.
  const [program, marker] = [join(dirname(shared), 'child'), join(dirname(shared), 'paused')];
  writeFileSync(program, `mkdir "${marker}" 2>/dev/null && exec cat "${fifo}"\nexec "$@"\n`);
  setSelfCommand(['/bin/sh', program, ...compiledProgram]);
  mkdirSync(join(shared, '.xcatha'));
  await inAction('start', () => takeOwnership(shared, nodeOwnerId('mn1'), 30_000, long(), noLog));
  t.ok(await ownsData(shared, nodeOwnerId('mn1'), long()));
  t.strictSame(readers(), [], 'the late write was killed');
});

test('a stall of the monitor itself is not attributed to the storage', async (t) => {
  const { shared } = fixture(t);
  // The child stops this process for longer than the limit, and ends at once when both go on.
  const stall = ['/bin/sh', '-c', `kill -STOP ${process.pid}; sleep 1.5; kill -CONT ${process.pid}; echo done`];
  const result = await inAction('monitor', () => sharedStorage(shared, long(), 1000).run(stall)).catch(
    (error) => error,
  );
  t.match(result.stdout ?? result.id, /^(done\n|timeout)$/);
});

test('a child process that only waits for a CPU is not reported as hung storage', async (t) => {
  const { shared, storage } = fixture(t);
  const failure = await failureFrom(() =>
    inAction('monitor', () => storage().run(['/bin/sh', '-c', 'while :; do :; done'])),
  );
  t.match(failure, { id: 'timeout', message: /^this host did not finish .* \(load/ });
  t.equal(stuckChild(shared), undefined);
});

test('a stall exceeds its limit if and only if there was no progress for stall_timeout', async (t) => {
  const { skip } = fixture(t);
  const uptime = () => parseFloat(readFileSync('/proc/uptime', 'utf8'));
  const event = fc.record({
    seconds: fc.integer({ min: 0, max: 70 }),
    kind: fc.constantFrom('silent', 'silent', 'works', 'answers'),
  });
  const holds = fc.property(fc.array(event, { maxLength: 12 }), (events) => {
    clearStall('subject');
    let [progress, since] = [0, undefined];
    return events.every(({ seconds, kind }) => {
      skip(seconds);
      if (kind !== 'silent') [progress, since] = [progress + 1, undefined];
      if (kind === 'answers') return clearStall('subject') ?? !hasStalled('subject');
      const before = uptime();
      const { isTooLong } = recordStall('subject', String(progress));
      since ??= { before, after: uptime() };
      const isPossible = isTooLong ? uptime() - since.before >= 120 : before - since.after < 120;
      return isPossible && hasStalled('subject') === isTooLong;
    });
  });
  await t.resolves(fc.assert(holds, { seed: 1 }));
});
