import { plannedFencing } from '../cluster/configuration/arbiter';
import { exposedSecretWarnings, readFence, strippedValueWarnings } from '../cluster/configuration/fencing';
import { inspectDevice } from '../cluster/fencing/traits';
import { queryCib } from '../pacemaker/access';
import { fenceId, isArbiterId } from '../pacemaker/fencing/devices';
import { defaultFencing, readFencing } from '../pacemaker/fencing/topology';

/**
 * Returns the fencing configuration for `generate`. It works without the fence agents and without a cluster, but uses them if available,
 * because levels that omitted the cluster's existing devices would disable those.
 */
export async function fencingToGenerate(texts: readonly string[]) {
  const requested = texts.map(readFence);
  if (requested.length === 0) return { fences: [], existing: defaultFencing, warnings: [] };
  const fences = await Promise.all(requested.map(async (fence) => ({ ...fence, traits: await inspectDevice(fence) })));
  const live = await queryCib().then(readFencing, () => defaultFencing);
  const printed = fences.map(({ node }) => fenceId(node));
  const existing = {
    ...live,
    levels: [],
    devices: live.devices.filter(({ id }) => !printed.includes(id) && !isArbiterId(id)),
  };
  const warnings = [...texts.flatMap(exposedSecretWarnings), ...fences.flatMap(strippedValueWarnings)];
  if (live.levels.length > 0) {
    warnings.push(
      'the cluster has fencing levels, which loading this replaces or duplicates: xcatha-setup --fence keeps them',
    );
  } else if (existing.devices.length > 0) {
    warnings.push("the levels name the cluster's own fencing devices too: after loading, run xcatha-setup check");
  }
  const kinds = plannedFencing(existing, fences).devices.map(({ kind }) => kind);
  if (!kinds.includes('power')) {
    warnings.push(
      'none of these devices powers a node off, so a fenced node keeps the virtual address: add one that does',
    );
  }
  return { fences, existing, warnings };
}
