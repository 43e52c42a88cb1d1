import { test } from 'tap';
import { dhcpConfigForVips } from '../../../../../lib/resources/services/dhcp/configuration';
import { isKeaText } from '../../../../../lib/resources/services/dhcp/kea-conf';

const address = (ip: string) => ({ ip, prefix: 24 });
const virtual = ['10.0.0.100', '10.1.0.100'].map(address);
const held = ['10.0.0.1', '10.0.0.100', '10.0.0.7', '10.1.0.1', '10.1.0.100', '10.2.0.1'].map(address);

function corrected(text: string, addresses = virtual) {
  const { files, faults } = dhcpConfigForVips(
    isKeaText(text) ? 'kea' : 'isc',
    new Map([['/main', text]]),
    addresses,
    held,
  );
  return { text: files.get('/main') ?? text, faults };
}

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
  const { text, faults } = corrected(written);
  t.equal(text, isc(subnet('10.0.0', '10.0.0.100', '10.0.0.100'), subnet('10.1.0', '10.1.0.100', '10.1.0.100')));
  t.same(faults, [
    'names 10.0.0.1 instead of 10.0.0.100',
    'names 10.1.0.1 instead of 10.1.0.100',
    'has no server identifier for 10.0.0.0/24',
    'has no server identifier for 10.1.0.0/24',
  ]);
  t.same(corrected(text), { text, faults: [] }, 'a second correction changes nothing');
});

test('a link without a virtual address stays as it is, and a network behind a relay gets the main address', async (t) => {
  const local = subnet('10.2.0', '10.2.0.1');
  const { text } = corrected(isc(local, subnet('10.3.0', '10.3.0.254')));
  t.equal(text, isc(local, subnet('10.3.0', '10.3.0.254', '10.0.0.100')));
});

test("an administrator's own identifier stays, unless it is a comment", async (t) => {
  const plain = subnet('10.0.0', '10.0.0.100');
  const own = [
    isc(subnet('10.0.0', '10.0.0.100', '10.0.0.7')),
    `option dhcp-server-identifier 10.0.0.7;\n${isc(plain)}`,
  ];
  for (const text of own) t.same(corrected(text), { text, faults: [] });
  const commented = `# server-identifier 10.0.0.7;\n${isc(plain)}`;
  t.match(corrected(commented).text, '\n    server-identifier 10.0.0.100;');
});

test('Kea: a subnet gets the virtual address and a server identifier option; reservations keep their addresses', async (t) => {
  const kea = (server: string, ...more: object[]) => {
    const options = [...more, { name: 'log-servers', data: server }];
    const reservations = [{ 'ip-address': '10.0.0.1', 'next-server': server }];
    const subnet4 = [{ subnet: '10.0.0.0/24', 'next-server': server, 'option-data': options, reservations }];
    return `${JSON.stringify({ Dhcp4: { subnet4 } }, null, 3)}\n`;
  };
  const { text } = corrected(kea('10.0.0.1'));
  t.strictSame(JSON.parse(text), JSON.parse(kea('10.0.0.100', { name: 'dhcp-server-identifier', data: '10.0.0.100' })));
  t.same(corrected(text), { text, faults: [] });
});

test("Kea: comments and includes are kept, and the site's identifier applies to nested scopes", async (t) => {
  const option = '{ "name": "dhcp-server-identifier", "data": "10.0.0.100" }';
  const kea = (first: string, second: string) => `// ours
{ "Dhcp4": { <?include "/etc/kea/classes.json"?>
  "subnet4": [
    { "subnet": "10.0.0.0/24"${first} }, # { "subnet": "10.4.0.0/24" },
    { "option-data": [${second}], "pools": [ { "option-data": [] } ], "subnet": "10.3.0.0/24" } ],
  "shared-networks": [ { "subnet4": [ { "subnet": "10.1.0.0/24" } ], "option-data": [ { "code": 54 } ] } ] } }
`;
  t.equal(corrected(kea('', '')).text, kea(`, "option-data": [ ${option} ]`, ` ${option} `));
});

test('a file that is empty or cut short, or an IPv6 address, changes nothing', async (t) => {
  for (const text of ['', '{ "Dhcp4": {', 'subnet 10.0.0.0 netmask']) {
    t.same(corrected(text), { text, faults: [] });
  }
  const text = isc(subnet('10.3.0', '10.0.0.1'));
  t.same(corrected(text, [{ ip: 'fd00::100', prefix: 64 }]), { text, faults: [] });
});

const correctedFiles = (backend: 'isc' | 'kea', files: Record<string, string>) =>
  dhcpConfigForVips(backend, new Map(Object.entries(files)), virtual, held);

test('ISC: an identifier counts for its own scope alone, across includes', async (t) => {
  const [first, second] = ['10.0.0', '10.1.0'].map((net) => `SUBNET ${net}.0 netmask 255.255.255.0 # ours\n{ }`);
  const lacking = (main: string) =>
    correctedFiles('isc', { '/main': main, '/nets': `${second}` }).faults.map((fault) => fault.split(' ').at(-1));
  t.same(lacking(`${first} include "/nets";`), ['10.0.0.0/24', '10.1.0.0/24']);
  t.same(lacking(`shared-network a { server-identifier 10.0.0.7; ${first} } shared-network b { include "/nets"; }`), [
    '10.1.0.0/24',
  ]);
  t.same(lacking('host a { server-identifier 10.0.0.7; } include "/nets";'), ['10.1.0.0/24']);
  t.same(lacking(`${first} INCLUDE "/nets"; Server-Identifier 10.0.0.7;`), []);
});

test('Kea: an included option-data gets the identifier, unless subnets that need different ones share it', async (t) => {
  const including = (...nets: string[]) => {
    const subnets = nets.map((net) => `{ "subnet": "${net}.0/24", "option-data": <?include "/o.json"?> }`);
    return correctedFiles('kea', { '/main': `{ "Dhcp4": { "subnet4": [ ${subnets} ] } }`, '/o.json': '[]' });
  };
  t.same(
    [...including('10.0.0', '10.3.0').files],
    [['/o.json', '[ { "name": "dhcp-server-identifier", "data": "10.0.0.100" } ]']],
  );
  const { files, remaining } = including('10.0.0', '10.1.0');
  t.equal(files.size, 0);
  t.match(remaining, [/10.0.0.0\/24: give that subnet/, /10.1.0.0\/24/]);
});
