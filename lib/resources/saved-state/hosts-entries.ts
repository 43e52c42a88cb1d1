import { rmSync, statSync } from 'node:fs';
import { readJsonFile, removeTemporaryFile, resolveLinks, writeJsonFile } from '../../host/files/atomic-file';
import { anyList, ifValid } from '../../host/files/json';
import { checkSizeLimit } from '../../host/files/local-file';
import { hostsFile, namesInLine, parseHostsLine } from '../../host/names/hosts-file';
import { appendLines, lineMatcher, reinsertLines, removeLines, withoutCr } from '../../host/names/line-edits';
import { withoutNameEdits } from '../../host/names/name-service';
import { linesInSiteBlocks } from '../../host/names/site-blocks';
import {
  editBlock,
  editLatin1,
  isMarker,
  linesInBlock,
  prependBlock,
  readLatin1,
  revertBlock,
} from '../../host/names/text-block';
import { findWriters } from '../../host/programs/writers';
import { type Deadline, waitUntil } from '../../ocf/deadline';
import { virtualEntries } from '../vip/state';
import { type Entry, linesOf, MappingSet, mappingsOf, parseEntries } from './hosts-mappings';
import { looksGenerated, mayBeGenerated, nodeLineMatcher } from './makehosts-lines';

// Edits this host's /etc/hosts while it is the management node, and reverts the edits afterwards. Every function throws system errors, and
// an Error if the file exceeds the size limit.

/** Records the original /etc/hosts while this node has the management node's lines. */
export const hostsRecord = '/var/lib/xcatha/hosts-before.json';
/** Where makehosts saves the previous file. */
export const makehostsBackup = `${hostsFile}.xcatbak`;
/** The owner of the block that holds the restored lines. */
const blockOwner = 'xcat-services';
/** How long to wait for a program that is writing /etc/hosts, ms. */
const writingMs = 5000;
/** About 800,000 lines. Processing them must fit into the stop timeout. */
const sizeLimitMiB = 32;

/** Written before the change that it describes, so that a crash in between loses nothing. Older releases have the first four fields only. */
interface HostsRecord {
  /** /etc/hosts as it was. */
  readonly lines: readonly string[];
  /** The nodes whose lines makehosts may have changed since. Only a record without `hidden` needs them, but every release expects the field. */
  readonly nodes: readonly string[];
  /** The lines that makehosts has written since. */
  readonly made?: readonly string[];
  /** The lines just before that makehosts, set while it runs. Any difference is attributed to makehosts, even if the agent is killed. */
  readonly making?: readonly string[];
  /** The lines that a start has removed. If undefined, any line of a node may have been removed. */
  readonly hidden?: readonly string[];
  /** The lines that a start has put into the block. Any other line in it was added by somebody else. */
  readonly restored?: readonly string[];
}

/** The text of /etc/hosts. */
export function readHostsFile(): string {
  checkSizeLimit(hostsFile, statSync(hostsFile, { throwIfNoEntry: false })?.size ?? 0, sizeLimitMiB);
  return readLatin1(hostsFile) ?? '';
}

/** Returns the text of /etc/hosts once no program is writing it, because makehosts empties the file first. */
export async function readHostsWhenIdle(deadline: Deadline): Promise<string> {
  let text = '';
  const isFinished = () => {
    text = readHostsFile();
    return findWriters([resolveLinks(hostsFile)]).length === 0 && text === readHostsFile();
  };
  await waitUntil(isFinished, deadline.within(writingMs));
  return text;
}

/** Returns the text of /etc/hosts once it has not changed for `quietMs`. Replacing it earlier could lose a line that a script appends. */
export async function readHostsWhenQuiet(quietMs: number, deadline: Deadline): Promise<string> {
  let text: string;
  do {
    text = await readHostsWhenIdle(deadline);
    await deadline.sleep(quietMs);
  } while (text !== readHostsFile() && !deadline.passed());
  return text;
}

/** Returns the text of /etc/hosts without the restored lines. */
export function hostsMinusRestored(record = recordedHosts()): string {
  return withoutRestored(readHostsFile(), record) ?? '';
}

/** Returns the text that /etc/hosts has while this host is not the management node. */
export function hostsWhilePassive(): string {
  const record = recordedHosts();
  const text = hostsMinusRestored(record);
  return withoutNameEdits(record ? withoutNodeLines(text, record) : text);
}

function withoutRestored(text: string | undefined, { restored }: Partial<HostsRecord> = {}): string | undefined {
  const isRestored = restored && lineMatcher(restored);
  return revertBlock(text, blockOwner, isRestored && ((line) => !isRestored(line)));
}

/**
 * Removes the `hidden` lines from /etc/hosts until the stop, and replaces any lines restored earlier by the `restored` ones. A record left
 * by a crash is extended, so its original lines are kept.
 */
export async function installSavedLines({
  hidden = [],
  restored = [],
}: Pick<HostsRecord, 'hidden' | 'restored'>): Promise<void> {
  const earlier = recordedHosts();
  const now = hostsMinusRestored(earlier);
  const size = restored.reduce((bytes, line) => bytes + line.length + 1, removeLines(now, hidden).length);
  checkSizeLimit(`${hostsFile} with the saved entries`, size, sizeLimitMiB);
  const record = earlier ? afterMakehosts(earlier) : { lines: now.split('\n'), nodes: [], hidden: [] };
  await writeJsonFile(hostsRecord, {
    ...record,
    hidden: record.hidden && union(record.hidden, hidden),
    restored: union(earlier?.restored ?? [], restored),
  });
  await editLatin1(hostsFile, (text) => {
    const own = withoutRestored(text, earlier);
    const rest = own && removeLines(own, hidden);
    return restored.length > 0 ? prependBlock(rest, blockOwner, restored) : rest;
  });
}

/** Runs makehosts after `installSavedLines`, and records which lines it writes and replaces, for the stop. Also throws what `makehosts` throws. */
export async function runMakehostsRecorded(makehosts: () => Promise<void>): Promise<void> {
  const making = hostsMinusRestored().split('\n');
  const earlier = recordedHosts() ?? { lines: making, nodes: [] };
  const record = { ...earlier, making };
  await writeJsonFile(hostsRecord, record);
  await makehosts();
  await writeJsonFile(hostsRecord, afterMakehosts(record));
}

/** Returns the record updated with the changes that makehosts has made since the `making` snapshot. */
function afterMakehosts({ making, ...record }: HostsRecord): HostsRecord {
  if (!making) return record;
  const now = hostsMinusRestored(record).split('\n');
  const wasThere = lineMatcher(making);
  const isThere = lineMatcher(now);
  const written = now.filter((line) => !wasThere(line) && addressOf(line) !== '');
  const replaced = making.filter((line) => !isThere(line));
  const made = union(record.made ?? [], written);
  return { ...record, made, ...(record.hidden && { hidden: union(record.hidden, replaced) }) };
}

/**
 * After an administrator's makehosts, records the lines that it has written, for the stop. With aliases, they have a form that people write
 * too.
 */
export async function recordMakehostsLines(): Promise<void> {
  const record = recordedHosts();
  const backedUp = statSync(makehostsBackup, { throwIfNoEntry: false })?.mtimeMs;
  // A makehosts that refuses its arguments leaves the backup of an earlier run.
  if (!record || backedUp === undefined || backedUp < statSync(hostsRecord).mtimeMs) return;
  const lines = readHostsFile().split('\n');
  const wasThere = lineMatcher((readLatin1(makehostsBackup) ?? '').split('\n'));
  const written = lines.filter((line) => !wasThere(line) && mayBeGenerated(line));
  await writeJsonFile(hostsRecord, { ...record, made: union(record.made ?? [], written) });
}

/** What the start has made of /etc/hosts. */
interface StartResult {
  readonly restored: readonly string[];
  /** Those of the restored lines that are still in the block. */
  readonly remaining: readonly string[];
  /** The host's own lines that were left in the file. */
  readonly own: readonly string[];
  /** The lines that other tools' blocks had, including those that were taken out. */
  readonly formerBlocks: readonly string[];
}

export function startResult(): StartResult {
  const { lines = [], hidden = [], restored = [] } = recordedHosts() ?? {};
  const isInBlock = lineMatcher(linesInBlock(readHostsFile(), blockOwner));
  const isHidden = lineMatcher(hidden);
  return {
    restored,
    remaining: restored.filter((line) => isInBlock(line.trimEnd())),
    own: lines.filter((line) => !isHidden(line)),
    formerBlocks: linesInSiteBlocks(lines),
  };
}

/** Replaces restored lines in the block by what remains of each, which may be nothing. */
export async function reduceRestoredLines(remainders: ReadonlyMap<string, readonly string[]>): Promise<void> {
  const record = recordedHosts();
  const added = [...remainders.values()].flat();
  if (record && added.length > 0)
    await writeJsonFile(hostsRecord, { ...record, restored: union(record.restored ?? [], added) });
  const reduced = (line: string) => remainders.get(withoutCr(line)) ?? [line];
  await editLatin1(hostsFile, (text) => text && editBlock(text, blockOwner, reduced));
}

/** The host's own lines that a start has taken out of /etc/hosts, and that the stop puts back. */
export function hiddenLines(): readonly string[] {
  return recordedHosts()?.hidden ?? [];
}

/** If the cleanup after a crash has not run, some of the host's own lines are still missing. A merge must see them. */
export async function recoverHiddenLines(): Promise<void> {
  if (hiddenLines().length > 0) await removeSavedLines();
}

/** Replaces lines in /etc/hosts, and in the record, so that the stop does not bring the old ones back. */
export async function replaceHostsLines(replacements: ReadonlyMap<string, string>): Promise<void> {
  const replaced = (lines: readonly string[]) => lines.map((line) => replacements.get(line) ?? line);
  const record = recordedHosts();
  if (record) {
    const { lines, hidden, restored } = record;
    await writeJsonFile(hostsRecord, {
      ...record,
      lines: replaced(lines),
      hidden: hidden && replaced(hidden),
      restored: restored && replaced(restored),
    });
  }
  await editLatin1(hostsFile, (text) => text && replaced(text.split('\n')).join('\n'));
}

/** Removes and appends lines, without a record. */
export function editHostsPermanently(removed: readonly string[], added: readonly string[]): Promise<void> {
  return editLatin1(hostsFile, (text = '') => appendLines(removeLines(text, removed), added));
}

/**
 * Removes the management node's lines: the restored ones, and those of makehosts. A line that the site wrote stays where it is. `saved` are
 * the lines that the next node is known to get; it is undefined after a crash.
 */
export async function removeSavedLines(saved?: readonly string[]): Promise<void> {
  removeTemporaryFile(hostsRecord);
  const recorded = recordedHosts();
  if (recorded === undefined) return editLatin1(hostsFile, withoutRestored);
  const record = withoutVirtualEntries(withoutRewrittenLines(withoutEditedLines(afterMakehosts(recorded))));
  const text = repairedText(recorded) ?? hostsMinusRestored(recorded);
  const own = withoutNodeLines(text, record, saved && lineMatcher(saved));
  // A restored line may have been the only entry of a virtual address that is still here.
  await editLatin1(hostsFile, () => virtualEntries().reduce((made, entry) => entry.edited(made), own));
  rmSync(hostsRecord, { force: true });
}

/** A line that a start has taken out of xcat-vip's block must not return, because its address and the block may be gone. */
function withoutVirtualEntries(record: HostsRecord): HostsRecord {
  return { ...record, lines: withoutNameEdits(record.lines.join('\n')).split('\n') };
}

/** A line that a start has taken out of a marked block must not return if the block's tool has since written another one for its name. */
function withoutRewrittenLines(record: HostsRecord): HostsRecord {
  const { lines: before, hidden = [] } = record;
  const fromBlocks = parseEntries(linesInSiteBlocks(before).filter(lineMatcher(hidden)));
  if (fromBlocks.length === 0) return record;
  const isOriginal = lineMatcher(before);
  const written = linesInSiteBlocks(readHostsFile().split('\n')).filter((line) => !isOriginal(line));
  const rewritten = MappingSet.of(parseEntries(written));
  const isRewritten = (entry: Entry) => mappingsOf(entry).some((one) => rewritten.addressFor(one) !== undefined);
  const isGone = lineMatcher(linesOf(fromBlocks.filter(isRewritten)));
  return { ...record, hidden: hidden.filter((line) => !isGone(line)) };
}

/**
 * A start hides a line of the host if a restored one says the same in another spelling or position. If the administrator has since changed
 * or deleted that one, the edit is meant for the hidden line too, so it must not return.
 */
function withoutEditedLines(record: HostsRecord): HostsRecord {
  const { hidden = [], restored = [] } = record;
  if (hidden.length === 0) return record;
  const text = readHostsFile();
  // Without the block, the file was overwritten, or the start did not finish.
  if (revertBlock(text, blockOwner) === text) return record;
  const lines = text.split('\n');
  const isThere = lineMatcher(lines);
  const edited = MappingSet.of(parseEntries(restored.filter((line) => !isThere(line))));
  const affected = parseEntries(hidden).filter((entry) => mappingsOf(entry).every((one) => edited.has(one)));
  if (affected.length === 0) return record;
  const present = MappingSet.of(parseEntries(lines));
  const isGone = lineMatcher(linesOf(affected.filter((entry) => !mappingsOf(entry).every((one) => present.has(one)))));
  return { ...record, hidden: hidden.filter((line) => !isGone(line)) };
}

/**
 * A power cut during makehosts leaves the file empty or truncated, possibly padded with zeros. In that case, returns the text from before
 * the start plus the surviving new lines. Returns undefined if the file is intact.
 */
function repairedText({ lines, restored = [], made = [] }: HostsRecord): string | undefined {
  const text = readHostsFile();
  const left = text.split('\n');
  const end = left.pop() ?? '';
  const known = lines.concat(restored, made);
  const isCut =
    end === '' ? text === '' : end.endsWith('\0') || known.some((line) => line !== end && line.startsWith(end));
  if (!isCut) return undefined;
  const isKnown = lineMatcher(known);
  const survivors = left.filter((line) => !isKnown(line) && !isMarker(line));
  return appendLines(lines.join('\n'), survivors);
}

function recordedHosts(): HostsRecord | undefined {
  const whole = (value: unknown) => ifValid<HostsRecord>(value, { lines: anyList, nodes: anyList });
  return readJsonFile(hostsRecord, whole, `take the lines of xCAT's nodes out of ${hostsFile} by hand, then delete it`);
}

/**
 * Returns the hosts text without the lines of makehosts, and puts back the lines of `before` that they replaced. Other changes made in the
 * meantime are kept, and so is any line in a marked block. One that is not in `made` goes only if it looks generated and passes `isSafe`.
 */
export function withoutNodeLines(
  text: string,
  { lines: before, nodes, made = [], hidden }: HostsRecord,
  isSafe = (_line: string) => true,
): string {
  const namesNode = nodeLineMatcher(nodes);
  const isOriginal = lineMatcher(before);
  const isMade = lineMatcher(made);
  const lines = text.split('\n');
  const isInBlock = lineMatcher(linesInSiteBlocks(lines));
  const isNodeLine = (line: string) => isMade(line) || (looksGenerated(line) && isSafe(line));
  const going = lines.filter((line) => !isOriginal(line) && !isInBlock(line) && isNodeLine(line));
  const isHidden = hidden ? lineMatcher(hidden) : (line: string) => looksGenerated(line) || namesNode(line);
  const taken = new Set(going.flatMap((line) => [addressOf(line), ...namesInLine(line)]));
  const wasReplaced = (line: string) =>
    isHidden(line) || [addressOf(line), ...namesInLine(line)].some((word) => taken.has(word));
  return reinsertLines(removeLines(text, going), before, wasReplaced);
}

function addressOf(line: string): string {
  return parseHostsLine(line)?.address ?? '';
}

function union(one: readonly string[], other: readonly string[]): string[] {
  return [...new Set(one.concat(other))];
}
