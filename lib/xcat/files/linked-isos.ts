import { chmodSync, lstatSync, readdirSync, realpathSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { putInPlace, syncFile } from '../../host/files/atomic-file';
import { expandGlob, realPath } from '../../host/files/path-lookup';
import { isBelow } from '../../host/files/paths';
import { runOk } from '../../host/programs/run';
import { bytesText, freeSpace } from '../../host/storage/directory';
import { Deadline } from '../../ocf/deadline';
import { tryCall } from '../../ocf/failure';
import { foreignMounts } from './table-files';

// copycds puts a link to Ubuntu's ISO into the media, from which IPv6-only nodes install (docs/xcat.md, section 6). The ISO is too large to
// move with the management node as a host's files do, so a copy in the shared data takes the place of the link.

const copyMs = 24 * 3600_000;
const storageMs = 60_000;
const temporaryPrefix = '.install.iso.xcatha-';

/** A link in the media to an ISO that only this host has. */
export interface LinkedIso {
  readonly link: string;
  readonly target: string;
  readonly bytes: number;
}

/** The links in the shared `paths` that lead to a file by way of this host's own disks. An ISO on network storage is not accessed. */
export function isosOnHost(directory: string, paths: readonly string[]): LinkedIso[] {
  const foreign = foreignMounts(directory);
  const realOf = (path: string, links?: string[]) => tryCall(() => realPath(path, '/', foreign, links));
  const shared = [directory, ...paths].flatMap((path) => [path, realOf(path) ?? path]);
  const isShared = (place: string) => isBelow(place, shared) || isBelow(directory, [place]);
  return paths
    .flatMap((path) => expandGlob(join(path, '[uU]buntu*/*/install.iso'), foreign))
    .flatMap((link) => {
      const links: string[] = [];
      const target = realOf(link, links);
      if (target === undefined || [target, ...links].every(isShared)) return [];
      // Media on the host's own disk are a matter of their own.
      if (!isBelow(realOf(dirname(link)), shared)) return [];
      // Everybody can read the copy, so no other user may choose its source.
      if (!links.every((one) => tryCall(() => lstatSync(one).uid) === process.getuid?.())) return [];
      const stats = tryCall(() => statSync(target));
      return stats?.isFile() ? [{ link, target, bytes: stats.size }] : [];
    });
}

/** Replaces the link with a copy, in one step. Most sites never use the ISO, so it gets at most half of the free space. @throws Error. */
export async function copyIso({ link, target, bytes }: LinkedIso, stop?: AbortSignal): Promise<void> {
  const media = dirname(link);
  for (const name of readdirSync(media))
    if (name.startsWith(temporaryPrefix)) rmSync(join(media, name), { force: true });
  const free = await freeSpace(media, Deadline.in(storageMs));
  if (free.bytes < 2 * bytes) throw new Error(`it has ${bytesText(bytes)}, and only ${bytesText(free.bytes)} are free`);
  const copy = async (temporary: string) => {
    await runOk('cp', ['--', target, temporary], { timeoutMs: copyMs, stop });
    chmodSync(temporary, 0o644);
    syncFile(temporary);
  };
  // Another copycds may have linked another ISO meanwhile.
  const isStillWanted = () => realpathSync(link) === target;
  await putInPlace(link, copy, { temporaryName: `${temporaryPrefix}${process.pid}`, isStillWanted });
}
