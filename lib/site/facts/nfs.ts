import { configuredExports } from '../../host/exports';
import { isBelow } from '../../host/files/paths';
import { clientTracker } from '../../host/nfs/client-records';
import { isInstalled } from '../../host/programs/run';
import { unitProcesses } from '../../host/programs/unit-processes';
import type { Attachment } from '../../host/storage/attachment';
import { hasExportsMark, nfs, rolePlaces } from '../../services/nfs/service';

/** This node's NFS server. */
export interface NfsFacts {
  /** The paths in the exports files: those of the shared data, and the host's own. */
  readonly shared: readonly string[];
  readonly own: readonly string[];
  /** Programs that a failover of NFS needs and that are not installed. */
  readonly missing: readonly string[];
  /** xcatha-clients.service runs. */
  readonly isTracked: boolean;
}

/** Undefined where the management node exports nothing, as far as this node knows. Throws system errors. */
export function nfsFacts(attachments: readonly Attachment[]): NfsFacts | undefined {
  const places = [...rolePlaces(), ...attachments.flatMap(({ path, source }) => [path, source])];
  const paths = [...new Set(configuredExports().map(({ path }) => path))];
  const shared = paths.filter((path) => isBelow(path, places));
  if (nfs.units().length === 0 || (shared.length === 0 && !hasExportsMark())) return undefined;
  const missing = [...(isInstalled('nft') ? [] : ['nft']), ...(clientTracker() ? [] : ['nfsdcld'])];
  const own = paths.filter((path) => !shared.includes(path));
  return { shared, own, missing, isTracked: unitProcesses('xcatha-clients').length > 0 };
}
