import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { test } from 'tap';
import { findProcesses, identify, isAlive, isInit, kill, waitUntil } from '../../lab/processes';

test('a process is identified by pid and start time', async (t) => {
  const seconds = `600.${process.pid}`;
  const child = spawn('sleep', [seconds]);
  t.teardown(() => child.kill('SIGKILL'));
  const id = identify(child.pid ?? 0);
  if (id === undefined) throw new Error('a running process is not found');
  t.ok(isAlive(id));
  t.notOk(isAlive({ ...id, startTime: '1' }), 'an earlier process with the same pid');
  t.notOk(isInit(id.pid), 'it is not pid 1 of a namespace');
  await waitUntil(
    () => findProcesses((argv) => argv[1] === seconds).length === 1,
    60_000,
    'it is found by its arguments',
  );
  const ended = once(child, 'exit');
  kill(id);
  await ended;
  t.notOk(isAlive(id));
  t.doesNotThrow(() => kill(id), 'killing a process that has exited is not an error');
});

test('a wait that times out names its condition', async (t) => {
  await t.rejects(
    waitUntil(() => false, 60, 'pigs fly'),
    { message: 'not within 0.06 s: pigs fly' },
  );
});
