import { emptyLog } from '../../../../lib/cluster/state/log';
import { buildStatusReport } from '../../../../lib/commands/check/status/build-report';
import type { StatusFacts } from '../../../../lib/commands/check/status/facts';
import { statusAsMetrics } from '../../../../lib/commands/cli/metrics';
import type { Verdict } from '../../../../lib/readiness/messages';
import { judgeReadiness } from '../../../../lib/readiness/verdict';
import { drbdFacts } from '../check/drbd-samples';
import { clusterOf, lossForecast } from '../check/samples';

const ready = { node: 'mn1', state: 'ready', ageSeconds: 40, reasons: [], remarks: [] } as const;
const reason = { id: 'services-installed', severity: 'problem', evidence: 'no bind9' } as const;

/** A node that has passed its test, in a cluster in maintenance mode. */
async function inMaintenance() {
  const cluster = await clusterOf({
    mon: (text) => text.replace('maintenance-mode="false"', 'maintenance-mode="true"'),
  });
  const verdicts = new Map([
    ['mn1', { at: 960, isCompared: true, reasons: [], remarks: [], stateIds: [] } as unknown as Verdict],
  ]);
  return judgeReadiness(cluster, lossForecast(cluster), { verdicts }, 1000);
}

/** The metrics of a pair on DRBD in several states, collected at second 1000. */
export async function sampleMetrics() {
  const metrics = async (changes: Partial<StatusFacts>, pair = {}) => {
    const report = buildStatusReport({
      ...(await drbdFacts(pair)),
      log: emptyLog,
      readiness: [ready],
      lastBackup: { created: '1970-01-01T00:10:00Z', node: 'mn2', path: '/backup' },
      retrying: { known: undefined },
      actionWaits: { known: [] },
      isRetryTimerActive: { known: true },
      ...changes,
    });
    return statusAsMetrics({ ...report, since: report.state === 'running' ? 900 : undefined }, new Date(1_000_000));
  };
  return {
    healthy: await metrics({}),
    notReady: await metrics({ readiness: [{ ...ready, state: 'not-ready', reasons: [reason, reason] }] }),
    maintenance: await metrics({ readiness: await inMaintenance() }),
    oddName: await metrics({ readiness: [{ ...ready, node: 'a"b\\c\nd' }] }),
    noCluster: await metrics({ cluster: { why: 'the cluster does not answer' }, readiness: [] }),
  };
}
