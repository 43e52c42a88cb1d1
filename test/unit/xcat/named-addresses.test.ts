import { test } from 'tap';
import { unlistedAddresses } from '../../../lib/xcat/services/named';

test('named is to listen on the virtual address of each network that it serves', async (t) => {
  const virtual = ['10.88.0.100', '10.89.0.100', '192.0.2.100'].map((ip) => ({
    ip,
    prefix: 24,
    nic: 'eth0',
    label: undefined,
  }));
  const list = (...addresses: string[]) => `listen-on {\n${addresses.map((ip) => `\t\t${ip};\n`).join('')}\t}`;
  const own = ['127.0.0.1', '10.88.0.1', '10.89.0.1'];
  t.same(unlistedAddresses(list(...own), '10.88.0.100', virtual), ['10.88.0.100', '10.89.0.100']);
  t.same(unlistedAddresses(list(...own, '10.88.0.100', '10.89.0.100'), '10.88.0.100', virtual), []);
  t.same(unlistedAddresses(list('127.0.0.1'), '10.88.0.100', []), ['10.88.0.100']);
});
