import { setTimeout as sleep } from 'node:timers/promises';
import { status } from '../cluster/support/readiness-steps';
import type { Site } from '../cluster/support/site';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { limit, whereStarted } from './groups';
import { markdownTable } from './markdown';
import { isFailure, judgeAbsolute, verdictCell } from './ratio';
import { type Report, seconds } from './results';

const file = '/etc/rsyslog.d/bench.conf';
const source = '/srv/bench.conf';
/** In seconds. */
const limits = {
  '`status` shows a change on the active node': 30,
  '`status` shows its repair on the passive node': 30,
  '`check` on the active node': 5,
  '`check` on the passive node': 5,
  'a move is refused because of a conflict': 5,
};

/** Times how soon the verdicts follow a change, and the commands that ask the other host. Our group must be running. */
export async function measureVerdicts(site: Site, rounds: number): Promise<Report> {
  const active = await whereStarted(site, 'ours');
  const passive = site.other(active);
  const becomes = async (state: string) => {
    // The attribute is cheaper to ask than `status`, which would compete with the test.
    const isShown = async () =>
      (
        await active.exec(['attrd_updater', '--query', '--name', 'xcatha-ready', '--node', passive.name])
      ).stdout.includes(state === 'ready' ? '"yes"' : '"no:');
    await waitUntil(isShown, limit, state);
    if ((await status(active)).state !== state) throw new Error(`status does not say ${state}`);
  };
  const check = (node: LabNode) => node.exec(['xcatha-setup', 'check'], { timeoutMs: limit });
  await active.writeFile('/install/bench.synclist', `${source} -> ${source}\n`);
  await site.xcat(active, 'chtab', 'imagename=bench', 'osimage.synclists=/install/bench.synclist');
  await active.writeFile(source, 'first\n');
  await check(active);
  await becomes('ready');

  const times = Object.keys(limits).map((): number[] => []);
  const timed = async (row: number, work: () => Promise<unknown>) => {
    const began = performance.now();
    await work();
    times[row].push((performance.now() - began) / 1000);
  };
  for (let round = 0; round < rounds; round++) {
    const text = `local5.* /var/log/round${round}\n`;
    await timed(0, () => active.writeFile(file, text).then(() => becomes('not-ready')));
    await timed(1, () => passive.writeFile(file, text).then(() => becomes('ready')));
    await timed(2, () => check(active));
    await timed(3, () => check(passive));
    await passive.writeFile(source, `only here ${round}\n`);
    await timed(4, async () => {
      const { stderr } = await active.exec(['xcatha-failover', '--deactivate', '--dry-run'], { timeoutMs: limit });
      if (!stderr.includes('synclists-differ')) throw new Error(`the move is not refused: ${stderr}`);
    });
    await passive.run(['rm', source]);
    await check(active);
    await becomes('ready');
    // So that the next change falls elsewhere in the timers' period.
    await sleep(7000 * (round + 1));
  }
  const rows = Object.entries(limits).map(([what, most], row) => {
    const judgement = judgeAbsolute(times[row], most);
    return { judgement, cells: [what, seconds(times[row]), `≤ ${most} s`, verdictCell(judgement)] };
  });
  const table = markdownTable(
    'lrrl',
    ['on an idle pair', 'time', 'limit', 'result'],
    rows.map(({ cells }) => cells),
  );
  return {
    text: `### How current the verdicts are\n\n${table}`,
    passed: !rows.some(({ judgement }) => isFailure(judgement)),
  };
}
