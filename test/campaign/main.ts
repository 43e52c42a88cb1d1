import { randomInt } from 'node:crypto';
import { join } from 'node:path';
import { describeCommit, describeHardware, describeSoftware } from '../bench/environment';
import { natural, oneOf } from '../bench/settings';
import { type EngineName, engineNames } from '../cluster/support/databases';
import { Site } from '../cluster/support/site';
import { onInterrupt } from '../lab/interrupt';
import { projectRoot } from '../lab/paths';
import { Campaign, type FaultReport, siteChoices } from './campaign';
import { describe, report } from './report';
import { loadRun, newRunDirectory, saveResult, saveRun } from './results';

/** Injects random faults into live pairs. Prints a line for each fault and a report at the end. Exit code 1 when an invariant broke. */
async function main(environment: NodeJS.ProcessEnv): Promise<number> {
  const engine = oneOf<EngineName>('DATABASE', environment.DATABASE || 'sqlite', engineNames);
  const attach = oneOf('ATTACH', environment.ATTACH || 'bind', ['bind', 'symlink']);
  const pairs = natural('PAIRS', environment.PAIRS || '1');
  const seed = environment.SEED || String(randomInt(1_000_000));
  const queue = environment.ONLY
    ? [natural('ONLY', environment.ONLY)]
    : Array.from({ length: natural('COUNT', environment.COUNT || '150') }, (_, index) => index + 1);
  const extent = environment.ONLY ? `ONLY=${queue[0]}` : `COUNT=${queue.length}`;
  const command = `make campaign SEED=${seed} ${extent} PAIRS=${pairs} DATABASE=${engine} ATTACH=${attach}`;
  const run = { seed, count: queue.length, commit: describeCommit(), command, hardware: describeHardware() };
  const directory = newRunDirectory(join(projectRoot(), 'build/campaign'), seed);
  say(`${command}\nresults: ${directory}`);

  // An interrupt takes the labs down, which must not be recorded as the result of a fault.
  let isInterrupted = false;
  onInterrupt(() => {
    isInterrupted = true;
  });
  const began = performance.now();
  const next = () => (isInterrupted ? undefined : queue.shift());

  /** Sets a pair up and takes faults from the queue until there is none left, or the pair is beyond repair. */
  async function usePair(name: string): Promise<void> {
    const site = await Site.fresh(name, (line) => say(`${name}: ${line}`), { ...siteChoices, engine, attach });
    try {
      for (const node of site.lab.nodes) await site.setUp(node.name);
      saveRun(directory, { ...run, setupCommand: site.setupCommand.join(' '), software: await describeSoftware(site) });
      const campaign = await Campaign.begin(site);
      for (let number = next(); number !== undefined; number = next()) {
        const { result, log, isHealthy } = await campaign.suffer(seed, number).catch(aborted(number));
        if (isInterrupted) break;
        saveResult(directory, result, log);
        say(`${((performance.now() - began) / 60_000).toFixed(1).padStart(5)} min  ${name}: ${describe(result)}`);
        if (!isHealthy) break;
      }
      await campaign.end().catch((error: Error) => say(`${name}: ${error.message}`));
    } finally {
      await site.lab.down();
    }
  }

  const workers = Array.from({ length: Math.min(pairs, queue.length) }, async (_, index) => {
    const name = `campaign-${process.pid}-${index + 1}`;
    while (queue.length > 0 && !isInterrupted) await usePair(name);
  });
  await Promise.all(workers.map((worker) => worker.catch((error: Error) => say(`a pair failed: ${error.message}`))));
  const saved = loadRun(directory);
  say(`\n${report(saved.run, saved.results)}\n\nmake campaign-report RUN=${directory} writes this to docs/campaign.md`);
  return saved.results.length === run.count && saved.results.every(({ broken }) => broken.length === 0) ? 0 : 1;
}

/** An error in the campaign itself leaves the fault unverified and the pair in an unknown state. */
function aborted(number: number): (error: Error) => FaultReport {
  return ({ message, stack = '' }) => {
    const broken = [{ invariant: 'not verified', detail: message }] as const;
    const result = { number, kind: 'aborted', what: 'error in the campaign', seconds: null, broken, cleanedUp: [] };
    return { result, log: stack, isHealthy: false };
  };
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}

main(process.env).then(
  (code) => process.exit(code),
  (error: unknown) => {
    process.stderr.write(`campaign: ${error instanceof Error ? error.message : String(error)}\n`);
    process.exit(1);
  },
);
