import { groupId } from '../../cluster/configuration/model';
import { type Finding, listText, problem } from '../../findings/finding';
import { onlyIf, remedy } from '../../findings/remedy';
import { findResource, isStoppedByRole, metaOf } from '../../pacemaker/cib';
import type { Cluster } from '../facts/cluster';

// A member's own target-role overrides that of its group. `crm resource restart` leaves one behind, and a later `crm resource stop` of the
// group removes it only after a question on a terminal.

/** Names the members that keep running although the group has been stopped. */
export function incompleteStopFinding({ cib, situation }: Pick<Cluster, 'cib' | 'situation'>): Finding | undefined {
  if (!isStoppedByRole(findResource(cib, groupId))) return undefined;
  const hasOwnRole = (id: string) => /^started$/i.test(metaOf(findResource(cib, id))['target-role'] ?? '');
  const ids: string[] = [];
  for (const { id, nodes } of situation.resources.filter(({ group }) => group === groupId)) {
    // A member that stops takes all later ones with it, whatever their target-role.
    if (nodes.length === 0 || !hasOwnRole(id)) break;
    ids.push(id);
  }
  if (ids.length === 0) return undefined;
  const deletions = ids.map((id) => `crm_resource --resource ${id} --force --meta --delete-parameter target-role`);
  // By the time it is pasted, a member's target-role may be all that keeps it stopped.
  const isStopped = `crm_resource --resource ${groupId} --meta --get-parameter target-role | grep -qix stopped`;
  const command = onlyIf(isStopped, deletions.join(' && '), `${groupId} is not stopped`);
  return problem(
    `the stop of ${groupId} is incomplete, because of target-role=Started on ${listText(ids)}`,
    remedy`to complete the stop, run ${command}`,
  );
}
