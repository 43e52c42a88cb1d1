import { buildStatusReport, type StatusFacts } from '../../../lib/check/status/report';
import { statusAsMetrics } from '../../../lib/cli/metrics';
import { emptyLog } from '../../../lib/cluster/state/log';
import { drbdLook } from '../check/drbd-samples';

const ready = { node: 'mn1', state: 'ready', ageSeconds: 40, reasons: [], remarks: [] } as const;
const reason = { id: 'services-installed', severity: 'problem', evidence: 'no bind9' } as const;

/** The metrics of a pair on DRBD in several states, collected at second 1000. */
export async function sampleMetrics() {
  const metrics = async (changes: Partial<StatusFacts>, pair = {}) => {
    const report = buildStatusReport({
      ...(await drbdLook(pair)),
      log: emptyLog,
      readiness: [ready],
      lastBackup: { created: '1970-01-01T00:10:00Z', node: 'mn2', path: '/backup' },
      retrying: { known: undefined },
      leaseWaits: { known: [] },
      isRetryTimerActive: { known: true },
      ...changes,
    });
    return statusAsMetrics({ ...report, since: report.state === 'running' ? 900 : undefined }, new Date(1_000_000));
  };
  const inMaintenance = (text: string) => text.replace('maintenance-mode="false"', 'maintenance-mode="true"');
  return {
    healthy: await metrics({}),
    notReady: await metrics({ readiness: [{ ...ready, state: 'not-ready', reasons: [reason, reason] }] }),
    maintenance: await metrics({}, { mon: inMaintenance }),
    oddName: await metrics({ readiness: [{ ...ready, node: 'a"b\\c\nd' }] }),
    noCluster: await metrics({ cluster: { why: 'the cluster does not answer' }, readiness: [] }),
  };
}
