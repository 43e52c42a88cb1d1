import { rmSync } from 'node:fs';
import { discardUnfinished, endOfLinks, readRecord, writeRecord } from '../../host/files/atomicfile';
import { withFields } from '../../host/files/json';
import { hostsFile, namesInLine, parseHostsLine } from '../../host/names/hosts-file';
import { editNameFile, readNameFile, withBlockFirst, withoutBlock } from '../../host/names/textblock';
import { writersOf } from '../../host/programs/writers';
import { type Deadline, waitUntil } from '../../ocf/deadline';

/** Where /etc/hosts is kept as it was, while this node has lines of the management node's. */
export const hostsRecord = '/var/lib/xcatha/hosts-before.json';
/** The owner of the block that holds the restored lines. */
const blockOwner = 'xcat-services';
/** How long to wait for a program that is writing /etc/hosts, ms. */
const writingMs = 5000;

/** /etc/hosts as it was, the nodes whose lines makehosts may have changed since, and the lines that it made. */
interface HostsRecord {
  readonly lines: readonly string[];
  readonly nodes: readonly string[];
  readonly made?: readonly string[];
  /** The lines just before makehosts, while it runs: what is there beyond them is its work, also when we are killed meanwhile. */
  readonly making?: readonly string[];
}

/** The text of /etc/hosts. Throws system errors. */
export function wholeHostsText(): string {
  return readNameFile(hostsFile) ?? '';
}

/** The same once no program is writing it: makehosts empties the file first. Throws system errors. */
export async function finishedHostsText(deadline: Deadline): Promise<string> {
  let text = '';
  const isFinished = () => {
    text = wholeHostsText();
    return writersOf([endOfLinks(hostsFile)]).length === 0 && text === wholeHostsText();
  };
  await waitUntil(isFinished, deadline.within(writingMs));
  return text;
}

/** The text without the restored lines. Throws system errors. */
export function hostsText(): string {
  return withoutBlock(wholeHostsText(), blockOwner) ?? '';
}

function hostsLines(): string[] {
  return hostsText().split('\n');
}

/**
 * makehosts writes the names of all nodes into /etc/hosts of the management node, also in place of lines that were there. They
 * belong to the role, not to this host: stop takes them out again. What was there before is kept on the disk, so that a crash
 * in between loses nothing; a record that is still there is of a term that ended in one, and its lines stay.
 * Throws system errors and what `makehosts` throws.
 */
export async function makeNodeLines(nodes: readonly string[], makehosts: () => Promise<void>): Promise<void> {
  await dropRestoredLines();
  const now = hostsLines();
  const earlier = recordedHosts();
  const record = {
    lines: earlier?.lines ?? now,
    nodes: [...new Set([...(earlier?.nodes ?? []), ...nodes])],
    made: madeLines(earlier),
  };
  await writeRecord(hostsRecord, { ...record, making: now });
  await makehosts();
  await writeRecord(hostsRecord, { ...record, made: madeLines({ ...record, making: now }) });
}

/**
 * Takes out what makehosts made on this node in an earlier time, such as before the set-up, and all lines of `nodes`, whose addresses have
 * changed since: they would win over the saved lines. For `makeNodeLines`, so that a stop gives them back. Throws system errors.
 */
export function dropFormerNodeLines(nodes: readonly string[]): Promise<void> {
  const namesNode = namingOneOf(nodes);
  const isOther = (line: string) => !madeForm.test(line) && !namesNode(line);
  return editNameFile(hostsFile, (text = '') => text.split('\n').filter(isOther).join('\n'));
}

/** Notes the nodes that xCAT knows now: their lines belong to the management node, whoever made them. Throws system errors. */
export async function noteNodes(nodes: readonly string[]): Promise<void> {
  const record = recordedHosts();
  const all = [...new Set([...(record?.nodes ?? []), ...nodes])];
  if (record && all.length > record.nodes.length) await writeRecord(hostsRecord, { ...record, nodes: all });
}

/** Whether /etc/hosts has got lines since the start of which only xCAT can say if they are nodes'. Throws system errors. */
export function hasNewLines(): boolean {
  const record = recordedHosts();
  if (!record) return false;
  const explained = new Set([...record.lines, ...madeLines(record)]);
  const namesNode = namingOneOf(record.nodes);
  const lines = hostsLines().filter((line) => !explained.has(line) && !madeForm.test(line));
  return lines.some((line) => addressOf(line) !== '' && !namesNode(line));
}

/** The lines of /etc/hosts that makehosts made. */
function madeLines({ made = [], making }: Partial<HostsRecord> = {}): string[] {
  const before = new Set(making);
  const since = making ? hostsLines().filter((line) => !before.has(line) && addressOf(line) !== '') : [];
  return [...new Set([...made, ...since])];
}

/** Writes the saved lines into /etc/hosts, in place of those restored earlier. Throws system errors. */
export async function restoreLines(lines: readonly string[]): Promise<void> {
  if (lines.length === 0) return dropRestoredLines();
  await editNameFile(hostsFile, (text) => withBlockFirst(text, blockOwner, lines));
}

/** Adds lines to /etc/hosts for good. Throws system errors. */
export async function appendLines(lines: readonly string[]): Promise<void> {
  if (lines.length === 0) return;
  await editNameFile(hostsFile, (text = '') => {
    const end = text === '' || text.endsWith('\n') ? '' : '\n';
    return `${text}${end}${lines.join('\n')}\n`;
  });
}

/** Removes all lines of the management node: the restored ones, and those of xCAT's nodes. Throws system errors. */
export async function dropRoleLines(): Promise<void> {
  discardUnfinished(hostsRecord);
  const record = recordedHosts();
  if (record === undefined) return dropRestoredLines();
  const made = madeLines(record);
  // A power cut during makehosts leaves the file empty, or filled with zeros.
  const text = /^\0*$/.test(wholeHostsText()) ? record.lines.join('\n') : hostsText();
  await editNameFile(hostsFile, () => withoutNodeLines(text, record.nodes, record.lines, made));
  rmSync(hostsRecord, { force: true });
}

function dropRestoredLines(): Promise<void> {
  return editNameFile(hostsFile, (text) => withoutBlock(text, blockOwner));
}

function recordedHosts(): HostsRecord | undefined {
  const whole = (value: unknown) => withFields<HostsRecord>(value, { lines: 'list', nodes: 'list' });
  return readRecord(hostsRecord, whole, `take the lines of xCAT's nodes out of ${hostsFile} by hand, then delete it`);
}

/**
 * A line as makehosts writes it, with a blank at its end: the short name, then the long one. After a crash nobody knows which nodes
 * were defined, and made there by hand, since the last start.
 */
const madeForm = /^\S+ (\S+) \1\.\S+ \r?$/;

/**
 * The hosts text without the lines that name one of `nodes`, are among `made` or have the form of these, and with those lines of `before` again in
 * whose place they stood. What others have added or taken away meanwhile stays so.
 */
export function withoutNodeLines(
  text: string,
  nodes: readonly string[],
  before: readonly string[],
  made: readonly string[] = [],
): string {
  const namesNode = namingOneOf(nodes);
  const original = new Set(before.map(withoutCr));
  const ofMakehosts = new Set(made.map(withoutCr));
  const isNodeLine = (line: string) => ofMakehosts.has(withoutCr(line)) || madeForm.test(line) || namesNode(line);
  const going = new Set(text.split('\n').filter((line) => isNodeLine(line) && !original.has(withoutCr(line))));
  const takenAddresses = new Set([...going].map(addressOf));
  const wasReplaced = (line: string) => isNodeLine(line) || takenAddresses.has(addressOf(line));

  let rest = text.split('\n').filter((line) => !going.has(line));
  const result: string[] = [];
  for (const line of before) {
    const bare = withoutCr(line);
    const at = rest.findIndex((other) => withoutCr(other) === bare);
    if (at >= 0) result.push(...rest.slice(0, at + 1));
    else if (wasReplaced(line)) result.push(line);
    rest = rest.slice(at + 1);
  }
  // makehosts ends the file with a newline, whether it had one or not.
  if (rest.length === 1 && rest[0] === '' && before.length > 0) rest = [];
  return [...result, ...rest].join('\n');
}

function addressOf(line: string): string {
  return parseHostsLine(line)?.address ?? '';
}

/** Tells whether a line names one of these nodes, in any letter case. */
function namingOneOf(nodes: readonly string[]): (line: string) => boolean {
  const names = new Set(nodes.map((node) => node.toLowerCase()));
  return (line) => namesInLine(line).some((name) => names.has(name));
}

/** A line is the same line after an editor has saved the file with other line ends. */
function withoutCr(line: string): string {
  return line.endsWith('\r') ? line.slice(0, -1) : line;
}
