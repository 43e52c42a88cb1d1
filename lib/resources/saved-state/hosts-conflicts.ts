import { textLines } from '../../host/files/text-file';
import { removeLines } from '../../host/names/line-edits';
import type { SiteTable } from '../../xcat/client';
import { hostIdentity } from './host-identity';
import { hostsMinusRestored, readHostsFile } from './hosts-entries';
import { overriddenHere, readHistory } from './hosts-history';
import { type Mapping, MappingSet, parseEntries } from './hosts-mappings';
import { mergeWithHistory } from './hosts-merge';
import { readSavedList } from './saved-hosts';
import type { SavedState } from './saved-state';
import { aliasEdit, withAliases } from './virtual-aliases';

// Both functions only read. They throw Failure `storage-*`, and system errors.

/** A name for which this host and the management node have different addresses, neither of which is known to replace the other. */
export interface HostsConflict {
  readonly name: string;
  /** The address in this host's /etc/hosts. */
  readonly own: string;
  /** The address that the management node has saved. */
  readonly saved: string;
}

/** The conflicts that this node found when it took over, and that its file still has. */
export async function conflictsOnActive(savedState: SavedState): Promise<HostsConflict[]> {
  const history = await readHistory(savedState, (await readSavedList(savedState)) ?? []);
  return conflictsWith(textLines(readHostsFile()), overriddenHere(history));
}

/** The conflicts of this node's file with the saved list. xCAT cannot be asked here, so hand-written lines of its nodes count too. */
export async function conflictsOnPassive(site: SiteTable, savedState: SavedState): Promise<HostsConflict[]> {
  const ownText = hostsMinusRestored();
  const text = withAliases(ownText, await aliasEdit(site, savedState, ownText));
  const saved = (await readSavedList(savedState)) ?? [];
  const history = await readHistory(savedState, saved);
  const { hidden, restored, overridden } = await mergeWithHistory(text, saved, hostIdentity(site), history, {
    nodes: async () => [],
    clusterWords: async () => new Set(),
  });
  return conflictsWith(restored.concat(textLines(removeLines(text, hidden))), overridden);
}

function conflictsWith(lines: readonly string[], overridden: readonly Mapping[]): HostsConflict[] {
  if (overridden.length === 0) return [];
  const here = MappingSet.of(parseEntries(lines));
  return overridden.flatMap((mapping) => {
    const own = here.addressFor(mapping);
    return own === undefined || here.has(mapping) ? [] : { name: mapping.name, own, saved: mapping.address };
  });
}
