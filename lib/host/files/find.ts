import { failureCause, run } from '../programs/run';
import { escapeGlob } from '../storage/submounts';
import { tarTimeoutMs } from './archive';

/** Few enough for the kernel's limit on arguments. */
const treesPerCall = 250;

/** find always prints this path first, so that an answer without matches differs from no answer. */
const marker = '/dev/null';
const printMarker = ['-path', marker, '-print0', '-o'];

/** The arguments with which find leaves out these paths and all below them. Its tests follow. */
export function pruneArguments(paths: readonly string[]): string[] {
  return paths.flatMap((path) => ['-path', escapeGlob(path), '-prune', '-o']);
}

/**
 * The paths in any number of trees that pass find's `tests`, each directory before its content. Links are not followed, `pruned` paths
 * are left out with all below them, and files may vanish meanwhile. @throws Error.
 */
export async function findPaths(
  trees: readonly string[],
  { pruned = [], tests = [] }: { readonly pruned?: readonly string[]; readonly tests?: readonly string[] },
  stop?: AbortSignal,
): Promise<string[]> {
  const batches: string[][] = [];
  for (let at = 0; at < trees.length; at += treesPerCall) {
    const expression = [...printMarker, ...pruneArguments(pruned), ...tests, '-print0'];
    const args = [marker, ...trees.slice(at, at + treesPerCall), ...expression];
    const result = await run('find', args, { timeoutMs: tarTimeoutMs, stop });
    const errors = result.stderr.split('\n').filter((line) => line && !line.endsWith('No such file or directory'));
    if (result.code === undefined || errors.length > 0)
      throw new Error(`cannot list files: ${failureCause({ ...result, stdout: '' })}`);
    const [first, ...paths] = result.stdout.split('\0').slice(0, -1);
    if (first !== marker) throw new Error('cannot list files: find printed nothing');
    batches.push(paths);
  }
  return batches.flat();
}
