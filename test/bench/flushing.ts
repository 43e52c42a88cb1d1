import { flushHookFile } from '../../lib/resources/services/xcatd/flush-hook';
import { defineImage, image } from '../cluster/sites/diskless-image';
import type { Site } from '../cluster/support/site';
import { defineComputeNodes } from './compute-nodes';
import { markdownTable } from './markdown';
import { median } from './ratio';
import type { Report } from './results';

const nodeCount = 1000;
const limit = { timeoutMs: 600_000 };

const works = {
  'nodeset for 1,000 nodes': `nodeset compute osimage=${image.name}`,
  'copy of 1 GB to /install': 'cp /var/tmp/large /install/large',
  'the same, until it is on the disk': 'cp /var/tmp/large /install/large && sync --file-system /install',
};

/** What the protection against power cuts costs: the same work with it, and without the module in xcatd and xcatha-flush.service. */
export async function measureFlushing(site: Site, rounds: number, say: (line: string) => void): Promise<Report> {
  const node = await site.waitActive();
  // The monitors would take a restart of xcatd for a failure.
  await node.run(['crm_attribute', '--name', 'maintenance-mode', '--update', 'true']);
  await defineComputeNodes(site, node, nodeCount);
  await site.xcat(node, 'chtab', 'node=compute', 'noderes.netboot=xnba', 'nodetype.arch=x86_64');
  await site.xcat(node, 'chtab', 'node=compute', `noderes.xcatmaster=${site.lab.vip}`);
  await defineImage(site, node);
  await node.run(['dd', 'if=/dev/urandom', 'of=/var/tmp/large', 'bs=1M', 'count=1000', 'conv=fsync'], limit);
  const module = await node.readFile(flushHookFile);
  const rows = Object.entries(works).map(([name, command]) => ({
    name,
    command,
    on: [] as number[],
    off: [] as number[],
  }));
  // The first nodeset creates what the later ones replace.
  await site.xcat(node, 'sh', '-c', works['nodeset for 1,000 nodes']);
  for (let round = 0; round < rounds; round++) {
    for (const side of ['off', 'on'] as const) {
      if (side === 'on') await node.writeFile(flushHookFile, module);
      else await node.run(['rm', flushHookFile]);
      await node.run(['systemctl', side === 'on' ? 'start' : 'stop', 'xcatha-flush']);
      await node.run(['systemctl', 'restart', 'xcatd'], limit);
      for (const row of rows) {
        await node.run(['sh', '-c', 'rm -f /install/large; sync --file-system /install'], limit);
        const began = performance.now();
        await site.xcat(node, 'sh', '-c', row.command);
        row[side].push((performance.now() - began) / 1000);
        say(`${row.name}, flushing ${side}: ${row[side].at(-1)?.toFixed(1)} s`);
      }
    }
  }
  const seconds = (values: readonly number[]) => `${median(values).toFixed(1)} s`;
  const text = markdownTable(
    'lrrr',
    ['work', 'with flushing', 'without', 'ratio'],
    rows.map(({ name, on, off }) => [name, seconds(on), seconds(off), (median(on) / median(off)).toFixed(2)]),
  );
  return { text, passed: true };
}
