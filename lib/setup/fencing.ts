import { examineFencing, type FencingRequest } from '../cluster/change/fencing-requirements';
import { differingParameters, requireStorableDevices } from '../cluster/change/read-back';
import { plannedFencing } from '../cluster/configuration/arbiter';
import { exposedSecretWarnings, type FenceRequest, strippedValueWarnings } from '../cluster/configuration/fencing';
import { unusedDevices } from '../cluster/fencing/gaps';
import { isArbitrated } from '../cluster/fencing/plan';
import { remedyText } from '../findings/remedy';
import type { Deadline } from '../ocf/deadline';
import type { SetupOptions } from '../options';
import { type Cib, findResource } from '../pacemaker/cib';
import { fenceId } from '../pacemaker/fencing/devices';
import { levelsFor, readFencing } from '../pacemaker/fencing/topology';

/**
 * Checks the fencing that the registration will lead to, and returns warnings.
 * @throws Failure `fence-unknown`, `no-fencing`, `value-altered`, `bad-option` (2).
 */
export async function reviewFencing(
  cib: Cib,
  requested: readonly FenceRequest[],
  options: SetupOptions & Pick<FencingRequest, 'unlisted'>,
  deadline: Deadline,
): Promise<string[]> {
  const { ip, directory, fencing, nodes, unlisted } = options;
  const { fences } = await examineFencing(cib, { fences: requested, noFencing: !fencing, nodes, unlisted });
  const added = fences.filter(({ node }) => !findResource(cib, fenceId(node)));
  await requireStorableDevices(added, { ip, directory }, { deadline });
  return [...(options.fences ?? []).flatMap(exposedSecretWarnings), ...fencingWarnings(cib, fences)];
}

/** Returns warnings about devices that will not have the effect that the administrator expects. */
export function fencingWarnings(cib: Cib, fences: readonly FenceRequest[]): string[] {
  const kept = fences.flatMap((fence) => {
    const id = fenceId(fence.node);
    const device = findResource(cib, id);
    if (!device) return [];
    const differing = differingParameters(fence, cib).join(', ');
    if (device.attributes.type === fence.agent && !differing) return [];
    const detail = differing && `, with another ${differing}`;
    return `--fence ${fence.node}: the cluster has ${id} already, which stays as it is${detail}: change it with ${remedyText({ edit: id })}`;
  });
  const planned = plannedFencing(readFencing(cib), fences);
  const unused = planned.nodes.flatMap(({ name }) =>
    unusedDevices(planned, name)
      .filter(
        ({ id }) => levelsFor(planned, name).some(isArbitrated) || fences.some(({ node }) => fenceId(node) === id),
      )
      .map(
        ({ id }) => `the fencing levels of ${name} do not name ${id}, so Pacemaker will not use it: add a level for it`,
      ),
  );
  return [...kept, ...fences.flatMap(strippedValueWarnings), ...unused];
}
