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
/** The runs differ: a full listing and a readiness test come every few minutes. */
const periodMs = 600_000;
const aimPercent = 1;

const createFiles = `
import os
for number in range(${files}):
    os.makedirs(f'${directory}/{number // 100}', exist_ok=True)
    with open(f'${directory}/{number // 100}/{number}', 'w') as file:
        print(number, file=file)
`;

/** The share of a core that xcatha-compare.service and the responder take while nothing changes. That includes the readiness test. */
export async function measureComparison({ lab }: Site): Promise<Report> {
  const rows = await Promise.all(
    lab.nodes.map(async (node) => [node.name, `${(await percentOfCore(node)).toFixed(1)}%`, `${aimPercent}%`]),
  );
  const table = markdownTable('lrr', ['node', 'share of a core', 'aim'], rows);
  return { text: `### Comparing the hosts, with ${thousands(files)} unchanged files\n\n${table}`, passed: true };
}

async function percentOfCore(node: LabNode): Promise<number> {
  // Unlike the service, a slice keeps its account between the runs.
  for (const unit of ['xcatha-compare', 'xcatha-answer'])
    await node.writeFile(`/run/systemd/system/${unit}.service.d/bench.conf`, '[Service]\nSlice=bench.slice\n');
  await node.run(['systemctl', 'daemon-reload']);
  await node.run(['python3', '-c', createFiles], { timeoutMs: limit });
  await waitUntil(() => hasReadFiles(node), limit, `xcatha-compare has read the new files on ${node.name}`);
  const cpuMs = async () =>
    Number(await node.run(['systemctl', 'show', '--property=CPUUsageNSec', '--value', 'bench.slice'])) / 1e6;
  const before = await cpuMs();
  await sleep(periodMs);
  const used = (await cpuMs()) - before;
  if (!(used > 0)) throw new Error(`the CPU time of xcatha-compare.service on ${node.name} cannot be read`);
  return (100 * used) / periodMs;
}

/** New files are read once, when the next listing is due. That may be minutes later, and is not part of the cost of unchanged files. */
async function hasReadFiles(node: LabNode): Promise<boolean> {
  const { stdout } = await node.exec(['cat', `${stateDirectory}/digests.json`]);
  const { digests = {} }: ScanCache = JSON.parse(stdout || '{}');
  return Object.keys(digests).filter((name) => name.startsWith(`${directory}/`)).length === files;
}
