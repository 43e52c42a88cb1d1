import type { LabNode } from '../../lab';
import { joinCommandLines } from '../../lab/command-lines';
import { limit } from './backup-steps';
import type { Site } from './site';

// What the tests of `restore --tables` share. They read the tables with the database's own client, because tabdump damages text.

const comparedTables = [
  'hosts',
  'ipmi',
  'mac',
  'networks',
  'nodehm',
  'nodelist',
  'noderes',
  'passwd',
  'policy',
  'site',
];

function client(site: Site, table: string): string[] {
  if (site.engine.name === 'sqlite') return ['sqlite3', '-cmd', '.timeout 60000', `/etc/xcat/${table}.sqlite`];
  if (site.engine.name === 'mariadb') return ['mariadb', '-N', '--default-character-set=utf8mb4', 'xcatdb', '-e'];
  return ['runuser', '-u', 'postgres', '--', 'psql', '-qAt', '-P', 'null=NULL', '-d', 'xcatdb', '-c'];
}

/** Runs a statement about one table, as the database's administrator. */
export function sql(site: Site, node: LabNode, table: string, statement: string): Promise<string> {
  return node.run([...client(site, table), statement], limit);
}

/** A literal for any bytes. */
export function textLiteral(site: Site, bytes: Buffer): string {
  const hex = bytes.toString('hex');
  const literals = {
    sqlite: `CAST(X'${hex}' AS TEXT)`,
    postgresql: `convert_from('\\x${hex}', 'UTF8')`,
    mariadb: `_utf8mb4 X'${hex}'`,
  };
  return literals[site.engine.name];
}

/** The sorted rows of the main tables, by table, with every byte visible. */
export async function tableContents(site: Site, node: LabNode): Promise<Record<string, string>> {
  const contents = {};
  for (const table of comparedTables) {
    const words = client(site, table).toSpliced(1, 0, ...(site.engine.name === 'sqlite' ? ['-nullvalue', 'NULL'] : []));
    const script = 'set -o pipefail; "$@" | cat -vT | LC_ALL=C sort';
    contents[table] = await node.run(['bash', '-c', script, 'bash', ...words, `SELECT * FROM ${table}`], limit);
  }
  return contents;
}

/** Makes a backup, and returns its path. */
export async function backUp(node: LabNode, destination: string): Promise<string> {
  return (await node.run(['xcatha-setup', 'backup', destination], limit)).trim();
}

export function restoreTables(node: LabNode, backup: string, ...flags: string[]) {
  return node.exec(['xcatha-setup', 'restore', backup, '--tables', ...flags, '--yes'], limit);
}

/** The commands in an output that begin with `program`, as they are printed. */
export function printedCommands(output: string, program: RegExp): string[] {
  return joinCommandLines(output.split('\n')).filter((line) => /^ +/.test(line) && program.test(line.trim()));
}
