import { registeredParameters } from '../../cluster/state/group';
import { lockHolder } from '../../host/lock';
import { isEnabledAtBoot } from '../../host/programs/units';
import { locks } from '../../host/run-state';
import { sharedPathState } from '../../host/storage/shared-path';
import { configuredSettings } from '../../inspection/facts/settings';
import { Deadline } from '../../ocf/deadline';
import { readOnDiskCib } from '../../pacemaker/access';
import { pacemakerRuns } from '../../pacemaker/installation';
import type { ServiceName } from '../../resources/services/catalogue';
import { serviceResources, surelyRequested } from '../../resources/services/required/managed-services';
import { dataSetInUse } from '../../xcat/attached-data';
import { isSetUp } from '../../xcat/records/local-data-set';

/** Whether this node is set up, and has its own data in xCAT's directories. Needs no running cluster. Throws system errors. */
export async function isPassive(): Promise<boolean> {
  if (dataSetInUse() !== undefined || !isSetUp()) return false;
  // Check the mounts and links too, because the agents' run state is in another directory if Pacemaker sets HA_RSCTMP.
  return !configuredSettings(await readOnDiskCib())?.attachments.some((one) => sharedPathState(one) === 'attached');
}

/** The services that the cluster runs elsewhere, if this is a passive node. Works before Pacemaker has started. Throws system errors. */
export async function activeOnlyServices(select = surelyRequested): Promise<ServiceName[]> {
  if (!(await isPassive())) return [];
  // A rollback or removal restarts the node's own services.
  if (lockHolder(locks.setup) !== undefined) return [];
  if (!pacemakerRuns() && !(await isEnabledAtBoot('pacemaker', Deadline.in(10_000)))) return [];
  const cib = await readOnDiskCib();
  const parameters = (cib && registeredParameters(cib)) ?? {};
  return serviceResources.flatMap((id) => (id in parameters ? select(parameters[id]) : []));
}
