import { readdirSync, type Stats, statSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { changeStamp } from '../../host/files/fingerprint';
import { leadsIntoAny } from '../../host/files/path-lookup';
import { decodeText, readSmallFile } from '../../host/files/text-file';
import { tryCall } from '../../ocf/failure';

/** A result, with the stamps of the files that it was made from. */
export interface CachedResult<T> {
  readonly key: string;
  readonly stamps: Readonly<Record<string, string>>;
  readonly value: T;
}

/** Reads files, and notes which, so that the work need not be repeated until one of them changes. */
export class TrackedFiles {
  readonly stamps: Record<string, string> = {};

  /** Nothing below `skipped` is accessed, even through a link. */
  constructor(private readonly skipped: readonly string[]) {}

  /** Undefined if the path is missing or skipped. */
  stats(path: string): Stats | undefined {
    return leadsIntoAny(path, this.skipped) ? undefined : tryCall(() => statSync(path));
  }

  /** Returns whether the path can be read. */
  watch(path: string): boolean {
    const stats = this.stats(path);
    this.stamps[path] = stats ? changeStamp(stats) : '';
    return stats !== undefined;
  }

  /** Undefined unless the path is a small regular file. */
  text(path: string): string | undefined {
    return this.watch(path) ? tryCall(() => decodeText(readSmallFile(path).bytes)) : undefined;
  }

  names(directory: string): string[] {
    return (this.watch(directory) && tryCall(() => readdirSync(directory).sort())) || [];
  }
}

/** Returns `former` if it has this key and its files are unchanged. @throws as `work`. */
export async function cacheResult<T>(
  former: CachedResult<T> | undefined,
  skipped: readonly string[],
  work: (inputs: TrackedFiles) => T | Promise<T>,
  key = '',
): Promise<CachedResult<T>> {
  const current = new TrackedFiles(skipped);
  for (const path of Object.keys(former?.stamps ?? {})) current.watch(path);
  if (former?.key === key && isDeepStrictEqual(current.stamps, former.stamps)) return former;
  const inputs = new TrackedFiles(skipped);
  return { key, stamps: inputs.stamps, value: await work(inputs) };
}
