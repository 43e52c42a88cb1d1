import { join } from 'node:path';
import { recordsDirectory } from '../xcat/layout';

/**
 * The record on the shared directory that says which node has the data attached: the second lock behind the cluster's
 * fencing. Beside it the owner has a sign of life, a file named after it with a sequence number that moves with every monitor:
 * another node sees life without comparing clocks. Who takes the data over removes the former owner's sign first, so that a
 * node whose own one is gone knows that it has lost the data, without reading the record every few seconds.
 */
export interface OwnerRecord {
  readonly node: string;
  /** An owner with this node's name but another boot is this node in an earlier life: certainly dead. */
  readonly boot: string;
  readonly claim: string;
  /** When it was claimed, in seconds after that boot; earlier releases did not say. */
  readonly since?: number;
  readonly state: 'held' | 'released';
  /** The cluster has it held, as a resource. Of any other owner, such as a set-up, it knows nothing, and can vouch for nothing. */
  readonly byCluster?: true;
  /** Claimed by xcatha-setup, or by an agent that it runs; earlier releases did not say. */
  readonly bySetup?: true;
}

export function ownerRecordPath(directory: string): string {
  return join(recordsDirectory(directory), 'owner.json');
}

export function heartbeatPath(directory: string, node: string): string {
  return join(recordsDirectory(directory), `owner.alive.${node}`);
}
