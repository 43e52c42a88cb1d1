import type { RoleState } from '../../role-state/role-state';
import type { ServiceName } from '../catalogue';

// The nodes on which a service has failed to start since it last worked. Every function throws Failure `storage-*`.

export async function failedNodes(name: ServiceName, roleState: RoleState): Promise<string[]> {
  const nodes = await roleState.read(`failed-${name}`);
  return Array.isArray(nodes) ? nodes : [];
}

export async function recordFailedStart(name: ServiceName, node: string, roleState: RoleState): Promise<void> {
  await roleState.write(`failed-${name}`, [...new Set([...(await failedNodes(name, roleState)), node])]);
}

export function clearFailedStarts(name: ServiceName, roleState: RoleState): Promise<void> {
  return roleState.remove(`failed-${name}`);
}
