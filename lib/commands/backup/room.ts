import { readdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { shortListText } from '../../findings/finding';
import { bytesText } from '../../host/storage/directory';
import { errorText } from '../../ocf/failure';
import { configFile } from '../settings/settings-file';
import { roomIn } from './destination';
import type { ExcludedPath } from './format';
import type { BackupJob } from './job';
import { Omissions } from './omissions';
import { SpaceUsage } from './space-usage';

// Files that do not fit must neither fill the disk, nor cost the site its tables and keys too.
//
// The timer always leaves the disk's reserve alone. A backup that the site has asked for may use it, though not for images and media.

const watchMs = 100;
/** Sizes are estimates, and the index needs room too. */
const plannedShare = 0.9;
/** If a write succeeds in part, tar names no cause. */
const noSpace = /No space left on device|Disk quota exceeded|Wrote only \d+ of/i;
const fullBelowBytes = 1024 * 1024;

class ReserveReached extends Error {}

/** The result of `saveWhatFits`. */
export interface Fitted<T> {
  readonly saved: T;
  readonly omitted: readonly ExcludedPath[];
  readonly withoutImages: true | undefined;
  /** Why not everything was saved. */
  readonly lack?: string | undefined;
}

/**
 * Runs `save`, which writes archives in pieces, until they fit: with everything, then without images and media, and then without the
 * largest directories. The `install` trees are never left out as a whole, and large `postscripts` only if nothing else helps.
 * With --with-install it is all or nothing.
 * @throws as `save`, also if the rest does not fit either.
 */
export async function saveWhatFits<T>(
  job: BackupJob,
  { install, postscripts }: { readonly install: readonly string[]; readonly postscripts: string },
  save: (job: BackupJob) => Promise<T>,
): Promise<Fitted<T>> {
  const { target, isNightly = false } = job;
  const before = new Set(readdirSync(target));
  const attempt = async (keepsReserve: boolean, tooLarge: readonly string[], changes: Partial<BackupJob> = {}) => {
    const omissions = new Omissions(job.excluded, tooLarge);
    const saved = await keepingReserve({ ...job, ...changes, omissions }, keepsReserve, save);
    return { saved, omitted: omissions.found(), withoutImages: changes.withoutImages };
  };
  const clear = () => {
    for (const name of readdirSync(target)) if (!before.has(name)) rmSync(join(target, name), { recursive: true });
  };
  let failure: unknown;
  let lack: string | undefined;
  const unlessFull = async (error: unknown): Promise<undefined> => {
    failure = error;
    lack = await lackOfRoom(error, target);
    if (lack === undefined || job.stop.aborted || job.withInstall) throw error;
    clear();
  };

  const whole = await attempt(!job.withInstall, []).catch(unlessFull);
  if (whole) return whole;

  const measure = async (intact: readonly string[]) => {
    const usage = new SpaceUsage([...install, postscripts], intact);
    await attempt(false, [], { usage });
    clear();
    return usage;
  };
  const usage = await measure([postscripts]);
  const { free, reserve } = await roomIn(target);
  if (usage.bytes - usage.imageBytes <= (isNightly ? free - reserve : free)) {
    const small = await attempt(isNightly, [], { withoutImages: true }).catch(unlessFull);
    if (small) return { ...small, lack };
  }

  const room = isNightly ? free - reserve : Math.max(free - reserve, free / 2);
  const withoutLargest = async (rest: SpaceUsage) => {
    const tooLarge: string[] = [];
    // A quota does not show in the free space, so the limit is halved after each failure.
    for (let limit = Math.min(room, rest.bytes) * plannedShare; ; limit = rest.bytes / 2) {
      const largest = rest.removeLargest(limit);
      if (largest.length === 0) return undefined;
      tooLarge.push(...largest);
      const fitted = await attempt(isNightly, tooLarge).catch(unlessFull);
      if (fitted) return fitted;
    }
  };
  const partial = (await withoutLargest(usage)) ?? (await withoutLargest(await measure([])));
  if (!partial) throw failure;
  return { ...partial, lack };
}

/** If `keepsReserve`, ends `write` as soon as the disk is down to its reserve. @throws as `write`; Error that `lackOfRoom` knows. */
export async function keepingReserve<T>(
  job: BackupJob,
  keepsReserve: boolean,
  write: (job: BackupJob) => Promise<T>,
): Promise<T> {
  if (!keepsReserve) return write(job);
  const full = new AbortController();
  const watch = async () => {
    const room = await roomIn(job.target).catch(() => undefined);
    if (!room || room.free >= room.reserve) return;
    full.abort(
      new ReserveReached(`it would leave less than ${bytesText(room.reserve)} free in ${dirname(job.target)}`),
    );
  };
  const timer = setInterval(watch, watchMs);
  try {
    const written = await write({ ...job, stop: AbortSignal.any([job.stop, full.signal]) });
    await watch();
    full.signal.throwIfAborted();
    return written;
  } catch (error) {
    throw full.signal.reason ?? error;
  } finally {
    clearInterval(timer);
  }
}

/** Says so if the error comes from a lack of room. Call it before the files in `target` are deleted. */
export async function lackOfRoom(error: unknown, target: string): Promise<string | undefined> {
  if (error instanceof ReserveReached) return error.message;
  // Each program has its own words for it.
  const room = await roomIn(target).catch(() => undefined);
  const isFull = noSpace.test(errorText(error)) || (room !== undefined && room.free < fullBelowBytes);
  return isFull ? `${dirname(target)} is full` : undefined;
}

export function roomAdvice(isNightly: true | undefined): string {
  return `free some space, or ${isNightly ? `set nightly-directory in ${configFile}` : 'give another directory'}`;
}

/** Says what a backup lacks for want of room, if anything, and what to do about it. */
export function shortageText(leftOut: readonly ExcludedPath[], lack: string, isNightly?: true): string | undefined {
  const tooLarge = leftOut.filter(({ omitted }) => omitted === 'too-large').map(({ path }) => path);
  const cause = `${lack}; ${roomAdvice(isNightly)}`;
  if (tooLarge.length > 0)
    return `the backup lacks ${shortListText(tooLarge, 3)}: ${cause}; to do without a path, add "exclude = PATH" to ${configFile} on both hosts`;
  const hasImages = leftOut.some(({ isReproducible }) => isReproducible);
  return hasImages ? `the backup lacks the images and media: ${cause}` : undefined;
}
