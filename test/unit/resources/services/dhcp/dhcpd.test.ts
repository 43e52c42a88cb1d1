import { type Test, test } from 'tap';
import { readdressConfig } from '../../../../../lib/resources/services/data/peer-addresses';
import { type DhcpBackend, parseDistribution } from '../../../../../lib/xcat/distribution';

function usual(id: string, version: string): DhcpBackend {
  return parseDistribution({ id, version, like: [] }).dhcp;
}

function replaceDhcpServers(text: string, servers: ReadonlyMap<string, string>): string {
  return readdressConfig(text, { servers, listeners: new Map() }, 'dhcpd');
}

test("the default DHCP server follows xCAT's choice for each distribution", async (t) => {
  const kea = ['rhel 10.0', 'rocky 10', 'almalinux 10.1', 'ol 10', 'ubuntu 22.04', 'ubuntu 24.04', 'ubuntu 26.04'];
  const isc = ['rhel 9.5', 'rocky 8.10', 'ubuntu 20.04', 'debian 12', 'debian 13', 'sles 15.6', 'frobix 99', 'frobix'];
  for (const name of kea) t.equal(usual(name.split(' ')[0] ?? '', name.split(' ')[1] ?? ''), 'kea', name);
  for (const name of isc) t.equal(usual(name.split(' ')[0] ?? '', name.split(' ')[1] ?? ''), 'isc', name);
});

/** chooseDhcp on a node that has these servers installed. */
function chooserOn(t: Test, distribution: { name: string; dhcp: DhcpBackend }, installed: readonly DhcpBackend[]) {
  const lib = '../../../../../lib';
  const backendOf = (names: unknown) => (JSON.stringify(names).includes('kea') ? 'kea' : 'isc');
  const installedUnits = (names: unknown) => installed.filter((backend) => backend === backendOf(names));
  return t.mockRequire(`${lib}/resources/services/dhcp/dhcpd`, {
    [`${lib}/xcat/distribution`]: { thisDistribution: () => distribution },
    [`${lib}/resources/services/service`]: { installedUnits },
  }).chooseDhcp;
}

test('site.dhcpbackend selects the server in any letter case; auto or an unknown value selects the default', async (t) => {
  const chosen = (asked: string | undefined, dhcp: DhcpBackend) =>
    chooserOn(t, { name: 'X', dhcp }, ['isc', 'kea'])(asked);
  t.strictSame(chosen('kea', 'isc'), { backend: 'kea' });
  t.strictSame(chosen(' ISC ', 'kea'), { backend: 'isc' });
  for (const asked of [undefined, '', 'auto', 'frob'])
    t.strictSame(chosen(asked, 'kea'), { backend: 'kea' }, `asked: ${asked}`);
});

test('if the chosen DHCP server is not installed, the other is used, with a note', async (t) => {
  const distribution = { name: 'rocky 10', dhcp: 'kea' } as const;
  t.match(chooserOn(t, distribution, ['isc'])(undefined), {
    backend: 'isc',
    note: /kea \(usual on rocky 10\) is not installed/,
  });
  t.match(chooserOn(t, distribution, ['kea'])('isc'), { backend: 'kea', note: /isc \(site.dhcpbackend says so\)/ });
  t.strictSame(
    chooserOn(t, distribution, [])('isc'),
    { backend: 'isc' },
    'if neither is installed, the choice is unchanged',
  );
});

test('server addresses in a DHCP configuration are replaced, while ranges and host reservations are kept', async (t) => {
  const isc = (address: string) => `subnet 10.0.0.0 netmask 255.255.255.0 {
    next-server  ${address};
    option ntp-servers ${address},10.0.0.11;
    filename = "http://${address}:80/tftpboot/xcat/xnba/nets/10.0.0.0_24";
    range dynamic-bootp 10.0.0.1 10.0.0.9;
}
host mn1 { hardware ethernet 52:54:00:00:00:01; fixed-address 10.0.0.1; }
`;
  const servers = new Map([
    ['10.0.0.1', '10.0.0.100'],
    ['10.5.0.1', '10.5.0.2'],
  ]);
  t.equal(replaceDhcpServers(isc('10.0.0.1'), servers), isc('10.0.0.100'));
  t.equal(replaceDhcpServers(isc('10.5.0.1'), servers), isc('10.5.0.2'), 'another network has a server of its own');
  const kea = (address: string) =>
    JSON.stringify({ 'next-server': address, reservations: [{ 'ip-address': '10.0.0.1' }] }, null, 3);
  t.equal(replaceDhcpServers(kea('10.0.0.1'), servers), kea('10.0.0.100'));
  t.equal(replaceDhcpServers(kea('10.0.0.3'), servers), kea('10.0.0.3'));
  const ddns = (address: string) =>
    JSON.stringify({ DhcpDdns: { 'dns-servers': [{ 'ip-address': address }] } }, null, 3);
  t.equal(replaceDhcpServers(ddns('10.0.0.1'), servers), ddns('10.0.0.100'), 'where Kea sends the names of leases');
});

test('a one-line host declaration keeps its address and gets the new server, also if that is a name', async (t) => {
  const servers = new Map([
    ['10.0.0.1', '10.0.0.100'],
    ['mn1', '10.0.0.100'],
  ]);
  const host = (address: string, name: string) =>
    `host mn1 { fixed-address 10.0.0.1; next-server ${address}; option ntp-servers ${name}; option host-name "mn1"; }\nlease 10.0.0.1 {\n`;
  t.equal(replaceDhcpServers(host('10.0.0.1', 'MN1'), servers), host('10.0.0.100', '10.0.0.100'));
});

test("after a move, listen-on gets the new node's addresses, and other address lists are kept", async (t) => {
  const conf = (address: string) => `options {
\tlisten-on {
\t\t127.0.0.1;
\t\t${address};
\t};
\tallow-transfer { 10.5.0.1; };
};
`;
  const servers = new Map([['10.5.0.1', '10.5.0.2']]);
  t.equal(readdressConfig(conf('10.5.0.1'), { servers, listeners: servers }, 'named'), conf('10.5.0.2'));
});

test('after a move named listens on the own address of the new host, and sends from the virtual one', async (t) => {
  const hosts = { servers: new Map([['10.0.0.1', '10.0.0.100']]), listeners: new Map([['10.0.0.1', '10.0.0.2']]) };
  const conf = (list: string, source: string) => `listen-on { ${list} /* } 10.0.0.1 */ }; notify-source ${source};`;
  const moved = (list: string) => readdressConfig(conf(list, '10.0.0.1'), hosts, 'named');
  t.equal(moved('10.0.0.100; 10.0.0.1;'), conf('10.0.0.100; 10.0.0.2;', '10.0.0.100'));
  t.equal(moved('10.0.0.1; 10.0.0.2;'), conf('10.0.0.1; 10.0.0.2;', '10.0.0.100'), 'a list with both hosts stays');
});

test('addresses in comments are not replaced, and statements beside comments are', async (t) => {
  const servers = new Map([['10.0.0.1', '10.0.0.100']]);
  const isc = (ip: string) =>
    `# the range of 10.0.0.1, 19" rack\nnext-server ${ip}; # was 10.0.0.1\noption wpad "http://${ip}/#10.0.0.1";\n`;
  const kea = (ip: string) => `{ // 10.0.0.1\n/* 10.0.0.1\n*/ "comment": "on \\"10.0.0.1\\"", "next-server": "${ip}" }`;
  for (const conf of [isc, kea]) t.equal(replaceDhcpServers(conf('10.0.0.1'), servers), conf('10.0.0.100'));
});
