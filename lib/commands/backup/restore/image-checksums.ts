import { existsSync, statSync } from 'node:fs';
import { basename } from 'node:path';
import { sha256 } from '../../../host/files/archive';
import { replaceFile } from '../../../host/files/atomic-file';
import { isBelow } from '../../../host/files/paths';
import { tryCall } from '../../../ocf/failure';
import { isReleaseBefore } from '../../../pacemaker/release';
import { checksumOf, checksumsSince, isArchive } from '../../../xcat/files/image-archives';
import type { RestoreDetails } from './source';

/**
 * An archive from the host's disk or from another backup may be from before xCAT had checksums, while the restored boot files make nodes
 * ask for one. This writes it, as the next nodeset would. An existing checksum stays, because it shows whether its archive is damaged.
 * @throws Error.
 */
export async function writeMissingChecksums(
  { backup, kept }: Pick<RestoreDetails, 'backup' | 'kept'>,
  directory: string,
  stop: AbortSignal,
): Promise<void> {
  if (!backup?.siteFiles || isReleaseBefore(backup.versions.xcatVersion, checksumsSince)) return;
  for (const { path } of backup.siteFiles.leftOut) {
    const archive = directory + path;
    if (!isArchive(path) || isBelow(path, kept) || existsSync(checksumOf(archive))) continue;
    if (tryCall(() => statSync(archive).isFile()))
      await replaceFile(checksumOf(archive), `${await sha256(archive, stop)}  ${basename(path)}\n`);
  }
}
