import { realpathSync } from 'node:fs';
import { type ListedFile, textOf } from '../../host/files/listing';
import { realPath } from '../../host/files/path-lookup';
import { isBelow } from '../../host/files/paths';
import { tryCall } from '../../ocf/failure';
import { foreignMounts } from '../../xcat/files/table-files';
import type { ExcludedPath } from './format';

/** The paths that one attempt at a backup leaves out, on purpose or for lack of room. It notes those that it meets. */
export class Omissions {
  private readonly paths: readonly string[];
  private readonly met: { readonly path: string; bytes: number }[] = [];

  constructor(
    private readonly excluded: readonly string[],
    tooLarge: readonly string[],
  ) {
    this.paths = [...excluded, ...tooLarge];
  }

  /** A directory must be asked about before its content. */
  omits(file: ListedFile): boolean {
    if (this.paths.length === 0) return false;
    const path = textOf(file.path);
    if (!isBelow(path, this.paths)) return false;
    const tree = this.met.find((one) => isBelow(path, [one.path]));
    if (tree) tree.bytes += file.diskBytes;
    else this.met.push({ path, bytes: file.diskBytes });
    return true;
  }

  found(): ExcludedPath[] {
    return this.met.map((tree) =>
      isBelow(tree.path, this.excluded)
        ? { ...tree, reason: 'excluded', omitted: 'excluded' }
        : { ...tree, reason: 'no room for it', omitted: 'too-large' },
    );
  }
}

/** Returns the name that a backup has for a path: with links resolved, and without the shared `directory` in front. */
export function savedName(path: string, directory: string): string {
  const real = tryCall(() => realPath(path, '/', foreignMounts(directory))) ?? path;
  const shared = realpathSync(directory);
  return real.startsWith(`${shared}/`) ? real.slice(shared.length) : real;
}
