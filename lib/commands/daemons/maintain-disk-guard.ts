import { deviceToGuard } from '../../cluster/state/disk';
import { lockHolder } from '../../host/lock';
import { locks } from '../../host/run-state';
import type { Deadline } from '../../ocf/deadline';
import { readOnDiskCib } from '../../pacemaker/access';
import { hasGuard, reportGuard, updateGuard } from '../../resources/shared-data/disk-guard';
import { isSetUp } from '../../xcat/records/local-data-set';

/** Makes the guard of the shared disk follow the cluster's configuration, and sets a flag that was lost. @throws as updateGuard. */
export async function maintainDiskGuard(deadline: Deadline): Promise<void> {
  const cib = await readOnDiskCib();
  if (!cib || !isSetUp() || lockHolder(locks.setup) !== undefined) return;
  const hadGuard = hasGuard();
  await updateGuard(deviceToGuard(cib), deadline);
  if (hadGuard || hasGuard()) await reportGuard();
}
