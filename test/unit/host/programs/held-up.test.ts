import fs from 'node:fs';
import { type Test, test } from 'tap';
import { run } from '../../../../lib/host/programs/run';
import { waitWhileUnitIsBusy } from '../../../../lib/host/programs/units';
import { Deadline } from '../../../../lib/ocf/deadline';
import { fakeClock } from '../../fake-clock';
import { inAction } from '../../in-action';

/** A unit with one process, whose state and processor time are functions of the seconds since the test began. */
function unit(t: Test, state: (seconds: number) => string, ticks = (_seconds: number) => 0) {
  process.env.HA_RSCTMP = t.testdir({});
  const clock = fakeClock(t);
  const seconds = () => clock.now() / 1000;
  const { readFileSync, readdirSync } = fs;
  t.capture(fs, 'readFileSync', (path: string, options?: object) => {
    if (path === '/proc/uptime') return `${1000 + seconds()} 0`;
    if (path.endsWith('/named.service/cgroup.procs')) return '4242\n';
    if (!path.startsWith('/proc/4242/')) return readFileSync(path, options);
    return path.endsWith('/stat') ? `4242 (named) ${state(seconds())} ${'0 '.repeat(10)}${ticks(seconds())} 0` : '';
  });
  t.capture(fs, 'readdirSync', (path: string, options?: object) =>
    path === '/proc/4242/task' ? ['4242'] : path.endsWith('/named.service') ? [] : readdirSync(path, options),
  );
  return {
    seconds,
    endsAt: (end: number) => waitWhileUnitIsBusy('named', () => seconds() >= end, 20_000, Deadline.in(280_000)),
  };
}

test('the timeout is extended for a unit that waits for the disk for 90 s', async (t) => {
  t.ok(await unit(t, (seconds) => (seconds < 90 ? 'D' : 'S')).endsAt(95));
});

test('a unit that gets little CPU time is waited for beyond stall_timeout', async (t) => {
  t.ok(await unit(t, () => 'R', Math.floor).endsAt(200));
});

test('the timeout is not extended for a sleeping unit', async (t) => {
  const { endsAt, seconds } = unit(t, () => 'S');
  t.strictSame([await endsAt(1), seconds()], [false, 0]);
});

test('the wait for a unit that is stalled in I/O ends after stall_timeout, and is not repeated', async (t) => {
  const { endsAt, seconds } = unit(t, () => 'D');
  t.strictSame([await endsAt(200), seconds()], [false, 120]);
  t.strictSame([await endsAt(200), seconds()], [false, 120]);
});

test("a program's timeout is extended only in a start, and only while it uses the CPU", async (t) => {
  process.env.HA_RSCTMP = t.testdir({});
  const isLate = async (script: string) => (await run('perl', ['-e', script], { timeoutMs: 1000 })).timedOut;
  const computes = '1 while time < $^T + 3';
  t.equal(await inAction('start', () => isLate(computes)), false);
  t.equal(await inAction('monitor', () => isLate(computes)), true);
  t.equal(await inAction('start', () => isLate('sleep 600')), true);
});
