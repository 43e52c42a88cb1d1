import { join } from 'node:path';
import { reopenLogs } from '../../host/programs/loggers';
import { type Attachment, attachmentState, hasOwnFileSystem } from '../../host/storage/attachment';
import { pseudoMountsBelow } from '../../host/storage/submounts';
import { Deadline } from '../../ocf/deadline';
import { readOwner } from '../../shared-data/owner';
import { reserveDirectory } from '../../shared-data/reserve';
import { listText } from '../../site/finding';
import { readCopyProgress, savedProgress, writeCopyProgress } from '../../site/removal-progress';
import {
  finishCopy,
  flushStorage,
  isFile,
  leftOutText,
  mirrorTree,
  operands,
  preCopy,
  removeRecord,
} from '../../steps/copy';
import {
  formerPath,
  localSpaceProblem,
  replacedFilesDirectory,
  stagedCopy,
  stagingPath,
  swapIntoPlace,
} from '../../steps/local-copy';
import { outageText, sizeText, totalSize } from '../../steps/space';
import { type RemovalContext, type RemovalStep, StepPlan } from '../../steps/step';
import { attachedSet } from '../../xcat/attached';

const smallMs = 15_000;
/** How long a removal stops the services, apart from the last pass of the copy. */
const outageSeconds = 30;

/** Copies the bulk of the data to this node's disk while the group still runs. The pair is unchanged if the removal ends here. */
export const preCopyBack: RemovalStep = {
  id: 'pre-copy',
  title: ({ node }) => `most of the data is copied to the disk of ${node} while xCAT runs`,

  async check(context) {
    if (!context.takesData || !attachedSet()) return StepPlan.unneeded('the management node does not run here');
    const staged = pathsToStage(context);
    const size = await totalSize(staged.map(({ source }) => source));
    const inPlace = context.attachments.filter((one) => hasOwnFileSystem(one)).map(({ path }) => path);
    const later =
      inPlace.length > 0
        ? `, and for copying what has changed since the set-up to the file system at ${listText(inPlace)}`
        : '';
    return StepPlan.todo(
      `copy ${sizeText(size)} to ${stagingPath('PATH')}, while all services run`,
      `then all services are away for ${outageText(outageSeconds, size)}${later}`,
    );
  },

  async run(work) {
    const { directory, claim } = work.context;
    await preCopy(pathsToStage(work.context).map(stagedCopy), work);
    if ((await readOwner(directory, Deadline.in(smallMs)))?.claim !== claim)
      throw new Error('the management node has moved or restarted during the copy');
  },
};

/** A local file system is out of reach while the shared data covers it. */
function pathsToStage({ attachments }: RemovalContext): Attachment[] {
  return attachments.filter((attachment) => !hasOwnFileSystem(attachment));
}

/** Copies the data from the shared directory back to this node's disk. Neither the shared copy nor the old local data is deleted. */
export const copyBack: RemovalStep = {
  id: 'bring-home',
  title: ({ node, directory }) => `xCAT's data is copied from ${directory} back to the disk of ${node}`,

  async check(context) {
    const { takesData, manifest, directory, attachments, set } = context;
    if (context.withoutStorage) return StepPlan.unneeded('it is given up (--without-storage)');
    if (context.isElsewhere) return StepPlan.unneeded('it was copied back to the last active node');
    if (!manifest && savedProgress(set)) return StepPlan.done('all data has been copied');
    if (!manifest && context.journal.pastMemo('drbd')) return StepPlan.unneeded('the DRBD disk is not mounted here');
    if (!manifest) {
      const doubt =
        'if it is just not mounted, mount it and start again, or xCAT will use its tables from before the set-up';
      const why = `${directory} no longer holds this node's data set; ${doubt}`;
      return { ...StepPlan.unneeded(why), warnings: [why] };
    }
    if (!takesData) return StepPlan.unneeded('it is copied back to the last active node');
    const left = pathsLeft(context);
    if (left.length === 0) return StepPlan.done('all data has been copied');
    const room = await localSpaceProblem(attachments.filter(({ path }) => left.includes(path)));
    if (room) return StepPlan.impossible(room);
    return StepPlan.todo(
      ...attachments
        .filter(({ path }) => left.includes(path))
        .map(({ path, source }) => {
          const now = hasOwnFileSystem({ path, source })
            ? `replaced files are saved in ${join(path, replacedFilesDirectory(path, set))}`
            : `the current ${isFile(source) ? 'file' : 'directory'} is renamed to ${formerPath(path)}`;
          return `rsync ${operands(source, path)} (${now})`;
        }),
      ...attachments.flatMap(({ path, source }) =>
        left.includes(path) ? pseudoMountsBelow(source).map(leftOutText) : [],
      ),
      `${directory} keeps its copy`,
    );
  },

  async run({ context, progress, stop }) {
    const { attachments, directory, hold, set } = context;
    const known = readCopyProgress(set, context.claim);
    await hold.take();
    const claim = (await readOwner(directory, Deadline.in(smallMs)))?.claim ?? '';
    let copied = await writeCopyProgress({ ...known, claim });
    const attached = attachments.find((attachment) => attachmentState(attachment) === 'attached');
    if (attached) throw new Error(`${attached.path} is still attached to ${attached.source}`);
    // No node will take this data over again, so the reserved space is not needed.
    await removeRecord(reserveDirectory(directory));
    for (const { path, source } of attachments) {
      if (copied.paths.includes(path)) continue;
      await hold.require();
      if (hasOwnFileSystem({ path, source })) {
        const copying = { progress: (text: string) => progress(`${path}: ${text}`), stop };
        // A mount point cannot be renamed, so update it in place. It still has the data as the set-up copied it.
        await mirrorTree(source, path, { ...copying, keepIn: replacedFilesDirectory(path, set) });
        await flushStorage(path);
        copied = await writeCopyProgress({ ...copied, paths: [...copied.paths, path] });
        continue;
      }
      if (copied.placing !== path) {
        await finishCopy(stagedCopy({ path, source }), { progress, stop });
        await flushStorage(stagingPath(path));
        await hold.require();
        copied = await writeCopyProgress({ ...copied, placing: path });
      }
      swapIntoPlace(path);
      const { placing: _placed, ...rest } = copied;
      copied = await writeCopyProgress({ ...rest, paths: [...copied.paths, path] });
    }
    await reopenLogs([...copied.paths, ...copied.paths.map(formerPath)], Deadline.in(smallMs));
  },
};

function pathsLeft({ attachments, set, claim }: RemovalContext): string[] {
  const { paths } = readCopyProgress(set, claim);
  return attachments.map(({ path }) => path).filter((path) => !paths.includes(path));
}
