import { localChangesText, writersUnderMount } from '../../changes/transfer/switch/hidden-writes';
import { readClusterStatus } from '../../cluster/state/status';
import { replaceFile } from '../../host/files/atomic-file';
import { lockHolder } from '../../host/lock';
import { locks } from '../../host/run-state';
import { Journal } from '../../journal/journal';
import { baselineFiles, forgetBaselines, unmergedFilesText } from '../../xcat/records/baselines';
import { pathsAwaitingMerge } from '../setup/steps/merge-writes';

/**
 * Looks once at each path whose switch outlasted xcatha-setup, as soon as the group runs. Files that were written meanwhile are recorded
 * for `check`. Without any, the baseline is dropped: what a passive node gets later, as from a package, is its own.
 */
export async function reportUnmergedFiles(say: (line: string) => void): Promise<void> {
  const isSetupRunning = () => lockHolder(locks.setup) !== undefined;
  const journal = Journal.read();
  if (!journal || journal.unfinished || isSetupRunning() || (await readClusterStatus()).activeNode === undefined)
    return;
  for (const attachment of pathsAwaitingMerge(journal.options.directory)) {
    const { path, source } = attachment;
    if (unmergedFilesText(path) !== undefined || writersUnderMount(attachment).length > 0) continue;
    const files = await localChangesText(attachment);
    if (isSetupRunning()) return;
    forgetBaselines(files === undefined ? [source, path] : [source]);
    if (files === undefined) continue;
    await replaceFile(baselineFiles(path).report, files);
    say(`written during the set-up, and not in the shared data: ${files}; see xcatha-setup check`);
  }
}
