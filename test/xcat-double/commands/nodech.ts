import { tableDefinition } from '../database/schema';
import type { Context } from './command';
import { expandNoderange, InvalidNoderange } from './noderange';

/** `nodech noderange table.column=value ...`: sets columns in the nodes' own rows. A group stands for its members. */
export async function changeNodes({ args: [range = '', ...changes], database, output }: Context): Promise<void> {
  try {
    const nodes = await expandNoderange(database, range);
    for (const change of changes) {
      const [, table = '', column = '', value = ''] = /^(\w+)\.(\w+)=(.*)$/s.exec(change) ?? [];
      if (!tableDefinition(table)?.columns.includes(column))
        return output.error(`${change} is not a valid table.column`);
      // An empty value is stored as an expression, so that it overrides the groups' values.
      for (const node of nodes) await database.put(table, { node }, { [column]: value || '|^.*$||' });
    }
  } catch (error) {
    if (!(error instanceof InvalidNoderange)) throw error;
    output.plainError(error.message);
  }
}
