import { join } from 'node:path';
import { type DirectoryFacts, directoryFacts, freeSpace } from '../../host/storage/directory';
import { mountOf, readMounts } from '../../host/storage/mounts';
import { delegationReturns, leaseSeconds, nfsVersion } from '../../host/storage/nfs-statistics';
import { findNfs4Mount, sharedStorage } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { type OwnerRecord, readOwner } from '../../resources/shared-data/owner';
import { standardPaths } from '../../xcat/layout';
import { type DataSetOrigin, dataSetOriginFile, type FileOwners } from '../../xcat/records/data-set-origin';
import { type Manifest, manifestFile } from '../../xcat/records/manifest';
import { type NodeRecord, readNodeRecords } from '../../xcat/records/node-record';
import { NotApplicable } from '../fact';
import { findOwnersCommand, parseOwners } from './node-differences';

/** What is on the shared directory. */
export interface StorageFacts extends DirectoryFacts {
  /** Where its file system is mounted. */
  readonly mountPoint?: string | undefined;
  /** The free space of that file system; 0 if there is no such directory. */
  readonly freeBytes: number;
  /** Undefined if the file system has no fixed number of inodes. */
  readonly freeInodes: number | undefined;
  /** Undefined unless the directory holds a finished data set. */
  readonly manifest: Manifest | undefined;
  /** The node whose set-up or restore has begun the data set, and has not finished it. */
  readonly unfinishedOn?: string;
  /** The node from which the data was copied, and who owned its files there. */
  readonly origin: DataSetOrigin | undefined;
  /** Which node holds the data, or has last released it. */
  readonly owner: OwnerRecord | undefined;
  /** What the set-up has recorded of each node that has joined the data set. */
  readonly records: readonly NodeRecord[];
}

/**
 * Looks at the shared directory, without writing to it.
 * @throws Failure `storage-*` when it does not answer.
 */
export async function storageFacts(directory: string, deadline: Deadline): Promise<StorageFacts> {
  const empty = await emptyStorageFacts(directory, deadline);
  if (empty.kind !== 'directory') return empty;
  const found = await manifestFile(directory).read(deadline);
  const { unfinishedOn } = found ?? {};
  const manifest = unfinishedOn === undefined ? found : undefined;
  return {
    ...empty,
    manifest,
    ...(unfinishedOn !== undefined && { unfinishedOn }),
    origin: manifest && (await dataSetOriginFile(directory).read(deadline)),
    owner: await readOwner(directory, deadline),
    records: manifest ? await readNodeRecords(directory, deadline) : [],
  };
}

/** Describes the shared directory as if it held no data set. @throws as storageFacts. */
export async function emptyStorageFacts(directory: string, deadline: Deadline): Promise<StorageFacts> {
  // Send one request first, so that only one child blocks if the storage hangs.
  await sharedStorage(directory, deadline).kinds([directory]);
  const facts = await directoryFacts(directory, deadline);
  const free = facts.kind === 'directory' ? await freeSpace(directory, deadline) : { bytes: 0, inodes: undefined };
  return {
    ...facts,
    mountPoint: mountOf(readMounts(), facts.real)?.mountPoint,
    freeBytes: free.bytes,
    freeInodes: free.inodes,
    manifest: undefined,
    origin: undefined,
    owner: undefined,
    records: [],
  };
}

/** The depth and duration of the scan for file owners that appeared after the data was copied. */
const depth = 3;
const scanSeconds = '3';

/**
 * The UIDs and GIDs that own shared files: those recorded when the data was copied, and those that a short scan finds. `from`: the node
 * that the data came from, whose account names apply; undefined if an earlier release copied it. @throws Failure `storage-*`.
 */
export async function fileOwners(
  directory: string,
  { origin, manifest }: { readonly origin?: DataSetOrigin | undefined; readonly manifest?: Manifest | undefined },
  deadline: Deadline,
) {
  // The database's files are left out: each start changes their owner to the database account.
  const shares = manifest?.paths.filter((path) => !standardPaths(manifest.database).includes(path)) ?? [];
  const paths = [...shares, ...standardPaths('sqlite')].map((path) => join(directory, path));
  // Limit the scan's own run time: a child that overruns would be taken for hung storage.
  const words = ['/usr/bin/timeout', scanSeconds, ...findOwnersCommand(paths, depth)];
  const seen = parseOwners((await sharedStorage(directory, deadline).run(words)).stdout);
  const both = (kind: keyof FileOwners) => [...new Set([...(origin?.owners[kind] ?? []), ...seen[kind]])];
  return { from: origin?.node, users: both('users'), groups: both('groups') };
}

/**
 * A client can neither read the server's setting nor list its own delegations. So this opens the manifest for reading, which may get one,
 * and then for writing, which returns it and changes nothing. @throws NotApplicable; Failure `storage-hung`.
 */
export async function delegationFacts(directory: string, deadline: Deadline) {
  const mount = findNfs4Mount(directory);
  if (!mount) throw new NotApplicable('the shared directory is not on NFSv4');
  const ask = (...words: string[]) => sharedStorage(directory, deadline).run(words);
  const path = manifestFile(directory).path;
  const getsOne = async () => {
    await ask('/bin/cat', '--', path);
    const before = delegationReturns(mount);
    await ask('/bin/dd', 'if=/dev/null', `of=${path}`, 'conv=notrunc,nocreat');
    return delegationReturns(mount) > before;
  };
  const areGranted = await getsOne().catch((error: unknown) => {
    // Another client holds a delegation.
    if (error instanceof Failure && error.id === 'storage-delayed') return true;
    throw error;
  });
  return {
    server: mount.source.replace(/:\/.*/, ''),
    version: nfsVersion(mount),
    leaseSeconds: leaseSeconds(mount),
    areGranted,
  };
}
