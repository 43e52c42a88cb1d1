import { withNamesLock } from '../../host/names/hostname';
import { hostsFile } from '../../host/names/hosts-file';
import { lineMatcher, withoutCr } from '../../host/names/line-edits';
import { linesInSiteBlocks } from '../../host/names/site-blocks';
import type { Deadline } from '../../ocf/deadline';
import { definedNodes, type SiteTable } from '../../xcat/client';
import { readHostsFile, readHostsWhenQuiet, reduceRestoredLines, startResult } from './hosts-entries';
import {
  type Entry,
  filterNames,
  linesOf,
  type Mapping,
  MappingSet,
  mappingsOf,
  parseEntries,
  quoteLines,
} from './hosts-mappings';
import { looksGenerated } from './makehosts-lines';

/*
 * A line that a start has restored may come from a marked block that this host lacked, or had in another version. When its tool writes the
 * block here, it does not know that line, and so could never change or delete it. The restored line therefore gives way to the block.
 */

/** Short, because makedns waits for it, ms. */
const quietMs = 200;

/** Takes such lines out of /etc/hosts, and reports them through `say`. @throws as definedNodes; system errors. */
export async function dropSupersededLines(
  site: SiteTable,
  deadline: Deadline,
  say: (line: string) => void,
): Promise<void> {
  const text = readHostsFile();
  const remainders = await findSupersededLines(text, site, deadline);
  // A further change starts xcatha-carry again.
  if (remainders.size === 0 || (await readHostsWhenQuiet(quietMs, deadline)) !== text) return;
  await withNamesLock(deadline, () => reduceRestoredLines(remainders));
  const lines = quoteLines([...remainders.keys()]);
  say(`removed or shortened restored lines in ${hostsFile}, because a marked block now has their names: ${lines}`);
}

/**
 * Returns the restored lines that a marked block repeats or replaces, each with what remains of it. A line is replaced if a tool has, since
 * the start, given another address to its first name, or to a name that it took over from a block. It loses only the names that the blocks
 * contradict. A name that had several addresses at the start keeps those that were in no block here.
 */
async function findSupersededLines(
  text: string,
  { domain }: SiteTable,
  deadline: Deadline,
): Promise<Map<string, string[]>> {
  const remainders = new Map<string, string[]>();
  const inBlocks = parseEntries(linesInSiteBlocks(text.split('\n')));
  if (inBlocks.length === 0) return remainders;
  const { restored, remaining, own, formerBlocks } = startResult();
  const candidates = parseEntries(remaining.map(withoutCr));

  const written = MappingSet.of(inBlocks);
  const isRepeated = (entry: Entry) => mappingsOf(entry).every((mapping) => written.has(mapping));
  for (const { line } of candidates.filter(isRepeated)) remainders.set(line, []);

  // makedns makes the same record of a name with and without the site's domain.
  const suffix = `.${domain?.toLowerCase()}`;
  const shorten = ({ name, address }: Mapping): Mapping => ({
    name: name.endsWith(suffix) ? name.slice(0, -suffix.length) : name,
    address,
  });
  const shortMappings = (entry: Entry) => mappingsOf(entry).map(shorten);
  const shortForms = (entries: readonly Entry[]) => new MappingSet(entries.flatMap(shortMappings));
  const isOwn = lineMatcher(own);
  const current = shortForms(inBlocks);
  const sinceStart = shortForms(inBlocks.filter(({ line }) => !isOwn(line)));
  const isContradicted = (mapping: Mapping) => sinceStart.contradicts(mapping) && !current.has(mapping);
  const contradicted = candidates.filter((entry) => shortMappings(entry).some(isContradicted));
  if (contradicted.length === 0) return remainders;

  const atStart = shortForms(parseEntries(restored.concat(own)));
  const former = shortForms(parseEntries(formerBlocks));
  const isReplaced = (mapping: Mapping, at: number) =>
    isContradicted(mapping) && (former.has(mapping) || (at === 0 && !atStart.hasSeveralAddresses(mapping)));
  const replaced = contradicted.filter((entry) => shortMappings(entry).some(isReplaced));

  // Releases up to 0.7.0 took the lines of nodes out of their blocks, which left such a node with its old and its new address.
  const subjectOf = ({ names: [name = ''], address }: Entry) => shorten({ name, address });
  const isNewInBlocks = (mapping: Mapping) => isContradicted(mapping) && former.addressFor(mapping) === undefined;
  const isSettled = lineMatcher(linesOf(replaced));
  const doubtful = contradicted.filter(
    (entry) => !isSettled(entry.line) && !looksGenerated(entry.line) && isNewInBlocks(subjectOf(entry)),
  );
  const nodeNames = new Set(
    doubtful.length > 0 ? (await definedNodes(deadline)).map((node) => node.toLowerCase()) : [],
  );
  const ofNodes = doubtful.filter((entry) => nodeNames.has(subjectOf(entry).name));

  for (const entry of replaced.concat(ofNodes)) {
    const rest = filterNames([entry], (mapping) => !isContradicted(shorten(mapping)));
    remainders.set(entry.line, linesOf(rest.filter((one) => !isRepeated(one))));
  }
  return remainders;
}
