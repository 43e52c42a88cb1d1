import type { Finding } from '../../../findings/finding';
import type { SavedTables } from '../../../resources/database/tables/table-store';
import type { Row } from '../../../xcat/client';
import { findArmedNodes, type RowSource, rearmWarnings } from '../armed-nodes';
import { findUndiscoveredNodes, harmlessDefinition, redefineWarnings } from '../undiscovered-nodes';
import { type CorrectedTables, restoredTable, streamRows, withRows } from './rows';
import { rowFilters, type Schemas, type Selection, withSelectedRows } from './selection';

const place = "the backup's tables";

/**
 * Corrects the table chain in `restored`, so that the restore arms no node. One that is armed now keeps its present state, as its boot
 * files do, and one that still awaits its discovery gets its chain.chain back. Returns a warning about what is not restored.
 * Throws if a table cannot be read.
 */
export async function disarmChain(
  selection: Selection,
  schemas: Schemas,
  present: SavedTables,
  restored: CorrectedTables,
): Promise<Finding[]> {
  if (!selection.tables.includes('chain')) return [];
  const selected = rowFilters(selection, schemas)('chain')?.values;
  const isSelected = ({ node }: { node: string }): boolean => selected?.has(node) ?? true;
  const afterwards = rowsOf(withSelectedRows(selection, schemas, present, restored));
  const armed = (await findArmedNodes(afterwards)).filter(isSelected);
  const undiscovered = (await findUndiscoveredNodes(afterwards)).filter(isSelected);
  if (armed.length + undiscovered.length === 0) return [];

  const armedNow = new Map((await findArmedNodes(rowsOf(present))).map(({ node, state }) => [node, state]));
  const rows = new Map<string, Row>();
  for (const { node, state, disarmed } of armed) {
    const now = armedNow.get(node);
    if (now?.currstate !== state.currstate || now?.currchain !== state.currchain)
      rows.set(node, { node, ...(now ?? disarmed) });
  }
  const cancelled = armed.filter(({ node }) => rows.has(node));
  const undiscoveredNow = new Set((await findUndiscoveredNodes(rowsOf(present))).map(({ node }) => node));
  const redefined = undiscovered.filter(({ node }) => !undiscoveredNow.has(node));
  for (const { node } of redefined) rows.set(node, { ...rows.get(node), node, chain: harmlessDefinition });

  for await (const row of streamRows(restored, 'chain')) {
    const changes = rows.get(row.node ?? '');
    if (changes) rows.set(row.node ?? '', { ...row, ...changes });
  }
  const isReplaced = ({ node = '' }: Row): boolean => rows.has(node);
  restored.byName.set('chain', withRows(restoredTable('chain', present, restored), [...rows.values()], isReplaced));
  return [...rearmWarnings(cancelled, place), ...redefineWarnings(redefined, place)];
}

function rowsOf(tables: SavedTables): RowSource {
  return (name) => streamRows(tables, name);
}
