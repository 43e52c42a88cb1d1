import { strayMounts, strayMountTexts } from '../../host/storage/attach-detach';
import { localSubmounts } from '../../host/storage/local-tree';
import { newerCopyDirs, type SharedPath, sharedPathState } from '../../host/storage/shared-path';
import { sharedStorage } from '../../host/storage/storage';
import { isPseudo, outermostMounts } from '../../host/storage/submounts';
import type { Deadline } from '../../ocf/deadline';
import { attachedPaths } from '../../xcat/attached-data';
import { unmergedFilesText } from '../../xcat/records/baselines';
import { whyPathCannotBeShared } from './local-path';
import type { Settings } from './settings';

/**
 * The state of each xCAT path, read only from the local disk and the mount table. `obstacle`: why it could not be attached in a takeover.
 * `newer`: local directories with content that replaced the path and is not in the shared data. `mountPoints`: where the `mounts`
 * really are, which can be at both the path and its source.
 */
export function pathFacts({ attachments, attach }: Settings) {
  return attachments.map((attachment) => {
    const obstacle = whyPathCannotBeShared(attachment, attach);
    const { path } = attachment;
    const attached = attachedPaths().find((one) => one.path === path) ?? attachment;
    const uncollected = unmergedFilesText(path);
    return {
      ...attachment,
      ...(uncollected !== undefined && { uncollected }),
      state: sharedPathState(attachment),
      newer: newerCopyDirs(path),
      obstacle,
      mounts: strayMountTexts(attached),
      mountPoints: outermostMounts(strayMounts(attached)).map(({ mountPoint }) => mountPoint),
    };
  });
}

/**
 * This node's own mounts below the paths, which the shared data covers. Those whose content the set-up has copied are left out, unless
 * others can write to them. If the shared `directory` cannot be seen from here, the node's own disks are taken to be such.
 */
export async function coveredMounts(
  attachments: readonly SharedPath[],
  directory: string | undefined,
  deadline: Deadline,
) {
  const covered = new Set<string>();
  for (const attachment of attachments) {
    for (const { name, isOwnDisk, hasOtherWriters } of localSubmounts(attachment).filter((mount) => !isPseudo(mount))) {
      const words = ['/usr/bin/find', attachment.source + name, '-maxdepth', '0', '!', '-empty'];
      const isCopied = directory ? (await sharedStorage(directory, deadline).run(words)).stdout !== '' : isOwnDisk;
      if (!isCopied || hasOtherWriters) covered.add(attachment.path + name);
    }
  }
  return [...covered];
}
