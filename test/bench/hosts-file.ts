import type { Site } from '../cluster/support/site';
import { defineComputeNodes } from './compute-nodes';
import { whereStarted } from './groups';
import { computeNodes, hostsFileReport, type Report } from './results';
import { takeOver } from './takeovers';

const count = 100_000;
/** Matches the added lines. */
const added = ' big[0-9]';

/**
 * Times planned moves with one node in /etc/hosts, and with many. Only the file has them: xCAT would need an hour to define them. One
 * host has the lines in its own file, as after an adoption, and the other one gets them from the saved state. A round is a move in each
 * direction. Our group must be running.
 */
export async function measureLargeHostsFile(site: Site, rounds: number, say: (line: string) => void): Promise<Report> {
  const known = await defineComputeNodes(site, await whereStarted(site, 'ours'), 1);
  const move = async (nodes: number) => {
    const { started } = await takeOver({ site }, 'ours', 'planned move', known);
    say(`  planned move with ${computeNodes(nodes)} in /etc/hosts: started in ${started.toFixed(1)} s`);
    const active = await whereStarted(site, 'ours');
    const found = Number((await active.exec(['grep', '-c', added, '/etc/hosts'])).stdout);
    if (found !== nodes - 1) throw new Error(`/etc/hosts on ${active.name} has ${found} of ${nodes - 1} added lines`);
    return started;
  };
  const series = async (nodes: number) => {
    const seconds: number[] = [];
    for (let round = 0; round < rounds; round++) seconds.push(((await move(nodes)) + (await move(nodes))) / 2);
    return seconds;
  };

  const withOne = await series(1);
  const passive = site.other(await whereStarted(site, 'ours'));
  await passive.writeFile('/etc/hosts', (await passive.readFile('/etc/hosts')) + nodeLines(site.lab.domain));
  // This move saves them for the first time.
  await move(count);
  const withMany = await series(count);
  return hostsFileReport(withOne, withMany, count);
}

/** As makehosts writes them. */
function nodeLines(domain: string): string {
  const lineOf = (number: number) =>
    `10.${96 + (number >> 16)}.${(number >> 8) & 255}.${number & 255} big${number} big${number}.${domain} \n`;
  return Array.from({ length: count - 1 }, (_, index) => lineOf(index + 1)).join('');
}
