import type { DrbdHost } from '../../host/drbd/resource-file';
import type { StorageFacts } from '../../site/facts/shared';
import type { Site } from '../../xcat/client';
import type { DatabaseEngine } from '../../xcat/data/layout';
import type { NodeRecord } from '../../xcat/data/manifest';
import type { HostKeys } from '../../xcat/vip/ssh';

// The two nodes may run different releases: add requests and fields, but change none.

/** The shared directory as the active node describes it to a node that cannot mount it. */
export interface RelayedView {
  readonly storage: StorageFacts;
  /** Whether each shared path is a file or a directory, by its place on the shared directory. */
  readonly kinds: Readonly<Record<string, string | undefined>>;
  readonly site: Site;
  readonly hostKeys: HostKeys | undefined;
  /** The text of the active node's DRBD resource file. */
  readonly drbdFile: string | undefined;
}

/** What a set-up can ask of the active node, and the details of each request. */
export interface Requests {
  look: Record<string, never>;
  /** Write the asking node's record, or remove it. */
  record: { readonly record: NodeRecord | undefined };
  /** Remove the records of nodes that have left the cluster. */
  forget: { readonly nodes: readonly string[] };
  /** Give all cluster nodes access to the database, and xCAT's trust. */
  admit: { readonly database: DatabaseEngine; readonly ip: string };
  /** Make DRBD replicate to another peer. */
  replicate: { readonly survivor: string; readonly peer: DrbdHost };
}
