import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import tap, { type Test } from 'tap';
import { quotePath } from '../../../../../lib/resources/database/sqlite/snapshot';
import { tableStores } from '../../../../../lib/resources/database/tables/stores';
import { memoryTestdir } from '../../../memory-testdir';
import { compiledProgram } from '../../../support';

export const never = new AbortController().signal;

export const host = (node: string, ip: string) => ({
  node,
  nic: 'eth0',
  addresses: [{ ip, prefix: 16 }],
  joined: 1_700_000_000,
});

export const description = {
  node: 'mn1',
  set: 'one',
  database: 'sqlite',
  versions: { xcatVersion: '2.17.0' },
  options: { ip: '10.0.0.100', hostname: 'xcatmn' },
  records: [host('mn1', '10.0.0.1'), host('mn2', '10.0.0.2')],
  shares: [],
};

export const withReplacedHost = { records: [host('mn1', '10.0.0.1'), host('mn3', '10.0.0.3')] };

/** Each table's columns, of which the first is its key, and its rows. */
const schema = {
  site: [
    'key, value',
    "('master', '10.0.0.100'), ('xcatdport', '3001'), ('xcatiport', '3002'), ('dhcpinterfaces', 'mn1,mn2|eth0')",
  ],
  policy: [
    'priority, name, rule',
    "('1', 'root', 'allow'), ('1.2', 'xcatmn', 'trusted'), ('1.3', 'mn1', 'trusted'), ('1.4', 'mn2', 'trusted')",
  ],
  nodelist: [
    'node, groups, comments',
    "('cn1', 'all', CAST(X'4af67267' AS TEXT)), ('cn2', 'all,gpu', ''), ('cn3', 'all', NULL)",
  ],
  hosts: ['node, ip', "('cn1', '10.0.0.11'), ('gpu', '|10.0.1.($1)|')"],
  noderes: ['node, xcatmaster, nfsserver', "('all', '10.0.0.100', '10.1.0.100')"],
  mac: ['node, mac', "('cn1', '52:54:00:00:00:0a'), ('cn2', '52:54:00:00:00:0b')"],
  nodegroup: ['groupname, grouptype', "('gpu', 'static'), ('booted', 'dynamic')"],
  chain: ['node, currstate, currchain, chain', "('cn3', 'netboot rhels9-x86_64-compute', NULL, NULL)"],
  notification: ['filename, tables', "('site.pm', 'nodelist')"],
  auditlog: ['recid', "('1')"],
};

const schemaOf = ([list]: string[]) => {
  const columns = list.split(', ');
  return { columns, keys: [columns[0]], nodeKey: columns[0] === 'node' ? 'node' : undefined };
};
const names = Object.keys(schema).filter((table) => table !== 'auditlog');
/** What the mocks use. Each pair sets it anew. */
const cluster = { claim: '', create: (_table: string) => {} };
const lib = '../../../../../lib';
const mocks = {
  [`${lib}/resources/database/tables/stores.js`]: { tableStores },
  [`${lib}/host/programs/self.js`]: { selfCommand: (args: string[]) => [...compiledProgram, 'internal', ...args] },
  [`${lib}/xcat/tables.js`]: {
    ...require(`${lib}/xcat/tables`),
    tableSchemas: async () => new Map(Object.entries(schema).map(([name, table]) => [name, schemaOf(table)])),
    createTables: async (missing: string[]) => missing.forEach(cluster.create),
  },
  [`${lib}/commands/backup/running-pair.js`]: { heldClaim: async () => cluster.claim },
};
const { planTables } = tap.mockRequire(`${lib}/commands/backup/tables/plan.js`, mocks);
const { TableReplacement } = tap.mockRequire(`${lib}/commands/backup/tables/replacement.js`, mocks);

/** Runs statements and dot commands until one fails. */
function sqlite3(file: string, ...commands: string[]): string {
  return execFileSync('sqlite3', ['-bail', '-nullvalue', 'NULL', file, ...commands], {
    encoding: 'latin1',
    stdio: 'pipe',
  });
}

function creationOf(table: string): string {
  const [columns] = schema[table];
  return `CREATE TABLE ${table} (${columns.replace(/\w+/g, '"$&" TEXT')}, PRIMARY KEY ("${columns.split(',')[0]}"))`;
}

/** The real SQLite tables of a management node, and the modules of `restore --tables` with a simulated xCAT and cluster. */
export function sqlitePair(t: Test) {
  const directory = memoryTestdir(t);
  const tables = join(directory, 'etc/xcat');
  mkdirSync(join(tables, 'cert'), { recursive: true });
  mkdirSync(join(directory, '.xcatha'));
  writeFileSync(join(tables, 'cert/ca.pem'), 'our authority');
  const fileOf = (table: string) => join(tables, `${table}.sqlite`);
  const sql = (table: string, statements: string) => sqlite3(fileOf(table), statements);
  const open = (table: string) => `.open ${quotePath(fileOf(table))}`;
  const create = (table: string) => void sql(table, creationOf(table));
  const fill = (table: string) => [open(table), creationOf(table), `INSERT INTO ${table} VALUES ${schema[table][1]}`];
  sqlite3(':memory:', ...Object.keys(schema).flatMap(fill));

  Object.assign(cluster, { claim: 'first start', create });
  const database = { directory, connection: {} };
  const newDirectory = () => mkdtempSync(join(directory, 'scratch-'));

  return {
    directory,
    cluster,
    sql,
    contents() {
      const select = (table: string) => [open(table), `SELECT * FROM ${table} ORDER BY 1`, '.print == end'];
      const rows = sqlite3(':memory:', ...names.flatMap(select)).split('== end\n');
      return Object.fromEntries(names.map((table, at) => [table, rows[at]]));
    },
    async backUp(changes = {}) {
      const path = newDirectory();
      await tableStores.sqlite.save(database, path, never);
      execFileSync('tar', ['-cf', join(path, 'xcat.tar'), '-C', directory, './etc/xcat/cert']);
      const index = { created: '2026-01-01T03:00:00.000Z', files: ['sqlite.tar', 'xcat.tar'] };
      return { path, backup: { ...description, ...index, ...changes } };
    },
    /** `changes` are those of the pair since the backup. */
    plan(source, changes = {}, unfinished = undefined, isDryRun = false) {
      const target = { pair: { ...description, ...changes }, database, claim: 'first start', unfinished };
      return planTables(target, source.path, source, newDirectory(), never, isDryRun);
    },
    /** `only` has the values of --only-nodes and --only-tables. */
    planOnly(source, only, unfinished = undefined, changes = {}) {
      const target = { pair: { ...description, ...changes }, database, claim: 'first start', unfinished };
      return planTables(target, source.path, source, newDirectory(), never, false, only);
    },
    replacementOf: (plan) => new TableReplacement(plan),
    /** `meanwhile` runs when the tables have been locked and saved. */
    async carryOut(plan, meanwhile = () => {}) {
      const replacement = new TableReplacement(plan);
      try {
        await replacement.lock(never);
        await replacement.save(never);
        meanwhile();
        await replacement.replace();
      } finally {
        await replacement.close();
      }
      return replacement;
    },
  };
}
