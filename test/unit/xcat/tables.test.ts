import { test } from 'tap';
import {
  missingTrustRules,
  networkServerFixes,
  siteAttributeFixes,
  tftpServerFixes,
  xcatmasterFixes,
} from '../../../lib/xcat/tables';

const vip = '10.88.0.100';

test('site.master and site.nameservers are set to the virtual address, even if they are absent', async (t) => {
  const site = [
    { key: 'master', value: '10.88.0.1' },
    { key: 'domain', value: 'xl.test' },
  ];
  t.same(
    siteAttributeFixes(site, [], vip).map(({ attribute, found }) => [attribute, found]),
    [
      ['master', '10.88.0.1'],
      ['nameservers', ''],
    ],
  );
  const right = [
    { key: 'master', value: vip },
    { key: 'nameservers', value: vip },
  ];
  t.same(siteAttributeFixes(right, [], vip), []);
});

test('an alias in site.dhcpinterfaces becomes its interface, since makedhcp finds no network on eth0:0', async (t) => {
  const right = [
    { key: 'master', value: vip },
    { key: 'nameservers', value: vip },
  ];
  const wanted = (value: string) =>
    siteAttributeFixes([...right, { key: 'dhcpinterfaces', value }], [], vip).map((wrong) => wrong.wanted);
  t.same(wanted('eth0:0'), ['eth0']);
  t.same(wanted('xcatmn|eth1:0,eth2;service|bond0:10'), ['xcatmn|eth1,eth2;service|bond0']);
  t.same(wanted('eth0,eth1:noboot;sn|bond0.100'), [], 'nothing else is touched');
});

test("tftpserver becomes the virtual address in its network; elsewhere only this node's address is replaced", async (t) => {
  const networks = [
    { netname: 'main', net: '10.88.0.0', mask: '255.255.255.0', tftpserver: '<xcatmaster>' },
    { netname: 'slash', net: '10.88.0.0', mask: '/24', tftpserver: '' },
    { netname: 'good', net: '10.88.0.0', mask: '255.255.255.0', tftpserver: vip },
    { netname: 'bmc', net: '10.90.0.0', mask: '255.255.0.0', tftpserver: '<xcatmaster>' },
    { netname: 'mine', net: '10.91.0.0', mask: '255.255.0.0', tftpserver: '10.91.0.1' },
    { netname: 'theirs', net: '10.92.0.0', mask: '255.255.0.0', tftpserver: '10.92.0.9' },
  ];
  t.same(
    tftpServerFixes(networks, vip, ['10.88.0.1', '10.91.0.1']).map(({ object, wanted }) => [object, wanted]),
    [
      ['main', vip],
      ['slash', vip],
      ['mine', '<xcatmaster>'],
    ],
  );
});

test("this node's address is replaced by the virtual address in the server columns of the networks table", async (t) => {
  const networks = [
    { netname: 'main', dhcpserver: '10.88.0.1', nameservers: '10.88.0.1,10.88.0.9' },
    { netname: 'other', dhcpserver: '10.92.0.9', nameservers: '<xcatmaster>' },
  ];
  t.same(
    networkServerFixes(networks, vip, ['10.88.0.1']).map(({ table, object, attribute, wanted }) =>
      [table, object, attribute, wanted].join(' '),
    ),
    ['networks main dhcpserver 10.88.0.100', 'networks main nameservers 10.88.0.100,10.88.0.9'],
  );
  t.same(networkServerFixes(networks, vip, ['10.99.0.1']), []);
});

test("a network without a virtual address gets it only as dhcpserver, and otherwise xCAT's defaults", async (t) => {
  const networks = [
    { netname: 'main', net: '10.88.0.0', mask: '255.255.255.0', nameservers: '10.88.0.1', gateway: '10.88.0.1' },
    {
      ...{ netname: 'far', net: '10.91.0.0', mask: '255.255.0.0', nameservers: '10.91.0.1', dhcpserver: '10.91.0.1' },
      ...{ gateway: '10.91.0.1', ntpservers: '10.91.0.1,10.91.0.9', logservers: '10.91.0.1' },
    },
  ];
  t.same(
    networkServerFixes(networks, vip, ['10.88.0.1', '10.91.0.1']).map(({ object, attribute, wanted }) =>
      [object, attribute, wanted].join(' '),
    ),
    [
      ...[`main nameservers ${vip}`, `main gateway ${vip}`, `far dhcpserver ${vip}`, 'far nameservers <xcatmaster>'],
      ...['far gateway <xcatmaster>', 'far ntpservers 10.91.0.9', 'far logservers '],
    ],
  );
});

test('the group all gets an xcatmaster only if the virtual address suits every node', async (t) => {
  const networks = [
    { netname: 'main', net: '10.88.0.0', mask: '255.255.255.0' },
    { netname: 'far', net: '10.91.0.0', mask: '255.255.0.0', dynamicrange: '10.91.1.1-10.91.1.9' },
  ];
  const near = { node: 'cn1', ip: '10.88.0.11' };
  const found = (noderes: Record<string, string>[], hosts = [near]) =>
    xcatmasterFixes(networks, noderes, hosts, vip, ['10.88.0.1', '10.91.0.1']).map(({ object, wanted }) => [
      object,
      wanted,
    ]);
  t.same(found([]), [['all', vip]]);
  t.same(found([], []), [], 'nodes may be discovered in the other network');
  for (const network of networks) Reflect.deleteProperty(network, 'dynamicrange');
  t.same(found([], []), [['all', vip]], 'also before there are nodes');
  t.same(
    found([], [near, { node: 'compute', ip: '|.*(\\d+)|10.91.0.($1)|' }]),
    [],
    'nodes are defined in the other network',
  );
  t.same(
    found([{ node: 'compute', xcatmaster: '10.88.0.1' }]),
    [['all', vip]],
    "an xcatmaster with this node's address is replaced anyway",
  );
  t.same(found([{ node: 'all', xcatmaster: vip }]), []);
  t.same(found([{ node: 'rack1', servicenode: 'sn1' }]), [], 'service nodes');
  t.same(found([{ node: 'rack1', xcatmaster: '10.88.0.9' }]), [], 'a server of their own');
  t.same(found([], [near, { node: 'cn2', ip: '10.91.0.12' }]), [], 'cn2 may not reach the virtual address');
});

test("new trust rules get the free priorities after xCAT's own rule", async (t) => {
  const policy = [
    { priority: '1', name: 'root', rule: 'allow' },
    { priority: '1.2', name: 'xcatmn', rule: 'trusted' },
    { priority: '1.4', name: 'other', rule: 'trusted' },
    { priority: '2', name: '', rule: 'allow' },
  ];
  t.same(missingTrustRules(policy, ['mn1', 'mn2', 'xcatmn', 'mn1']), [
    { priority: '1.3', name: 'mn1' },
    { priority: '1.5', name: 'mn2' },
  ]);
});

test('a host with only an allow rule still gets a trusted rule', async (t) => {
  t.same(missingTrustRules([{ priority: '1.3', name: 'mn1', rule: 'allow' }], ['mn1']), [
    { priority: '1.4', name: 'mn1' },
  ]);
});

test('priorities stay between 1.2 and 2 as numbers, however many are taken', async (t) => {
  const names = Array.from({ length: 20 }, (_item, index) => `n${index}`);
  const given = missingTrustRules([], names).map((rule) => Number(rule.priority));
  t.equal(new Set(given).size, 20);
  t.ok(given.every((priority) => priority > 1.2 && priority < 2));
});

test("with external DNS, site.nameservers is kept except for this node's address", async (t) => {
  const site = (nameservers: string, externaldns: string) =>
    Object.entries({ master: vip, nameservers, externaldns }).map(([key, value]) => ({ key, value }));
  const wanted = (nameservers: string, externaldns: string, servicenode = '') =>
    siteAttributeFixes(site(nameservers, externaldns), [{ node: 'rack1', servicenode }], vip, ['10.0.0.1']).map(
      (wrong) => wrong.wanted,
    );
  t.same(wanted('10.0.9.9,10.0.9.8', '1'), []);
  t.same(wanted('10.0.9.9, 10.0.0.1', '1'), [`10.0.9.9,${vip}`]);
  for (const own of ['', '0']) t.same(wanted('10.0.9.9', own), [`${vip},10.0.9.9`]);
  t.same(wanted('<xcatmaster>', ''), [vip], 'it would be the address of one host');
  t.same(wanted('<xcatmaster>', '', 'sn1'), [], 'service nodes answer for their nodes');
  t.same(wanted('<xcatmaster>,10.0.0.1', '', 'sn1'), [`<xcatmaster>,${vip}`]);
});

test('site.nameservers gets the virtual address first, and keeps the other servers', async (t) => {
  const wanted = (nameservers: string, master = '10.0.0.1') => {
    const site = Object.entries({ master, nameservers }).map(([key, value]) => ({ key, value }));
    return siteAttributeFixes(site, [], vip, ['10.0.0.1']).find(({ attribute }) => attribute === 'nameservers')?.wanted;
  };
  t.equal(wanted('10.0.9.9, 10.0.9.8,'), `${vip},10.0.9.9,10.0.9.8`);
  t.equal(wanted('10.0.9.9,<xcatmaster>'), `${vip},10.0.9.9`);
  t.equal(wanted('10.5.0.1,10.0.9.9', '10.5.0.1'), `${vip},10.0.9.9`, 'the master of a restored dump is not kept');
  t.equal(wanted('10.0.9.9,10.0.0.1'), `10.0.9.9,${vip}`, "the site's order stays");
  t.equal(wanted(`10.0.9.9,${vip}`), undefined);
});
