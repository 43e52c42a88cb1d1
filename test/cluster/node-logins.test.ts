import { teardown, test } from 'tap';
import type { LabNode } from '../lab';
import { waitUntil } from '../lab/processes';
import { Site } from './support/site';

// The client outside is a compute node that admits only the management node's key, and only from its master's address. The stand-in has
// none of xCAT's commands that log in, so without LAB_XCAT only ssh itself is tried.

const limit = { timeoutMs: 400_000 };
const authorizedKeys = '/install/postscripts/_ssh/authorized_keys';
const ssh = 'ssh -o BatchMode=yes -o StrictHostKeyChecking=no -o ConnectTimeout=20';
const ofXcat = [
  'xdsh outside echo here',
  'psh outside echo here',
  'xdcp outside /etc/hostname /tmp/copied && xdsh outside "test -s /tmp/copied && echo here"',
  'updatenode outside -P greet',
];
const logins = [`${ssh} 10.88.0.250 echo outside: here`, ...(process.env.LAB_XCAT ? ofXcat : [])];

let site: Site;
let mn1: LabNode;
let mn2: LabNode;

teardown(() => site?.lab.down());

const shell = (node: LabNode, script: string) => node.exec(['bash', '-lc', `{ ${script}; } 2>&1`], limit);

async function failedLogins(node: LabNode): Promise<string[]> {
  const failed: string[] = [];
  for (const login of logins) {
    const { stdout } = await shell(node, login);
    if (!stdout.includes('outside: here')) failed.push(`${login}: ${stdout}`);
  }
  return failed;
}

async function sourceOf(node: LabNode, ip: string, port = 22): Promise<string> {
  return JSON.parse(await node.run(['ip', '-json', 'route', 'get', ip, 'ipproto', 'tcp', 'dport', `${port}`]))[0]
    .prefsrc;
}

async function sshRouting(node: LabNode): Promise<string> {
  return (await shell(node, '{ ip rule; ip -6 rule; ip route show table all; } | grep 10922')).stdout;
}

test('the set-up keeps the other name servers', async (t) => {
  site = await Site.fresh('node-logins', (line) => t.comment(line), { secondNetwork: true });
  [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  await mn2.run(['sh', '-c', "rm -f /root/.ssh/id_*; ssh-keygen -q -t rsa -N '' -f /root/.ssh/id_rsa"]);
  await site.xcat(mn1, 'chdef', '-t', 'site', 'nameservers=10.88.0.53');
  for (const name of ['mn1', 'mn2']) await site.setUp(name);
  await site.waitActive('mn1');
  t.match(await site.xcat(mn1, 'tabdump', 'site'), '"nameservers","10.88.0.100,10.88.0.53"');
});

test("ssh to a node comes from the virtual address, and the hosts' own connections do not", async (t) => {
  const prepare = `rm -f /etc/xCATMN; mkdir -p /run/sshd /var/log/xcat /root/.ssh; cat >/root/.ssh/authorized_keys
    ssh-keygen -A; /usr/sbin/sshd -o AllowUsers=root@${site.lab.vip}`;
  await site.lab.outside.run(['sh', '-ec', prepare], { input: await mn1.readFile(authorizedKeys) });
  await mn1.writeFile('/install/postscripts/greet', '#!/bin/sh\necho here\n', 0o755);
  await site.xcat(mn1, 'mkdef', 'outside', 'groups=all', 'ip=10.88.0.250', 'os=debian12', 'arch=x86_64');
  await site.xcat(mn1, 'makehosts', 'outside');
  t.strictSame(await failedLogins(mn1), []);
  t.equal(await sourceOf(mn1, '10.88.0.2'), '10.88.0.1', 'ssh to the other host');
  t.equal(await sourceOf(mn1, '10.88.0.250', 2049), '10.88.0.1', 'a mount');
  t.equal(await sourceOf(mn2, '10.88.0.250'), '10.88.0.2', 'the passive node');
});

test('further addresses are the source in their networks', async (t) => {
  const extra = ['--extra-vip', '10.89.0.100,eth1', '--extra-vip', 'fd00::100/64,eth0'];
  for (const [at, node] of [mn1, mn2].entries())
    await node.run(['ip', 'address', 'add', `fd00::${at + 1}/64`, 'dev', 'eth0', 'nodad']);
  await mn1.run(['xcatha-setup', '--yes', ...extra], limit);
  t.equal(await sourceOf(mn1, '10.89.0.11'), '10.89.0.100');
  t.equal(await sourceOf(mn1, 'fd00::11'), 'fd00::100');
  await mn2.run(['xcatha-setup', '--yes'], limit);
  await mn1.run(['sh', '-c', 'echo fd00::2 mn2-eth0 >>/etc/hosts']);
});

test("the monitor makes routes that are missing, as after an upgrade, also to xCAT's networks behind a router", async (t) => {
  await site.xcat(mn1, 'chtab', 'netname=far', 'networks.net=10.91.0.0', 'networks.mask=255.255.0.0');
  for (const node of [mn1, mn2]) await node.run(['ip', 'route', 'add', '10.90.0.0/15', 'via', '10.88.0.250']);
  await shell(
    mn1,
    'ip rule delete table 10922; ip route flush table 10922; rm /run/resource-agents/xcatha/ssh-exempt.json',
  );
  await shell(mn1, 'xcatha-setup check');
  await waitUntil(async () => (await sourceOf(mn1, '10.91.0.11')) === site.lab.vip, 300_000, 'the routes are back');
  t.equal(await sourceOf(mn1, '10.88.0.250'), site.lab.vip);
  t.equal(await sourceOf(mn1, '10.89.0.2'), '10.89.0.1', 'an address of the other host that only its record has');
  t.equal(await sourceOf(mn1, 'fd00::2'), 'fd00::1');
  t.equal(await sourceOf(mn1, '10.90.0.11'), '10.88.0.1', "a network that is not xCAT's");
  t.comment(await sshRouting(mn1));
});

test("overwritten authorized keys fail the drill and degrade the resource, but root's ssh keeps working", async (t) => {
  await mn1.run(['ssh-keygen', '-q', '-t', 'rsa', '-N', '', '-f', '/root/foreign']);
  await mn1.run(['cp', '/root/foreign.pub', authorizedKeys]);
  const drill = await shell(mn1, 'xcatha-failover --drill --force');
  t.comment(drill.stdout);
  t.not(drill.code, 0);
  t.match(drill.stdout, /has\s+lost\s+\/root\/.ssh\/id_rsa.pub/);
  await site.move('mn2');
  t.strictSame(await failedLogins(mn2), []);
  t.equal(await sshRouting(mn1), '', 'the passive node has no routes left');
  const status = await shell(mn2, 'xcatha-setup status');
  t.comment(status.stdout);
  t.not(status.code, 0);
  t.match(status.stdout, 'root-key-unlisted');
});

test("a removal leaves no routes, and keeps root's key and the other name servers", async (t) => {
  const key = await mn2.readFile('/root/.ssh/id_rsa');
  for (const node of [mn2, mn1]) await node.run(['xcatha-setup', 'remove', '--yes'], limit);
  t.equal(await sshRouting(mn2), '');
  t.equal(await mn2.readFile('/root/.ssh/id_rsa'), key);
  t.match(await site.xcat(mn2, 'tabdump', 'site'), '"nameservers","10.88.0.2,10.88.0.53"');
});
