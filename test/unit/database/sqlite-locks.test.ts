import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { outputFileSync } from 'fs-extra';
import { test } from 'tap';

test('the printed command ends the process that locks a table, but not once it has released the lock', async (t) => {
  const table = `${t.testdir({})}/nodelist.sqlite`;
  outputFileSync(table, '');
  const { lockHolder } = t.mockRequire('../../../lib/database/sqlite/locks', {
    '../../../lib/xcat/attached-data': { pathAliases: () => [t.testdirName] },
  });
  // Each line of input takes or releases a POSIX lock: F_SETLK with F_WRLCK or F_UNLCK.
  const script =
    '$| = 1; open(F, "+<", $ARGV[0]); while (<STDIN>) { my $l = pack("s x62", $_); print fcntl(F, 6, $l) }';
  const holder = spawn('perl', ['-e', script, table], { stdio: ['pipe', 'pipe', 'inherit'] });
  t.teardown(() => void holder.kill());
  const set = (type: number) => holder.stdin.write(`${type}\n`) && once(holder.stdout, 'data');
  await set(1);
  const command = lockHolder().message.replace(/.*run: /, '');
  await set(2);
  t.equal(spawnSync('sh', ['-c', command]).status, 1);
  await set(1);
  t.equal(spawnSync('sh', ['-c', command]).status, 0);
  t.strictSame(await once(holder, 'exit'), [null, 'SIGTERM']);
});
