import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { redact } from '../../host/programs/redact';
import { shellWord } from '../../host/programs/shell-word';
import { runStateDirectory } from '../../host/runstate';
import { Deadline } from '../../ocf/deadline';
import { readTable } from '../client';
import { changeCommand, runChange, type WrongAttribute } from '../tables';
import { cellOf, rowsByKey, withChanges } from './rows';
import { keyOf } from './schema';

// One chtab takes a fifth of a second, and 10,000 nodes may each have a row to change.

const limitMs = 1_800_000;
/** The length of one argument is limited. */
const nodesPerCommand = 1000;
/** From so many different values on, a table is replaced as a whole. */
const rowsForRestore = 500;

/** What a long change reports to, and is interrupted by. */
export interface Progress {
  readonly progress: (text: string) => void;
  readonly stop?: AbortSignal;
}

/** Makes the changes, the site table last, and verifies them. Needs a running xcatd. @throws Failure `xcat-change`, `xcat-table`; Error. */
export async function applyChanges(changes: readonly WrongAttribute[], work: Progress): Promise<void> {
  const run = async (command: readonly string[]) => {
    work.stop?.throwIfAborted();
    await runChange(command, Deadline.in(limitMs));
  };
  for (const [table, ofTable] of [...groupedBy(changes, (change) => change.table)].reverse()) {
    work.progress(`table ${table}`);
    const commands = await nodeCommands(ofTable);
    for (const command of commands) await run(command);
    // nodech leaves out the nodes of site.excludenodes.
    let left = commands.length > 0 ? await differing(table, ofTable) : ofTable;
    // chtab would take xCAT's own marker +=NEXTRECORD for an operator.
    const needsRestore = left.length >= rowsForRestore || left.some(({ wanted }) => wanted.includes('+='));
    if (needsRestore && (await restoreWith(table, left, run))) left = [];
    for (const change of left) {
      work.progress(changeText(change));
      await run(changeCommand(change));
    }
    const still = await differing(table, ofTable);
    if (still.length > 0) throw new Error(`xCAT did not apply: ${changeLines(still).slice(0, 5).join('; ')}`);
  }
}

/** Reverses changes, except where the attribute has yet another value now. @throws as applyChanges. */
export async function undoChanges(changes: readonly WrongAttribute[], work: Progress): Promise<void> {
  for (const [table, ofTable] of groupedBy(changes, (change) => change.table)) {
    const others = new Set(await differing(table, ofTable));
    const applied = ofTable.filter((change) => !others.has(change));
    await applyChanges(
      applied.map((change) => ({ ...change, found: change.wanted, wanted: change.found })),
      work,
    );
  }
}

/** One nodech for all nodes that get the same value. It cannot set a group's row, nor an empty value. */
async function nodeCommands(changes: readonly WrongAttribute[]): Promise<string[][]> {
  const same = groupedBy(changes, ({ table, attribute, wanted }) => `${table}.${attribute}=${wanted}`);
  const many = [...same].filter(([, [first, second]]) => second && /^\w/.test(first?.wanted ?? ''));
  if (many.length === 0 || keyOf(changes[0]?.table ?? '') !== 'node') return [];
  const defined = new Set((await readTable('nodelist', Deadline.in(limitMs))).map(({ node }) => node));
  return many.flatMap(([assignment, ofValue]) => {
    const nodes = ofValue.map(({ object }) => object).filter((name) => defined.has(name));
    return Array.from({ length: Math.ceil(nodes.length / nodesPerCommand) }, (_item, index) => {
      const range = nodes.slice(index * nodesPerCommand, (index + 1) * nodesPerCommand);
      return ['nodech', range.join(','), assignment];
    });
  });
}

/** Replaces a table in one transaction. Returns false if that could lose text: tabdump prints each byte outside ASCII as "?". */
async function restoreWith(
  table: string,
  changes: readonly WrongAttribute[],
  run: (command: readonly string[]) => Promise<void>,
): Promise<boolean> {
  const rows = withChanges({ [table]: await readTable(table, Deadline.in(limitMs)) }, changes)[table] ?? [];
  const columns = Object.keys(rows[0] ?? {});
  const quoted = (value = '') => value && `"${value.replaceAll('"', '""')}"`;
  const lines = rows.map((row) => columns.map((column) => quoted(row[column])).join(','));
  if (!columns.includes('disable') || lines.some((line) => /[^ ->@-~]/.test(line))) return false;
  const file = join(runStateDirectory(), `${table}.csv`);
  mkdirSync(runStateDirectory(), { recursive: true, mode: 0o700 });
  writeFileSync(file, `#${columns.join(',')}\n${lines.join('\n')}\n`, { mode: 0o600 });
  await run(['tabrestore', file]).finally(() => rmSync(file));
  return true;
}

/** Those of the changes whose value the table does not have. */
async function differing(table: string, changes: readonly WrongAttribute[]): Promise<WrongAttribute[]> {
  const rows = rowsByKey({ [table]: await readTable(table, Deadline.in(limitMs)) }, table);
  return changes.filter((change) => {
    const [row, column] = cellOf(change);
    return (rows.get(row)?.[column] ?? '') !== change.wanted;
  });
}

/** A change as a command for an administrator. */
export function commandText(change: WrongAttribute): string {
  return redact(changeCommand(change).map(shellWord).join(' '));
}

function changeText(change: WrongAttribute): string {
  return `${commandText(change)} (now ${redact(change.found) || 'empty'})`;
}

/** Changes for a plan: the first few of each column, and the number of the others. */
export function changeLines(changes: readonly WrongAttribute[]): string[] {
  const shown = 5;
  return [...groupedBy(changes, ({ table, attribute }) => `${table}.${attribute}`)].flatMap(([column, all]) => [
    ...all.slice(0, shown).map(changeText),
    ...(all.length > shown ? [`and ${column} in ${all.length - shown} more rows`] : []),
  ]);
}

export function groupedBy<T>(items: readonly T[], keyOfItem: (item: T) => string): Map<string, T[]> {
  const groups = new Map<string, T[]>();
  for (const item of items) {
    const key = keyOfItem(item);
    if (!groups.get(key)?.push(item)) groups.set(key, [item]);
  }
  return groups;
}
