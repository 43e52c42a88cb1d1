import type { Test } from 'tap';
import type { LabNode } from '../../lab';
import { waitFor } from '../../lab/processes';
import type { Site } from '../support/site';
import { generousMs } from './client';
import { getLease } from './dhcp-client';

// Changes to DNS and DHCP just before the active node fails, one for each update mechanism. All must survive the failover.

const first = '52:54:00:aa:00:01';
const second = '52:54:00:aa:00:02';

/** The changes made just before a failure. */
export interface Late {
  /** Asserts that the active node has all changes. Pass `site` if the data was restored on another pair. */
  isKnown(t: Test, active: LabNode, site?: Site): Promise<void>;
}

/** Returns the address that DHCP leases to an undefined machine. Throws if no server answers. */
export async function askForAddress(site: Site, mac: string, name = ''): Promise<string> {
  return (await getLease(site, mac, name)).address;
}

/** Adds a dynamic range to DHCP, unless there is one. */
export async function addDynamicRange(site: Site, active: LabNode): Promise<void> {
  if ((await site.xcat(active, 'tabdump', 'networks')).includes('10.88.0.200-')) return;
  await site.xcat(active, 'chtab', 'net=10.88.0.0', 'networks.dynamicrange=10.88.0.200-10.88.0.220');
  await site.xcat(active, 'makedhcp', '-n');
}

/** Adds a node with xCAT's commands, takes a lease and sends a dynamic DNS update. */
export async function learnLate(site: Site, active: LabNode): Promise<Late> {
  const { domain } = site.lab;
  await site.xcat(active, 'mkdef', '-t', 'node', 'cn7', 'groups=all', 'ip=10.88.0.17', 'mac=52:54:00:00:00:17');
  await site.xcat(active, 'makehosts', 'cn7');
  await site.xcat(active, 'makedns', 'cn7');
  await site.xcat(active, 'makedhcp', 'cn7');
  const lease = await askForAddress(site, first);
  const update = ['server 127.0.0.1', `zone ${domain}`, `update add late.${domain} 600 A 10.88.0.99`, 'send', ''];
  await active.writeFile('/root/update', update.join('\n'));
  await active.run(['nsupdate', '-k', '/etc/xcat/ddns.key', '/root/update']);
  return {
    async isKnown(t, next, pair = site) {
      t.equal(await pair.client.resolve(`late.${domain}`, generousMs), '10.88.0.99', 'a dynamic update of DNS');
      t.equal(await pair.client.resolve(`cn7.${domain}`, generousMs), '10.88.0.17', 'the record from makedns is kept');
      t.match(await next.readFile('/etc/hosts'), /^10\.88\.0\.17 cn7 /m, 'the line from makehosts is kept');
      const query = () => pair.xcat(next, 'makedhcp', '-q', 'cn7');
      await t.resolves(
        waitFor(query, (answer) => answer.includes('10.88.0.17'), 'DHCP knows cn7'),
        'the host from makedhcp is kept',
      );
      t.not(await askForAddress(pair, second), lease, 'a leased address is not given to another client');
      t.equal(await askForAddress(pair, first), lease, 'the client keeps its lease');
    },
  };
}
