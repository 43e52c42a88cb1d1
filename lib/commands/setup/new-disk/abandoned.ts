import { hasDiskMounts, unmountDisks } from '../../../changes/transfer/disk-copy';
import { deleteDiskConstraints, diskChangeXpath, nodeChangingDisk } from '../../../cluster/change/new-disk';
import { mayTimerAct } from '../../../cluster/state/retry-conditions';
import { lockHolder, withLock } from '../../../host/lock';
import { locks } from '../../../host/run-state';
import { queryCib, runTool, thisNode } from '../../../pacemaker/access';
import { clusterState } from '../../../pacemaker/crm-mon';

// A change of the shared disk whose command was killed, or whose node has left the cluster, must not keep the management node stopped.

/** A new disk that hangs must not keep the retry timer from its other work. */
const unmountMs = 20_000;

/** For xcatha-retry.timer. @throws as endAbandonedChange. */
export async function watchDiskChange(log: (line: string) => void): Promise<void> {
  const hasBegun =
    hasDiskMounts() || (await runTool('cibadmin', ['--query', '--xpath', diskChangeXpath], {})).code === 0;
  if (!hasBegun || lockHolder(locks.setup) !== undefined) return;
  await withLock(locks.setup, async () => {
    const cib = await queryCib();
    if (!(await mayTimerAct(cib, nodeChangingDisk(cib)))) await unmountDisks(unmountMs);
    else if (await endAbandonedChange())
      log('a change of the shared disk has ended early: its constraints were deleted');
  });
}

/** The caller holds the set-up's lock. Returns whether there were constraints to delete. @throws Failure `cluster-*`; as unmountDisks. */
export async function endAbandonedChange(): Promise<boolean> {
  const node = nodeChangingDisk(await queryCib());
  const isAbandoned = node !== undefined && (node === (await thisNode()) || !(await isOnline(node)));
  if (isAbandoned) await deleteDiskConstraints();
  await unmountDisks(unmountMs);
  return isAbandoned;
}

async function isOnline(node: string): Promise<boolean> {
  return (await clusterState([])).nodes.some(({ name, online, unclean }) => name === node && online && !unclean);
}
