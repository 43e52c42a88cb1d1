import { join } from 'node:path';
import { test } from 'tap';
import { Deadline } from '../../../../lib/ocf/deadline';
import { parseOptionPaths, parseVariablePaths } from '../../../../lib/resources/database/mariadb/locations';
import type { FileLocation } from '../../../../lib/resources/database/provision';
import {
  type DatabaseLink,
  linksBelow,
  locationsText,
  unsharedFiles,
  unsharedLocations,
} from '../../../../lib/resources/database/unshared-files';

const data = '/var/lib/postgresql/15/main';
const sharedPaths = ['/etc/xcat', '/var/lib/postgresql', '/var/lib/mysql'];

function outside(
  locations: readonly FileLocation[],
  links: readonly DatabaseLink[] = [],
  directory?: string,
): string[] {
  return unsharedLocations(locations, links, { sharedPaths, directory }).map(({ what, path }) => `${path} ${what}`);
}

function linked(targets: Readonly<Record<string, string>>, directory?: string): string[] {
  const links = Object.entries(targets).map(([path, target]) => ({ path, target }));
  return outside([{ what: 'data directory', path: data }], links, directory);
}

test('links that leave the shared paths are found, however they are reached', async (t) => {
  const wal = `${data}/pg_wal`;
  t.strictSame(linked({ [wal]: '/srv/wal' }), [`/srv/wal symbolic link ${wal}`]);
  t.strictSame(linked({ [wal]: '../../../wal' }), [`/var/lib/wal symbolic link ${wal}`], 'relative');
  t.match(linked({ [wal]: '/var/lib/postgresql-wal' }), [/^\/var\/lib\/postgresql-wal /], 'a similar name');
  t.match(linked({ '/var/lib/postgresql/15': '/srv/15' }), [/^\/srv\/15 /], 'above the data directory');
  const chain = { [wal]: '/var/lib/postgresql/wal', '/var/lib/postgresql/wal/archive_status': '/srv/status' };
  t.match(linked(chain), [/^\/srv\/status /], 'behind another link');
});

test('links that stay inside, hold no data or are not used by the server are accepted', async (t) => {
  t.strictSame(linked({ [`${data}/pg_wal`]: '../../wal' }), []);
  t.strictSame(linked({ [`${data}/log`]: '/var/log/pg', [`${data}/server.key`]: '/etc/ssl/key' }), []);
  t.strictSame(linked({ '/var/lib/postgresql/backups': '/backup' }), []);
  t.strictSame(linked({ [`${data}/a`]: 'b', [`${data}/b`]: 'a' }), [], 'a loop');
});

test('a path on the shared directory is accepted once the data is there', async (t) => {
  const links = { [`${data}/pg_wal`]: '/shared/wal' };
  t.strictSame(linked(links, '/shared'), []);
  t.match(linked(links), [/^\/shared\/wal /]);
  const bySharedName = [{ what: 'data directory', path: `/shared${data}` }];
  t.match(outside(bySharedName, [{ path: `${data}/pg_wal`, target: '/srv/wal' }], '/shared'), [/^\/srv\/wal /]);
});

test("data outside the shared paths is found in MariaDB's variables", async (t) => {
  const defaults = [
    'aria_log_dir_path\t/var/lib/mysql/',
    'datadir\t/var/lib/mysql/',
    'innodb_data_file_path\tibdata1:12M:autoextend',
    'innodb_data_home_dir\t',
    'innodb_log_group_home_dir\t./',
    'innodb_undo_directory\t./',
    'log_bin\tOFF',
    'log_bin_basename\t',
  ];
  const changed = (...rows: string[]) => outside(parseVariablePaths([...defaults, ...rows].join('\n')));
  t.strictSame(changed(), []);
  for (const name of ['innodb_data_home_dir', 'innodb_log_group_home_dir', 'aria_log_dir_path', 'log_bin_basename'])
    t.strictSame(changed(`${name}\t/srv/x`), [`/srv/x ${name}`]);
  t.strictSame(changed('innodb_undo_directory\t../undo'), ['/var/lib/undo innodb_undo_directory']);
  t.strictSame(changed('innodb_data_file_path\tibdata1:12M;/srv/ibdata2:50M'), ['/srv/ibdata2 innodb_data_file_path']);
  t.strictSame(changed('datadir\t/srv/db/', 'aria_log_dir_path\t/srv/db/'), ['/srv/db datadir'], 'named once');
});

test("data outside the shared paths is found in MariaDB's option files", async (t) => {
  const options = (...lines: string[]) => outside(parseOptionPaths(lines.join('\n')));
  t.strictSame(options('--log-bin', '--tmpdir=/tmp', '--log_error=/var/log/error.log'), []);
  t.strictSame(options('--loose-innodb-undo_directory=/srv/un do'), ['/srv/un do innodb_undo_directory']);
  t.strictSame(options('--datadir=/srv/db', '--datadir=/var/lib/mysql'), [], 'the last one wins');
  t.strictSame(options('--log_bin=/var/log/bin'), ['/var/log/bin log_bin']);
  t.strictSame(options('--log_bin=/var/log/bin', '--skip-log-bin'), []);
});

test('symbolic links and DATA DIRECTORY tables are read from the disk', async (t) => {
  const xcatdb = {
    'mac.isl': '/srv/my db/xcatdb/mac.ibd',
    'vm.MYD': t.fixture('symlink', '/srv/vm.MYD'),
    'site.ibd': '',
  };
  const directory = t.testdir({ var: { lib: { mysql: { xcatdb } } } });
  const links = await linksBelow(['/var/lib/mysql', '/etc/mysql'], directory, Deadline.in(60_000));
  t.strictSame(outside([{ what: 'datadir', path: '/var/lib/mysql' }], links).sort(), [
    '/srv/my db/xcatdb/mac.ibd DATA DIRECTORY in /var/lib/mysql/xcatdb/mac.isl',
    '/srv/vm.MYD symbolic link /var/lib/mysql/xcatdb/vm.MYD',
  ]);
});

test('SQLite data outside the shared paths is found through symbolic links and cfgloc', async (t) => {
  const link = (target: string) => t.fixture('symlink', target);
  const top = t.testdir({
    linked: {
      etc: { xcat: { 'site.sqlite': '', 'auditlog.sqlite': link('/var/auditlog.sqlite'), notes: link('/root/notes') } },
    },
    named: { etc: { xcat: { cfgloc: 'SQLite:/srv/tables\n' } } },
  });
  const found = async (name: string) =>
    locationsText(
      await unsharedFiles(
        { engine: 'sqlite', sharedPaths, directory: join(top, name), isLocal: false },
        Deadline.in(60_000),
      ),
    );
  t.equal(await found('linked'), '/var/auditlog.sqlite (symbolic link /etc/xcat/auditlog.sqlite)');
  t.equal(await found('named'), '/srv/tables (named in /etc/xcat/cfgloc)');
});

test('a long list of locations is truncated', async (t) => {
  const tables = Array.from({ length: 80 }, (_, index) => ({ what: 'table', path: `/srv/${index}` }));
  t.match(locationsText(tables), /\/srv\/4 \(table\) and 75 more$/);
});
