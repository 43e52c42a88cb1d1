import { type Test, test } from 'tap';
import { Deadline } from '../../../../../lib/ocf/deadline';
import { addressesWithoutAccess, mariadbProvisioner } from '../../../../../lib/resources/database/mariadb/provision';
import { machine, type Program } from '../../../agents/machine';

const [mn1, mn2, vip] = ['10.88.0.1', '10.88.0.2', '10.88.0.100'];

test('the accounts from mysqlsetup give access only to their own node, although one matches every host', async (t) => {
  const accounts = [
    { host: '%', mayUse: false },
    { host: 'localhost', mayUse: true },
    { host: mn1, mayUse: true },
  ];
  t.same(addressesWithoutAccess(accounts, [mn1, mn2, vip]), [mn2, vip]);
});

test('the account with the most specific host pattern decides on access', async (t) => {
  const accounts = [
    { host: '%', mayUse: true },
    { host: '10.88.0.%', mayUse: false },
    { host: '10.88.0.10_', mayUse: true },
    { host: mn1, mayUse: true },
    { host: '10.99.0.0/255.255.255.0', mayUse: false },
  ];
  t.same(addressesWithoutAccess(accounts, [mn1, mn2, vip, '192.0.2.1', '10.99.0.7']), [mn2, '10.99.0.7']);
});

test('a host without an account has no access', async (t) => {
  t.same(addressesWithoutAccess([], [mn1]), [mn1]);
});

const settings = '/etc/mysql/mariadb.conf.d/zz-xcatha.cnf';
const siteSettings = { '/etc/mysql/mariadb.conf.d/50-server.cnf': '[mysqld]\n' };
const serviceNode = '10.88.0.50';
const deadline = () => Deadline.in(60_000);

/** A server on which xCAT has an account for localhost, both nodes, the virtual address and a service node. */
function server(t: Test) {
  const dropped: string[] = [];
  const accounts = ['localhost', mn1, mn2, vip, serviceNode].map((host) => `${host}\t1\n`).join('');
  const mariadb: Program = (_args, statement) => {
    if (statement.startsWith('DROP')) dropped.push(statement.trim());
    return statement.startsWith('SELECT u.host') ? accounts : '';
  };
  const { files } = machine(t, {
    files: { ...siteSettings, [settings]: '' },
    units: { mariadb: { processes: ['mariadbd'] } },
    programs: { mariadb, mysql: mariadb },
  });
  return { dropped, files };
}

const accountsOf = (...hosts: string[]) => hosts.map((host) => `DROP USER 'xcatadmin'@'${host}';`);

test('retiring an address drops only its account', async (t) => {
  const { dropped } = server(t);
  await mariadbProvisioner.dropAddress(mn1, deadline());
  t.strictSame(dropped, accountsOf(mn1));
});

test('a rollback drops the accounts and the settings that the set-up has added', async (t) => {
  const { dropped, files } = server(t);
  await mariadbProvisioner.close({ unit: 'mariadb' }, ['localhost', mn1, serviceNode], deadline());
  t.strictSame([dropped, files()], [accountsOf(mn2, vip), siteSettings]);
});

test("a removal drops the pair's accounts, but not those that the site had before or has added since", async (t) => {
  const { dropped, files } = server(t);
  const wanted = { address: vip, clients: [mn1, mn2], password: 'secret' };
  await mariadbProvisioner.localize(wanted, { unit: 'mariadb' }, [mn1], deadline());
  t.strictSame([dropped, files()], [accountsOf(mn2, vip), siteSettings]);
});

test("undoing a migration drops xCAT's database and accounts, and nothing else", async (t) => {
  const { dropped } = server(t);
  await mariadbProvisioner.drop(deadline());
  t.strictSame(dropped, ['DROP DATABASE IF EXISTS xcatdb;', ...accountsOf('localhost', mn1, mn2, vip, serviceNode)]);
});

test('no account is created without a password', async (t) => {
  server(t);
  const admit = (client: string) =>
    mariadbProvisioner.admit({ address: vip, clients: [client], password: '' }, deadline());
  await t.rejects(admit('10.88.0.51'), /without a password/);
  await t.resolves(admit(mn2), 'a host that has access needs no account');
});
