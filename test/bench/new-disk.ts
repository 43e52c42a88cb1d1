import { SanDisk } from '../cluster/support/san-disk';
import { Site } from '../cluster/support/site';
import { type Adopter, fillInstall, large, small } from './adoption';
import { limit as timeoutMs } from './groups';
import { waitIdle } from './idle';
import { markdownTable } from './markdown';
import { isFailure, judge, judgementCells, judgementColumns } from './ratio';
import { figureNames, type Report, seconds } from './results';
import { type Service, Watch } from './watch';

/** A change of the shared disk, and for how many seconds a client outside got no answer. */
export interface DiskChange extends Readonly<Record<Service, number>> {
  readonly data: Adopter;
}

const limit = 1.2;
const directory = '/srv/xcat';
const paths = [SanDisk.path, '/dev/new'];

/** Moves a pair back and forth between two disks, each time to an empty file system. Adds each result as soon as it is known. */
export async function measureDiskChanges(changes: DiskChange[], rounds: number, say: (line: string) => void) {
  const words = ['--device', SanDisk.path, '--fstype', 'ext4', '--serve-at-once'];
  const site = await Site.fresh('bench', say, { directory, words });
  const disks: SanDisk[] = [];
  try {
    const [mn1, mn2] = site.lab.nodes;
    for (const path of paths) disks.push(await SanDisk.attach(site.lab, path, '8G'));
    await mn2.run(['mkdir', directory]);
    await mn1.run(['mount', SanDisk.path, directory]);
    for (const { name } of [mn1, mn2]) await site.setUp(name);
    await site.waitActive('mn1');
    for (const data of [small, large]) {
      await mn1.run(['python3', '-c', fillInstall, `${data.megabytes}`, `${data.files}`], { timeoutMs });
      for (let round = 0; round < rounds; round++) {
        const path = paths[(changes.length + 1) % 2];
        await mn1.run(['mkfs.ext4', '-qF', '-E', 'lazy_itable_init=0,lazy_journal_init=0', path], { timeoutMs });
        await waitIdle(site);
        const watch = Watch.begin(site, { name: site.fullName, address: site.lab.vip });
        await watch.served(timeoutMs);
        const since = Date.now();
        await mn1.run(['xcatha-setup', '--device', path, '--yes'], { timeoutMs });
        await watch.servedAgain(since, timeoutMs);
        watch.end();
        const change = { data, dns: watch.without('dns', since), xcat: watch.without('xcat', since) };
        say(`${data.megabytes} MB to ${path}: ${change.dns} s without DNS, ${change.xcat} s without xcatd`);
        changes.push(change);
      }
    }
  } finally {
    await site.lab.down();
    for (const disk of disks) await disk.detach();
  }
}

export function diskChangeReport(changes: readonly DiskChange[]): Report {
  const rows = (['dns', 'xcat'] as const).map((service) => {
    const [little, much] = [small, large].map((data) =>
      changes.filter((change) => change.data === data).map((change) => change[service]),
    );
    return { cells: [figureNames[service], seconds(little), seconds(much)], judgement: judge(much, little, limit) };
  });
  const sizes = [small, large].map(({ megabytes, files }) => `${megabytes} MB in ${files} files`);
  const text = markdownTable(
    'lrrrrrl',
    ['a change of the shared disk', ...sizes, ...judgementColumns],
    rows.map(({ cells, judgement }) => [...cells, ...judgementCells(judgement)]),
  );
  return { text, passed: !rows.some(({ judgement }) => isFailure(judgement)) };
}
