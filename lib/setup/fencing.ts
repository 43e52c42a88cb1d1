import { examineFencing } from '../cluster/change/fencing-requirements';
import { differingParameters, rehearseDevices } from '../cluster/change/read-back';
import { plannedFencing } from '../cluster/configuration/arbiter';
import { exposedSecrets, type FenceRequest, strippedValues } from '../cluster/configuration/fencing';
import { fenceId } from '../cluster/fencing/devices';
import { unusedDevices } from '../cluster/fencing/gaps';
import { readFencing } from '../cluster/fencing/topology';
import { type Cib, findResource } from '../cluster/state/cib';
import type { Deadline } from '../ocf/deadline';
import type { SetupOptions } from './options';

/**
 * Checks the fencing that the registration will lead to, and returns warnings. Each node does this before its first change, although
 * only the last one registers. @throws Failure `fence-unknown`, `no-fencing`, `value-altered`, `bad-option` (2).
 */
export async function reviewFencing(
  cib: Cib,
  requested: readonly FenceRequest[],
  options: SetupOptions,
  deadline: Deadline,
): Promise<string[]> {
  const { ip, directory, fencing, nodes } = options;
  const { fences } = await examineFencing(cib, { fences: requested, noFencing: !fencing, nodes });
  const added = fences.filter(({ node }) => !findResource(cib, fenceId(node)));
  await rehearseDevices(added, { ip, directory }, { deadline });
  return [...(options.fences ?? []).flatMap(exposedSecrets), ...fencingWarnings(cib, fences)];
}

/** Where a requested device will not have the effect that the administrator expects. */
export function fencingWarnings(cib: Cib, fences: readonly FenceRequest[]): string[] {
  const planned = plannedFencing(readFencing(cib), fences);
  return fences.flatMap((fence) => {
    const id = fenceId(fence.node);
    const warnings: string[] = [];
    if (findResource(cib, id)) {
      const differing = differingParameters(fence, cib).join(', ');
      const detail = differing && `, with another ${differing}`;
      warnings.push(
        `the cluster has ${id} already, which stays as it is${detail}: change it there, or delete it first`,
      );
    }
    const ignoring = planned.nodes.filter(({ name }) =>
      unusedDevices(planned, name).some((device) => device.id === id),
    );
    if (ignoring.length > 0) {
      const names = ignoring.map(({ name }) => name).join(', ');
      warnings.push(
        `your fencing levels for ${names} do not name ${id}, so Pacemaker will not use it: add a level for it`,
      );
    }
    return [...warnings.map((text) => `--fence ${fence.node}: ${text}`), ...strippedValues(fence)];
  });
}
