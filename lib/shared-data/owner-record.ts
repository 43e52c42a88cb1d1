import { join } from 'node:path';
import { recordsDirectory } from '../xcat/layout';

/**
 * The record on the shared directory that says which node has the data attached: a second safeguard behind fencing. The owner also has a
 * heartbeat file, named after it, with a sequence number that every monitor changes, so another node can see that it is alive without
 * comparing clocks. A node that takes over first removes the former owner's heartbeat file. That owner then notices the loss without
 * reading the record every few seconds.
 */
export interface OwnerRecord {
  readonly node: string;
  /** The owner's boot id. An owner with this node's name and another boot id has certainly stopped. */
  readonly boot: string;
  readonly claim: string;
  /** When it was claimed, in seconds after that boot. Earlier releases did not record it. */
  readonly since?: number;
  readonly state: 'held' | 'released';
  /** A cluster resource holds the claim. The cluster cannot vouch for any other owner, such as a set-up. */
  readonly byCluster?: true;
  /** Claimed by xcatha-setup, or by an agent that it runs. Earlier releases did not record it. */
  readonly bySetup?: true;
}

export function ownerRecordPath(directory: string): string {
  return join(recordsDirectory(directory), 'owner.json');
}

export function heartbeatPath(directory: string, node: string): string {
  return join(recordsDirectory(directory), `owner.alive.${node}`);
}
