import { replaceFile, resolveLinks } from '../host/files/atomic-file';
import { unusedPath } from '../host/files/paths';
import { textLines } from '../host/files/text-file';
import { entryIpFamily, type HostsLine, hostsFile, parseHosts, parseHostsLine } from '../host/names/hosts-file';
import { lineMatcher, removeLines } from '../host/names/line-edits';
import type { Deadline } from '../ocf/deadline';
import { definedNodes, runMakeCommand, type SiteTable } from '../xcat/client';
import {
  editHostsPermanently,
  hostsMinusRestored,
  installSavedLines,
  readHostsFile,
  runMakehostsRecorded,
  savedNodeNames,
  saveNodeNames,
} from './hosts-entries';
import {
  extendHistory,
  type HostIdentity,
  historyFileName,
  hostIdentity,
  isHostOnly,
  outdatedLines,
} from './hosts-history';
import { nodeLineMatcher } from './makehosts-lines';
import type { SavedState } from './saved-state';

const savedName = 'hosts';
/** The entries that the set-up saves for the first start. */
const firstName = 'names';
export const hostsRecordNames = [savedName, firstName, historyFileName];

interface InitialHostsEntries {
  readonly lines: readonly string[];
  /** The lines come from the host on which the tables were in use, and include those of makehosts. */
  readonly fitTables?: boolean;
}

/**
 * Restores the entries in /etc/hosts, both those from makehosts and the administrator's. DNS and DHCP take all names from there, and
 * silently drop a missing one (docs/xcat.md, section 5). With `auto`, makehosts runs only if no complete list was saved. `isRestored`
 * means that the entries were already restored here, and this node has been active since.
 * @throws Failure `make-failed`, `storage-*`; Error for too large a file; system errors.
 */
export async function restoreHostsEntries(
  site: SiteTable,
  makehosts: 'always' | 'auto' | 'never',
  isRestored: boolean,
  savedState: SavedState | undefined,
  deadline: Deadline,
): Promise<void> {
  const own = hostIdentity(site);
  const { lines, isComplete, nodes } = await readSavedEntries(savedState);
  const saved = isRestored ? linesToSave(readHostsFile(), own) : lines;
  const text = hostsMinusRestored();
  const outdated =
    savedState && isComplete && !isRestored ? await outdatedLines(linesToSave(text, own), saved, savedState) : [];
  if (makehosts === 'always' || (makehosts === 'auto' && !isComplete)) {
    await installSavedLines({ hidden: outdated });
    await runMakehostsRecorded(nodes ?? (await definedNodes(deadline)), () => runMakeCommand(['makehosts'], deadline));
    await installSavedLines({ restored: linesToAdd(hostsMinusRestored(), saved, own) });
  } else {
    await installSavedLines({ hidden: outdated, restored: linesToAdd(removeLines(text, outdated), saved, own) });
    if (nodes) await saveNodeNames(nodes);
  }
  if (savedState) await saveHostsEntries(site, savedState, readHostsFile(), isRestored ? undefined : outdated);
}

/**
 * Returns the saved lines, whether they include those of xCAT's nodes, and the nodes if xCAT had to be asked. makehosts is avoided on a
 * site that already has its nodes in /etc/hosts: it would reformat their lines, and bring back those that `makehosts -d` removed.
 */
async function readSavedEntries(
  savedState: SavedState | undefined,
): Promise<{ readonly lines: readonly string[]; readonly isComplete: boolean; readonly nodes?: readonly string[] }> {
  const saved = asLines(await savedState?.read(savedName));
  if (saved) return { lines: saved, isComplete: true };
  const first = (await savedState?.read(firstName)) as Partial<InitialHostsEntries> | undefined;
  const lines = asLines(first?.lines) ?? [];
  if (!savedState || !first?.fitTables) return { lines, isComplete: false };
  const nodes = await definedNodes(savedState.deadline);
  return { lines, isComplete: lines.some(nodeLineMatcher(nodes)), nodes };
}

/** Saves the present names for the next node, and returns the saved lines. @throws as restoreHostsEntries. */
export async function saveHostsEntries(
  site: SiteTable,
  savedState: SavedState,
  text = readHostsFile(),
  outdated?: readonly string[],
): Promise<string[]> {
  // A makehosts that was killed has emptied the file.
  if (text === '') return [];
  const own = hostIdentity(site);
  const before = asLines(await savedState.read(savedName));
  // Restored lines come first in the file, so sort to get the same list on each node.
  const after = linesToSave(text, own).sort();
  // Write the history first: it must contain a line before the list loses it.
  await extendHistory({ before: before ?? [], after, outdated }, savedNodeNames(), own, savedState);
  if (before?.length !== after.length || after.some((line, at) => line !== before[at]))
    await savedState.write(savedName, after);
  return after;
}

/** Saves the names of a host with xCAT that has not been the cluster's management node yet. @throws as saveHostsEntries. */
export async function saveInitialHostsEntries(
  site: SiteTable,
  savedState: SavedState,
  fitTables = false,
): Promise<void> {
  const own = hostIdentity(site);
  // The other host may start first, and must know which lines are this one's.
  await extendHistory({ before: [], after: [] }, [], own, savedState);
  await savedState.write(firstName, {
    lines: linesToSave(readHostsFile(), own),
    fitTables,
  } satisfies InitialHostsEntries);
}

/**
 * Writes the management node's entries permanently on a node that keeps running xCAT on its own disk. If outdated lines are removed,
 * returns the path of a copy of the previous file. @throws as restoreHostsEntries.
 */
export async function makeHostsEntriesPermanent(site: SiteTable, savedState: SavedState): Promise<string | undefined> {
  const own = hostIdentity(site);
  const { lines, isComplete } = await readSavedEntries(savedState);
  const text = readHostsFile();
  const outdated = isComplete ? await outdatedLines(linesToSave(text, own), lines, savedState) : [];
  const copy = outdated.length > 0 ? unusedPath(`${resolveLinks(hostsFile)}.xcatha-before`) : undefined;
  if (copy) await replaceFile(copy, Buffer.from(text, 'latin1'));
  if (!isComplete) await runMakeCommand(['makehosts'], savedState.deadline);
  await editHostsPermanently(outdated, linesToAdd(removeLines(readHostsFile(), outdated), lines, own));
  return copy;
}

function asLines(value: unknown): string[] | undefined {
  return Array.isArray(value) ? value.map(String) : undefined;
}

/** Returns the lines that move with the management node: all entries except this host's own and those common to all hosts. */
export function linesToSave(text: string, own: HostIdentity): string[] {
  return textLines(text).filter((line) => {
    const entry = parseHostsLine(line);
    return entry !== undefined && !isHostOnly(entry, own);
  });
}

/** Returns the saved lines that are missing from a hosts text. A name that already has a local entry keeps it. */
export function linesToAdd(text: string, saved: readonly string[], own: HostIdentity): string[] {
  const here = text.split('\n');
  const [isHere, isSaved] = [lineMatcher(here), lineMatcher(saved)];
  const keyOf = (entry: HostsLine, name: string) => `${entryIpFamily(entry)} ${name.toLowerCase()}`;
  const ownEntries = parseHosts(here.filter((line) => !isSaved(line)));
  const known = new Set(ownEntries.flatMap((entry) => entry.names.map((name) => keyOf(entry, name))));
  return saved.flatMap((line) => {
    const entry = isHere(line) ? undefined : parseHostsLine(line);
    if (!entry || isHostOnly(entry, own)) return [];
    const lacking = entry.names.filter((name) => !known.has(keyOf(entry, name)));
    if (lacking.length === entry.names.length) return [line];
    return lacking.length > 0 ? [`${entry.address} ${lacking.join(' ')}`] : [];
  });
}
