import { lstatSync, readdirSync, renameSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Deadline } from '../../ocf/deadline';
import { syncDirectory } from '../files/atomic-file';
import { freeName, isThere, successorPath } from '../files/paths';
import { errorLine } from '../programs/error-line';
import { type Attachment, asidePath } from './attachment';
import { sharedStorage } from './storage';

// Content that has replaced a link of ours: `xcatconfig -c`, a package or an administrator has removed the link and made a directory
// there. It is newer than the shared data, and must not be lost.

/** What has replaced a link, or is about to. */
export interface Replacement {
  /** `much`: more than can be copied while the management node is stopped. */
  readonly size: 'nothing' | 'little' | 'much';
  /** It may still be changing. */
  readonly isGrowing: boolean;
}

/** How long the content must stay unchanged to count as complete. xcatconfig pauses between generating keys and signing them. */
const quietMs = 30_000;
const mostFiles = 10_000;
const mostBytes = 200 * 1024 * 1024;
/** The timeout of one step on the shared directory. The caller limits the total. */
const copyMs = 30_000;

/** What has taken the place of a link while the local original waits beside it; undefined where nothing has. Local disk only. */
export function replacementAt({ path, by }: Attachment, now = Date.now()): Replacement | undefined {
  if (by !== 'symlink' || !isThere(asidePath(path))) return undefined;
  const there = lstatSync(path, { throwIfNoEntry: false });
  if (there) return there.isDirectory() ? survey(path, now) : undefined;
  // A link that was just removed is probably about to be replaced by a directory.
  return isRecent(lstatSync(dirname(path)).ctimeMs, now) ? { size: 'nothing', isGrowing: true } : undefined;
}

/** Measures a tree, and stops as soon as it is too large to copy. */
function survey(top: string, now: number): Replacement {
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
    if (stat.isDirectory()) for (const entry of below(path)) waiting.push(entry);
  }
  return { size: files > 1 ? 'little' : 'nothing', isGrowing };
}

function below(path: string): string[] {
  return readdirSync(path).map((name) => join(path, name));
}

/** Uses the absolute difference, because the clock may have been set meanwhile. */
function isRecent(timeMs: number, now: number): boolean {
  return Math.abs(now - timeMs) < quietMs;
}

/**
 * Copies the directory that has replaced a link into the shared data. The previous shared content is kept as NAME.xcatha-before, and the
 * local directory as PATH.xcatha-copied. It can be repeated after a kill at any point. The caller must own the data. @throws Failure
 * `storage-*`; system errors.
 */
export async function adoptReplacement(attachment: Attachment, directory: string, deadline: Deadline): Promise<void> {
  const { path } = attachment;
  await copyIn(attachment, directory, deadline);
  renameSync(path, freeName(`${path}.xcatha-copied`));
  syncDirectory(dirname(path));
}

/**
 * Copies a local directory atomically into the shared directory, and keeps the previous content as NAME.xcatha-before. The caller must own
 * the data. @throws Failure `storage-*`; system errors.
 */
export async function copyIn({ path, source }: Attachment, directory: string, deadline: Deadline): Promise<void> {
  const incoming = `${source}.xcatha-incoming`;
  const step = async (...words: string[]) => {
    const { code, stderr } = await sharedStorage(directory, deadline, copyMs).run(words);
    if (code !== 0) throw new Error(errorLine(stderr) || `${words[0]} ended with ${code}`);
  };
  await step('rm', '--recursive', '--force', '--one-file-system', '--', incoming); // an incomplete earlier copy
  await step('mkdir', '--parents', '--', dirname(source));
  // A chroot of dhcpd, as on SUSE, may have /proc mounted in it.
  await step('cp', '--archive', '--one-file-system', '--no-target-directory', '--', path, incoming);
  await step('sync', '--file-system', incoming);
  await sharedStorage(directory, deadline, copyMs).perform({ op: 'replace', path: source, by: incoming });
}

/** Finishes an `adoptReplacement` that was killed on any node after its copy was complete. @throws Failure `storage-*`. */
export async function finishReplacements(
  directory: string,
  attachments: readonly Attachment[],
  deadline: Deadline,
): Promise<void> {
  const paths = attachments.map(({ source }) => successorPath(source));
  const kinds = await sharedStorage(directory, deadline, copyMs).kinds(paths);
  for (const [index, { source }] of attachments.entries()) {
    if (kinds[index] !== 'absent')
      await sharedStorage(directory, deadline, copyMs).perform({ op: 'replace', path: source });
  }
}
