import { Deadline, raceTimeout } from '../../ocf/deadline';
import { errorText, succeeds } from '../../ocf/failure';
import { dataSetInUse } from '../../xcat/attached-data';

// What the timers do on each node. Each duty loads its code when it runs, and usually finds nothing to do.

type Say = (line: string) => void;

interface Duty {
  /** The active node is the one that has the shared data attached. */
  readonly role: 'active' | 'passive' | 'any';
  /** How long the later duties wait for it. One that can be cut short ends at that deadline. */
  readonly budgetMs: number;
  readonly run: (say: Say, deadline: Deadline) => Promise<unknown>;
}

interface TimerRun {
  /** Less than the TimeoutStartSec of its service. */
  readonly runMs: number;
  /** If it says no, all duties are skipped. */
  readonly mayHaveWork?: () => Promise<boolean>;
  /** In their order. */
  readonly duties: Readonly<Record<string, Duty>>;
}

/** Except for the NFS exports, these change nothing that Pacemaker manages, and so run in maintenance mode too. */
export const compareRun: TimerRun = {
  runMs: 170_000,
  duties: {
    /** Starts the responder, if xcatha-answer.path has not. */
    questions: {
      role: 'any',
      budgetMs: 15_000,
      async run(_say, deadline) {
        if (!(await (await import('../../readiness/questions.js')).isQuestionWaiting())) return;
        const { runOk } = await import('../../host/programs/run.js');
        await runOk('systemctl', ['start', '--no-block', 'xcatha-answer.service'], { deadline });
      },
    },
    'guard of the shared disk': {
      role: 'any',
      budgetMs: 30_000,
      run: async (_say, deadline) => (await import('./maintain-disk-guard.js')).maintainDiskGuard(deadline),
    },
    /** Withdraws those that an upgrade of xCAT has added, but not in maintenance mode. */
    'NFS exports': {
      role: 'passive',
      budgetMs: 60_000,
      run: async (say, deadline) => (await import('./passive-exports.js')).withdrawStaleExports(say, deadline),
    },
    'announcement of the takeover': {
      role: 'active',
      budgetMs: 20_000,
      run: async (_say, deadline) => (await import('./readiness-duties.js')).announceTakeover(deadline),
    },
    'report and readiness test': {
      role: 'any',
      budgetMs: 150_000,
      run: async (say, deadline) => (await import('./readiness-duties.js')).reportAndTest('timer', say, deadline),
    },
    'verdicts of the passive nodes': {
      role: 'active',
      budgetMs: 20_000,
      run: async (_say, deadline) => (await import('./readiness-duties.js')).watchVerdicts(deadline),
    },
    /** Starts their update after an upgrade of xCAT. xcat-shareddata reports storage that fails. */
    "files of xCAT's packages": {
      role: 'active',
      budgetMs: 20_000,
      async run(_say, deadline) {
        if (!(await import('../../readiness/comparison/refresh.js')).isServing()) return;
        const { updateInBackground } = await import('../../resources/services/packaged-files/schedule.js');
        await succeeds(updateInBackground(deadline));
      },
    },
    /** Reports files that were written while the set-up switched a path. */
    'unmerged files': {
      role: 'any',
      budgetMs: 20_000,
      async run(say) {
        const { pathsWithBaseline, unmergedFilesText } = await import('../../xcat/records/baselines.js');
        if (pathsWithBaseline().some((side) => unmergedFilesText(side) === undefined))
          await (await import('./unmerged-files.js')).reportUnmergedFiles(say);
      },
    },
    /** Serves the set-up of a host that has not joined. */
    relay: {
      role: 'active',
      budgetMs: 80_000,
      async run(_say, deadline) {
        const { serveRequests } = await import('../../changes/runner/relay/channel.js');
        const handlers = () => import('../setup/relay/requests.js');
        await serveRequests(async (node, request) => (await handlers()).handleRequest(node, request), deadline);
      },
    },
  },
};

/** None of these changes the cluster in maintenance mode (cluster/state/retry-conditions.ts). */
export const retryRun: TimerRun = {
  runMs: 110_000,
  mayHaveWork: async () => (await import('./retry-due.js')).mayRetryTimerHaveWork(),
  duties: {
    'change of the shared disk': {
      role: 'any',
      budgetMs: 40_000,
      run: async (say) => (await import('../setup/new-disk/abandoned.js')).watchDiskChange(say),
    },
    'retry of failed resources': {
      role: 'any',
      budgetMs: 60_000,
      run: async (say) => (await import('./retry.js')).retryFailedResources(say),
    },
    'resumption of monitors': {
      role: 'any',
      budgetMs: 60_000,
      run: async (say) => (await import('./resume-monitors.js')).resumeMonitors(say),
    },
  },
};

/** One run of xcatha-compare.timer or xcatha-retry.timer. A duty that fails or hangs does not keep the others from running. */
export async function runDuties({ runMs, mayHaveWork, duties }: TimerRun, say: Say): Promise<void> {
  const whole = Deadline.in(runMs);
  if (mayHaveWork && !(await mayHaveWork())) return;
  const begun: Promise<unknown>[] = [];
  for (const [name, { role, budgetMs, run }] of Object.entries(duties)) {
    if (role !== 'any' && role !== (dataSetInUse() ? 'active' : 'passive')) continue;
    const deadline = whole.within(budgetMs);
    const work = run(say, deadline).catch((error: unknown) => say(`${name}: ${errorText(error)}`));
    begun.push(work);
    await raceTimeout(work, deadline.remaining(), undefined);
  }
  await Promise.all(begun);
}
