import { type ClusterAccess, queryCib, runTool, toolFailure, waitForIdleCluster } from '../../pacemaker/access';
import { descendants, findResource } from '../../pacemaker/cib';
import { readClusterStatus } from '../state/status';

/** Longer than the stop or the start of any resource, ms. */
const settleMs = 900_000;

/** The exit code of crm_resource, from Pacemaker 3 on, if there is nothing to delete. Earlier releases succeed. */
const noSuchObject = 105;

/** Sets a parameter of a resource, or deletes it if `value` is empty. @throws Failure `cluster-refused`. */
export async function writeParameter(
  id: string,
  name: string,
  value: string,
  access: ClusterAccess,
  ...flags: string[]
): Promise<void> {
  const change = value ? ['--set-parameter', name, '--parameter-value', value] : ['--delete-parameter', name];
  const result = await runTool('crm_resource', ['--resource', id, ...flags, ...change], access);
  const wasAbsent = !value && result.code === noSuchObject;
  if (result.code !== 0 && !wasAbsent) throw toolFailure('crm_resource', result);
}

/** Sets a resource's target-role to Stopped, or deletes it. @throws Failure `cluster-refused`. */
export function writeTargetRole(id: string, isStopped: boolean, access: ClusterAccess = {}, ...flags: string[]) {
  return writeParameter(id, 'target-role', isStopped ? 'Stopped' : '', access, '--meta', ...flags);
}

/**
 * Deletes the target-role of a group's members, and then its own. Without --force, crm_resource would do all that in one call, but that of
 * Pacemaker 2.1.5 then deletes only the first, and may hang. @throws Failure `cluster-*`.
 */
export async function enableGroup(id: string, access: ClusterAccess = {}): Promise<void> {
  const group = findResource(await queryCib(access), id);
  const members = group ? descendants(group, 'primitive').flatMap(({ attributes }) => attributes.id ?? []) : [];
  for (const resource of [...members, id]) await writeTargetRole(resource, false, access, '--force');
}

/** Sets a parameter of a registered resource, and waits until the cluster has acted on it. @throws Failure `cluster-refused`. */
export async function setParameter(resource: string, name: string, value: string): Promise<void> {
  await writeParameter(resource, name, value, {});
  await waitForIdleCluster(settleMs);
}

/**
 * Stops resources through their target-role, or lets them start again, and waits for the cluster. Without --force, crm_resource would
 * change the target-role of a resource's group, if that has one. @throws Failure `cluster-refused`.
 */
export async function setTargetRoleAndWait(resources: readonly string[], isStopped: boolean): Promise<void> {
  for (const resource of resources) await writeTargetRole(resource, isStopped, {}, '--force');
  if (resources.length > 0) await waitForIdleCluster(settleMs);
}

/** Allows the resources to start again, skipping any that have been deleted. @throws Failure `cluster-*`. */
export async function enableResources(resources: readonly string[]): Promise<void> {
  const { allResources } = await readClusterStatus();
  const existing = resources.filter((id) => allResources.some((one) => one.id === id));
  await setTargetRoleAndWait(existing, false);
}
