// Decides what happens to a file that xCAT reads outside the shared paths. The start and the forecast of the readiness test both ask here.

/** The version of a file that does not exist. Any other is `CONTENT.ATTRIBUTES`, two digests. */
export const absent = 'absent';

/** What the package manager says of a path. */
export interface Packaging {
  /** The digest that the file has in its package. */
  readonly packaged?: string | undefined;
  /** Whether the file still has that content. */
  readonly isUnedited?: true | undefined;
  /** For a part of xCAT, its release. */
  readonly release?: string | undefined;
}

/** The management node's file. */
export interface SavedFile extends Packaging {
  readonly version: string;
  /** Versions that the management node has had before. */
  readonly earlier?: readonly string[] | undefined;
  /** When the management node got this version, in ms since 1970. Release 0.13.0 did not record it. */
  readonly savedAt?: number | undefined;
  /** The file stays on each host, and is only compared. */
  readonly stays?: true | undefined;
}

/** A host's file. */
export interface OwnFile extends Packaging {
  readonly version: string;
  /** The version that this host last had in common with the management node. */
  readonly agreed?: string | undefined;
  /** That of the version which this host last had as the active node. */
  readonly savedAt?: number | undefined;
  readonly stays?: true | undefined;
}

export type Decision =
  /** The host has the management node's version. */
  | 'same'
  /** The host gets that version, which may be a deletion. */
  | 'install'
  /** The host's version becomes the management node's. */
  | 'save'
  /** The saved file belongs to another release of xCAT, and says nothing about this host's. */
  | 'other-release'
  /** Nobody has seen the host's version. */
  | 'conflict'
  /** The host's version is outdated, but its replacement is up to the administrator or the package manager. */
  | 'outdated';

/** A host's file is replaced only if it is missing, or is a version that the management node has had before. */
export function decide(saved: SavedFile | undefined, own: OwnFile): Decision {
  if (!saved) return 'save';
  if (saved.release !== own.release) return 'other-release';
  if (own.version === saved.version) return 'same';
  // The index has gone back, as in a restore.
  if ((own.savedAt ?? 0) > (saved.savedAt ?? Infinity)) return 'save';
  // Deleting one of xCAT's own files does not move.
  if (isPackagedDeletion(saved, own) && own.release !== undefined) return 'save';
  // The management node never had the file (strays.ts).
  if (saved.version === absent && !saved.earlier) return 'conflict';
  if (!isKnown(saved, own)) {
    if (own.agreed === saved.version) return 'save';
    if (!hasKnownContent(saved, own)) return 'conflict';
  }
  return isInstallable(saved, own) ? 'install' : 'outdated';
}

/** The `savedAt` of the entry for a host's version. One that the host has not edited keeps its time: the other host may have a later one. */
export function savingTime(former: SavedFile | undefined, own: OwnFile): number {
  const { savedAt: ownTime = 0 } = own;
  if (own.version === former?.version) return Math.max(former.savedAt ?? Date.now(), ownTime);
  const afterFormer = (former?.savedAt ?? 0) + 1;
  return own.version === own.agreed ? Math.max(afterFormer, ownTime) : Math.max(afterFormer, ownTime + 1, Date.now());
}

function isKnown(saved: SavedFile, own: OwnFile): boolean {
  const isAsInstalled = own.isUnedited === true && own.packaged === saved.packaged;
  return isAsInstalled || [absent, own.agreed, ...(saved.earlier ?? [])].includes(own.version);
}

/** Another owner or mode is no reason to keep a file. Deleting an account, or reusing its id, changes the owner's name. */
function hasKnownContent(saved: SavedFile, own: OwnFile): boolean {
  const versions = [saved.version, own.agreed ?? absent, ...(saved.earlier ?? [])];
  return versions.map(contentOf).includes(contentOf(own.version));
}

/** What one host's package has installed never replaces the file of another package. */
function isInstallable(saved: SavedFile, own: OwnFile): boolean {
  if (!mayBeTaken(saved, own)) return false;
  return !saved.isUnedited || own.version === absent || own.packaged === saved.packaged;
}

/** False if this host's file is never replaced or deleted, whatever its version. */
export function mayBeTaken(saved: SavedFile, own: OwnFile): boolean {
  return !saved.stays && !own.stays && !isPackagedDeletion(saved, own);
}

/** Whether the management node lacks a file that a package of this host owns. */
function isPackagedDeletion(saved: SavedFile, own: OwnFile): boolean {
  return saved.version === absent && own.packaged !== undefined;
}

function contentOf(version: string): string | undefined {
  return version.split('.')[0];
}
