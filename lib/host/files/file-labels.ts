import { constants, lstatSync, readdirSync, realpathSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { tryCall } from '../../ocf/failure';
import { requireOutput, runToEnd } from '../programs/run';
import { linkTarget, parentDirs } from './paths';

// The SELinux labels of what atomic-file.ts writes. An entry is labelled while it still has its temporary name, so that no kill leaves a
// wrong label behind. restorecon cannot do that, since it goes by the present name. If chcon refuses, the storage cannot hold the label,
// and the write goes on. All functions throw a Failure if a program does not run to its end, and system errors.

/** The policy may give one path another label for each of these. */
const fileTypes = { file: constants.S_IFREG, dir: constants.S_IFDIR, lnk_file: constants.S_IFLNK };
type FileType = keyof typeof fileTypes;

/** By path, what the policy says. Undefined stands for `<<none>>`. */
type Labels = Map<string, string | undefined>;

const pathsPerCall = 500;
/** What has been looked up for each batch of paths. It is forgotten with the batch, because the policy may change. */
const lookedUp = new WeakMap<readonly string[], Partial<Record<FileType, Labels>>>();

/** Gives an entry the label of `model`, which is not a link. */
export async function copyLabel(model: string, entry: string): Promise<void> {
  await runToEnd('chcon', ['--no-dereference', `--reference=${model}`, '--', entry]);
}

/** Gives an entry, and all that it contains, the labels that the policy has for them once the entry is at `path`. */
export async function labelAs(path: string, entry: string, batch: readonly string[] = []): Promise<void> {
  const members = treeAt(entry);
  const paths = members.map(({ below }) => path + below);
  const labelled: { readonly member: string; readonly label: string }[] = [];
  for (const { below, type } of members) {
    const label = await policyLabel(path + below, type, batch, paths);
    // Where the policy does not know the path, the label of the directory is better: the site may have set it by hand.
    if (label !== undefined && !label.includes(':default_t:')) labelled.push({ member: entry + below, label });
  }
  for (const [label, group] of Map.groupBy(labelled, (one) => one.label))
    for (const some of inPortions(group.map(({ member }) => member)))
      await runToEnd('chcon', ['--no-dereference', '--', label, ...some]);
}

function treeAt(top: string, below = ''): { readonly below: string; readonly type: FileType }[] {
  const stats = lstatSync(top + below, { throwIfNoEntry: false });
  if (!stats) return [];
  if (!stats.isDirectory()) return [{ below, type: stats.isSymbolicLink() ? 'lnk_file' : 'file' }];
  return [{ below, type: 'dir' }, ...readdirSync(top + below).flatMap((name) => treeAt(top, `${below}/${name}`))];
}

/** Loading the file contexts is slow, so one call also asks about the batch, the directories above it, and the `others` of a tree. */
async function policyLabel(
  path: string,
  type: FileType,
  batch: readonly string[],
  others: readonly string[],
): Promise<string | undefined> {
  if (type !== 'lnk_file' && linkTarget(path) !== undefined) return labelInPlaceOfLink(path, type);
  const byType = lookedUp.get(batch) ?? {};
  const labels: Labels = byType[type] ?? new Map();
  lookedUp.set(batch, { ...byType, [type]: labels });
  if (!labels.has(path)) {
    const all = new Set([...others, ...batch, ...(type === 'dir' ? batch.flatMap(parentDirs) : [])]);
    for (const some of inPortions([...all].filter((one) => !labels.has(one)))) {
      const answers = await askPolicy(some, type);
      for (const [index, one] of some.entries()) labels.set(one, answers[index]);
    }
  }
  return labels.get(path);
}

/** Returns no labels on a host that lacks the program or the file contexts. */
async function askPolicy(paths: readonly string[], type: FileType): Promise<(string | undefined)[]> {
  const result = await runToEnd('matchpathcon', ['-N', '-n', '-m', type, '--', ...paths.map(withRealDirectory)]);
  requireOutput(result);
  return result.code === 0 ? result.stdout.split('\n').map((line) => (line === '<<none>>' ? undefined : line)) : [];
}

/** The matchpathcon of EL8 would answer for the link's target. */
async function labelInPlaceOfLink(path: string, type: FileType): Promise<string | undefined> {
  const query = ['-b', 'file', '-r', '-k', withRealDirectory(path), '-t', String(fileTypes[type])];
  const result = await runToEnd('selabel_lookup', query);
  requireOutput(result);
  return /^Default context: (\S+)$/m.exec(result.stdout)?.[1];
}

/** The path by which restorecon would look the entry up. Its directories need not exist yet. */
function withRealDirectory(path: string): string {
  const directory = dirname(path);
  return join(tryCall(() => realpathSync(directory)) ?? withRealDirectory(directory), basename(path));
}

function inPortions(paths: readonly string[]): string[][] {
  const count = Math.ceil(paths.length / pathsPerCall);
  return Array.from({ length: count }, (_, index) => paths.slice(index * pathsPerCall, (index + 1) * pathsPerCall));
}
