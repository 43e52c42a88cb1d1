import { test } from 'tap';
import { unusableInterfaces } from '../../../../../lib/resources/services/dhcp/unusable-interfaces';

const node = {
  names: ['eth0', 'eth1'],
  addresses: [
    { nic: 'eth0', ip: '10.0.0.1', prefix: 24 },
    { nic: 'eth1', ip: '10.1.0.1', prefix: 24 },
  ],
};
const subnets = 'subnet 10.0.0.0 netmask 255.255.255.0 {}\n# subnet 10.1.0.0 netmask 255.255.255.0 {}\n';

for (const [settings, expected] of [
  ['INTERFACES="eth7"\nINTERFACES="eth7"', 'there is no interface eth7'],
  ['INTERFACESv4="eth1 eth7"', 'no subnet is declared for eth1 or eth7'],
  ['DHCPDARGS="-q eth1 eth0:1"', undefined],
  ['INTERFACESv4=""', undefined],
] as const) {
  test(`dhcpd with ${JSON.stringify(settings)}: ${expected ?? 'it can listen'}`, async (t) => {
    t.equal(
      unusableInterfaces({ '/etc/dhcp/dhcpd.conf': subnets, '/etc/default/isc-dhcp-server': settings }, node),
      expected,
    );
  });
}
