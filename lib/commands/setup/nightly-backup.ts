import { existsSync } from 'node:fs';
import { errorToRefusal } from '../../changes/runner/refusal';
import { attachmentPaths, type SetupContext } from '../../changes/runner/step';
import { totalSize } from '../../changes/transfer/space';
import { listText, type Message, problem } from '../../findings/finding';
import { isBelow, outermostPaths } from '../../host/files/paths';
import { bytesText } from '../../host/storage/directory';
import { Deadline } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import { dataSetInUse } from '../../xcat/attached-data';
import { readTable } from '../../xcat/client';
import { fingerprintOf, type RebuildablePath, rebuildablePaths } from '../../xcat/files/images';
import { readFileTables } from '../../xcat/files/table-files';
import { inMemoryProblem, type NightlySettings, nightlySettings, ownBackupJobs } from '../settings/nightly-backup';
import { configFile, readSettings } from '../settings/settings-file';

const tablesMs = 30_000;

/** What is wrong with the settings of the nightly backup, and if its timer `isNew` on this node, what the plan says about it. */
export async function planNightlyBackup(
  context: SetupContext,
  isNew: boolean,
): Promise<{ readonly plan: readonly string[]; readonly problems: readonly Message[] }> {
  const jobs = ownBackupJobs();
  if (jobs.length > 0)
    return { plan: isNew ? [`leave the backup to your own job: ${listText(jobs)}`] : [], problems: [] };
  try {
    const settings = nightlySettings();
    const { directory } = settings;
    const unsafe = settings.isOn && (onSharedStorageProblem(directory, context) ?? inMemoryProblem(directory));
    // On a pair that exists, `status` reports it. Nothing may hold up its upgrade.
    if (unsafe && context.isNew && !context.options.restore) return { plan: [], problems: [unsafe] };
    return { plan: isNew ? [await describe(settings, context)] : [], problems: [] };
  } catch (error) {
    // With --config, the set-up does not depend on the default file as a whole. `status` reports that the timer cannot read it.
    const isOwnFault = !context.options.restore && tryCall(() => readSettings()) !== undefined;
    return { plan: [], problems: isOwnFault ? errorToRefusal(error).problems : [] };
  }
}

function onSharedStorageProblem(directory: string, context: SetupContext): Message | undefined {
  if (!isBelow(directory, [context.directory, ...attachmentPaths(context), ...context.shares])) return undefined;
  const evidence = `the nightly backups in ${directory} would be on the shared storage, and be lost with it`;
  return problem(evidence, `set nightly-directory in ${configFile}`);
}

async function describe({ isOn, directory, keep }: NightlySettings, context: SetupContext): Promise<string> {
  if (!isOn) return `make no nightly backup: ${configFile} turns it off`;
  const hasData = (context.inventory !== undefined && !context.options.restore) || dataSetInUse() !== undefined;
  const bytes = hasData ? await estimatedBytes(context).catch(() => undefined) : undefined;
  const size = bytes === undefined ? '' : `; the first takes about ${bytesText(bytes)}`;
  return `back up to ${directory} every night that this node is active, and keep ${keep} backups${size}`;
}

/** The size of xCAT's data without its media and packed images. @throws as readTable. */
async function estimatedBytes(context: SetupContext): Promise<number> {
  const deadline = Deadline.in(tablesMs);
  const tables = await readFileTables((table) => readTable(table, deadline));
  const saved = outermostPaths([...attachmentPaths(context), ...context.shares]);
  const isSaved = ({ path, kind }: RebuildablePath) =>
    kind === 'root' || (kind === 'media' && !existsSync(fingerprintOf(path)));
  const leftOut = outermostPaths(rebuildablePaths(tables).flatMap((item) => (isSaved(item) ? [] : item.path)));
  const sizeOf = async (paths: readonly string[]) =>
    // With the slash, du follows a path that is attached by a link.
    (await totalSize(paths.filter(existsSync).map((path) => (saved.includes(path) ? `${path}/` : path)))).bytes;
  return Math.max(0, (await sizeOf(saved)) - (await sizeOf(leftOut.filter((path) => isBelow(path, saved)))));
}
