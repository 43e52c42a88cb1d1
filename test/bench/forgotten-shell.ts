import type { Site } from '../cluster/support/site';
import { openShell } from '../cluster/support/terminal-shell';
import { defineComputeNodes } from './compute-nodes';
import { whereStarted } from './groups';
import { markdownTable } from './markdown';
import { isFailure, judgeAbsolute, verdictCell } from './ratio';
import { figureNames, type Report, seconds } from './results';
import { takeOver } from './takeovers';

/** The most that the shell may add to a move. */
const limitSeconds = 5;

/**
 * Times planned moves of a pair with --device, without and with an interactive shell in the shared directory. A round is a move in each
 * direction of either kind. Our group must be running.
 */
export async function measureForgottenShell(site: Site, rounds: number, say: (line: string) => void): Promise<Report> {
  const known = await defineComputeNodes(site, await whereStarted(site, 'ours'), 1);
  const move = async (hasShell: boolean) => {
    if (hasShell) await openShell(await whereStarted(site, 'ours'), 'forgotten', site.directory);
    const { started } = await takeOver({ site }, 'ours', 'planned move', known);
    say(`  planned move ${hasShell ? 'with' : 'without'} a shell: started in ${started.toFixed(1)} s`);
    return started;
  };
  const thereAndBack = async (hasShell: boolean) => ((await move(hasShell)) + (await move(hasShell))) / 2;

  // The first start on the second node has more to do than later ones.
  await move(false);
  const without: number[] = [];
  const withShell: number[] = [];
  for (let round = 0; round < rounds; round++) {
    without.push(await thereAndBack(false));
    withShell.push(await thereAndBack(true));
  }
  return shellReport(without, withShell);
}

function shellReport(without: readonly number[], withShell: readonly number[]): Report {
  const added = withShell.map((value, round) => value - without[round]);
  const judgement = judgeAbsolute(added, limitSeconds);
  const head = ['takeover', 'without the shell', 'with it', 'added', 'limit', 'result'];
  const cells = [
    `planned move, ${figureNames.started}`,
    seconds(without),
    seconds(withShell),
    seconds(added),
    `≤ ${limitSeconds} s`,
    verdictCell(judgement),
  ];
  const title = 'A planned move with `--device` and a forgotten shell';
  return { text: `### ${title}\n\n${markdownTable('lrrrrl', head, [cells])}`, passed: !isFailure(judgement) };
}
