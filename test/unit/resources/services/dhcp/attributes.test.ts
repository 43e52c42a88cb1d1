import { test } from 'tap';
import { gatewayFixes, interfaceFixes, singleHostFixes } from '../../../../../lib/resources/services/dhcp/attributes';
import { type NodeNics, xcatprobeInterface } from '../../../../../lib/resources/services/dhcp/node-interfaces';
import type { Row } from '../../../../../lib/xcat/client';
import type { AttributeChange } from '../../../../../lib/xcat/tables';

const vip = '10.0.0.100';
const resolved = new Map(Object.entries({ 'mn1-b': '10.1.0.1', 'xcatmn-b': '10.1.0.100' }));

/** The interfaces of each host, in the order of the networks 10.0.0.0 and 10.1.0.0; none for a host that is not set up. */
function pair(mn1: string, mn2: string, changes: Partial<NodeNics> = {}): NodeNics {
  const host = (number: number, nics: string) => ({
    node: `mn${number}`,
    addresses: nics
      .split(' ')
      .filter(Boolean)
      .map((nic, network) => ({ nic, ip: `10.${network}.0.${number}`, prefix: 24 })),
  });
  const [nic = ''] = mn1.split(' ');
  return {
    hosts: [host(1, mn1), host(2, mn2)],
    virtual: [{ nic, ip: vip, prefix: 24, label: `${nic}:0` }],
    hostname: 'xcatmn',
    probed: `${nic}:0`,
    bridges: [],
    forwards: true,
    backends: { isc: 'isc', kea: 'kea', auto: 'isc' },
    ...changes,
  };
}

function tables(site: Row = {}, main: Row = {}, second: Row = {}, noderes: Row[] = []) {
  const mask = '255.255.255.0';
  return {
    site: Object.entries(site).map(([key, value]) => ({ key, value })),
    networks: [
      { netname: 'main', net: '10.0.0.0', mask, mgtifname: 'eth0', ...main },
      { netname: 'second', net: '10.1.0.0', mask, mgtifname: 'eth1', ...second },
    ],
    noderes,
  };
}

const hierarchy = [{ node: 'rack1', servicenode: 'sn1' }];
const texts = (wrong: AttributeChange[]) => wrong.map((one) => `${one.object} ${one.attribute}=${one.wanted}`.trim());
const interfacesFor = (given: ReturnType<typeof tables>, placement: NodeNics) =>
  interfaceFixes(given, placement).find(({ attribute }) => attribute === 'dhcpinterfaces')?.wanted;

test('a value of site.dhcpinterfaces that works on both hosts stays', async (t) => {
  const cases = [
    ['', 'eth0 eth1', 'eth0 eth1'],
    ['', 'bond0.12 br9', ''],
    ['br0,ib0:noboot', 'br0', 'br0'],
    ['eth1', 'br0 eth1', 'br0 eth1'],
    ['eth0:0', 'eth0', 'eth0'],
    ['xcatmn.example.org|br0;service|eth1', 'br0', 'br0'],
    ['mn1|br0;MN2|br1', 'br0', ''],
    ['mn1|eth0,eth1;mn2|ens3', 'eth0 eth1', 'ens3 ens4'],
    ['eth0,eth1', 'eth0 eth1', 'eth0'],
    ['service|eth1', 'eth0', 'eth0'],
    ['!remote!', 'eth0', 'eth0'],
  ] as const;
  for (const [dhcpinterfaces, mn1, mn2] of cases) {
    t.equal(interfacesFor(tables({ dhcpinterfaces }), pair(mn1, mn2)), undefined, `"${dhcpinterfaces}" on ${mn1}`);
  }
  t.equal(interfacesFor(tables(), pair('br0', 'br0', { bridges: ['br0'] })), undefined, 'with brctl');
  t.equal(interfacesFor(tables({ externaldhcpservers: '10.0.0.9' }), pair('br0', 'br0')), undefined);
  t.equal(interfacesFor(tables({ dhcpinterface: 'br0' }), pair('br0', 'br0')), undefined, 'its former name');
});

test('site.externaldhcpservers=0 counts as unset, as it does for xCAT', async (t) => {
  t.equal(interfacesFor(tables({ externaldhcpservers: '0' }), pair('br0', 'br0')), 'br0');
});

test('a value of site.dhcpinterfaces that fails on either host is corrected, idempotently', async (t) => {
  const cases = [
    ['', 'br0', '', 'br0'],
    ['', 'team0 eth1', 'team0 eth1', 'team0,eth1'],
    ['', 'eth0', 'br1', '10.0.0.1|eth0;10.0.0.2|br1'],
    ['eth0,!remote!', 'br0', 'br0', 'br0,!remote!'],
    ['mn1|br0', 'br0', '', 'br0'],
    ['mn2|br1', 'br0', 'br1', '10.0.0.1|br0;10.0.0.2|br1'],
    ['mn1,sn1|eth0;rack2|eth3', 'eth0', 'eth0', `${vip}|eth0;sn1|eth0;rack2|eth3`],
    ['ens3,ens4:noboot', 'eth0 eth1', 'ens3 ens4', '10.0.0.1|eth0,eth1:noboot;10.0.0.2|ens3,ens4:noboot'],
    ['eth0', 'eth0 eth1', 'eth1 eth0', '10.0.0.1|eth0;10.0.0.2|eth1'],
  ] as const;
  for (const [dhcpinterfaces, mn1, mn2, wanted] of cases) {
    t.equal(interfacesFor(tables({ dhcpinterfaces }), pair(mn1, mn2)), wanted, `"${dhcpinterfaces}" on ${mn1}`);
    t.equal(interfacesFor(tables({ dhcpinterfaces: wanted }), pair(mn1, mn2)), undefined);
  }
});

test('service nodes keep their interfaces', async (t) => {
  t.equal(interfacesFor(tables({}, {}, {}, hierarchy), pair('br0', 'br0')), `${vip}|br0`);
  t.equal(
    interfacesFor(tables({ dhcpinterfaces: 'eth0' }, {}, {}, hierarchy), pair('eth0', 'ens3')),
    '10.0.0.1|eth0;10.0.0.2|ens3;service|eth0',
  );
});

test('a bridge with a further virtual address is served only if its network has a dynamic range', async (t) => {
  const placement = pair('eth0 br1', 'eth0 br1');
  const extra = { nic: 'br1', ip: '10.1.0.100', prefix: 24, label: 'br1:0' };
  const both = { ...placement, virtual: [placement.virtual[0], extra] } as const;
  t.equal(interfacesFor(tables(), both), undefined);
  t.equal(interfacesFor(tables({}, {}, { dynamicrange: '10.1.0.200-10.1.0.220' }), both), 'eth0,br1');
});

test('mgtifname is set to the alias that xcatprobe finds, and for Kea site.dhcpinterfaces is set first', async (t) => {
  const placement = pair('eth0 eth1', 'eth0 eth1');
  t.same(texts(interfaceFixes(tables(), placement)), ['main mgtifname=eth0:0']);
  t.same(texts(interfaceFixes(tables({ dhcpbackend: 'Kea' }), placement)), [
    'dhcpinterfaces=eth0,eth1',
    'main mgtifname=eth0:0',
  ]);
  t.same(interfaceFixes(tables({}, { mgtifname: 'eth0:0' }), placement), []);
  for (const mgtifname of ['', '!remote!eth0']) t.same(interfaceFixes(tables({}, { mgtifname }), placement), []);
});

test("xcatprobe mistakes the host's address for the virtual address if it begins with the same text", async (t) => {
  const listing = (own: string) =>
    `1: lo    inet 127.0.0.1/8 scope host lo\\       valid_lft forever
2: eth0    inet ${own}/24 scope global eth0\\       valid_lft forever
2: eth0    inet 10.0.0.1/24 brd 10.0.0.255 scope global secondary eth0:0\\       valid_lft forever
`;
  const address = { nic: 'eth0', ip: '10.0.0.1', prefix: 24, label: 'eth0:0' };
  t.equal(xcatprobeInterface(listing('10.0.0.2'), address), 'eth0:0');
  t.equal(xcatprobeInterface(listing('10.0.0.11'), address), 'eth0');
  t.equal(xcatprobeInterface('', address), 'eth0:0', 'before the address is up');
});

test("a gateway of <xcatmaster> becomes its network's virtual address if this host forwards and has no service nodes", async (t) => {
  const open = { gateway: '<xcatmaster>' };
  const placement = pair('eth0 eth1', 'eth0 eth1');
  t.same(texts(gatewayFixes(tables({}, open, open), placement)), [`main gateway=${vip}`]);
  t.same(gatewayFixes(tables({}, { gateway: '10.0.0.254' }), placement), []);
  t.same(gatewayFixes(tables({}, open), { ...placement, forwards: false }), []);
  t.same(gatewayFixes(tables({}, open, {}, hierarchy), placement), []);
});

test('a removal leaves nothing that depends on the virtual address', async (t) => {
  const adopted = tables({ dhcpinterfaces: `${vip}|br0;service|eth1` }, { mgtifname: 'br0:0', gateway: vip });
  t.same(texts(singleHostFixes(adopted, [{ ip: vip }], pair('br0', '').hosts[0], true)), [
    'main mgtifname=br0',
    'dhcpinterfaces=10.0.0.1|br0;service|eth1',
    'main gateway=<xcatmaster>',
  ]);
  t.same(singleHostFixes(tables({ dhcpinterfaces: 'eth0' }), [{ ip: vip }], pair('eth0', '').hosts[0], true), []);
});

const dnsFor = (dnsinterfaces: string, placement: NodeNics, noderes: Row[] = []) =>
  interfaceFixes(tables({ dnsinterfaces }, {}, {}, noderes), placement, resolved).find(
    ({ attribute }) => attribute === 'dnsinterfaces',
  )?.wanted;

test('a value of site.dnsinterfaces that means the same on both hosts stays', async (t) => {
  const values = [
    '',
    'eth0',
    'eth0,eth1',
    'xcatmn|eth0',
    `${vip}|eth0;eth1`,
    'mn1|eth0;mn2|eth0,eth1',
    'mn1|eth0;eth0',
    'eth0;mn1|eth1',
  ];
  // makedns recognises neither a list nor a group, on either host.
  for (const value of [...values, 'sn1|eth0', 'mn1.xl.test,sn1|eth0', 'mgmt|eth0'])
    t.equal(dnsFor(value, pair('eth0 eth1', 'eth0 eth1')), undefined, value);
});

test('a value of site.dnsinterfaces that differs in meaning between the hosts is corrected, idempotently', async (t) => {
  const cases = [
    ['mn1|eth0', '', `${vip}|eth0`],
    ['MN1.xl.test|eth0;sn1|bond0', 'eth0 eth1', `${vip}|eth0;sn1|bond0`],
    ['10.1.0.1|eth0', 'eth0 eth1', `${vip}|eth0`],
    ['mn1-b|eth0', 'eth0 eth1', `${vip}|eth0`],
    ['mn2|eth0', 'eth0 eth1', `${vip}|eth0`],
    ['mn1|lo', 'eth0 eth1', `${vip}|lo`],
    ['mn1|eth0;eth0,eth1', 'eth0 eth1', `${vip}|eth0;eth0,eth1`],
    ['mn1|eth0;eth0,eth1', '', `${vip}|eth0;eth0,eth1`],
    ['mn1|eth0', 'eth1 eth0', '10.0.0.1|eth0;10.0.0.2|eth1'],
    ['eth0', 'ens3 ens4', '10.0.0.1|eth0;10.0.0.2|ens3'],
    [`${vip}|eth0,eth1`, 'ens3 ens4', '10.0.0.1|eth0,eth1;10.0.0.2|ens3,ens4'],
    // mn2 has replaced a host of another name and address.
    ['10.0.0.1|eth0;10.0.0.9|em1', 'ens3 ens4', '10.0.0.1|eth0;10.0.0.2|ens3;10.0.0.9|em1'],
    ['mn0|eth0;mn1|eth0', 'eth0 eth1', `${vip}|eth0;mn0|eth0`],
  ] as const;
  for (const [value, mn2, wanted] of cases) {
    t.equal(dnsFor(value, pair('eth0 eth1', mn2)), wanted, `"${value}" with "${mn2}"`);
    t.equal(dnsFor(wanted, pair('eth0 eth1', mn2)), undefined);
  }
  t.equal(dnsFor('eth0', pair('eth0', 'ens3'), hierarchy), '10.0.0.1|eth0;10.0.0.2|ens3;eth0');
});

test('site.dhcpinterfaces can name a host by a group, or by the name of any of its addresses', async (t) => {
  const wantedFor = (dhcpinterfaces: string, ...members: string[]) => {
    const nodelist = members.map((node) => ({ node, groups: 'all,__mgmtnode' }));
    const found = interfaceFixes({ ...tables({ dhcpinterfaces }), nodelist }, pair('eth0 eth1', 'eth0 eth1'), resolved);
    return found.find(({ attribute }) => attribute === 'dhcpinterfaces')?.wanted;
  };
  t.equal(wantedFor('mn1-b|eth1'), 'eth1');
  t.equal(wantedFor('__mgmtnode|eth1', 'mn1'), `${vip}|eth1;__mgmtnode|eth1`);
  t.equal(wantedFor(`${vip}|eth1;__mgmtnode|eth1`, 'mn1'), undefined);
  t.equal(wantedFor('__mgmtnode|eth1', 'mn1', 'mn2'), undefined);
  t.equal(wantedFor('__mgmtnode|eth1', 'xcatmn'), undefined);
});

test('a removal gives the interfaces of any virtual address or name to the remaining host', async (t) => {
  const adopted = tables({ dhcpinterfaces: 'xcatmn,sn1|eth0', dnsinterfaces: 'xcatmn-b|eth1;sn1|bond0' });
  const virtual = [{ ip: vip, hostname: 'xcatmn' }, { ip: '10.1.0.100' }] as const;
  t.same(texts(singleHostFixes(adopted, virtual, pair('eth0', '').hosts[0], true, resolved)), [
    'dhcpinterfaces=10.0.0.1,sn1|eth0',
    'dnsinterfaces=10.0.0.1|eth1;sn1|bond0',
  ]);
});
