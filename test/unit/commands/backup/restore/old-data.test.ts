import { type Test, test } from 'tap';
import { findOldData } from '../../../../../lib/commands/backup/restore/old-data';
import { unmountedProblem } from '../../../../../lib/commands/backup/restore/rules';
import { Deadline } from '../../../../../lib/ocf/deadline';
import { printedCommands } from '../../../printed';
import { Hosts } from '../../../printed-commands/hosts';
import { clusterOf } from '../../check/samples';

const standard = ['/install', '/tftpboot', '/etc/xcat', '/root/.xcat', '/var/lib/pgsql'];
const nightly = { 'xcat.tar': ['/etc/xcat', '/root/.xcat', '/var/lib/dhcp', '/.xcatha/luggage'] };
const dataSet = [
  '.xcatha/manifest.json',
  '.xcatha/luggage/hosts',
  'etc/xcat/cfgloc',
  'root/.xcat/ca.pem',
  'var/lib/dhcp/dhcpd.leases',
  'var/lib/pgsql/PG_VERSION',
  'install/rhels9/big.rpm',
  'tftpboot/pxelinux.0',
  'lost+found/1',
];

/** The shared directory is mounted on mn1 alone, under a name that needs quoting. */
const directory = '/var/shared data';

async function storageWith(t: Test, files: readonly string[], trees?: object, shares: string[] = []) {
  const hosts = new Hosts(t);
  hosts.write(Object.fromEntries(files.map((name) => [`mn1${directory}/${name}`, name])));
  hosts.write({ [`mn2${directory}/.mount-point`]: '' });
  const source = { path: '/backup', backup: trees && { trees } };
  const place = hosts.path(`mn1${directory}`);
  const found = await findOldData(source as never, { directory: place, standard, shares }, Deadline.in(60_000));
  return { hosts, place, found };
}

test('only what the backup replaces is in the way', async (t) => {
  const found = async (...args: [string[], object?, string[]?]) => {
    const { inTheWay, kept } = (await storageWith(t, ...args)).found;
    return { inTheWay, kept };
  };
  const own = ['/.xcatha', '/etc/xcat', '/root/.xcat', '/var/lib/dhcp', '/var/lib/pgsql'];
  const usual = { inTheWay: own, kept: ['/install', '/tftpboot'] };
  t.strictSame(await found(dataSet, nightly), usual);
  t.strictSame(await found(dataSet.slice(1), nightly), usual, 'without a manifest');
  t.strictSame(await found(dataSet, { ...nightly, 'install.tar': ['/install', '/tftpboot'] }), {
    inTheWay: [...own, '/install', '/tftpboot'].sort(),
    kept: [],
  });
  const shares = ['/srv/saved', '/srv/added'];
  const withShares = [...dataSet, 'srv/saved/a', 'srv/added/b', 'var/lib/own/c', 'home/d'];
  t.strictSame(await found(withShares, { ...nightly, 'shares.tar': ['/srv/saved'] }, shares), {
    inTheWay: [...own, '/srv/saved'].sort(),
    kept: ['/install', '/tftpboot', '/srv/added'],
  });
  t.strictSame((await found(withShares, undefined, shares)).kept, [...usual.kept, ...shares], 'with a dump');
});

test('nothing is in the way on new storage, or after a rollback', async (t) => {
  const { found } = await storageWith(t, ['lost+found/1', '.xcatha/luggage/hosts', 'install/own'], nightly);
  t.strictSame(found, { inTheWay: [], kept: ['/install'] });
});

test('the node without the storage prints a command that takes its backup to the other node', async (t) => {
  const filesystem = `<primitive id="fs-xcat" class="ocf" provider="heartbeat" type="Filesystem">
    <instance_attributes id="fs"><nvpair id="fs-directory" name="directory" value="/shared/xcat"/></instance_attributes></primitive>`;
  const status = '<resource id="fs-xcat" role="Started" managed="true" failed="false"><node name="mn1"/></resource>';
  const cluster = await clusterOf({
    cib: (text) => text.replace('</resources>', `${filesystem}$&`),
    mon: (text) => text.replace('</resources>', `${status}$&`),
  });
  const source = '/var/backups/xcat/xcatha-20270102T030000Z';
  const target = { options: { directory: '/shared/xcat' }, cluster, source, ownFileSystem: 'the root file system' };
  const [command] = printedCommands(unmountedProblem(target as never));
  const hosts = new Hosts(t);
  hosts.write({ [`mn2${source}/xcat.tar`]: 'newest' });
  for (const time of ['first', 'second']) t.strictSame(hosts.paste('mn2', command), { status: 0, output: '' }, time);
  t.equal(hosts.files()[`mn1${source}/xcat.tar`], 'newest');
});
