import { join } from 'node:path';
import { uptimeSeconds } from '../host/clock';
import { replaceFile } from '../host/files/atomic-file';
import { tryParseJson } from '../host/files/json';
import { readLocalFile } from '../host/files/local-file';
import { runFiles } from '../host/run-state';

/** Only root can read it. */
export const stateDirectory = runFiles.comparisonDirectory;

/** A result is kept this many times as long as it took, so that each costs at most 0.1% of a core. */
const pauseFactor = 1000;

/** What an earlier run of the timer has saved since the boot. */
export function loadCached<T>(name: string): T | undefined {
  return tryParseJson(readLocalFile(join(stateDirectory, `${name}.json`))) as T | undefined;
}

/** Never throws: the test must also work, and report it, when /run is full. */
export function saveCached(name: string, value: unknown): Promise<void> {
  return replaceFile(join(stateDirectory, `${name}.json`), JSON.stringify(value), 0o600).catch(() => undefined);
}

interface CacheOptions<T> {
  /** A result that was saved under another key is not used. */
  readonly key: string;
  readonly maxSeconds?: number;
  readonly isCurrent?: (value: T) => boolean;
}

/**
 * Returns the result of expensive work, cached from an earlier run if that is recent enough. `work` gets the previous result. @throws as
 * `work`.
 */
export async function cached<T>(
  name: string,
  work: (former: T | undefined) => Promise<T>,
  { key, maxSeconds = 3600, isCurrent = () => true }: CacheOptions<T>,
): Promise<T> {
  const saved = loadCached<{ readonly key: string; readonly value: T; readonly due: number }>(name);
  const began = uptimeSeconds();
  if (saved?.key === key && began < saved.due && isCurrent(saved.value)) return saved.value;
  const value = await work(saved?.value);
  await saveCached(name, { key, value, due: began + Math.min((uptimeSeconds() - began) * pauseFactor, maxSeconds) });
  return value;
}
