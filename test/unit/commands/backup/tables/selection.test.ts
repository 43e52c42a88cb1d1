import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { verifyBackup } from '../../../../../lib/commands/backup/format';
import { closingAdvice } from '../../../../../lib/commands/backup/tables/steps';
import { unfinishedRestoreFinding } from '../../../../../lib/commands/check/unfinished-restore';
import { findingText } from '../../../../../lib/findings/finding';
import { expandRange, nodeRange } from '../../../../../lib/xcat/node-range';
import { remedyLines } from '../../../printed';
import { never, sqlitePair } from './pair';

/** cn2 and its group gpu are deleted. Then the site works on. */
async function afterLaterWork(t: Test) {
  const pair = sqlitePair(t);
  const saved = pair.contents();
  const source = await pair.backUp();
  pair.sql('nodelist', "DELETE FROM nodelist WHERE node = 'cn2'; INSERT INTO nodelist VALUES ('new1', 'all', NULL)");
  pair.sql('mac', "DELETE FROM mac WHERE node = 'cn2'; UPDATE mac SET mac = '52:54:00:00:01:0a'");
  pair.sql('hosts', "DELETE FROM hosts WHERE node = 'gpu'");
  pair.sql('nodegroup', "DELETE FROM nodegroup WHERE groupname = 'gpu'");
  pair.sql('site', "INSERT INTO site VALUES ('later', '1')");
  return { pair, saved, source, mistaken: pair.contents() };
}

const copyOf = async ({ undoCopy: path }) => ({ path, backup: await verifyBackup(path, never) });

test('a group returns with its members and its own rows, and the undo takes back only those', async (t) => {
  const { pair, saved, source, mistaken } = await afterLaterWork(t);
  const plan = await pair.planOnly(source, { nodes: 'gpu' });
  pair.sql('nodelist', "UPDATE nodelist SET groups = 'all,gpu' WHERE node = 'new1'");
  const nodelist = mistaken.nodelist.replace('new1|all', 'new1|all,gpu');
  const replacement = await pair.carryOut(plan);
  t.strictSame(pair.contents(), {
    ...mistaken,
    nodelist: `${saved.nodelist}new1|all,gpu|NULL\n`,
    mac: `${mistaken.mac}cn2|52:54:00:00:00:0b\n`,
    hosts: saved.hosts,
    nodegroup: saved.nodegroup,
  });
  t.match(remedyLines(closingAdvice(replacement)).join(' '), /--tables[\s\\]+--only-nodes gpu$/);

  pair.sql('mac', "INSERT INTO mac VALUES ('new1', '52:54:00:00:00:0c')");
  await pair.carryOut(await pair.planOnly(await copyOf(replacement), { nodes: 'gpu' }));
  t.strictSame(pair.contents(), { ...mistaken, nodelist, mac: `${mistaken.mac}new1|52:54:00:00:00:0c\n` });
});

test("a group's rows stay, with a warning, if they have only changed or the group is not named", async (t) => {
  const { pair, source, mistaken } = await afterLaterWork(t);
  const plan = await pair.planOnly(source, { nodes: 'cn2' });
  t.match(plan.warnings.map(findingText), [/stay as they are: gpu in hosts and gpu in nodegroup/]);
  await pair.carryOut(plan);
  t.equal(pair.contents().hosts, mistaken.hosts);
  pair.sql('hosts', "INSERT INTO hosts VALUES ('gpu', NULL)");
  await pair.carryOut(await pair.planOnly(source, { nodes: 'gpu' }));
  t.equal(pair.contents().hosts, `${mistaken.hosts}gpu|NULL\n`);
});

test('a range and a newer node are selected by name, and both filters together select less', async (t) => {
  const { pair, saved, source, mistaken } = await afterLaterWork(t);
  await pair.carryOut(await pair.planOnly(source, { nodes: 'cn[1-2]', tables: 'mac' }));
  t.strictSame(pair.contents(), { ...mistaken, mac: saved.mac });
  await pair.carryOut(await pair.planOnly(source, { nodes: 'cn2, new1' }));
  t.strictSame(pair.contents(), { ...mistaken, mac: saved.mac, nodelist: saved.nodelist });
});

test('only the selected tables have to be usable, in the backup and for the undo', async (t) => {
  const pair = sqlitePair(t);
  const saved = pair.contents();
  pair.sql('policy', "UPDATE policy SET rule = 'deny'");
  const source = await pair.backUp();
  for (const table of ['site', 'nodelist', 'mac']) pair.sql(table, `DELETE FROM ${table}`);
  const mistaken = pair.contents();
  await t.rejects(pair.planOnly(source, { tables: 'policy,site' }), /would lock root out/);
  t.ok((await pair.carryOut(await pair.planOnly(source, { nodes: 'all', tables: 'nodelist' }))).undoCopy);
  t.notOk((await pair.carryOut(await pair.planOnly(source, { tables: 'site' }))).undoCopy);
  t.strictSame(pair.contents(), { ...mistaken, site: saved.site, nodelist: saved.nodelist });
});

test('only the selected rows are corrected for a new address', async (t) => {
  const pair = sqlitePair(t);
  pair.sql('noderes', "INSERT INTO noderes VALUES ('cn1', '10.0.0.100', NULL)");
  const source = await pair.backUp();
  pair.sql('noderes', "DELETE FROM noderes WHERE node = 'cn1'");
  const mistaken = pair.contents();
  const plan = await pair.planOnly(source, { nodes: 'cn1' }, undefined, {
    options: { ip: '10.0.0.101', hostname: 'head' },
  });
  t.notMatch(plan.restored.corrections.join(), 'policy');
  await pair.carryOut(plan);
  t.strictSame(pair.contents(), { ...mistaken, noderes: `${mistaken.noderes}cn1|10.0.0.101|NULL\n` });
});

test('what selects nothing, or is unknown, is refused', async (t) => {
  const { pair, source } = await afterLaterWork(t);
  pair.sql('nodelist', "UPDATE nodelist SET groups = 'later'");
  for (const [only, message] of [
    [{ nodes: 'cn[1-5],later' }, /no such node or group.*: cn4, cn5 and later/],
    [{ nodes: 'cn1-cn4,cn9-bmc' }, /no such node or group.*: cn4 and cn9-bmc/],
    [{ nodes: 'booted' }, /dynamic group: booted/],
    [{ nodes: ',' }, /--only-nodes needs at least one name/],
    [{ tables: '' }, /--only-tables needs at least one name/],
    [{ tables: 'mac,auditlog,macs' }, /no such table.*: auditlog and macs/],
    [{ nodes: 'cn1', tables: 'mac,site' }, /not keyed by node: site/],
  ] as const)
    await t.rejects(pair.planOnly(source, only), { name: 'Refusal', message });
});

test("a form that is not understood is refused as such, and not as the backup's fault", async (t) => {
  const { pair, source } = await afterLaterWork(t);
  for (const [nodes, form] of [
    ['all,-cn3', '-cn3'],
    ['/cn.*', '/cn.*'],
    ['cn9,cn[2-1]', 'cn[2-1]'],
  ]) {
    const { name, message } = await pair.planOnly(source, { nodes }).catch((error: Error) => error);
    t.match({ name, message }, { name: 'Refusal', message: `--only-nodes does not understand this form: ${form}:` });
    t.notMatch(message, 'backup');
  }
});

test('a list with too many names is refused, whether they are in one range or in many', async (t) => {
  const pair = sqlitePair(t);
  const source = await pair.backUp();
  const hundred = (range: string, joint = ',') => Array.from({ length: 100 }, (_, at) => `r${at}${range}`).join(joint);
  for (const [nodes, count] of [
    ['cn[1-999999999]', 999_999_999],
    [hundred('n[1-999999]'), 99_999_900],
    [hundred('n[1-999999]', ' '), 99_999_900],
    [hundred('c[1-999]n[1-500,601-1100]'), 99_900_000],
    [hundred('n[1-999]999'), 99_800_100],
    ['a1-a600000,b1:b600000', 1_200_000],
  ]) {
    const { name, message } = await pair.planOnly(source, { nodes }).catch((error: Error) => error);
    t.match({ name, message }, { name: 'Refusal', message: `--only-nodes has ${count} names, and the limit is` });
  }
});

test('a pasted range selects its nodes, unless a node or group has that name', async (t) => {
  const pair = sqlitePair(t);
  pair.sql('nodelist', "INSERT INTO nodelist VALUES ('cn1-cn2', 'cn2-cn3', NULL), ('mn1-bmc', 'old racks', NULL)");
  const source = await pair.backUp();
  pair.sql('nodelist', "INSERT INTO nodelist VALUES ('cn3-cn4', 'all', NULL)");
  const selected = async (nodes: string) => (await pair.planOnly(source, { nodes })).selection.nodes;
  t.strictSame(await selected('cn1-cn3'), ['cn1', 'cn2', 'cn3']);
  t.strictSame(await selected('cn[1,3]\r\nmn1-bmc\r\n'), ['cn1', 'cn3', 'mn1-bmc']);
  t.strictSame(await selected('cn1-cn2'), ['cn1-cn2'], 'a node of the backup');
  t.strictSame(await selected('cn2-cn3,old racks'), ['cn1-cn2', 'mn1-bmc'], 'its groups');
  t.strictSame(await selected('cn3-cn4'), ['cn3-cn4'], 'a newer node');
});

test('the plan counts all rows of a table, and only the selected ones as changes', async (t) => {
  const { pair, source } = await afterLaterWork(t);
  t.hasStrict((await pair.planOnly(source, { nodes: 'cn2' })).difference, {
    tables: [
      { name: 'mac', presentRows: 1, counts: { added: 1, changed: 0, removed: 0 } },
      { name: 'nodelist', presentRows: 3, counts: { added: 1, changed: 0, removed: 0 } },
    ],
    returningNodes: ['cn2'],
    outdatedNodes: ['cn2'],
  });
});

test('every range that a plan prints can be given', async (t) => {
  const names = ['a', 'cn08', 'cn09', 'cn10', 'gpu9', 'gpu10', 'r1n1-ib', 'r1n2-ib'];
  t.strictSame(
    nodeRange(names)
      .split(',')
      .flatMap((item) => expandRange(item, () => false)),
    names,
  );
});

test('an address or MAC that another node has now is warned of, unless the nodes shared it before', async (t) => {
  const pair = sqlitePair(t);
  pair.sql('hosts', "DELETE FROM hosts WHERE node = 'gpu'; INSERT INTO hosts VALUES ('cn3', '10.0.0.11')");
  pair.sql('hosts', "UPDATE hosts SET ip = ip || ',10.0.0.12' WHERE node = 'cn1'");
  const source = await pair.backUp();
  pair.sql('nodelist', "UPDATE nodelist SET node = 'new1' WHERE node = 'cn1'");
  const warnings = async () => (await pair.planOnly(source, { nodes: 'cn1' })).warnings.map(findingText);
  t.strictSame(await warnings(), []);
  pair.sql('hosts', "UPDATE hosts SET node = 'new1' WHERE node = 'cn1'");
  pair.sql('mac', "INSERT INTO mac VALUES ('new1', '52:54:00:00:00:FF!x|52-54-00-00-00-0A!*NOIP*')");
  t.match(await warnings(), [/another node: 10\.0\.0\.12 \(new1 and cn1\) and 52:54:00:00:00:0a \(new1 and cn1\):/]);
});

test('addresses that xCAT cannot compute count as unknown', async (t) => {
  const { pair, source } = await afterLaterWork(t);
  const { warnings } = await pair.planOnly(source, { nodes: 'gpu' });
  t.match(warnings.map(findingText), [/expressions in hosts\.ip, so those addresses were not compared/]);
});

test('an interrupted run is completed or undone with its own filters, and no others hide it', async (t) => {
  const { pair, source } = await afterLaterWork(t);
  const only = { nodes: 'cn[1-2]' };
  const first = await pair.carryOut(await pair.planOnly(source, only));
  const unfinished = JSON.parse(readFileSync(join(pair.directory, '.xcatha/unfinished-restore.json'), 'utf8'));
  t.equal(findingText(unfinishedRestoreFinding(unfinished, 'sqlite')).split("--only-nodes 'cn[1-2]'").length, 3);
  await t.resolves(pair.planOnly(source, only, unfinished));
  await t.resolves(pair.planOnly(await copyOf(first), only, unfinished));
  await t.rejects(pair.planOnly(source, { nodes: 'cn1' }, unfinished), /has not finished/);
  await t.rejects(pair.planOnly(source, only, { ...unfinished, only: undefined }), /has not finished/);
});
