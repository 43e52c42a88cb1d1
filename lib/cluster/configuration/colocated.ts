import { ipFamily } from '../../host/network/ip-address';
import { network, vip } from './resources';

// Resources outside the group that follow the management node are recognised by their ids. A further address is a part of the management
// node, which is not active without it. A unit only depends on the management node.

/** The id of an address's resource. An id cannot contain the colons of IPv6. */
export function addressResourceId(ip: string): string {
  return `${vip.name}-${ip.replaceAll(':', '-')}`;
}

export function isAddressId(id: string): boolean {
  return id.startsWith(`${vip.name}-`) && ipFamily(id.slice(vip.name.length + 1).replaceAll('-', ':')) !== undefined;
}

/** A systemd service of the site that runs with the management node. */
export interface SiteUnit {
  /** Without `.service`. */
  readonly name: string;
  /** Whether the management node moves if this unit cannot run on the active node. */
  readonly critical: boolean;
}

/** The prefix of the units' resource ids. */
export const unitIdPrefix = 'xcat-unit-';

export function unitResourceId(name: string): string {
  return `${unitIdPrefix}${name.replaceAll('@', '_')}`;
}

/** Whether a resource is a part of the management node that is registered outside the group. */
export function isUngroupedCoreId(id: string): boolean {
  return id === network.name || isAddressId(id);
}

/** Whether a resource with this id follows the management node. */
export function isColocatedId(id: string): boolean {
  return isUngroupedCoreId(id) || id.startsWith(unitIdPrefix);
}
