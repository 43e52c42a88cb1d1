import { unitProcesses } from '../../host/programs/unit-processes';
import type { ActionContext } from '../../ocf/agent';
import { openRoleState } from '../../role-state/role-state';
import { lastSavedSite, saveSite } from '../../role-state/saved-site';
import { readSite } from '../../xcat/client';
import { recordGenerated } from '../data/record';
import { chooseDhcp, dhcpUnits } from '../dhcp/dhcpd';
import { type Running, recordStarted } from '../running';
import { xcatdIsUp } from '../xcatd/service';

const readLimitMs = 5000;

/**
 * Reads the site table before a monitor judges DNS or DHCP by older settings: the site may have changed its domain, moved the service to
 * other hosts, or switched to the other DHCP server. Returns whether anything has changed. @throws as readSite.
 */
export async function followSite(
  { site: known, services }: Running,
  { instance, node, deadline }: ActionContext,
): Promise<boolean> {
  if (!xcatdIsUp(known) || deadline.remaining() < 2 * readLimitMs) return false;
  const site = { ...(await readSite(deadline.within(readLimitMs))), master: known.master };
  const roleState = await openRoleState(node, deadline);
  if (!roleState) return false;
  const hasChanged = lastSavedSite() !== undefined && JSON.stringify(site) !== JSON.stringify(known);
  if (hasChanged) await saveSite(site, roleState);
  const chosen = dhcpUnits(chooseDhcp(site.dhcpBackend).backend);
  const dhcp = { name: 'dhcpd', units: chosen.filter((unit) => unitProcesses(unit).length > 0) } as const;
  const isOther = services.some(({ name, units }) => name === 'dhcpd' && units[0] !== chosen[0]);
  if (!isOther || chosen.length === 0 || dhcp.units[0] !== chosen[0]) return hasChanged;
  await recordGenerated(dhcp, roleState);
  recordStarted(instance, 'dhcpd', dhcp);
  return true;
}
