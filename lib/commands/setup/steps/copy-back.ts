import { join } from 'node:path';
import { type RemovalContext, type RemovalStep, type StepIo, StepPlan } from '../../../changes/runner/step';
import { finishCopy, preCopy } from '../../../changes/transfer/copy';
import { flushStorage, isFile, removeFromStorage } from '../../../changes/transfer/file-operations';
import {
  backupPath,
  isUpdatedInPlace,
  replacedFilesDirectory,
  skippedMountWarnings,
  stagedCopies,
  stagedCopy,
  stagingPath,
  swapIntoPlace,
  updateInPlace,
} from '../../../changes/transfer/local-copy';
import { rsyncPaths, skippedMountText, stagedCopyLines } from '../../../changes/transfer/plan-lines';
import { localSpaceProblem, outageEstimateText, totalSize } from '../../../changes/transfer/space';
import { recordLocalBaseline } from '../../../changes/transfer/switch/hidden-writes';
import { requireNoWriters, writerProblems, writerWaitMs } from '../../../changes/transfer/switch/writers';
import { registeredUnits } from '../../../cluster/state/colocated';
import { listText } from '../../../findings/finding';
import { reopenLogs } from '../../../host/programs/loggers';
import { type SharedPath, sharedPathState } from '../../../host/storage/shared-path';
import { pseudoMountsBelow } from '../../../host/storage/submounts';
import { lastCopyProgress, readCopyProgress, writeCopyProgress } from '../../../journal/removal-progress';
import { Deadline } from '../../../ocf/deadline';
import { queryCib } from '../../../pacemaker/access';
import { readOwner } from '../../../resources/shared-data/owner';
import { reserveDirectory } from '../../../resources/shared-data/reserve';
import { dataSetInUse } from '../../../xcat/attached-data';
import { forgetBaselines, hasBaseline, unmergedFilesText } from '../../../xcat/records/baselines';
import { isMergeable, writerFinder } from './merge-writes';

const hostOperationMs = 15_000;
/** How long a removal stops the services, apart from the last pass of the copy. */
const outageSeconds = 30;

/** Copies the bulk of the data to this node's disk while the group still runs. The pair is unchanged if the removal ends here. */
export const preCopyBackStep: RemovalStep = {
  id: 'pre-copy',
  title: ({ node }) => `most of the data is copied to the disk of ${node} while xCAT runs`,

  async check(context) {
    if (!context.takesData || !dataSetInUse()) return StepPlan.unneeded('the management node does not run here');
    const problems = await writerProblems(writerFinder(await switchedBy(context)));
    if (problems.length > 0) return StepPlan.impossible(...problems);
    const copies = stagedCopies(context.attachments);
    const size = await totalSize(copies.map(({ from }) => from));
    const inPlace = context.attachments.filter((attachment) => isUpdatedInPlace(attachment)).map(({ path }) => path);
    const later =
      inPlace.length > 0
        ? `, and for copying what has changed since the set-up to the file system at ${listText(inPlace)}`
        : '';
    return StepPlan.todo(
      ...stagedCopyLines(copies, size),
      `then all services are down for ${outageEstimateText(outageSeconds, size)}${later}`,
    );
  },

  async run(work) {
    const { context } = work;
    const { directory, claim, attachments } = context;
    await preCopy(stagedCopies(attachments), work);
    // The data may have grown since the plan, and the next step deletes the group.
    const shortage = await localSpaceProblem(attachments);
    if (shortage) throw new Error(shortage);
    const switched = await switchedBy(context);
    const attached = attachments.filter((one) => sharedPathState(one) === 'attached');
    // An earlier baseline would have everything merged that this node has written since, as while it was passive.
    dropBaselines(attached, work);
    for (const one of switched.attachments)
      if (isMergeable(one.path, context) && !hasBaseline(one.path)) await recordLocalBaseline(one);
    await requireNoWriters(writerFinder(switched), writerWaitMs.afterCopy, work);
    if ((await readOwner(directory, Deadline.in(hostOperationMs)))?.claim !== claim)
      throw new Error('the management node has moved or restarted during the copy');
  },
};

function dropBaselines(attachments: readonly SharedPath[], { warn }: StepIo): void {
  for (const { path } of attachments) {
    const files = unmergedFilesText(path);
    if (files !== undefined) warn(`never copied to the shared data, and kept only with the old local files: ${files}`);
    forgetBaselines([path]);
  }
}

/** The paths of the data set, without the directories that only DNS, DHCP and the consoles use. */
async function switchedBy({ attachments, manifest, database }: RemovalContext) {
  const units = registeredUnits(await queryCib());
  return { attachments: attachments.filter(({ path }) => manifest?.paths.includes(path)), units, database };
}

/** Copies the data from the shared directory back to this node's disk. Neither the shared copy nor the old local data is deleted. */
export const copyBackStep: RemovalStep = {
  id: 'bring-home',
  title: ({ node, directory }) => `xCAT's data is copied from ${directory} back to the disk of ${node}`,

  async check(context) {
    const { takesData, manifest, directory, attachments, set } = context;
    if (context.withoutStorage) return StepPlan.unneeded('the data is abandoned (--without-storage)');
    if (context.isElsewhere) return StepPlan.unneeded('it was copied back to the last active node');
    if (!manifest && lastCopyProgress(set)) return StepPlan.done('all data has been copied');
    if (!manifest && context.journal.pastMemo('drbd')) return StepPlan.unneeded('the DRBD disk is not mounted here');
    if (!manifest && context.peerMount)
      return StepPlan.unneeded(`the cluster has mounted ${directory} on ${context.peerMount.node}`);
    if (!manifest) {
      const doubt =
        'if it is just not mounted, mount it and start again, or xCAT will use its tables from before the set-up';
      const why = `${directory} no longer holds this node's data set; ${doubt}`;
      return { ...StepPlan.unneeded(why), warnings: [why] };
    }
    if (!takesData) return StepPlan.unneeded('it is copied back to the last active node');
    const copied = readCopyProgress(set, context.claim).paths;
    const uncopied = attachments.filter(({ path }) => !copied.includes(path));
    if (uncopied.length === 0) return StepPlan.done('all data has been copied');
    const room = await localSpaceProblem(uncopied);
    if (room) return StepPlan.impossible(room);
    const plan = StepPlan.todo(
      ...uncopied.map(({ path, source }) => {
        const now = isUpdatedInPlace({ path, source })
          ? `replaced files are saved in ${join(path, replacedFilesDirectory(path, set))}`
          : `the current ${isFile(source) ? 'file' : 'directory'} is renamed to ${backupPath(path)}`;
        return `rsync ${rsyncPaths(source, path)} (${now})`;
      }),
      ...uncopied.flatMap(({ source }) => pseudoMountsBelow(source).map(skippedMountText)),
      `${directory} keeps its copy`,
    );
    return { ...plan, warnings: uncopied.flatMap((attachment) => skippedMountWarnings(attachment)) };
  },

  async run(work) {
    const { context } = work;
    const { attachments, directory, hold, set } = context;
    const earlierProgress = readCopyProgress(set, context.claim);
    await hold.take();
    const claim = (await readOwner(directory, Deadline.in(hostOperationMs)))?.claim ?? '';
    let copied = await writeCopyProgress({ ...earlierProgress, claim, kept: context.kept });
    const attached = attachments.find((attachment) => sharedPathState(attachment) === 'attached');
    if (attached) throw new Error(`${attached.path} is still attached to ${attached.source}`);
    const uncollected = attachments.filter(({ path }) => unmergedFilesText(path) !== undefined);
    // With a stopped group there was no pre-copy to drop what the set-up has left.
    dropBaselines(uncollected, work);
    // No node will take this data over again, so the reserved space is not needed.
    await removeFromStorage(reserveDirectory(directory));
    for (const { path, source } of attachments) {
      if (copied.paths.includes(path)) continue;
      await hold.require();
      if (copied.placing !== path && isUpdatedInPlace({ path, source })) {
        await updateInPlace({ path, source }, set, work);
        copied = await writeCopyProgress({ ...copied, paths: [...copied.paths, path] });
        continue;
      }
      if (copied.placing !== path) {
        await finishCopy(stagedCopy({ path, source }), work);
        await flushStorage(stagingPath(path));
        await hold.require();
        copied = await writeCopyProgress({ ...copied, placing: path });
      }
      await swapIntoPlace(path, undefined, work);
      const { placing: _placed, ...rest } = copied;
      copied = await writeCopyProgress({ ...rest, paths: [...copied.paths, path] });
    }
    await reopenLogs([...copied.paths, ...copied.paths.map(backupPath)], Deadline.in(hostOperationMs));
  },
};
