import { markdownTable } from '../bench/markdown';
import { median } from '../bench/ratio';
import { invariants, targetSeconds } from './judge';
import { byKind, isLate, type Result, type Run } from './results';

const heading = '## Results\n';

/** docs/campaign.md with another run in its last section. The method above it is written by hand. */
export function withResults(page: string, run: Run, results: readonly Result[]): string {
  const [method] = page.split(heading);
  const plot = '![Seconds to service after each fault](campaign.svg)';
  return `${method}${heading}\n${report(run, results)}\n\n${plot}\n`;
}

/** A run as Markdown. */
export function report(run: Run, results: readonly Result[]): string {
  const broken = results.filter((result) => result.broken.length > 0);
  return [
    conditions(run, results),
    summary(results),
    tableOfKinds(results),
    ...list('Broken invariants', broken),
    ...list(`Service after more than ${targetSeconds} s`, results.filter(isLate)),
  ].join('\n\n');
}

function conditions(run: Run, results: readonly Result[]): string {
  const idle = median(results.flatMap((result) => result.idle ?? []));
  return [
    `- Commit: ${run.commit}`,
    `- Command: \`${run.command}\``,
    `- Faults: ${results.length}${results.length < run.count ? ` of ${run.count}; the run was not completed` : ''}`,
    `- Set-up: \`${run.setupCommand}\``,
    `- Software: ${run.software}`,
    `- Hardware: ${run.hardware}${Number.isNaN(idle) ? '' : `; ${Math.round(idle * 100)}% idle during the median fault`}`,
  ].join('\n');
}

function summary(results: readonly Result[]): string {
  const count = (matches: (result: Result) => boolean) => results.filter(matches).length;
  const table = markdownTable(
    'lr',
    ['finding', 'faults'],
    [
      ...invariants.map((name) => [name, count(({ broken }) => broken.some(({ invariant }) => invariant === name))]),
      [`service after more than ${targetSeconds} s`, count(isLate)],
      ['cleanup of the target before a planned move', count(({ cleanedUp }) => cleanedUp.length > 0)],
    ],
  );
  const [typical, worst] = medianAndWorst(results);
  const outages = results.filter(({ seconds }) => seconds !== 0);
  const ofOutages = `\nOf the ${outages.length} faults with a time above zero, the median is ${medianAndWorst(outages)[0]}.`;
  const down = count(({ seconds }) => seconds === null);
  const upperEnd = down > 0 ? `. Service did not return unattended after ${down} of the faults` : `, worst ${worst}`;
  return `${table}\n\nTime to service: median ${typical}${upperEnd}.${outages.length > 0 ? ofOutages : ''}`;
}

function tableOfKinds(results: readonly Result[]): string {
  const rows = byKind(results).map(([kind, some]) => [
    kind,
    some.length,
    some.filter(({ broken }) => broken.length > 0).length,
    some.filter(isLate).length,
    ...medianAndWorst(some),
  ]);
  const head = ['fault', 'count', 'broke an invariant', `over ${targetSeconds} s`, 'median', 'worst'];
  return markdownTable('lrrrrr', head, rows);
}

function list(title: string, results: readonly Result[]): string[] {
  return results.length > 0 ? [`### ${title}`, results.map((result) => `- ${describe(result)}`).join('\n')] : [];
}

/** One fault in one line. */
export function describe(result: Result): string {
  const { number, kind, what, seconds, broken, cleanedUp } = result;
  return [
    `Fault ${number}, ${kind} (${what}): ${seconds === null ? 'no service' : inSeconds(seconds)}`,
    ...(isLate(result) ? ['LATE'] : []),
    ...(cleanedUp.length > 0 ? [`after a cleanup of ${cleanedUp.join(', ')} on the target`] : []),
    ...broken.map(({ invariant, detail }) => `BROKEN, ${invariant}: ${detail}`),
  ].join('; ');
}

function medianAndWorst(results: readonly Result[]): string[] {
  const times = results.map(({ seconds }) => seconds ?? Number.POSITIVE_INFINITY);
  return [median(times), Math.max(...times)].map(inSeconds);
}

function inSeconds(seconds: number): string {
  return Number.isFinite(seconds) ? `${seconds.toFixed(1)} s` : 'no recovery';
}
