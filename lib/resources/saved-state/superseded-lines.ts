import { withNamesLock } from '../../host/names/hostname';
import { hostsFile } from '../../host/names/hosts-file';
import { lineMatcher } from '../../host/names/line-edits';
import { linesInSiteBlocks } from '../../host/names/site-blocks';
import type { Deadline } from '../../ocf/deadline';
import { definedNodes, type SiteTable } from '../../xcat/client';
import { dropRestoredLines, readHostsFile, readHostsWhenQuiet, startResult } from './hosts-entries';
import { type Entry, linesOf, type Mapping, MappingSet, mappingsOf, parseEntries, quoteLines } from './hosts-mappings';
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
  const lines = await findSupersededLines(text, site, deadline);
  // A further change starts xcatha-carry again.
  if (lines.length === 0 || (await readHostsWhenQuiet(quietMs, deadline)) !== text) return;
  await withNamesLock(deadline, () => dropRestoredLines(lines));
  say(`removed restored lines from ${hostsFile}, because a marked block now has their names: ${quoteLines(lines)}`);
}

/**
 * Returns the restored lines that a marked block repeats, or whose first name it gives another address. A name that had several addresses
 * at the start keeps those that were in no block here, unless it is a node of xCAT.
 */
async function findSupersededLines(text: string, { domain }: SiteTable, deadline: Deadline): Promise<string[]> {
  const inBlocks = parseEntries(linesInSiteBlocks(text.split('\n')));
  if (inBlocks.length === 0) return [];
  const { restored, own, hiddenFromBlocks } = startResult();
  const candidates = parseEntries(restored);

  const written = MappingSet.of(inBlocks);
  const repeated = candidates.filter((entry) => mappingsOf(entry).every((mapping) => written.has(mapping)));

  // makedns makes the same record of a name with and without the site's domain.
  const suffix = `.${domain?.toLowerCase()}`;
  const shorten = ({ name, address }: Mapping): Mapping => ({
    name: name.endsWith(suffix) ? name.slice(0, -suffix.length) : name,
    address,
  });
  const shortForms = (entries: readonly Entry[]) => new MappingSet(entries.flatMap(mappingsOf).map(shorten));
  const subjectOf = ({ names: [name = ''], address }: Entry) => shorten({ name, address });
  const writtenShort = shortForms(inBlocks);
  const contradicted = candidates.filter((entry) => writtenShort.contradicts(subjectOf(entry)));
  if (contradicted.length === 0) return linesOf(repeated);

  const atStart = shortForms(candidates.concat(parseEntries(own)));
  const ofBlocks = shortForms(parseEntries(hiddenFromBlocks));
  const isReplaced = (subject: Mapping) => ofBlocks.has(subject) || !atStart.hasSeveralAddresses(subject);
  const changed = contradicted.filter((entry) => isReplaced(subjectOf(entry)));
  // Releases up to 0.7.0 took the lines of nodes out of their blocks, which left such a node with its old and its new address.
  const isChanged = lineMatcher(linesOf(changed));
  const doubtful = contradicted.filter(({ line }) => !isChanged(line) && !looksGenerated(line));
  const nodeNames = new Set(
    doubtful.length > 0 ? (await definedNodes(deadline)).map((node) => node.toLowerCase()) : [],
  );
  const ofNodes = doubtful.filter((entry) => nodeNames.has(subjectOf(entry).name));
  return linesOf([...repeated, ...changed, ...ofNodes]);
}
