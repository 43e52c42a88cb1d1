import { toClusterStatus } from '../../lib/cluster/state/status';
import { parseClusterState } from '../../lib/pacemaker/crm-mon';

/** The situation in recorded XML of crm_mon. */
export async function parseSituation(text: string) {
  const situation = toClusterStatus(await parseClusterState(text));
  // readClusterStatus would ping the address.
  return situation.absentNode ? { ...situation, isAddressUp: false } : situation;
}
