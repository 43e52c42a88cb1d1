import type { Site } from '../cluster/support/site';
import type { LabNode } from '../lab';
import { markdownTable } from './markdown';
import type { Report } from './results';
import { timeCommand, writeTables } from './tables';

const nodeCounts = [1000, 10_000];
const ratioLimit = 0.5;
const destination = '/root/backups';
const root = '/install/netboot/bench/rootimg';
const limit = { timeoutMs: 3_600_000 };

/** An image of 2 GB in 40,000 files, most of them small. */
const makeImage = `
import os
block = os.urandom(1 << 21)
for n in range(40000):
    directory = f'${root}/usr/{n // 400}/{n // 10}'
    os.makedirs(directory, exist_ok=True)
    with open(f'{directory}/{n}', 'wb') as file:
        file.write(block if n % 50 == 0 else block[:8000])`;

/** The files that nodeset writes for each node. */
const makeBootFiles = `
import os, sys
for directory in ['/tftpboot/xcat/xnba/nodes', '/tftpboot/pxelinux.cfg']:
    os.makedirs(directory, exist_ok=True)
    for n in range(int(sys.argv[1])):
        with open(f'{directory}/n{n + 1}', 'w') as file:
            file.write('#!gpxe\\n#boot\\nexit\\n')`;

async function usedMiB(node: LabNode): Promise<number> {
  return Number.parseInt(await node.run(['sh', '-c', `mkdir -p ${destination}; du -sk ${destination}`]), 10) / 1024;
}

/** Times the backup of a site with an edited image: its first night, later ones without a change, and one after a small edit. */
export async function measureBackup(site: Site, say: (line: string) => void): Promise<Report> {
  const active = await site.waitActive();
  await active.run(['python3', '-c', makeImage], limit);
  await active.writeFile('/install/bench.pkglist', 'vim\n');
  const image = [
    'osimage.provmethod=netboot',
    'linuximage.pkglist=/install/bench.pkglist',
    'linuximage.rootimgdir=/install/netboot/bench',
  ];
  await site.xcat(active, 'chtab', 'imagename=bench', ...image);

  const rows: string[][] = [];
  const night = async (name: string, nodes: number, stockSeconds: number) => {
    const before = await usedMiB(active);
    const { seconds, peakMiB } = await timeCommand(active, ['xcatha-setup', 'backup', destination]);
    const space = (await usedMiB(active)) - before;
    const ratio = seconds / stockSeconds;
    const figures = [
      `${seconds.toFixed(1)} s`,
      `${stockSeconds.toFixed(1)} s`,
      ratio.toFixed(2),
      `${peakMiB.toFixed(0)} MiB`,
      `${space.toFixed(0)} MiB`,
    ];
    rows.push([name, nodes.toLocaleString('en'), ...figures]);
    say(`  ${rows.at(-1)?.join(', ')}`);
    return ratio;
  };

  const ratios: number[] = [];
  for (const nodes of nodeCounts) {
    for (const file of await writeTables(active, '/root', nodes)) await site.xcat(active, 'tabrestore', file);
    await active.run(['python3', '-c', makeBootFiles, String(nodes)], limit);
    await active.run(['sync', '-f', '/install/'], limit);
    const { seconds } = await timeCommand(active, ['dumpxCATdb', '-p', `/root/dump-${nodes}`]);
    if (nodes === nodeCounts[0]) await night('the first', nodes, seconds);
    ratios.push(await night('no image has changed', nodes, seconds));
    await active.writeFile(`${root}/usr/0/0/1`, `edited with ${nodes} nodes\n`);
    await night('one file was edited', nodes, seconds);
  }

  const passed = ratios.every((ratio) => ratio <= ratioLimit);
  const text = [
    `### The nightly backup on ${site.engine.name}, with an edited image of 2 GB`,
    markdownTable('lrrrrrr', ['night', 'nodes', 'time', 'dumpxCATdb', 'ratio', 'peak memory', 'new space'], rows),
    `Limit of the ratio when no image has changed: ${ratioLimit}${passed ? '' : ', MISSED'}.`,
  ];
  return { text: text.join('\n\n'), passed };
}
