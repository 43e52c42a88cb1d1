import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'tap';
import * as programs from '../../../../lib/host/programs/run';
import { openDump } from '../../../../lib/resources/database/dump-files';

for (const [client, dumper] of [
  ['mariadb', 'mariadb-dump'],
  ['mysql', 'mysqldump'],
]) {
  test(`MariaDB is dumped on a host that has only ${client} and ${dumper}`, async (t) => {
    const directory = t.testdir();
    writeFileSync(join(directory, client), '#!/bin/sh\ncat >/dev/null; echo xcatdb\n', { mode: 0o755 });
    writeFileSync(join(directory, dumper), `#!/bin/sh\necho dump of ${dumper}\n`, { mode: 0o755 });
    const { dumpTools } = t.mockRequire('../../../../lib/resources/database/server-dumps', {
      '../../../../lib/host/programs/run': {
        ...programs,
        isInstalled: (name) => programs.isInstalled(join(directory, name)),
        run: (name, args, options) => programs.run(join(directory, name), args, options),
      },
    });
    await dumpTools.mariadb.dump(directory, new AbortController().signal);
    t.equal(readFileSync(join(directory, 'database.sql'), 'utf8'), `dump of ${dumper}\n`);
  });
}

test('rejected accounts are a warning, and a load of the accounts that breaks off is an error', async (t) => {
  const directory = t.testdir({ 'database.sql': '', 'accounts.sql': '' });
  const load = (script: string) => {
    const { dumpTools } = t.mockRequire('../../../../lib/resources/database/server-dumps', {
      '../../../../lib/host/programs/run': {
        ...programs,
        run: (_name, args) => programs.run('sh', ['-c', args.includes('--force') ? script : '']),
      },
    });
    return dumpTools.mariadb.load(directory, [{ file: 'database.sql' }], new AbortController().signal);
  };
  const rejection = 'echo "ERROR 1959 (OP000) at line 3: Invalid role specification" >&2';
  t.strictSame(await load(''), []);
  for (const code of [0, 1])
    t.strictSame(await load(`${rejection}; exit ${code}`), ['MariaDB rejected these lines of accounts.sql: 3']);
  await t.rejects(load('echo "ERROR 2002 (HY000): Cannot connect" >&2; exit 1'), /accounts\.sql: ERROR 2002/);
  for (const code of [0, 1])
    await t.rejects(load(`echo "ERROR 2013 (HY000) at line 2: Lost connection" >&2; exit ${code}`), /ERROR 2013/);
  await t.rejects(load(`${rejection}; kill -KILL $$`), /accounts\.sql: it was killed/);
});

test("an error names root's option file only if MariaDB has refused the login", async (t) => {
  const directory = t.testdir({ 'database.sql': '', 'accounts.sql': '' });
  for (const [said, isNamed] of [
    ["ERROR 1045 (28000): Access denied for user 'root'@'localhost' (using password: NO)", true],
    ['mariadb-dump: Got error: 1045: "Access denied" when trying to connect', true],
    ['ERROR 2002 (HY000): Cannot connect', false],
  ] as const) {
    const { dumpTools } = t.mockRequire('../../../../lib/resources/database/server-dumps', {
      '../../../../lib/host/programs/run': {
        ...programs,
        run: () => programs.run('sh', ['-c', 'echo "$1" >&2; exit 1', 'sh', said]),
      },
    });
    const { signal } = new AbortController();
    const { dump, load } = dumpTools.mariadb;
    for (const work of [() => dump(directory, signal), () => load(directory, [{ file: 'database.sql' }], signal)]) {
      const message = await work().catch(String);
      t.equal(message.includes('/root/.my.cnf'), isNamed, message);
    }
  }
});

test("MariaDB: no database's dump selects a database, and the client quits at each file that does", async (t) => {
  const directory = t.testdir();
  const fake =
    'case "$*" in *--skip-column-names*) grep -q DATABASES && printf "a/b\\nmysql\\nxcatdb\\n" ;; *) echo "$*" ;; esac; true';
  const { dumpTools } = t.mockRequire('../../../../lib/resources/database/server-dumps', {
    '../../../../lib/host/programs/run': {
      ...programs,
      run: (_name, args, options) => programs.run('sh', ['-c', fake, 'sh', ...args], options),
    },
  });
  const dumps = await dumpTools.mariadb.dump(directory, new AbortController().signal);
  t.strictSame(
    dumps.map(({ file }) => file),
    ['definitions.sql', 'database-a%2Fb.sql', 'database.sql', 'triggers.sql', 'accounts.sql'],
  );
  for (const { file, database } of dumps) {
    const content = readFileSync(join(directory, file), 'utf8');
    t.equal(content.startsWith('\\q\n'), database === undefined, file);
    if (database !== undefined) t.notMatch(content, / --(databases|routines|triggers|events)/, file);
    t.equal(await text(openDump(join(directory, file))), content.replace(/^\\q/, ''), 'a restore goes on');
  }
});
