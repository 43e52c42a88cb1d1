import { existsSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { StepIo } from '../../changes/runner/step';
import { pack, tarTimeoutMs } from '../../host/files/archive';
import { findPaths } from '../../host/files/find';
import { isBelow, parentDirs } from '../../host/files/paths';
import { hasInvalidBytes } from '../../host/files/text-file';
import { treeSize } from '../../host/storage/directory';
import { escapeGlob } from '../../host/storage/submounts';
import { Deadline } from '../../ocf/deadline';
import { errorText } from '../../ocf/failure';
import { customApacheFiles } from '../../resources/services/web-configuration';
import { type NeededFile, neededFiles } from '../../xcat/files/missing';
import { foreignMounts } from '../../xcat/files/table-files';
import { credentialHomes } from '../../xcat/files/users';
import type { Manifest } from '../../xcat/records/manifest';
import type { TableRows } from '../../xcat/references/rows';
import type { ExcludedPath, SiteFiles } from './format';
import { type DataLayout, type FileSelection, selectFiles, storedPath } from './selection';

const webServerMs = 60_000;

/** A backup being written: from the shared `directory` into `target`. */
export interface BackupJob extends Omit<StepIo, 'progress'> {
  readonly directory: string;
  readonly manifest: Manifest;
  readonly target: string;
  readonly withInstall: boolean;
}

/**
 * Saves what a site has made by hand: in boot.tar the `install` trees without media and generated images, and in local.tar the files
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
  if (trees.length > 0) await saveInstall(selection, layout, saving);
  const local = await saveLocal(selection, layout, saving);
  const isLeftOut = ({ path }: ExcludedPath) => !withInstall || !isBelow(path, layout.install);
  const measured: ExcludedPath[] = [];
  for (const reproducible of selection.reproducible.filter(isLeftOut)) {
    stop.throwIfAborted();
    // du fails while genimage is writing there.
    const size = await treeSize(storedPath(reproducible.path, layout), Deadline.in(tarTimeoutMs)).catch(
      () => undefined,
    );
    measured.push({ ...reproducible, ...(size && { bytes: size.bytes }) });
  }
  const leftOut = [...measured, ...selection.unsaved];
  const unsaved = leftOut.map(({ path }) => path);
  const isLacking = ({ path }: NeededFile) =>
    !existsSync(path) || (isBelow(path, unsaved) && !isBelow(path, selection.exceptions));
  const needed = await neededFiles(tables, directory, Deadline.in(tarTimeoutMs)).catch(() => undefined);
  return { trees, local, homes, leftOut, needed: needed?.filter(isLacking) };
}

async function saveInstall(selection: FileSelection, { install }: DataLayout, saving: BackupJob): Promise<void> {
  const { directory, target, say, stop } = saving;
  const exceptions = selection.exceptions.filter((path) => isBelow(path, install)).map((path) => directory + path);
  const entries = (await findPaths(exceptions, {}, stop)).map((place) => place.slice(directory.length));
  const inside = (list: readonly ExcludedPath[]) =>
    list.filter(({ path }) => isBelow(path, install)).map(({ path }) => escapeGlob(path));
  // A mount point, or a link to one, is itself saved.
  const excluded = [...inside(selection.reproducible), ...inside(selection.unsaved).map((path) => `${path}/*`)];
  const change = await pack(join(target, 'boot.tar'), { top: directory, paths: install, excluded, entries }, stop);
  if (change !== undefined) say(`saved while it was being written: ${change}`);
}

/** Writes local.tar and returns the saved paths. Their parent directories are included, to preserve owners and modes. */
async function saveLocal(
  selection: FileSelection,
  layout: DataLayout,
  { target, say, warn, stop }: BackupJob,
): Promise<string[]> {
  const { shared, foreign, destination } = layout;
  const exceptions = selection.exceptions.filter((path) => !isBelow(path, shared));
  const paths = [...selection.local, ...exceptions];
  if (paths.length === 0) return [];
  const pruned = [...selection.reproducible.map(({ path }) => path), ...shared, ...foreign, destination];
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
  const change = await pack(join(target, 'local.tar'), { top: '/', paths: [], entries: sorted }, stop);
  if (change !== undefined) say(`saved while it was being written: ${change}`);
  return paths;
}
