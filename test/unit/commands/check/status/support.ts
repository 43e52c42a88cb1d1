import { emptyLog } from '../../../../../lib/cluster/state/log';
import { buildStatusReport } from '../../../../../lib/commands/check/status/build-report';
import { describeStatus } from '../../../../../lib/commands/cli/status';

export const plain = { write: () => {}, interactive: false, colour: false, columns: 80 };

/** The report of `status` for the facts of `check`. */
export function statusOf(facts, lastBackup = undefined) {
  const quiet = { retrying: { known: undefined }, actionWaits: { known: [] }, isRetryTimerActive: { known: true } };
  return buildStatusReport({ ...facts, ...quiet, log: emptyLog, lastBackup });
}

/** What `status` prints, as one line. */
export function statusText(facts, lastBackup = undefined): string {
  return describeStatus(statusOf(facts, lastBackup), plain, new Date()).replace(/\s+/g, ' ');
}

/** An edit of the CIB, after which the deep monitor of xcat-services on mn2 has published this reason. */
export function degradedMonitor(reason: string) {
  const pair = `<nvpair name="xcatha-degraded-xcat-services-60000" value="${reason}"/>`;
  return (text: string) => text.replace('</status>', `<node_state uname="mn2">${pair}</node_state>$&`);
}
