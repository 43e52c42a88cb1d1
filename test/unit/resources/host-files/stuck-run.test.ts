import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { blockedPath } from '../../../../lib/host/programs/blocked-path';
import { stuckChild } from '../../../../lib/host/storage/stuck-child';
import { rememberStuckRun, requireNoStuckRun } from '../../../../lib/resources/host-files/stuck-run';
import { waitUntil } from '../../../lab/processes';
import { memoryTestdir } from '../../memory-testdir';

/** A process that waits for a FIFO: in opening it, or in reading it if it has a writer. */
async function waitingChild(t: Test, hasWriter: boolean) {
  const directory = fs.realpathSync(memoryTestdir(t));
  const path = join(directory, 'fifo');
  execFileSync('mkfifo', [path]);
  if (hasWriter) fs.openSync(path, 'r+');
  const child = spawn('cat', [path], { stdio: 'ignore' });
  t.teardown(() => void child.kill());
  await waitUntil(async () => blockedPath(child.pid) === path, 60_000, 'the child is seen to wait for the FIFO');
  return { directory, path, child };
}

test('a child that waits for another file is not charged to the shared storage, and holds up only the next run', async (t) => {
  const { path, child } = await waitingChild(t, false);
  rememberStuckRun('/shared/xcat', child.pid);
  t.equal(stuckChild('/shared/xcat'), undefined);
  t.throws(requireNoStuckRun, { message: `${path} does not answer` });
  child.kill();
  await once(child, 'exit');
  t.doesNotThrow(requireNoStuckRun);
});

test('a child that waits for a file of the shared storage is charged to that', async (t) => {
  const { directory, child } = await waitingChild(t, true);
  rememberStuckRun(directory, child.pid);
  t.equal(stuckChild(directory)?.pid, child.pid);
  t.doesNotThrow(requireNoStuckRun);
});
