import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type EngineName, engineNames } from '../cluster/support/databases';
import { LoopDisk } from '../cluster/support/loop-disk';
import { Site } from '../cluster/support/site';
import { onInterrupt } from '../lab/interrupt';
import { projectRoot } from '../lab/paths';
import { type Adoption, adopters, adoptionReport, measureAdoption } from './adoption';
import { measureBackup } from './backup';
import { installLastRelease, measureComparison, prepareComparison } from './comparison';
import { busyCores, describeCommit, describeHardware, describeSoftware } from './environment';
import { measureFlushing } from './flushing';
import { measureForgottenShell } from './forgotten-shell';
import { measureLargeHostsFile } from './hosts-file';
import { measureMonitors, monitorReport } from './monitors';
import { measureMovingFiles } from './moving-files';
import { type DiskChange, diskChangeReport, measureDiskChanges } from './new-disk';
import { devicePair, labPair, type Pair, quickStartPair, type Recipe } from './pairs';
import { plot } from './plot';
import { measureIncidents } from './quick-start';
import { type Incident, quickStartReport } from './quick-start-report';
import { bothSides, type Report, type Takeover, takeoverReport } from './results';
import { natural, oneOf } from './settings';
import { measureStatus } from './status';
import { defineStormNodes, measureStorms } from './storm';
import { allTimings, type Storm, stormReport } from './storm-report';
import { measureTableRestore } from './tables';
import { type Extent, measureTakeovers } from './takeovers';
import { measureVerdicts } from './verdicts';

/**
 * Compares xcatha with the stock agents: the cost of monitors, how long a takeover keeps clients waiting, and what it does to booting
 * nodes. Also measures the outage of the set-up. Prints the tables of docs/performance.md, and progress on standard error. Exit code 1
 * when a limit is missed by more than the spread.
 */
async function bench(environment: NodeJS.ProcessEnv): Promise<number> {
  const engine = oneOf<EngineName>('DATABASE', environment.DATABASE || 'sqlite', engineNames);
  // The group of stock agents has no database server.
  const possible =
    engine === 'sqlite'
      ? [
          'quick-start',
          'monitors',
          'comparison',
          'verdicts',
          'status',
          'takeover',
          'hosts',
          'files',
          'shell',
          'storm',
          'flush',
          'tables',
          'backup',
          'adoption',
          'disk',
        ]
      : ['monitors', 'tables', 'backup', 'adoption'];
  const parts = environment.PART ? environment.PART.split(',').map((part) => oneOf('PART', part, possible)) : possible;
  const counts = new Set((environment.NODES || '1,10000').split(',').map((count) => natural('NODES', count)));
  const extent = {
    nodeCounts: [...counts].sort((one, other) => one - other),
    rounds: natural('ROUNDS', environment.ROUNDS || '3'),
    sides: oneOf('STOCK', environment.STOCK || 'yes', ['yes', 'no']) === 'yes' ? bothSides : (['ours'] as const),
  };
  const stormTimings = environment.TIMINGS ? [oneOf('TIMINGS', environment.TIMINGS, allTimings)] : allTimings;

  const began = performance.now();
  const say = (line: string) => {
    const minutes = ((performance.now() - began) / 60_000).toFixed(1);
    process.stderr.write(`${minutes.padStart(5)} min  ${line}\n`);
  };
  const commit = describeCommit();
  const reports: Report[] = [];
  const onPair = async (
    { choices, setUp, labName = 'bench' }: Recipe,
    measure: (pair: Pair) => Promise<void>,
    prepare?: (site: Site) => Promise<unknown>,
  ) => {
    const busy = await busyCores();
    if (busy > 0.25) say(`${busy.toFixed(1)} cores are busy: other work on this machine distorts the results`);
    const site = await Site.fresh(labName, say, { engine, ...choices });
    try {
      await prepare?.(site);
      const pair = await setUp(site);
      // The first start regenerates DNS and DHCP, and must be over before anything else.
      await site.waitActive();
      await site.waitServed();
      print(`Commit ${commit}, ${describeHardware()}, ${await describeSoftware(site)}. Rounds: ${extent.rounds}.`);
      await measure(pair);
    } finally {
      await site.lab.down();
    }
  };
  const note = (report: Report) => {
    print(report.text);
    reports.push(report);
  };

  /** Prints a part's tables when it ends: after an error or a signal too, with what was measured until then. */
  const collect = async <T>(reportOn: (results: readonly T[]) => Report, measure: (results: T[]) => Promise<void>) => {
    const results: T[] = [];
    const stopListening = onInterrupt(() => {
      print(reportOn(results).text);
      stopListening();
      // A lab that is listening too takes itself down first.
      if (process.listenerCount('SIGTERM') === 0) process.exit(1);
    });
    try {
      await measure(results);
    } finally {
      stopListening();
      note(reportOn(results));
    }
    return results;
  };

  if (parts.includes('quick-start')) {
    await collect<Incident>(
      (incidents) => quickStartReport(incidents, extent.sides),
      (incidents) =>
        onPair(quickStartPair, async (pair) => {
          for await (const incident of measureIncidents(pair, extent, say)) incidents.push(incident);
        }),
    );
  }
  if (parts.includes('monitors') || parts.includes('takeover')) {
    await onPair(labPair, async ({ site }) => {
      if (parts.includes('monitors')) {
        say('measuring monitors');
        note(monitorReport(await measureMonitors(site, extent.rounds)));
      }
      if (!parts.includes('takeover')) return;
      const measured = await collect<Takeover>(
        (takeovers) => takeoverReport(takeovers, extent.nodeCounts),
        async (takeovers) => {
          for await (const takeover of measureTakeovers(site, extent, say)) takeovers.push(takeover);
        },
      );
      if (extent.nodeCounts.length > 1) say(`plot: ${writePlot(measured, extent)}`);
    });
  }
  // On a pair of its own: the hosts would keep the long list of files for minutes, which would slow the first takeovers.
  if (parts.includes('comparison')) {
    const lastReleasePair = { ...labPair, choices: { withoutXcatha: true }, labName: 'bench-last' };
    const prepareLast = (site: Site) => installLastRelease(site).then(() => prepareComparison(site));
    const besideLast = (ours: Pair) =>
      onPair(lastReleasePair, async (last) => note(await measureComparison(ours.site, last.site)), prepareLast);
    await onPair(labPair, besideLast, prepareComparison);
  }
  if (parts.includes('verdicts')) {
    await onPair(labPair, async ({ site }) => note(await measureVerdicts(site, extent.rounds)));
  }
  if (parts.includes('status')) {
    await onPair(labPair, async ({ site }) => note(await measureStatus(site, extent)));
  }
  // On a pair of its own: the added lines stay in the history of /etc/hosts, which each later takeover of our group would read.
  if (parts.includes('hosts')) {
    await onPair(labPair, async ({ site }) => note(await measureLargeHostsFile(site, extent.rounds, say)));
  }
  if (parts.includes('files')) {
    await onPair(labPair, async ({ site }) => note(await measureMovingFiles(site, extent.rounds, say)));
  }
  if (parts.includes('shell')) {
    await onPair(devicePair, async ({ site }) => note(await measureForgottenShell(site, extent.rounds, say)));
  }
  if (parts.includes('storm')) {
    await collect<Storm>(
      (storms) => stormReport(storms, stormTimings, extent.sides),
      async (storms) => {
        const measure = async (pair: Pair) => {
          for await (const storm of measureStorms(pair, extent, say)) storms.push(storm);
        };
        for (const timings of stormTimings)
          await onPair(timings === 'site' ? quickStartPair : labPair, measure, defineStormNodes);
      },
    );
  }
  if (parts.includes('flush')) {
    await onPair(
      { ...labPair, choices: { directory: '/srv/xcat' } },
      async ({ site }) => note(await measureFlushing(site, extent.rounds, say)),
      (site) => LoopDisk.mount(site, '4G'),
    );
  }
  if (parts.includes('tables')) {
    const pair = { ...labPair, choices: { movedBy: 'setup' } } as const;
    await onPair(pair, async ({ site }) => note(await measureTableRestore(site, say)));
  }
  if (parts.includes('backup')) {
    const pair = { ...labPair, choices: { movedBy: 'setup' } } as const;
    await onPair(pair, async ({ site }) => note(await measureBackup(site, say)));
  }
  if (parts.includes('adoption')) {
    print(`Commit ${commit}, ${describeHardware()}. Rounds: ${extent.rounds}.`);
    await collect<Adoption>(
      (adoptions) => adoptionReport(adoptions, engine),
      async (adoptions) => {
        for (let round = 0; round < extent.rounds; round++)
          for (const adopter of adopters) adoptions.push(await measureAdoption(adopter, engine, say));
      },
    );
  }
  if (parts.includes('disk')) {
    print(`Commit ${commit}, ${describeHardware()}. Rounds: ${extent.rounds}.`);
    await collect<DiskChange>(diskChangeReport, (changes) => measureDiskChanges(changes, extent.rounds, say));
  }
  return reports.every(({ passed }) => passed) ? 0 : 1;
}

/** Returns the file's path. */
function writePlot(takeovers: readonly Takeover[], { nodeCounts, rounds }: Extent): string {
  const xcat = process.env.LAB_XCAT ? 'xCAT' : 'a stand-in for xCAT';
  const caption = `Measured from outside the nodes, with ${xcat} on SQLite; medians of ${rounds}.`;
  const file = join(projectRoot(), 'build/takeover.svg');
  writeFileSync(file, plot(takeovers, nodeCounts, caption));
  return file;
}

function print(paragraph: string): void {
  process.stdout.write(`${paragraph}\n\n`);
}

bench(process.env).then(
  (code) => {
    process.exitCode = code;
  },
  (error: unknown) => {
    process.stderr.write(`bench: ${error instanceof Error ? error.message : String(error)}\n`);
    process.exitCode = 1;
  },
);
