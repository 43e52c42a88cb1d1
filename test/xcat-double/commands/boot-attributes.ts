import type { Database, Row } from '../database/database';
import { resolve } from '../system/addresses';

/** The address of the first server that is set; its name where that does not resolve. */
export async function serverAddress(...servers: (string | undefined)[]): Promise<string | undefined> {
  const server = servers.find((one) => one && one !== '<xcatmaster>');
  return server ? ((await resolve(server)) ?? server) : undefined;
}

/** A node's attributes: its own row has precedence, then the rows of its groups in their order. */
export async function attributeReader(database: Database): Promise<(node: string) => Row> {
  const byNode = async (table: string) => new Map((await database.rows(table)).map((row) => [row.node, row]));
  const nodelist = await byNode('nodelist');
  const tables: Map<string | undefined, Row>[] = [];
  for (const table of ['noderes', 'nodetype', 'bootparams', 'chain']) tables.push(await byNode(table));
  return (node) => {
    const names = [node, ...(nodelist.get(node)?.groups ?? '').split(',')].reverse();
    const cells = names.flatMap((name) => tables.flatMap((table) => Object.entries(table.get(name) ?? {})));
    return { ...Object.fromEntries(cells.filter(([, value]) => value)), node };
  };
}
