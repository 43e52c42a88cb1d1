import { statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { isBelow } from '../../host/files/paths';
import { isNetworkMount, mountOf, readMounts } from '../../host/storage/mounts';
import { programOnStorage } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { attempt } from '../../ocf/failure';
import type { Row } from '../../xcat/client';
import { configurationDirectory } from '../../xcat/data/layout';
import { storageLimitMs } from '../../xcat/data/manifest';

/** A directory that xCAT uses and that is not part of the shared data. */
export interface OutsidePlace {
  /** The site table, or the path of a symbolic link. */
  readonly namedBy: string;
  readonly path: string;
  readonly isRemote: boolean;
}

/**
 * Where `places` of the site table, or a link near the top of `trees`, leads out of the shared data. `directory`: the shared one; `isAttached`: the
 * trees are on it. @throws Failure `storage-*`.
 */
export async function outsidePlaces(
  places: readonly string[],
  { directory, isAttached }: { readonly directory: string; readonly isAttached: boolean },
  deadline: Deadline,
  trees = ['/install', '/tftpboot'],
): Promise<OutsidePlace[]> {
  const mounts = readMounts();
  const outside = (namedBy: string, path: string): OutsidePlace[] =>
    isBelow(path, [...trees, directory, '/opt/xcat', '/usr'])
      ? []
      : [{ namedBy, path, isRemote: isNetworkMount(mountOf(mounts, path)) }];
  // It ends by itself: a child that is late would be taken for storage that hangs.
  const find = [
    '/usr/bin/timeout',
    '3',
    'find',
    '-H',
    ...trees,
    '-maxdepth',
    '2',
    '-type',
    'l',
    '-printf',
    '%p\\0%l\\0',
  ];
  const { stdout } = await programOnStorage(
    isAttached ? directory : configurationDirectory,
    find,
    deadline,
    storageLimitMs,
  );
  const links = [...stdout.matchAll(/([^\0]+)\0([^\0]+)\0/g)]
    .flatMap(([, link = '', target = '']) => outside(link, resolve(dirname(link), target)))
    // Network storage that is gone would not answer.
    .filter(
      ({ path, isRemote }) => isRemote || attempt(() => statSync(path).isDirectory(), 'ENOENT', 'ENOTDIR', 'ELOOP'),
    );
  const named = places.flatMap((path) => outside('the site table', resolve('/', path)));
  return [...named, ...links.sort((one, other) => one.namedBy.localeCompare(other.namedBy))];
}

export function sitePlaces(site: readonly Row[]): string[] {
  return site.flatMap(({ key = '', value }) => (['installdir', 'tftpdir'].includes(key) && value) || []);
}
