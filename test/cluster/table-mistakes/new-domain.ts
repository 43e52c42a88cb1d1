import type { Test } from 'tap';
import type { LabNode } from '../../lab';
import { waitUntil } from '../../lab/processes';
import { limit } from '../support/backup-steps';
import type { Site } from '../support/site';
import { statusOn } from '../support/status-text';
import { printedCommands } from '../support/table-steps';

const waitMs = 240_000;

function shell(node: LabNode, line: string) {
  return node.exec(['bash', '-c', `. /etc/profile.d/xcat.sh; exec 2>&1; ${line}`], limit);
}

async function isDegraded(node: LabNode): Promise<boolean> {
  return /degraded/.test((await statusOn(node)).stdout);
}

async function servesNewDomain(t: Test, site: Site, node: LabNode): Promise<void> {
  t.equal(await site.client.resolve('cn1.new.test', 10_000), '10.88.0.11', `${node.name} serves the new names`);
  t.equal(await site.client.resolve(`${site.lab.vipHostname}.new.test`, 10_000), site.lab.vip);
  t.match(await node.run(['cat', '/etc/dhcp/dhcpd.conf']), /option domain-name "new\.test"/);
  t.equal((await shell(node, 'nodels')).code, 0, 'xCAT works');
}

/** Changes site.domain on purpose, and follows the advice of `status`. The pair keeps the new domain. */
export async function changeDomain(t: Test, site: Site): Promise<void> {
  const first = await site.waitActive();
  const second = site.other(first);
  await site.xcat(first, 'chtab', 'key=domain', 'site.value=new.test');
  await waitUntil(() => isDegraded(first), waitMs, 'the monitor reports the change');

  const [command] = printedCommands((await statusOn(second)).stdout, /^if /);
  t.match(await shell(second, command), { code: 1, stdout: 'not done: this is for the active node' });
  // The lines of the two hosts and of the virtual name.
  for (const node of [first, second])
    await node.run(['sed', '-i', `/ cn1/!s/${site.lab.domain}/new.test/`, '/etc/hosts']);
  const { code, stdout } = await shell(first, command);
  t.equal(code, 0, 'the command succeeds', { stdout });
  t.match(await shell(first, `find /root/xcat-before.* -name db.${site.lab.domain}`), { stdout: /\/db\./ });
  await servesNewDomain(t, site, first);
  await waitUntil(async () => !(await isDegraded(first)), waitMs, 'the monitor withdraws its report');

  await second.run(['xcatha-failover', '--activate'], limit);
  await servesNewDomain(t, site, second);
}
