import { existsSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { hostname } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { readLocalFile } from '../../host/files/local-file';
import { isBelow } from '../../host/files/paths';
import { firstLabel } from '../../host/names/hosts-file';
import { commandLine, openFiles } from '../../host/programs/processes';
import { sharedStorage } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import { corosyncNodes } from '../../pacemaker/corosync';
import type { TableRows } from '../references/rows';
import { publicationLock } from './image-archives';
import { disklessImages } from './images';
import { foreignMounts } from './table-files';

// The directories that packimage makes while it runs, and that block the next one if it is cut off (docs/xcat.md, section 6).

/** In the root of a statelite image: where packimage keeps the files that it replaces for the time of packing. */
const stateliteBackup = '.statebackup';

/** The files at the top of that directory that belong elsewhere, with their places in the root. All others keep their paths. */
const renamedFiles = { statelite: 'etc/init.d/statelite', install: 'usr/lib/dracut/modules.d/97xcat/install' };

/** xCAT's locks for the commands of this host. Each file has the PID of its holder, which keeps it open. */
const lockDirectory = '/var/lock/xcat';

/** A service node may hold the lock of a publication while it reads an archive. Its processes cannot be seen from here. */
const longestPublicationMs = 15 * 60_000;

export interface AbandonedMarker {
  readonly image: string;
  readonly kind: 'lock' | 'statelite';
  readonly path: string;
  /** Its mtime in seconds, which tells it from the marker of a later command. */
  readonly modified: number;
  /** The files in it that have another path in the root. */
  readonly renamed: readonly { readonly from: string; readonly to: string }[];
}

/**
 * The markers that no running command has made. Only the active node can tell. This looks at two names for each image, and skips network
 * storage other than the shared `directory`. @throws Failure `storage-*`; system errors.
 */
export async function abandonedMarkers(
  tables: TableRows,
  directory: string,
  deadline: Deadline,
): Promise<AbandonedMarker[]> {
  const skipped = foreignMounts(directory);
  const images = disklessImages(tables).filter((image) => !isBelow(image.directory, skipped));
  // A netboot and a statelite image often share their directory.
  const byMarker = new Map(
    images.flatMap((image) =>
      [publicationLock, `rootimg/${stateliteBackup}`].map((name) => [join(image.directory, name), image] as const),
    ),
  );
  if (byMarker.size === 0) return [];
  // Limit find's own run time: a child that overruns would be taken for hung storage.
  const find = ['/usr/bin/timeout', '3', 'find', ...byMarker.keys(), '-maxdepth', '0', '-type', 'd', '-print0'];
  const { stdout } = await sharedStorage(directory, deadline).run(find);
  return stdout.split('\0').flatMap((path) => {
    const image = byMarker.get(path);
    return (image && ifAbandoned(path, image.name, join(image.directory, 'rootimg'))) ?? [];
  });
}

function ifAbandoned(path: string, image: string, root: string): AbandonedMarker | undefined {
  const modifiedMs = () => statSync(path, { throwIfNoEntry: false })?.mtimeMs;
  const before = modifiedMs();
  if (before === undefined || isImageLocked(root)) return undefined;
  const kind = basename(path) === publicationLock ? 'lock' : 'statelite';
  const isHarmless = kind === 'lock' ? mayBeHeld(path, before) : !existsSync(join(root, '.statelite/litefile.save'));
  // A command may have ended meanwhile.
  if (isHarmless || modifiedMs() !== before) return undefined;
  const renamed = Object.entries(renamedFiles)
    .map(([name, place]) => ({ from: join(path, name), to: join(dirname(path), place) }))
    .filter(({ from }) => tryCall(() => statSync(from).isFile()));
  return { image, kind, path, modified: Math.floor(before / 1000), renamed };
}

/** Whether genimage, packimage, liteimg, imgimport or rmimage is at work on a root. The lock is named after its path and a digest. */
function isImageLocked(root: string): boolean {
  const prefix = (tryCall(() => realpathSync(root)) ?? join(realpathSync(dirname(root)), 'rootimg')).replaceAll(
    '/',
    '.',
  );
  const names = (tryCall(() => readdirSync(lockDirectory)) ?? []).filter(
    (name) => name.replace(/\.\w{32}$/, '') === prefix,
  );
  return names.some((name) => {
    const pid = Number(readLocalFile(join(lockDirectory, name)));
    return pid > 0 && openFiles(pid).some(({ target }) => basename(target) === name);
  });
}

/** nodeset takes the lock of the publication without that of the image. Both hosts may have had the same name, and so the same PID. */
function mayBeHeld(lock: string, modifiedMs: number): boolean {
  const [, host, pid] = /^(\S+) (\d+)$/m.exec(readLocalFile(join(lock, 'owner')) ?? '') ?? [];
  if (host === undefined) return false;
  if (host === hostname()) return /^xcatd SSL: |\/opt\/xcat\/s?bin\//.test(commandLine(Number(pid)));
  const isOfPair = corosyncNodes().some(({ name = '' }) => firstLabel(name) === firstLabel(host));
  return !isOfPair && Date.now() - modifiedMs < longestPublicationMs;
}
