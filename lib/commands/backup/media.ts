import { dirname } from 'node:path';
import { bytesOf, type ListedFile } from '../../host/files/listing';
import { fingerprintOf } from '../../xcat/files/images';

// What a site has added to the directory that copycds has filled.

/** For each ISO, copycds appends an MD5 sum and a comma to the file .fingerprint. */
const bytesPerFingerprint = 33;

/**
 * Given the listing of the media in `path`, returns the files that may not be from the ISO.
 *
 * A package that is added often keeps an old mtime, and the set-up's copy gives every file a new ctime. What remains is the mtime of the
 * directory that it was added to. So all below a directory that is newer than .fingerprint counts as changed. Without a .fingerprint of
 * exactly one ISO, it is not known when the media were complete, and everything does.
 */
export function changedMediaFiles(path: string, listing: readonly ListedFile[]): readonly ListedFile[] {
  const fingerprint = listing.find((file) => file.path === bytesOf(fingerprintOf(path)));
  if (fingerprint?.size !== bytesPerFingerprint) return listing;
  const directories = new Map(listing.filter(({ isDirectory }) => isDirectory).map((one) => [one.path, one]));
  const changed = new Set<ListedFile | undefined>();
  for (const file of listing) {
    const parent = directories.get(dirname(file.path));
    // A copy finishes a directory after its files, so a later ctime means that the file was overwritten.
    const isOverwritten = !file.isDirectory && file.ctimeMs > Math.max(fingerprint.ctimeMs, parent?.ctimeMs ?? 0);
    if (changed.has(parent) || isOverwritten || file.mtimeMs > fingerprint.mtimeMs) changed.add(file);
  }
  if (changed.size === 0) return [];
  // With the directories and .fingerprint, the changes are still recognised after a restore.
  return listing.filter((file) => changed.has(file) || file.isDirectory || file === fingerprint);
}
