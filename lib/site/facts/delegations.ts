import { leaseSeconds, nfsVersion, returnedDelegations } from '../../host/storage/nfs-statistics';
import { nfs4MountOf, programOnStorage } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { manifestPath, storageLimitMs } from '../../xcat/manifest';
import { NotApplicable } from '../fact';

export interface DelegationFacts {
  readonly server: string;
  readonly version: string | undefined;
  readonly leaseSeconds: number;
  readonly areGranted: boolean;
}

/**
 * A client can neither read the server's setting nor list its own delegations. So this opens the manifest for reading, which may get one,
 * and then for writing, which returns it and changes nothing. @throws NotApplicable; Failure `storage-hung`.
 */
export async function delegationFacts(directory: string, deadline: Deadline): Promise<DelegationFacts> {
  const mount = nfs4MountOf(directory);
  if (!mount) throw new NotApplicable('the shared directory is not on NFSv4');
  const ask = (...words: string[]) => programOnStorage(directory, words, deadline, storageLimitMs);
  const path = manifestPath(directory);
  const getsOne = async () => {
    await ask('/bin/cat', '--', path);
    const before = returnedDelegations(mount);
    await ask('/bin/dd', 'if=/dev/null', `of=${path}`, 'conv=notrunc,nocreat');
    return returnedDelegations(mount) > before;
  };
  const areGranted = await getsOne().catch((error: unknown) => {
    // Another client has one.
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
