import { join } from 'node:path';
import tap from 'tap';
import { ensurePrograms } from '../lab/prerequisites';

const timeout = 300_000;

// The cases see only the processes of this PID namespace, which end with it, as their mounts do.
tap.test("our processes are told from a container's", { timeout }, async (t) => {
  await ensurePrograms({ python3: 'python3' }, (line) => t.comment(line));
  const isolation = ['--mount', '--pid', '--fork', '--kill-child', '--mount-proc'];
  const cases = [process.execPath, ...process.execArgv, join(__dirname, 'process-search/cases.js')];
  await t.spawn('unshare', [...isolation, ...cases], { timeout }, 'cases');
});
