import { type Test, test } from 'tap';
import { verifyBackup } from '../../../../../lib/commands/backup/format';
import { findingText } from '../../../../../lib/findings/finding';
import { never, sqlitePair } from './pair';

const install = 'install rhels9-x86_64-store';

/** cn1 and cn2 were being installed at the time of the backup. */
async function duringInstallation(t: Test) {
  const pair = sqlitePair(t);
  pair.sql(
    'chain',
    `INSERT INTO chain VALUES ('cn1', '${install}', 'boot', 'osimage=a'), ('cn2', '${install}', 'boot', NULL)`,
  );
  return {
    pair,
    source: await pair.backUp(),
    set: (node: string, state: string) =>
      pair.sql('chain', `UPDATE chain SET currstate = '${state}' WHERE node = '${node}'`),
    row: (node: string) =>
      pair.sql('chain', `SELECT currstate, currchain, chain FROM chain WHERE node = '${node}'`).trim(),
  };
}
const textOf = (warnings) => warnings.map(findingText).join('\n');

test('a node stays armed only if it is armed now, and its definition returns', async (t) => {
  const { pair, source, set, row } = await duringInstallation(t);
  set('cn1', 'boot');
  pair.sql('chain', "UPDATE chain SET chain = NULL; DELETE FROM chain WHERE node = 'cn3'");
  const plan = await pair.plan(source);
  t.match(textOf(plan.warnings), /: cn1: .* nodeset cn1 osimage$/);
  t.same((await pair.carryOut(plan)).lateWarnings, []);
  t.same(['cn1', 'cn2', 'cn3'].map(row), [
    'boot|boot|osimage=a',
    `${install}|boot|NULL`,
    'netboot rhels9-x86_64-compute|NULL|NULL',
  ]);

  const repeated = await pair.plan(source);
  t.same(repeated.difference.tables, []);
  t.match(textOf(repeated.warnings), 'nodeset cn1 osimage', 'the repetition of a killed run has the command too');
});

test('a node that is set to another destructive step now keeps that', async (t) => {
  const { pair, source, set } = await duringInstallation(t);
  set('cn1', 'runcmd=raid');
  const { difference, warnings } = await pair.plan(source);
  t.same(difference.tables, []);
  t.match(textOf(warnings), /nodeset cn1 osimage$/);
});

test('a deleted node returns disarmed, with each selection that has its row', async (t) => {
  const { pair, source, row } = await duringInstallation(t);
  for (const only of [{}, { nodes: 'cn1' }, { tables: 'chain' }, { nodes: 'cn1', tables: 'chain,nodelist' }]) {
    for (const table of ['chain', 'nodelist']) pair.sql(table, `DELETE FROM ${table} WHERE node = 'cn1'`);
    await pair.carryOut(await pair.planOnly(source, only));
    t.equal(row('cn1'), 'boot|boot|osimage=a', JSON.stringify(only));
  }
  for (const only of [{ nodes: 'cn2' }, { tables: 'hosts' }]) t.same((await pair.planOnly(source, only)).warnings, []);
});

test('a node that finishes its installation after the plan is not armed again', async (t) => {
  const { pair, source, set, row } = await duringInstallation(t);
  set('cn3', 'shell');
  const plan = await pair.plan(source);
  set('cn2', 'boot');
  t.match(textOf((await pair.carryOut(plan)).lateWarnings), 'nodeset cn2 osimage');
  t.same(['cn1', 'cn2'].map(row), [`${install}|boot|osimage=a`, 'boot|boot|NULL']);
});

test('the undo arms no node either', async (t) => {
  const { pair, source, set, row } = await duringInstallation(t);
  set('cn3', 'runimage=a.tgz');
  const { undoCopy: path } = await pair.carryOut(await pair.plan(source));
  await pair.carryOut(await pair.plan({ path, backup: await verifyBackup(path, never) }));
  t.equal(row('cn3'), 'boot|boot|NULL');
});

test("an installed node does not inherit its group's state when its own row goes", async (t) => {
  const pair = sqlitePair(t);
  pair.sql('chain', `INSERT INTO chain VALUES ('gpu', '${install}', NULL, NULL)`);
  const source = await pair.backUp();
  pair.sql('chain', "INSERT INTO chain VALUES ('cn2', 'boot', 'boot', NULL)");
  t.same((await pair.plan(source)).difference.tables, []);
});

test('a node that has been discovered since the backup does not get its chain back, and one that still waits does', async (t) => {
  const pair = sqlitePair(t);
  pair.sql(
    'nodelist',
    "INSERT INTO nodelist (node, groups) VALUES ('new1', 'store'), ('new2', 'store'), ('new3', 'all')",
  );
  pair.sql('chain', "INSERT INTO chain (node, chain) VALUES ('store', 'osimage=a'), ('new3', 'runcmd=a,osimage=a')");
  const source = await pair.backUp();
  pair.sql('mac', "INSERT INTO mac VALUES ('new1', '52:54:00:00:00:01')");
  pair.sql('chain', "INSERT INTO chain VALUES ('new1', 'boot', 'boot', NULL)");
  pair.sql('chain', "UPDATE chain SET chain = 'osimage=mistake' WHERE node = 'new3'");
  const plan = await pair.plan(source);
  t.match(textOf(plan.warnings), /^[^\n]*: new1: .* chdef new1 chain=$/);
  await pair.carryOut(plan);
  t.equal(
    pair.sql('chain', 'SELECT node, chain FROM chain WHERE chain NOT NULL ORDER BY 1'),
    'new1|boot\nnew3|runcmd=a,osimage=a\nstore|osimage=a\n',
  );
  t.same((await pair.plan(source)).difference.tables, []);
});

test('a discovery is neither resumed nor ended', async (t) => {
  const pair = sqlitePair(t);
  const idle = await pair.backUp();
  pair.sql('site', "INSERT INTO site VALUES ('__SEQDiscover', 'noderange=n[1-9],osimage=a')");
  const discovering = await pair.backUp();
  for (const source of [idle, discovering]) {
    const { difference, warnings } = await pair.plan(source);
    t.same([difference.tables, warnings], [[], []]);
  }
  pair.sql('site', "DELETE FROM site WHERE key = '__SEQDiscover'");
  const { difference, warnings } = await pair.plan(discovering);
  t.same(difference.tables, []);
  t.match(textOf(warnings), 'does not resume the discovery');
});
