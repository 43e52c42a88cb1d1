import { type Test, test } from 'tap';
import { findOldData } from '../../../../../lib/commands/backup/restore/old-data';
import { stayingPaths, takeBackProblems } from '../../../../../lib/commands/backup/restore/take-back';
import { findingText } from '../../../../../lib/findings/finding';
import { Deadline } from '../../../../../lib/ocf/deadline';
import { Hosts } from '../../../printed-commands/hosts';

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

async function storageWith(
  t: Test,
  files: readonly string[],
  trees?: object,
  shares: string[] = [],
  staying: string[] = [],
) {
  const hosts = new Hosts(t);
  hosts.write(Object.fromEntries(files.map((name) => [`mn1${directory}/${name}`, name])));
  hosts.write({ [`mn2${directory}/.mount-point`]: '' });
  const source = { path: '/backup', backup: trees && { trees } };
  const place = hosts.path(`mn1${directory}`);
  const found = await findOldData(
    source as never,
    { directory: place, standard, shares, staying },
    Deadline.in(60_000),
  );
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

test("a pair keeps the site's shared paths that the storage has, unless they are named", async (t) => {
  const shares = ['/home', '/srv/lost', '/etc/munge/munge.key'];
  const trees = { ...nightly, 'shares.tar': shares };
  const keptShares = async (takeBack: string[], hasSameHosts: boolean) => {
    const staying = stayingPaths({ path: '/backup', backup: { trees } }, { takeBack }, hasSameHosts);
    const { found } = await storageWith(
      t,
      [...dataSet, 'home/ann/work', 'etc/munge/munge.key'],
      trees,
      shares,
      staying,
    );
    return found.kept.filter((path) => shares.includes(path));
  };
  t.strictSame(await keptShares([], true), ['/home', '/etc/munge/munge.key']);
  t.strictSame(await keptShares(['/home/'], true), ['/etc/munge/munge.key']);
  t.strictSame(await keptShares([], false), [], 'new hosts get all from the backup');
});

test('--take-back refuses a path that the backup cannot supply', async (t) => {
  const siteFiles = { trees: ['/install'], local: ['/etc/slurm/slurm.conf', '/srv/gpu', '/etc/shadow'] };
  const source = { path: '/backup', backup: { trees: { 'shares.tar': ['/home'] }, siteFiles } };
  const problems = (...takeBack: string[]) => takeBackProblems(source, { takeBack }).map(findingText);
  t.strictSame(problems('/home', '/etc/slurm', '/srv/gpu/gpu.tmpl'), []);
  t.match(problems('/hom', '/home/ann', '/install', '/etc/shadow'), [
    /has no such path/,
    /only whole/,
    /only whole/,
    /accounts do not go back/,
  ]);
  t.match(takeBackProblems({ path: '/dump' }, { takeBack: ['/home'] }), [/\/dump has no such path/]);
});
