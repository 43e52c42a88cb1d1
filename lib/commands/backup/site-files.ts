import { existsSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { tarTimeoutMs } from '../../host/files/archive';
import { findPaths } from '../../host/files/find';
import { bytesOf, describeFile, type ListedFile, listTrees } from '../../host/files/listing';
import { isBelow, parentDirs } from '../../host/files/paths';
import { hasInvalidBytes } from '../../host/files/text-file';
import { treeSize } from '../../host/storage/directory';
import { Deadline } from '../../ocf/deadline';
import { errorText } from '../../ocf/failure';
import { readLastRun } from '../../resources/host-files/report';
import { customApacheFiles } from '../../resources/services/web-configuration';
import { withCompanions } from '../../xcat/files/image-archives';
import { type NeededFile, neededFiles } from '../../xcat/files/missing';
import { foreignMounts } from '../../xcat/files/table-files';
import { credentialHomes } from '../../xcat/files/users';
import type { TableRows } from '../../xcat/references/rows';
import type { ExcludedPath, SiteFiles } from './format';
import type { BackupJob } from './job';
import { changedMediaFiles } from './media';
import { type FileToSave, saveInPieces } from './pieces';
import { type DataLayout, type FileSelection, selectFiles, storedPath } from './selection';

const webServerMs = 60_000;

/**
 * Saves what a site has made by hand: in boot.tar the `install` trees without unchanged media and packed images, and in local.tar the files
 * that xCAT and the web server use outside the `shared` paths. @throws Error.
 */
export async function saveSiteFiles(
  tables: TableRows,
  paths: Pick<DataLayout, 'shared' | 'install'>,
  saving: BackupJob,
): Promise<SiteFiles> {
  const { directory, target, withInstall, warn, stop } = saving;
  const layout = {
    ...paths,
    directory,
    withImages: saving.withoutImages ? [] : paths.install,
    foreign: foreignMounts(directory),
    destination: realpathSync(dirname(target)),
  };
  const homes = await credentialHomes(tables, layout.foreign, warn);
  const credentials = Object.values(homes).map((home) => join(home, '.xcat'));
  const web = await customApacheFiles(Deadline.in(webServerMs)).catch((error: unknown) => {
    warn(`the web server's configuration is not saved: ${errorText(error)}`);
    return [];
  });
  const selection = await selectFiles(tables, [...credentials, ...web], layout, stop);
  for (const problem of selection.unread) warn(`the files that a list names are not saved: ${problem}`);

  const trees = withInstall ? [] : layout.install;
  const reproducible = trees.length > 0 ? await saveInstall(selection, layout, saving) : selection.reproducible;
  const local = await saveLocal(selection, layout, saving);
  const isLeftOut = ({ path }: ExcludedPath) => !withInstall || !isBelow(path, layout.install);
  const measured: ExcludedPath[] = [];
  for (const item of reproducible.filter(isLeftOut)) {
    stop.throwIfAborted();
    // du fails while genimage is writing there.
    const size = await treeSize(storedPath(item.path, layout), Deadline.in(tarTimeoutMs)).catch(() => undefined);
    measured.push({ ...item, ...(size && { bytes: size.bytes }) });
  }
  const leftOut = [...measured, ...selection.unsaved];
  const unsaved = withCompanions(leftOut.map(({ path }) => path));
  const isLacking = ({ path }: NeededFile) =>
    !existsSync(path) || (isBelow(path, unsaved) && !isBelow(path, selection.exceptions));
  const needed = await neededFiles(tables, directory, Deadline.in(tarTimeoutMs)).catch(() => undefined);
  const { files: savedFiles = {}, accounts } = readLastRun()?.listing ?? {};
  const moving = local.filter((path) => savedFiles[path] && !savedFiles[path].stays);
  return {
    trees,
    local,
    moving,
    hasAccounts: accounts !== undefined,
    homes,
    leftOut,
    needed: needed?.filter(isLacking),
  };
}

function reproduciblePaths({ reproducible }: FileSelection): string[] {
  return withCompanions(reproducible.map(({ path }) => path));
}

/** Writes boot.tar, and returns the reproducible paths that it does not have in full. */
async function saveInstall(
  selection: FileSelection,
  { install }: DataLayout,
  saving: BackupJob,
): Promise<ExcludedPath[]> {
  const { directory, stop } = saving;
  const unentered = selection.unsaved.map(({ path }) => path);
  const list = (trees: readonly string[], skipped: readonly string[] = []) =>
    listTrees(directory, trees, { skipped, unentered }, stop);
  const savedParts = new Map<string, 'whole' | 'part'>();
  async function* changedMedia(): AsyncGenerator<FileToSave> {
    for (const tree of selection.media) {
      const listing: ListedFile[] = [];
      for await (const file of list([tree])) listing.push(file);
      const changed = changedMediaFiles(tree, listing);
      if (changed.length > 0) savedParts.set(tree, changed.length === listing.length ? 'whole' : 'part');
      for (const file of changed) yield { ...file, tree };
    }
  }
  const leftOut = reproduciblePaths(selection);
  const exceptions = selection.exceptions.filter((path) => isBelow(path, install));
  await saveInPieces('boot.tar', directory, [list(install, leftOut), list(exceptions), changedMedia()], saving);
  return selection.reproducible
    .filter(({ path }) => savedParts.get(path) !== 'whole')
    .map((item) => (savedParts.has(item.path) ? { ...item, isPartlySaved: true } : item));
}

/** Writes local.tar and returns the saved paths. Their parent directories are included, to preserve owners and modes. */
async function saveLocal(selection: FileSelection, layout: DataLayout, saving: BackupJob): Promise<string[]> {
  const { warn, stop } = saving;
  const { shared, foreign, destination } = layout;
  const exceptions = selection.exceptions.filter((path) => !isBelow(path, shared));
  const paths = [...selection.local, ...exceptions];
  if (paths.length === 0) return [];
  const pruned = [...reproduciblePaths(selection), ...shared, ...foreign, destination];
  const entries = new Set([
    ...paths.flatMap(parentDirs),
    ...(await findPaths(selection.local, { pruned }, stop)),
    ...(await findPaths(exceptions, { pruned: foreign }, stop)),
  ]);
  for (const path of entries) if (hasInvalidBytes(path)) warn(`not saved, because its name is not UTF-8: ${path}`);
  // tar restores a directory's owner and mode when it leaves that directory, so each must be followed directly by all of its contents.
  const sorted = [...entries]
    .map((path) => path.replaceAll('/', '\0'))
    .sort()
    .map((key) => key.replaceAll('\0', '/'));
  await saveInPieces('local.tar', '/', [sorted.flatMap((path) => describeFile('', bytesOf(path)) ?? [])], saving);
  return paths;
}
