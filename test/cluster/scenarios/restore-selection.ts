import type { Test } from 'tap';
import type { LabNode } from '../../lab';
import { commandsMatching } from '../../lab/command-lines';
import { limit, type } from '../support/backup-steps';
import type { Scenarios, Site } from '../support/site';
import { backUp, printedCommands, restoreTables, sql, tableContents, textLiteral } from '../support/table-steps';

// What `restore --tables` prints, and its filters, on a running pair.

const destination = '/root/selection-backups';

/** Runs a restore that must succeed, and returns all that it has printed. */
async function restore(node: LabNode, backup: string, ...flags: string[]): Promise<string> {
  const { code, stdout, stderr } = await restoreTables(node, backup, ...flags);
  if (code !== 0) throw new Error(`the restore exited with ${code}: ${stdout}${stderr}`);
  return stderr + stdout;
}

function undo(node: LabNode, output: string): Promise<string> {
  return type(node, printedCommands(output, /^xcatha-setup restore/)[0] ?? 'false');
}

const selectionScenarios: Scenarios = {
  async 'the plan names what changes, and no secret'(t, site) {
    const active = await site.waitActive();
    for (const number of [12, 13]) await site.defineComputeNode(active, `cn${number}`, number);
    const name = textLiteral(site, Buffer.from('jörg'));
    await sql(site, active, 'nodelist', `INSERT INTO nodelist (node, ${groupsColumn(site)}) VALUES (${name}, 'other')`);
    const backup = await backUp(active, destination);
    await site.xcat(active, 'rmdef', 'cn12');
    await sql(site, active, 'nodelist', `DELETE FROM nodelist WHERE node = ${name}`);
    await site.xcat(active, 'chdef', 'cn13', 'mac=52:54:00:00:01:13');
    await site.xcat(active, 'chdef', 'cn1', 'status=booted');
    await site.xcat(active, 'chtab', 'key=ipmi', 'passwd.username=admin', 'passwd.password=sesame');
    await site.xcat(active, 'chdef', '-t', 'site', 'snmpc=sesame');

    const plan = await restore(active, backup, '--dry-run');
    t.comment(plan);
    t.match(plan, 'nodes that return: cn12,jörg (2)');
    t.match(plan, 'nodes that change, other than in their status: cn13 (1)');
    t.match(plan, 'table mac: 1 added, 1 changed, 0 removed');
    t.match(plan, 'removed in passwd: ipmi/admin');
    t.match(plan, / in site: snmpc$/m);
    t.notMatch(plan, 'sesame');

    const output = await restore(active, backup, '--only-nodes', 'jörg');
    t.match(output, 'nodes that return: jörg (1)');
    t.match(await undo(active, output), 'nodes that disappear: jörg (1)');
  },

  async 'a deleted group returns, later changes stay, and the undo takes back only that'(t, site) {
    const active = await site.waitActive();
    for (const number of [21, 22]) {
      await site.defineComputeNode(active, `gpu${number}`, number);
      await site.xcat(active, 'chdef', `gpu${number}`, 'groups=all,gpu');
    }
    await site.xcat(active, 'chtab', 'node=gpu', 'noderes.installnic=eth7');
    const backup = await backUp(active, destination);
    await site.xcat(active, 'rmdef', 'gpu21,gpu22');
    await sql(site, active, 'noderes', "DELETE FROM noderes WHERE node = 'gpu'");
    await site.defineComputeNode(active, 'late1', 22);
    await site.xcat(active, 'chdef', 'late1', 'groups=all,gpu');
    await site.xcat(active, 'chtab', 'key=system', 'passwd.username=root', 'passwd.password=later');
    await site.xcat(active, 'chdef', 'cn1', 'mac=52:54:00:00:01:11');
    const mistaken = await tableContents(site, active);

    for (const flags of [
      ['--only-nodes', 'gpu,gpu[21-23]'],
      ['--only-nodes', ''],
      ['--only-tables', 'mac,macs'],
    ])
      t.match(
        await restoreTables(active, backup, ...flags),
        { code: 2, stderr: /gpu23|one name|macs/ },
        flags.join(' '),
      );
    const whole = await active.exec(['xcatha-setup', 'restore', backup, '--only-nodes', 'gpu', '--yes'], limit);
    t.match(whole, { code: 2, stderr: 'need --tables' });
    t.same(await tableContents(site, active), mistaken, 'a refusal changes nothing');

    const output = await restore(active, backup, '--only-nodes', 'gpu');
    t.comment(output);
    t.match(output.replace(/\s+/g, ' '), '10.88.0.22 (late1 and gpu22)');
    t.match(output.replace(/\s+/g, ' '), '52:54:00:00:00:22 (late1 and gpu22)');
    t.notMatch(output, '10.88.0.61', 'a BMC that nodes have always shared is no conflict');
    t.match(await site.xcat(active, 'lsdef', 'gpu21', '-i', 'installnic,ip'), /installnic=eth7\s+ip=10\.88\.0\.21/);
    const others = (tables: Record<string, string>) =>
      Object.values(tables).map((rows) => rows.split('\n').filter((row) => !row.startsWith('gpu')));
    t.same(others(await tableContents(site, active)), others(mistaken), 'all other rows stay');
    t.match(await restore(active, backup, '--only-nodes', 'gpu[21-22]'), /^nothing to do/m);

    await site.xcat(active, 'chdef', 'late1', 'ip=10.88.0.24');
    await undo(active, output);
    const hosts = mistaken.hosts.replace('10.88.0.22', '10.88.0.24');
    t.same(await tableContents(site, active), { ...mistaken, hosts }, 'the undo keeps a later change');

    const copies = `stat -c %a ${site.directory}/.xcatha/kept/tables-*/* ${backup}/* | sort -u`;
    t.equal(await type(active, copies), '600\n', 'the copies have the modes of a backup');
  },

  async 'the range of a wrong rmdef brings its nodes back, and so does a list with a name on each line'(t, site) {
    const active = await site.waitActive();
    for (const number of [51, 52, 53]) await site.defineComputeNode(active, `r1n${number}`, number);
    const saved = await tableContents(site, active);
    const backup = await backUp(active, destination);
    await site.xcat(active, 'rmdef', 'r1n51-r1n53');
    const mistaken = await tableContents(site, active);

    const output = await restore(active, backup, '--only-nodes', 'r1n51\r\nr[1]n[52,53]\r\n');
    t.same(await tableContents(site, active), saved);
    await undo(active, output);
    t.same(await tableContents(site, active), mistaken, 'the undo runs as printed');
    await restore(active, backup, '--only-nodes', 'r1n51-r1n53');
    t.same(await tableContents(site, active), saved);
  },

  async 'one table goes back'(t, site) {
    const active = await site.waitActive();
    const saved = await tableContents(site, active);
    const backup = await backUp(active, destination);
    await site.xcat(active, 'chtab', 'key=system', 'passwd.username=root', 'passwd.password=wrong');
    await site.xcat(active, 'rmdef', 'late1');
    const mistaken = await tableContents(site, active);
    const output = await restore(active, backup, '--only-tables', 'passwd');
    t.same(await tableContents(site, active), { ...mistaken, passwd: saved.passwd });
    await site.xcat(active, 'rmdef', 'cn13');
    const later = await tableContents(site, active);
    await undo(active, output);
    t.same(await tableContents(site, active), { ...later, passwd: mistaken.passwd });
  },

  async 'the printed commands give DNS and DHCP the restored key'(t, site) {
    const active = await site.waitActive();
    const shell = (line: string) => site.xcat(active, 'sh', '-c', line);
    const removeKey = () => sql(site, active, 'passwd', "DELETE FROM passwd WHERE username = 'xcat_key'");
    const backup = await backUp(active, destination);
    await removeKey();
    t.notMatch(await restore(active, backup), /makedns -n|makedhcp -n/, 'servers that have it need nothing');

    await removeKey();
    await shell('makedns -n && makedhcp -n');
    t.match(await restore(active, backup, '--dry-run'), 'DHCP has another omapi key');
    const output = await restore(active, backup);
    t.comment(output);
    await site.defineComputeNode(active, 'keyed1', 41);
    await shell('makehosts keyed1; makedns keyed1; true');
    t.equal(await site.client.resolve(`keyed1.${site.lab.domain}`), '', 'DNS refuses the restored key');

    const commands = commandsMatching(output, /make(dns|dhcp) -n/);
    t.equal(commands.length, 2);
    for (const command of commands) await shell(command);
    t.match(await shell('find /root/xcat-before.* -name named.conf -o -name dhcpd.conf'), /named.*dhcpd|dhcpd.*named/s);
    await site.defineComputeNode(active, 'keyed2', 42);
    await shell('makehosts keyed2 && makedns keyed2 && makedhcp keyed2');
    t.equal(await site.client.resolve(`keyed2.${site.lab.domain}`), '10.88.0.42');
    t.match(await shell('makedhcp -q keyed2'), '10.88.0.42');
  },
};

const serverScenarios: Scenarios = {
  async 'the dump of xCAT names no database'(t, site) {
    const active = await site.waitActive();
    const dumps = `${await backUp(active, destination)} $(ls -d ${site.directory}/.xcatha/kept/tables-* | tail -1)`;
    const selecting = "'^(USE|.connect|(CREATE|DROP|ALTER) DATABASE) '";
    const counts = await type(active, `for one in ${dumps}; do grep -cE ${selecting} $one/database.sql; done; true`);
    t.equal(counts, '0\n0\n');
  },
};

function groupsColumn(site: Site): string {
  return site.engine.name === 'mariadb' ? '`groups`' : '"groups"';
}

/** Runs all scenarios on a pair that is set up. */
export async function runSelectionScenarios(t: Test, site: Site): Promise<void> {
  await site.waitActive();
  await site.waitServed();
  const scenarios = { ...selectionScenarios, ...(site.engine.name !== 'sqlite' && serverScenarios) };
  for (const [title, scenario] of Object.entries(scenarios)) await t.test(title, (t) => scenario(t, site));
}
