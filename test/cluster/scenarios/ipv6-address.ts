import type { Test } from 'tap';
import type { LabNode } from '../../lab';
import { waitUntil } from '../../lab/processes';
import { mainPid } from '../support/main-pid';
import type { Site } from '../support/site';

const ip6 = 'fd00:88::100';
const id = 'xcat-vip6';
const parameters = ['cidr_netmask=64', 'nic=eth0'];

/** An IPv6 address that is added to the group moves with it, and can be removed without affecting the other members. */
export async function testDualStack(t: Test, site: Site): Promise<void> {
  const first = await site.waitActive();
  const daemon = await mainPid(first, 'xcatd');
  const words = [`ip=${ip6}`, `hostname=${site.lab.vipHostname}`, ...parameters];
  await first.run(['pcs', 'resource', 'create', id, 'ocf:xcat:xcat-vip', ...words, '--group', 'g-xcat']);
  await hasBoth(t, site, first);
  t.equal(await mainPid(first, 'xcatd'), daemon, 'xcatd was not restarted');

  const second = await site.move(site.other(first).name);
  await hasBoth(t, site, second);
  t.notMatch(await namesOn(first), ip6, 'nothing of it is left on the other node');

  await second.run(['crm_resource', '--resource', id, '--set-parameter', 'target-role', '--meta', '-v', 'Stopped']);
  await waitUntil(async () => !(await holds(second)), 60_000, 'the second address is gone');
  await site.lab.cluster.waitActive('xcat-services');
  t.equal(
    (await second.run(['hostname'])).trim(),
    site.lab.vipHostname,
    'the host name stays while the IPv4 address runs',
  );
  t.notMatch(await namesOn(second), ip6);
  t.match(await namesOn(second), `nameserver ${site.lab.vip}`);
  await second.run(['crm_resource', '--resource', id, '--delete-parameter', 'target-role', '--meta']);
  await hasBoth(t, site, second);

  await second.powerCut();
  await site.waitActive(first.name);
  await hasBoth(t, site, first);
  await site.waitServed();
  await first.run(['pcs', 'resource', 'delete', id]);
  await waitUntil(async () => !(await holds(first)), 60_000, 'the second address is taken away');
}

async function hasBoth(t: Test, site: Site, node: LabNode): Promise<void> {
  await waitUntil(() => holds(node), 60_000, `${ip6} is on ${node.name}`);
  await node.run(['crm_resource', '--wait', '--timeout=120'], { timeoutMs: 150_000 });
  t.same(site.holders(), [node.name], `both addresses are on ${node.name}`);
  const names = await namesOn(node);
  for (const address of [site.lab.vip, ip6]) t.match(names, `nameserver ${address}`, 'both are name servers');
  t.match(await node.run(['getent', 'ahostsv6', site.lab.vipHostname]), ip6);
  const state = await node.run(['crm_mon', '--one-shot', '--inactive']);
  t.notMatch(state, /degraded|FAILED|Failed Resource Actions/, 'no resource is failed or degraded');
}

async function holds(node: LabNode): Promise<boolean> {
  return (await node.run(['ip', '-o', 'address', 'show', 'to', ip6])) !== '';
}

function namesOn(node: LabNode): Promise<string> {
  return node.run(['cat', '/etc/hosts', '/etc/resolv.conf']);
}
