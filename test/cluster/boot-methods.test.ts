import { type Test, teardown, test } from 'tap';
import { waitIdle } from '../bench/idle';
import { ComputeNodes } from '../compute-node';
import type { LabNode } from '../lab';
import { waitFor } from '../lab/processes';
import { offerSenders } from './clients/dhcp-client';
import { defineImage, provision } from './sites/diskless-image';
import { backups, loseStorage, restoreInPlace, type } from './support/backup-steps';
import { problemsOf } from './support/check-results';
import { Site } from './support/site';

// A site as xCAT 2.20 makes it by default, on Kea and with iPXE, that still has nodes with xNBA. After each step, they boot as before.

const diskless = [
  { name: 'cn1', number: 11, netboot: 'xnba' },
  { name: 'cn2', number: 12, netboot: 'ipxe' },
];
const newAddress = '10.88.0.101';

let site: Site;
let active: LabNode;
let nodes: ComputeNodes;

teardown(async () => {
  await nodes?.close();
  await site?.lab.down();
});

const xcat = (script: string) => site.xcat(active, 'sh', '-ec', script);

async function nodesBootFrom(t: Test, address: string): Promise<void> {
  for (const { name, number } of diskless) {
    const mac = `52:54:00:00:00:${number}`;
    // Firmware gives up after seconds, which a busy machine may exceed.
    const boot = () => nodes.boot({ mac, limitMs: 40_000 });
    const { servers, lease } = await waitFor(boot, ({ failure }) => !failure, `${name} boots`);
    t.strictSame(servers, [address], `${name} uses only ${address}`);
    t.has(lease, { serverId: address, logServer: address });
    t.strictSame(await offerSenders(site, mac), [address]);
  }
}

test('the site boots its nodes from one host', async (t) => {
  site = await Site.fresh('boot-methods', (line) => t.comment(line));
  active = site.lab.node('mn1');
  nodes = await ComputeNodes.plugIn(site.lab);
  await xcat('chdef -t site dhcpbackend=kea');
  for (const { name, number, netboot } of [...diskless, { name: 'store1', number: 13, netboot: 'ipxe' }]) {
    if (name !== 'cn1') await site.defineComputeNode(active, name, number);
    await xcat(`chdef ${name} netboot=${netboot} xcatmaster=${active.address}`);
  }
  await defineImage(site, active);
  await provision(site, active, 'cn1,cn2');
  await nodesBootFrom(t, active.address);
});

test('it is adopted', async (t) => {
  const output = await site.setUp('mn1');
  t.notMatch(output, /files of yours/);
  await site.setUp('mn2');
  active = await site.waitActive();
  await nodesBootFrom(t, site.lab.vip);
  await xcat('makedhcp -n; makedhcp -a');
  await nodesBootFrom(t, site.lab.vip);
});

test('the other host takes over after a power cut', async (t) => {
  const lost = active;
  await lost.powerCut();
  active = await site.waitActive(site.other(lost).name);
  await nodesBootFrom(t, site.lab.vip);
  await lost.boot();
  await site.lab.cluster.waitQuorate({ timeoutMs: 300_000 });
});

test('its address is changed', async (t) => {
  await waitIdle(site);
  await type(active, `xcatha-setup --change-address --vip ${newAddress} --yes`);
  await type(site.other(active), 'xcatha-setup');
  await nodesBootFrom(t, newAddress);
});

test('it is restored from a backup in which a node was about to be erased', async (t) => {
  await xcat('touch /tftpboot/xcat/genesis.kernel.x86_64 /tftpboot/xcat/genesis.fs.x86_64.gz');
  await xcat('nodeset store1 runcmd=wipe');
  await type(active, `xcatha-setup backup ${backups} --with-install`);
  await xcat('nodeset store1 boot');
  const scripts = () => xcat('cat /tftpboot/xcat/ipxe/nodes/store1 /tftpboot/xcat/ipxe/nodes/store1.uefi');
  const fromDisk = await scripts();
  await loseStorage(site, active);
  t.match(await restoreInPlace(active), 'nodeset store1 runcmd=wipe');
  active = await site.waitActive();
  t.equal(await scripts(), fromDisk);
  await nodesBootFrom(t, newAddress);
  t.strictSame(await problemsOf(active), []);
});
