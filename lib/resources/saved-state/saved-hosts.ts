import { replaceFile, resolveLinks } from '../../host/files/atomic-file';
import { unusedPath } from '../../host/files/paths';
import { textLines } from '../../host/files/text-file';
import { hostsFile } from '../../host/names/hosts-file';
import { lineMatcher, removeLines } from '../../host/names/line-edits';
import type { VirtualAddress } from '../../host/network/virtual-address';
import type { Deadline } from '../../ocf/deadline';
import { type Log, noLog } from '../../ocf/log';
import { definedNodesWithoutXcatd, runMakeCommand, runMakehostsWithoutXcatd, type SiteTable } from '../../xcat/client';
import { type HostIdentity, hostIdentity } from './host-identity';
import { combinedHosts, withJoinedHostLines, withoutOtherHostAddresses } from './host-lines';
import {
  editHostsPermanently,
  hostsMinusRestored,
  installSavedLines,
  readHostsFile,
  recoverHiddenLines,
  runMakehostsRecorded,
} from './hosts-entries';
import {
  type History,
  historyFileName,
  knownHosts,
  readHistory,
  type StartDecisions,
  withLines,
  withSavedList,
  withStart,
  withThisHost,
  writeHistory,
} from './hosts-history';
import { linesOf, parseEntries, quoteLines } from './hosts-mappings';
import { areEquivalent, type Merge, mergeByAdding, mergeWithHistory, movingEntries } from './hosts-merge';
import { combinedEdit, editedText, type HostsEdit, joinLines } from './line-joins';
import { nodeLineMatcher } from './makehosts-lines';
import type { SavedState } from './saved-state';
import { aliasEdit, aliasHandover, aliasRecordName, saveAliases, saveInitialAliases } from './virtual-aliases';

const savedName = 'hosts';
/** The entries that the set-up saves for the first start. */
const firstName = 'names';
export const hostsRecordNames = [savedName, firstName, historyFileName, aliasRecordName];

interface InitialHostsEntries {
  readonly lines: readonly string[];
  /** The lines come from the host on which the tables were in use, and include those of makehosts. */
  readonly fitTables?: boolean;
}

/**
 * Restores the entries in /etc/hosts, both those from makehosts and the administrator's. DNS and DHCP take all names from there, and
 * silently drop a missing one (docs/xcat.md, section 5). With `auto`, makehosts runs only if no complete list was saved. `isRestored`
 * means that the entries were already restored here, and this node has been active since. It does not need xcatd. `mayGenerate` is
 * asked just before makehosts, and can forbid it.
 * @throws Failure `make-failed`, `storage-*`; Error for too large a file or unreadable tables; system errors.
 */
export async function restoreHostsEntries(
  site: SiteTable,
  makehosts: 'always' | 'auto' | 'never',
  isRestored: boolean,
  savedState: SavedState | undefined,
  deadline: Deadline,
  log: Log = noLog,
  mayGenerate = async () => true,
): Promise<void> {
  if (!isRestored) await recoverHiddenLines();
  const own = hostIdentity(site);
  const { lines, isComplete } = await readSavedEntries(savedState, own);
  const history = savedState && (await readHistory(savedState, lines));
  const hosts = combinedHosts(history ? knownHosts(own, history) : [own]);
  const saved = isRestored
    ? linesToSave(readHostsFile(), own)
    : withoutOtherHostAddresses(lines, readHostsFile(), hosts);
  if (savedState && isRestored) await saveAliases(site, savedState, readHostsFile());
  const ownText = hostsMinusRestored();
  const aliases = await aliasEdit(site, savedState, ownText, readHostsFile());
  // The merge must know the aliases, because one may have become the name of another host.
  const text = editedText(ownText, aliases);
  const merge =
    history && isComplete && !isRestored
      ? await mergeSavedList(text, saved, own, history, deadline)
      : mergeByAdding(text, saved, own);
  if (merge.outdated.length > 0)
    log.info(
      `leaving out of ${hostsFile} what was changed or deleted on the management node: ${quoteLines(merge.outdated)}`,
    );
  const install = (edit: HostsEdit) =>
    installSavedLines(withJoinedHostLines(hostsMinusRestored(), edit, saved, own, hosts));
  const needsMakehosts = { always: true, auto: !isComplete, never: false }[makehosts];
  if (needsMakehosts && (await mayGenerate())) {
    await installSavedLines({ hidden: aliases.hidden.concat(merge.hidden), restored: aliases.restored });
    const before = hostsMinusRestored();
    await runMakehostsRecorded(() => runMakehostsWithoutXcatd(deadline));
    const after = hostsMinusRestored();
    // What makehosts has written takes precedence. A saved line that it has replaced may have had further names.
    const written = removeLines(after, textLines(before));
    const replaced = textLines(removeLines(before, textLines(after))).filter(lineMatcher(saved));
    const added = mergeByAdding(written, merge.restored.concat(replaced), own).restored;
    await install({ hidden: [], restored: aliases.restored.concat(added) });
  } else {
    await install(combinedEdit(aliases, merge));
  }
  if (savedState) await saveHostsEntries(site, savedState, readHostsFile(), isRestored ? undefined : merge);
}

function mergeSavedList(
  text: string,
  saved: readonly string[],
  own: HostIdentity,
  history: History,
  deadline: Deadline,
): Promise<Merge> {
  return mergeWithHistory(text, saved, own, history, {
    nodes: () => definedNodesWithoutXcatd(deadline),
    clusterWords: async () => (await import('./cluster-words.js')).wordsOfCluster(deadline),
  });
}

/** The lines that the active node has saved last; undefined before the first start. @throws Failure `storage-*`. */
export async function readSavedList(savedState: SavedState): Promise<string[] | undefined> {
  return asLines(await savedState.read(savedName));
}

/**
 * Returns the saved lines, and whether they include those of xCAT's nodes. makehosts is avoided on a site that already has its nodes in
 * /etc/hosts: it would reformat their lines, and bring back those that `makehosts -d` removed.
 */
async function readSavedEntries(
  savedState: SavedState | undefined,
  own: HostIdentity,
): Promise<{ readonly lines: readonly string[]; readonly isComplete: boolean }> {
  const saved = savedState && (await readSavedList(savedState));
  if (saved) return { lines: saved, isComplete: true };
  const first = (await savedState?.read(firstName)) as Partial<InitialHostsEntries> | undefined;
  const lines = asLines(first?.lines) ?? [];
  if (!savedState || !first?.fitTables) return { lines, isComplete: false };
  const nodes = await definedNodesWithoutXcatd(savedState.deadline);
  // A host may be a node too, but has its line whether or not makehosts has run.
  const hosts = combinedHosts(knownHosts(own, await readHistory(savedState, [])));
  const others = nodes.filter((node) => !hosts.names.includes(node.toLowerCase()));
  return { lines, isComplete: lines.some(nodeLineMatcher(others)) };
}

/** Saves the present names for the next node, and returns the saved lines. @throws as restoreHostsEntries. */
export async function saveHostsEntries(
  site: SiteTable,
  savedState: SavedState,
  text = readHostsFile(),
  start?: StartDecisions,
): Promise<string[]> {
  // Nobody has deleted the entries of a file that a killed makehosts has emptied, or that an editor has saved as UTF-16.
  if (text === '' || text.includes('\0.\0')) return [];
  const own = hostIdentity(site);
  const before = await readSavedList(savedState);
  const after = linesToSave(text, own);
  const isChanged = before === undefined || !areEquivalent(before, after);

  // A line in the history that the list lacks counts as deleted. To survive a crash between the writes, the history gets the old lines
  // before the list changes, and the new ones only afterwards.
  const stored = await readHistory(savedState, before ?? []);
  const withOldLines = isChanged ? withLines(stored, before ?? []) : stored;
  const prepared = start ? withStart(withOldLines, own, start) : withThisHost(withOldLines, own);
  await writeHistory(prepared, stored, savedState);
  if (isChanged) await savedState.write(savedName, after);
  await writeHistory(withSavedList(prepared, after), prepared, savedState);
  await saveAliases(site, savedState, text, start !== undefined);
  return after;
}

/** Saves the names of a host with xCAT that has not been the cluster's management node yet. @throws as saveHostsEntries. */
export async function saveInitialHostsEntries(
  site: SiteTable,
  savedState: SavedState,
  fitTables = false,
  furtherAddresses: readonly string[] = [],
): Promise<void> {
  const own = hostIdentity(site);
  // The other host may start first, and must know which lines are this one's.
  const history = await readHistory(savedState, (await readSavedList(savedState)) ?? []);
  await writeHistory(withThisHost(history, own), history, savedState);
  await savedState.write(firstName, {
    lines: linesToSave(readHostsFile(), own),
    fitTables,
  } satisfies InitialHostsEntries);
  await saveInitialAliases(site, savedState, readHostsFile(), furtherAddresses);
}

/**
 * Writes the management node's entries permanently on a node that keeps running xCAT on its own disk. `virtual` are the pair's addresses,
 * the main one first. If outdated lines are removed, returns the path of a copy of the previous file. @throws as restoreHostsEntries.
 */
export async function makeHostsEntriesPermanent(
  site: SiteTable,
  savedState: SavedState,
  virtual: readonly VirtualAddress[] = [{ ip: site.master }],
): Promise<string | undefined> {
  const virtualIps = virtual.map(({ ip }) => ip);
  const own = hostIdentity(site, virtualIps);
  const { lines, isComplete } = await readSavedEntries(savedState, own);
  if (!isComplete) await runMakeCommand(['makehosts'], savedState.deadline);
  const text = readHostsFile();
  const history = await readHistory(savedState, lines);
  const hosts = combinedHosts(knownHosts(own, history));
  const saved = withoutOtherHostAddresses(lines, text, hosts);
  const aliases = await aliasHandover(site, savedState, text, virtual);
  const released = editedText(text, aliases.release);
  const merge = isComplete
    ? await mergeSavedList(released, saved, own, history, savedState.deadline)
    : mergeByAdding(released, saved, own);
  const merged = withJoinedHostLines(text, combinedEdit(aliases.release, merge), saved, own, hosts);
  const successors = parseEntries(aliases.lines).map(({ address }) => address);
  const { hidden, restored } = joinLines(
    text,
    combinedEdit(merged, { hidden: [], restored: aliases.lines }),
    successors,
  );
  const copy = hidden.length > 0 ? unusedPath(`${resolveLinks(hostsFile)}.xcatha-before`) : undefined;
  if (copy) await replaceFile(copy, Buffer.from(text, 'latin1'));
  await editHostsPermanently(hidden, restored);
  return copy;
}

function asLines(value: unknown): string[] | undefined {
  return Array.isArray(value) ? value.map(String) : undefined;
}

/** Returns the lines of a hosts text that move with the management node. */
export function linesToSave(text: string, own: HostIdentity): string[] {
  return linesOf(movingEntries(textLines(text), own));
}
