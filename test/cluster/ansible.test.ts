import { join } from 'node:path';
import { execa } from 'execa';
import { outputFileSync, outputJsonSync } from 'fs-extra';
import tap, { test } from 'tap';
import type { LabNode } from '../lab';
import { confined } from '../lab/capabilities';
import { projectRoot } from '../lab/paths';
import { ensurePrograms } from '../lab/prerequisites';
import { freshSite, type } from './support/backup-steps';
import type { Site } from './support/site';

// The example playbook of docs/ansible. Ansible is this machine's, and runs in the network of the lab's client.

const home = tap.testdir();
const configFile = '/etc/xcatha.conf';
let site: Site;
let mn1: LabNode;
let mn2: LabNode;

/** Runs the playbook on hosts in this order. Their host_vars have the site's options, and `more`. */
async function play(hosts: readonly LabNode[], more: object = {}, ...words: string[]) {
  const { vip, vipHostname: hostname, outside } = site.lab;
  const options = { 'shared-directory': site.directory, nic: 'eth0', vip, hostname, 'tune-cluster': true, ...more };
  for (const { name } of hosts) outputJsonSync(join(home, `host_vars/${name}.json`), { xcat_mn_options: options });
  const lines = hosts.map(({ name, address }) => `${name} ansible_host=${address} ansible_user=root\n`);
  outputFileSync(join(home, 'hosts'), `[xcat_mn]\n${lines.join('')}`);
  const env = {
    LC_ALL: 'C.UTF-8',
    ANSIBLE_HOME: home,
    ANSIBLE_PIPELINING: 'true',
    ANSIBLE_PYTHON_INTERPRETER: '/usr/bin/python3',
    ANSIBLE_SSH_ARGS: `-F none -i ${home}/key -o UserKnownHostsFile=${home}/known_hosts`,
  };
  const playbook = ['ansible-playbook', '-i', join(home, 'hosts'), join(projectRoot(), 'docs/ansible/site.yml')];
  const enter = ['--net', `--target=${outside.initPid()}`];
  const { exitCode, all } = await execa(...confined(['nsenter', ...enter, ...playbook, ...words]), {
    env,
    all: true,
    reject: false,
  });
  return { code: exitCode, output: all };
}

/** The files with options, and the record of a set-up. */
const filesOf = (node: LabNode) =>
  type(node, `cat ${configFile} /run/xcatha*.conf /var/lib/xcatha/set.json 2>&-; true`);

test('two hosts boot with xCAT, and accept ssh logins of root', async (t) => {
  await ensurePrograms({ 'ansible-playbook': 'ansible-core', ssh: 'openssh-client' }, (line) => t.comment(line));
  site = await freshSite(tap, 'ansible');
  [mn1, mn2] = [site.lab.node('mn1'), site.lab.node('mn2')];
  await execa('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', join(home, 'key')]);
  const { stdout: key } = await execa('ssh-keygen', ['-y', '-f', join(home, 'key')]);
  for (const node of site.lab.nodes) {
    await node.writeFile('/root/.ssh/authorized_keys', `${key}\n`, 0o600);
    await node.run(['systemctl', 'start', 'ssh']);
  }
  const hostKeys = await site.lab.outside.run(['ssh-keyscan', '-T', '60', mn1.address, mn2.address]);
  outputFileSync(join(home, 'known_hosts'), hostKeys);
  t.equal(hostKeys.match(/ssh-ed25519/g)?.length, 2);
});

test('--check shows the warning about a wrong host order, and changes nothing', async (t) => {
  t.match(await play([mn2], {}, '--check'), { code: 0, output: /xCAT on mn2 has no nodes defined/ });
  t.equal(await filesOf(mn2), '');
});

test('refused options leave no file', async (t) => {
  t.match(await play([mn1, mn2], { nic: 'eth7' }), { code: 2, output: /eth7/ });
  for (const node of site.lab.nodes) t.equal(await filesOf(node), '', node.name);
});

test("the playbook sets up the pair with the inventory's options", async (t) => {
  t.match(await play([mn1, mn2]), { code: 0 });
  await site.waitActive('mn1');
  await site.waitServed();
  for (const node of site.lab.nodes) {
    t.match(await node.readFile(configFile), `vip = "${site.lab.vip}"\n`);
    t.match(await node.run(['xcatha-setup']), /nothing to do/, 'the file alone repeats the set-up');
  }
});

test('the xdsh commands for the running nodes are saved in a form that the shell reads', async (t) => {
  const remarks = await mn1.readFile('/root/xcatha-remarks.txt');
  const commands = remarks.match(/^ *xdsh .*/gm) ?? [];
  const printed = await type(mn1, `xdsh() { echo "$# $1"; }; ${commands.join('; ')}`);
  t.match(printed, /^(2 all\n){3}$/, 'each has a node range and one command', { remarks });
});

test('a second run changes nothing, and refused options leave the accepted file', async (t) => {
  const before = await filesOf(mn1);
  t.match(await play([mn1, mn2]), { code: 0, output: /mn1 +: ok=\d+ +changed=0 .*\nmn2 +: ok=\d+ +changed=0 / });
  t.match(await play([mn1], { 'no-such-option': 1 }), { code: 2, output: /unknown key no-such-option/ });
  t.equal(await filesOf(mn1), before);
});
