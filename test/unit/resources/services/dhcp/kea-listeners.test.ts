import { test } from 'tap';
import { dhcpConfigForVips } from '../../../../../lib/resources/services/dhcp/configuration';

// The addresses at which Kea listens. It answers a broadcast once for each.

const on = (nic: string, ...ips: string[]) => ips.map((ip) => ({ nic, ip, prefix: 24 }));
const vip = '10.0.0.100';
const pair = [...on('eth0', '10.0.0.1', vip), ...on('eth1', '10.1.0.1')];
const local = { id: 5, subnet: '10.0.0.0/24', interface: 'eth0' };
const relayed = { id: 9, subnet: '10.9.0.0/24' };

interface Case {
  readonly held?: typeof pair;
  readonly virtual?: readonly string[];
  readonly more?: object;
  readonly socket?: object;
}

/** Corrects a configuration, and then the result, which must stay as it is. */
function corrected(interfaces: readonly string[], { held = pair, virtual = [vip], more, socket }: Case = {}) {
  const Dhcp4 = { 'interfaces-config': { interfaces, ...socket }, subnet4: [local], ...more };
  const correct = (text: string) => dhcpConfigForVips('kea', new Map([['/main', text]]), on('', ...virtual), held);
  const original = JSON.stringify({ Dhcp4 }, null, 3);
  const { files, faults, remaining } = correct(original);
  const text = files.get('/main') ?? original;
  if (correct(text).faults.length > 0) throw new Error(`a second correction changes ${text}`);
  return { interfaces: JSON.parse(text).Dhcp4['interfaces-config'].interfaces, faults, remaining };
}

const entries = (...args: Parameters<typeof corrected>) => corrected(...args).interfaces;

test('an interface with a virtual address is limited to it, and the others stay', async (t) => {
  const { interfaces, faults } = corrected(['eth0', 'eth1', 'eth7']);
  t.strictSame(interfaces, [`eth0/${vip}`, 'eth1', 'eth7']);
  t.equal(faults.at(-1), `listens on eth0 instead of eth0/${vip}`);
});

test('a further virtual address serves its own interface, which stays whole if it has no other address', async (t) => {
  const virtual = [vip, '10.1.0.100', '10.2.0.100', 'fd00::100'];
  const held = [...pair, ...on('eth1', '10.1.0.100'), ...on('eth2', '10.2.0.100', 'fd00::100')];
  t.strictSame(entries(['eth0', 'eth1', 'eth2'], { virtual, held }), [`eth0/${vip}`, 'eth1/10.1.0.100', 'eth2']);
});

test('of several virtual addresses on an interface, Kea gets the one that its clients there are told', async (t) => {
  const held = [...pair, ...on('eth0', '10.0.0.101', '10.3.0.1', '10.3.0.100')];
  const virtual = [vip, '10.0.0.101', '10.3.0.100'];
  const other = { subnet: '10.3.0.0/24', interface: 'eth0' };
  const withSubnets = (...subnet4: object[]) => entries(['eth0'], { held, virtual, more: { subnet4 } });
  t.strictSame(withSubnets(local, { ...other, id: 6 }), [`eth0/${vip}`]);
  t.strictSame(withSubnets(local, { ...other, id: 4 }), ['eth0/10.3.0.100'], 'Kea tries the lowest id first');
  t.strictSame(withSubnets({ id: 1, subnet: other.subnet }, { id: 2, subnet: local.subnet }), [`eth0/${vip}`]);
});

test('every address to which renewals or relayed requests may be sent keeps its socket', async (t) => {
  const held = [...pair, ...on('eth0', '10.3.0.1', '10.3.0.100')];
  const virtual = [vip, '10.3.0.100'];
  const other = { id: 6, subnet: '10.3.0.0/24', interface: 'eth0' };
  const both = [`eth0/${vip}`, 'eth0/10.3.0.100'];
  for (const more of [
    { subnet4: [local, relayed] },
    { subnet4: [{ ...local, 'client-class': 'nodes' }, other] },
    { subnet4: [], 'shared-networks': [{ name: 'all', subnet4: [local, other] }] },
  ])
    t.strictSame(entries(['eth0'], { held, virtual, more }), both);
  t.strictSame(
    entries(['eth0'], { more: { subnet4: [local, relayed] } }),
    [`eth0/${vip}`],
    'one is enough for a relay',
  );
});

test("the site's own address, identifier, socket type and wildcard are kept", async (t) => {
  const held = [...pair, ...on('eth0', '10.0.0.7')];
  t.strictSame(entries(['eth0/10.0.0.7'], { held }), ['eth0/10.0.0.7']);
  const more = { 'option-data': [{ name: 'dhcp-server-identifier', data: '10.0.0.7' }] };
  t.strictSame(entries(['eth0'], { held, more }), ['eth0/10.0.0.7']);
  t.strictSame(entries(['eth0'], { socket: { 'dhcp-socket-type': 'udp' } }), ['eth0']);
  t.match(corrected(['*']), { interfaces: [/^\*$/], remaining: ['answers each request twice'] });
});

test('an address that has been changed, stopped or moved to another interface does not keep Kea from starting', async (t) => {
  t.strictSame(entries(['eth0/10.0.0.99', 'eth1/10.1.0.100']), [`eth0/${vip}`, 'eth1']);
  t.strictSame(entries([`eth0/${vip}`, 'eth0/10.3.0.100', `eth1/${vip}`]), [`eth0/${vip}`, 'eth1']);
  t.strictSame(entries([`eth0/${vip}`], { virtual: [], held: on('eth0', '10.0.0.1') }), ['eth0'], 'after a removal');
});

test("the classes and reservations of nodes are corrected where they name the host, and don't hide what follows", async (t) => {
  const configuration = (server: string, nic: string) => ({
    Dhcp4: {
      'client-classes': [{ test: "option[93].hex == ']'", 'boot-file-name': `http://${server}/cn1` }],
      subnet4: [
        {
          reservations: [{ 'option-data': [{ name: 'host-name', data: '[' }] }],
          ...local,
          'option-data': [{ code: 54, data: server }],
        },
      ],
      'interfaces-config': { interfaces: [nic] },
    },
  });
  for (const server of ['10.0.0.1', vip]) {
    const written = new Map([['/main', JSON.stringify(configuration(server, 'eth0'))]]);
    const { files } = dhcpConfigForVips('kea', written, on('', vip), pair);
    t.equal(files.get('/main'), JSON.stringify(configuration(vip, `eth0/${vip}`)));
  }
});
