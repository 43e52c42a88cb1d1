import { appendFileSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Reporter } from '../../../../lib/changes/runner/reporter';
import { runStage } from '../../../../lib/changes/runner/runner';
import { type AffectedDir, affectedDirs } from '../../../../lib/commands/cli/caller-directories';
import { ChangeRunner } from '../../../../lib/commands/cli/change-runner';
import { removalAsJson, removalPlanAsJson } from '../../../../lib/commands/cli/json';
import { runChild } from '../../../../lib/host/programs/child';
import { run } from '../../../../lib/host/programs/run';
import { Deadline, waitUntil } from '../../../../lib/ocf/deadline';

// A command for the driver's tests: driven-command DIRECTORY WORD... It notes what it does in DIRECTORY/events, and switches
// DIRECTORY/install. Its children wait until DIRECTORY/go exists; with the word "slow-plan", so does its planning.

const [directory = '', ...words] = process.argv.slice(2);
const [events, go] = [join(directory, 'events'), join(directory, 'go')];
const effect = (['ended', 'obstacle'] as const).find((one) => words.includes(one)) ?? 'left-behind';
const switches: AffectedDir[] = affectedDirs(effect, [join(directory, 'install')]);
const limitMs = 120_000;

// With the word "hurried", five minutes pass in a moment.
if (words.includes('hurried')) {
  const usual = setTimeout;
  globalThis.setTimeout = ((work, ms) => usual(work, ms === 5 * 60_000 ? 100 : ms)) as typeof setTimeout;
}

function note(event: string): void {
  appendFileSync(events, `${event}\n`);
}

async function step(reporter: Reporter, stop: AbortSignal): Promise<void> {
  const wait = [
    '-c',
    'echo waiting >>"$1"; until test -e "$2" || ! test -e "$1"; do sleep 0.05; done',
    'sh',
    events,
    go,
  ];
  const children = await Promise.all([
    run('sh', wait, { timeoutMs: limitMs }),
    runChild(['sh', ...wait], undefined, limitMs),
  ]);
  reporter.warn('found on the way');
  if (words.includes('fail')) throw new Error('the step has failed');
  note(`children: ${children.map((child) => 'code' in child && child.code)}; interrupted: ${stop.aborted}`);
}

async function command(driver: ChangeRunner): Promise<void> {
  note(`planning in ${process.cwd()}`);
  if (words.includes('early')) driver.warnOfCallers(switches);
  if (words.includes('slow-plan')) await waitUntil(() => existsSync(go), Deadline.in(limitMs));
  // More than any pipe or terminal buffers.
  if (words.includes('flood')) driver.session.stdout.write(`${'x'.repeat(2_000_000)}\n`);
  if (words.includes('second')) await driver.carryOut({ name: 'the first change', plan: '', run: async () => {} });
  await driver.carryOut({
    name: 'the test',
    plan: 'the plan\n',
    warnings: ['planned'],
    switches,
    question: 'Run it?',
    mayRunUnattended: !words.includes('harmful'),
    run: (reporter, stop) => runStage(reporter, { number: 1, total: 1, title: 'the step' }, () => step(reporter, stop)),
    closing: 'done',
    planAsJson: (warnings) => removalPlanAsJson('mn1', [], undefined, warnings),
    result: { ids: ['step'], asJson: (reporter, error) => removalAsJson('mn1', reporter, error) },
  });
  note('finished');
}

const flags = { yes: words.includes('yes'), json: words.includes('json'), dryRun: words.includes('dry-run') };
void ChangeRunner.run('driven', flags, command).then(() => {
  note(`exit ${process.exitCode ?? 0}`);
  process.exit();
});
