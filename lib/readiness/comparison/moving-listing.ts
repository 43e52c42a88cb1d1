import { appendFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import type { Deadline } from '../../ocf/deadline';
import { succeeds } from '../../ocf/failure';
import { LocalFiles, versionOf } from '../../resources/host-files/file-state';
import { copiedFileTables, copyFileTables } from '../../resources/host-files/file-tables';
import { listOwnFiles, noteAgreement } from '../../resources/host-files/passive';
import {
  choiceFile,
  readLastRun,
  readReport,
  type SavedListing,
  settleInChild,
} from '../../resources/host-files/report';
import { pathRows } from '../../xcat/files/table-files';
import type { TableCache } from '../../xcat/table-cache';
import { loadCached, saveCached } from '../cache';
import type { Listing } from './listing';
import { exclusionsOf } from './moving-files';
import { type Header, readListing } from './report';

// The part of a host's listing that is about the files which move.

/** An xcatd that hangs must not hold up a move. */
export const tablesMs = 5000;

/** The management node's files, as of this node's last listing. */
export function knownSavedFiles(): SavedListing | undefined {
  return loadCached<SavedListing>('saved-files') ?? undefined;
}

export function rememberSavedFiles(saved: SavedListing | undefined): Promise<void> {
  return saveCached('saved-files', saved ?? null);
}

/**
 * For the active node. For a command, the latest edits are saved first. While saving fails there are no `savedFiles`, because the
 * next node would not get the edits. Never throws.
 */
export async function listSavedFiles(
  isForCommand: boolean,
  others: ReadonlyMap<string, Header>,
  key: Buffer,
  readTables: TableCache,
  deadline: Deadline,
): Promise<{ readonly savedFiles: SavedListing | undefined; readonly hasUnsettledSources: boolean }> {
  // With many accounts it is large, so it is read again only after a save.
  let saved = readLastRun()?.listing;
  await succeeds(keepEqualEdits(saved, others, key, deadline));
  if (isForCommand) await succeeds(copyChangedImageTables(readTables, deadline.within(tablesMs)));
  if (isForCommand || !saved) {
    await settleInChild('save', deadline);
    saved = readLastRun()?.listing;
  }
  const { unsettled, failure } = readReport();
  const savedFiles = failure ? undefined : saved;
  if (JSON.stringify(savedFiles) !== JSON.stringify(knownSavedFiles())) await rememberSavedFiles(savedFiles);
  return { savedFiles, hasUnsettledSources: unsettled.length > 0 || failure !== undefined };
}

/** A table may have been changed without xCAT, or by an xcatd that has run since before the upgrade of xcatha. @throws as readTable. */
async function copyChangedImageTables(readTables: TableCache, deadline: Deadline): Promise<void> {
  const names = ['osimage', 'linuximage'];
  const tables = await readTables(names, () => deadline);
  const copied = copiedFileTables();
  const changed = names.filter((table) => !isDeepStrictEqual(copied[table], pathRows(table, tables[table] ?? [])));
  await copyFileTables(changed, deadline);
}

/**
 * For a passive node, which also notes what it has in common with the management node. If it cannot list its files, a start could not
 * install any either, and every difference counts. Never throws.
 */
export async function listPassiveFiles(
  { isActive, scope, ignoredByOthers }: Listing,
  deadline: Deadline,
): Promise<Pick<Listing, 'movesFiles' | 'ownFiles'>> {
  const saved = isActive ? undefined : knownSavedFiles();
  if (!saved) return { movesFiles: true };
  const list = () => listOwnFiles(saved, exclusionsOf(scope, ignoredByOthers), deadline);
  try {
    const own = await list();
    const hasNoted = await noteAgreement(saved, own, deadline).catch(() => false);
    return { movesFiles: true, ownFiles: hasNoted ? await list() : own };
  } catch {
    return {};
  }
}

/** Ends a conflict on the active node if the administrator has given the former active one the same file. @throws Error. */
async function keepEqualEdits(
  saved: SavedListing | undefined,
  others: ReadonlyMap<string, Header>,
  key: Buffer,
  deadline: Deadline,
): Promise<void> {
  if (!saved?.unsettled.length) return;
  const local = new LocalFiles([]);
  await local.read(saved.unsettled, deadline);
  for (const [node, head] of others) {
    const files = (await readListing(node, head, key, deadline))?.ownFiles?.files ?? {};
    for (const path of saved.unsettled.filter((one) => local.state(one))) {
      const { version, agreed } = files[path] ?? {};
      const isEditedAlike = agreed === saved.files[path]?.version && version === versionOf(local.state(path));
      if (isEditedAlike) appendFileSync(choiceFile('keep'), `${path}\n`);
    }
  }
}
