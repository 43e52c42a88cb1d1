import { ReturnCode } from '../../ocf/return-codes';
import { type Cib, findResource, primitives } from '../../pacemaker/cib';
import { withoutCloneSuffix } from '../../pacemaker/crm-mon';
import { pingId } from '../configuration/model';
import { resourceDefinitions } from '../configuration/resources';
import { addressResourceIds, colocatedIds, registeredUnits } from './colocated';
import { storageIds } from './dependencies';
import { endedOperations, isProbe } from './history';

// Pacemaker probes each resource once when a node joins. "Not installed" then bans the resource from that node until it is probed again.
// It is no failure: crm_mon shows it only once the resource can run nowhere, and neither a cleanup nor failure-timeout clears it.

/** The primitives without which a node cannot take over. */
export function requiredPrimitiveIds(cib: Cib): string[] {
  return [
    ...resourceDefinitions.map(({ name }) => name),
    ...addressResourceIds(cib),
    ...registeredUnits(cib).flatMap(({ id, critical }) => (critical ? [id] : [])),
    ...storageIds(cib),
  ].filter((id) => findResource(cib, id));
}

/** The essential primitives, and all others that serve the management node. */
export function relatedPrimitiveIds(cib: Cib): string[] {
  const helpers = primitives(cib).flatMap(({ attributes: { id = '', class: kind } }) =>
    kind === 'stonith' || id === pingId ? [id] : [],
  );
  return [...new Set([...requiredPrimitiveIds(cib), ...colocatedIds(cib), ...helpers])];
}

/** Those of `ids` that their last probe has banned from a node. An invalid parameter has the same effect. */
export function idsBannedByProbe(cib: Cib, node: string, ids: readonly string[]): string[] {
  const bans: readonly number[] = [ReturnCode.installed, ReturnCode.arguments];
  const probes = endedOperations(cib).filter((one) => one.node === node && isProbe(one) && bans.includes(one.code));
  return ids.filter((id) => probes.some(({ resource }) => withoutCloneSuffix(resource) === id));
}
