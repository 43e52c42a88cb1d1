import { updateOwnedUnits } from '../../host/programs/owned-units';
import { disableAtBoot } from '../../host/programs/units';
import type { ActionContext } from '../../ocf/agent';
import type { Deadline } from '../../ocf/deadline';
import { messageOf } from '../../ocf/failure';
import type { Log } from '../../ocf/log';
import type { Running } from '../running';
import { ownedUnitNames, type ServiceInstance, serviceNamesOf } from '../selection';
import { updateTftp } from '../tftp';
import { roleOwnedUnits } from '../unit-settings';

/** For the deep monitor: keeps the units of healthy services under the cluster's control. Failures are only logged. */
export async function maintainUnits({ services, site }: Running, { deadline, log }: ActionContext): Promise<void> {
  await keepDisabled(services, deadline, log);
  if (serviceNamesOf(services).includes('tftp')) {
    await updateTftp(site, deadline).catch((error: unknown) => log.warning(messageOf(error)));
  }
  if (!serviceNamesOf(services).includes('xcatd')) return;
  // After an upgrade of xcatha, services that keep running have the drop-ins of the earlier release.
  await updateOwnedUnits(deadline, roleOwnedUnits()).catch((error: unknown) =>
    log.warning(`the drop-ins of the cluster's units were not updated: ${messageOf(error)}`),
  );
}

/** Some of xCAT's commands enable what they start. At its next boot this node would serve beside the active one. Never throws. */
export async function keepDisabled(services: readonly ServiceInstance[], deadline: Deadline, log: Log): Promise<void> {
  try {
    const disabled = await disableAtBoot(ownedUnitNames(services), deadline);
    if (disabled.length > 0) log.info(`${disabled.join(', ')}: disabled at boot; the cluster manages them`);
  } catch (error) {
    log.warning(`services may start at boot: ${messageOf(error)}`);
  }
}
