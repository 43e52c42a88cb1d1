import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { stateDirectory } from '../../lib/readiness/cache';
import type { ScanCache } from '../../lib/readiness/comparison/scan';
import type { Site } from '../cluster/support/site';
import { install } from '../cluster/upgrade/steps';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { lastRelease, releasePackage } from '../packaging/releases';
import { limit, whereStarted } from './groups';
import { markdownTable } from './markdown';
import { isFailure, judge, judgementCells, judgementColumns } from './ratio';
import { type Report, thousands } from './results';

const files = 50_000;
const directory = '/opt/xcat/share/bench';
/** The runs differ: a readiness test comes every four minutes, and a full listing at least every thirteen. */
const periodMs = 800_000;
/** Until both hosts have published the new files, and the tests that this causes are over. */
const settleMs = 60_000;
/** By slice, the units whose time it adds up. The comparison includes the readiness test. */
const slices = { comparison: ['xcatha-compare', 'xcatha-answer'], others: ['xcatha-retry', 'xcatha-nightly-backup'] };

const createFiles = `
import os
for number in range(${files}):
    os.makedirs(f'${directory}/{number // 100}', exist_ok=True)
    with open(f'${directory}/{number // 100}/{number}', 'w') as file:
        print(number, file=file)
`;

/** For both pairs, before their set-up. */
export async function prepareComparison({ lab }: Site): Promise<void> {
  for (const node of lab.nodes) {
    // Unlike a service, a slice keeps its account between the runs.
    for (const [slice, units] of Object.entries(slices))
      for (const unit of units)
        await node.writeFile(`/run/systemd/system/${unit}.service.d/bench.conf`, `[Service]\nSlice=${slice}.slice\n`);
    await node.run(['systemctl', 'daemon-reload']);
    await node.run(['python3', '-c', createFiles], { timeoutMs: limit });
  }
}

/** For hosts without xcatha. */
export async function installLastRelease({ lab }: Site): Promise<void> {
  copyFileSync(await releasePackage(lastRelease), join(lab.sharedDirectory, 'old.deb'));
  for (const node of lab.nodes) await install(node, 'old');
}

/** The share of a core that the timers take while nothing changes. The machine's speed varies, so both pairs are measured at once. */
export async function measureComparison(ours: Site, last: Site): Promise<Report> {
  const nodes = [...ours.lab.nodes, ...last.lab.nodes];
  for (const node of nodes) await waitUntil(() => hasReadFiles(node), limit, `${node.name} has read the new files`);
  await sleep(settleMs);
  const [shares, lastShares] = await Promise.all([ours, last].map(sharesByRole));
  const percent = (value: number) => `${value.toFixed(1)}%`;
  const rows = ['active', 'passive'].map((role, at) => {
    const judgement = judge([shares[at].all], [lastShares[at].all], 1);
    const cells = [shares[at], lastShares[at]].flatMap(({ comparison, all }) => [percent(comparison), percent(all)]);
    return { judgement, cells: [role, ...cells, ...judgementCells(judgement)] };
  });
  const table = markdownTable(
    'lrrrrrrrl',
    ['node', 'comparison (aim 1%)', 'all timers', `comparison, ${lastRelease}`, 'all timers', ...judgementColumns],
    rows.map(({ cells }) => cells),
  );
  return {
    text: `### The share of a core, with ${thousands(files)} unchanged files\n\n${table}`,
    passed: !rows.some(({ judgement }) => isFailure(judgement)),
  };
}

/** Of the active node, and of the passive one. */
async function sharesByRole(site: Site): Promise<{ comparison: number; all: number }[]> {
  const active = await whereStarted(site, 'ours');
  const sharesOf = async (node: LabNode) => {
    const [comparison, others] = await Promise.all(Object.keys(slices).map((slice) => percentOfCore(node, slice)));
    return { comparison, all: comparison + others };
  };
  return Promise.all([active, site.other(active)].map(sharesOf));
}

async function percentOfCore(node: LabNode, slice: string): Promise<number> {
  const cpuMs = async () =>
    Number(await node.run(['systemctl', 'show', '--property=CPUUsageNSec', '--value', `${slice}.slice`])) / 1e6;
  const before = await cpuMs();
  await sleep(periodMs);
  const used = (await cpuMs()) - before;
  if (!(used > 0)) throw new Error(`the CPU time of ${slice}.slice on ${node.name} cannot be read`);
  return (100 * used) / periodMs;
}

/** The first reading of the files is not part of the cost of unchanged ones. */
async function hasReadFiles(node: LabNode): Promise<boolean> {
  const { stdout } = await node.exec(['cat', `${stateDirectory}/digests.json`]);
  const { digests = {} }: ScanCache = JSON.parse(stdout || '{}');
  return Object.keys(digests).filter((name) => name.startsWith(`${directory}/`)).length === files;
}
