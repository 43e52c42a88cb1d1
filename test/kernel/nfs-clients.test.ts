import { readFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import type { Lab, LabNode } from '../lab';
import { labFile } from '../lab/paths';
import { waitUntil } from '../lab/processes';
import { assertConfined, guestSite, installNftStandIn, refusalsOfData, setUpPair, slowMonitors } from './support';

// mn1 also exports a /home of its own. mn2 exports nothing of its own, but has an NFSv3 mount, which keeps its lockd running.

const extraVip = '10.88.0.101';
const storageAddress = '10.88.0.33';
const options = '*(rw,no_root_squash,sync,no_subtree_check)';
const limitMs = 90_000;

/** Mounts by their names: the address, the directory, and the options. */
type Mounts = Readonly<Record<string, readonly [string, string, string]>>;

test('NFS clients get no error and keep their locks through moves and a power cut', async (t) => {
  const lab = await setUp(t);
  await trim(lab);
  const [mn1, mn2, client] = machinesOf(lab);
  const { vip, vipHostname } = lab;
  const shared: Mounts = {
    v3: [vipHostname, '/install', 'vers=3'],
    'v3-extra': [extraVip, '/tftpboot', 'vers=3'],
    'v4.0': [vip, '/install', 'vers=4.0'],
    'v4.2': [vip, '/install', 'vers=4.2'],
    later: [vip, '/install/later', 'vers=3'],
  };
  const own: Mounts = { 'home-v3': [mn1.address, '/home', 'vers=3'], 'home-v4.1': [mn1.address, '/home', 'vers=4.1'] };
  const all = { ...shared, ...own };

  t.notMatch(await mn2.readFile('/etc/exports'), /^\//m, 'the passive node has no export of a shared path');

  await mn1.run(['mkdir', '-p', '/install/later', '/etc/exports.d']);
  await mn1.writeFile('/etc/exports.d/later.exports', `/install/later ${options}\n`);
  await mn1.exec(['exportfs', '-ra']);
  await startClient(client, { ...all, mounts: [vip, '/tftpboot', 'vers=3,mountproto=tcp,nolock,nosharecache'] });
  await served(t, 'at first', client, [mn1, all]);

  await move(lab, 'mn2');
  await served(t, 'after a move', client, [mn2, shared], [mn1, own]);
  t.match(await mn1.run(['exportfs']), /^\/home\s+<world>\n\/missing\s+<world>\n?$/, 'mn1 exports only its own paths');

  await move(lab, 'mn1');
  await served(t, 'after the move back', client, [mn1, all]);
  t.equal(await mn2.readFile('/var/lib/nfs/etab'), '', 'mn2 exports nothing');
  t.same(await lab.fencings(), [], 'no open file has kept the file system busy');

  await mn1.powerCut();
  await lab.cluster.waitActive('xcat-network', { node: 'mn2' });
  await served(t, 'after a power cut', client, [mn2, shared]);

  // With --prefer, too, the group stays where it is.
  await mn1.boot();
  await served(t, 'after the boot of the old node', client, [mn2, shared], [mn1, own]);
  t.notMatch(await mn1.run(['exportfs']), /install|tftpboot/, 'it exports no shared path');
  t.strictSame(await refusalsOfData(lab), [], 'the current data was never refused');
  await assertConfined(t, lab);
});

function machinesOf({ machines }: Lab) {
  return machines as [LabNode, LabNode, LabNode];
}

async function setUp(t: Test): Promise<Lab> {
  const words = ['--prefer', 'mn1', '--extra-vip', `${extraVip},eth0`];
  const site = await guestSite(t, 'nfs-clients', { storage: 'disk', others: ['client'], words });
  const { lab } = site;
  const [mn1, mn2, client] = machinesOf(lab);
  for (const node of lab.nodes) await installNftStandIn(node);
  await Promise.all([exportHome(mn1), mountFrom(client, mn2)]);
  await client.run(['sh', '-c', `echo ${lab.vip} ${lab.vipHostname} >>/etc/hosts`]);
  await slowMonitors(await setUpPair(site));
  await site.waitActive('mn1');
  return lab;
}

/** Shortens the failovers: the grace period is 45 s, and of the services only DNS and NFS move. */
async function trim({ nodes }: Lab): Promise<void> {
  for (const node of nodes) {
    await node.writeFile('/etc/nfs.conf.d/grace.conf', '[nfsd]\ngrace-time=45\nlease-time=30\n');
    await node.run(['sync']);
  }
  const set = (resource: string, name: string, value: string, ...more: string[]) =>
    nodes[0]?.run(['crm_resource', '-r', resource, '--set-parameter', name, '--parameter-value', value, ...more]);
  await set('xcat-db', 'target-role', 'Stopped', '--meta');
  await set('xcat-network', 'except', 'xcatd,consoles,dhcpd,http,tftp,ntp');
}

async function move(lab: Lab, to: string): Promise<void> {
  await lab.node(to).run(['crm_resource', '-r', 'g-xcat', '--move', '--node', to]);
  await lab.cluster.waitActive('xcat-network', { node: to });
  await lab.node(to).run(['crm_resource', '-r', 'g-xcat', '--clear']);
}

function install(node: LabNode, program: string, path: string): Promise<void> {
  return node.writeFile(path, readFileSync(labFile(program), 'utf8'), 0o755);
}

/** The export of a missing path makes exportfs exit with 1. */
async function exportHome(node: LabNode): Promise<void> {
  await node.writeFile('/etc/exports', `${await node.readFile('/etc/exports')}/home ${options}\n/missing ${options}\n`);
  await node.run(['systemctl', '--quiet', 'enable', '--now', 'nfs-server']);
}

async function mountFrom(server: LabNode, node: LabNode): Promise<void> {
  await server.writeFile('/etc/exports', `/srv ${options}\n`);
  await server.run(['ip', 'address', 'add', `${storageAddress}/24`, 'dev', 'eth0']);
  await server.run(['systemctl', 'start', 'nfs-server']);
  await node.run(['mount', '-o', 'vers=3', `${storageAddress}:/srv`, '/mnt']);
}

async function startClient(client: LabNode, mounts: Mounts): Promise<void> {
  await install(client, 'nfs-client.py', '/root/nfs-client.py');
  const words = Object.entries(mounts).map(([name, [server, path, how]]) => `${name}=${server}:${path},${how}`);
  await client.run(['systemd-run', '--unit=nfs-client-work', '/root/nfs-client.py', ...words]);
}

/** Asserts that the client goes on working, that nobody else can take its locks on these servers, and that it has seen no error. */
async function served(t: Test, when: string, client: LabNode, ...servers: [LabNode, Mounts][]): Promise<void> {
  const names = [...servers.flatMap(([, mounts]) => Object.keys(mounts)), 'mounts'];
  const rounds = async () => {
    const { stdout } = await client.exec(['sh', '-c', 'cd /run/nfs-client && grep -c "" "$@"', 'sh', ...names]);
    return new Map(stdout.split('\n').map((line) => [line.split(':')[0], Number(line.split(':')[1])]));
  };
  const before = await rounds();
  const stalled = async () => {
    const now = await rounds();
    return names.filter((name) => (now.get(name) ?? 0) < (before.get(name) ?? 0) + 2);
  };
  t.same(await settled(stalled), [], `${when}: every mount works`);
  for (const [server, mounts] of servers) {
    const files = Object.entries(mounts).map(([name, [, path]]) => `${path}/${name}`);
    t.same(await settled(() => unlocked(server, files)), [], `${when}: ${server.name} has the client's locks`);
  }
  t.equal(await client.readFile('/run/nfs-client/log'), '', `${when}: the client has seen no error`);
  const complaints = (await client.run(['dmesg'])).match(/.*(failed to reclaim|reclaim failed|lost \d+ locks).*/gi);
  t.equal(complaints, null, `${when}: its kernel has lost no lock`);
}

/** Waits for a list to become empty, and returns what remains. */
async function settled(list: () => Promise<string[]>): Promise<string[]> {
  const isEmpty = async () => (await list()).length === 0;
  return waitUntil(isEmpty, limitMs, 'nothing is left').then(() => [], list);
}

/**
 * The files that a process on the server could lock. It only asks, because the client may not have reclaimed its lock yet. Opening a file
 * for writing recalls a delegation, under which the client keeps its lock to itself.
 */
async function unlocked(server: LabNode, files: readonly string[]): Promise<string[]> {
  const script = `
import fcntl, struct, sys
for path in sys.argv[1:]:
    answer = fcntl.fcntl(open(path, 'r+'), fcntl.F_GETLK, struct.pack('hhqqi', fcntl.F_WRLCK, 0, 0, 0, 0))
    if struct.unpack('hhqqi', answer)[0] == fcntl.F_UNLCK: print(path)`;
  return (await server.run(['python3', '-c', script, ...files])).split('\n').filter(Boolean);
}
