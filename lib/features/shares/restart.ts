import { draftPatch } from '../../cluster/change/draft';
import { writeParameter } from '../../cluster/change/resource-settings';
import { shareddata } from '../../cluster/configuration/resources';
import { Deadline } from '../../ocf/deadline';
import { errorText } from '../../ocf/failure';
import { queryCib } from '../../pacemaker/access';
import type { Cib } from '../../pacemaker/cib';
import { stopsBefore } from '../../pacemaker/planned-stops';

// The parameter `shares` is reloadable. But Pacemaker records a probe that finds a resource running without the list of the parameters
// that need a restart, and from then on plans a restart for any of them. It also reloads the resource, which cancels the stops that have
// not yet begun.

const schedulerMs = 30_000;

/** Returns a warning if services would restart on `node` when its shared paths become `shares`, or if that is unknown. */
export async function restartWarnings(cib: Cib, shares: readonly string[], node: string): Promise<string[]> {
  try {
    if (!(await wouldRestart(cib, shares, node))) return [];
    return [
      'after a cleanup or refresh, a new list of paths makes Pacemaker restart xcatd, and perhaps other services too',
    ];
  } catch (error) {
    return [`it is unknown whether the new list of paths makes Pacemaker restart services: ${errorText(error)}`];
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
