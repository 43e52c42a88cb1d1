import { groupId } from '../cluster/configuration/model';
import { findMandatoryOrder } from '../cluster/state/constraints';
import { ungroupedResourceIds } from '../cluster/state/missing';
import { filesystemResources } from '../pacemaker/cib';
import { type Fact, NotApplicable, valueIfKnown } from './fact';
import { type Cluster, isGroupInTransition } from './facts/cluster';
import { isMountedHere } from './facts/mounted-here';
import type { NodeSetupState, Settings } from './facts/settings';
import type { StorageFacts } from './facts/shared-directory';

// Preconditions of checks. Each throws NotApplicable, with the reason, if it does not hold on this node now.

/** The facts that decide whether a check applies. */
interface BasicFacts {
  readonly cluster: Fact<Cluster | undefined>;
  readonly role: NodeSetupState;
  readonly settings: Settings | undefined;
  readonly storage: Fact<StorageFacts>;
  readonly unfinished: Fact<boolean>;
  readonly tables: Fact<unknown>;
  readonly localSet: string | undefined;
  readonly copiedBack: Fact<string | undefined>;
}

/** Those that decide whether this node can see the shared directory. */
export type StorageView = Pick<BasicFacts, 'settings' | 'storage' | 'cluster' | 'role'>;

export const notActive = 'this node is not the management node';
export const storageSilent = 'the shared directory does not answer, see storage-answers';

/** Returns the management node's settings. Skips the check before the set-up. */
export function settingsOrSkip({ settings }: { readonly settings: Settings | undefined }): Settings {
  if (settings) return settings;
  throw new NotApplicable('this node is not set up');
}

/** Returns the facts of the shared directory. Skips the check if it is mounted on the other node only, or does not answer. */
export function storageOrSkip(facts: StorageView): StorageFacts {
  settingsOrSkip(facts);
  const storage = valueIfKnown(facts.storage);
  if (!storage) throw new NotApplicable(storageSilent);
  if (isMountedElsewhere(facts)) throw new NotApplicable('the cluster mounts it where the management node runs');
  return storage;
}

/** Whether this node cannot see the shared directory because Pacemaker mounts it on the active node only. */
export function isMountedElsewhere({ settings, storage, cluster, role }: StorageView): boolean {
  const here = valueIfKnown(cluster);
  if (!here || !settings || role === 'active') return false;
  const seen = valueIfKnown(storage);
  if (seen && (seen.manifest || isMountedHere(here, settings.directory, seen))) return false;
  const { cib } = here;
  return findMandatoryOrder(cib, groupId) !== undefined || filesystemResources(cib, settings.directory).length > 0;
}

/** Returns the cluster. Skips the check if there is no cluster software, or the cluster does not answer. */
export function clusterOrSkip({ cluster }: BasicFacts): Cluster {
  if (!('known' in cluster)) throw new NotApplicable('the cluster does not answer, see cluster-running');
  if (cluster.known) return cluster.known;
  throw new NotApplicable('this node has no cluster software');
}

/** Returns the cluster. Skips the check unless the group is registered. */
export function registeredCluster(facts: BasicFacts): Cluster {
  const cluster = clusterOrSkip(facts);
  if (cluster.situation.resources.length > 0) return cluster;
  throw new NotApplicable('the group g-xcat is not registered');
}

/** Whether this node is active rather than passive. Skips the check if it is neither, or the group is starting or stopping here. */
export function isNodeActive(facts: BasicFacts): boolean {
  skipIfUngrouped(facts);
  if (facts.role === 'active') {
    const cluster = valueIfKnown(facts.cluster);
    if (cluster && isGroupInTransition(cluster)) throw new NotApplicable('the group is starting or stopping');
  } else if (facts.role === 'plain') {
    settingsOrSkip(facts);
    skipIfSetupUnfinished(facts);
    registeredCluster(facts);
  }
  return facts.role === 'active';
}

/** Skips the check if the group was deleted without its resources, which may then be spread over both nodes. */
export function skipIfUngrouped({ cluster }: BasicFacts): void {
  const cib = valueIfKnown(cluster)?.cib;
  if (cib && ungroupedResourceIds(cib).length > 0)
    throw new NotApplicable('the group has been deleted, see group-registered');
}

export function skipIfPassive(facts: BasicFacts): void {
  if (!isNodeActive(facts)) throw new NotApplicable(notActive);
}

/** Skips the check unless this node is active, and xcatd has returned the tables. */
export function skipWithoutTables(facts: BasicFacts): void {
  skipIfPassive(facts);
  if (!valueIfKnown(facts.tables)) throw new NotApplicable('the tables cannot be read, see xcatd-answers');
}

/** Skips the check during an unfinished set-up, which setup-finished reports. */
export function skipIfSetupUnfinished({ unfinished }: BasicFacts): void {
  if (valueIfKnown(unfinished)) throw new NotApplicable('a run of xcatha-setup was interrupted, see setup-finished');
}

/** Whether this node's data set was copied back to another node. */
export function wasCopiedBackElsewhere({ copiedBack, localSet }: BasicFacts): boolean {
  return localSet !== undefined && valueIfKnown(copiedBack) === localSet;
}
