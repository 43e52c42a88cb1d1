import { lstatSync, readdirSync, renameSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Deadline } from '../../ocf/deadline';
import { syncDirectory } from '../files/atomic-file';
import { freeName, isThere, successorPath } from '../files/paths';
import { errorLine } from '../programs/error-line';
import { type Attachment, asidePath } from './attachment';
import { onStorage, programOnStorage } from './storage';

// Content that has replaced a link of ours: `xcatconfig -c`, a package or an administrator has removed the link and made a directory
// there. It is newer than the shared data, and must not be lost.

/** What has replaced a link, or is about to. */
export interface Replacement {
  /** `much`: more than can be copied while the management node is stopped. */
  readonly size: 'nothing' | 'little' | 'much';
  /** It may still be changing. */
  readonly isGrowing: boolean;
}

/** How long nothing must have changed there, ms: xcatconfig makes keys and signs them in between. */
const quietMs = 30_000;
const mostFiles = 10_000;
const mostBytes = 200 * 1024 * 1024;
/** What a step on the shared directory may take; the whole is bounded by the caller. */
const copyMs = 30_000;

/** What has taken the place of a link while the local original waits beside it; undefined where nothing has. Local disk only. */
export function replacementAt({ path, by }: Attachment, now = Date.now()): Replacement | undefined {
  if (by !== 'symlink' || !isThere(asidePath(path))) return undefined;
  const there = lstatSync(path, { throwIfNoEntry: false });
  if (there) return there.isDirectory() ? survey(path, now) : undefined;
  // Removed a moment ago, it is about to be made anew.
  return isRecent(lstatSync(dirname(path)).ctimeMs, now) ? { size: 'nothing', isGrowing: true } : undefined;
}

/** Looks at no more of it than could be copied. */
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

/** By the clock of this host, which may have been set meanwhile. */
function isRecent(timeMs: number, now: number): boolean {
  return Math.abs(now - timeMs) < quietMs;
}

/**
 * Takes what stands in a link's place into the shared data, whole: copied beside the former content, which it then replaces and
 * which stays as NAME.xcatha-before. What was copied waits as PATH.xcatha-copied. Killed anywhere, it can be repeated. The caller
 * owns the data. @throws Failure `storage-*`; system errors.
 */
export async function adoptReplacement(attachment: Attachment, directory: string, deadline: Deadline): Promise<void> {
  const { path } = attachment;
  await copyIn(attachment, directory, deadline);
  renameSync(path, freeName(`${path}.xcatha-copied`));
  syncDirectory(dirname(path));
}

/**
 * Copies a local directory to its place on the shared one, whole or not at all; what was there stays as NAME.xcatha-before. The
 * caller owns the data. @throws Failure `storage-*`; system errors.
 */
export async function copyIn({ path, source }: Attachment, directory: string, deadline: Deadline): Promise<void> {
  const incoming = `${source}.xcatha-incoming`;
  const step = async (...words: string[]) => {
    const { code, stderr } = await programOnStorage(directory, words, deadline, copyMs);
    if (code !== 0) throw new Error(errorLine(stderr) || `${words[0]} ended with ${code}`);
  };
  await step('rm', '--recursive', '--force', '--one-file-system', '--', incoming); // half a copy of ours
  await step('mkdir', '--parents', '--', dirname(source));
  // A chroot of dhcpd, as on SUSE, may have /proc mounted in it.
  await step('cp', '--archive', '--one-file-system', '--no-target-directory', '--', path, incoming);
  await step('sync', '--file-system', incoming);
  await onStorage(directory, { op: 'replace', path: source, by: incoming }, deadline, copyMs);
}

/** Ends what `takeIn` was killed in the middle of, on this node or another one: what was copied whole is the data. @throws Failure `storage-*`. */
export async function finishReplacements(
  directory: string,
  attachments: readonly Attachment[],
  deadline: Deadline,
): Promise<void> {
  const paths = attachments.map(({ source }) => successorPath(source));
  const { kinds } = await onStorage(directory, { op: 'kinds', paths }, deadline, copyMs);
  for (const [index, { source }] of attachments.entries()) {
    if (kinds[index] !== 'absent') await onStorage(directory, { op: 'replace', path: source }, deadline, copyMs);
  }
}
