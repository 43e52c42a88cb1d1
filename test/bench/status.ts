import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Site } from '../cluster/support/site';
import type { LabNode } from '../lab';
import { lastRelease, releasePackage } from '../packaging/releases';
import { defineComputeNodes } from './compute-nodes';
import { limit, whereStarted } from './groups';
import { markdownTable } from './markdown';
import { isFailure, judge, judgementCells, judgementColumns, median } from './ratio';
import { computeNodes, type Report, seconds } from './results';
import type { Extent } from './takeovers';

const unpacked = '/var/tmp/last-release';
const programs = { ours: 'xcatha-setup', last: `${unpacked}/usr/sbin/xcatha-setup` };
const runsPerRound = 5;
const aim = 0.5;

/** Times `status` on the active node, in turns with that of the last release on the same pair. Our group must be running. */
export async function measureStatus(site: Site, { nodeCounts, rounds }: Extent): Promise<Report> {
  const active = await whereStarted(site, 'ours');
  copyFileSync(await releasePackage(lastRelease), join(site.lab.sharedDirectory, 'last.deb'));
  await active.run(['dpkg-deb', '--extract', '/shared/last.deb', unpacked]);
  const rows = [];
  for (const count of nodeCounts) {
    await defineComputeNodes(site, active, count);
    // So that the timers have nothing left to do.
    await active.exec(['xcatha-setup', 'check'], { timeoutMs: limit });
    const [ours, last]: number[][] = [[], []];
    for (let round = 0; round < rounds; round++) {
      ours.push(await timeStatus(active, programs.ours));
      last.push(await timeStatus(active, programs.last));
    }
    const judgement = judge(ours, last, 1);
    rows.push({
      judgement,
      cells: [computeNodes(count), seconds(ours), seconds(last), ...judgementCells(judgement, aim)],
    });
  }
  const table = markdownTable(
    'lrrrrrl',
    ['site', 'status', `status of ${lastRelease}`, ...judgementColumns],
    rows.map(({ cells }) => cells),
  );
  return { text: `### The time of status\n\n${table}`, passed: !rows.some(({ judgement }) => isFailure(judgement)) };
}

/** The median of several runs, in seconds. The last release cannot read this one's verdict, and so exits with 1. */
async function timeStatus(node: LabNode, program: string): Promise<number> {
  const times: number[] = [];
  for (let run = 0; run < runsPerRound; run++) {
    const began = performance.now();
    const { stdout, stderr } = await node.exec([program, 'status'], { timeoutMs: limit });
    if (!stdout.includes(node.name)) throw new Error(`${program} status has failed: ${stderr}`);
    times.push((performance.now() - began) / 1000);
  }
  return median(times);
}
