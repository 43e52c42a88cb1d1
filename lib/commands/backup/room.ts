import { errorText } from '../../ocf/failure';
import { configFile } from '../settings/settings-file';
import { lackOfRoom } from './destination';

// Images and media that do not fit must neither fill the disk, nor cost the site its tables and keys too.

const watchMs = 100;
const noSpace = /No space left on device|Disk quota exceeded/i;

type Write<T> = (stop: AbortSignal, withoutImages?: true) => Promise<T>;

/**
 * Writes a backup within the disk's reserve, or else one without images. For the latter, `lack` says why. Only the timer keeps the reserve
 * even then: a backup that the site has asked for may use all the room.
 * @throws as `write`; Error if the timer has no room at all.
 */
export async function writeWhatFits<T>(
  { destination, isNightly }: { readonly destination: string; readonly isNightly?: true },
  stop: AbortSignal,
  write: Write<T>,
): Promise<{ written: T; lack?: string }> {
  const whole = await withinReserve(destination, stop, write);
  if ('written' in whole) return whole;
  const otherPlace = isNightly ? `set nightly-directory in ${configFile}` : 'give another directory';
  const lack = `${whole.lack}; free some space, or ${otherPlace}`;
  if (!isNightly) return { written: await write(stop, true), lack };
  const small = await withinReserve(destination, stop, (signal) => write(signal, true));
  if ('written' in small) return { ...small, lack };
  throw new Error(`no backup was made: ${lack}`);
}

/** Ends `write` as soon as the disk is down to its reserve. @throws its errors that have other causes. */
async function withinReserve<T>(
  destination: string,
  stop: AbortSignal,
  write: Write<T>,
): Promise<{ written: T } | { lack: string }> {
  const full = new AbortController();
  let lack: string | undefined;
  const timer = setInterval(async () => {
    lack ??= await lackOfRoom(destination).catch(() => undefined);
    if (lack !== undefined) full.abort();
  }, watchMs);
  try {
    return { written: await write(AbortSignal.any([stop, full.signal])) };
  } catch (error) {
    // A quota does not show in the free space.
    if (noSpace.test(errorText(error))) lack ??= `no space is left in ${destination}`;
    if (lack === undefined || stop.aborted) throw error;
    return { lack };
  } finally {
    clearInterval(timer);
  }
}
