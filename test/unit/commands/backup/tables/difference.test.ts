import { test } from 'tap';
import { compareTables } from '../../../../../lib/commands/backup/tables/difference';

const table = (columns: string[], ...rows: (string | null)[][]) => ({
  columns,
  async *rows() {
    yield* rows;
  },
});

const byNode = { keys: ['node'], nodeKey: 'node' };
const schemas = new Map<string, object>([
  ...['nodelist', 'mac', 'hosts', 'ipmi', 'chain'].map((name) => [name, byNode] as const),
  ['passwd', { keys: ['key', 'username'] }],
]);

function compare(present: object, restored: object) {
  const tables = (given: object) => ({ byName: new Map(Object.entries(given)) });
  return compareTables(
    { only: {}, tables: [...schemas.keys()] },
    schemas,
    tables(present),
    tables(restored),
    new AbortController().signal,
  );
}

/** The outdated nodes if one table has a row for `object` only in the backup, and if it has one only now. */
async function outdatedBy(name: string, object: string) {
  const nodelist = table(['node', 'groups'], ['cn1', 'rack1'], ['cn2', 'rack2']);
  const site = (...rows: string[][]) => ({
    byName: new Map(Object.entries({ nodelist, [name]: table(['node'], ...rows) })),
  });
  const outdated = async (present, restored) =>
    (await compareTables({ only: {}, tables: [name] }, schemas, present, restored, new AbortController().signal))
      .outdatedNodes;
  return [await outdated(site(), site([object])), await outdated(site([object]), site())];
}

test("only the tables with addresses outdate a node's entries", async (t) => {
  t.strictSame(await outdatedBy('mac', 'cn1'), [['cn1'], ['cn1']]);
  t.strictSame(await outdatedBy('hosts', 'rack2'), [['cn2'], ['cn2']], 'through its group');
  t.strictSame(await outdatedBy('ipmi', 'cn1'), [[], []]);
});

test('a table that gains rows also has its changed and removed ones counted', async (t) => {
  const nodelist = table(['node'], ['cn1'], ['cn2'], ['cn3'], ['cn4']);
  const present = table(['node', 'mac'], ['cn2', 'replaced'], ['cn3', 'c'], ['cn4', 'd']);
  const restored = table(['node', 'mac'], ['cn4', 'd'], ['cn1', 'a'], ['cn2', 'b']);
  const { tables, changingNodes } = await compare({ nodelist, mac: present }, { nodelist, mac: restored });
  t.hasStrict(tables, [{ name: 'mac', presentRows: 3, counts: { added: 1, changed: 1, removed: 1 } }]);
  t.strictSame(changingNodes, ['cn1', 'cn2', 'cn3']);
});

test("a node's status is no change of the node, but its groups and its next boot are", async (t) => {
  const site = (status: string, groups: string, state: string) => ({
    nodelist: table(
      ['node', 'groups', 'status', 'updatestatustime'],
      ['cn1', 'all', status, status],
      ['cn2', groups, status, ''],
      ['cn3', 'all', '', ''],
    ),
    chain: table(['node', 'currstate'], ['cn3', state], ['all', state]),
  });
  const difference = await compare(site('booted', 'all', 'boot'), site('off', 'all,gpu', 'install'));
  t.strictSame([difference.changingNodes, difference.changingGroups], [['cn2', 'cn3'], ['all']]);
});

test('rows whose key has a NULL are told apart, and a table that does not exist counts as empty', async (t) => {
  const passwd = (...passwords: string[]) =>
    table(['key', 'username', 'password'], ...passwords.map((one) => ['ipmi', null, one]));
  t.strictSame((await compare({ passwd: passwd('a', 'b') }, { passwd: passwd('a', 'b') })).tables, []);
  const { tables } = await compare(
    { passwd: passwd('a', 'b') },
    { passwd: passwd('b'), mac: table(['node'], ['cn1']) },
  );
  t.strictSame(
    tables.map(({ keys }) => keys),
    [
      { added: [], changed: [], removed: [] },
      { added: [], changed: ['ipmi'], removed: ['ipmi'] },
    ],
  );
});

test('names are readable, whether they are in UTF-8 or in Latin-1', async (t) => {
  const nodelist = table(['node'], [Buffer.from('jörg').toString('latin1')], ['büro']);
  t.strictSame((await compare({}, { nodelist })).returningNodes, ['jörg', 'büro']);
});
