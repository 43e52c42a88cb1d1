import { shortListText } from '../../findings/finding';
import { type AccountConflict, lostAccounts } from './accounts/decide';
import type { SettledAccounts } from './accounts/settle';
import type { Choice, Unsettled } from './report';
import { type Decision, mayBeTaken, type OwnFile, type SavedFile } from './rule';
import type { FileUse } from './scan';
import type { Store } from './store';

// Says why a file or an account is not the management node's, and whether that matters.

/** Its only conflict is one of passwords. */
export const rootAccount = 'user:root';

type Obstacle =
  | { readonly decision: Extract<Decision, 'conflict' | 'outdated'>; readonly own: OwnFile }
  | { readonly error: string }
  /** The version that this host has again. */
  | { readonly putBack: string };

export function fileProblem(name: string, store: Store, obstacle: Obstacle): Unsettled {
  const saved = store.index.files[name];
  const { state, uses = [] } = saved ?? {};
  const file = { name, uses, savedCopy: state?.kind === 'file' ? store.contentFile(state) : undefined };
  if ('error' in obstacle) return { ...file, reason: `could not be installed: ${obstacle.error}`, choices: [] };
  if ('putBack' in obstacle) {
    const reason = "was put back, because xcatd did not start with the management node's files";
    return { ...file, ...obstacle, reason, choices: ['take', 'keep'] };
  }
  const { decision, own } = obstacle;
  const choices: Choice[] = saved && mayBeTaken(saved, own) ? ['take', 'keep'] : ['keep'];
  if (!state) return { ...file, reason: surplusReason(saved, own), choices, isSurplus: true };
  if (!choices.includes('take'))
    return { ...file, reason: "differs from the management node's, and stays on each host", choices };
  const reasons = {
    conflict: 'has a version that the management node never had',
    outdated: "is from another version of its package than the management node's",
  };
  return { ...file, reason: reasons[decision], choices };
}

/** For a file that the management node lacks. */
function surplusReason(saved: SavedFile | undefined, own: OwnFile): string {
  if (!saved?.earlier) return 'is a file that the management node never had';
  if (mayBeTaken(saved, own)) return 'was edited here, and deleted on the management node';
  return `was deleted on the management node, but ${own.packaged === undefined ? 'not' : 'belongs to a package'} here`;
}

/** `distributed` has the account files that a synclist names. */
export function accountProblem(
  { name, reason, files, kind }: AccountConflict,
  distributed: readonly string[],
): Unsettled {
  const sources = files.filter((file) => distributed.includes(file));
  const where = sources.length > 0 ? ` in ${sources.join(' and ')}` : '';
  return {
    name,
    reason: `conflicts${where}: ${reason}`,
    uses: sources.length > 0 ? ['source'] : [],
    kind,
    choices: kind === 'own' ? ['take', 'keep'] : ['keep'],
    isHostsOwn: kind === 'system' && sources.length === 0 && name !== rootAccount,
  };
}

/** For the active node. The accounts that it or a former one has lost may be thousands, and are decided together. */
export function accountProblems(
  { conflicts, stillOpen }: Pick<SettledAccounts, 'conflicts' | 'stillOpen'>,
  distributed: readonly string[],
): Unsettled[] {
  const problems = conflicts.map((one) => accountProblem(one, distributed));
  const lost = problems.filter(({ kind }) => kind === 'lost');
  if (lost.length + stillOpen.length === 0) return problems;
  const usersFirst = (names: readonly string[]) =>
    shortListText(names.toSorted((one, other) => other.charCodeAt(0) - one.charCodeAt(0)));
  const reasons = [
    lost.length > 0 &&
      `or another account file has lost ${usersFirst(lost.map(({ name }) => name))}; that may be damage, so these accounts stay open on the other host`,
    stillOpen.length > 0 &&
      `still has ${usersFirst(stillOpen)}, which the former active node had lost; if they were deleted on purpose, delete them here too`,
  ];
  const together: Unsettled = {
    name: lostAccounts,
    kind: 'lost',
    reason: reasons.filter(Boolean).join('; it '),
    uses: lost.some(({ uses }) => uses.length > 0) ? ['source'] : [],
    choices: lost.length > 0 ? ['take', 'keep'] : ['keep'],
  };
  return [together, ...problems.filter(({ kind }) => kind !== 'lost')];
}

/** Whether xCAT reads a file. Of /opt/xcat it reads its own files and the Perl modules, unless a table names more. */
export function matters(name: string, uses: readonly FileUse[], saved: SavedFile | undefined): boolean {
  return uses.some((use) => use !== 'program' || saved?.release !== undefined || name.endsWith('.pm'));
}
