import { textLines } from '../../host/files/text-file';
import { shortName } from '../../host/names/hosts-file';
import { lineMatcher } from '../../host/names/line-edits';
import { type HostIdentity, isHostOnly, type NamesAndAddresses } from './host-identity';
import { areHostAddresses, combinedHosts, hostNameMappings, isHostLine, namesHostAddress } from './host-lines';
import {
  type History,
  isFirstStartHere,
  isFirstStartSinceUpgrade,
  knownHosts,
  type StartDecisions,
} from './hosts-history';
import {
  type Entry,
  filterNames,
  linesOf,
  lookupKey,
  type Mapping,
  MappingSet,
  mappingsOf,
  parseEntries,
  withoutDomain,
} from './hosts-mappings';
import { looksGenerated } from './makehosts-lines';

/*
 * Merges the saved lines with a host's own /etc/hosts. For every mapping that the management node has or once had, the saved list decides.
 * Any other mapping is the host's own and stays, even against a saved address for the same name, unless that name is of an xCAT node.
 * The hosts' names always stay (host-lines.ts).
 */

/** How a host's file becomes that of the management node. */
export interface Merge extends StartDecisions {
  /** The host's lines to take out. */
  readonly hidden: readonly string[];
  /** Those of them that were changed or deleted on the management node. The others differ only in spelling or position. */
  readonly outdated: readonly string[];
  /** The lines to add. */
  readonly restored: readonly string[];
}

/** Questions that run a program, and are asked only if a line depends on the answer. */
export interface NameQueries {
  /** The names of xCAT's nodes. */
  readonly nodes: () => Promise<readonly string[]>;
  /** Includes, in lower case, every name that the cluster needs to resolve. */
  readonly clusterWords: () => Promise<ReadonlySet<string>>;
}

/** Returns what moves with the management node: all entries, except those of the virtual addresses and those common to all hosts. */
export function movingEntries(lines: readonly string[], own: HostIdentity): Entry[] {
  return parseEntries(lines).filter((entry) => !isHostOnly(entry, own));
}

/** Adds what a hosts text lacks, and takes nothing out of it. A name that already has a local entry keeps it. */
export function mergeByAdding(text: string, savedLines: readonly string[], own: HostIdentity): Merge {
  return {
    hidden: [],
    outdated: [],
    staleNodeLines: [],
    ...additions(textLines(text), movingEntries(savedLines, own), []),
  };
}

/** Also takes out what was changed or deleted on the management node. @throws what the `queries` throw. */
export async function mergeWithHistory(
  text: string,
  savedLines: readonly string[],
  own: HostIdentity,
  history: History,
  queries: NameQueries,
): Promise<Merge> {
  const lines = textLines(text);
  const saved = movingEntries(savedLines, own);
  const isSaved = lineMatcher(savedLines);
  const identities = knownHosts(own, history);
  const hosts = combinedHosts(identities);
  const mayBeHidden = (entry: Entry) => !identities.some((host) => isHostOnly(entry, host));

  const unsaved = parseEntries(lines.filter((line) => !isSaved(line))).filter(mayBeHidden);
  const related = entriesAbout(unsaved, saved);
  const former = entriesAbout(unsaved, parseEntries(history.lines.filter((line) => !isSaved(line))));
  // A host's first start may find generated lines that predate the history. Later ones were added by hand on the passive node.
  const isLeftover = ({ line, address }: Entry) => looksGenerated(line) && !hosts.addresses.includes(address);
  const leftovers = isFirstStartHere(history) ? unsaved.filter(isLeftover) : [];
  const staleNodes = leftovers.concat(await staleNodeEntries(unsaved, related, former, queries));
  const gone = await outdatedMappings(unsaved, related, former.concat(staleNodes), queries);

  const isOwn = ownMappingMatcher(unsaved, MappingSet.of(related), gone, hosts, history);
  const isOutdated = (entry: Entry) => mappingsOf(entry).some((mapping) => gone.has(mapping) && !isOwn(mapping));
  // A line with nothing of the host's own gives way too, so that a changed comment or order of names follows.
  const replaced = unsaved.filter((entry) => isOutdated(entry) || !mappingsOf(entry).some(isOwn));
  const ownRemainders = linesOf(filterNames(replaced, isOwn));
  const mayBeReordered = (entry: Entry) => mayBeHidden(entry) && !isHostLine(entry, hosts);
  const misordered = history.isOrdered ? misorderedEntries(lines, saved.filter(mayBeReordered)) : [];
  const hidden = replaced.concat(misordered);

  const isHidden = lineMatcher(linesOf(hidden));
  const staying = lines.filter((line) => !isHidden(line)).concat(ownRemainders);
  const { restored, overridden } = additions(staying, saved, hidden);
  return {
    hidden: linesOf(hidden),
    outdated: linesOf(replaced.filter(isOutdated)),
    restored: restored.concat(ownRemainders),
    overridden,
    staleNodeLines: linesOf(staleNodes),
  };
}

/** Returns a test for whether a mapping of the `unsaved` entries is the host's own, and so stays whatever the saved list says. */
function ownMappingMatcher(
  unsaved: readonly Entry[],
  current: MappingSet,
  gone: MappingSet,
  hosts: NamesAndAddresses,
  history: History,
): (mapping: Mapping) => boolean {
  const hostNames = new MappingSet(hostNameMappings(unsaved, hosts));
  const isUpgraded = isFirstStartSinceUpgrade(history);
  return (mapping) => {
    if (hostNames.has(mapping) || namesHostAddress(mapping, hosts)) return true;
    if (current.has(mapping)) return false;
    if (!gone.has(mapping)) return true;
    // If each host has a name for the other one, such as "peer", earlier releases have left both its addresses in the history.
    return isUpgraded && areHostAddresses([mapping.address, current.addressFor(mapping)], hosts);
  };
}

/** Returns the saved lines that the `staying` ones lack. A saved mapping that the host had in a `hidden` line is never overridden. */
function additions(
  staying: readonly string[],
  saved: readonly Entry[],
  hidden: readonly Entry[],
): Pick<Merge, 'restored' | 'overridden'> {
  const isHere = lineMatcher(staying);
  const missing = saved.filter(({ line }) => !isHere(line));
  if (missing.length === 0) return { restored: [], overridden: [] };

  const isSaved = lineMatcher(linesOf(saved));
  const unsaved = parseEntries(staying.filter((line) => !isSaved(line)));
  const related = entriesAbout(unsaved, saved);
  const current = MappingSet.of(related);
  const own = MappingSet.of(filterNames(unsaved, (mapping) => !current.has(mapping)));
  const present = MappingSet.of(unsaved);
  const agreed = MappingSet.of([
    ...unsaved,
    ...entriesAbout(unsaved, hidden),
    ...related.filter(({ line }) => isHere(line)),
  ]);
  const isOverridden = (mapping: Mapping) => own.contradicts(mapping) && !agreed.has(mapping);
  return {
    restored: linesOf(filterNames(missing, (mapping) => !present.has(mapping) && !isOverridden(mapping))),
    overridden: related.flatMap(mappingsOf).filter(isOverridden),
  };
}

/** Returns the host's entries that the history does not know, but that are out of date because xCAT manages their names. */
async function staleNodeEntries(
  unsaved: readonly Entry[],
  saved: readonly Entry[],
  former: readonly Entry[],
  queries: NameQueries,
): Promise<Entry[]> {
  const current = MappingSet.of(saved);
  const previous = MappingSet.of(former);
  const generated = MappingSet.of(saved.filter(({ line }) => looksGenerated(line)));
  const differences = (entry: Entry) =>
    mappingsOf(entry).filter((one) => current.contradicts(one) && !previous.has(one));
  const nodeNames = unsaved.some((entry) => differences(entry).length > 0) ? await queries.nodes() : [];
  const nodes = new Set(nodeNames.map((node) => node.toLowerCase()));
  const isOfNode = (mapping: Mapping) =>
    nodes.has(mapping.name) || nodes.has(shortName(mapping.name)) || generated.contradicts(mapping);
  return unsaved.filter((entry) => differences(entry).some(isOfNode));
}

/** Returns the host's mappings that the `former` entries have and the `saved` ones lack. */
async function outdatedMappings(
  unsaved: readonly Entry[],
  saved: readonly Entry[],
  former: readonly Entry[],
  queries: NameQueries,
): Promise<MappingSet> {
  const current = MappingSet.of(saved);
  const previous = MappingSet.of(former);
  // makedns makes the same record of a name with and without its domain, so when one form is gone, the other must not stay.
  const shortForms = (entries: readonly Entry[]) => new MappingSet(entries.flatMap(mappingsOf).map(withoutDomain));
  const currentShort = shortForms(saved);
  const previousShort = shortForms(former);
  const isGone = (mapping: Mapping) => {
    if (previous.has(mapping)) return !current.has(mapping);
    return previousShort.has(withoutDomain(mapping)) && !currentShort.has(withoutDomain(mapping));
  };
  const gone = unsaved.flatMap(mappingsOf).filter(isGone);

  // A file that was overwritten on one host must not leave the other one without the address of its fencing device or file server.
  const savedNames = new Set(saved.flatMap(({ names }) => names));
  const losesName = ({ name }: Mapping) => !savedNames.has(name);
  const needed = gone.some(losesName) ? await queries.clusterWords() : new Set<string>();
  return new MappingSet(gone.filter((mapping) => !(losesName(mapping) && needed.has(mapping.name))));
}

/**
 * Among lines with the same name or address, the resolver prefers the first. Unless the host has all such saved lines in the saved order,
 * returns those that it has, so that they are added again with the others.
 */
function misorderedEntries(lines: readonly string[], saved: readonly Entry[]): Entry[] {
  const isHere = lineMatcher(lines);
  if (!saved.some(({ line }) => isHere(line))) return [];
  const competing = competingEntries(saved);
  const wanted = linesOf(competing);
  if (lines.filter(lineMatcher(wanted)).join('\n') === wanted.join('\n')) return [];
  return competing.filter(({ line }) => isHere(line));
}

/** Whether two lists differ at most in an order that the resolver ignores. A start changes that, because restored lines come first. */
export function areEquivalent(one: readonly string[], other: readonly string[]): boolean {
  if (one.length !== other.length) return false;
  if (one.every((line, at) => line === other[at])) return true;
  const sorted = (lines: readonly string[]) => lines.toSorted().join('\n');
  const competing = (lines: readonly string[]) => linesOf(competingEntries(parseEntries(lines))).join('\n');
  return sorted(one) === sorted(other) && competing(one) === competing(other);
}

/** The entries that share a name or the address with another one. */
function competingEntries(entries: readonly Entry[]): Entry[] {
  const firstWith = new Map<string, Entry>();
  const competing = new Set<Entry>();
  for (const entry of entries) {
    for (const key of [entry.address, ...mappingsOf(entry).map(lookupKey)]) {
      const first = firstWith.get(key);
      if (first === undefined) firstWith.set(key, entry);
      else if (first !== entry) competing.add(first).add(entry);
    }
  }
  return entries.filter((entry) => competing.has(entry));
}

/** The `entries` that have a name of the `subjects`, in any domain. This keeps the sets small where two large files differ little. */
function entriesAbout(subjects: readonly Entry[], entries: readonly Entry[]): Entry[] {
  if (subjects.length === 0) return [];
  const wanted = new Set(subjects.flatMap(({ names }) => names.map(shortName)));
  return entries.filter(({ names }) => names.some((name) => wanted.has(shortName(name))));
}
