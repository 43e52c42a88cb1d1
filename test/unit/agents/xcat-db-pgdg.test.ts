import { existsSync, readdirSync, readFileSync, statSync, utimesSync } from 'node:fs';
import { type Test, test } from 'tap';
import { agent } from '../../../agents/xcat-db';
import { databaseContext } from '../../../lib/local-services';
import { Deadline } from '../../../lib/ocf/deadline';
import { postgresqlProvisioner } from '../../../lib/resources/database/postgresql/provision';
import { postgresql } from '../../../lib/resources/database/postgresql/server';
import { type Machine, machine } from './machine';

const parameters = { database: 'postgresql' };
const success = { code: 0, reason: '' };

/** A data directory: when its server last wrote its control file, and what else it has. */
type Data = { written: number; settings?: string; crashed?: boolean };

/** Rocky Linux with these PGDG versions, without the links that `alternatives` makes. */
function node(t: Test, installed: string[], data: Record<string, Data>, top = ''): Machine {
  const files: Record<string, string> = {
    '/etc/os-release': 'ID=rocky\nVERSION_ID="9.5"\n',
    [`${top}/etc/xcat/cfgloc`]: 'Pg:dbname=xcatdb;host=10.0.0.100|xcatadm|secret',
    '/var/lib/pgsql/.bash_profile': '',
  };
  for (const version of installed)
    for (const name of ['postgres', 'psql']) files[`/usr/pgsql-${version}/bin/${name}`] = '';
  const directoryOf = (version: string) => `${top}/var/lib/pgsql/${version}/data`;
  for (const [version, { settings = '#port = 5432\n', crashed }] of Object.entries(data)) {
    files[`${directoryOf(version)}/PG_VERSION`] = `${version}\n`;
    files[`${directoryOf(version)}/global/pg_control`] = '';
    files[`${directoryOf(version)}/postgresql.conf`] = settings;
    if (crashed) files[`${directoryOf(version)}/postmaster.pid`] = '';
  }
  const operands = (args: readonly string[]) => args.slice(args.indexOf('--') + 1).filter((path) => existsSync(path));
  const mn1 = machine(t, {
    files,
    units: Object.fromEntries(
      installed.map((version) => [`postgresql-${version}`, { processes: [`/usr/pgsql-${version}/bin/postmaster -D`] }]),
    ),
    programs: {
      psql: () => '1\n',
      ls: (args) =>
        operands(args)
          .flatMap((path) => readdirSync(path))
          .join('\n'),
      stat: (args) => {
        if (args.includes('--format=%u %g')) return '0 0\n';
        const lines = operands(args).map((path) => `${statSync(path).mtimeMs / 1000} ${path}\n`);
        return lines.length > 0 ? lines.join('') : { code: 1 };
      },
      cat: (args) =>
        operands(args)
          .map((path) => readFileSync(path, 'utf8'))
          .join(''),
    },
  });
  for (const [version, { written }] of Object.entries(data))
    utimesSync(`${directoryOf(version)}/global/pg_control`, written, written);
  return mn1;
}

const choices: Record<string, [installed: string[], data: Record<string, Data>, unit: string]> = {
  'the only version': [['15'], { 15: { written: 1 } }, 'postgresql-15'],
  'a version with a minor number': [['9.6'], { 9.6: { written: 1 } }, 'postgresql-9.6'],
  'the version that has data, not the newest': [['13', '16'], { 13: { written: 1 } }, 'postgresql-13'],
  'the new version after an upgrade': [['13', '16'], { 13: { written: 1 }, 16: { written: 2 } }, 'postgresql-16'],
  'the old version after an abandoned upgrade': [
    ['13', '16'],
    { 13: { written: 3, crashed: true }, 16: { written: 2 } },
    'postgresql-13',
  ],
  "the version with xCAT's port": [
    ['13', '16'],
    { 13: { written: 1 }, 16: { written: 2, settings: 'port = 5433 # test\n' } },
    'postgresql-13',
  ],
};

for (const [title, [installed, data, unit]] of Object.entries(choices)) {
  test(`start runs ${title}`, async (t) => {
    const mn1 = node(t, installed, data);
    t.strictSame(await mn1.run(agent, 'start', parameters), success);
    t.strictSame(mn1.systemd.running(), [unit]);
    t.strictSame(await mn1.run(agent, 'monitor', parameters), success);
    t.strictSame(await mn1.run(agent, 'stop', parameters), success);
    t.strictSame(mn1.systemd.running(), []);
  });
}

test('a node that lacks the version of the current data does not start on older data', async (t) => {
  const mn1 = node(t, ['13'], { 13: { written: 1 }, 16: { written: 2 } });
  t.match(await mn1.run(agent, 'start', parameters), { code: 5, reason: /^\[db-version\].*no server of version 16/ });
  t.strictSame(mn1.systemd.running(), []);
});

test('start requires the unit parameter if the old version has crashed and a newer one also has data', async (t) => {
  const mn1 = node(t, ['13', '16'], { 13: { written: 1, crashed: true }, 16: { written: 2 } });
  t.match(await mn1.run(agent, 'start', parameters), {
    code: 1,
    reason: /unit of xcat-db to postgresql-13 or postgresql-16/,
  });
  t.strictSame(await mn1.run(agent, 'start', { ...parameters, unit: 'postgresql-13' }), success);
  t.strictSame(mn1.systemd.running(), ['postgresql-13']);
});

test('a passive node determines the PostgreSQL version from the shared data', async (t) => {
  node(t, ['13', '16'], { 13: { written: 1 } }, '/shared');
  t.strictSame(postgresqlProvisioner.missing('10.0.0.100'), []);
  t.strictSame(postgresql.bootUnits(), ['postgresql-16', 'postgresql-13']);
  t.strictSame(await postgresql.dataBelow('/shared', Deadline.in(60_000)), [
    { unit: 'postgresql-13', data: '/shared/var/lib/pgsql/13/data' },
  ]);
  t.equal(await postgresql.version(databaseContext(), '13'), '13');
  t.equal(await postgresql.version(databaseContext(), '14'), '16');
});
