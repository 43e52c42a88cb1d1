import { type Test, teardown, test } from 'tap';
import type { LabNode } from '../lab';
import { defineImage, provision } from './sites/diskless-image';
import { check } from './support/check-results';
import { guideBlocks } from './support/guide-commands';
import { Site } from './support/site';

// A pair on PostgreSQL moves to another network, by the commands of docs/addresses.md.

const limit = { timeoutMs: 600_000 };
const [oldIp, newIp] = ['10.88.0.100', '10.77.0.100'];
const inLab = (line: string) =>
  line
    .replaceAll('10.0.0.100', oldIp)
    .replace('fence_ipmilan', 'fence_lab')
    .replace(/^ *xcatha-setup.*/, '$& --yes');
const [promote = [], moveNodes = [], moveDevices = [], stop = [], start = [], retire = []] = guideBlocks(
  '../addresses.md',
  'Moving to another network',
).map((block) => block.map(inLab));

let site: Site;
let active: LabNode;
let passive: LabNode;
let known: string[];

teardown(() => site?.lab.down());

const shell = (command: string, node = active) => site.xcat(node, 'sh', '-ec', `exec 2>&1; ${command}`);
const attempt = (command: string) => active.exec(['sh', '-c', command], limit);
const dig = async (server: string, ...words: string[]) =>
  (await site.lab.outside.exec(['dig', '+short', '+tries=2', `@${server}`, ...words])).stdout.trim();
const bootServers = async () => [
  ...new Set((await shell('cat /tftpboot/xcat/xnba/nodes/cn1')).match(/10\.\d+\.0\.\d+/g)),
];

async function follow(t: Test, lines: readonly string[], node = active): Promise<void> {
  for (const line of lines) t.comment(await shell(line, node));
}

/** The resources, constraints and tables, whatever the order and the ids of their parts. */
async function configuration(): Promise<string[]> {
  const text = await shell('cibadmin -Q -o resources; cibadmin -Q -o constraints; tabdump site; tabdump networks');
  return text
    .replace(/<nvpair id="[^"]*"/g, '')
    .split('\n')
    .sort();
}

/** The findings of check on both nodes, except those that the pair had before any change. */
async function findings(): Promise<string[]> {
  const found = (await Promise.all(site.lab.nodes.map(check))).flat();
  const added = found.filter(({ id, state }) => !/^(ok|skipped)$/.test(state) && !known.includes(id));
  return added.map(({ id, evidence }) => `${id}: ${evidence}`);
}

/** Asserts that xCAT and its name are at `main`, that each of `further` answers too, and that no resource has failed. */
async function serves(t: Test, main: string, ...further: string[]): Promise<void> {
  for (const ip of [main, ...further]) t.equal(await dig(ip, site.fullName), main, `DNS at ${ip}`);
  t.match(await shell('lsxcatd -a; tabdump site'), new RegExp(`dbhost=${main}\n[^]*^"master","${main}"`, 'm'));
  t.notMatch(await shell('cibadmin --query --scope status'), 'fail-count-');
}

async function move(): Promise<void> {
  [active, passive] = [await site.move(passive.name), active];
}

test('an address in another network must be added first', async (t) => {
  const choices = { engine: 'postgresql', movedBy: 'setup', fencedBy: 'setup', secondNetwork: true } as const;
  site = await Site.fresh('new-network', (line) => t.comment(line), choices);
  for (const { name } of site.lab.nodes) await site.setUp(name);
  active = await site.waitActive();
  passive = site.other(active);
  await defineImage(site, active);
  await provision(site, active, 'cn1');
  known = [];
  known = (await findings()).map((text) => text.replace(/:.*/s, ''));
  const { code, stderr } = await attempt('xcatha-setup --change-address -v 10.89.0.100 --yes');
  t.equal(code, 2);
  t.match(stderr, /^ +xcatha-setup --extra-vip 10.89.0.100,eth1$/m);
});

test('a change to another interface that is killed after the restart is rolled back', async (t) => {
  await shell('xcatha-setup --extra-vip 10.89.0.100,eth1,next');
  const before = await configuration();
  const restarted = `cibadmin -Q -o constraints | grep -q ${oldIp}-after-vip && crm_resource --wait`;
  const change = 'xcatha-setup --change-address -v 10.89.0.100 --yes';
  const script = `${change} & while kill -0 $! && ! cibadmin -Q -o constraints | grep -q after-vip; do sleep 0.1; done`;
  t.comment(await shell(`${script}; kill -9 $!; ${restarted}`));
  t.match(await shell('ip -o -4 address'), /eth0 +inet 10.88.0.100\/24.*eth1 +inet 10.89.0.100\/24/s);
  t.match(await shell('lsxcatd -a'), 'dbhost=10.89.0.100');
  await follow(t, ['xcatha-setup rollback --yes']);
  t.strictSame(await configuration(), before);
  await serves(t, oldIp, '10.89.0.100');
  await shell('xcatha-setup retire --extra-vip 10.89.0.100 --yes');
});

test('the new address becomes the main one once the database can admit both hosts', async (t) => {
  for (const node of site.lab.nodes)
    await shell(`ip address add ${node.address.replace('.88.', '.77.')}/24 dev eth0`, node);
  await site.lab.outside.run(['ip', 'address', 'add', '10.77.0.254/24', 'dev', 'eth0']);
  await follow(t, promote.slice(0, 1));
  t.match(await attempt(promote[1] ?? ''), { code: 2, stderr: new RegExp(`must admit ${passive.name}`) });
  await shell('xcatha-setup', passive);
  await follow(t, promote);
  await serves(t, newIp, oldIp);
  t.strictSame(await bootServers(), [oldIp], 'a node that has not moved keeps its server');
});

test('the other node takes over both addresses, also before its set-up', async (t) => {
  await move();
  await serves(t, newIp, oldIp);
  await follow(t, ['xcatha-setup']);
  t.strictSame(await findings(), []);
  t.match(await shell('xcatha-setup'), 'nothing to do');
});

test('the nodes, the fencing devices and corosync move, and the old address is retired', async (t) => {
  await follow(t, [...moveNodes, ...moveDevices]);
  t.strictSame(await bootServers(), [newIp]);
  t.equal(await shell('crm_resource --resource fence-mn1 --get-parameter ip'), '10.77.1.1\n');
  for (const node of [passive, active]) await follow(t, stop, node);
  for (const node of site.lab.nodes) {
    for (const file of ['/etc/corosync/corosync.conf', '/etc/hosts'])
      await node.writeFile(file, (await node.readFile(file)).replace(/10\.88\.0\.([12])\b/g, '10.77.0.$1'));
    await shell(`ip address delete ${node.address}/24 dev eth0`, node);
  }
  await Promise.all(site.lab.nodes.map((node) => follow(t, start, node)));
  active = await site.waitActive();
  passive = site.other(active);
  await serves(t, newIp);
  for (const node of [active, passive]) await follow(t, retire, node);
  const places = '/etc/hosts /etc/resolv.conf /etc/xcat/cfgloc /etc/dhcp/dhcpd.conf /etc/bind/named.conf /tftpboot';
  const listed = 'tabdump site; tabdump networks; tabdump noderes; cibadmin -Q -o configuration; ip -o address';
  t.equal(await shell(`(grep -rsI '' ${places}; ${listed}) | grep -wF ${oldIp} || true`), '');
  await move();
  await serves(t, newIp);
  t.strictSame(await findings(), []);
});

test('within one network, the old address stays and the nodes are sent to the new one', async (t) => {
  // An arbiter that was added by the commands of check names no interface.
  await shell('crm_resource --resource fence-xcatha --delete-parameter nic');
  await follow(t, ['xcatha-setup --extra-vip 10.77.0.101,eth0', 'xcatha-setup --change-address -v 10.77.0.101 --yes']);
  await shell('xcatha-setup', passive);
  await serves(t, '10.77.0.101', newIp);
  t.strictSame(await bootServers(), ['10.77.0.101']);
  t.strictSame(await findings(), []);
});
