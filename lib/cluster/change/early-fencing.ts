import { type ClusterAccess, queryCib, runToolOk } from '../../pacemaker/access';
import { type Cib, fencingState, primitives } from '../../pacemaker/cib';
import type { FenceRequest } from '../configuration/fencing';
import { buildModel } from '../configuration/model';
import { render } from '../configuration/render';
import type { GroupOptions } from '../configuration/resources';
import { applyPatch, backUpCib, type Draft, draftPatch } from './draft';
import { requireValues } from './read-back';

/** Whether Pacemaker starts no resource at all, because fencing is on and there is no device. */
export function waitsForFencing(cib: Cib): boolean {
  return fencingState(cib).enabled && !primitives(cib).some(({ attributes }) => attributes.class === 'stonith');
}

/**
 * Registers fencing devices before the group, in one atomic step, or turns fencing off if there are none. The arbiter and the levels are
 * registered later, with the group. Returns the path of the CIB backup. @throws Failure `cluster-refused`, `value-altered`.
 */
export async function registerFencing(fences: readonly FenceRequest[], options: GroupOptions): Promise<string> {
  const cib = await queryCib();
  const model = buildModel(options, { fences });
  const patch = await draftPatch(cib.text, {}, async (draft) => {
    if (fences.length === 0) {
      await runToolOk('crm_attribute', ['--name', 'stonith-enabled', '--update', 'false'], draft.access);
      return;
    }
    // The template writes the whole configuration. It is loaded into a second copy, and the devices are taken from there.
    const whole = { ...draft.access, cibFile: draft.writeFile('whole.xml', cib.text) };
    await runToolOk('cibadmin', ['--modify', '--allow-create', '--xml-pipe'], whole, { input: render(model, 'cib') });
    for (const { device, keptOff } of model.fences) {
      await copyElement(`//primitive[@id='${device.id}']`, 'resources', whole, draft);
      if (keptOff) await copyElement(`//rsc_location[@id='${keptOff}']`, 'constraints', whole, draft);
    }
    requireValues(fences, await queryCib(draft.access));
  });
  const backup = backUpCib(cib.text);
  await applyPatch(patch, {});
  return backup;
}

async function copyElement(xpath: string, scope: string, from: ClusterAccess, to: Draft): Promise<void> {
  const { stdout: input } = await runToolOk('cibadmin', ['--query', '--xpath', xpath], from);
  await runToolOk('cibadmin', ['--create', '--scope', scope, '--xml-pipe'], to.access, { input });
}
