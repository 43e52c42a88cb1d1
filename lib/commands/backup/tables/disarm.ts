import type { Finding } from '../../../findings/finding';
import type { SavedTables } from '../../../resources/database/tables/table-store';
import type { Row } from '../../../xcat/client';
import { type ArmedNode, findArmedNodes, rearmWarnings } from '../armed-nodes';
import { type CorrectedTables, restoredTable, streamRows, withRows } from './rows';
import { rowFilters, type Schemas, type Selection, withSelectedRows } from './selection';

/**
 * Corrects the table chain in `restored`, so that the restore arms no node. One that is armed now keeps its present state, as its boot
 * files do. Returns a warning about the states that are not restored. Throws if a table cannot be read.
 */
export async function disarmChain(
  selection: Selection,
  schemas: Schemas,
  present: SavedTables,
  restored: CorrectedTables,
): Promise<Finding[]> {
  if (!selection.tables.includes('chain')) return [];
  const armedIn = (tables: SavedTables): Promise<ArmedNode[]> => findArmedNodes((name) => streamRows(tables, name));
  const selected = rowFilters(selection, schemas)('chain')?.values;
  const afterwards = await armedIn(withSelectedRows(selection, schemas, present, restored));
  const armed = afterwards.filter(({ node }) => selected?.has(node) ?? true);
  if (armed.length === 0) return [];

  const armedNow = new Map((await armedIn(present)).map(({ node, state }) => [node, state]));
  const rows = new Map<string, Row>();
  for (const { node, state, disarmed } of armed) {
    const now = armedNow.get(node);
    if (now?.currstate !== state.currstate || now?.currchain !== state.currchain)
      rows.set(node, { node, ...(now ?? disarmed) });
  }
  for await (const row of streamRows(restored, 'chain')) {
    const changes = rows.get(row.node ?? '');
    if (changes) rows.set(row.node ?? '', { ...row, ...changes });
  }
  const isReplaced = ({ node = '' }: Row): boolean => rows.has(node);
  restored.byName.set('chain', withRows(restoredTable('chain', present, restored), [...rows.values()], isReplaced));
  return rearmWarnings(
    armed.filter(({ node }) => rows.has(node)),
    "the backup's tables",
  );
}
