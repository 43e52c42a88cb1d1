import { type Test, test } from 'tap';
import { defineComputeNodes } from '../bench/compute-nodes';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { Roles } from './support/node-roles';
import { Site } from './support/site';

// A site of 10,000 compute nodes: the next management node knows all of them, and the former one none.

const count = 10_000;

let site: Site;
let roles: Roles;
let active: LabNode;

test(`DNS and DHCP serve ${count} nodes`, async (t) => {
  site = await Site.fresh('size', (line) => t.comment(line));
  roles = new Roles(site);
  await roles.rememberNames();
  await roles.setUpFirst();
  await site.setUp('mn2');
  active = await site.waitActive();
  await site.waitServed();
  await defineComputeNodes(site, active, count);
  await assertKnowsAllNodes(t);
});

test('after a planned move, DNS and DHCP have all nodes', async (t) => {
  const former = active;
  active = await site.move(site.other(former).name);
  await site.waitServed();
  await assertKnowsAllNodes(t);
  await roles.isPassive(t, former);
});

test('after a power cut, DNS and DHCP have all nodes', async (t) => {
  const dead = active;
  await dead.powerCut();
  active = await site.waitActive(site.other(dead).name);
  await site.waitServed();
  await assertKnowsAllNodes(t);
  await dead.boot();
  await site.lab.cluster.waitQuorate();
  await roles.isPassive(t, dead);
  await site.lab.down();
});

/** Asserts that all nodes are in the DNS zone, the lease file and /etc/hosts, and queries dhcpd for two of them. */
async function assertKnowsAllNodes(t: Test): Promise<void> {
  const { domain, vip } = site.lab;
  const zone = await site.lab.outside.run(['dig', '+noall', '+answer', `@${vip}`, domain, 'AXFR']);
  t.equal(new Set(zone.match(/^n\d+\..*\sA\s+10\.89\.\d+\.\d+$/gm)).size, count, 'DNS knows each');
  const leases = await active.readFile('/var/lib/dhcp/dhcpd.leases');
  t.equal(new Set(leases.match(/^host n\d+ /gm)).size, count, 'DHCP has each');
  for (const node of ['n1', `n${count}`]) {
    const isKnown = async () => (await site.xcat(active, 'makedhcp', '-q', node)).includes('10.89.');
    await waitUntil(isKnown, 120_000, `DHCP knows ${node}`);
  }
  const names = await active.readFile('/etc/hosts');
  t.equal(new Set(names.match(/^10\.89\.\S+ n\d+ /gm)).size, count, 'and so has /etc/hosts');
}
