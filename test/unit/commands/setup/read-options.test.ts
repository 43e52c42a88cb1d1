import { test } from 'tap';
import { Refusal } from '../../../../lib/changes/runner/refusal';
import { parseFileSystem } from '../../../../lib/cluster/configuration/storage';
import { canonicalCommandLine, readOptions } from '../../../../lib/commands/setup/read-options';
import type { OptionTexts } from '../../../../lib/options';

const good: OptionTexts = { directory: '/shared/', nic: 'eth0', ip: '10.0.0.100' };

function problemsOf(texts: OptionTexts): readonly string[] {
  try {
    readOptions(texts);
    return [];
  } catch (error) {
    return error instanceof Refusal ? error.problems : [`thrown: ${String(error)}`];
  }
}

test('options are parsed and normalised, and omitted ones without a default stay unset', async (t) => {
  t.same(readOptions(good), { directory: '/shared', nic: 'eth0', ip: '10.0.0.100', database: 'sqlite', fencing: true });
  t.same(readOptions({ ...good, nodes: 'mn1, mn2' }).nodes, ['mn1', 'mn2']);
  t.equal(readOptions({ ...good, fencing: false }).fencing, false);
  const around = readOptions({ ...good, prefer: 'mn1', ping: '10.0.0.1 10.0.0.2', fences: ['mn1=fence_x'] });
  t.match(around, { prefer: 'mn1', ping: ['10.0.0.1', '10.0.0.2'], fences: ['mn1=fence_x'] });
  const mounted = readOptions({ ...good, device: '/dev/a', fstype: 'xfs', mountOptions: 'noatime' });
  t.same(parseFileSystem(mounted), { device: '/dev/a', type: 'xfs', options: 'noatime' });
  for (const device of ['filer:/xcat', '/dev/mapper/a-b']) {
    t.same(parseFileSystem(readOptions({ ...good, device, fstype: 'nfs' })), { device, type: 'nfs' });
  }
});

test('common spellings of database names are accepted', async (t) => {
  for (const word of ['mysql', 'MySQL', 'mariadb', 'MariaDB'])
    t.equal(readOptions({ ...good, database: word }).database, 'mariadb', word);
  for (const word of ['postgresql', 'postgres', 'Pg'])
    t.equal(readOptions({ ...good, database: word }).database, 'postgresql', word);
});

test('each invalid value is reported in one sentence that names the option', async (t) => {
  const cases: readonly (readonly [OptionTexts, string])[] = [
    [{ ...good, directory: 'shared' }, '--shared-directory "shared" must be an absolute path'],
    [{ ...good, directory: '/' }, '--shared-directory "/" must not be the root directory'],
    [
      { ...good, directory: '/etc/xcat/' },
      '--shared-directory "/etc/xcat/" is inside /etc/xcat, which will be moved to the shared directory: choose another directory',
    ],
    [
      { ...good, directory: '/install/ha' },
      '--shared-directory "/install/ha" is inside /install, which will be moved to the shared directory: choose another directory',
    ],
    [
      { ...good, directory: '/var/tmp' },
      '--shared-directory "/var/tmp" is inside the system directory /var/tmp: choose a directory on shared storage',
    ],
    [{ ...good, nic: 'no such nic!' }, '--nic "no such nic!" must be the name of a network interface'],
    [{ ...good, ip: '10.0.0' }, '--vip "10.0.0" must be an IPv4 address such as 10.0.0.100'],
    [{ ...good, ip: '127.0.0.1' }, '--vip "127.0.0.1" must be an address that a host can have, not a loopback one'],
    [
      { ...good, ip: 'fd00::100' },
      '--vip "fd00::100" is an IPv6 address: xCAT needs an IPv4 address (site.master), such as 10.0.0.100',
    ],
    [{ ...good, netmask: '64' }, '--netmask "64" must be a prefix length such as 24 or a mask such as 255.255.255.0'],
    [{ ...good, netmask: '33' }, '--netmask "33" must be a prefix length such as 24 or a mask such as 255.255.255.0'],
    [{ ...good, database: 'oracle' }, '--database "oracle" must be sqlite or postgresql or mariadb'],
    [{ ...good, attach: 'glue' }, '--attach "glue" must be symlink or bind'],
    [{ ...good, after: 'a b' }, '--after "a b" must be the id of a cluster resource'],
    [{ ...good, nodes: 'mn1, mn1' }, '--nodes "mn1, mn1" names mn1 twice'],
    [{ ...good, nodes: ',' }, '--nodes "," must be names of cluster nodes, separated by commas'],
    [{ ...good, prefer: 'a b' }, '--prefer "a b" must be the name of a cluster node'],
    [
      { ...good, ping: 'gateway' },
      '--ping "gateway" must be IP addresses to ping, such as the gateway, separated by commas',
    ],
    [
      { ...good, fences: ['mn1=fence_x:password=open'] },
      '--fence "mn1=fence_x" has a secret in password, where other users can see it: put it in a file that only root can read, and write password=@/path/of/the/file',
    ],
    [
      { ...good, fences: ['mn1=fence_x'], fencing: false },
      '--fence and --no-fencing contradict each other: give one of them',
    ],
    [{ ...good, hostname: '' }, '--hostname "" must not be empty'],
    [{ ...good, templates: '../t' }, '--templates "../t" must be an absolute path'],
  ];
  for (const [texts, problem] of cases) t.same(problemsOf(texts), [problem]);
});

test('values that crm, pcs or the network would misinterpret are refused', async (t) => {
  for (const directory of ['/shared/donn\u00e9es', '/shared/a<b', "/shared/a'b", '/shared/a$b', '/shared/a&b']) {
    t.match(problemsOf({ ...good, directory }), [/^--shared-directory .* must be printable ASCII/], directory);
  }
  t.strictSame(problemsOf({ ...good, directory: '/shared/x-1_2.3@site:a+b=c%' }), []);
  t.match(problemsOf({ ...good, hostname: '1234' }), [/^--hostname "1234" .* not only digits/]);
  t.match(problemsOf({ ...good, ping: '10.0.0.1,10.0.0.100' }), [/^--ping .* must not name the virtual address/]);
});

test('all problems are reported at once, with control characters masked', async (t) => {
  t.equal(problemsOf({}).length, 3);
  t.same(problemsOf({ ...good, nic: 'e\x1b[31m' }), ['--nic "e?[31m" must be the name of a network interface']);
});

test('only options that affect the node decide whether a run can be resumed', async (t) => {
  const keyOf = (texts: OptionTexts) => canonicalCommandLine(readOptions({ ...good, ...texts }));
  t.equal(keyOf({}), '-p /shared -i eth0 -v 10.0.0.100 -t sqlite');
  t.equal(keyOf({}), keyOf({ fencing: false, after: 'fs' }));
  t.not(keyOf({}), keyOf({ ip: '10.0.0.101' }));
  t.not(keyOf({}), keyOf({ hostname: 'other' }));
  t.match(keyOf({ attach: 'bind' }), / --attach bind$/);
});
