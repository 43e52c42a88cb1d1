import { type Test, teardown, test } from 'tap';
import type { LabNode } from '../lab';
import { check } from './support/check-results';
import { Site } from './support/site';

// The hosts of a running pair get another netmask, and the virtual addresses follow.

const limit = { timeoutMs: 600_000 };
const second = '10.89.0.100';

let site: Site;
let active: LabNode;
let passive: LabNode;

teardown(() => site?.lab.down());

const shell = (node: LabNode, command: string) => node.run(['sh', '-ec', command], limit);
const setUp = (node: LabNode, ...words: string[]) => node.run(['xcatha-setup', ...words, '--yes'], limit);
const prefixes = async () => (await shell(active, 'ip -o -4 address')).match(/(?<=\.100\/)\d+/g);
const finding = async (node: LabNode) => (await check(node)).find(({ id }) => id === 'group-parameters');

/** How often the cluster has started the main address, on both nodes. */
async function starts(): Promise<number> {
  const logs = await Promise.all(site.lab.nodes.map((node) => node.readFile('/var/log/pacemaker/pacemaker.log')));
  return logs.join('').match(/Result of start operation for xcat-vip on/g)?.length ?? 0;
}

async function changeHosts(from: number, to: number, nics = ['eth0', 'eth1']): Promise<void> {
  for (const node of site.lab.nodes) {
    for (const nic of nics) {
      const ip = nic === 'eth0' ? node.address : node.address.replace('.88.', '.89.');
      await shell(node, `sysctl -q net.ipv4.conf.${nic}.promote_secondaries=1`);
      await shell(node, `ip address add ${ip}/${to} dev ${nic}; ip address delete ${ip}/${from} dev ${nic}`);
    }
  }
}

/** Asserts that `change` restarts the group once, on its node, and that the set-up restarts nothing afterwards. */
async function restartsOnce(t: Test, expected: string[], change: () => Promise<unknown>): Promise<void> {
  const before = await starts();
  await change();
  t.strictSame(await prefixes(), expected);
  await site.waitServed();
  for (const node of [passive, active]) {
    await setUp(node);
    t.notMatch((await finding(node))?.evidence ?? '', /\.100 has \//);
  }
  await shell(active, 'crm_resource --wait');
  t.equal(await starts(), before + 1);
  t.notMatch(await shell(active, 'cibadmin --query --scope status'), 'fail-count-');
}

test('a new pair has no finding, and keeps its netmask while the hosts have theirs', async (t) => {
  const choices = { secondNetwork: true, words: ['--extra-vip', `${second},eth1`] };
  site = await Site.fresh('netmask', (line) => t.comment(line), choices);
  for (const { name } of site.lab.nodes) await site.setUp(name);
  active = await site.waitActive();
  passive = site.other(active);
  t.match(await finding(active), { state: 'ok' });
  t.match(await active.exec(['xcatha-setup', '-m', '23'], limit), { code: 2, stderr: /first give the hosts' own/ });
});

test("check reports the hosts' new netmask on both nodes, and a plain set-up restarts nothing", async (t) => {
  const before = await starts();
  await changeHosts(24, 23);
  for (const node of [active, passive]) {
    t.match(await finding(node), { state: 'warning', evidence: /10.88.0.100 has \/24.*; 10.89.0.100 has \/24/ });
    t.match(await node.exec(['xcatha-setup'], limit), { code: 0, stderr: /give --netmask 23/ });
  }
  t.equal(await starts(), before);
});

test('a new netmask is refused in maintenance mode', async (t) => {
  await shell(active, 'crm_attribute --name maintenance-mode --update true');
  t.match(await active.exec(['xcatha-setup', '-m', '23'], limit), { code: 2, stderr: /end the maintenance/ });
  await shell(active, 'crm_attribute --name maintenance-mode --delete; crm_resource --wait');
});

test("check's command corrects both addresses", async (t) => {
  const [command = ''] = /xcatha-setup --[^;]*/.exec((await finding(active))?.advice ?? '') ?? [];
  t.match(await shell(active, `${command} --dry-run`), 'Pacemaker restarts g-xcat');
  t.match(await active.exec(['sh', '-c', command], limit), { code: 2, stderr: /no terminal.*--yes/s });
  await restartsOnce(t, ['23', '23'], () => shell(active, `${command} --yes`));
});

test("with check's commands for the networks table, makedhcp writes one subnet, which has the gateway", async (t) => {
  await site.xcat(active, 'chdef', '-t', 'network', '-o', '10_88_0_0-255_255_255_0', 'gateway=10.88.0.254');
  const commands = (await finding(active))?.advice.match(/chdef [^;]*/g) ?? [];
  t.equal(commands.length, 2);
  for (const command of [...commands, 'makedhcp -n && makedhcp -a', 'makedns -n'])
    await site.xcat(active, 'sh', '-c', command);
  t.match(await finding(active), { state: 'ok' });
  const configuration = await active.readFile('/etc/dhcp/dhcpd.conf');
  t.strictSame(configuration.match(/subnet 10\.88\.\S+ netmask \S+/g), ['subnet 10.88.0.0 netmask 255.255.254.0']);
  t.match(configuration, /option routers +10\.88\.0\.254;/);
  await site.waitServed();
});

test('an outdated xcatha.conf does not change it back', async (t) => {
  await passive.writeFile('/etc/xcatha.conf', 'netmask = 24\n');
  t.match(await passive.exec(['xcatha-setup'], limit), { code: 2, stderr: /xcatha.conf line 1: netmask is 24 here/ });
});

test('a dotted mask in xcatha.conf of the passive node makes the prefix longer', async (t) => {
  await changeHosts(23, 24);
  await passive.writeFile('/etc/xcatha.conf', `netmask = 255.255.255.0\nextra-vip = ${second}/24,eth1\n`);
  await restartsOnce(t, ['24', '24'], () => setUp(passive));
  await passive.run(['rm', '/etc/xcatha.conf']);
});

test('after the parameter was changed with crm, the set-up works on both nodes', async (t) => {
  await changeHosts(24, 23, ['eth0']);
  await restartsOnce(t, ['23', '24'], async () => {
    await shell(active, 'crm resource param xcat-vip set cidr_netmask 255.255.254.0; crm_resource --wait');
    active = await site.waitActive();
    passive = site.other(active);
  });
});
