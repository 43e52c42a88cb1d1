import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { StepIo } from '../../../changes/runner/step';
import { type Finding, itemList, warning } from '../../../findings/finding';
import { tarTimeoutMs, unpackMatching, withScratchDirectory } from '../../../host/files/archive';
import { isBelow } from '../../../host/files/paths';
import { failureText, run } from '../../../host/programs/run';
import { Deadline } from '../../../ocf/deadline';
import { readSavedSite } from '../../../resources/saved-state/saved-site';
import { savedStateDirectory, savedStateIn } from '../../../resources/saved-state/saved-state';
import { type SiteTable, siteOf } from '../../../xcat/client';
import { servedDirectories } from '../../../xcat/directories';
import { recordsDirectory } from '../../../xcat/layout';
import { rearmWarnings } from '../armed-nodes';
import { pathsSparedOnHost } from '../format';
import { readDumpedTable } from './csv-dump';
import { disarmDhcpHosts } from './disarm-dhcp';
import { disarmBootFiles, findArmedFiles, newScriptArchive } from './disarm-files';
import { type RestoreDetails, type RestoreSource, unpackArchive } from './source';

/** The restored data set. */
interface Target {
  readonly directory: string;
  /** The paths that come from this node's own disk, and may be years old. */
  readonly copied: readonly string[];
  /** The xCAT version on this node. */
  readonly xcatVersion: string;
}

/**
 * Extracts the backup's files into the copied paths, from which it first removes everything that the site had deleted by the time of the
 * backup. Then it disarms the boot files, wherever they have come from. @throws Error.
 */
export async function renewBootFiles(
  { path, backup, kept }: RestoreDetails,
  { directory, copied, xcatVersion }: Target,
  { stop, warn }: Pick<StepIo, 'stop' | 'warn'>,
): Promise<void> {
  const { install, tftp } = servedDirectories(await siteIn(directory, { path, backup }));
  const { trees = [], leftOut = [] } = backup?.siteFiles ?? {};
  const spared = [
    ...pathsSparedOnHost(leftOut),
    // Another release of xCAT has files there that the backup lacks.
    ...(backup?.versions.xcatVersion === xcatVersion ? [] : [tftp, `${install}/postscripts`]),
  ].map((path) => directory + path);
  const renewed = trees.filter((tree) => copied.includes(tree));
  await remove(renewed.flatMap((tree) => entriesExcept(directory + tree, spared)));
  if (backup?.files.includes('boot.tar'))
    await unpackArchive({ path, backup }, 'boot.tar', directory, 'numbers', stop, kept);
  for (const finding of await disarmBootFiles(directory + tftp, newScriptArchive(directory))) warn(finding);
  await disarmDhcpHosts(directory);
}

/** The site's settings: those of a dump, or those that a backup has extracted into `directory`. */
async function siteIn(directory: string, { path, backup }: RestoreSource): Promise<SiteTable> {
  if (backup) return readSavedSite(savedStateIn(directory, Deadline.in(60_000)));
  return siteOf(await readDumpedTable(join(path, 'site.csv')));
}

/** The site's settings after the restore, read without changing anything. @throws Error. */
export function restoredSite(source: RestoreSource): Promise<SiteTable> {
  return withScratchDirectory(async (top) => {
    if (source.backup) await unpackMatching(join(source.path, 'xcat.tar'), top, [`${savedStateDirectory('/')}/site*`]);
    return siteIn(top, source);
  });
}

/** Boot files that stay on the storage may be newer than the restored tables, so their nodes are named apart. @throws Error. */
export async function keptBootFileWarnings(restore: RestoreDetails, directory: string): Promise<Finding[]> {
  const { tftp } = servedDirectories(await restoredSite(restore));
  if (!isBelow(tftp, restore.kept)) return [];
  const armed = await findArmedFiles(directory + tftp);
  const strays = armed.filter(({ isStray }) => isStray).map(({ path }) => path.slice(directory.length));
  const advice = `if you need one afterwards, take it from ${join(recordsDirectory(directory), 'kept')}`;
  return [
    ...rearmWarnings(armed, `the boot files of ${tftp}`),
    ...(strays.length > 0
      ? [warning(itemList('the restore disarms or removes these files, which may erase a node', strays), advice)]
      : []),
  ];
}

/** Lists the entries in a directory, except the `spared` paths and their parents. */
function entriesExcept(directory: string, spared: readonly string[]): string[] {
  if (spared.includes(directory)) return [];
  return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
    const path = join(directory, entry.name);
    if (entry.isDirectory() && spared.some((one) => isBelow(one, [path]))) return entriesExcept(path, spared);
    return spared.includes(path) ? [] : [path];
  });
}

/** Runs rm through xargs, because a site with petitboot has too many paths for one command line. */
async function remove(paths: readonly string[]): Promise<void> {
  const input = paths.map((path) => `${path}\0`).join('');
  const words = ['--null', '--no-run-if-empty', 'rm', '-rf', '--one-file-system', '--'];
  const result = await run('xargs', words, { input, timeoutMs: tarTimeoutMs });
  if (result.code !== 0) throw new Error(failureText(result));
}
