import { registeredParameters } from '../cluster/state/group';
import { lockHolder } from '../host/lock';
import { isEnabledAtBoot } from '../host/programs/units';
import { attachmentState } from '../host/storage/attachment';
import { Deadline } from '../ocf/deadline';
import { messageOf } from '../ocf/failure';
import { savedCib } from '../pacemaker/access';
import { pacemakerRuns } from '../pacemaker/installation';
import { correctDhcpConfiguration } from '../services/dhcp/configuration';
import { requestedByParameters, serviceResources } from '../services/required/role-services';
import { configuredSettings } from '../site/facts/settings';
import { lockFile } from '../site/journal';
import { attachedSet } from '../xcat/attached';
import { isSetUp } from '../xcat/records/local-set';

/**
 * The ExecCondition of the DHCP server: exit code 1 makes systemd skip the start. Package upgrades start the server, and on Ubuntu so does
 * xcatd. On a passive node it would answer compute nodes from stale local data. If the check fails, the start is allowed.
 * An allowed start also gets the configuration of `backend` corrected. The units of earlier releases pass none, and run the role `dhcp`.
 */
export async function dhcpConditionCode(say: (line: string) => void, backend?: string): Promise<0 | 1> {
  if (await isLeftToActiveNode().catch(() => false)) {
    say('xcatha: not started, because this node is passive and the cluster runs DHCP on the active node');
    return 1;
  }
  try {
    if (backend !== undefined) for (const line of await correctDhcpConfiguration(backend)) say(line);
  } catch (error) {
    say(`xcatha: the configuration was not corrected: ${messageOf(error)}`);
  }
  return 0;
}

async function isLeftToActiveNode(): Promise<boolean> {
  if (attachedSet() !== undefined || !isSetUp()) return false;
  // A rollback or removal restarts the node's own services.
  if (lockHolder(lockFile) !== undefined) return false;
  if (!pacemakerRuns() && !(await isEnabledAtBoot('pacemaker', Deadline.in(10_000)))) return false;
  const cib = await savedCib();
  // Check the mounts and links too, because the agents' run state is in another directory if Pacemaker sets HA_RSCTMP.
  if (configuredSettings(cib)?.attachments.some((one) => attachmentState(one) === 'attached')) return false;
  const parameters = (cib && registeredParameters(cib)) ?? {};
  return serviceResources.some((id) => id in parameters && requestedByParameters(parameters[id]).includes('dhcpd'));
}
