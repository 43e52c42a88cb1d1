import { createHash } from 'node:crypto';
import { realpathSync } from 'node:fs';
import { type ListedFile, listTrees, stateText } from '../../host/files/listing';
import { findWriters } from '../../host/programs/writers';
import type { BackupJob } from './job';
import { saveInPieces } from './pieces';

// The paths of --share are copied while the site's services run. A copy is torn if its files may be from different moments.

/** Writes shares.tar, and returns the shares whose copy is torn. @throws Error. */
export async function saveShares(shares: readonly string[], job: BackupJob): Promise<string[]> {
  if (shares.length === 0) return [];
  const { directory, stop } = job;
  const list = (share: string) => listTrees(directory, [share], { skipped: job.excluded }, stop);
  // A write through a memory mapping need not change a file's times.
  const isOpenForWriting = (share: string) =>
    findWriters([share, realpathSync(directory) + share]).some(({ link }) => link !== 'cwd');
  const torn = new Set(shares.filter(isOpenForWriting));
  const before = new Map<string, string>();
  for (const share of shares) before.set(share, await stateOf(list(share)));
  await saveInPieces('shares.tar', directory, [listTrees(directory, shares, {}, stop)], job);
  for (const share of shares)
    if (isOpenForWriting(share) || (await stateOf(list(share))) !== before.get(share)) torn.add(share);
  return [...torn];
}

async function stateOf(files: AsyncIterable<ListedFile>): Promise<string> {
  const hash = createHash('sha256');
  for await (const file of files) hash.update(stateText(file));
  return hash.digest('hex');
}
