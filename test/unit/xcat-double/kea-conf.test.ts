import { test } from 'tap';
import { guessedInterfaces, namedInterfaces, servedSubnets } from '../../xcat-double/services/dhcp-networks';
import { findReservation, keaConfiguration, withoutHosts, withReservations } from '../../xcat-double/services/kea-conf';

const networks = [
  { net: '10.88.0.0', mask: '255.255.255.0', gateway: '10.88.0.254', dynamicrange: '10.88.0.150-10.88.0.170' },
  { net: '10.99.0.0', mask: '255.255.0.0' },
];
const addresses = [
  { interface: 'eth0', address: '10.88.0.1' },
  { interface: 'eth0', address: '10.88.0.100' },
];
const node = { addresses, forwards: true };
const site = new Map(['master', 'nameservers'].map((key) => [key, '10.88.0.100']));
const subnets = servedSubnets(networks, site, ['eth0'], node);
const empty = keaConfiguration({ domain: 'xl.test', leaseTime: '43200', timezone: 'Universal', subnets });
const cn1 = { hostname: 'cn1', 'hw-address': '52:54:00:00:00:11', 'ip-address': '10.88.0.11' };

test("a network is served on the given interfaces, and its servers default to the node's first address", async (t) => {
  t.match(subnets, [{ network: { net: '10.88.0.0' }, nextServer: '10.88.0.1', nameServers: '10.88.0.100' }]);
  t.equal(subnets.length, 1, 'the node has no address in the other network');
  t.same(servedSubnets(networks, site, ['eth1'], node), []);
  const routed = [{ ...networks[0], gateway: '<xcatmaster>', tftpserver: '10.88.0.100' }];
  t.match(servedSubnets(routed, site, ['eth0'], node), [{ gateway: '10.88.0.1', nextServer: '10.88.0.100' }]);
  t.equal(servedSubnets(routed, site, ['eth0'], { ...node, forwards: false })[0]?.gateway, '');
});

test('interfaces come from site.dhcpinterfaces, for all hosts or per host, and are otherwise guessed', async (t) => {
  const isHere = async (host: string) => host === 'mn1';
  t.same(await namedInterfaces('mn2|br1;sn1,mn1|br0:noboot;eth3', isHere), ['br0', 'eth3']);
  const names = ['br0', 'bond0', 'ens3', 'prov'];
  const host = { forwards: false, addresses: names.map((name) => ({ interface: name, address: '10.88.0.1' })) };
  t.same(guessedInterfaces('isc', [], host), ['bond0', 'ens3']);
  t.same(guessedInterfaces('kea', [{ mgtifname: 'br0' }, { mgtifname: 'ens3:0' }], host), ['br0']);
});

test('a new Kea configuration has the subnet with its pool and servers, and no reservations', async (t) => {
  t.match(empty.Dhcp4, {
    'interfaces-config': { interfaces: ['eth0'] },
    'valid-lifetime': 43200,
    subnet4: [
      {
        id: 1,
        subnet: '10.88.0.0/24',
        'next-server': '10.88.0.1',
        pools: [{ pool: '10.88.0.150 - 10.88.0.170' }],
      },
    ],
  });
  t.strictSame(empty.Dhcp4.subnet4[0]?.reservations, []);
  const options = (empty.Dhcp4.subnet4[0]?.['option-data'] ?? []) as { name: string; data: string }[];
  t.match(Object.fromEntries(options.map(({ name, data }) => [name, data])), {
    routers: '10.88.0.254',
    'domain-name': 'xl.test',
    'domain-name-servers': '10.88.0.100',
    'ntp-servers': '10.88.0.1',
  });
});

test('a host has one reservation, with its latest addresses', async (t) => {
  const once = withReservations(empty, [cn1]);
  t.same(findReservation(once, 'cn1'), cn1);
  const moved = { ...cn1, 'ip-address': '10.88.0.12' };
  t.same(withReservations(once, [moved]).Dhcp4.subnet4[0]?.reservations, [moved]);
  const successor = { hostname: 'cn2', 'hw-address': '52:54:00:00:00:12', 'ip-address': '10.88.0.11' };
  t.same(
    withReservations(once, [successor]).Dhcp4.subnet4[0]?.reservations,
    [successor],
    'another host has taken its address',
  );
  t.same(empty.Dhcp4.subnet4[0]?.reservations, [], 'the input is not modified');
});

test('a host outside of all subnets is left out', async (t) => {
  const stray = { ...cn1, 'ip-address': '10.88.1.11' };
  t.equal(findReservation(withReservations(empty, [stray]), 'cn1'), undefined);
});

test('a host is removed by its name', async (t) => {
  const cn2 = { hostname: 'cn2', 'hw-address': '52:54:00:00:00:12', 'ip-address': '10.88.0.12' };
  const left = withoutHosts(withReservations(empty, [cn1, cn2]), ['cn1', 'nobody']);
  t.same(left.Dhcp4.subnet4[0]?.reservations, [cn2]);
});
