import { lockHolder } from '../../../host/lock';
import { findProcesses } from '../../../host/programs/process-search';
import { runOk } from '../../../host/programs/run';
import { selfCommand } from '../../../host/programs/self';
import { locks } from '../../../host/run-state';
import { Deadline, waitUntil } from '../../../ocf/deadline';
import { queryCib } from '../../../pacemaker/access';
import { classifyMoves, clearMove, hasRecordedConstraint } from '../constraint';
import { withFailoverLock } from '../failover';

// A drill may run unattended, and cannot clear its move constraint if it is killed. A transient unit outside the login session does that.

/** Starts the guard for the drill that holds this node's failover lock. @throws Failure as runOk. */
export async function startCleanupUnit(): Promise<void> {
  const properties = ['Restart=on-failure', 'RestartSec=10', 'StartLimitIntervalSec=1h', 'StartLimitBurst=30'];
  await runOk('systemd-run', [
    `--unit=xcatha-drill-${process.pid}`,
    '--description=Clear the move constraint of a killed xCAT failover drill',
    '--collect',
    ...[...properties, 'IgnoreOnIsolate=yes', 'SyslogIdentifier=xcatha-failover'].map(
      (property) => `--property=${property}`,
    ),
    // Through env: under SELinux, systemd may not execute a file in a library directory.
    '/usr/bin/env',
    ...selfCommand(['drill-guard']),
  ]);
}

/**
 * Waits until the drill has ended, then clears any constraint that it left. @throws Failure `locked`, `cluster-down`, `constraint-stays`.
 */
export async function cleanUpAfterDrill(log: (line: string) => void): Promise<void> {
  // The command that sets the constraint outlives a drill that is killed.
  const hasEnded = (): boolean =>
    lockHolder(locks.failover) === undefined &&
    findProcesses((words) => /^crm_resource --(move|ban) /.test(words)).length === 0;
  await waitUntil(hasEnded, Deadline.in(Number.POSITIVE_INFINITY), 1000);
  if (!hasRecordedConstraint()) return;
  await withFailoverLock(async () => {
    for (const constraint of classifyMoves(await queryCib()).leftovers) {
      await clearMove(constraint);
      log(`the drill did not finish: cleared ${constraint.id}; xcatha-setup status shows the active node`);
    }
  });
}
