import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import { outputFileSync } from 'fs-extra';
import { type Test, test } from 'tap';
import { Deadline } from '../../../../lib/ocf/deadline';
import * as layout from '../../../../lib/xcat/layout';

test('the printed command ends the process that locks a table, but not once it has released the lock', async (t) => {
  const table = `${t.testdir({})}/nodelist.sqlite`;
  outputFileSync(table, '');
  const { lockHolder } = t.mockRequire('../../../../lib/resources/database/sqlite/locks', {
    '../../../../lib/xcat/attached-data': { pathAliases: () => [t.testdirName] },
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

/** SQLite with three sound tables. `command` may change what is run for a check. */
function soundTables(t: Test, command = (words: string[]) => words) {
  const directory = t.testdir({ sqliterc: '.headers on\n' });
  for (const name of ['site', 'policy', 'nodelist'])
    spawnSync('sqlite3', [`${directory}/${name}.sqlite`, 'CREATE TABLE one (a); INSERT INTO one VALUES (1)']);
  const run = async (words: string[]) => {
    const [program, ...args] = command(words);
    const { status, stdout, stderr } = spawnSync(program, args, { encoding: 'utf8' });
    return { code: status, stdout, stderr };
  };
  const { sqlite } = t.mockRequire('../../../../lib/resources/database/sqlite/database', {
    '../../../../lib/xcat/layout': { ...layout, configurationDirectory: directory },
    '../../../../lib/host/storage/storage': {
      sharedStorage: () => ({ run, kinds: async () => Array(3).fill('file') }),
    },
  });
  const check = () => sqlite.checkDeeply({ deadline: Deadline.in(60_000), statementTimeoutMs: 5000 });
  return { table: `${directory}/site.sqlite`, check };
}

test('a table is damaged only if sqlite3 says so', async (t) => {
  let script: string | undefined;
  const { table, check } = soundTables(t, (words) => (script ? ['sh', '-c', script] : words));
  t.equal(await check(), undefined);
  const sound = readFileSync(table);
  const damages = {
    text: 'no database',
    truncated: sound.subarray(0, 4096),
    page: Buffer.from(sound).fill(0xff, 4096),
    format: Buffer.from(sound).fill(9, 47, 48),
  };
  for (const [name, content] of Object.entries(damages)) {
    outputFileSync(table, content);
    await t.rejects(check(), { id: 'sqlite-damaged' }, name);
  }
  rmSync(table);
  await t.rejects(check(), { id: 'command-failed', message: /^cannot check \S+site\.sqlite: .*unable to open/ });
  script = 'echo "Error: disk I/O error" >&2; exit 10';
  await t.rejects(check(), { id: 'command-failed', message: /disk I\/O error$/ });
  script = 'kill -KILL $$';
  t.match(await check().catch(String), { id: 'db-waits', message: /has not finished/ });
});

test("root's .sqliterc does not make a sound table look damaged", async (t) => {
  // Like the default file, this one is read unless a later -init names another.
  const { check } = soundTables(t, ([program, ...args]) => [program, '-init', `${t.testdirName}/sqliterc`, ...args]);
  await t.resolves(check());
});
