import type { ClusterStatus } from '../../cluster/state/status';
import { findDuplicateHost } from '../../host/network/neighbours';
import type { Deadline } from '../../ocf/deadline';
import { NotApplicable } from '../fact';
import type { Settings } from './settings';

/** Finds another host that answers for the virtual address. Skipped while the group runs on another node, which is meant to answer. */
export async function findDuplicateAddress(
  { ip, nic }: Settings,
  isActive: boolean,
  situation: ClusterStatus | undefined,
  deadline: Deadline,
): Promise<string | undefined> {
  const isFree = situation?.resources.every(({ nodes }) => nodes.length === 0) ?? false;
  if (nic === undefined) throw new NotApplicable('the interface is not configured');
  if (!isActive && !isFree) throw new NotApplicable('the management node may run on another node, which then answers');
  return findDuplicateHost(ip, nic, deadline, isActive);
}
