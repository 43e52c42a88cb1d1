import { draftPatch } from '../../cluster/change/draft';
import { writeParameter } from '../../cluster/change/resource-settings';
import { shareddata } from '../../cluster/configuration/resources';
import { Deadline } from '../../ocf/deadline';
import { errorText } from '../../ocf/failure';
import { queryCib } from '../../pacemaker/access';
import type { Cib } from '../../pacemaker/cib';
import { stopsBefore } from '../../pacemaker/planned-stops';

// The parameter `shares` is reloadable. But Pacemaker records a probe that finds a resource running without the list of the parameters
// that need a restart, and from then on restarts the resource for any of them.

const schedulerMs = 30_000;

/** Returns a warning if the management node would restart on `node` when its shared paths become `shares`, or if that is unknown. */
export async function restartWarnings(cib: Cib, shares: readonly string[], node: string): Promise<string[]> {
  const restart = 'restart the management node for the new list of paths';
  try {
    if (!(await wouldRestart(cib, shares, node))) return [];
    return [`Pacemaker will ${restart}, as it does after a cleanup or refresh of ${shareddata.name}`];
  } catch (error) {
    return [`it is unknown whether Pacemaker will ${restart}: ${errorText(error)}`];
  }
}

async function wouldRestart(cib: Cib, shares: readonly string[], node: string): Promise<boolean> {
  let changed = cib;
  await draftPatch(cib.text, {}, async ({ access }) => {
    await writeParameter(shareddata.name, 'shares', shares.join(','), access);
    changed = await queryCib(access);
  });
  return (await stopsBefore(changed, [shareddata.name], node, Deadline.in(schedulerMs))) !== undefined;
}
