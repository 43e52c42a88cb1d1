import type { Site } from '../cluster/support/site';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { defineComputeNodes } from './compute-nodes';
import { whereStarted } from './groups';
import { markdownTable } from './markdown';
import { isFailure, judgeAbsolute, verdictCell } from './ratio';
import { figureNames, type Report, seconds } from './results';
import { takeOver } from './takeovers';

const counts = { accounts: 10_000, sources: 1000, changed: 10 };
/** The most that they may add to each outage, in seconds. */
const limits = { xcat: 0.5, dns: 0 };

type Outages = Record<keyof typeof limits, number[]>;

/**
 * Times planned moves of a pair without accounts and sources of synclists, and with many, of which a few change before each move. A round
 * is a move in each direction. Our group must be running.
 */
export async function measureMovingFiles(site: Site, rounds: number, say: (line: string) => void): Promise<Report> {
  const known = await defineComputeNodes(site, await whereStarted(site, 'ours'), 1);
  let moves = 0;
  const move = async (hasMany: boolean) => {
    const mark = `move${moves++}`;
    const from = await whereStarted(site, 'ours');
    if (hasMany) await change(from, mark);
    // This saves and lists the changes, which would otherwise overlap with the move.
    for (const node of [from, site.other(from)]) await node.exec(['xcatha-setup', 'check'], { timeoutMs: 240_000 });
    const times = await takeOver({ site }, 'ours', 'planned move', known);
    say(`  planned move ${hasMany ? 'with' : 'without'} them: ${times.xcat.toFixed(1)} s without xcatd`);
    const search = `cat /etc/passwd /srv/sources/* | grep -c ${mark}`;
    const arrived = hasMany && Number((await site.other(from).exec(['sh', '-c', search])).stdout);
    if (hasMany && arrived !== 2 * counts.changed) throw new Error(`only ${arrived} changes have moved`);
    return times;
  };
  const series = async (hasMany: boolean): Promise<Outages> => {
    // The first start on the second node has more to do than later ones.
    await move(hasMany);
    const outages: Outages = { xcat: [], dns: [] };
    for (let round = 0; round < rounds; round++) {
      const [there, back] = [await move(hasMany), await move(hasMany)];
      for (const figure of ['xcat', 'dns'] as const) outages[figure].push((there[figure] + back[figure]) / 2);
    }
    return outages;
  };

  const without = await series(false);
  await addMany(site, await whereStarted(site, 'ours'));
  return report(without, await series(true));
}

async function addMany(site: Site, active: LabNode): Promise<void> {
  const accounts = `for n in $(seq 20001 ${20_000 + counts.accounts}); do
      echo "u$n:x:$n:$n::/home/u$n:/bin/sh" >&3; echo "u$n:hash$n:1::::::" >&4; echo "u$n:x:$n:" >&5; echo "u$n:!::" >&6
    done 3>>/etc/passwd 4>>/etc/shadow 5>>/etc/group 6>>/etc/gshadow`;
  const sources = `mkdir /srv/sources; for n in $(seq ${counts.sources}); do seq $n 2000 >/srv/sources/$n; done`;
  for (const node of site.lab.nodes) await node.run(['sh', '-ec', `${accounts}; ${sources}`]);
  await active.writeFile('/install/compute.synclist', '/etc/passwd /etc/group /etc/shadow /srv/sources/* -> /etc/\n');
  await site.xcat(active, 'chtab', 'imagename=compute', 'osimage.synclists=/install/compute.synclist');
  const search = ['grep', '-q', '/srv/sources/1', `${site.directory}/.xcatha/luggage/host-files/index.json`];
  await waitUntil(async () => (await active.exec(search)).code === 0, 240_000, 'the sources are saved');
}

async function change(active: LabNode, mark: string): Promise<void> {
  const script = `for n in $(seq ${counts.changed}); do usermod -c ${mark} u$((20000 + n)); echo ${mark} >/srv/sources/$n; done`;
  await active.run(['sh', '-ec', script], { timeoutMs: 240_000 });
}

function report(without: Outages, withMany: Outages): Report {
  const results = (['xcat', 'dns'] as const).map((figure) => {
    const added = withMany[figure].map((value, round) => value - without[figure][round]);
    const judgement = judgeAbsolute(added, limits[figure]);
    const times = [without[figure], withMany[figure], added].map(seconds);
    return {
      judgement,
      cells: [`planned move, ${figureNames[figure]}`, ...times, `≤ ${limits[figure]} s`, verdictCell(judgement)],
    };
  });
  const head = ['takeover', 'without them', 'with them', 'added', 'limit', 'result'];
  const table = markdownTable(
    'lrrrrl',
    head,
    results.map(({ cells }) => cells),
  );
  const title = 'A planned move with 10,000 accounts and 1,000 sources of a synclist';
  return { text: `### ${title}\n\n${table}`, passed: !results.some(({ judgement }) => isFailure(judgement)) };
}
