import { endedOperations, failCounts, isProbe } from '../../cluster/state/history';
import { type Deadline, waitUntil } from '../../ocf/deadline';
import { queryCib, runToolOk } from '../../pacemaker/access';
import type { Cib } from '../../pacemaker/cib';

const probeMs = 20_000;

/**
 * Has Pacemaker probe one of the resources on a passive node, where no monitor runs, so that it reports the present state. A refresh also
 * clears the resource's fail count there, so one that has failed is left alone. Returns whether a probe has run.
 * @throws Failure `cluster-refused`.
 */
export async function probeOnPassiveNode(
  resources: readonly string[],
  node: string,
  cib: Cib,
  deadline: Deadline,
): Promise<boolean> {
  const failed = failCounts(cib).filter((one) => one.node === node);
  const resource = resources.find((id) => !failed.some((one) => one.resource === id));
  if (resource === undefined) return false;
  const probeTimes = (state: Cib) =>
    endedOperations(state)
      .filter((one) => one.resource === resource && one.node === node && isProbe(one))
      .map(({ since }) => since);
  const before = probeTimes(cib);
  await runToolOk('crm_resource', ['--refresh', '--force', '--resource', resource, '--node', node], { deadline });
  const isProbed = async () => probeTimes(await queryCib({ deadline })).some((time) => !before.includes(time));
  return waitUntil(isProbed, deadline.within(probeMs), 200);
}
