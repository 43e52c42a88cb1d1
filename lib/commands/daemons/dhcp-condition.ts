import { errorText } from '../../ocf/failure';
import { correctDhcpConfiguration } from '../../resources/services/dhcp/configuration';
import { servicesInParameters } from '../../resources/services/required/managed-services';
import { activeOnlyServices } from './passive-node';

/**
 * The ExecCondition of the DHCP server: exit code 1 makes systemd skip the start. Package upgrades start the server, and on Ubuntu so does
 * xcatd. On a passive node it would answer compute nodes from stale local data. If the check fails, the start is allowed.
 * An allowed start also gets the configuration of `backend` corrected.
 */
export async function runDhcpCondition(say: (line: string) => void, backend: string | undefined): Promise<0 | 1> {
  // A mistyped parameter must not let a second server answer.
  const elsewhere = await activeOnlyServices(servicesInParameters).catch(() => undefined);
  if (elsewhere?.includes('dhcpd')) {
    say('xcatha: not started, because this node is passive and the cluster runs DHCP on the active node');
    return 1;
  }
  try {
    for (const line of await correctDhcpConfiguration(backend)) say(line);
  } catch (error) {
    say(`xcatha: the configuration was not corrected: ${errorText(error)}`);
  }
  return 0;
}
