import { test } from 'tap';
import { waitIdle } from '../bench/idle';
import { type LabNode, secondNetwork } from '../lab';
import { getLease, type Lease, namesOnly, renewLease } from './clients/dhcp-client';
import { check } from './support/check-results';
import { invocations } from './support/replacement-steps';
import { Site } from './support/site';
import { statusOn } from './support/status-text';

// ISC dhcpd on hosts that route for their nodes, and whose provisioning network is on bridges with different names. network.test.ts has Kea.

const cn1 = '52:54:00:00:00:11';
const stranger = '52:54:00:aa:00:01';
const { vip } = secondNetwork;
const ofSecondNetwork = { identifier: vip, nextServer: vip, gateway: vip, timeServer: vip, logServer: vip };
const network = '10_88_0_0-255_255_255_0';
const bridges: Readonly<Record<string, string>> = { mn1: 'br0', mn2: 'br1' };

let site: Site;
let active: LabNode;
let lease: Lease;

async function dhcpFindings(node: LabNode): Promise<Record<string, string>> {
  // While the group is starting, these checks are skipped.
  await waitIdle(site);
  const ours = (await check(node)).filter(({ id }) => ['dhcp-addresses', 'nodes-interfaces'].includes(id));
  return Object.fromEntries(ours.map(({ id, state }) => [id, state]));
}
const healthy = { 'dhcp-addresses': 'ok', 'nodes-interfaces': 'ok' };

/** The attributes of the provisioning network that xCAT derives from the host. */
function networkAttributes(node: LabNode): Promise<string> {
  return site.xcat(node, 'lsdef', '-t', 'network', network, '-i', 'gateway,mgtifname');
}

test('after the set-up, DHCP serves the bridge and names the virtual address only', async (t) => {
  const words = ['-i', 'prov', '--extra-vip', `${secondNetwork.vip},eth1`];
  site = await Site.fresh('dhcp', (line) => t.comment(line), { clusterNetwork: true, secondNetwork: true, words });
  for (const node of site.lab.nodes) {
    const bridge = bridges[node.name];
    const commands = [
      `link add ${bridge} type bridge forward_delay 0`,
      `link property add dev ${bridge} altname prov`,
      'address flush dev eth0',
      `link set eth0 master ${bridge}`,
      `address add ${node.address}/24 dev ${bridge}`,
      `link set ${bridge} up`,
    ];
    for (const command of commands) await node.run(['ip', ...command.split(' ')]);
    await node.run(['sh', '-c', 'echo 1 >/proc/sys/net/ipv4/ip_forward']);
  }
  const mn1 = site.lab.node('mn1');
  const second = [
    'net=10.89.0.0',
    'mask=255.255.255.0',
    'gateway=<xcatmaster>',
    'dynamicrange=10.89.0.200-10.89.0.220',
  ];
  await site.xcat(mn1, 'chdef', '-t', 'network', '-o', '10_89_0_0-255_255_255_0', ...second);
  t.match(await mn1.run([...site.setupCommand, '--dry-run']), /chdef -t site '?dhcpinterfaces=br0,eth1/);
  await site.setUp('mn1');
  t.match(await statusOn(mn1), {
    code: 1,
    stdout: /mn2 is banned[\s\S]*run xcatha-setup on mn2/,
  });
  const started = await invocations(site, mn1);
  t.match(await site.setUp('mn2'), /interface names of mn2 \[Passed\]/);
  await waitIdle(site);
  t.equal(await invocations(site, mn1), started, 'a host with other interface names joins without a restart');
  t.notMatch(await mn1.run(['cibadmin', '--query', '--scope', 'configuration']), /value="br0"|maintenance-mode/);
  active = await site.waitActive();
  lease = await getLease(site, cn1);
  namesOnly(t, lease, site.lab.vip, 'as server');
  t.equal(lease.gateway, site.lab.vip, 'and as gateway');
  t.has(await getLease(site, stranger, '', 'eth1'), ofSecondNetwork, 'a further network has its own');
  t.match(await networkAttributes(active), `mgtifname=${bridges[active.name]}:0`, 'where xcatprobe finds the address');
  t.same(await dhcpFindings(active), healthy);
});

test('check reports the DHCP settings of an earlier release, and the set-up corrects them', async (t) => {
  const dropIn = `/run/systemd/system/${site.names.dhcpd}.service.d/50-xcatha.conf`;
  await active.run(['sed', '-i', '/^ExecCondition=/d', dropIn]);
  // The deep monitor may restore that line at any moment.
  const override = dropIn.replace('50-xcatha', '60-test');
  await active.writeFile(override, '[Service]\nExecCondition=\n');
  await active.run(['systemctl', 'daemon-reload']);
  await site.xcat(active, 'makedhcp', '-n');
  await active.run(['sh', '-ec', `rm ${override}; systemctl daemon-reload`]);
  t.has(await getLease(site, cn1), { identifier: active.address, timeServer: active.address });
  await site.xcat(active, 'chdef', '-t', 'site', 'dhcpinterfaces=');
  t.same(await dhcpFindings(active), { 'dhcp-addresses': 'warning', 'nodes-interfaces': 'warning' });
  await site.setUp(active.name);
  t.same(await dhcpFindings(active), healthy);
  namesOnly(t, await getLease(site, cn1), site.lab.vip, 'DHCP has been restarted');
});

test("an administrator's makedhcp -n changes nothing, unless the tables name another machine", async (t) => {
  await site.xcat(active, 'chdef', '-t', 'site', 'ntpservers=10.88.0.250');
  await site.xcat(active, 'makedhcp', '-n');
  t.same(await getLease(site, cn1), { ...lease, timeServer: '10.88.0.250' });
});

test('after a power cut, the other host answers a renewal', async (t) => {
  const next = site.other(active);
  await active.powerCut();
  active = await site.waitActive(next.name);
  t.same(await renewLease(site, cn1, lease), { ...lease, timeServer: '10.88.0.250' });
  t.has(await getLease(site, stranger, '', 'eth1'), { ...ofSecondNetwork, timeServer: '10.88.0.250' });
  t.match(await networkAttributes(active), `mgtifname=${bridges[active.name]}:0`);
  t.same(await dhcpFindings(active), healthy);
});

test('after a removal, DHCP names the remaining host', async (t) => {
  await active.run(['xcatha-setup', 'remove', '--yes'], { timeoutMs: 600_000 });
  t.has(await getLease(site, cn1), { identifier: active.address, gateway: active.address, logServer: active.address });
  t.match(await networkAttributes(active), `gateway=<xcatmaster>\n    mgtifname=${bridges[active.name]}\n`);
});

test('the lab is taken down', () => site.lab.down());
