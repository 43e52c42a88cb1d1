import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { type Test, test } from 'tap';
import { agent } from '../../../agents/xcat-services';
import { agent as sharedData } from '../../../agents/xcat-shareddata';
import { agent as vip } from '../../../agents/xcat-vip';
import { configuredExports } from '../../../lib/host/exports';
import { placeholderClient } from '../../../lib/host/nfs/client-records';
import { Deadline } from '../../../lib/ocf/deadline';
import { savedStateIn } from '../../../lib/resources/saved-state/saved-state';
import { saveInitialExports } from '../../../lib/resources/services/nfs/exports';
import { nfsChangeSaver, saveClients } from '../../../lib/resources/services/nfs/saved-clients';
import { cleanUpNfsAtBoot } from '../../../lib/resources/services/nfs/stop';
import { type Machine, machine, type Program } from './machine';

const success = { code: 0, reason: '' };
const address = { ip: '10.0.0.100', nic: 'eth0', hostname: 'xcatmn' };
const manifest = { layout: 1, set: 'our-set', database: 'sqlite', xcatVersion: '2.17', paths: ['/etc/xcat'] };
const savedClients = '/shared/.xcatha/luggage/nfs-clients.json';
const savedExports = '/shared/.xcatha/luggage/nfs-exports.json';
const onNfs3 = '1 0 8:1 / / rw - ext4 /dev/sda1 rw\n2 1 0:9 / /shared rw - nfs nas:/xcat rw,vers=3,addr=10.0.0.9\n';
const etab = '/var/lib/nfs/etab';
const monitored = (peer: string, name: string) =>
  `0100007f 000186b5 00000003 00000010 ${'0'.repeat(32)} ${peer} ${name}\n`;

const files = {
  '/etc/hosts': '127.0.0.1 localhost\n',
  '/etc/exports': '/install *(ro)\n',
  '/usr/sbin/nft': '',
  '/lib/systemd/system/nfsdcld.service': '',
  '/var/lib/nfs/nfsdcld/main.sqlite': '',
  '/var/lib/nfs/sm/.keep': '',
  '/var/lib/xcatha/set.json': '{"set":"our-set"}',
  '/shared/.xcatha/manifest.json': JSON.stringify(manifest),
  '/shared/etc/xcat/site.sqlite': '',
  '/shared/etc/xcat/policy.sqlite': '',
  '/shared/etc/xcat/nodelist.sqlite': '',
  '/shared/install/postscripts': '',
  [savedExports]: JSON.stringify({ files: { '/etc/exports': ['/install *(rw)\n'] } }),
  [savedClients]: JSON.stringify({ v4: ['0a'], v3: ['10.0.0.11'] }),
};

interface Node {
  readonly mn1: Machine;
  /** The operations on the NFS server and the packet filter since the last call. */
  steps(): string[];
  /** The NFSv4 client records. */
  readonly records: string[];
  network(action: 'start' | 'stop' | 'monitor', except?: string): Promise<unknown>;
}

/** A node with the address and the data. `rpcinfo`: what rpcbind lists. */
async function node(t: Test, more: Readonly<Record<string, string>> = {}, rpcinfo = ''): Promise<Node> {
  const steps: string[] = [];
  const records = ['ff'];
  const exportAll = () =>
    writeFileSync(
      etab,
      configuredExports()
        .map(({ path }) => `${path}\t*(rw)\n`)
        .join(''),
    );
  const programs: Record<string, Program> = {
    rpcinfo: () => rpcinfo,
    exportfs: () => {
      exportAll();
      return { code: 1, stderr: 'exportfs: Failed to stat /missing' };
    },
    nft: ([script = '']) => {
      const table = /^add table inet xcatha_nfs(\w*)/.exec(script);
      if (table) steps.push(`${script.includes('drop') ? 'block' : 'open'} ${table[1] ? 'virtual address' : 'host'}`);
      return undefined;
    },
    perl: ([, , , , mode], input) => {
      if (mode === undefined) return records.join('\n');
      records.splice(0, mode === 'replace' ? records.length : 0, ...input.split('\n').filter(Boolean));
      return undefined;
    },
    'systemd-run': (args) => {
      const directory = `${args[args.indexOf('-P') + 1]}/sm`;
      steps.push(`notify ${readdirSync(directory)} of ${args.includes('-v') ? args.at(-1) : 'host'}`);
      return undefined;
    },
    systemctl: (args, input) => {
      const before = mn1.systemd.running().length;
      const answer = mn1.systemd.systemctl(args, input);
      const change = mn1.systemd.running().length - before;
      if (change !== 0) steps.push(change > 0 ? 'start' : 'stop');
      if (change > 0) exportAll();
      if (change < 0) writeFileSync(etab, '');
      return answer;
    },
  };
  const units = { 'nfs-server': { processes: ['nfsd'], ports: [2049] } };
  const mn1 = machine(t, { files: { ...files, ...more }, units, programs });
  if (more['/etc/exports']?.includes('/home')) mn1.systemd.systemctl(['start', 'nfs-server'], '');
  t.strictSame(await mn1.run(vip, 'start', address), success);
  t.strictSame(await mn1.run(sharedData, 'start', { directory: '/shared', links: '/etc/xcat,/install' }), success);
  return {
    mn1,
    records,
    steps: () => steps.splice(0),
    network: (action, except = 'xcatd,consoles') => mn1.run(agent, action, { except }, 0, 'xcat-network'),
  };
}

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}

const saved = (path: string) => JSON.parse(readFileSync(path, 'utf8'));
const exported = () => configuredExports().map(({ path, options }) => `${path} ${options}`);

test('NFS clients are blocked from the start of the address until their records are restored, and again during the stop', async (t) => {
  const { mn1, steps, records, network } = await node(t);
  t.strictSame(steps(), ['block virtual address']);
  t.strictSame(await network('start'), success);
  t.strictSame(steps(), ['start', 'open virtual address', 'notify 10.0.0.11 of 10.0.0.100']);
  t.strictSame(records, ['0a'], "this node's old record is gone");
  t.strictSame(exported(), ['/install rw']);
  t.strictSame(await network('monitor'), success, 'although exportfs exits with 1');
  t.strictSame(await network('start'), success);
  t.strictSame(steps(), [], 'a second start leaves the server alone');

  records.push('0b');
  write('/var/lib/nfs/sm/cn2', monitored('10.0.0.12', 'xcatmn'));
  write('/etc/exports.d/images.exports', '/install/images *(ro)\n');
  for (const stop of ['the stop', 'a second stop']) {
    t.strictSame(await network('stop'), success);
    t.strictSame(saved(savedClients), { v4: ['0a', '0b'], v3: ['10.0.0.12'] }, stop);
    t.strictSame(Object.keys(saved(savedExports).files), ['/etc/exports', '/etc/exports.d/images.exports'], stop);
  }
  t.strictSame(steps().slice(0, 2), ['block virtual address', 'stop']);
  t.strictSame(exported(), []);
  t.strictSame(await mn1.run(vip, 'stop', address), success);
  t.strictSame(steps(), ['open virtual address']);
});

test("a server with the host's own exports is restarted, and keeps its own clients", async (t) => {
  const { steps, records, network } = await node(t, {
    '/etc/exports': '/install *(ro)\n/home *(rw)\n',
    '/var/lib/nfs/sm/desk': monitored('10.0.0.20', 'mn1'),
  });
  steps();
  t.strictSame(await network('start'), success);
  const start = steps();
  t.strictSame(start.slice(0, 3), ['block host', 'stop', 'start']);
  t.strictSame(start.slice(3, 5).sort(), ['open host', 'open virtual address']);
  t.strictSame(start.slice(5).sort(), ['notify 10.0.0.11 of 10.0.0.100', 'notify 10.0.0.20 of host']);
  t.strictSame(records.toSorted(), ['0a', 'ff']);

  t.strictSame(await network('stop'), success);
  t.strictSame(steps(), [
    'block virtual address',
    'block host',
    'stop',
    'start',
    'open host',
    'notify 10.0.0.20 of host',
  ]);
  t.equal(readFileSync(etab, 'utf8'), '/home\t*(rw)\n');
});

test('where lockd runs for mounts of the host, NFSv3 clients get the grace period of NFSv4', async (t) => {
  const rpcinfo = '    100021    4    tcp       0.0.0.0.150.1          nlockmgr   superuser\n';
  const { mn1, records, network } = await node(t, { '/proc/self/mountinfo': onNfs3 }, rpcinfo);
  const rules = mn1.changes().join('\n');
  t.match(rules, /locks .* elements = { 38401 }/, 'only its open connections are held');
  t.match(rules, /connections .* elements = { 111, 2049, 38401 }/, "lockd's port is blocked too");
  t.strictSame(await network('start'), success);
  t.strictSame(records, ['0a', placeholderClient]);
  t.strictSame(await network('stop'), success);
  t.strictSame(saved(savedClients).v4, ['0a']);
});

test("an NFSv4.0 client that is missing from the kernel's recovery records is saved and restored", async (t) => {
  const { records, network } = await node(t, { '/etc/exports': '/install *(ro)\n/home *(rw)\n' });
  t.strictSame(await network('start'), success);
  write('/proc/fs/nfsd/clients/3/info', 'status: confirmed\nname: "A\\x00\\x22"\nminor version: 0\n');
  write('/proc/fs/nfsd/clients/4/info', 'status: courtesy\nname: "B"\nminor version: 0\n');
  t.strictSame(await network('stop'), success);
  t.strictSame(saved(savedClients).v4, ['0a', '410022', 'ff']);
  t.strictSame(records.toSorted(), ['0a', '410022', 'ff']);
});

test('changes are saved while the node is active; clients that may still reclaim stay on the list', async (t) => {
  const grace = '/proc/fs/lockd/nlm_end_grace';
  const { network } = await node(t, { [grace]: 'N\n', '/proc/self/mountinfo': onNfs3 });
  const save = nfsChangeSaver();
  await save();
  t.strictSame(saved(savedClients).v4, ['0a'], 'not before the start');
  t.strictSame(await network('start'), success);
  write('/var/lib/nfs/sm/cn2', monitored('10.0.0.12', 'xcatmn'));
  write('/var/lib/nfs/sm/nas', monitored('10.0.0.9', 'mn1'));
  await save();
  t.strictSame(saved(savedClients).v3, ['10.0.0.11', '10.0.0.12'], 'without the server that this host mounts from');
  write(grace, 'Y\n');
  write('/etc/exports', '/install one(rw)\n');
  await save();
  t.strictSame(saved(savedClients).v3, ['10.0.0.12']);
  t.strictSame(saved(savedExports), { files: { '/etc/exports': ['/install one(rw)\n'] } });
});

test('after a crash the node exports no shared path, and announces its boot under its own name', async (t) => {
  const { mn1, network } = await node(t);
  t.strictSame(await network('start'), success);
  write('/var/lib/nfs/sm/cn2', monitored('10.0.0.12', 'xcatmn'));
  t.strictSame(await mn1.run(vip, 'stop', address), success);
  await cleanUpNfsAtBoot(['/install'], Deadline.in(5000));
  t.strictSame(exported(), []);
  t.equal(readFileSync('/var/lib/nfs/sm/cn2', 'utf8'), monitored('10.0.0.12', 'mn1'));
});

test("if an earlier release has saved no NFS state, the node's own exports and client records are used", async (t) => {
  const { records, network } = await node(t);
  for (const file of [savedClients, savedExports]) rmSync(file);
  t.strictSame(await network('start'), success);
  t.strictSame([exported(), records], [['/install ro'], ['ff']]);
});

test("with except=nfs the node's own exports are restored, and clients are unblocked", async (t) => {
  const { steps, network } = await node(t, { '/etc/exports': '#xcatha /install *(ro)\n' });
  t.strictSame(await network('start', 'xcatd,consoles,nfs'), success);
  t.strictSame(steps(), ['block virtual address', 'open virtual address']);
  t.strictSame(await network('stop', 'xcatd,consoles,nfs'), success);
  t.strictSame([exported(), steps()], [['/install ro'], []]);
});

test('files beyond the size limit do not make a stop fail, and are left as they are', async (t) => {
  const { mn1, network } = await node(t);
  t.strictSame(await network('start'), success);
  const [paths, size] = [['/etc/exports', '/etc/hosts', '/etc/resolv.conf', '/etc/nsswitch.conf'], 2 ** 28 + 1];
  for (const path of paths) truncateSync(path, size);
  for (const stop of ['the stop', 'a second stop']) {
    t.strictSame(await network('stop'), success, stop);
    t.strictSame(await mn1.run(vip, 'stop', { ip: address.ip }), success, stop);
  }
  t.strictSame(mn1.systemd.running(), []);
  t.match(mn1.log(), '/etc/exports is larger than the limit of 256 MiB');
  for (const path of paths) t.equal(statSync(path).size, size);
});

test("a stop leaves the host's own exports stopped if the shared paths cannot be taken out of /etc/exports", async (t) => {
  const { mn1, network } = await node(t, { '/etc/exports': '/install *(ro)\n/home *(rw)\n' });
  t.strictSame(await network('start'), success);
  mn1.refuse('write /etc/exports');
  t.strictSame(await network('stop'), success);
  t.strictSame([mn1.systemd.running(), readFileSync(etab, 'utf8')], [[], '']);
});

test('the cleanup at boot unexports everything, unless the server is already running', async (t) => {
  const { mn1 } = await node(t, { '/etc/exports': '#xcatha /install *(ro)\n/home *(rw)\n' });
  const unexports = async () => {
    await cleanUpNfsAtBoot(['/install'], Deadline.in(5000));
    return mn1.changes().includes('exportfs -au');
  };
  t.notOk(await unexports());
  mn1.systemd.end('nfs-server');
  t.ok(await unexports());
});

test("a node that has lost the data to another one does not overwrite that node's exports and clients", async (t) => {
  const { records, network } = await node(t);
  t.strictSame(await network('start'), success);
  const before = [savedExports, savedClients].map(saved);
  write('/shared/.xcatha/owner.json', JSON.stringify({ node: 'mn2', boot: 'other', state: 'held' }));
  write('/etc/exports.d/images.exports', '/install/images *(ro)\n');
  records.push('0b');
  await nfsChangeSaver()();
  t.strictSame(await network('stop'), success);
  t.strictSame([savedExports, savedClients].map(saved), before);
});

test("a node's own exports and its empty list of clients do not replace those that are saved", async (t) => {
  await node(t);
  const before = [savedExports, savedClients].map(saved);
  const savedState = savedStateIn('/shared', Deadline.in(60_000));
  await saveInitialExports(['/install'], savedState);
  write('/etc/exports', '#xcatha /install *(ro)\n');
  await saveClients(savedState);
  t.strictSame([savedExports, savedClients].map(saved), before);
});
