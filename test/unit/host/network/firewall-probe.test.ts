import { test } from 'tap';
import { parseBlockedPorts } from '../../../../lib/host/network/firewall-probe';
import { parseSockets } from '../../../../lib/host/network/sockets';

const dns = { protocol: 'udp', port: 53 } as const;
const zones = { protocol: 'tcp', port: 53 } as const;

function blocked(sets: Record<string, number[]>) {
  const nftables = [
    { metainfo: {} },
    { set: { name: 'empty' } },
    ...Object.entries(sets).map(([name, elem]) => ({ set: { name, elem } })),
  ];
  return parseBlockedPorts(JSON.stringify({ nftables }), [dns, zones]);
}

test('a port is blocked if its probe for the virtual address has not arrived', async (t) => {
  t.same(blocked({ own_tcp: [53], own_udp: [53], virtual_tcp: [53], virtual_udp: [53] }), []);
  t.same(blocked({ own_tcp: [53], own_udp: [53], virtual_tcp: [53] }), [dns]);
  t.same(blocked({ virtual_tcp: [53], virtual_udp: [53] }), [], "the host's own address may be blocked");
  t.same(blocked({}), [dns, zones]);
});

test("the probe of the host's own address is used if the firewall drops everything for the virtual address", async (t) => {
  t.same(blocked({ own_tcp: [53], own_udp: [53] }), []);
  t.same(blocked({ own_udp: [53] }), [zones]);
});

test('listening sockets have their address, interface and processes', async (t) => {
  const text = `Netid State  Recv-Q Send-Q      Local Address:Port Peer Address:PortProcess
udp   UNCONN 0      0          0.0.0.0%virbr0:67        0.0.0.0:*    users:(("dnsmasq",pid=70,fd=3))
udp   UNCONN 0      0         [fe80::1]%eth0:53           [::]:*    users:(("named",pid=8,fd=30))
tcp   LISTEN 0      511                     *:80              *:*    users:(("apache2",pid=12,fd=4),("apache2",pid=11,fd=4))
tcp   LISTEN 0      64                   [::]:2049         [::]:*`;
  t.strictSame(parseSockets(text), [
    { protocol: 'udp', port: 67, address: '*', nic: 'virbr0', pids: [70] },
    { protocol: 'udp', port: 53, address: '[fe80::1]', nic: 'eth0', pids: [8] },
    { protocol: 'tcp', port: 80, address: '*', nic: undefined, pids: [12, 11] },
    { protocol: 'tcp', port: 2049, address: '*', nic: undefined, pids: [] },
  ]);
});
