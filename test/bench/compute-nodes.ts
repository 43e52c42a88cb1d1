import { setTimeout as sleep } from 'node:timers/promises';
import type { Site } from '../cluster/support/site';
import type { LabNode } from '../lab';
import type { KnownName } from './watch';

/** xcatd caches the node list for 5 s, and tabrestore does not invalidate that cache (ms). */
export const memoryMs = 6000;

/** Replaces xCAT's compute nodes with n1, n2 and so on, and adds them to DNS and DHCP. Returns the last one's name and address. */
export async function defineComputeNodes(site: Site, active: LabNode, count: number): Promise<KnownName> {
  const numbers = Array.from({ length: count }, (_, index) => index + 1);
  const address = (number: number) => `10.89.${number >> 8}.${number & 255}`;
  const mac = (number: number) => `52:54:00${number.toString(16).padStart(6, '0').replace(/../g, ':$&')}`;
  const tables: Readonly<Record<string, readonly string[]>> = {
    nodelist: ['#node,groups', ...numbers.map((number) => `"n${number}","compute,all"`)],
    hosts: ['#node,ip', ...numbers.map((number) => `"n${number}","${address(number)}"`)],
    mac: ['#node,interface,mac', ...numbers.map((number) => `"n${number}","eth0","${mac(number)}"`)],
    // No consoles: the console server would run a program for each.
    nodehm: ['#node,mgt', ...numbers.map((number) => `"n${number}","ipmi"`)],
  };
  for (const [table, lines] of Object.entries(tables)) {
    await active.writeFile(`/root/${table}.csv`, `${lines.join('\n')}\n`);
    await site.xcat(active, 'tabrestore', `/root/${table}.csv`);
  }
  // A network behind a router: that of the management node has no room for so many.
  const network = ['networks.net=10.89.0.0', 'networks.mask=255.255.0.0', 'networks.mgtifname=!remote!'];
  await site.xcat(active, 'chtab', 'netname=compute', ...network);
  await sleep(memoryMs);
  for (const command of ['makehosts', 'makedns -n', 'makedhcp -n', 'makedhcp -a']) {
    await site.xcat(active, ...command.split(' '));
  }
  return { name: `n${count}.${site.lab.domain}`, address: address(count) };
}
