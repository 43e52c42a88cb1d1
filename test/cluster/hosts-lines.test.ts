import { teardown, test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { check } from './support/check-results';
import { editors, waitSaved } from './support/editors';
import { Site } from './support/site';

// An administrator's lines in /etc/hosts, and what DNS makes of them after a move.

let site: Site;
let first: LabNode;
let second: LabNode;

teardown(() => site?.lab.down());

function editHosts(node: LabNode, script: string): Promise<string> {
  return node.run(['sed', '-i', script, '/etc/hosts']);
}

function settle(): Promise<string> {
  return first.run(['crm_resource', '--wait', '--timeout=180s'], { timeoutMs: 200_000 });
}

async function served(name: string): Promise<string> {
  return (await site.lab.outside.run(['dig', '+short', `@${site.lab.vip}`, `${name}.xl.test`])).trim();
}

/** As Ansible's blockinfile does. */
async function writeBlock(node: LabNode, line: string): Promise<void> {
  const [begin, end] = ['# BEGIN ANSIBLE MANAGED BLOCK', '# END ANSIBLE MANAGED BLOCK'];
  await editHosts(node, `$a ${begin}\\n${line}\\n${end}\n/^${begin}/,/^${end}/d`);
}

function setAliases(node: LabNode, names: string): Promise<string> {
  return editHosts(node, `s/^${site.lab.vip}\\s.*/${site.lab.vip} ${site.fullName} ${site.lab.vipHostname} ${names}/`);
}

async function conflicts(node: LabNode): Promise<string> {
  const finding = (await check(node)).find(({ id }) => id === 'names-conflicts');
  return `${finding?.state}: ${finding?.evidence}`;
}

test('changed lines, marked blocks and aliases follow the management node into DNS', async (t) => {
  site = await Site.fresh('hosts-lines', (line) => t.comment(line));
  for (const node of site.lab.nodes) await editHosts(node, '$a 10.88.0.73 pdu.xl.test pdu # rack 3');
  const mn1 = site.lab.node('mn1');
  await site.xcat(mn1, 'mkdef', 'gpu02', 'groups=all', 'mac=52:54:00:00:00:22', 'arch=x86_64', 'netboot=xnba');
  await site.xcat(mn1, 'mkdef', 'ib_sw1', 'groups=all', 'ip=10.88.0.60');
  await site.xcat(mn1, 'makehosts');
  await setAliases(mn1, 'repo');
  await site.setUp('mn1');
  await site.setUp('mn2');
  first = await site.waitActive();
  second = site.lab.node(first.name === 'mn1' ? 'mn2' : 'mn1');
  await settle();

  await editHosts(first, '$a 10.88.0.72\tnas nas.xl.test');
  for (const node of [first, second]) await writeBlock(node, '10.88.0.22 gpu02');
  await site.move(second.name).then(settle);
  await site.xcat(second, 'makedns', '-n');
  t.equal(await served('repo'), `${site.fullName}.\n${site.lab.vip}`, 'an alias from before the set-up');
  await editHosts(second, 's/^10.88.0.72/10.88.0.82/; /pdu/d');
  await setAliases(second, 'mirror');
  t.match(await second.run(['getent', '-s', 'files', 'hosts', 'ib_sw1']), '10.88.0.60');

  await site.move(first.name).then(settle);
  for (const node of [first, second]) await writeBlock(node, '10.88.0.42 gpu02');
  await site.xcat(first, 'makedns', '-n');
  await site.xcat(first, 'makedhcp', 'gpu02');
  t.strictSame([await served('nas'), await served('pdu')], ['10.88.0.82', '']);
  t.strictSame([await served('mirror'), await served('repo')], [`${site.fullName}.\n${site.lab.vip}`, '']);
  t.equal(await served('gpu02'), '10.88.0.42');
  t.match(await site.xcat(first, 'makedhcp', '-q', 'gpu02'), '10.88.0.42');
  t.match(await first.run(['getent', '-s', 'files', 'hosts', 'ib_sw1']), '10.88.0.60');
  for (const node of [first, second]) t.match(await conflicts(node), /^ok/);
});

test("check names a host's own address before and after a move, until it is corrected", async (t) => {
  await editHosts(second, 's/^10.88.0.82/10.88.0.92/');
  t.match(await conflicts(second), /^warning: .*nas is 10\.88\.0\.92 here, but 10\.88\.0\.82 on the management node/);
  await site.move(second.name).then(settle);
  t.match(await conflicts(second), /^warning: .*nas is 10\.88\.0\.92 here, but was 10\.88\.0\.82/);
  await editHosts(second, 's/^10.88.0.92/10.88.0.82/');
  t.match(await conflicts(second), /^ok/);
});

test('the path units alone save each watched file, however it is written', async (t) => {
  // The deep monitor would save an edit whose event was lost.
  await second.run(['crm_attribute', '--name=maintenance-mode', '--update=true']).then(settle);
  const records = { '/etc/hosts': 'hosts', '/etc/conserver.cf': 'service-conserver' };
  let count = 0;
  for (const [path, record] of Object.entries(records)) {
    for (const [name, editor] of Object.entries(editors)) {
      const line = `${record === 'hosts' ? '' : '# '}10.88.0.${200 + ++count} desk${count}`;
      await waitForSaveToEnd(second);
      await editor(second, path, line);
      await t.resolves(waitSaved(second, site.directory, record, line), `${path} with ${name}`);
    }
  }
  await waitForSaveToEnd(second);
  await second.writeFile('/etc/named.rfc1912.zones', '// created later\n');
  await t.resolves(waitSaved(second, site.directory, 'service-named', 'created later'), 'a new file');
});

test('a backup has an edit that nothing else has saved', async (t) => {
  await second.run(['systemctl', 'stop', 'xcatha-carry.path', 'xcatha-carry.service']);
  t.equal(await second.run(['systemctl', 'list-units', '--no-legend', 'xcatha-carry@*']), '', 'all path units stop');
  await editors['sed -i'](second, '/etc/hosts', '10.88.0.191 filer');
  await second.run(['xcatha-setup', 'backup', '/root/backups'], { timeoutMs: 300_000 });
  const list = await second.run(['sh', '-c', 'tar -xOf /root/backups/*/xcat.tar --wildcards "*luggage/hosts.json"']);
  t.match(list, '10.88.0.191 filer');
});

/** An edit in the last milliseconds of a save is left to the deep monitor. */
function waitForSaveToEnd(node: LabNode): Promise<void> {
  const state = ['systemctl', 'show', '--property=ActiveState', 'xcatha-carry.service'];
  return waitUntil(async () => !(await node.run(state)).includes('activating'), 120_000, 'the save has ended');
}
