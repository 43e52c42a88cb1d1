import { randomUUID } from 'node:crypto';
import { Refusal, refuse } from '../../changes/runner/refusal';
import { type Message, reworded, shortListText, toMessage } from '../../findings/finding';
import { backupPrefix } from '../../findings/remedy';
import { isBelow, parentDirs } from '../../host/files/paths';
import { sortedUnique } from '../../host/lists';
import { accountsToCopy } from '../../readiness/comparison/account-findings';
import { nameText } from '../../readiness/comparison/file-findings';
import type { Pair } from '../../readiness/comparison/pair';
import { lostAccounts } from '../../resources/host-files/accounts/decide';
import { inOrderOfInstalling } from '../../resources/host-files/arrival';
import { limitBytes, versionOf } from '../../resources/host-files/file-state';
import type { Choice } from '../../resources/host-files/report';
import { rootAccount } from '../../resources/host-files/unsettled';
import { type Entry, type HostView, viewHost } from './host';
import { askHost, type Host } from './remote';
import { conflictsNotToCopy, isAccount, select, selectConflicts } from './selection';

/** A path, with what this host and the other have there. */
export interface Copy {
  readonly path: string;
  readonly here: Entry;
  readonly there: Entry;
}

/** What a run of `xcatha-setup sync` is to do. */
export interface SyncPlan {
  readonly own: Host;
  /** Undefined if the other host is not involved. */
  readonly other?: Host;
  /** In the order in which they are made. */
  readonly copies: readonly Copy[];
  /** The files that were written on this passive node, and that the shared data has afterwards. */
  readonly written: readonly Copy[];
  readonly copiesPassword: boolean;
  /** The other host gets this host's version of these, or loses them. */
  readonly accounts: readonly string[];
  /** The active node's conflicts, each with this host's file. `choice` decides them all. */
  readonly conflicts: readonly (HostView['unsettled'][number] & { readonly here: Entry | undefined })[];
  readonly choice: Choice;
  /** The files that the servers' configuration includes. */
  readonly included: readonly string[];
  /** The directory in which a host keeps what is replaced. */
  readonly backups: string;
  readonly warnings: readonly Message[];
}

function emptyPlan(own: Host): SyncPlan {
  const backups = `${backupPrefix}.${new Date().toISOString().slice(0, 10)}.${randomUUID().slice(0, 8)}`;
  const nothing = { copies: [], written: [], accounts: [], conflicts: [], included: [], warnings: [] };
  return { ...nothing, own, backups, copiesPassword: false, choice: 'keep' };
}

/** Plans a run that only decides the conflicts of this active node. It needs no other host. @throws Refusal. */
export async function planConflicts(given: readonly string[], own: Host, choice: Choice): Promise<SyncPlan> {
  const names = selectConflicts(given);
  const view = await viewHost(names.filter((name) => !isAccount(name) && name !== lostAccounts));
  const unknown = names.filter((name) => !view.unsettled.some((one) => one.name === name));
  const { conflicts, warnings } = chooseConflicts(names, view, view, choice);
  const ofUnknown = unknown.map((name) => `${nameText(name)} is not in conflict with the management node's version`);
  return { ...emptyPlan(own), choice, conflicts, warnings: [...warnings, ...ofUnknown] };
}

/** Plans a run without the other host, for the reason `why`. @throws Refusal unless this node has all the names as conflicts. */
export async function planAlone(given: readonly string[], own: Host, why: Message): Promise<SyncPlan> {
  const plan = own.isActive ? await planConflicts(given, own, 'keep') : undefined;
  if (!plan?.conflicts.length || plan.warnings.length > 0) throw new Refusal([why]);
  return { ...plan, warnings: [reworded(why, (text) => `only this host's conflicts are decided, because ${text}`)] };
}

/** Plans a run that makes the other host like this one. Changes nothing. @throws Refusal; system errors. */
export async function planSync(given: readonly string[], pair: Pair, stop: AbortSignal): Promise<SyncPlan> {
  const ownOnly = conflictsNotToCopy(given, pair);
  if (ownOnly.length === 0) return planCopies(given, pair, stop);
  const decided = await planConflicts(ownOnly, { node: pair.own.node, isActive: true }, 'keep');
  const rest = given.filter((name) => !ownOnly.includes(name));
  if (rest.length === 0) return decided;
  const plan = await planCopies(rest, pair, stop);
  return {
    ...plan,
    conflicts: [...plan.conflicts, ...decided.conflicts],
    warnings: [...plan.warnings, ...decided.warnings],
  };
}

async function planCopies(given: readonly string[], pair: Pair, stop: AbortSignal): Promise<SyncPlan> {
  const [own, other] = [pair.own, pair.other].map(({ node }) => ({ node, isActive: node === pair.activeNode })) as [
    Host,
    Host,
  ];
  const selection = select(given, pair);
  const { names, implied } = selection;
  const plan = { ...emptyPlan(own), other, included: pair.scope.included ?? [], warnings: selection.warnings };
  if (names.length === 0) return plan;
  const paths = names.filter((name) => !isAccount(name));
  const parents = sortedUnique(paths.flatMap(parentDirs)).filter((path) => !paths.includes(path));
  const all = [...paths, ...parents];
  let theirs: HostView;
  try {
    theirs = (await askHost(other, { action: 'view', paths: all }, stop)) as HostView;
  } catch (error) {
    return planAlone(given, own, toMessage(error));
  }
  const mine = await viewHost(all);
  const copyOf = (path: string): Copy => ({
    path,
    here: mine.entries[path] as Entry,
    there: theirs.entries[path] as Entry,
  });
  const isShared = ({ path }: Copy) => isBelow(path, pair.scope.shared);

  const warnings = [...plan.warnings];
  const usable = paths.map(copyOf).filter((copy) => {
    const { path, here, there } = copy;
    const obstacle = copyObstacle(copy, own, other, theirs);
    if (obstacle && !implied.has(path)) throw new Refusal([`${nameText(path)} ${obstacle}`]);
    const isOlder = isShared(copy) && implied.has(path) && differs(copy) && there.modified > here.modified;
    const reason = obstacle ?? (isOlder ? 'is older than the shared file: name it to copy it all the same' : undefined);
    if (reason) warnings.push(`left out: ${nameText(path)} ${reason}`);
    else if (!here.state && !there.state) warnings.push(`neither host has ${nameText(path)}`);
    // A passive node needs no copy of a shared file, and its lack of one deletes nothing.
    return !reason && !(isShared(copy) && !(own.isActive ? there : here).state);
  });
  const changed = usable.filter(differs);
  const newer = changed.filter(({ here, there }) => here.state?.kind === 'file' && there.modified > here.modified);
  if (newer.length > 0)
    warnings.push(`changed last on ${other.node}: ${shortListText(newer.map(({ path }) => nameText(path)))}`);
  const above = new Set(changed.flatMap(({ path }) => parentDirs(path)));
  const directories = parents
    .map(copyOf)
    .filter(({ path, here, there }) => above.has(path) && !here.obstacle && !there.obstacle)
    .filter(({ here, there }) => !here.state !== !there.state && (here.state ?? there.state)?.kind === 'directory');
  const order = inOrderOfInstalling(
    [...changed, ...directories].map(({ path }) => path),
    (path) => mine.entries[path]?.state,
  );

  const settled = [...usable.map(({ path }) => path), ...names.filter(isAccount)];
  const decided = chooseConflicts(settled, own.isActive ? mine : theirs, mine, 'keep');
  const isOwnConflict = (name: string) => own.isActive && decided.conflicts.some((one) => one.name === name);
  const copyable = new Set(pair.forecast && accountsToCopy(pair.forecast));
  const ofActiveNode = decided.conflicts.filter(({ kind }) => kind === 'own').map(({ name }) => name);
  const isCopied = (name: string) => (copyable.has(name) || ofActiveNode.includes(name)) && !isOwnConflict(name);
  const isDecidable = (name: string) => name === rootAccount || isOwnConflict(name) || isCopied(name);
  refuse(
    ...names
      .filter((name) => isAccount(name) && !isDecidable(name))
      .map(
        (name) => `${nameText(name)} is not copied: accounts move by themselves if they have the same id on both hosts`,
      ),
  );
  return {
    ...plan,
    copies: order.map(copyOf),
    written: own.isActive ? [] : usable.filter(isShared),
    copiesPassword: names.includes(rootAccount) && mine.password !== theirs.password,
    accounts: names.filter((name) => name !== rootAccount && isCopied(name)),
    conflicts: decided.conflicts,
    warnings: [...warnings, ...decided.warnings],
  };
}

function differs({ here, there }: Copy): boolean {
  const isSameLargeFile =
    here.size > limitBytes && here.size === there.size && Math.abs(here.modified - there.modified) < 1;
  const version = ({ state }: Entry) => versionOf(state && isSameLargeFile ? { ...state, content: '' } : state);
  return version(here) !== version(there);
}

/** It follows the path in a sentence. */
function copyObstacle({ path, here, there }: Copy, own: Host, other: Host, { accounts }: HostView): string | undefined {
  if (here.obstacle) return `${here.obstacle} on ${own.node}`;
  if (there.obstacle) return `${there.obstacle} on ${other.node}`;
  if (there.state && !path.isWellFormed()) return 'has a name that is not UTF-8, so it could not be kept: rename it';
  if (!here.state) return undefined;
  const { kind, user, group } = here.state;
  if (there.state && (there.state.kind === 'directory') !== (kind === 'directory'))
    return 'is a directory on one host only';
  const lacks = (ids: object, name: string) => !Object.hasOwn(ids, name) && !/^\d+$/.test(name);
  if (lacks(accounts.users, user)) return `belongs to the user ${user}, which ${other.node} lacks`;
  return lacks(accounts.groups, group) ? `belongs to the group ${group}, which ${other.node} lacks` : undefined;
}

function chooseConflicts(
  names: readonly string[],
  active: HostView,
  mine: HostView,
  choice: Choice,
): Pick<SyncPlan, 'conflicts' | 'warnings'> {
  // The copy of a file that equals the saved one ends its conflict.
  const isSaved = (name: string, saved: Entry) =>
    !isAccount(name) && name !== lostAccounts && versionOf(mine.entries[name]?.state) === versionOf(saved.state);
  const all = active.unsettled.filter(({ name, saved }) => names.includes(name) && !isSaved(name, saved));
  const isOpen = ({ name, choices }: (typeof all)[number]) => choices.includes(choice) && !name.includes('\n');
  return {
    conflicts: all.filter(isOpen).map((one) => ({ ...one, here: mine.entries[one.name] })),
    warnings: all.filter((one) => !isOpen(one)).map(({ name, reason }) => `not decided: ${nameText(name)} ${reason}`),
  };
}
