import { examineFencing } from '../cluster/change/fencing-requirements';
import { plannedFencing } from '../cluster/configuration/arbiter';
import type { FenceRequest } from '../cluster/configuration/fencing';
import { fenceId } from '../cluster/fencing/devices';
import { unusedDevices } from '../cluster/fencing/gaps';
import { deviceOf, type Fencing } from '../cluster/fencing/topology';
import type { Cib } from '../cluster/state/cib';
import type { SetupOptions } from './options';

/**
 * Checks the fencing that the registration will lead to, and returns warnings. Each node does this before its first change, although
 * only the last one registers. @throws Failure `fence-unknown`, `no-fencing`.
 */
export async function reviewFencing(
  cib: Cib,
  requested: readonly FenceRequest[],
  options: SetupOptions,
): Promise<string[]> {
  const request = { fences: requested, noFencing: !options.fencing, nodes: options.nodes };
  const { existing, fences } = await examineFencing(cib, request);
  return fencingWarnings(existing, fences);
}

/** Where a requested device will not have the effect that the administrator expects. */
export function fencingWarnings(existing: Fencing, fences: readonly FenceRequest[]): string[] {
  const planned = plannedFencing(existing, fences);
  return fences.flatMap(({ node }) => {
    const id = fenceId(node);
    const ignoring = planned.nodes
      .map(({ name }) => name)
      .filter((name) => unusedDevices(planned, name).some((device) => device.id === id));
    const kept = `the cluster has ${id} already, which stays as it is: change it there, or delete it first`;
    const unused = `your fencing levels for ${ignoring.join(', ')} do not name ${id}, so Pacemaker will not use it: add a level for it`;
    return [...(deviceOf(existing, id) ? [kept] : []), ...(ignoring.length > 0 ? [unused] : [])].map(
      (text) => `--fence ${node}: ${text}`,
    );
  });
}
