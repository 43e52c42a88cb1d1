import { mkdirSync, renameSync } from 'node:fs';
import { type Test, test } from 'tap';
import { Refusal } from '../../../../lib/changes/runner/refusal';
import { softwareProblems } from '../../../../lib/commands/setup/host-preflight';
import { findingText } from '../../../../lib/findings/finding';
import { dbiDriver } from '../../../../lib/inspection/facts/tools';
import { Deadline } from '../../../../lib/ocf/deadline';
import type { SetupOptions } from '../../../../lib/options';
import { parseCfgloc } from '../../../../lib/xcat/cfgloc';
import { packageName, parseDistribution } from '../../../../lib/xcat/distribution';
import { machine, type Program } from '../../agents/machine';
import { options } from './samples';

const usualPrograms = ['ip', 'hostname', 'mount', 'rsync', 'tar', 'sqlite3', 'psql', 'pg_lsclusters', 'mariadb'];

/** Makes a Debian node with both servers and these Perl modules. Returns a function that gives the problems of a set-up there. */
function node(t: Test, modules: readonly string[], without: readonly string[] = []) {
  const programs = usualPrograms.filter((name) => !without.includes(name));
  const perl: Program = (args) => {
    const name = args.at(-1) ?? '';
    return `${modules.includes(name) ? `#loaded ${name}` : `#failed ${name} Can't locate it`}\n#done\n`;
  };
  const files = Object.fromEntries(programs.map((name) => [`/usr/bin/${name}`, '']));
  machine(t, {
    files: { ...files, '/lib/systemd/system/mariadb.service': '' },
    programs: { perl },
  });
  return async (asked: Partial<SetupOptions>, cfgloc?: string | null) => {
    const location = cfgloc === undefined ? undefined : parseCfgloc(cfgloc);
    return new Refusal(await softwareProblems({ ...options, ...asked }, location, Deadline.in(60_000))).problems.map(
      findingText,
    );
  };
}

const restore = { path: '/backup', backup: {} } as SetupOptions['restore'];

test('a missing driver is refused on the first node, on a joining one and in a restore', async (t) => {
  const problems = node(t, ['DBD::SQLite']);
  const expected = ["not installed: DBD::Pg (for xCAT's connection to PostgreSQL): install the package libdbd-pg-perl"];
  t.same(await problems({ database: 'postgresql' }, null), expected);
  t.same(await problems({ database: 'postgresql' }, 'Pg:dbname=xcatdb;host=10.88.0.100|xcatadm|x'), expected);
  t.same(await problems({ database: 'postgresql' }), expected, 'also while the shared directory is not mounted');
  t.same(await problems({ database: 'postgresql', restore }, null), expected);
  t.same(await problems({ database: 'sqlite' }, null), []);
});

test('a node with the database drivers passes the software preflight', async (t) => {
  const problems = node(t, ['DBD::Pg', 'DBD::mysql']);
  for (const database of ['postgresql', 'mariadb'] as const) t.same(await problems({ database }, null), []);
});

test('DBD::MariaDB is enough only where cfgloc names it', async (t) => {
  const problems = node(t, ['DBD::MariaDB']);
  t.match(await problems({ database: 'mariadb' }, null), [/DBD::mysql .*: install the package libdbd-mysql-perl$/]);
  t.same(await problems({ database: 'mariadb' }, 'MariaDB:dbname=xcatdb;host=10.88.0.100|xcatadmin|x'), []);
});

test("MariaDB's data in Ubuntu 26.04's new place must be moved first", async (t) => {
  const problems = node(t, ['DBD::mysql']);
  mkdirSync('/var/lib/mariadb/mysql', { recursive: true });
  t.match(await problems({ database: 'mariadb' }, null), [
    / datadir=.* mv -T \/var\/lib\/mariadb \/var\/lib\/mysql; else /,
  ]);
  renameSync('/var/lib/mariadb', '/var/lib/mysql');
  t.same(await problems({ database: 'mariadb' }, null), []);
});

test('one refusal names every package that this run needs', async (t) => {
  const problems = node(t, [], ['rsync', 'tar', 'sqlite3', 'mariadb']);
  t.match(await problems({ database: 'sqlite' }, null), [/install the package rsync$/]);
  t.match(await problems({ database: 'sqlite', restore }, null), [/install the packages rsync and tar$/]);
  t.match(await problems({ database: 'mariadb' }, null), [
    /packages rsync, mariadb-client, libdbd-mysql-perl and sqlite3$/,
  ]);
});

test('the database drivers have the right package names on Enterprise Linux and SLES', async (t) => {
  const on = (id: string) =>
    (['postgresql', 'mariadb'] as const).map((engine) =>
      packageName(dbiDriver(engine, undefined).from, parseDistribution({ id, like: [], version: '' })),
    );
  t.same(on('rocky'), ['perl-DBD-Pg', 'perl-DBD-MySQL']);
  t.same(on('sles'), ['perl-DBD-Pg', 'perl-DBD-mysql']);
});
