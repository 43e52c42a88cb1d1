import { existsSync } from 'node:fs';
import { readMounts } from '../../../host/storage/mounts';
import { detachedPaths, type SharedPath, sharedPathState } from '../../../host/storage/shared-path';
import { sharedStorage } from '../../../host/storage/storage';
import type { Deadline } from '../../../ocf/deadline';
import type { Problem } from '../../../ocf/failure';
import { dataSetInUse } from '../../../xcat/attached-data';
import { toSharedPaths } from '../../../xcat/layout';
import { catalogue, type ServiceName } from '../catalogue';
import { type StartedState, startedState } from '../started-services';

// Recognises a started service that runs on this host's own directories: a start of 0.9.0 or earlier has adopted a daemon that was started
// by hand, or a bind mount was removed. What such a service has is not the management node's data.

/**
 * Returns the host's own directories that a service uses instead of the shared ones. One that a package has added since the start does not
 * count. `states` are those of the resources on this node. Accesses no shared storage.
 */
export function hostDirectoriesInUse(
  name: ServiceName,
  states: readonly StartedState[] = startedState.all(),
): SharedPath[] {
  const directory = dataSetInUse()?.directory;
  if (directory === undefined || states.some(({ unshared }) => unshared.includes(name))) return [];
  const possible = toSharedPaths(directory, catalogue[name].data?.directories ?? []);
  const recorded = states
    .flatMap(({ attachedDirectories }) => attachedDirectories)
    .filter(({ source }) => possible.some((place) => place.source === source));
  if (recorded.length > 0) return detachedPaths(recorded);
  const mounts = readMounts();
  return possible.filter((place) => sharedPathState(place, mounts) === 'detached' && existsSync(place.path));
}

/**
 * Reports a service of `resource` that runs on the host's directories although the shared data has them. Where it has none, the stop
 * copies them there. Never throws.
 */
export async function hostDataProblem(
  name: ServiceName,
  resource: string,
  deadline: Deadline,
): Promise<Problem | undefined> {
  const places = hostDirectoriesInUse(name);
  const directory = dataSetInUse()?.directory;
  if (places.length === 0 || directory === undefined) return undefined;
  const kinds = await sharedStorage(directory, deadline)
    .kinds(places.map(({ source }) => source))
    .catch(() => undefined);
  if (kinds?.every((kind) => kind === 'absent')) return undefined;
  const paths = places.map(({ path }) => path).join(', ');
  return {
    id: 'host-data',
    message: `${name} runs on this host's own ${paths}, not on the shared data; restart ${resource}`,
  };
}
