import { test } from 'tap';
import {
  configuredInterfaces,
  type Interfaces,
  interfacesAfterRenaming,
  nicRenaming,
  renameInterfaces,
} from '../../../../../lib/resources/services/dhcp/interface-names';

/** Describes a node by the third byte of each interface's network. */
function node(networks: Readonly<Record<string, number>>): Interfaces {
  const addresses = Object.entries(networks).map(([nic, net]) => ({ nic, ip: `10.0.${net}.1`, prefix: 24 }));
  return { names: Object.keys(networks), addresses };
}

/** The text after moves from the first node to each of the others. */
function moved(text: string, first: Interfaces, ...others: readonly Interfaces[]): string | undefined {
  let named = configuredInterfaces([text], first);
  for (const next of others) {
    const renaming = nicRenaming(named, next);
    if (!renaming) return undefined;
    [text, named] = [renameInterfaces(text, renaming), interfacesAfterRenaming([text], renaming)];
  }
  return text;
}

const mn1 = node({ eth0: 0, eth1: 1, eth2: 2 });
const isc = (one: string, other: string) =>
  `# such as "eth0 eth2"\nINTERFACESv4="${one} ${other}" # ours\nshared-network ${one} {\n option host-name "eth0";\n} # ${one} nic_end\n`;

test('interfaces are matched by their networks, also where the names are swapped', async (t) => {
  t.same(configuredInterfaces([isc('eth0', 'eth1')], mn1).interfaces, ['eth0', 'eth1']);
  t.equal(moved(isc('eth0', 'eth1'), mn1, node({ br0: 0, 'bond0.5': 1 })), isc('br0', 'bond0.5'));
  t.equal(moved(isc('eth0', 'eth1'), mn1, node({ eth0: 1, eth1: 0 })), isc('eth1', 'eth0'));
  t.equal(moved('DHCPDARGS=eth0\n', mn1, node({ ens3: 0 })), 'DHCPDARGS="ens3"\n');
});

test('an interface is omitted on a node that lacks it, and restored on moving back', async (t) => {
  const mn2 = node({ eth0: 0 });
  t.equal(moved('INTERFACES="eth0 eth1"\n', mn1, mn2), 'INTERFACES="eth0"\n');
  t.equal(moved(isc('eth0', 'eth1'), mn1, mn2, mn2, mn1), isc('eth0', 'eth1'));
  t.equal(moved('INTERFACES="eth1"\n', mn1, mn2), undefined, 'unless it is the only one');
});

test("interfaces are renamed in Kea's interface list and subnets", async (t) => {
  const kea = (interfaces: string[], ofSubnets: string[]) => ({
    interfaces,
    subnet4: ofSubnets.map((name) => ({ interface: name })),
  });
  const text = JSON.stringify(kea(['eth0/10.0.0.100', 'eth1'], ['eth0', 'eth1']), null, 3);
  t.same(JSON.parse(moved(text, mn1, node({ ens3: 0 })) ?? ''), kea(['ens3/10.0.0.100'], ['ens3', '']));
});

test('interfaces recorded by the first release have no addresses, so they are matched by name only', async (t) => {
  t.equal(nicRenaming({ interfaces: ['ens9'] }, mn1), undefined);
  t.equal(nicRenaming({ interfaces: ['eth0'] }, mn1)?.names.size, 0);
});

test("a comment in Kea's list of interfaces stays a comment", async (t) => {
  const kea = (name: string) => `{ "interfaces": [ "${name}" // was "eth2" ]\n ] }`;
  t.equal(moved(kea('eth0'), mn1, node({ ens3: 0, ens5: 2 })), kea('ens3'));
});

test('a move to a node that lacks interfaces, and back, restores the text', async (t) => {
  const subnet4 = [0, 1, 2].map((net) => ({ subnet: `10.${net}.0.0/24`, interface: `eth${net}` }));
  const texts = [
    'INTERFACESv4="eth1 eth0 eth2"\nINTERFACESv6="eth0"\n',
    "export INTERFACESv4='eth0 eth2'\r\nINTERFACESv6='eth1'\r\n",
    [0, 1, 2]
      .map((n) => `shared-network eth${n} {\n subnet 10.0.${n}.0 netmask 255.255.255.0 { }\n} # eth${n} nic_end\n`)
      .join(''),
    JSON.stringify({ interfaces: ['eth0', 'eth1/10.0.1.1', 'eth2'], subnet4 }, null, 3),
    '{ "interfaces": [ "eth0", "eth1", "eth2" ] }',
    '{ "interfaces": ["eth0", "eth1", "eth2"] }',
  ];
  for (const text of texts)
    for (const other of [node({ eth0: 0 }), node({ ens3: 1 }), node({ ens3: 0, ens5: 2 }), node({ ens5: 2 })]) {
      if (text.startsWith('{')) t.doesNotThrow(() => JSON.parse(moved(text, mn1, other) ?? ''));
      t.equal(moved(text, mn1, other, other, mn1), text);
    }
});

test('an interface that an earlier release left out returns to its subnet and to the list for IPv4', async (t) => {
  const renaming = nicRenaming({ interfaces: ['eth0'], leftOut: [{ nic: 'eth1', ip: '10.0.1.1', prefix: 24 }] }, mn1);
  const back = (text: string) => renaming && renameInterfaces(text, renaming);
  t.equal(back('INTERFACESv4="eth0"\nINTERFACESv6="eth0"'), 'INTERFACESv4="eth0 eth1"\nINTERFACESv6="eth0"');
  t.equal(back('{ "subnet": "10.0.1.0/24", "interface": "" }'), '{ "subnet": "10.0.1.0/24", "interface": "eth1" }');
});

test('an interface is omitted if the next node uses its name for another network', async (t) => {
  const [text, mn2] = ['INTERFACES="eth0 eth1"', node({ eth1: 0 })];
  t.equal(moved(text, mn1, mn2), 'INTERFACES="eth1"');
  t.equal(moved(text, mn1, mn2, mn1), text);
});

test('the options in DHCPDARGS stay as they are', async (t) => {
  for (const options of ['-user dhcpd -group dhcpd', '-cf /etc/dhcp/a.conf -lf /var/a -tf /var/a', '$MORE $MORE']) {
    const args = (nic: string) => `DHCPDARGS="${options} ${nic}"\n`;
    t.equal(moved(args('eth0'), mn1, node({ ens3: 0 })), args('ens3'));
    t.equal(moved(args('eth0'), mn1, mn1), args('eth0'));
  }
});

test('two interfaces that become one are named once', async (t) => {
  const bond = { names: ['bond0'], addresses: node({ a: 0, b: 1 }).addresses.map((one) => ({ ...one, nic: 'bond0' })) };
  t.equal(moved('DHCPDARGS="-user x -group x eth0 eth1"\n', mn1, bond), 'DHCPDARGS="-user x -group x bond0"\n');
});

const withReservations = (reservations: string, one: string, other: string) =>
  `{ "subnet4": [ { "interface": "${one}", "reservations": [ ${reservations} ] },
    { "reservations" /* none */ : [], "comment": "reservations", "pools": [], "interface": "${other}" } ] }`;

test("the interfaces around Kea's reservations are found, whatever brackets those contain", async (t) => {
  const reservations = [
    '{ "option-data": [ { "data": "]" }, [] ], "hostname": "\\"]" }',
    '{} # ]\n // ] "\n /* ] */',
    '{ "a": "[" } / <?include "/etc/[.json"?>',
    '{ "a": "b" },'.repeat(2000),
  ];
  for (const list of reservations) {
    const expected = withReservations(list, 'ens3', 'ens4');
    t.equal(moved(withReservations(list, 'eth0', 'eth1'), mn1, node({ ens3: 0, ens4: 1 })), expected);
  }
  t.same(configuredInterfaces(['{ "interface": "eth0", "reservations": [ { "a'], mn1).interfaces, ['eth0']);
});

test("the search for interfaces reads no more tokens for many of Kea's reservations than for one", async (t) => {
  const { matchAll } = String.prototype;
  let count = 0;
  t.capture(String.prototype, 'matchAll', function* (this: string, pattern: RegExp) {
    for (const match of matchAll.call(this, pattern)) {
      count++;
      yield match;
    }
  });
  const [few, many] = [1, 1000].map((length) => {
    count = 0;
    configuredInterfaces([withReservations('{ "hostname": "cn" },'.repeat(length), 'eth0', 'eth1')], mn1);
    return count;
  });
  t.ok(few > 0);
  t.equal(many, few);
});
