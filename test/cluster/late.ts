import type { Test } from 'tap';
import type { LabNode } from '../lab';
import { waitFor } from '../lab/processes';
import { generousMs } from './client';
import { getLease } from './dhcp-client';
import type { Site } from './site';

// What DNS and DHCP learn in the last moment before the management node dies, each in one of the ways in which they learn: the next one
// has to know it.

const first = '52:54:00:aa:00:01';
const second = '52:54:00:aa:00:02';

/** What was learnt late. */
export interface Late {
  /** Whether the management node that is there now knows all of it. `site`: another pair, which has its data. */
  isKnown(t: Test, active: LabNode, site?: Site): Promise<void>;
}

/** The address that DHCP gives to a machine that nobody has defined. Throws when no server answers it. */
export async function askForAddress(site: Site, mac: string, name = ''): Promise<string> {
  return (await getLease(site, mac, name)).address;
}

/** Lets DHCP give addresses to machines that nobody has defined, unless it does. */
export async function allowStrangers(site: Site, active: LabNode): Promise<void> {
  if ((await site.xcat(active, 'tabdump', 'networks')).includes('10.88.0.200-')) return;
  await site.xcat(active, 'chtab', 'net=10.88.0.0', 'networks.dynamicrange=10.88.0.200-10.88.0.220');
  await site.xcat(active, 'makedhcp', '-n');
}

/** A dynamic update of DNS, a node that is brought in by xCAT's commands, and a lease; the last of them a moment ago. */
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
      t.equal(await pair.client.resolve(`cn7.${domain}`, generousMs), '10.88.0.17', 'a node of makedns');
      t.match(await next.readFile('/etc/hosts'), /^10\.88\.0\.17 cn7 /m, 'a node of makehosts');
      const query = () => pair.xcat(next, 'makedhcp', '-q', 'cn7');
      await t.resolves(
        waitFor(query, (answer) => answer.includes('10.88.0.17'), 'DHCP knows cn7'),
        'a node of makedhcp',
      );
      t.not(await askForAddress(pair, second), lease, 'an address that was given away is given to nobody else');
      t.equal(await askForAddress(pair, first), lease, 'but to who had it');
    },
  };
}
