import { lstatSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { entryExists } from '../files/paths';
import { originalPath, type SharedPath } from './shared-path';

// Content that has replaced a link of ours: `xcatconfig -c`, a package or an administrator has removed the link and made a directory
// there. It is newer than the shared data, and must not be lost.

/** What has replaced a link, or is about to. */
export interface LinkReplacement {
  /** `much`: more than can be copied while the management node is stopped. */
  readonly size: 'nothing' | 'little' | 'much';
  /** It may still be changing. */
  readonly isGrowing: boolean;
}

/** How long the content must stay unchanged to count as complete. xcatconfig pauses between generating keys and signing them. */
const quietMs = 30_000;
const mostFiles = 10_000;
const mostBytes = 200 * 1024 * 1024;

/** What has taken the place of a link while the local original waits beside it; undefined where nothing has. Local disk only. */
export function linkReplacementAt({ path, by }: SharedPath, now = Date.now()): LinkReplacement | undefined {
  if (by !== 'symlink' || !entryExists(originalPath(path))) return undefined;
  const there = lstatSync(path, { throwIfNoEntry: false });
  if (there) return there.isDirectory() ? survey(path, now) : undefined;
  // A link that was just removed is probably about to be replaced by a directory.
  return isRecent(lstatSync(dirname(path)).ctimeMs, now) ? { size: 'nothing', isGrowing: true } : undefined;
}

/** Measures a tree, and stops as soon as it is too large to copy. */
function survey(top: string, now: number): LinkReplacement {
  let files = 0;
  let bytes = 0;
  let isGrowing = false;
  const waiting = [top];
  for (let path = waiting.pop(); path !== undefined; path = waiting.pop()) {
    const stat = lstatSync(path, { throwIfNoEntry: false });
    isGrowing ||= !stat || isRecent(stat.ctimeMs, now);
    if (!stat) continue;
    files += 1;
    bytes += stat.isFile() ? stat.size : 0;
    if (files > mostFiles || bytes > mostBytes) return { size: 'much', isGrowing };
    if (stat.isDirectory()) for (const name of readdirSync(path)) waiting.push(join(path, name));
  }
  return { size: files > 1 ? 'little' : 'nothing', isGrowing };
}

/** Uses the absolute difference, because the clock may have been set meanwhile. */
function isRecent(timeMs: number, now: number): boolean {
  return Math.abs(now - timeMs) < quietMs;
}
