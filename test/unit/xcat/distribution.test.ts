import { test } from 'tap';
import { parseOsRelease } from '../../../lib/host/os-release';
import { drbdPackages } from '../../../lib/inspection/rules/drbd-packages';
import { catalogue } from '../../../lib/resources/services/catalogue';
import { dbServerPaths, findMariadb, findPostgresql } from '../../../lib/xcat/database-servers';
import { type Distribution, packageName, parseDistribution } from '../../../lib/xcat/distribution';
import { standardPaths } from '../../../lib/xcat/layout';

function distribution(id: string, version: string, like = ''): Distribution {
  return parseDistribution({ id, version, like: like.split(' ').filter(Boolean) });
}

test('an os-release is read with and without quotes', async (t) => {
  const text = 'NAME="Rocky Linux"\nVERSION_ID="9.5"\nID=\'Rocky\'\nID_LIKE="rhel centos fedora"\n# no more\n';
  t.strictSame(parseOsRelease(text), { id: 'rocky', like: ['rhel', 'centos', 'fedora'], version: '9.5' });
  t.strictSame(parseOsRelease(''), { id: 'unknown', like: [], version: '' });
});

test('each supported distribution is recognised and has its own unit names', async (t) => {
  const expected: readonly (readonly [string, string, string, string, string])[] = [
    ['rhel', '8.10', 'dhcpd', 'httpd', 'chronyd'],
    ['rocky', '9.5', 'dhcpd', 'httpd', 'chronyd'],
    ['almalinux', '10.0', 'dhcpd', 'httpd', 'chronyd'],
    ['openEuler', '20.03', 'dhcpd', 'httpd', 'chronyd'],
    ['openEuler', '22.03', 'dhcpd', 'httpd', 'chronyd'],
    ['openEuler', '24.03', 'dhcpd', 'httpd', 'chronyd'],
    ['sles', '15.6', 'dhcpd', 'apache2', 'chronyd'],
    ['opensuse-leap', '15.6', 'dhcpd', 'apache2', 'chronyd'],
    ['ubuntu', '22.04', 'isc-dhcp-server', 'apache2', 'chrony'],
    ['ubuntu', '24.04', 'isc-dhcp-server', 'apache2', 'chrony'],
    ['ubuntu', '26.04', 'isc-dhcp-server', 'apache2', 'chrony'],
    ['debian', '12', 'isc-dhcp-server', 'apache2', 'chrony'],
    ['debian', '13', 'isc-dhcp-server', 'apache2', 'chrony'],
  ];
  for (const [id, version, dhcp, http, time] of expected) {
    const found = distribution(id, version);
    t.notOk(found.assumed, `${id} ${version}`);
    const units = (['dhcpd', 'http', 'ntp'] as const).map((name) => catalogue[name].candidates(found)[0]);
    t.strictSame(units, [dhcp, http, time], `${id} ${version}`);
  }
});

test("openEuler has Red Hat's paths, but neither Kea nor ELRepo", async (t) => {
  const release = parseOsRelease('NAME="openEuler"\nID="openEuler"\nVERSION_ID="24.03"\n');
  const found = parseDistribution(release);
  t.has(found, { family: 'redHat', assumed: false, dhcp: 'isc' });
  t.strictSame(dbServerPaths('mariadb', found).shared, ['/var/lib/mysql']);
  t.equal(drbdPackages(release).utilities, 'drbd-utils');
  t.ok(distribution('openeuler', '24.09').assumed, 'xCAT supports only the releases with long-term support');
});

test("SUSE's NFS server is preferred to its wrapper", async (t) => {
  for (const version of ['15.6', '16.0'])
    t.equal(catalogue.nfs.candidates(distribution('sles', version))[0], 'nfs-server');
});

test('a package name is chosen by distribution, or else by family', async (t) => {
  const hosts = [
    distribution('debian', '12'),
    distribution('ubuntu', '24.04'),
    distribution('rocky', '9.5'),
    distribution('sles', '15.6'),
  ];
  const on = (names: Parameters<typeof packageName>[0]) => hosts.map((host) => packageName(names, host)).join(' ');
  t.equal(on({ deb: 'd', rpm: 'r' }), 'd d r r');
  t.equal(on({ deb: 'd', rpm: 'r', ubuntu: 'u', suse: 's' }), 'd u r s');
});

test('the ID in os-release is case-insensitive', async (t) => {
  for (const text of ['ID=Debian\nVERSION_ID="12"\n', 'ID=debian\nVERSION_ID=12\n'])
    t.notOk(parseDistribution(parseOsRelease(text)).assumed, text);
  t.notOk(distribution('Debian', '12').assumed, 'the table lookup is case-insensitive too');
});

test("an unknown distribution is probed for all of xCAT's unit names, and uses the paths of its ID_LIKE family", async (t) => {
  const unknown = distribution('frobix', '7');
  t.ok(unknown.assumed);
  t.strictSame(catalogue.dhcpd.candidates(unknown).slice(0, 3), ['dhcp3-server', 'dhcpd', 'isc-dhcp-server']);
  const debianLike = dbServerPaths('postgresql', distribution('mint', '21', 'ubuntu debian'));
  t.strictSame(debianLike, { data: '', shared: ['/var/lib/postgresql', '/etc/postgresql'] });
  t.equal(dbServerPaths('postgresql', distribution('ol', '9.4', 'fedora')).data, '/var/lib/pgsql/data');
  t.ok(distribution('debian', '99').assumed, 'an unknown release is treated the same way');
});

test('a distribution without a known family is probed for its database paths', async (t) => {
  t.equal(distribution('frobix', '7').family, 'unknown');
  t.strictSame(findPostgresql(false, ''), { data: '/var/lib/pgsql/data', shared: ['/var/lib/pgsql'] });
  const arch = findPostgresql(false, 'root:x:0:0::/root:/bin/sh\npostgres:x:88:88::/var/lib/postgres:/bin/sh\n');
  t.strictSame(arch, { data: '/var/lib/postgres/data', shared: ['/var/lib/postgres'] });
  t.strictSame(
    findPostgresql(true, '').shared,
    ['/var/lib/postgresql', '/etc/postgresql'],
    "with Debian's PostgreSQL layout",
  );
  t.strictSame(findMariadb(false).shared, ['/var/lib/mysql']);
  t.strictSame(findMariadb(true).shared, ['/var/lib/mysql', '/etc/mysql']);
});

test('the standard shared paths depend on the database and the distribution', async (t) => {
  const common = ['/install', '/etc/xcat', '/root/.xcat', '/tftpboot'];
  const debian = distribution('debian', '12');
  const rocky = distribution('rocky', '9.5');
  t.strictSame(standardPaths('sqlite', rocky), common);
  t.strictSame(standardPaths('postgresql', rocky), [...common, '/var/lib/pgsql']);
  t.strictSame(standardPaths('postgresql', debian), [...common, '/var/lib/postgresql', '/etc/postgresql']);
  t.strictSame(standardPaths('mariadb', rocky), [...common, '/var/lib/mysql']);
  t.strictSame(standardPaths('mariadb', debian), [...common, '/var/lib/mysql', '/etc/mysql']);
});
