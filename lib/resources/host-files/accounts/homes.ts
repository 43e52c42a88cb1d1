import { chmodSync, chownSync, lstatSync, mkdirSync, renameSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { syncDirectory } from '../../../host/files/atomic-file';
import { realPath } from '../../../host/files/path-lookup';
import { isBelow, unusedPath } from '../../../host/files/paths';
import { errorText, tryCall } from '../../../ocf/failure';
import { hasSeen } from '../stamp';
import type { Merge } from './decide';
import { type Entry, label } from './entries';

// Home directories do not move. But one that outlives its user would be open to the next owner of the UID, and its ssh key would open the
// next account of that name.

/** Beside the home directories, so that a rename is enough. */
const asideName = '.xcatha-removed';

export interface HomeAccess {
  /** A prefix for all paths. */
  readonly root: string;
  /** Storage that is not this host's own, and may hang. */
  readonly skipped: readonly string[];
}

function homeOf(user: Entry): string | undefined {
  const home = user.name.startsWith('user:') ? user.content?.split(':')[2] : undefined;
  return home?.startsWith('/') ? Buffer.from(home, 'latin1').toString() : undefined;
}

/** Where this host has the user's home directory on its own disks. */
function localHome(user: Entry, { root, skipped }: HomeAccess): string | undefined {
  const home = homeOf(user);
  const place = home && tryCall(() => realPath(root + home, '/', skipped));
  return place && tryCall(() => lstatSync(place).isDirectory()) ? place : undefined;
}

export function isHomeGone(user: Entry, access: HomeAccess): boolean {
  return homeOf(user) !== undefined && localHome(user, access) === undefined;
}

/** The users of this host whose home directory has been removed on the active node since the last merge. */
export function usersWithRemovedHome(merge: Merge): Entry[] {
  return [...merge.own.values()].filter(({ name }) => {
    const saved = merge.saved.get(name);
    const isDeleted = merge.taken.has(name) && !merge.result(name);
    // Without a saved entry, the administrator is deleting an account that only this host has.
    if (!saved) return isDeleted && name.startsWith('user:');
    if (isDeleted) return saved.homeRemoval !== undefined && !hasSeen(merge.agreed(name)?.stamp, saved.homeRemoval);
    return merge.hasMissed(name, saved.homeRemoval) && !merge.held.has(name);
  });
}

/** Leaves a directory that is not the user's, or that has the home of another user in it. Never throws: the account must still go. */
export function setHomesAside(merge: Merge, access: HomeAccess, log: (line: string) => void): void {
  const users = usersWithRemovedHome(merge);
  if (users.length === 0) return;
  const leaving = new Set(users.map(({ name }) => name));
  const remaining = [...merge.results().values()].filter(({ name }) => !leaving.has(name));
  const otherHomes = remaining.flatMap((user) => homeOf(user) ?? []);
  for (const user of users) {
    const place = localHome(user, access);
    if (place === undefined || otherHomes.some((home) => isBelow(home, [homeOf(user) ?? '', place]))) continue;
    try {
      if (String(lstatSync(place).uid) !== user.id) continue;
      log(`the home directory of ${label(user.name)} is kept as ${setAside(place)}, where only root can read it`);
    } catch (error) {
      log(`${place} is still open to the next owner of UID ${user.id}: ${errorText(error)}`);
    }
  }
}

/** Returns the new place. A directory that cannot be moved, such as a mount point, is closed where it is. Throws system errors. */
function setAside(home: string): string {
  const parent = join(dirname(home), asideName);
  try {
    tryCall(() => mkdirSync(parent, { mode: 0o700 }), 'EEXIST');
    const stats = lstatSync(parent);
    if (!stats.isDirectory() || stats.uid !== process.geteuid?.() || stats.mode & 0o077)
      throw new Error(`${parent} is open to others`);
    const place = unusedPath(join(parent, `${basename(home)}.${new Date().toISOString().slice(0, 10)}`));
    renameSync(home, place);
    syncDirectory(dirname(home));
    return place;
  } catch {
    chownSync(home, 0, 0);
    chmodSync(home, 0o700);
    return home;
  }
}
