import type { Fingerprints } from '../../host/files/fingerprint';
import type { Route } from '../../host/network/routes';
import type { OwnListing } from '../../resources/host-files/passive';
import type { SavedListing } from '../../resources/host-files/report';
import type { Job } from './jobs';
import type { Scope } from './scope';

// Hosts with other releases read a listing: add fields, but change none. A new way to compute digests needs a new `format` in
// pacemaker/attribute-records.ts.

/**
 * `synclists`, `credentials` and `named` come from xCAT's tables. `xcat` is /opt/xcat, `services` the configuration of what answers at the
 * virtual address, `other` the rest of /etc, and `local` root's own files and /usr/local.
 */
export type SectionName = 'synclists' | 'credentials' | 'named' | 'xcat' | 'services' | 'other' | 'local' | 'packages';

export type Sections = Readonly<Record<SectionName, Fingerprints>>;

/** Stands for the digest of a path that leads to shared or network storage, which is not read. */
export const sharedStorageMarker = 'other storage';

/** Begins the name of an entry that stands for the lines of /etc/exports with one path. */
export const exportPrefix = 'the NFS export of ';

/** What has been written to a passive node's own copy of the shared paths. */
export interface PassiveWrites {
  /** The first few files. */
  readonly files: readonly string[];
  readonly count: number;
  /** Whether any of them is in /install or /tftpboot. */
  readonly hasBootFiles: boolean;
  /** Whether all directories have been searched since the boot or the last move. */
  readonly isSearched: boolean;
  /** What could not be searched or remembered, and why. */
  readonly gap?: string | undefined;
}

/** What a host tells the others about itself. It holds secrets, and leaves the host only encrypted. */
export interface Listing {
  /** Whether the host runs the management node, and so decides the scope. */
  readonly isActive: boolean;
  readonly scope: Scope;
  /** The patterns of the differences that the site intends. */
  readonly ignored: readonly string[];
  /** Those of the other hosts, whose files this one has left out too. */
  readonly ignoredByOthers?: readonly string[] | undefined;
  /** Those of both kinds that match nothing on this host. */
  readonly unmatched?: readonly string[];
  readonly xcatVersion?: string | undefined;
  readonly sections: Sections;
  /** By path, the package that owns it. */
  readonly owners?: Readonly<Record<string, string>> | undefined;
  /** The files that have an address or the name of a host in them. */
  readonly namingHosts: readonly string[];
  readonly forwarding: Readonly<Record<string, string>>;
  /** Undefined if there are more than the limit. */
  readonly routes?: readonly Route[] | undefined;
  /** By network of the scope, whether chronyd would give a node the time. Undefined if it does not run. */
  readonly servesTime?: Readonly<Record<string, boolean>> | undefined;
  readonly jobs: readonly Job[];
  /** Undefined on the active node. */
  readonly ownCopy?: PassiveWrites | undefined;
  /** Whether the host would install the management node's files. */
  readonly movesFiles?: true;
  /** On the active node, those files. Undefined while it cannot save them. */
  readonly savedFiles?: SavedListing | undefined;
  /** On a passive node, what it has of them. */
  readonly ownFiles?: OwnListing | undefined;
  /** On the active node, why the last reading of xCAT's tables has failed. */
  readonly tablesError?: string | undefined;
}

export interface HostListing extends Listing {
  readonly node: string;
}

/** Whether files are left for the host's next measurement to read. */
export function hasUnreadFiles({ sections }: Listing): boolean {
  return Object.values(sections).some((section) => section.isBehind);
}
