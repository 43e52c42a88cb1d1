import type { Deadline } from '../../ocf/deadline';
import { dhcpUnits, wantedDhcp } from '../../services/dhcp/dhcpd';
import { kea } from '../../services/dhcp/kea';
import { packageOf } from '../../services/packages';
import { isEnabled, siteOf } from '../../xcat/client';
import { unitNames } from '../../xcat/distribution';
import { NotApplicable } from '../fact';
import { readOwnTable } from './site-table';

/** The package of Kea's DDNS server, if this node's xCAT needs it and it is not installed. @throws as readOwnTable. */
export async function missingKeaDdns(deadline: Deadline): Promise<string | undefined> {
  const [server, ...others] = dhcpUnits('kea');
  if (server === undefined) throw new NotApplicable('Kea is not installed');
  const candidates = unitNames(kea.ddnsServer);
  if (others.some((unit) => candidates.includes(unit))) return undefined;
  const rows = await readOwnTable('site', deadline);
  const { dhcpBackend, externalDhcp } = siteOf(rows);
  const usesDdns = rows.filter(isEnabled).some(({ key, value }) => key === 'dnshandler' && value?.includes('ddns'));
  if (wantedDhcp(dhcpBackend) !== 'kea' || externalDhcp || !usesDdns)
    throw new NotApplicable('xCAT does not use Kea with DDNS');
  // From the same source as the server: the distribution's packages, or ISC's.
  return packageOf(server.replace('dhcp4', 'dhcp-ddns'));
}
