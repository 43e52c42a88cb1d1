import { shareddata } from '../../cluster/configuration/resources';
import { registeredParameters } from '../../cluster/state/group';
import { readClusterStatus } from '../../cluster/state/status';
import { Journal } from '../../journal/journal';
import { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { readOnDiskCib, runToolOk } from '../../pacemaker/access';
import { pacemakerRuns } from '../../pacemaker/installation';
import { acceptCopy, isOlderCopy, lastServed } from '../../resources/shared-data/generation';
import { readOwner } from '../../resources/shared-data/owner';
import { dataSetInUse } from '../../xcat/attached-data';
import { readManifest } from '../../xcat/records/manifest';
import type { FailoverPlan } from './plan';

const accessMs = 60_000;

/** Plans --accept-older-data, for the copy that is mounted on this node. @throws Failure `not-set-up`, `not-mounted-here`, `storage-*`. */
export async function planAcceptance(): Promise<FailoverPlan> {
  const deadline = Deadline.in(accessMs);
  const cib = await readOnDiskCib();
  const parameters = (cib && registeredParameters(cib)) ?? {};
  const directory = parameters[shareddata.name]?.directory ?? Journal.read()?.options.directory;
  const served = await lastServed(deadline);
  if (!served || !directory) throw new Failure('not-set-up', 'this node has not been set up: run xcatha-setup first');

  const isManaged = pacemakerRuns();
  // While the pair serves, any other copy must stay refused.
  const isServing = isManaged ? await isDataStarted() : dataSetInUse() !== undefined;
  if (!isServing && !(await readManifest(directory, deadline)))
    throw new Failure(
      'not-mounted-here',
      `${directory} holds no data set here: run this on the node that has it mounted`,
    );
  const isOlder = !isServing && isOlderCopy(await readOwner(directory, deadline), served.generation);
  const retries = isManaged && !isServing;
  return {
    parameters,
    plan: [
      ...(isOlder ? [`accept the older data on ${directory}: what has changed since is given up`] : []),
      ...(retries ? [`clear the failures of ${shareddata.name}`] : []),
    ],
    currentState: isServing ? 'the data is in use' : `the data on ${directory} is not refused`,
    async execute() {
      if (isOlder) await acceptCopy(directory, Deadline.in(accessMs), served.generation);
      if (retries) await runToolOk('crm_resource', ['--cleanup', '--resource', shareddata.name], {});
      return `${isManaged ? 'the cluster' : 'xcatha-failover --activate'} may start xCAT on the data of ${directory}`;
    },
  };
}

async function isDataStarted(): Promise<boolean> {
  const { resources } = await readClusterStatus();
  return resources.some(({ id, role }) => id === shareddata.name && role === 'Started');
}
