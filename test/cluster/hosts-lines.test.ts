import { teardown, test } from 'tap';
import { addressesOfName } from '../../lib/host/names/name-service';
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

/** The addresses that a node's /etc/hosts gives a name, in its order. */
async function addressesOn(node: LabNode, name: string): Promise<string[]> {
  return addressesOfName(await node.readFile('/etc/hosts'), name);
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

test("the names of the hosts' interfaces, of a floating address and on a host's line follow two moves", async (t) => {
  const nics = { [first.name]: '10.88.0.131', [second.name]: '10.88.0.132' };
  for (const node of [first, second]) {
    await node.run(['ip', 'address', 'add', `${nics[node.name]}/24`, 'dev', 'eth0']);
    await site.xcat(second, 'chdef', '-t', 'node', node.name, 'groups=mgmt', `ip=${node.address}`);
    const nic = [`nics.nicips=ib0!${nics[node.name]}`, 'nics.nichostnamesuffixes=ib0!-ib0'];
    await site.xcat(second, 'chtab', `node=${node.name}`, ...nic);
  }
  await site.xcat(second, 'makehosts');
  const floating = ['IPaddr2', 'ip=10.88.0.101', 'cidr_netmask=24', 'nic=eth0', 'meta', 'target-role=Stopped'];
  await second.run(['crm', '--force', 'configure', 'primitive', 'slurm-ip', ...floating]);
  await second.run(['crm', '--force', 'configure', 'colocation', 'slurm-with-xcat', 'inf:', 'slurm-ip', 'g-xcat']);
  await second.run(['crm', 'resource', 'start', 'slurm-ip']).then(settle);
  t.match(await second.run(['ip', 'address']), '10.88.0.101/24', 'the floating address is on the active node');

  for (const node of [first, second]) await editHosts(node, `/^${second.address}\\s/s/$/ files/\n$a 10.88.0.65 quorum`);
  await waitSaved(second, site.directory, 'hosts', '10.88.0.65 quorum');
  await editHosts(second, 's/ files$//; s/^10.88.0.82.*/& files/\n$a 10.88.0.101 slurmctl');
  await editHosts(second, '/ quorum$/d');

  const expected = {
    [`${first.name}-ib0`]: [nics[first.name]],
    [`${second.name}-ib0`]: [nics[second.name]],
    [first.name]: [first.address],
    [second.name]: [second.address],
    slurmctl: ['10.88.0.101'],
    quorum: [],
    files: ['10.88.0.82'],
  };
  for (const node of [first, second]) {
    await site.move(node.name).then(settle);
    for (const [name, addresses] of Object.entries(expected))
      t.strictSame([...new Set(await addressesOn(node, name))], addresses, `${name} on ${node.name}`);
    await site.xcat(node, 'makedns', '-n');
    for (const name of [`${first.name}-ib0`, `${second.name}-ib0`, 'slurmctl'])
      t.equal(await served(name), expected[name][0], `${name} in DNS`);
    t.match(await conflicts(node), /^ok/);
  }
  await second.run(['crm', '--force', 'configure', 'delete', 'slurm-with-xcat', 'slurm-ip']).then(settle);
});

test('a makedns -n that arrives as soon as xcatd listens keeps the compute nodes in DNS', async (t) => {
  await site.defineComputeNode(second, 'cn7', 17);
  await site.xcat(second, 'makehosts', 'cn7');
  const loop = 'until (echo >/dev/tcp/127.0.0.1/3001) 2>/dev/null && makedns -n; do sleep 0.1; done';
  for (const node of [first, second]) {
    await Promise.all([site.xcat(node, 'bash', '-c', loop), site.move(node.name).then(settle)]);
    t.equal(await served('cn7'), '10.88.0.17', `on ${node.name}`);
  }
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

test("after a removal, the aliases of the virtual address have only the host's address", async (t) => {
  await second.run(['crm_attribute', '--name=maintenance-mode', '--delete']).then(settle);
  await second.run(['xcatha-setup', 'remove', '--yes'], { timeoutMs: 600_000 });
  t.strictSame(await addressesOn(second, 'mirror'), [second.address]);
  t.strictSame([...new Set(await addressesOn(second, second.name))], [second.address]);
});

/** An edit in the last milliseconds of a save is left to the deep monitor. */
function waitForSaveToEnd(node: LabNode): Promise<void> {
  const state = ['systemctl', 'show', '--property=ActiveState', 'xcatha-carry.service'];
  return waitUntil(async () => !(await node.run(state)).includes('activating'), 120_000, 'the save has ended');
}
