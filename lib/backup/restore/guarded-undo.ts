import { join } from 'node:path';
import { runOk } from '../../host/programs/run';
import { Deadline } from '../../ocf/deadline';
import { isOurs } from '../../setup/steps/data';
import { readOwner } from '../../shared-data/owner';
import { moveTree, removeRecord, treeThere } from '../../steps/copy';
import { attachedSet } from '../../xcat/attached';
import { recordsDirectory } from '../../xcat/layout';
import { manifestPath } from '../../xcat/manifest';
import { files } from './files';

const limitMs = 30_000;

/** The step "restore-files", whose undo deletes only what nothing has worked on. */
export const guardedFiles: typeof files = {
  ...files,
  async undo(work) {
    const { directory, node, placed } = work.memo;
    if (!(await isOurs({ directory, node, moved: placed }))) return;
    // First, so that nothing starts on the half that a killed rollback leaves.
    await removeRecord(manifestPath(directory));
    const wasAttached = (await readOwner(directory, Deadline.in(limitMs)))?.byCluster;
    if (wasAttached && !attachedSet()) await setAside(directory, placed, work.warn);
    await files.undo?.(work);
  },
};

/** The run's own xcatd has answered at the virtual address, and still does after a kill: someone may have worked with it. */
async function setAside(directory: string, paths: readonly string[], warn: (text: string) => void): Promise<void> {
  const kept = join(recordsDirectory(directory), 'kept', `restore-${Date.now()}`);
  // Without the directories above them, such as /root, the paths might be readable by others.
  await runOk('mkdir', ['-p', '-m', '700', kept], { timeoutMs: limitMs });
  for (const path of paths) {
    if (await treeThere(directory, directory + path)) await moveTree(directory + path, kept + path);
  }
  warn(`xCAT has run on the restored files, so they are kept in ${kept}; remove it if nobody has worked with them`);
}
