import { execFileSync } from 'node:child_process';
import { utimesSync } from 'node:fs';
import { type Test, test } from 'tap';
import { Deadline } from '../../../../../lib/ocf/deadline';
import { postgresql } from '../../../../../lib/resources/database/postgresql/server';
import { machine } from '../../../agents/machine';

/** Stands in for Debian's module. The cluster "broken" has no postgresql.conf, and so neither a port nor data. */
const pgCommon = `
  sub get_versions { (14, 15) }
  sub get_version_clusters { $_[0] == 14 ? ('broken', 'old') : ('main') }
  sub cluster_info { $_[1] eq 'broken' ? () : (port => 5447 - $_[0], pgdata => "/var/lib/postgresql/$_[0]/$_[1]") }
  1;`;

const realPerl = (root: string, args: readonly string[]) =>
  execFileSync('perl', ['-I', `${root}/perl`, ...args], { encoding: 'utf8', env: { ...process.env, ROOT: root } });

/** A Debian host whose name service hangs, and with it pg_lsclusters. */
function debianHost(t: Test, more: Record<string, string> = {}): void {
  const files = { '/usr/bin/pg_ctlcluster': '', '/usr/bin/pg_lsclusters': '', '/perl/PgCommon.pm': pgCommon };
  const perl = (args: readonly string[]) => realPerl(t.testdirName, args);
  machine(t, { files: { ...files, ...more }, programs: { perl, pg_lsclusters: () => null }, simulatedTime: true });
}

test('a Debian cluster is found by its port or unit without a name service', async (t) => {
  debianHost(t);
  t.strictSame(await postgresql.find(5432, Deadline.in(60_000)), {
    unit: 'postgresql@15-main',
    data: '/var/lib/postgresql/15/main',
  });
  t.strictSame(await postgresql.find(5432, Deadline.in(60_000), 'postgresql@14-old'), {
    unit: 'postgresql@14-old',
    data: '/var/lib/postgresql/14/old',
  });
});

test('no Debian cluster is chosen for a port that none has', async (t) => {
  debianHost(t);
  await t.rejects(postgresql.find(5555, Deadline.in(60_000)), { id: 'db-no-server', message: /with port 5555/ });
});

test('without a port, the shared Debian cluster that ran last is chosen', async (t) => {
  const names = ['old', 'xcat', 'unshared'];
  const module = `
    BEGIN { *CORE::GLOBAL::stat = sub { CORE::stat("$ENV{ROOT}$_[0]") } }
    sub get_versions { (15) }
    sub get_version_clusters { qw(${names.join(' ')}) }
    sub cluster_info { (port => $_[1] eq 'old' ? 5432 : 5444, pgdata => $_[1] eq 'unshared' ? '/srv/pg' : "/var/lib/postgresql/15/$_[1]") }
    1;`;
  const controls = ['/var/lib/postgresql/15/old', '/var/lib/postgresql/15/xcat', '/srv/pg'].map(
    (data) => `${data}/global/pg_control`,
  );
  debianHost(t, {
    '/perl/PgCommon.pm': module,
    ...Object.fromEntries(controls.map((file) => [file, ''])),
  });
  for (const [at, file] of controls.entries()) utimesSync(file, 1000 + at, 1000 + at);
  t.match(await postgresql.find(undefined, Deadline.in(60_000)), { unit: 'postgresql@15-xcat' });
});
