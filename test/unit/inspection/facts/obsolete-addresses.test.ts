import { test } from 'tap';
import { bootServerAddresses, obsoleteAddresses } from '../../../../lib/inspection/facts/obsolete-addresses';
import { Deadline } from '../../../../lib/ocf/deadline';
import { pairAddressing } from '../../../../lib/xcat/references/addressing';
import { machine } from '../../agents/machine';
import { checked, goodFacts } from '../../commands/check/samples';

const hosts = '10.0.0.50 old\n10.0.0.21 sn1\n10.0.0.22 sn1-eth1\n';
const held = [{ ip: '10.0.0.1', prefix: 24 }];
const addressing = pairAddressing({ virtual: [{ ip: '10.0.0.100' }], held, hosts, domain: undefined }, ['mn1'], []);
const servers = (tables, places: string[] = []) => bootServerAddresses(tables, places, addressing, Deadline.in(60_000));

test('boot servers are found in tables, boot files and DHCP, but not in comments', async (t) => {
  const top = t.testdir({
    cn1: 'append quiet XCAT=10.0.0.52:3001 ip=10.0.0.9\n',
    'dhcpd.conf': '# next-server 10.0.0.8;\n  next-server 10.0.0.53;\n  option routers 10.0.0.254;\n',
    'kea.conf': '{ "next-server": "10.0.0.54" }\n',
  });
  const tables = { noderes: [{ node: 'all', xcatmaster: 'old' }], networks: [{ tftpserver: '10.0.0.51' }] };
  t.same((await servers(tables, [top])).sort(), ['10.0.0.50', '10.0.0.51', '10.0.0.52', '10.0.0.53', '10.0.0.54']);
});

test('service nodes, name and time servers, gateways and disabled rows do not count as boot servers', async (t) => {
  const tables = {
    nodelist: [{ node: 'sn1' }, { node: 'cn1', groups: 'rack1' }],
    nics: [{ node: 'sn1', nicips: 'ib0!10.0.0.23' }],
    noderes: [
      { node: 'rack1', servicenode: 'sn1', xcatmaster: '10.0.0.24' },
      { node: 'rack2', xcatmaster: '10.0.0.21', tftpserver: '10.0.0.22' },
      { node: 'rack3', xcatmaster: '10.0.0.25', disable: '1' },
    ],
    networks: [{ dhcpserver: '10.0.0.23', gateway: '10.0.0.254', nameservers: '10.0.0.53', ntpservers: '10.0.0.123' }],
  };
  t.same(await servers(tables), []);
});

test('a former address is always reported, but is said to be on no host only after a probe', async (t) => {
  const facts = await goodFacts();
  machine(t, { programs: { xargs: () => '' } });
  const resultFor = async (ip: string) => {
    const site = {
      ...{ tables: { noderes: [{ node: 'all', xcatmaster: ip }] }, addressing, registered: [], shared: [] },
      ...{ records: [{ extraVips: [{ ip }] }], held: [{ ...held[0], nic: 'eth0' }] },
    };
    const deadAddresses = { known: await obsoleteAddresses(site as never, Deadline.in(60_000)) };
    return checked({ ...facts, deadAddresses }).find(({ id }) => id === 'dead-addresses');
  };
  t.match(await resultFor('10.9.0.7'), { state: 'warning', evidence: /^the management node no longer has 10.9.0.7,/ });
  t.match(await resultFor('10.0.0.7'), { state: 'warning', evidence: /^no host has 10.0.0.7,/ });
});

test('a search for boot servers that runs out of time has no result', async (t) => {
  machine(t, { programs: { xargs: () => null } });
  await t.rejects(bootServerAddresses({}, ['/tftpboot'], addressing, Deadline.in(50)), /timed out/);
});
