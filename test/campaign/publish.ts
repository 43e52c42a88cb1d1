import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { projectRoot } from '../lab/paths';
import { plot } from './plot';
import { withResults } from './report';
import { latestRunDirectory, loadRun } from './results';

/** Writes a run, finished or not, into docs/campaign.md and docs/campaign.svg. */
function publish(directory: string): void {
  const { run, results } = loadRun(directory);
  const page = join(projectRoot(), 'docs/campaign.md');
  const caption = `${results.length} random faults: seconds from the end of the fault to service. Orange: an invariant broke.`;
  writeFileSync(join(projectRoot(), 'docs/campaign.svg'), plot(results, caption));
  writeFileSync(page, withResults(readFileSync(page, 'utf8'), run, results));
  process.stdout.write(`${directory}: wrote ${results.length} faults to docs/campaign.md and docs/campaign.svg\n`);
}

try {
  publish(process.env.RUN || latestRunDirectory(join(projectRoot(), 'build/campaign')));
} catch (error) {
  process.stderr.write(`campaign-report: ${(error as Error).message}\n`);
  process.exitCode = 1;
}
