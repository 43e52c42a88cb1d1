import { type Test, test } from 'tap';
import { waitIdle } from '../bench/idle';
import { type LabNode, secondNetwork } from '../lab';
import { waitFor } from '../lab/processes';
import { getLease, namesOnly, offerSenders, renewLease } from './clients/dhcp-client';
import { Site } from './support/site';
import { statusOn } from './support/status-text';

// Kea on a pair with a further virtual address and a network behind a relay. makedhcp reloads it without systemd.

const cn1 = '52:54:00:00:00:11';
const stranger = '52:54:00:aa:00:01';
const relayAgent = '10.90.0.254';
const configuration = '/etc/kea/kea-dhcp4.conf';
const hook = '/opt/xcat/lib/perl/xCAT/DHCP/Backend/Kea.pmc';

let site: Site;
let active: LabNode;

/** Each kind of request gets one answer, from this address, or on the second network from `second`. */
async function servesOnce(t: Test, address: string, second: string = secondNetwork.vip): Promise<void> {
  t.strictSame(await offerSenders(site, stranger), [address], 'a new client gets one offer');
  t.strictSame(await offerSenders(site, stranger, 'eth1'), [second], 'also in the further network');
  const lease = await getLease(site, cn1);
  namesOnly(t, lease, address, `the lease names only ${address}`);
  t.same(await renewLease(site, cn1, lease), lease, 'a renewal is answered');
  t.strictSame(await offerSenders(site, stranger, 'eth0', relayAgent, address), [address], 'so is a relay');
}

function statusBecomes(node: LabNode, code: number) {
  return waitFor(
    () => statusOn(node),
    (status) => status.code === code,
    `status exits with ${code}`,
  );
}

test('after the set-up, each request gets one offer, from the virtual address', async (t) => {
  const words = ['--extra-vip', `${secondNetwork.vip},eth1`];
  site = await Site.fresh('kea', (line) => t.comment(line), { secondNetwork: true, words });
  const mn1 = site.lab.node('mn1');
  await site.lab.outside.run(['ip', 'address', 'add', `${relayAgent}/24`, 'dev', 'eth0']);
  const network = (net: string, ...more: string[]) => {
    const attributes = [`net=${net}.0`, 'mask=255.255.255.0', `dynamicrange=${net}.200-${net}.220`, ...more];
    return site.xcat(mn1, 'chdef', '-t', 'network', '-o', `${net.replaceAll('.', '_')}_0-255_255_255_0`, ...attributes);
  };
  await network('10.88.0');
  await network('10.89.0', 'mgtifname=eth1');
  await network('10.90.0', 'mgtifname=!remote!eth0', 'tftpserver=10.88.0.1');
  await site.xcat(mn1, 'chdef', '-t', 'site', 'dhcpbackend=kea');
  await site.xcat(mn1, 'sh', '-ec', 'makehosts; makedns -n; makedhcp -n; makedhcp -a');
  await site.setUp('mn1');
  await site.setUp('mn2');
  active = await site.waitActive();
  await servesOnce(t, site.lab.vip);
});

test('makedhcp never gives Kea a file that names the host, and does not restart it', async (t) => {
  const invocation = () => active.run(['systemctl', 'show', '--property=InvocationID', 'kea-dhcp4-server']);
  const before = await invocation();
  // Without these, xCAT writes the host's own address into the node's classes.
  await site.xcat(active, 'chdef', 'cn1', 'netboot=ipxe', 'xcatmaster=', 'tftpserver=');
  await site.xcat(active, 'sh', '-ec', 'makedhcp -n; makedhcp -a');
  await servesOnce(t, site.lab.vip);
  t.equal(await invocation(), before);
  const text = await active.readFile(configuration);
  t.match(text, `http://${site.lab.vip}/tftpboot/xcat/ipxe/nodes/cn1`);
  t.notMatch(text, new RegExp(`${active.address}\\b`));
  await site.xcat(active, 'chdef', 'cn1', `xcatmaster=${site.lab.vip}`);
});

test('without the hook, as after 0.13.0, status fails on both hosts until the set-up has run again', async (t) => {
  const xcatdPid = await active.readFile('/run/xcatd.pid');
  await active.run(['rm', hook]);
  await site.xcat(active, 'sh', '-ec', 'makedhcp -n; makedhcp -a');
  t.equal((await offerSenders(site, stranger)).length, 2);
  t.has(await getLease(site, cn1), { identifier: active.address });
  t.match((await statusBecomes(site.other(active), 1)).stdout, /Kea's configuration names 10\.88\.0\.\d /);
  t.equal((await statusOn(active)).code, 1);
  await site.setUp(active.name);
  await servesOnce(t, site.lab.vip);
  await site.xcat(active, 'sh', '-ec', 'makedhcp -n; makedhcp -a');
  t.strictSame(await offerSenders(site, stranger), [site.lab.vip], 'the running xcatd uses the hook');
  t.equal(await active.readFile('/run/xcatd.pid'), xcatdPid);
  await statusBecomes(active, 0);
});

test('the other host does the same after a move', async (t) => {
  const next = site.other(active);
  await next.run(['xcatha-failover', '--activate'], { timeoutMs: 600_000 });
  active = await site.waitActive(next.name);
  await servesOnce(t, site.lab.vip);
});

test('after a change of the address, Kea answers at the new one', async (t) => {
  const address = '10.88.0.101';
  await waitIdle(site);
  await active.run(['xcatha-setup', '--change-address', '--vip', address, '--yes'], { timeoutMs: 600_000 });
  await servesOnce(t, address);
});

test("after a removal, Kea answers at the host's own addresses", async (t) => {
  await waitIdle(site);
  await active.run(['xcatha-setup', 'remove', '--yes'], { timeoutMs: 600_000 });
  await servesOnce(t, active.address, active.address.replace('10.88.', '10.89.'));
  t.equal((await active.exec(['test', '-e', hook])).code, 1);
});

test('the lab is taken down', () => site.lab.down());
