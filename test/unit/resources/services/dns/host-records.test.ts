import { test } from 'tap';
import { recordsPointingToHosts } from '../../../../../lib/resources/services/dns/host-records';
import { parseDnsRecords } from '../../../../../lib/resources/services/dns/vip-records';

const hosts = new Map(['10.0.0.1', 'mn1', 'mn1.cluster'].map((host) => [host, '10.0.0.100']));
const zones = [
  { name: 'cluster.', updateKeys: ['xcat_key'] },
  { name: 'ext.example.', updateKeys: [] },
];
const found = (lines: readonly string[]) =>
  recordsPointingToHosts(parseDnsRecords(lines.map((line) => line.replace(' ', '\t60 IN ')).join('\n')), zones, hosts);

test('records that makedns writes are not listed', async (t) => {
  const generated = [
    'cluster. SOA mn1.cluster. root.mn1.cluster. 1 2 3 4 5',
    'cluster. NS mn1.cluster.',
    'mn1.cluster. A 10.0.0.1',
    'cn1.cluster. A 10.0.0.11',
    '1.0.0.10.in-addr.arpa. PTR mn1.cluster.',
  ];
  t.strictSame(found(generated), []);
});

test("the site's records for a host's address or name are listed", async (t) => {
  const own = [
    'mail.ext.example. A 10.0.0.1',
    'ext.example. NS mn1.cluster.',
    'ext.example. MX 10 mail.ext.example.',
    'repo.cluster. CNAME mn1.cluster.',
    '_ldap._tcp.cluster. SRV 0 0 389 mn1.cluster.',
  ];
  t.strictSame(found([...own, 'www.ext.example. CNAME mn1.elsewhere.']), own);
});
