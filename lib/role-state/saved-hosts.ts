import { replaceFile, resolveLinks } from '../host/files/atomic-file';
import { freeName } from '../host/files/paths';
import { textLines } from '../host/files/text-file';
import { entriesOf, familyOfEntry, type HostsLine, hostsFile, parseHostsLine } from '../host/names/hosts-file';
import { among, withoutLines } from '../host/names/line-edits';
import type { Deadline } from '../ocf/deadline';
import { definedNodes, make, type SiteTable } from '../xcat/client';
import {
  editHostsPermanently,
  hostsText,
  makeNodeLines,
  recordedNodes,
  recordNodes,
  setRoleLines,
  wholeHostsText,
} from './hosts-entries';
import { extendHistory, historyName, type OwnNames, outdatedLines, ownNames, staysOnHost } from './hosts-history';
import { nodeLineMatcher } from './makehosts-lines';
import type { RoleState } from './role-state';

const savedName = 'hosts';
/** The entries that the set-up saves for the first start. */
const firstName = 'names';
export const hostsRecords = [savedName, firstName, historyName];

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
  roleState: RoleState | undefined,
  deadline: Deadline,
): Promise<void> {
  const own = ownNames(site);
  const { lines, isComplete, nodes } = await readSavedEntries(roleState);
  const saved = isRestored ? linesToSave(wholeHostsText(), own) : lines;
  const text = hostsText();
  const outdated =
    roleState && isComplete && !isRestored ? await outdatedLines(linesToSave(text, own), saved, roleState) : [];
  if (makehosts === 'always' || (makehosts === 'auto' && !isComplete)) {
    await setRoleLines({ hidden: outdated });
    await makeNodeLines(nodes ?? (await definedNodes(deadline)), () => make(['makehosts'], deadline));
    await setRoleLines({ restored: linesToAdd(hostsText(), saved, own) });
  } else {
    await setRoleLines({ hidden: outdated, restored: linesToAdd(withoutLines(text, outdated), saved, own) });
    if (nodes) await recordNodes(nodes);
  }
  if (roleState) await saveHostsEntries(site, roleState, wholeHostsText(), isRestored ? undefined : outdated);
}

/**
 * Returns the saved lines, whether they include those of xCAT's nodes, and the nodes if xCAT had to be asked. makehosts is avoided on a
 * site that already has its nodes in /etc/hosts: it would reformat their lines, and bring back those that `makehosts -d` removed.
 */
async function readSavedEntries(
  roleState: RoleState | undefined,
): Promise<{ readonly lines: readonly string[]; readonly isComplete: boolean; readonly nodes?: readonly string[] }> {
  const saved = asLines(await roleState?.read(savedName));
  if (saved) return { lines: saved, isComplete: true };
  const first = (await roleState?.read(firstName)) as Partial<InitialHostsEntries> | undefined;
  const lines = asLines(first?.lines) ?? [];
  if (!roleState || !first?.fitTables) return { lines, isComplete: false };
  const nodes = await definedNodes(roleState.deadline);
  return { lines, isComplete: lines.some(nodeLineMatcher(nodes)), nodes };
}

/** Saves the present names for the next node, and returns the saved lines. @throws as restoreHostsEntries. */
export async function saveHostsEntries(
  site: SiteTable,
  roleState: RoleState,
  text = wholeHostsText(),
  outdated?: readonly string[],
): Promise<string[]> {
  // A makehosts that was killed has emptied the file.
  if (text === '') return [];
  const own = ownNames(site);
  const before = asLines(await roleState.read(savedName));
  // Restored lines come first in the file, so sort to get the same list on each node.
  const after = linesToSave(text, own).sort();
  // Write the history first: it must contain a line before the list loses it.
  await extendHistory({ before: before ?? [], after, outdated }, recordedNodes(), own, roleState);
  if (before?.length !== after.length || after.some((line, at) => line !== before[at]))
    await roleState.write(savedName, after);
  return after;
}

/** Saves the names of a host with xCAT that has not been the cluster's management node yet. @throws as saveHostsEntries. */
export async function saveInitialHostsEntries(site: SiteTable, roleState: RoleState, fitTables = false): Promise<void> {
  const own = ownNames(site);
  // The other host may start first, and must know which lines are this one's.
  await extendHistory({ before: [], after: [] }, [], own, roleState);
  await roleState.write(firstName, {
    lines: linesToSave(wholeHostsText(), own),
    fitTables,
  } satisfies InitialHostsEntries);
}

/**
 * Writes the management node's entries permanently on a node that keeps running xCAT on its own disk. If outdated lines are removed,
 * returns the path of a copy of the previous file. @throws as restoreHostsEntries.
 */
export async function makeHostsEntriesPermanent(site: SiteTable, roleState: RoleState): Promise<string | undefined> {
  const own = ownNames(site);
  const { lines, isComplete } = await readSavedEntries(roleState);
  const text = wholeHostsText();
  const outdated = isComplete ? await outdatedLines(linesToSave(text, own), lines, roleState) : [];
  const copy = outdated.length > 0 ? freeName(`${resolveLinks(hostsFile)}.xcatha-before`) : undefined;
  if (copy) await replaceFile(copy, Buffer.from(text, 'latin1'));
  if (!isComplete) await make(['makehosts'], roleState.deadline);
  await editHostsPermanently(outdated, linesToAdd(withoutLines(wholeHostsText(), outdated), lines, own));
  return copy;
}

function asLines(value: unknown): string[] | undefined {
  return Array.isArray(value) ? value.map(String) : undefined;
}

/** Returns the lines that move with the management node: all entries except this host's own and those common to all hosts. */
export function linesToSave(text: string, own: OwnNames): string[] {
  return textLines(text).filter((line) => {
    const entry = parseHostsLine(line);
    return entry !== undefined && !staysOnHost(entry, own);
  });
}

/** Returns the saved lines that are missing from a hosts text. A name that already has a local entry keeps it. */
export function linesToAdd(text: string, saved: readonly string[], own: OwnNames): string[] {
  const here = text.split('\n');
  const [isHere, isSaved] = [among(here), among(saved)];
  const keyOf = (entry: HostsLine, name: string) => `${familyOfEntry(entry)} ${name.toLowerCase()}`;
  const ownEntries = entriesOf(here.filter((line) => !isSaved(line)));
  const known = new Set(ownEntries.flatMap((entry) => entry.names.map((name) => keyOf(entry, name))));
  return saved.flatMap((line) => {
    const entry = isHere(line) ? undefined : parseHostsLine(line);
    if (!entry || staysOnHost(entry, own)) return [];
    const lacking = entry.names.filter((name) => !known.has(keyOf(entry, name)));
    if (lacking.length === entry.names.length) return [line];
    return lacking.length > 0 ? [`${entry.address} ${lacking.join(' ')}`] : [];
  });
}
