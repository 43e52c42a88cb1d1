import type { Test } from 'tap';
import { keysSnapshot } from '../../cluster/support/snapshots';
import { waitUntil } from '../../lab/processes';
import { type AgentNode, sharedDirectory, succeeds } from '../agent-node';
import { fault } from '../faults';
import { act, type Cases, never, startBelow, xcat } from './stage';

/** State that moves with the management node. One host simulates both nodes. */
export const carried: Cases = {
  'entries in /etc/hosts that are in no table move with the group': names,
  "root's ssh key moves with the group": rootKey,
  'a new console is served without restarting the console server': laterConsole,
};

const luggage = `${sharedDirectory}/.xcatha/luggage`;
/** Parameters that select only xcatd and DNS. */
const dns = { services: 'xcatd,named', regenerate: 'always' };
const printer = '10.88.0.77 printer printer.xl.test # room 3';

async function names(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  const own = await node.readFile('/etc/hosts');
  const resolve = (name: string) => node.run(['dig', '+short', '@10.88.0.100', name]);
  // The run with the other build has deleted this case's entries, and a start would leave them out for that reason.
  await node.run(['rm', '-f', `${luggage}/hosts-history.json`]);
  // The host where an administrator keeps a name.
  await node.writeFile('/etc/hosts', `${own}${printer}\n`);
  succeeds(t, await act(agents, 'start', dns));
  t.match(await resolve('printer.xl.test'), '10.88.0.77');
  t.match(await node.readFile(`${luggage}/hosts.json`), printer, 'the entry is saved for the next node');
  t.notMatch(await node.readFile(`${luggage}/hosts.json`), /"(127\.|10\.88\.0\.100 )/, 'common lines are not');
  t.notMatch(await node.readFile(`${luggage}/hosts.json`), 'late.xl.test', 'the next entry is not saved yet');
  await node.run(['sed', '-i', '$ a 10.88.0.78 late.xl.test', '/etc/hosts']);
  succeeds(t, await act(agents, 'stop'));
  t.equal(
    await node.readFile('/etc/hosts'),
    `${own}${printer}\n10.88.0.78 late.xl.test\n`,
    "the administrator's entries stay on this host",
  );

  // Simulate the other host, which lacks these entries, and a power cut while it is active.
  await node.writeFile('/etc/hosts', own);
  for (const end of ['stop', 'power cut']) {
    succeeds(t, await act(agents, 'start', dns));
    const text = await node.readFile('/etc/hosts');
    t.equal(text.split(printer).length, 2, 'it is there, once');
    t.match(await resolve('printer.xl.test'), '10.88.0.77', 'and in DNS');
    t.match(await resolve('late.xl.test'), '10.88.0.78', 'an entry added while the other host was active resolves too');
    t.match(await resolve('cn1.xl.test'), '10.88.0.11', 'nodes are made from the tables');
    if (end === 'stop') {
      succeeds(t, await act(agents, 'stop'));
      t.equal(await node.readFile('/etc/hosts'), own, 'byte for byte');
    } else {
      await agents.losePower();
      await startBelow(t, agents);
    }
  }
  succeeds(t, await act(agents, 'start', { ...dns, ...never }), 'after the power cut');
  t.equal((await node.readFile('/etc/hosts')).split(printer).length, 2);
  // A deleted entry must not come back at the next start.
  await node.run(['sed', '-i', '/room 3/d; /late\\.xl\\.test/d', '/etc/hosts']);
  await xcat(node, 'mkdef', '-t', 'node', 'cn9', 'groups=all');
  await node.run(['sed', '-i', '$ a 10.88.0.19 cn9', '/etc/hosts']);
  succeeds(t, await act(agents, 'stop'));
  t.equal(await node.readFile('/etc/hosts'), `${own}10.88.0.19 cn9\n`, "a node's hand-written line stays too");
  await node.writeFile('/etc/hosts', own);
  t.match(await node.readFile(`${luggage}/hosts.json`), '10.88.0.19 cn9');
  succeeds(t, await act(agents, 'start', { ...dns, ...never }));
  t.match(
    await node.readFile('/etc/hosts'),
    /^10\.88\.0\.19 cn9$/m,
    'a node without an address in the tables is carried',
  );
  t.notMatch(await node.readFile('/etc/hosts'), 'printer');
  await node.run(['sed', '-i', '/cn9/d', '/etc/hosts']);
  await xcat(node, 'rmdef', '-t', 'node', 'cn9');
  succeeds(t, await act(agents, 'stop'));

  // From before the set-up, in the form that site.FQDNfirst gives it: the node has another address by now.
  const former = `${own}10.88.0.99 cn1.xl.test cn1 \n`;
  await node.writeFile('/etc/hosts', former);
  succeeds(t, await act(agents, 'start', { ...dns, ...never }));
  const [line = 'none', ...more] = (await node.readFile('/etc/hosts')).split('\n').filter((one) => / cn1\b/.test(one));
  t.match(line, /^10\.88\.0\.11 /, 'the address is the one that the last management node had');
  t.strictSame(more, [], 'and the only one');
  succeeds(t, await act(agents, 'stop'));
  t.equal(await node.readFile('/etc/hosts'), former, 'byte for byte');
  await node.writeFile('/etc/hosts', own);
}

async function laterConsole(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  const consoles = { services: 'xcatd,conserver' };
  succeeds(t, await act(agents, 'start', consoles));
  const server = () => node.run(['systemctl', 'show', '--property=MainPID', 'conserver-server']);
  const before = await server();
  await xcat(node, 'mkdef', '-t', 'node', 'cn9', 'groups=all', 'cons=ipmi');
  await xcat(node, 'makeconservercf');
  const isServed = async () => (await node.exec(['test', '-e', '/var/log/consoles/cn9'])).code === 0;
  await waitUntil(isServed, 120_000, 'the console server has read its configuration again');
  t.equal(await server(), before, 'it was not restarted: open consoles stay');
  await xcat(node, 'rmdef', '-t', 'node', 'cn9');
  await xcat(node, 'makeconservercf');
  succeeds(t, await act(agents, 'stop', consoles));
}

async function rootKey(t: Test, agents: AgentNode): Promise<void> {
  const { node } = agents;
  const key = () => node.readFile('/root/.ssh/id_rsa');
  // xCAT was configured on this node, so compute nodes accept its key.
  const before = await keysSnapshot(node);
  succeeds(t, await act(agents, 'start'));
  t.equal(await keysSnapshot(node), before, 'an authorized key is not changed');
  t.match(
    await node.run(['stat', '-c', '%a %U', `${luggage}/root-keys.json`]),
    '600 root',
    'only root can read the saved key',
  );
  // A new key is authorized only later, without any further change to a local file.
  const makeKey = "ssh-keygen -q -t rsa -N '' -C new -f /root/.ssh/id_rsa";
  await node.run(['sh', '-c', `mkdir /root/first && mv /root/.ssh/id_rsa* /root/first && ${makeKey}`]);
  const ofRole = await key();
  const isSaved = async () => (await node.exec(['grep', '-q', ' new', `${luggage}/root-keys-coming.json`])).code === 0;
  await waitUntil(isSaved, 120_000, 'the new key is saved');
  await node.run(['cp', '/root/.ssh/id_rsa.pub', '/install/postscripts/_ssh/authorized_keys']);
  await agents.losePower();
  await startBelow(t, agents);
  succeeds(t, await act(agents, 'stop'));

  await node.run(['mv', '/root/.ssh', '/root/ssh-of-mn1']);
  await node.run(['install', '-d', '-m', '700', '/root/.ssh']);
  await node.run(['ssh-keygen', '-q', '-t', 'rsa', '-N', '', '-C', 'other', '-f', '/root/.ssh/id_rsa']);
  const others = await keysSnapshot(node);
  for (const end of ['stop', 'kill', 'power cut']) {
    succeeds(t, await act(agents, 'start', never), 'a start on the other node');
    t.equal(await key(), ofRole, "the management node's key is there");
    t.match(await node.run(['stat', '-c', '%a %U', '/root/.ssh/id_rsa']), '600 root');
    const derived = await node.run(['ssh-keygen', '-y', '-f', '/root/.ssh/id_rsa']);
    const authorized = await node.readFile('/install/postscripts/_ssh/authorized_keys');
    t.match(authorized, derived.split(' ')[1] ?? 'no key', 'compute nodes authorize the key');
    if (end === 'kill') await agents.kill('xcat-services', 'stop', {}, 1200);
    if (end === 'power cut') {
      await agents.losePower();
      await startBelow(t, agents);
    }
    succeeds(t, await act(agents, 'stop'));
    t.equal(await keysSnapshot(node), others, `${end}: the other node's own key is back, the very same file`);
  }
  await node.run(['mount', '-t', 'tmpfs', '-o', 'size=8k', 'full', '/var/lib/xcatha']);
  await node.exec(['dd', 'if=/dev/zero', 'of=/var/lib/xcatha/filler', 'bs=1k']);
  const full = {
    agent: 'xcat-services',
    situation: 'the file system of /var/lib/xcatha is full on the node that takes over',
  };
  fault(t, await act(agents, 'start'), { ...full, action: 'start', code: 0 });
  const lacking = await agents.monitor('xcat-services', {}, 0);
  fault(t, lacking, { ...full, action: 'monitor', code: 190, id: 'luggage-lost' });
  t.match(lacking.reason, /root's ssh key: ENOSPC.*; names in \/etc\/hosts: ENOSPC/);
  t.equal(await keysSnapshot(node), others, 'the own key stays');
  await node.run(['umount', '/var/lib/xcatha']);
  succeeds(t, await act(agents, 'stop'));
  t.equal(await keysSnapshot(node), others);
  const log = await node.run(['journalctl', '--no-pager', '-o', 'cat']);
  t.notMatch(log, ofRole.split('\n')[3] ?? 'no key', 'no log has it');
  await node.run(['sh', '-c', 'rm -r /root/.ssh && mv /root/ssh-of-mn1 /root/.ssh && mv /root/first/* /root/.ssh']);
  await node.run([
    'sh',
    '-c',
    'rmdir /root/first && cp /root/.ssh/id_rsa.pub /install/postscripts/_ssh/authorized_keys',
  ]);
  // With the new key still saved, the next start would take that file for overwritten.
  await node.run(['rm', `${luggage}/root-keys.json`, `${luggage}/root-keys-coming.json`]);
}
