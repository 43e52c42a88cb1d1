import { rmSync, statSync } from 'node:fs';
import { discardUnfinished, readRecord, resolveLinks, writeRecord } from '../host/files/atomic-file';
import { withFields } from '../host/files/json';
import { requireSize } from '../host/files/local-file';
import { hostsFile, namesInLine, parseHostsLine } from '../host/names/hosts-file';
import { among, withLinesAppended, withLinesPutBack, withoutLines } from '../host/names/line-edits';
import { editNameFile, isMarker, readNameFile, withBlockFirst, withoutBlock } from '../host/names/text-block';
import { writersOf } from '../host/programs/writers';
import { type Deadline, waitUntil } from '../ocf/deadline';
import { looksGenerated, mayBeGenerated, nodeLineMatcher } from './makehosts-lines';

// Changes this host's /etc/hosts for the time that it is the management node, and changes it back. Every function throws system errors,
// and an Error for a file beyond the size limit.

/** Where /etc/hosts is kept as it was, while this node has lines of the management node's. */
export const hostsRecord = '/var/lib/xcatha/hosts-before.json';
/** The owner of the block that holds the restored lines. */
const blockOwner = 'xcat-services';
/** How long to wait for a program that is writing /etc/hosts, ms. */
const writingMs = 5000;
/** About 800,000 lines. The work on them has to fit into the time of a stop. */
const sizeLimitMiB = 32;

/** Written before the change that it describes, so that a crash in between loses nothing. Older releases have the first four fields only. */
interface HostsRecord {
  /** /etc/hosts as it was. */
  readonly lines: readonly string[];
  /** The nodes whose lines makehosts may have changed since. */
  readonly nodes: readonly string[];
  /** The lines that a start's makehosts has written. */
  readonly made?: readonly string[];
  /** The lines just before that makehosts, while it runs: any difference is its work, also when we are killed meanwhile. */
  readonly making?: readonly string[];
  /** The lines that a start has taken out. */
  readonly hidden?: readonly string[];
  /** The lines that a start has put into the block; any other one there is somebody else's. */
  readonly restored?: readonly string[];
}

/** The text of /etc/hosts. */
export function wholeHostsText(): string {
  requireSize(hostsFile, statSync(hostsFile, { throwIfNoEntry: false })?.size ?? 0, sizeLimitMiB);
  return readNameFile(hostsFile) ?? '';
}

/** The same once no program is writing it: makehosts empties the file first. */
export async function finishedHostsText(deadline: Deadline): Promise<string> {
  let text = '';
  const isFinished = () => {
    text = wholeHostsText();
    return writersOf([resolveLinks(hostsFile)]).length === 0 && text === wholeHostsText();
  };
  await waitUntil(isFinished, deadline.within(writingMs));
  return text;
}

/** The text without the restored lines. */
export function hostsText(record = recordedHosts()): string {
  return withoutRestored(wholeHostsText(), record) ?? '';
}

function withoutRestored(text: string | undefined, { restored }: Partial<HostsRecord> = {}): string | undefined {
  const isRestored = restored && among(restored);
  return withoutBlock(text, blockOwner, isRestored && ((line) => !isRestored(line)));
}

/**
 * Takes the `hidden` lines out of /etc/hosts until the stop, and puts in the `restored` ones in place of those restored earlier. A record
 * that is still there is of a time as management node that ended in a crash, and its lines stay.
 */
export async function setRoleLines({
  hidden = [],
  restored = [],
}: Pick<HostsRecord, 'hidden' | 'restored'>): Promise<void> {
  const earlier = recordedHosts();
  const now = hostsText(earlier);
  const size = restored.reduce((bytes, line) => bytes + line.length + 1, withoutLines(now, hidden).length);
  requireSize(`${hostsFile} with the saved entries`, size, sizeLimitMiB);
  const record = earlier ? afterMakehosts(earlier) : { lines: now.split('\n'), nodes: [], hidden: [] };
  await writeRecord(hostsRecord, {
    ...record,
    hidden: record.hidden && union(record.hidden, hidden),
    restored: union(earlier?.restored ?? [], restored),
  });
  await editNameFile(hostsFile, (text) => {
    const own = withoutRestored(text, earlier);
    const rest = own && withoutLines(own, hidden);
    return restored.length > 0 ? withBlockFirst(rest, blockOwner, restored) : rest;
  });
}

/** Runs makehosts after `setRoleLines`, and records which lines it writes and replaces, for the stop. Also throws what `makehosts` throws. */
export async function makeNodeLines(nodes: readonly string[], makehosts: () => Promise<void>): Promise<void> {
  const making = hostsText().split('\n');
  const earlier = recordedHosts() ?? { lines: making, nodes: [] };
  const record = { ...earlier, nodes: union(earlier.nodes, nodes), making };
  await writeRecord(hostsRecord, record);
  await makehosts();
  await writeRecord(hostsRecord, afterMakehosts(record));
}

/** The record with what makehosts has done since `making`. */
function afterMakehosts({ making, ...record }: HostsRecord): HostsRecord {
  if (!making) return record;
  const now = hostsText(record).split('\n');
  const [wasThere, isThere] = [among(making), among(now)];
  const made = union(
    record.made ?? [],
    now.filter((line) => !wasThere(line) && addressOf(line) !== ''),
  );
  return {
    ...record,
    made,
    ...(record.hidden && {
      hidden: union(
        record.hidden,
        making.filter((line) => !isThere(line)),
      ),
    }),
  };
}

/** Notes the nodes that xCAT knows now: their lines belong to the management node, whoever made them. */
export async function recordNodes(nodes: readonly string[]): Promise<void> {
  const record = recordedHosts();
  const all = union(record?.nodes ?? [], nodes);
  if (record && all.length > record.nodes.length) await writeRecord(hostsRecord, { ...record, nodes: all });
}

export function recordedNodes(): readonly string[] {
  return recordedHosts()?.nodes ?? [];
}

/** Whether /etc/hosts has got lines since the start of which only xCAT can say if they are nodes'. */
export function hasNewLines(): boolean {
  const record = recordedHosts();
  if (!record) return false;
  const isExplained = among(record.lines.concat(afterMakehosts(record).made ?? []));
  const lines = hostsText(record)
    .split('\n')
    .filter((line) => !isExplained(line) && !looksGenerated(line));
  const namesNode = nodeLineMatcher(record.nodes);
  return lines.some((line) => addressOf(line) !== '' && !namesNode(line));
}

/** Removes and appends lines, without a record. */
export function editHostsPermanently(removed: readonly string[], added: readonly string[]): Promise<void> {
  return editNameFile(hostsFile, (text = '') => withLinesAppended(withoutLines(text, removed), added));
}

/**
 * Removes the lines of the management node: the restored ones, and those of xCAT's nodes. `saved` are the lines that the next node is known
 * to get; after a crash that is unknown. Of the others, only those go that makehosts can write again.
 */
export async function dropRoleLines(saved?: readonly string[]): Promise<void> {
  discardUnfinished(hostsRecord);
  const recorded = recordedHosts();
  if (recorded === undefined) return editNameFile(hostsFile, withoutRestored);
  const { lines, nodes, made, hidden } = afterMakehosts(recorded);
  const text = repairedText(recorded) ?? hostsText(recorded);
  await editNameFile(hostsFile, () =>
    withoutNodeLines(text, nodes, lines, made, { hidden, isSafe: safeToRemove(saved, nodes) }),
  );
  rmSync(hostsRecord, { force: true });
}

/**
 * A power cut during makehosts leaves the file empty or cut short, perhaps filled up with zeros. Returns the text from before the start
 * then, with the new lines that are left; undefined if the file is whole.
 */
function repairedText({ lines, restored = [], made = [] }: HostsRecord): string | undefined {
  const text = wholeHostsText();
  const left = text.split('\n');
  const end = left.pop() ?? '';
  const known = lines.concat(restored, made);
  const isCut =
    end === '' ? text === '' : end.endsWith('\0') || known.some((line) => line !== end && line.startsWith(end));
  if (!isCut) return undefined;
  const isKnown = among(known);
  return withLinesAppended(
    lines.join('\n'),
    left.filter((line) => !isKnown(line) && !isMarker(line)),
  );
}

function safeToRemove(saved: readonly string[] | undefined, nodes: readonly string[]): (line: string) => boolean {
  const [isSaved, namesNode] = [among(saved ?? []), nodeLineMatcher(nodes)];
  return (line) => isSaved(line) || (mayBeGenerated(line) && (saved === undefined || namesNode(line)));
}

function recordedHosts(): HostsRecord | undefined {
  const whole = (value: unknown) => withFields<HostsRecord>(value, { lines: 'list', nodes: 'list' });
  return readRecord(hostsRecord, whole, `take the lines of xCAT's nodes out of ${hostsFile} by hand, then delete it`);
}

interface Reversal {
  /** The lines that a start has taken out. Where that is unknown, any line of a node may be one. */
  readonly hidden?: readonly string[] | undefined;
  /** Whether a line can go without being lost. */
  readonly isSafe?: (line: string) => boolean;
}

/**
 * The hosts text without the lines that name one of `nodes`, are among `made` or have the form of these, and with those lines of `before`
 * again in whose place they stood. What others have added or taken away meanwhile stays so.
 */
export function withoutNodeLines(
  text: string,
  nodes: readonly string[],
  before: readonly string[],
  made: readonly string[] = [],
  { hidden, isSafe = () => true }: Reversal = {},
): string {
  const [namesNode, isOriginal, isMade] = [nodeLineMatcher(nodes), among(before), among(made)];
  const isNodeLine = (line: string) => isMade(line) || ((looksGenerated(line) || namesNode(line)) && isSafe(line));
  const going = text.split('\n').filter((line) => !isOriginal(line) && isNodeLine(line));
  const isHidden = hidden ? among(hidden) : (line: string) => looksGenerated(line) || namesNode(line);
  const taken = new Set(going.flatMap((line) => [addressOf(line), ...namesInLine(line)]));
  const wasReplaced = (line: string) =>
    isHidden(line) || [addressOf(line), ...namesInLine(line)].some((word) => taken.has(word));
  return withLinesPutBack(withoutLines(text, going), before, wasReplaced);
}

function addressOf(line: string): string {
  return parseHostsLine(line)?.address ?? '';
}

function union(one: readonly string[], other: readonly string[]): string[] {
  return [...new Set(one.concat(other))];
}
