import { type Message, shortListText, warning } from '../../../findings/finding';
import { ipFamily } from '../../../host/network/ip-address';
import { Deadline } from '../../../ocf/deadline';
import type { SavedTables } from '../../../resources/database/tables/table-store';
import { runXcat } from '../../../xcat/client';
import { xcatDirectories } from '../../../xcat/directories';
import { isExpression } from '../../../xcat/references/rows';
import type { Difference } from './difference';
import { addressColumns } from './node-addresses';
import printValues from './print-values.pl';
import { columnValues, groupsByNode, readable, streamRows } from './rows';

// If only some rows go back, they may give a node an address or MAC that another node has got since the backup.

const comparedColumns = [...addressColumns, ['ipmi', 'bmc'], ['openbmc', 'bmc'], ['mac', 'mac']] as const;

const evaluationMs = 120_000;

/** The nodes that have each address or MAC. */
type Holders = Map<string, Set<string>>;

/** Warns of each address that the restore makes nodes share, unless several had it in the backup too, as with a common BMC. */
export async function conflictWarnings(
  { tables }: Difference,
  present: SavedTables,
  saved: SavedTables,
  result: SavedTables,
): Promise<Message[]> {
  if (!tables.some(({ name }) => name === 'nodelist' || comparedColumns.some(([table]) => table === name))) return [];
  const unevaluated = new Set<string>();
  const shared = [...(await findHolders(result, unevaluated))].filter(([, nodes]) => nodes.size > 1);
  const now = shared.length > 0 ? await findHolders(present, new Set()) : undefined;
  const then = shared.length > 0 ? await findHolders(saved, new Set()) : undefined;
  const conflicts = shared
    .filter(([address, nodes]) => [...nodes].some((node) => !now?.get(address)?.has(node)))
    .filter(([address]) => (then?.get(address)?.size ?? 0) < 2)
    .map(([address, nodes]) => `${address} (${shortListText([...nodes].map(readable))})`);

  const warnings: Message[] = [];
  if (conflicts.length > 0) {
    const evidence = `a restored node gets an address or MAC that now belongs to another node: ${shortListText(conflicts)}`;
    warnings.push(
      warning(evidence, 'afterwards, give one of them another, before you run makehosts, makedns or makedhcp'),
    );
  }
  if (unevaluated.size > 0) {
    const evidence = `xCAT did not evaluate the expressions in ${shortListText([...unevaluated])}, so those addresses were not compared`;
    warnings.push(warning(evidence, 'afterwards, make sure that no other node has the address of a restored one'));
  }
  return warnings;
}

/** Adds the columns whose expressions could not be evaluated to `unevaluated`. */
async function findHolders(tables: SavedTables, unevaluated: Set<string>): Promise<Holders> {
  const memberships = await groupsByNode(tables);
  const holders: Holders = new Map();
  for (const [table, column] of comparedColumns) {
    const values = nodeValues(await columnValues(streamRows(tables, table), column), memberships);
    const computed = await evaluate([...values].filter(([, value]) => isExpression(value)));
    if (!computed) unevaluated.add(`${table}.${column}`);
    for (const [node, value] of values) {
      for (const address of addressesIn(isExpression(value) ? (computed?.get(node) ?? '') : value))
        holders.set(address, (holders.get(address) ?? new Set<string>()).add(node));
    }
  }
  return holders;
}

/** Each node's own value in a column, or else that of its first group which has one. */
function nodeValues(
  byObject: ReadonlyMap<string, string>,
  memberships: ReadonlyMap<string, readonly string[]>,
): Map<string, string> {
  const byNode = new Map<string, string>();
  for (const [node, groups] of memberships) {
    const value = [node, ...groups].map((object) => byObject.get(object)).find(Boolean);
    if (value) byNode.set(node, value);
  }
  return byNode;
}

/** Has xCAT compute the value of an expression for each node. That needs neither xcatd nor the database. Undefined if it fails. */
async function evaluate(expressions: readonly [string, string][]): Promise<Map<string, string> | undefined> {
  if (expressions.length === 0) return new Map();
  const input = expressions.map((pair) => `${pair.join('\t')}\n`).join('');
  const options = { input, deadline: Deadline.in(evaluationMs), timeoutMs: evaluationMs };
  const { code, stdout } = await runXcat('perl', ['-I', xcatDirectories.perl.path, '-e', printValues], options);
  if (code !== 0 || stdout === '') return undefined;
  return new Map([...stdout.matchAll(/^(.*?)\t(.*)$/gm)].map(([, node = '', value = '']) => [node, value]));
}

/** An item of a list is an address, `NAME:ADDRESS`, `NAME!ADDRESS|ADDRESS` or `MAC!NAME`. */
function addressesIn(list: string): string[] {
  return list
    .toLowerCase()
    .split(/[,!|\s]/)
    .flatMap((word) => {
      if (/^[\da-f]{2}([:-][\da-f]{2}){5,}$/.test(word)) return word.replaceAll('-', ':');
      return [word, word.slice(word.indexOf(':') + 1)].find((address) => ipFamily(address)) ?? [];
    });
}
