import { withNamesLock } from '../../../host/names/hostname';
import { hostsFile, namesInLine, parseHostsLine } from '../../../host/names/hosts-file';
import { appendLines } from '../../../host/names/line-edits';
import { applySetting, isApplied, withoutNameEdits } from '../../../host/names/name-service';
import { editLatin1, readLatin1 } from '../../../host/names/text-block';
import type { Deadline } from '../../../ocf/deadline';
import { wordsOfCluster } from '../../saved-state/cluster-words';
import { makehostsBackup, readHostsWhenIdle, readHostsWhenQuiet } from '../../saved-state/hosts-entries';
import { virtualAddressesHere, virtualEntries } from '../../vip/state';

// A pair needs entries in /etc/hosts that a single host does not, so whatever regenerates the file does not know them. makedns, for one,
// stops the name server and then fails if the virtual host name does not resolve. Both functions throw system errors.

/** Enters the virtual host names again, if /etc/hosts has lost them. First waits until the file has not changed for `quietMs`. */
export async function restoreVirtualNames(quietMs: number, deadline: Deadline): Promise<void> {
  if (virtualEntries().every(isApplied)) return;
  const text = await readHostsWhenQuiet(quietMs, deadline);
  // A makehosts that was killed has emptied the file. It stays empty, so that it does not replace the saved entries.
  if (text === '') return;
  await withNamesLock(deadline, async () => {
    const entries = virtualEntries();
    const last = entries.pop();
    if (last) await applySetting(last, entries);
  });
}

/** After makehosts, puts back the lines that it has dropped although the cluster uses them. */
export async function restoreClusterHostLines(deadline: Deadline): Promise<void> {
  const text = await readHostsWhenIdle(deadline);
  if (text === '') return;
  const remaining = new Set(ownLines(text).flatMap(namesInLine));
  const dropped = ownLines(readLatin1(makehostsBackup) ?? '').filter((line) =>
    namesInLine(line).every((name) => !remaining.has(name)),
  );
  if (dropped.length === 0) return;
  const used = await wordsOfCluster(deadline);
  const virtual = virtualAddressesHere().map(({ ip }) => ip);
  const needed = dropped.filter(
    (line) => virtual.includes(parseHostsLine(line)?.address ?? '') || namesInLine(line).some((name) => used.has(name)),
  );
  await withNamesLock(deadline, () => editLatin1(hostsFile, (now = '') => appendLines(now, needed)));
}

/** The entries of a hosts text, except those that xcat-vip has added. */
function ownLines(text: string): string[] {
  return withoutNameEdits(text).split('\n').filter(parseHostsLine);
}
