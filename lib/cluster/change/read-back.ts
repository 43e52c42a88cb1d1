import { Failure } from '../../ocf/failure';
import { type ClusterAccess, queryCib, runToolOk } from '../../pacemaker/access';
import type { Cib } from '../../pacemaker/cib';
import { fenceId, lacksUnfencing, readDevices } from '../../pacemaker/fencing/devices';
import type { FenceRequest } from '../configuration/fencing';
import { buildModel } from '../configuration/model';
import { render } from '../configuration/render';
import type { GroupOptions } from '../configuration/resources';
import { draftPatch } from './draft';

// Reads fencing devices back after writing them. Otherwise a password that was altered on its way into the CIB would be noticed only when a
// fencing fails.

/** The parameters of a requested device that the CIB has with another value, or not at all. */
export function differingParameters({ node, params }: FenceRequest, cib: Cib): string[] {
  const stored = readDevices(cib).find(({ id }) => id === fenceId(node))?.params ?? {};
  return Object.keys(params).filter((name) => stored[name] !== params[name]);
}

/** Verifies that the CIB has these devices exactly as requested. The error contains no values. @throws Failure `value-altered`. */
export function requireValues(fences: readonly FenceRequest[], cib: Cib): void {
  for (const fence of fences) {
    const id = fenceId(fence.node);
    const stored = readDevices(cib, { [id]: fence.traits }).find((device) => device.id === id);
    const altered = [
      ...differingParameters(fence, cib),
      ...(stored && lacksUnfencing(stored) ? ['meta provides'] : []),
    ];
    if (altered.length === 0) continue;
    const advice = 'use only ASCII characters in the value, and check the templates if you have your own';
    throw new Failure('value-altered', `${altered.join(', ')} of ${id} did not arrive in the CIB unchanged: ${advice}`);
  }
}

/** Loads devices into an empty configuration, to see whether this node's Pacemaker can store them. @throws Failure `value-altered`. */
export async function requireStorableDevices(
  fences: readonly FenceRequest[],
  options: GroupOptions,
  access: ClusterAccess,
): Promise<void> {
  if (fences.length === 0) return;
  const { stdout: empty } = await runToolOk('cibadmin', ['--empty'], access);
  await draftPatch(empty, access, async (draft) => {
    const input = render(buildModel(options, { fences }), 'cib');
    await runToolOk('cibadmin', ['--modify', '--allow-create', '--xml-pipe'], draft.access, { input });
    requireValues(fences, await queryCib(draft.access));
  });
}
