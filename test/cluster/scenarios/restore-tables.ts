import type { Test } from 'tap';
import type { LabNode } from '../../lab';
import { waitUntil } from '../../lab/processes';
import { backups, guideCommands, limit, type } from '../support/backup-steps';
import { check, problemsOf } from '../support/check-results';
import type { Scenarios, Site } from '../support/site';
import { backUp, printedCommands, restoreTables, sql, tableContents, textLiteral } from '../support/table-steps';

// `xcatha-setup restore --tables` on a running pair.

const awkwardText = Buffer.from('Größe "it\'s" \\N \\\\ \t\r\n\\.\nCOPY x (y) FROM stdin;\n),(NULL);|');
const otherBackups = '/root/other-backups';

/** Each start of a unit gives it a new id. */
function invocations(site: Site, node: LabNode): Promise<string> {
  const { named, dhcpd, http } = site.names;
  return node.run(['systemctl', 'show', '--property=InvocationID', named, dhcpd, http, 'xcatha-tftp', 'xcatd']);
}

async function failCounts(node: LabNode): Promise<string[]> {
  return (await node.run(['crm_mon', '-1rf'])).match(/\S+: migration-threshold.* fail-count=\d+/g) ?? [];
}

/** Undoes a wrong rmdef by the guide, and then undoes that. Leaves the tables as they were after the mistake. */
export async function undoMistake(t: Test, site: Site): Promise<void> {
  const active = await site.waitActive();
  for (const number of [21, 22, 23]) await site.defineComputeNode(active, `gpu${number}`, number);
  const text = site.engine.name === 'sqlite' ? Buffer.concat([awkwardText, Buffer.of(0xf6)]) : awkwardText;
  const comment = (node: string, value: string) =>
    sql(site, active, 'nodelist', `UPDATE nodelist SET comments = ${value} WHERE node = '${node}'`);
  await comment('gpu21', textLiteral(site, text));
  await comment('gpu22', "''");
  const saved = await tableContents(site, active);
  await backUp(active, backups);

  await site.xcat(active, 'rmdef', 'gpu21,gpu22,gpu23');
  await site.defineComputeNode(active, 'late1', 24);
  for (const program of ['makehosts', 'makedns', 'makedhcp']) await site.xcat(active, program, 'late1');
  await sql(site, active, 'auditlog', "INSERT INTO auditlog (recid, command) VALUES ('900000', 'after the backup')");
  const mistaken = await tableContents(site, active);
  const started = await invocations(site, active);
  const failures = await failCounts(active);

  const [dryRun = '', restore = ''] = guideCommands('Deleted nodes or wrong tables');
  const plan = await type(active, dryRun);
  t.match(plan, /is \d+ s old/, "the plan has the backup's age");
  t.match(plan, 'nodes that return: gpu[21-23] (3)');
  t.match(plan, 'nodes that disappear: late1 (1)');
  t.match(plan, /^ +table mac: 3 added, 0 changed, 1 removed \(\d+ rows before\)$/m);
  for (const command of printedCommands(plan, /^make/)) await site.xcat(active, 'sh', '-c', command);
  t.equal(await site.client.resolve(`late1.${site.lab.domain}`), '', "the plan's commands remove a name");
  t.notMatch(plan, /table (site|policy):/, 'and no table that is equal');
  t.same(await tableContents(site, active), mistaken, 'the dry run changes nothing');

  const output = await type(active, restore);
  t.comment(output);
  t.same(await tableContents(site, active), saved, 'the tables are back, byte for byte');
  t.match(await site.xcat(active, 'lsdef', 'gpu23', '-i', 'ip'), 'ip=10.88.0.23');
  t.equal(
    await sql(site, active, 'auditlog', "SELECT command FROM auditlog WHERE recid = '900000'"),
    'after the backup\n',
  );
  t.equal(await invocations(site, active), started, 'no service was restarted');
  t.notMatch(await active.readFile('/etc/hosts'), 'gpu23', 'makehosts has not been run');

  const updates = printedCommands(output, /^make/);
  t.same(
    updates.map((line) => line.trim()),
    ['makehosts', 'makedns', 'makedhcp'].map((program) => `${program} 'gpu[21-23]'`),
  );
  for (const command of updates) await site.xcat(active, 'sh', '-c', command);
  t.equal(await site.client.resolve(`gpu23.${site.lab.domain}`), '10.88.0.23', 'the printed commands update DNS');
  t.match(await type(active, restore), /^nothing to do/m, 'the copy does not count as the newest backup');

  for (const program of ['makedhcp', 'makedns', 'makehosts']) await site.xcat(active, program, '-d', 'gpu[21-23]');
  const [undo = 'false'] = printedCommands(output, /^xcatha-setup restore/);
  await type(active, undo);
  t.same(await tableContents(site, active), mistaken, 'the printed command undoes the restore');
  const counted = (await failCounts(active)).filter((count) => !failures.includes(count));
  t.strictSame(counted, [], 'the cluster has counted no failure');
  await site.xcat(active, 'rmdef', 'late1');
}

/** Makes a backup and then a mistake. Returns the backup's path, and the tables before and after the mistake. */
async function makeMistake(site: Site, active: LabNode, destination = otherBackups) {
  await site.defineComputeNode(active, 'lost1', 31);
  const saved = await tableContents(site, active);
  const backup = await backUp(active, destination);
  await site.xcat(active, 'rmdef', 'lost1');
  return { backup, saved, mistaken: await tableContents(site, active) };
}

async function finding(node: LabNode) {
  return (await check(node)).find(({ id }) => id === 'database-restore');
}

const tablesScenarios: Scenarios = {
  'a wrong rmdef is undone, and so is the restore': undoMistake,

  async 'a run that is killed is completed on the other node'(t, site) {
    const first = await site.waitActive();
    const { backup, saved, mistaken } = await makeMistake(site, first, '/shared/backups');
    // The directory now stands for another backup than the one that is being restored.
    await backUp(first, '/shared/backups');
    const record = `${site.directory}/.xcatha/unfinished-restore.json`;
    const restore = `xcatha-setup restore ${backup} --tables`;
    await type(first, `${restore} & while kill -0 $! && ! test -e ${record}; do sleep 0.01; done; kill -9 $!`);

    const second = await site.move(site.other(first).name);
    const { state, advice } = await finding(second);
    t.equal(state, site.engine.name === 'sqlite' ? 'problem' : 'warning');
    t.match(advice, restore);
    await t.rejects(
      backUp(second, '/shared/backups'),
      /does not count as a backup: a restore of the tables has not finished/,
    );
    t.match(await restoreTables(second, '/shared/backups'), { code: 2, stderr: 'has not finished' });

    const output = await type(second, restore);
    t.same(await tableContents(site, second), saved);
    t.match(output, 'makehosts lost1');
    t.equal((await finding(second)).state, 'ok');
    await type(second, printedCommands(output, /^xcatha-setup restore/)[0] ?? 'false');
    t.same(await tableContents(site, second), mistaken, 'the undo goes back to before the first run');
  },

  async 'what cannot be restored is refused, and nothing changes'(t, site) {
    const active = await site.waitActive();
    const { backup, mistaken } = await makeMistake(site, active, '/shared/backups');
    const refused = async (node: LabNode, words: string[], stderr: RegExp) => {
      const result = await node.exec(['xcatha-setup', 'restore', ...words, '--yes'], limit);
      t.match({ ...result, stderr: result.stderr.replace(/\s+/g, ' ') }, { code: 2, stderr });
    };
    await refused(site.other(active), [backup, '--tables'], new RegExp(`runs on ${active.name}: run this there`));
    await refused(active, [backup, '--tables', '--attach', 'bind'], /leave out --attach/);
    const [copy] = (await type(active, `ls -d ${site.directory}/.xcatha/kept/tables-*`)).split('\n');
    await refused(active, [copy], /has only xCAT's tables/);

    const edit = `sed -i 's/"set": "[^"]*"/"set": "other"/' backup.json && sha256sum $(cut -c67- SHA256SUMS) >../sums`;
    await type(active, `cp -a ${backup} /root/foreign && cd /root/foreign && ${edit} && mv ../sums SHA256SUMS`);
    await refused(active, ['/root/foreign', '--tables'], /is a backup of another pair/);
    t.same(await tableContents(site, active), mistaken);
  },

  async 'a change that is not committed is refused, also in a table that does not differ'(t, site) {
    const active = await site.waitActive();
    const { backup, mistaken } = await makeMistake(site, active);
    const holders = {
      sqlite: 'sqlite3 /etc/xcat/networks.sqlite',
      postgresql: 'runuser -u postgres -- psql -d xcatdb',
      mariadb: 'mariadb --unbuffered xcatdb',
    };
    const statements = `echo "BEGIN; DELETE FROM networks; SELECT 'locked';"; until test -e /run/release; do sleep 0.1; done`;
    const holder = type(active, `cd /; (${statements}) | ${holders[site.engine.name]} >/run/holder`);
    const isLocked = async () => (await active.exec(['grep', '-qs', 'locked', '/run/holder'])).code === 0;
    await waitUntil(isLocked, 120_000, 'the table is locked');
    const result = await restoreTables(active, backup);
    await active.run(['touch', '/run/release']);
    await holder;
    t.match(
      { ...result, stderr: result.stderr.replace(/\s+/g, ' ') },
      { code: 2, stderr: /cannot lock .*restart xcatd/ },
    );
    t.same(await tableContents(site, active), mistaken);
    await type(active, printedCommands(result.stderr, /^systemctl/)[0] ?? 'false');
    t.match(await restoreTables(active, backup), { code: 0 });
    t.strictSame(await failCounts(active), [], 'the printed restart counts as no failure');
    await site.xcat(active, 'rmdef', 'lost1');
  },

  async 'a policy table that locks root out is restored'(t, site) {
    const active = await site.waitActive();
    const { backup, saved } = await makeMistake(site, active);
    await sql(site, active, 'policy', 'DELETE FROM policy');
    const { code, stdout } = await restoreTables(active, backup, '--json');
    t.match({ code, ...JSON.parse(stdout) }, { code: 0, changed: true, error: null });
    t.same(await tableContents(site, active), saved);
    await site.xcat(active, 'rmdef', 'lost1');
  },

  async 'the first write afterwards works on the restored rows, also after a command that changed nothing'(t, site) {
    const active = await site.waitActive();
    await site.defineComputeNode(active, 'kept1', 32);
    const { backup } = await makeMistake(site, active);
    await site.xcat(active, 'chdef', 'kept1', 'groups=all');
    // Only the real xcatd has this form of nodech, and the transaction that it leaves open.
    if (process.env.LAB_XCAT) await site.xcat(active, 'nodech', 'kept1', 'groups,=all');
    t.match(await restoreTables(active, backup), { code: 0 });
    await site.xcat(active, 'chdef', 'lost1', 'usercomment=new');
    t.match(await sql(site, active, 'nodelist', "SELECT comments FROM nodelist WHERE node = 'lost1'"), /^new$/m);
    t.match(await site.xcat(active, 'lsdef', 'kept1', '-i', 'groups'), 'groups=all,compute');
    await site.xcat(active, 'rmdef', 'lost1,kept1');
  },

  async 'a restore of nodes leaves xcatd running on a broken site table, and does not block its restore'(t, site) {
    const active = await site.waitActive();
    const { backup, saved } = await makeMistake(site, active);
    const xcatdRun = () => active.run(['systemctl', 'show', '--property=InvocationID', 'xcatd']);
    const before = await xcatdRun();
    await site.xcat(active, 'chtab', '-d', 'key=xcatdport', 'site');
    const ofNodes = await restoreTables(active, backup, '--only-nodes', 'lost1');
    t.match(ofNodes, { code: 1, stdout: 'to undo this restore' });
    t.match(ofNodes.stdout + ofNodes.stderr, /the tables are restored, but.*no\s+row\s+xcatdport/s);
    t.match(await restoreTables(active, backup, '--only-tables', 'site'), { code: 0 });
    t.equal(await xcatdRun(), before);
    t.same(await tableContents(site, active), saved);
    await site.xcat(active, 'rmdef', 'lost1');
  },

  async 'with a resource stopped, the restore says how to start it'(t, site) {
    const active = await site.waitActive();
    const { backup, saved } = await makeMistake(site, active);
    const followAdvice = async ({ stdout, stderr }: { stdout: string; stderr: string }, id: string) => {
      const commands = printedCommands(stdout + stderr, /^crm /).map((line) => line.trim());
      t.strictSame([...new Set(commands)], [`crm resource start ${id}`]);
      t.notMatch(stdout + stderr, /damaged|without --tables|xcatd answers/);
      await type(active, commands[0] ?? 'false');
      await site.waitActive();
    };
    for (const id of ['xcat-shareddata', ...(site.engine.server ? ['xcat-db'] : [])]) {
      await type(active, `crm --wait resource stop ${id}`);
      const refusal = await restoreTables(active, backup);
      t.equal(refusal.code, 2);
      await followAdvice(refusal, id);
    }
    await type(active, 'crm --wait resource stop xcat-services');
    const result = await restoreTables(active, backup);
    t.equal(result.code, 0, 'it needs no xcatd');
    await followAdvice(result, 'xcat-services');
    t.same(await tableContents(site, active), saved);
    await site.xcat(active, 'rmdef', 'lost1');
  },

  async 'a backup from before a change of the address is corrected'(t, site) {
    const active = await site.waitActive();
    const { backup } = await makeMistake(site, active);
    await active.run(['xcatha-setup', '--change-address', '-v', '10.88.0.101', '-n', 'head', '--yes'], limit);
    await site.other(active).run(['xcatha-setup'], limit);
    const changed = await tableContents(site, active);

    t.match(await restoreTables(active, backup, '--dry-run'), { code: 0, stdout: /replace 10\.88\.0\.100/ });
    t.match(await restoreTables(active, backup), { code: 0 });
    const restored = await tableContents(site, active);
    t.match(restored.nodelist, 'lost1');
    for (const table of ['site', 'networks', 'policy']) t.equal(restored[table], changed[table], table);
    t.notMatch(Object.values(restored).join(), /10\.88\.0\.100\b/);
    t.same(await problemsOf(active), []);
  },
};

/** Runs all scenarios on a pair that is set up. */
export async function runTablesScenarios(t: Test, site: Site): Promise<void> {
  await site.waitActive();
  await site.waitServed();
  for (const [title, scenario] of Object.entries(tablesScenarios)) await t.test(title, (t) => scenario(t, site));
}
