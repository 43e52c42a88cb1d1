import { test } from 'tap';
import { withVirtualAddresses } from '../../../../lib/services/dhcp/configuration';

const address = (ip: string) => ({ ip, prefix: 24 });
const virtual = ['10.0.0.100', '10.1.0.100'].map(address);
const held = ['10.0.0.1', '10.0.0.100', '10.0.0.7', '10.1.0.1', '10.1.0.100', '10.2.0.1'].map(address);

const subnet = (net: string, server: string, identifier?: string) => `  subnet ${net}.0 netmask 255.255.255.0 {${
  identifier ? `\n    server-identifier ${identifier};` : ''
}
    option routers  ${server};
    option ntp-servers ${server}, 10.0.0.11, 10.0.0.7;
    filename = "http://${server}:80/tftpboot/xcat/xnba/nets/${net}.0_24";
    range dynamic-bootp ${net}.1 ${net}.9;
  } # ${net}.0/255.255.255.0 subnet_end
`;
const isc = (...subnets: string[]) =>
  `#xCAT generated dhcp configuration\nshared-network eth0 {\n${subnets.join('')}}\n`;

test("ISC: each network gets its own virtual address in place of the host's first one; other servers and ranges stay", async (t) => {
  const written = isc(subnet('10.0.0', '10.0.0.1'), subnet('10.1.0', '10.1.0.1'));
  const { text, faults } = withVirtualAddresses(written, virtual, held);
  t.equal(text, isc(subnet('10.0.0', '10.0.0.100', '10.0.0.100'), subnet('10.1.0', '10.1.0.100', '10.1.0.100')));
  t.same(faults, [
    'names 10.0.0.1 instead of 10.0.0.100',
    'names 10.1.0.1 instead of 10.1.0.100',
    'has no server identifier for 10.0.0.0/24',
    'has no server identifier for 10.1.0.0/24',
  ]);
  t.same(withVirtualAddresses(text, virtual, held), { text, faults: [] }, 'once is enough');
});

test('a link without a virtual address stays as it is, and a network behind a relay gets the main address', async (t) => {
  const local = subnet('10.2.0', '10.2.0.1');
  const { text } = withVirtualAddresses(isc(local, subnet('10.3.0', '10.3.0.254')), virtual, held);
  t.equal(text, isc(local, subnet('10.3.0', '10.3.0.254', '10.0.0.100')));
});

test("an administrator's own identifier stays, unless it is a comment", async (t) => {
  const plain = subnet('10.0.0', '10.0.0.100');
  const own = [
    isc(subnet('10.0.0', '10.0.0.100', '10.0.0.7')),
    `option dhcp-server-identifier 10.0.0.7;\n${isc(plain)}`,
  ];
  for (const text of own) t.same(withVirtualAddresses(text, virtual, held), { text, faults: [] });
  const commented = `# server-identifier 10.0.0.7;\n${isc(plain)}`;
  t.match(withVirtualAddresses(commented, virtual, held).text, '\n    server-identifier 10.0.0.100;');
});

test('Kea: the same, as an option of the subnet; reservations keep their addresses', async (t) => {
  const kea = (server: string, ...more: object[]) => {
    const options = [...more, { name: 'log-servers', data: server }];
    const reservations = [{ 'ip-address': '10.0.0.1', 'next-server': server }];
    const subnet4 = [{ subnet: '10.0.0.0/24', 'next-server': server, 'option-data': options, reservations }];
    return `${JSON.stringify({ Dhcp4: { subnet4 } }, null, 3)}\n`;
  };
  const { text } = withVirtualAddresses(kea('10.0.0.1'), virtual, held);
  t.strictSame(JSON.parse(text), JSON.parse(kea('10.0.0.100', { name: 'dhcp-server-identifier', data: '10.0.0.100' })));
  t.same(withVirtualAddresses(text, virtual, held), { text, faults: [] });
});

test('Kea: a file with comments and includes keeps them, and an identifier of the site counts for all below it', async (t) => {
  const option = '{ "name": "dhcp-server-identifier", "data": "10.0.0.100" }';
  const kea = (first: string, second: string) => `// ours
{ "Dhcp4": { <?include "/etc/kea/classes.json"?>
  "subnet4": [
    { "subnet": "10.0.0.0/24"${first} }, # { "subnet": "10.4.0.0/24" },
    { "option-data": [${second}], "pools": [ { "option-data": [] } ], "subnet": "10.3.0.0/24" } ],
  "shared-networks": [ { "subnet4": [ { "subnet": "10.1.0.0/24" } ], "option-data": [ { "code": 54 } ] } ] } }
`;
  t.equal(withVirtualAddresses(kea('', ''), virtual, held).text, kea(`, "option-data": [ ${option} ]`, ` ${option} `));
});

test('a file that is empty or cut short, or an IPv6 address, changes nothing', async (t) => {
  for (const text of ['', '{ "Dhcp4": {', 'subnet 10.0.0.0 netmask']) {
    t.same(withVirtualAddresses(text, virtual, held), { text, faults: [] });
  }
  const text = isc(subnet('10.3.0', '10.0.0.1'));
  t.same(withVirtualAddresses(text, [{ ip: 'fd00::100', prefix: 64 }], held), { text, faults: [] });
});
