import { setTimeout as sleep } from 'node:timers/promises';
import { stateDirectory } from '../../lib/readiness/cache';
import type { ScanCache } from '../../lib/readiness/comparison/scan';
import type { Site } from '../cluster/support/site';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { limit } from './groups';
import { markdownTable } from './markdown';
import { type Report, thousands } from './results';

const files = 50_000;
const directory = '/opt/xcat/share/bench';
/** The runs differ: a readiness test comes every four minutes, and a full listing at least every fifteen. */
const periodMs = 920_000;
/** Until both hosts have published the new files, and the tests that this causes are over. */
const settleMs = 60_000;
/** By column, the units whose time it adds up. */
const columns = { comparison: ['xcatha-compare', 'xcatha-answer'], others: ['xcatha-retry', 'xcatha-nightly-backup'] };
const aimPercent = 1;

const createFiles = `
import os
for number in range(${files}):
    os.makedirs(f'${directory}/{number // 100}', exist_ok=True)
    with open(f'${directory}/{number // 100}/{number}', 'w') as file:
        print(number, file=file)
`;

/** The share of a core that the timers and the responder take while nothing changes. The comparison includes the readiness test. */
export async function measureComparison({ lab }: Site): Promise<Report> {
  const rows = await Promise.all(
    lab.nodes.map(async (node) => {
      const shares = (await percentsOfCore(node)).map((percent) => `${percent.toFixed(1)}%`);
      return [node.name, ...shares, `${aimPercent}%`];
    }),
  );
  const table = markdownTable('lrrr', ['node', 'comparison', 'other timers', 'aim for the comparison'], rows);
  return { text: `### The share of a core, with ${thousands(files)} unchanged files\n\n${table}`, passed: true };
}

async function percentsOfCore(node: LabNode): Promise<number[]> {
  // Unlike a service, a slice keeps its account between the runs.
  for (const [slice, units] of Object.entries(columns))
    for (const unit of units)
      await node.writeFile(`/run/systemd/system/${unit}.service.d/bench.conf`, `[Service]\nSlice=${slice}.slice\n`);
  await node.run(['systemctl', 'daemon-reload']);
  await node.run(['python3', '-c', createFiles], { timeoutMs: limit });
  await waitUntil(() => hasReadFiles(node), limit, `xcatha-compare has read the new files on ${node.name}`);
  await sleep(settleMs);
  const cpuMs = async (slice: string) =>
    Number(await node.run(['systemctl', 'show', '--property=CPUUsageNSec', '--value', `${slice}.slice`])) / 1e6;
  const percentOf = async (slice: string) => {
    const before = await cpuMs(slice);
    await sleep(periodMs);
    const used = (await cpuMs(slice)) - before;
    if (!(used > 0)) throw new Error(`the CPU time of ${slice}.slice on ${node.name} cannot be read`);
    return (100 * used) / periodMs;
  };
  return Promise.all(Object.keys(columns).map(percentOf));
}

/** New files are read once, when the next listing is due. That may be minutes later, and is not part of the cost of unchanged files. */
async function hasReadFiles(node: LabNode): Promise<boolean> {
  const { stdout } = await node.exec(['cat', `${stateDirectory}/digests.json`]);
  const { digests = {} }: ScanCache = JSON.parse(stdout || '{}');
  return Object.keys(digests).filter((name) => name.startsWith(`${directory}/`)).length === files;
}
