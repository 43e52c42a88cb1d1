import type { Database } from '../database/database';
import type { Context } from './command';
import { expandNoderange, InvalidNoderange } from './noderange';

/** `nodels [noderange] [table.column ...]`: the nodes, or one column of each. */
export async function listNodes({ args, database, output }: Context): Promise<void> {
  const words = args.filter((arg) => !arg.startsWith('-'));
  const columns = words.filter((word) => word.includes('.'));
  const range = words.find((word) => !word.includes('.'));
  try {
    const nodes = range
      ? await expandNoderange(database, range)
      : (await database.rows('nodelist')).map((row) => row.node ?? '').sort();
    for (const node of nodes) {
      if (columns.length === 0) output.data(node);
      for (const place of columns) {
        const [table = '', column = ''] = place.split('.');
        output.data(`${node}: ${columns.length > 1 ? `${place}: ` : ''}${await cellOf(database, node, table, column)}`);
      }
    }
  } catch (error) {
    if (!(error instanceof InvalidNoderange)) throw error;
    output.plainError(error.message);
  }
}

/** The node's own value, or else that of its first group that has one. /PATTERN/RESULT/ is applied to the node's name. */
async function cellOf(database: Database, node: string, table: string, column: string): Promise<string> {
  const groups = (await database.rows('nodelist')).find((row) => row.node === node)?.groups?.split(',') ?? [];
  const rows = await database.rows(table);
  const value = [node, ...groups].map((key) => rows.find((row) => row.node === key)?.[column]).find(Boolean) ?? '';
  const [, pattern, result = ''] = /^\/([^/]*)\/([^/]*)\/$/.exec(value) ?? [];
  return pattern === undefined ? value : node.replace(new RegExp(pattern), result);
}
