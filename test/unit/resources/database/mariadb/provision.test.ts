import { test } from 'tap';
import { addressesWithoutAccess } from '../../../../../lib/resources/database/mariadb/provision';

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
