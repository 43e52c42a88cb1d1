import { mkdirSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { join } from 'node:path';
import { type Test, test } from 'tap';
import { agent as vipAgent } from '../../agents/xcat-vip';
import { verifyCopy } from '../../lib/changes/transfer/rsync';
import { configuredResources } from '../../lib/features/drbd/installation';
import { readAcls } from '../../lib/host/files/acl';
import { findPaths } from '../../lib/host/files/find';
import { resolveHosts } from '../../lib/host/names/resolver';
import { nicAddresses } from '../../lib/host/network/addresses';
import { kernelNicName } from '../../lib/host/network/interfaces';
import { findDuplicateHost } from '../../lib/host/network/neighbours';
import { setPortRoutes } from '../../lib/host/network/port-routes';
import { readRoutes } from '../../lib/host/network/routes';
import { listeningSockets } from '../../lib/host/network/sockets';
import { readClientRecords } from '../../lib/host/nfs/client-records';
import { packageVersions } from '../../lib/host/package-versions';
import { localUnits } from '../../lib/host/programs/local-units';
import { loadUnitGraph } from '../../lib/host/programs/unit-graph';
import { isEnabledAtBoot } from '../../lib/host/programs/units';
import { sshdSettings } from '../../lib/host/sshd';
import { signaturesOn } from '../../lib/host/storage/block-device';
import { devicesAt } from '../../lib/host/storage/device-use';
import { drbdStates } from '../../lib/host/storage/drbd';
import { readFileSystemIdentity } from '../../lib/host/storage/file-system-identity';
import { sharedStorage } from '../../lib/host/storage/storage';
import { Deadline } from '../../lib/ocf/deadline';
import { thisNode } from '../../lib/pacemaker/access';
import { nodeAttributes, readAttribute } from '../../lib/pacemaker/node-attributes';
import { dumpMariadbDatabase } from '../../lib/resources/database/mariadb/dumps';
import { mariadbProvisioner } from '../../lib/resources/database/mariadb/provision';
import { postgresqlConfiguration } from '../../lib/resources/database/postgresql/dumps';
import { postgresqlProvisioner } from '../../lib/resources/database/postgresql/provision';
import { readTables } from '../../lib/resources/database/sqlite-migration';
import { findLines } from '../../lib/resources/database/tables/dump-file';
import { dnsCorrections } from '../../lib/resources/services/dns/addresses';
import { customApacheFiles } from '../../lib/resources/services/web-configuration';
import { definedNodesWithoutXcatd, readTable, readTableIfReachable } from '../../lib/xcat/client';
import { readNodeRecords } from '../../lib/xcat/records/node-record';
import { findBootFiles } from '../../lib/xcat/references/boot-files';
import { type MachineOptions, machine, type Program } from './agents/machine';

// Rule 25 of the design, for a program that succeeds and prints nothing.

const soon = () => Deadline.in(600_000);
const never = new AbortController().signal;
const silence = /printed no/;

interface Query extends MachineOptions {
  readonly program: string;
  readonly ask: () => Promise<unknown>;
  /** How the program says "none", and what the query makes of that. */
  readonly none: ReturnType<Program>;
  readonly result: unknown;
}

const postgresql = {
  files: { '/usr/bin/pg_lsclusters': '' },
  programs: { perl: () => '15\tmain\t5432\t/var/lib/postgresql/15/main\t0' },
};

const queries: Readonly<Record<string, Query>> = {
  "a command's list of addresses": {
    program: 'ip',
    ask: () => nicAddresses(soon()),
    none: '[{"ifname":"lo","addr_info":[]}]',
    result: [],
  },
  'the routes': { program: 'ip', ask: () => readRoutes(soon()), none: '[]', result: [] },
  "the corrections of named's configuration": {
    program: 'ip',
    ask: async () => (await dnsCorrections({}, soon())).size,
    none: '[]',
    result: 0,
  },
  "an interface's alternative name": {
    program: 'ip',
    ask: () => kernelNicName('enp7s0', soon()),
    none: { code: 1 },
    result: 'enp7s0',
  },
  'the listening sockets': { program: 'ss', ask: () => listeningSockets(soon()), none: 'Netid State', result: [] },
  'the state of a unit': {
    program: 'systemctl',
    ask: async () => (await localUnits(['squid'], soon()))[0].running,
    none: 'Id=squid.service\nLoadState=not-found\nActiveState=inactive',
    result: false,
  },
  'the dependencies of units': {
    program: 'systemctl',
    ask: async () => [...(await loadUnitGraph([], soon())).units.keys()],
    none: 'Id=default.target\nNames=default.target',
    result: ['default.target'],
  },
  'whether a unit starts at boot': {
    program: 'systemctl',
    ask: () => isEnabledAtBoot('named', soon()),
    none: 'static',
    result: false,
  },
  "sshd's keys": {
    program: 'sshd',
    ask: async () => (await sshdSettings([], soon())).hostKeys,
    none: 'port 22',
    result: [],
  },
  'the file system on a disk': {
    program: 'blkid',
    programs: { perl: () => undefined },
    ask: async () => (await readFileSystemIdentity({ real: '/dev/sdb' }, soon())).type,
    none: { code: 2 },
    result: undefined,
  },
  "DRBD's configured resources": {
    program: 'drbdadm',
    files: { '/etc/drbd.conf': '' },
    ask: configuredResources,
    none: { stderr: 'no resources defined!' },
    result: [],
  },
  "a table of xCAT's": {
    program: 'tabdump',
    ask: () => readTable('policy', soon()),
    none: '#priority,name',
    result: [],
  },
  'a table without xcatd': {
    program: 'tabdump',
    ask: () => readTableIfReachable('policy', soon()),
    none: '#priority,name',
    result: [],
  },
  "xCAT's nodes": { program: 'tabdump', ask: () => definedNodesWithoutXcatd(soon()), none: '#node,groups', result: [] },
  'the differences of a copy': {
    program: 'rsync',
    ask: () => verifyCopy('/install', [], { progress: () => undefined, stop: never }),
    none: '\nNumber of files: 3 (reg: 2, dir: 1)\nNumber of created files: 0\n',
    result: undefined,
  },
  'the ACLs of files': {
    program: 'getfacl',
    files: { '/usr/bin/getfacl': '' },
    ask: async () => (await readAcls(['/etc/motd'], soon())).size,
    none: ['/dev/null', '/etc/motd'].map((path) => `# file: ${path}\nuser::rw-\ngroup::r--\nother::r--\n\n`).join(''),
    result: 0,
  },
  'the clients of the NFS server': {
    program: 'perl',
    files: { '/usr/sbin/nfsdcltrack': '', '/var/lib/nfs/nfsdcltrack/main.sqlite': '' },
    ask: () => readClientRecords(soon()),
    none: 'end\n',
    result: [],
  },
  'a node attribute': {
    program: 'attrd_updater',
    ask: async () => (await readAttribute(nodeAttributes.ready, soon())).size,
    none: { code: 105, stderr: 'Could not query value of xcatha-ready: attribute does not exist' },
    result: 0,
  },
  "this node's name": { program: 'crm_node', ask: () => thisNode(), none: 'mn1', result: 'mn1' },
  "a host's addresses": { program: 'getent', ask: () => resolveHosts(['mn2'], soon()), none: { code: 2 }, result: [] },
  'the rpm packages': {
    program: 'rpm',
    files: { '/usr/bin/rpm': '' },
    ask: () => packageVersions(/^xCAT/, soon()),
    none: 'bash 0:5.1.8-9 1700000000',
    result: [],
  },
  'the deb packages, on a host that also has rpm,': {
    program: 'dpkg-query',
    files: { '/usr/bin/dpkg-query': '', '/usr/bin/rpm': '', '/var/lib/dpkg/status': 'Package: bash' },
    programs: { rpm: () => '' },
    ask: () => packageVersions(/^xcat/, soon()),
    none: 'bash 5.2 bash installed',
    result: [],
  },
  'the node records': { program: 'ls', ask: () => readNodeRecords('/shared', soon()), none: '.\n..\n', result: [] },
  'the status of a shared file': {
    program: 'stat',
    ask: async () => (await sharedStorage('/shared', soon()).run(['/usr/bin/stat', '/shared/gone'])).code,
    none: { code: 1 },
    result: 1,
  },
  'lines of a dump': { program: 'grep', ask: () => findLines('/dump', '^COPY', never), none: { code: 1 }, result: [] },
  'the boot files that name a host': {
    program: 'xargs',
    ask: () => findBootFiles(['/tftpboot'], new Map([['10.0.0.1', '10.0.0.100']]), soon()),
    none: { code: 123 },
    result: [],
  },
  'the rows to migrate from SQLite': {
    program: 'sqlite3',
    files: { '/etc/xcat/policy.sqlite': '' },
    ask: () => readTables(['policy'], soon(), never),
    none: '\x1dpolicy\n',
    result: [],
  },
  "xCAT's database in MariaDB": {
    program: 'mariadb',
    files: { '/usr/bin/mariadb': '' },
    ask: () => mariadbProvisioner.exists(soon()),
    none: 'information_schema\nmysql',
    result: false,
  },
  "xCAT's database in PostgreSQL": {
    ...postgresql,
    program: 'runuser',
    ask: () => postgresqlProvisioner.exists(soon()),
    none: 'postgres\ntemplate1',
    result: false,
  },
  "PostgreSQL's configuration files": {
    ...postgresql,
    program: 'ls',
    ask: async () => (await postgresqlConfiguration()).filter((path) => path.endsWith('.conf')),
    none: 'PG_VERSION',
    result: [],
  },
};

for (const [subject, { program, ask, none, result, ...options }] of Object.entries(queries)) {
  test(`the query for ${subject} fails if ${program} prints nothing, but not if it says none`, async (t) => {
    let reply: ReturnType<Program> = '';
    const answer: Program = (_args, input) => (/mysql\.(user|global_priv)/.test(input) ? '' : reply);
    machine(t, { ...options, programs: { ...options.programs, [program]: answer } });
    await t.rejects(ask(), silence);
    reply = none;
    t.strictSame(await ask(), result);
  });
}

test("the query for Apache's files fails if Apache prints nothing, but not if it lists none", async (t) => {
  let reply = '';
  machine(t, {
    files: { '/usr/sbin/apache2ctl': '', '/usr/sbin/httpd': '' },
    programs: { apache2ctl: () => reply, httpd: () => reply },
    units: { apache2: { processes: [] } },
  });
  await t.rejects(customApacheFiles(soon()), silence);
  reply = 'Included configuration files:';
  t.strictSame(await customApacheFiles(soon()), []);
});

test('if cat prints nothing, a shared file is empty only if test says so', async (t) => {
  machine(t, { files: { '/shared/owner.json': '{}', '/shared/empty': '' }, programs: { cat: () => '' } });
  const storage = sharedStorage('/shared', soon());
  await t.rejects(storage.read('/shared/owner.json'), silence);
  t.equal(await storage.read('/shared/empty'), '');
});

test('a dump fails if it has no text', async (t) => {
  let text = '';
  const dump: Program = () => void writeFileSync(`/etc/${text.length}.sql`, text);
  machine(t, { files: { '/usr/bin/mariadb-dump': '' }, programs: { 'mariadb-dump': dump } });
  const write = () => dumpMariadbDatabase('/etc', { file: `${text.length}.sql`, database: 'xcatdb' }, [], never);
  await t.rejects(write(), silence);
  text = '-- Dump completed';
  await t.resolves(write());
});

test('a difference that rsync lists before its statistics fails the verification', async (t) => {
  machine(t, { programs: { rsync: () => '>f.st...... Number of files: 1\n\nNumber of files: 3\n' } });
  await t.rejects(verifyCopy('/install', [], { progress: () => undefined, stop: never }), /differs \(>f.st/);
});

test("the rule for ssh's routes is deleted if ip prints nothing, but not if it lists no such rule", async (t) => {
  let rules = '';
  const batches: string[] = [];
  const ip: Program = (args, input) => (args.includes('-batch') ? void batches.push(input) : rules);
  machine(t, { programs: { ip } });
  for (rules of ['', '[]']) await setPortRoutes({ port: 22, table: 10_922 }, 4, [], soon());
  t.match(batches, [/^rule delete /]);
});

test('if wipefs prints nothing, a disk is blank only if blkid says so', async (t) => {
  let reply: ReturnType<Program>;
  machine(t, { programs: { wipefs: () => '', blkid: () => reply } });
  const partition = 'ID_PART_ENTRY_SCHEME=gpt\nID_PART_ENTRY_TYPE=0fc63daf\n';
  const notBlank = ['', 'ID_FS_TYPE=xfs', 'ID_PART_TABLE_TYPE=gpt', `ID_FS_TYPE=xfs\n${partition}`];
  for (reply of [...notBlank, { code: 8 }, { code: 2, stderr: 'error: /dev/sdb: Input/output error' }])
    await t.rejects(signaturesOn('/dev/sdb'), silence, JSON.stringify(reply));
  for (reply of [{ code: 2 }, partition]) t.strictSame(await signaturesOn('/dev/sdb'), [], JSON.stringify(reply));
});

test('an empty list from wipefs needs no blkid', async (t) => {
  machine(t, { programs: { wipefs: () => '{"signatures": []}' } });
  t.strictSame(await signaturesOn('/dev/sdb'), []);
});

test('if drbdsetup prints nothing, no resource is up only if there is no DRBD device', async (t) => {
  machine(t, {
    files: { '/proc/drbd': 'version: 8.4.11', '/sys/block/sda/ro': '0' },
    programs: { drbdsetup: () => '' },
  });
  t.strictSame(await drbdStates(soon()), []);
  mkdirSync('/sys/block/drbd0');
  await t.rejects(drbdStates(soon()), silence);
});

test('if losetup prints nothing, the loop devices of an image are found in sysfs', async (t) => {
  const files = {
    '/srv/used': '',
    '/srv/free': '',
    '/dev/loop3': '',
    '/sys/block/loop3/loop/backing_file': '/srv/used\n',
  };
  machine(t, { files, programs: { losetup: () => '' } });
  const fs = require('node:fs');
  const { statSync } = fs;
  // The machine's teardown restores it.
  fs.statSync = (path, options) =>
    path === '/dev/loop3' ? { isBlockDevice: () => true, rdev: 0x703n } : statSync(path, options);
  syncBuiltinESMExports();
  t.match(await devicesAt('/srv/used', soon()), [{ real: '/dev/loop3', numbers: '7:3' }]);
  t.strictSame(await devicesAt('/srv/free', soon()), []);
});

test('if ndisc6 gets an answer and prints nothing, ping decides whether the address is taken', async (t) => {
  let reply: ReturnType<Program> = '';
  machine(t, { programs: { ndisc6: () => reply, ping: () => '', ip: () => '' } });
  t.equal(await findDuplicateHost('fd00::100', 'eth0', soon()), 'unknown');
  reply = { code: 2 };
  t.equal(await findDuplicateHost('fd00::100', 'eth0', soon()), undefined);
});

test('a search for files fails if find prints nothing', async (t) => {
  machine(t, { programs: { find: () => '' } });
  await t.rejects(findPaths(['/install'], {}), silence);
});

test('a search for files may have no matches', async (t) => {
  const top = t.testdir({ file: '' });
  t.strictSame(await findPaths([top, join(top, 'gone')], { tests: ['-type', 'l'] }), []);
  t.strictSame(await findPaths([top], {}), [top, join(top, 'file')]);
});

test('pg_hba.conf is not replaced if base64 prints nothing, unless it is empty', async (t) => {
  let isEmpty = false;
  const runuser: Program = ([, , , program, option], input) => {
    if (program === 'test') return { code: option === '-s' && isEmpty ? 1 : 0 };
    if (input.includes('hba_file')) return '/etc/postgresql/15/main/pg_hba.conf';
    return input.includes('password_encryption') ? 'md5' : '';
  };
  const mn1 = machine(t, { ...postgresql, programs: { ...postgresql.programs, runuser, chown: () => '' } });
  const isReplaced = () => mn1.changes().some((change) => change.includes(' mv '));
  await t.rejects(postgresqlProvisioner.dropAddress('10.0.0.100', soon()), silence);
  t.equal(isReplaced(), false);
  isEmpty = true;
  await postgresqlProvisioner.dropAddress('10.0.0.100', soon());
  t.equal(isReplaced(), true);
});

const vip = { ip: '10.0.0.100', set_hostname: 'false', set_nameserver: 'false' };
const success = { code: 0, reason: '' };

/** A host on which `ip` works, but prints nothing. `held` has its addresses besides 10.0.0.1, with their labels. */
function hostWithSilentIp(t: Test) {
  const host = { held: new Map<string, string>(), hasLink: true, canDelete: true };
  const all = () => [['10.0.0.1', 'eth0'], ...host.held];
  const publish = () => {
    const leaves = all().map(([address]) => `  |-- ${address}\n     /24 link UNICAST\n     /32 host LOCAL\n`);
    writeFileSync('/proc/net/fib_trie', `Local:\n${leaves.join('')}  |-- 10.0.0.255\n     /32 link BROADCAST\n`);
  };
  const ip: Program = ([, verb, place = '', ...words]) => {
    const [address] = place.split('/');
    if (verb === 'add') host.held.set(address, words.at(-1));
    if (verb === 'delete' && host.canDelete) host.held.delete(address);
    publish();
    return '';
  };
  const mn1 = machine(t, { files: { '/proc/net/fib_trie': '' }, programs: { ip } });
  // The machine's teardown restores it.
  os.networkInterfaces = () =>
    Object.fromEntries(
      host.hasLink ? all().map(([address, label]) => [label, [{ address, cidr: `${address}/24` }]]) : [],
    );
  syncBuiltinESMExports();
  return { host, mn1 };
}

test('xcat-vip starts and stops although ip prints nothing', async (t) => {
  const { host, mn1 } = hostWithSilentIp(t);
  t.match(await mn1.run(vipAgent, 'monitor', vip), { code: 7 });
  for (const turn of ['start', 'start again']) t.strictSame(await mn1.run(vipAgent, 'start', vip), success, turn);
  t.strictSame([...host.held], [['10.0.0.100', 'eth0:0']]);
  for (const turn of ['stop', 'stop again']) t.strictSame(await mn1.run(vipAgent, 'stop', vip), success, turn);
  t.strictSame([...host.held], []);
});

test('if ip prints nothing, stop removes an address that no start has recorded, or fails if it stays', async (t) => {
  const { host, mn1 } = hostWithSilentIp(t);
  host.held.set(vip.ip, 'eth0:0');
  host.canDelete = false;
  t.match(await mn1.run(vipAgent, 'stop', vip), { code: 1, reason: /^\[vip-stays\]/ });
  host.canDelete = true;
  t.strictSame([await mn1.run(vipAgent, 'stop', vip), host.held.size], [success, 0]);
});

test('if ip prints nothing, stop removes the recorded address from an interface without link', async (t) => {
  const { host, mn1 } = hostWithSilentIp(t);
  t.strictSame(await mn1.run(vipAgent, 'start', vip), success);
  host.hasLink = false;
  t.strictSame([await mn1.run(vipAgent, 'stop', vip), host.held.size], [success, 0]);
});

test('if ip prints nothing, each action fails for an address whose interface is unknown', async (t) => {
  const { host, mn1 } = hostWithSilentIp(t);
  host.held.set(vip.ip, 'eth0:0');
  host.hasLink = false;
  for (const action of ['monitor', 'start', 'stop'] as const)
    t.match(await mn1.run(vipAgent, action, vip), { code: 1, reason: silence }, action);
});

test('stop fails if neither ip nor /proc lists any address', async (t) => {
  const mn1 = machine(t, { programs: { ip: () => '' } });
  t.match(await mn1.run(vipAgent, 'stop', vip), { code: 1, reason: silence });
});
