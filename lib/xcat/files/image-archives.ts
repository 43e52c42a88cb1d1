import { basename } from 'node:path';

// The names in an image's rootimgdir that belong to its archive and its initrd (docs/xcat.md, section 6).

/** The output of packimage. */
export const packedNames = ['gz', 'sfs', 'cpio.gz', 'cpio.xz', 'tar.gz', 'tar.xz'].map((suffix) => `rootimg.${suffix}`);

export const initrdNames = ['initrd.gz', 'initrd-stateless.gz', 'initrd-statelite.gz'];

/** The first release of xCAT that publishes a checksum with each archive. */
export const checksumsSince = '2.20.0';

/** Whether nodes download this file as their root: the output of packimage or of liteimg. */
export function isArchive(path: string): boolean {
  return [...packedNames, 'rootimg-statelite.gz'].includes(basename(path));
}

/** Nodes refuse an archive that does not match this file. */
export function checksumOf(archive: string): string {
  return `${archive}.sha256`;
}

/** The files that hold a digest of `path`, and are wrong beside any other version of it. They need not exist. */
export function companionsOf(path: string): string[] {
  if (isArchive(path)) return [checksumOf(path), `${path}.metainfo`];
  return initrdNames.includes(basename(path)) ? [`${path}.rootimgcheck`, `${path}.uftp`] : [];
}

export function withCompanions(paths: readonly string[]): string[] {
  return paths.flatMap((path) => [path, ...companionsOf(path)]);
}

/** The directory that a command makes while it publishes an archive or a checksum. Others wait for it, and then fail. */
export const publicationLock = '.packimage-publish';

/** The directories of a running command, as wildcards: that lock, and the one in which the archive is written. */
export const workDirectoryPatterns = [publicationLock, '.packimage-*+????????'];

/** Whether a path is one of those directories, or is in one. */
export function isInWorkDirectory(path: string): boolean {
  return /\/\.packimage-(publish|[^/]*\+[^/]{8})(\/|$)/.test(path);
}
