import { join } from 'node:path';
import { test } from 'tap';
import { buildModel } from '../../../../lib/cluster/configuration/model';
import { render } from '../../../../lib/cluster/configuration/render';
import { type ExtraVipFacts, resolveExtraVips } from '../../../../lib/features/extra-vips/preflight';
import { addressesToRegister, extraVipResources } from '../../../../lib/features/extra-vips/resources';
import { missingNetworks } from '../../../../lib/xcat/references/extra-networks';
import { cib, sectionOf, templates, usual } from '../../cluster/sources';
import { record } from '../../commands/check/samples';
import { sampleContext } from '../../commands/setup/samples';

const own = [
  { nic: 'eth0', ip: '10.88.0.1', prefix: 24, label: undefined },
  { nic: 'eth1', ip: '10.89.0.1', prefix: 24, label: undefined },
  { nic: 'eth1', ip: '10.89.0.50', prefix: 24, label: undefined, secondary: true },
];
const links: Record<string, string> = { eth0: 'up', eth1: 'up', eth2: 'down' };
const peer = record('mn2', { addresses: [{ nic: 'ens4', ip: '10.89.0.2', prefix: 24 }] });

async function place(texts: readonly string[], changes: Partial<ExtraVipFacts> = {}) {
  return resolveExtraVips(texts, {
    main: { ip: '10.88.0.100', hostname: 'xcatmn' },
    cib: await cib(),
    clusterNodes: ['mn1', 'mn2'],
    records: [peer],
    own,
    hosts: '10.89.0.3 mn2.bmc\n10.89.0.9 switch\n',
    link: async (nic) => ({ nic, state: links[nic] ?? 'absent' }),
    ...changes,
  });
}

test('an address that cannot work on this node is refused', async (t) => {
  for (const [text, evidence] of [
    ['10.89.0.100,eth7', /no interface eth7/],
    ['10.89.0.100/24,eth2', /eth2 .* has no link/],
    ['10.90.0.100/24,eth1', /outside every network of eth1/],
    ['10.89.0.100,eth0', /outside every network of eth0/],
    ['10.89.0.255,eth1', /broadcast address/],
    ['10.89.0.0/32,eth1', /address of the network itself/],
    ['10.89.0.1,eth1', /this node's own address/],
    ['10.89.0.2,eth1', /own address of the cluster node mn2/],
    ['10.89.0.3,eth1', /own address of the cluster node mn2/],
    ['fd00::100,eth0', /prefix length/],
    ['10.89.0.100,eth1,xcatmn', /belongs to 10.88.0.100/],
    ['10.89.0.100,eth1,MN2', /belongs to mn2/],
    ['10.89.0.100,eth1,switch', /belongs to 10.89.0.9/],
  ] as const)
    t.match((await place([text])).findings, [{ severity: 'problem', evidence }], text);
});

test("an additional address gets its network's prefix length, may exist already, and with IPv6 may share the main name", async (t) => {
  const { extraVips, findings } = await place(['10.89.0.50,eth1', 'fd00::100/64,eth0,xcatmn']);
  t.same(findings, []);
  t.match(extraVips, [{ prefix: 24 }, { prefix: 64, hostname: 'xcatmn' }]);
});

test("a joining node inherits the first node's additional addresses, on its own interface", async (t) => {
  const first = { ...peer, extraVips: [{ ip: '10.89.0.100', prefix: 24, nic: 'ens4', hostname: 'mn-b' }] };
  const { extraVips, findings } = await place([], { records: [first] });
  t.same(findings, []);
  t.match(extraVips, [{ ip: '10.89.0.100', nic: 'eth1', hostname: 'mn-b' }]);
  const context = { ...sampleContext(join(t.testdir(), 'journal.json')), extraVips, records: [first] };
  t.equal(addressesToRegister(context)[0]?.nic, undefined, 'the names differ, so the agent finds the interface');
  t.equal(addressesToRegister({ ...context, records: [] })[0]?.nic, 'eth1');
  t.match((await place([], { records: [first], own: [] })).findings, [{ evidence: /no interface ens4/ }]);
});

test('registered addresses stay as they are, never stop the set-up, and are not registered twice', async (t) => {
  const pair = '<nvpair id="vip2-ip" name="ip" value="10.89.0.101"/>';
  const member = `<primitive id="vip2" class="ocf" provider="xcat" type="xcat-vip"><instance_attributes id="a">${pair}</instance_attributes></primitive>`;
  const xml = render(
    buildModel(usual, { further: extraVipResources([{ ip: '10.90.0.100', nic: 'eth7' }]) }),
    'cib',
    templates,
  );
  const live = await cib(sectionOf(xml, 'resources').replace('</group>', `${member}</group>`));
  const deleted = { ...peer, extraVips: [{ ip: '10.89.0.77' }] };
  const { extraVips, findings } = await place(['10.89.0.101,eth1'], { cib: live, records: [deleted] });
  t.same(findings, []);
  t.same(
    extraVips.map(({ registeredAs }) => registeredAs),
    ['xcat-vip-10.90.0.100', 'vip2'],
  );
  const context = { ...sampleContext(join(t.testdir(), 'journal.json')), extraVips };
  t.same(addressesToRegister(context), [{ ip: '10.90.0.100' }]);
});

test("an IPv4 network that xCAT's table lacks is added once", async (t) => {
  const addresses = ['10.88.0.101', '10.89.17.100', '10.89.17.101', 'fd00::1'].map((ip) => ({
    ip,
    prefix: 20,
    nic: 'eth1',
  }));
  t.same(missingNetworks([{ net: '10.88.0.0', mask: '/24' }], addresses), [
    { netname: '10_89_16_0-255_255_240_0', net: '10.89.16.0', mask: '255.255.240.0', mgtifname: 'eth1' },
  ]);
});
