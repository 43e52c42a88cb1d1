import { failureCause, run } from '../programs/run';
import { escapeGlob, remoteMountPoints } from '../storage/submounts';
import { tarTimeoutMs } from './archive';
import { listPaths } from './local-file';
import { isBelow, parentDirs } from './paths';

/** Few enough for the kernel's limit on arguments. */
const treesPerCall = 250;

/** find always prints this path first, so that an answer without matches differs from no answer. */
const marker = '/dev/null';
const printMarker = ['-path', marker, '-print0', '-o'];

/** The arguments with which find leaves out these paths and all below them. Its tests follow. */
export function pruneArguments(paths: readonly string[]): string[] {
  return paths.flatMap((path) => ['-path', escapeGlob(path), '-prune', '-o']);
}

/** The trees for one call of find, and the options that precede its tests. */
interface Search {
  readonly trees: readonly string[];
  readonly options: readonly string[];
}

/**
 * find examines a mount point before it prunes it, and would block on storage that hangs. So each directory above such a `pruned` mount is
 * searched alone, and its other entries as trees of their own.
 */
export function searchesAroundMounts(trees: readonly string[], pruned: readonly string[]): Search[] {
  const mountPoints = remoteMountPoints().filter((path) => pruned.includes(path));
  const above = new Set(mountPoints.flatMap(parentDirs));
  const alone: string[] = [];
  const split = (tree: string): string[] => {
    if (mountPoints.includes(tree)) return [];
    if (!above.has(tree)) return [tree];
    if (isBelow(tree, pruned)) return [];
    alone.push(tree);
    return listPaths(tree, /./s).flatMap(split);
  };
  const whole = trees.flatMap(split);
  return [...inBatches(alone, ['-maxdepth', '0']), ...inBatches(whole, [])];
}

function inBatches(trees: readonly string[], options: readonly string[]): Search[] {
  const searches: Search[] = [];
  for (let at = 0; at < trees.length; at += treesPerCall)
    searches.push({ trees: trees.slice(at, at + treesPerCall), options });
  return searches;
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
  for (const search of searchesAroundMounts(trees, pruned)) {
    const expression = [...printMarker, ...pruneArguments(pruned), ...tests, '-print0'];
    const args = [marker, ...search.trees, ...search.options, ...expression];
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
