import { hasSelinux } from '../host/files/atomic-file';
import { parentDirs } from '../host/files/paths';
import { errorLine } from '../host/programs/error-line';
import { run } from '../host/programs/run';
import { holdsLabels } from '../host/selinux/file-systems';
import { Failure } from '../ocf/failure';

/*
 * The SELinux labels of trees of xCAT's data. The top directory of a tree tells where its labels are from. If it has the wrong one, the
 * tree was copied without labels, and all of it is relabelled. Otherwise only the files without one are, so what the site has set stays.
 */

/** Runs a command that accesses the trees. */
export type TreeRunner = (
  words: readonly string[],
) => Promise<{ readonly code: number | null | undefined; readonly stdout: string; readonly stderr: string }>;

/** What a file has on a new file system, and in a directory that the policy does not know. */
const withoutLabel = ['(', '-context', '*:unlabeled_t:*', '-o', '-context', '*:default_t:*', ')'];

/** An image's root has the labels of its own system, whatever the policy says. A profile may have such a name too, but has no /etc. */
const outsideImages = ['-name', 'rootimg*', '-type', 'd', '-exec', 'test', '-d', '{}/etc', ';', '-prune', '-o'];

/** A tree may have millions of files, and the administrator can interrupt the command. */
const relabellingMs = 24 * 3600_000;
/** How far below the tops of the trees a search looks. A report takes a sample, which ends after a few seconds. */
export type LabelSearch = 'tops' | 'sample' | 'all';

/** Enough to name some, and few enough for one command line. */
const mostCandidates = 200;

/** Paths in these trees that need another label. Trees that do not exist have none. @throws Failure `command-failed`; as `runner`. */
export async function mislabelledPaths(
  trees: readonly string[],
  search: LabelSearch,
  runner: TreeRunner = runHere,
): Promise<string[]> {
  const tops = await mislabelledTops(trees, runner);
  if (tops.length > 0 || search === 'tops') return tops;
  // Each path is written at once, so that those of a search that runs out of time count too.
  const action = ['-printf', '%p\\0\\c', '-prune'];
  const find = (depth: string[]) => findCommand(trees, depth, [...withoutLabel, ...action]);
  const { code, stdout } = await runner(search === 'all' ? find([]) : ['timeout', '3', ...find(['-maxdepth', '3'])]);
  if (typeof code !== 'number') throw new Failure('command-failed', 'the search for missing SELinux labels was killed');
  const candidates = stdout.split('\0').slice(0, -1).slice(0, mostCandidates);
  return candidates.length > 0 ? mislabelledTops(candidates, runner) : [];
}

/**
 * Relabels trees, and the directories above them that have no label. Does nothing without SELinux, or where the file system holds no
 * labels. It can be killed and repeated. @throws Failure `command-failed` if the top of a tree keeps a wrong label.
 */
export async function relabel(
  paths: readonly string[],
  warn: (text: string) => void,
  stop?: AbortSignal,
): Promise<void> {
  const trees = hasSelinux() ? paths.filter((path) => holdsLabels(path)) : [];
  if (trees.length === 0) return;
  const runner: TreeRunner = (words) => runHere(words, stop);
  const apply = async (places: readonly string[], depth: string[], selection: string[]): Promise<void> => {
    if (places.length === 0) return;
    const { code, stderr } = await runner(restoreconOn(places, depth, selection, []));
    stop?.throwIfAborted();
    if (code !== 0 && complaints(stderr)) warn(`some files keep their SELinux labels: ${complaints(stderr)}`);
  };
  await apply([...new Set(trees.flatMap(parentDirs))], ['-maxdepth', '0'], withoutLabel);
  for (const tree of trees) {
    const isWrong = (await mislabelledTops([tree], runner)).length > 0;
    await apply([tree], ['-mindepth', '1'], isWrong ? [] : withoutLabel);
    if (isWrong) await apply([tree], ['-maxdepth', '0'], []);
  }
  const [wrong] = await mislabelledTops(trees, runner);
  if (wrong) throw new Failure('command-failed', `restorecon cannot set the SELinux label of ${wrong}`);
}

async function mislabelledTops(trees: readonly string[], runner: TreeRunner): Promise<string[]> {
  const { code, stdout, stderr } = await runner(restoreconOn(trees, ['-maxdepth', '0'], [], ['-n', '-v']));
  if (typeof code !== 'number' || (code !== 0 && complaints(stderr)))
    throw new Failure('command-failed', `the SELinux labels cannot be read: ${complaints(stderr) || 'no answer'}`);
  return pathsToRelabel(stdout);
}

function restoreconOn(places: readonly string[], depth: string[], selection: string[], flags: string[]): string[] {
  return findCommand(places, depth, [...selection, '-exec', 'restorecon', '-i', ...flags, '{}', '+']);
}

function findCommand(places: readonly string[], depth: string[], expression: string[]): string[] {
  return ['find', ...places, ...depth, '-xdev', '-ignore_readdir_race', ...outsideImages, ...expression];
}

/** A label is not wrong just because the policy does not know the path: the site may have set it with chcon. */
function pathsToRelabel(dryRun: string): string[] {
  return [...dryRun.matchAll(/^Would relabel (.+) from (\S+) to (\S+)$/gm)]
    .filter(([, , from = '', to = '']) => from.includes(':unlabeled_t:') || !to.includes(':default_t:'))
    .map(([, path = '']) => path);
}

function complaints(stderr: string): string {
  return errorLine(stderr.replace(/^.*(No such file or directory|no default label for .*)$/gm, '').trim());
}

function runHere([program = '', ...args]: readonly string[], stop?: AbortSignal): ReturnType<TreeRunner> {
  return run(program, args, { timeoutMs: relabellingMs, stop });
}
