import { Failure } from '../../ocf/failure';
import type { SavedState } from './saved-state';

// The nodes on which a service or the database server has failed to start since it last worked. Where nothing shows whether the host or
// the shared data is at fault, the group fails over until two nodes have failed. All functions throw Failure `storage-*`.

export async function failedNodes(name: string, savedState: SavedState): Promise<string[]> {
  const nodes = await savedState.read(`failed-${name}`);
  return Array.isArray(nodes) ? nodes : [];
}

export async function recordFailedStart(name: string, node: string, savedState: SavedState): Promise<void> {
  await savedState.write(`failed-${name}`, [...new Set([...(await failedNodes(name, savedState)), node])]);
}

export function clearFailedStarts(name: string, savedState: SavedState): Promise<void> {
  return savedState.remove(`failed-${name}`);
}

/** Returns a fault if two nodes have failed. `cause` is why the last one has. */
export async function failsEverywhere(
  name: string,
  cause: string,
  savedState: SavedState,
): Promise<Failure | undefined> {
  const nodes = await failedNodes(name, savedState);
  if (nodes.length < 2) return undefined;
  return new Failure('fails-everywhere', `${name} failed on ${nodes.join(' and ')}: ${cause}`);
}
