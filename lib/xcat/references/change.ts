import { failureCause } from '../../host/programs/run';
import { shellWord } from '../../host/programs/shell-word';
import { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import { redact } from '../../ocf/secrets';
import { readCfgloc } from '../cfgloc';
import { readTable, runXcat } from '../client';
import { configurationDirectory } from '../layout';
import { nodeRange } from '../node-range';
import { type AttributeChange, changeCommand } from '../tables';
import { cellOf, rowsByKey } from './rows';
import { keyColumnOf } from './schema';
import updateProgram from './update-cells.pl';

const tableChangesLimitMs = 1_800_000;

/** The progress callback and abort signal of a long change. */
export interface ProgressIo {
  readonly progress: (text: string) => void;
  readonly stop?: AbortSignal;
}

/**
 * Makes the changes, the site table last, and verifies them through xcatd, which must run. Returns those that were not made because
 * somebody else has changed the attribute since it was read. @throws Failure `xcat-change`, `xcat-table`, `storage-*`.
 */
export async function applyChanges(
  changes: readonly AttributeChange[],
  { progress, stop }: ProgressIo,
  deadline = Deadline.in(tableChangesLimitMs),
): Promise<AttributeChange[]> {
  const overtaken: AttributeChange[][] = [];
  for (const [table, ofTable] of [...groupBy(changes, (change) => change.table)].reverse()) {
    for (const line of changeLines(ofTable)) progress(line);
    await updateCells(table, ofTable, deadline, stop);
    const rows = rowsByKey({ [table]: await readTable(table, deadline) }, table);
    const valueNow = (change: AttributeChange) => {
      const [row, column] = cellOf(change);
      return rows.get(row)?.[column] ?? '';
    };
    const left = ofTable.filter((change) => valueNow(change) !== change.wanted);
    const isDeleted = ({ object }: AttributeChange) => table === 'networks' && !rows.has(object);
    const failed = left.filter((change) => valueNow(change) === change.found && !isDeleted(change));
    if (failed.length > 0) throw new Failure('xcat-change', `xcatd does not show ${changeLines(failed).join('; ')}`);
    overtaken.push(left);
  }
  return overtaken.flat();
}

/** Reverses changes, except where the attribute has yet another value now. @throws as applyChanges. */
export async function undoChanges(changes: readonly AttributeChange[], work: ProgressIo): Promise<void> {
  const reversed = changes.map((change) => ({ ...change, found: change.wanted, wanted: change.found }));
  await applyChanges(reversed.reverse(), work);
}

/** Formats a change as a command that an administrator can run. */
export function commandText(change: AttributeChange): string {
  return redact(changeCommand(change).map(shellWord).join(' '));
}

function changeText(change: AttributeChange): string {
  return `${commandText(change)} (old value: ${redact(change.found) || 'empty'})`;
}

/** Formats changes for a plan: the first few of each column, then the rows of the rest. */
export function changeLines(changes: readonly AttributeChange[]): string[] {
  const shown = 5;
  return [...groupBy(changes, ({ table, attribute }) => `${table}.${attribute}`)].flatMap(([column, all]) => [
    ...all.slice(0, shown).map(changeText),
    ...(all.length > shown ? [`and ${column} in ${all.length - shown} more rows: ${rowRange(all.slice(shown))}`] : []),
  ]);
}

/** Describes the present values, with one text for all rows that have the same. */
export function currentValueTexts(cells: readonly AttributeChange[]): string[] {
  const groups = groupBy(cells, ({ table, attribute, found }) => [table, attribute, found].join(' '));
  return [...groups.values()].map((same) => {
    const { table, attribute, found } = same[0] as AttributeChange;
    return `${table === 'site' ? table : `${table} ${rowRange(same)}`}: ${attribute} is ${redact(found)}`;
  });
}

function rowRange(cells: readonly AttributeChange[]): string {
  return nodeRange(cells.map(({ object }) => object));
}

export function groupBy<T>(items: readonly T[], keyOfItem: (item: T) => string): Map<string, T[]> {
  const groups = new Map<string, T[]>();
  for (const item of items) {
    const key = keyOfItem(item);
    if (!groups.get(key)?.push(item)) groups.set(key, [item]);
  }
  return groups;
}

// None of xCAT's commands changes a cell only if it still has a given value (docs/xcat.md, section 6). Like chtab, update-cells.pl writes
// to the database itself, through the drivers that xCAT uses.

/**
 * Changes those cells of one table that still have the value that was read. A missing row is added, and one with no value left is deleted.
 * @throws Failure `xcat-change`, `storage-*`.
 */
export async function updateCells(
  table: string,
  changes: readonly AttributeChange[],
  deadline: Deadline,
  stop?: AbortSignal,
): Promise<void> {
  const location = (await readCfgloc(deadline))?.split('\n')[0] || `SQLite:${configurationDirectory}`;
  // On standard input, because the location has the password.
  const input = [location, ...changes.flatMap((change) => [...cellOf(change), change.found, change.wanted])].join('\0');
  const options = { deadline, timeoutMs: deadline.remaining(), input, stop };
  const result = await runXcat('perl', ['-e', updateProgram, table, keyColumnOf(table)], options);
  stop?.throwIfAborted();
  if (result.code !== 0) throw new Failure('xcat-change', `cannot change table ${table}: ${failureCause(result)}`);
}
