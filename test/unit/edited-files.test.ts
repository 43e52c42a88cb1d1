import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import * as os from 'node:os';
import { dirname } from 'node:path';
import { type Test, test } from 'tap';
import { putCfgloc } from '../../lib/commands/setup/steps/database';
import { changedFiles, readConfigFiles, writeConfigFiles } from '../../lib/host/files/config-files';
import { readLocalFile } from '../../lib/host/files/local-file';
import {
  applySetting,
  hostsSetting,
  nsswitchSetting,
  resolvSetting,
  undoNameEdits,
} from '../../lib/host/names/name-service';
import { resetNotifyHostname } from '../../lib/host/nfs/lock-holders';
import { run } from '../../lib/host/programs/run';
import { setSelfCommand } from '../../lib/host/programs/self';
import { sharedStorage } from '../../lib/host/storage/storage';
import { Deadline } from '../../lib/ocf/deadline';
import { installSavedLines } from '../../lib/resources/saved-state/hosts-entries';
import { fixLogrotateRule } from '../../lib/resources/services/console-logs';
import { editSharedFile } from '../../lib/resources/services/data/peer-addresses';
import { restoreFile } from '../../lib/resources/services/data/restore';
import { replaceHosts, type SettingsReader } from '../../lib/resources/services/data/settings';
import { renameInterfaces } from '../../lib/resources/services/dhcp/interface-names';
import { iscSettings } from '../../lib/resources/services/dhcp/isc-conf';
import { keaSettings } from '../../lib/resources/services/dhcp/kea-conf';
import { namedSettings } from '../../lib/resources/services/dns/listen-on';
import { revertExports, withdrawExports } from '../../lib/resources/services/nfs/exports';
import { replaceCfglocHost } from '../../lib/xcat/cfgloc';
import { replaceServersInFiles } from '../../lib/xcat/references/boot-files';
import { readdressCommands } from '../../lib/xcat/references/running-nodes';
import { compiledProgram, recordingLog } from './support';

// Every file of a site's that xcatha edits, or prints a command to edit. In all texts here, each character is one byte.

const lib = '../../lib';
/** Where programs other than Node find this test's /etc. */
const privateRoot = process.env.PRIVATE_ROOT;
const vip = '10.0.0.100';
const exchange = new Map([['10.0.0.1', vip]]);
const soon = () => Deadline.in(60_000);

/** Latin-1, UTF-8, a cut-off UTF-8 sequence, and the bytes that are white space only in Latin-1. */
const oddBytes = 'J\xfcrgen J\xc3\xb6rg \xe2\x82 \x85\xa0';
const above = `# ${oddBytes} \t\r\n\n`;
const below = `\n\t# no line end after ${oddBytes}`;

/** Only root can give a file away. For another user, the owner is that user. */
const isRoot = process.getuid() === 0;
const nobody = 65534;
const site = isRoot ? { uid: 4711, gid: nobody } : os.userInfo();

setSelfCommand(compiledProgram);

interface Row {
  readonly file: string;
  readonly before: string;
  /** The text after the edit. A row with `isMarked` leaves out our comment lines. */
  readonly after: string;
  readonly isMarked?: true;
  readonly edit: (t: Test, file: string) => unknown;
  readonly undo?: (t: Test, file: string) => unknown;
}

/** The texts of a row whose edit changes lines among the site's comments, and adds `top` above them. */
function changing(from: string, to: string, top = '') {
  return { before: `${above}${from}\n${below}`, after: `${top}${above}${to}\n${below}` };
}

function adding(top: string, own: string) {
  return changing(own, own, `${top}\n`);
}

/** Loads a module of lib/, with some members of other modules replaced. */
function loadWith(t: Test, module: string, replaced: Record<string, object>) {
  const mocks = Object.entries(replaced).map(([name, members]) => {
    const path = name.startsWith('node:') ? name : `${lib}/${name}`;
    return [path, { ...require(path), ...members }];
  });
  return t.mockRequire(`${lib}/${module}`, Object.fromEntries(mocks));
}

function readdressing(reader: SettingsReader) {
  return (_t: Test, file: string) => {
    const files = readConfigFiles(file);
    return writeConfigFiles(changedFiles(files, replaceHosts(files, exchange, reader)));
  };
}

/** Runs a printed command on this test's /etc and /root. */
function runPrinted(command: string): void {
  mkdirSync('/root', { recursive: true });
  const env = { PATH: '/usr/bin:/bin', LC_ALL: 'C.UTF-8' };
  execFileSync('sh', ['-c', command.replace(/ \/(etc|root|opt)/g, ' ./$1')], { cwd: privateRoot, env });
}

function editRunningNode(_t: Test, file: string): void {
  const [files, mounts] = readdressCommands(exchange, ['cn1'], ['/install']);
  runPrinted(`xdsh() { sh -c "$2"; }\n${file === '/etc/fstab' ? mounts : files}`);
}

/** PostgreSQL's provisioner for a server with this pg_hba.conf. If the test runs as root, the account nobody plays postgres. */
function provisionerWith(t: Test, file: string) {
  const answers = { 'SHOW hba_file;\n': privateRoot + file, 'SHOW password_encryption;\n': 'md5' };
  // The source tree may be below a directory that only root can enter. The secure bit lets access(2) use the capability too.
  const mayEnter = ['--inh-caps=+dac_read_search', '--ambient-caps=+dac_read_search', '--securebits=+no_setuid_fixup'];
  const asPostgres = isRoot ? [`--reuid=${nobody}`, `--regid=${nobody}`, '--clear-groups', ...mayEnter] : [];
  const runHere: typeof run = async (program, args, options) => {
    const account = String(isRoot ? nobody : site.uid);
    if (program !== 'runuser')
      return run(
        program,
        args.map((word) => word.replace(/=postgres$/, `=${account}`)),
        options,
      );
    const words = args.slice(args.indexOf('--') + 1);
    if (words[0].endsWith('psql')) return { code: 0, stdout: answers[String(options.input)] ?? '' } as never;
    return run('setpriv', [...asPostgres, ...words], options);
  };
  if (isRoot) chownSync(dirname(file), nobody, nobody);
  const runOk = async (...call: Parameters<typeof run>) => t.match(await runHere(...call), { code: 0 });
  const shared = ['/etc/postgresql', '/var/lib/postgresql'].map((path) => privateRoot + path);
  for (const directory of shared) mkdirSync(directory, { recursive: true });
  return loadWith(t, 'resources/database/postgresql/provision', {
    'host/programs/run': { run: runHere, runOk },
    'xcat/database-servers': { dbServerPaths: () => ({ data: '/var/lib/postgresql/data', shared }) },
  }).postgresqlProvisioner;
}

const admitToPostgresql = (t: Test, file: string) =>
  provisionerWith(t, file).admit({ address: vip, clients: [] }, soon());
const hbaRule = `host xcatdb xcatadm ${vip}/32 md5 # made by xcatha-setup`;

function timeConfig(t: Test) {
  return loadWith(t, 'resources/services/ntp/time-config', {
    'resources/services/ntp/service': { ntp: { units: () => ['chronyd'] } },
    'host/programs/units': { restartUnit: async () => {} },
  });
}

const drbdHosts = (peer: string, ip: string) =>
  `resource xcat {\n  on mn1 { address 10.0.0.1:7789; }\n  on ${peer} { address ${ip}:7789; }\n}`;
const access = (more: string) => `access * {\n  trusted 127.0.0.1;\n${more}}`;
const keaOption = (ip: string) => `{ "Dhcp4": { "next-server": "${ip}" } }`;

const rows: Record<string, Row> = {
  'the virtual name': {
    file: '/etc/hosts',
    ...adding(`${vip} xcatmn`, '10.0.0.1 mn1'),
    isMarked: true,
    edit: () => applySetting(hostsSetting(vip, 'xcatmn')),
    undo: () => undoNameEdits(),
  },
  "the management node's entries": {
    file: '/etc/hosts',
    ...adding('10.0.0.11 cn1', '10.0.0.1 mn1'),
    isMarked: true,
    edit: () => installSavedLines({ restored: ['10.0.0.11 cn1'] }),
    undo: () => installSavedLines({}),
  },
  'the first name server': {
    file: '/etc/resolv.conf',
    ...adding(`nameserver ${vip}`, 'nameserver 192.0.2.53'),
    isMarked: true,
    edit: () => applySetting(resolvSetting(vip)),
    undo: () => undoNameEdits(),
  },
  'the order of sources': {
    file: '/etc/nsswitch.conf',
    ...changing('hosts: dns files nis myhostname', 'hosts: files dns nis myhostname'),
    isMarked: true,
    edit: () => applySetting(nsswitchSetting()),
    undo: () => undoNameEdits(),
  },
  ...Object.fromEntries(
    ['/etc/exports', '/etc/exports.d/site.exports'].map((file) => [
      `an export in ${file}`,
      {
        file,
        before: `${above}/install *(ro)\n/home *(rw)\n${below}`,
        after: `${above}/home *(rw)\n${below}`,
        isMarked: true,
        edit: () => withdrawExports(['/install']),
        undo: revertExports,
      },
    ]),
  ),
  'access to PostgreSQL': {
    file: '/etc/postgresql/pg_hba.conf',
    ...adding(hbaRule, 'local all all peer'),
    edit: admitToPostgresql,
    undo: (t, file) => provisionerWith(t, file).dropAddress(vip, soon()),
  },
  "the database's address": {
    file: '/etc/xcat/cfgloc',
    before: `Pg:dbname=xcatdb;host=10.0.0.1|xcatadm|${oddBytes}`,
    after: `Pg:dbname=xcatdb;host=${vip}|xcatadm|${oddBytes}`,
    edit: (_t, file) => putCfgloc(replaceCfglocHost(readLocalFile(file), vip)),
  },
  "named's addresses": {
    file: '/etc/named.conf',
    ...changing('options { query-source address 10.0.0.1; };', `options { query-source address ${vip}; };`),
    edit: readdressing((files, hosts) => namedSettings(files, hosts, (ip) => hosts.get(ip))),
  },
  "dhcpd's addresses": {
    file: '/etc/dhcp/dhcpd.conf',
    ...changing('next-server 10.0.0.1;', `next-server ${vip};`),
    edit: readdressing(iscSettings),
  },
  "Kea's addresses": {
    file: '/etc/kea/kea-dhcp4.conf',
    ...changing(keaOption('10.0.0.1'), keaOption(vip)),
    edit: readdressing(keaSettings),
  },
  'a local file of a service, at a takeover': {
    file: '/etc/default/isc-dhcp-server',
    ...changing('INTERFACESv4="eth0"', 'INTERFACESv4="ens3"'),
    edit(_t, file) {
      const text = renameInterfaces(readLocalFile(file), { names: new Map([['eth0', 'ens3']]), added: [] } as never);
      return restoreFile(file, text, { users: {}, groups: { dhcpd: 123 } });
    },
  },
  'a shared file of a service, at a takeover': {
    file: '/shared/etc/dhcp/dhcpd.conf',
    ...changing('next-server 10.0.0.1;', `next-server ${vip};`),
    edit: (_t, file) =>
      editSharedFile(file, (text) => text.replace('10.0.0.1', vip), {
        storage: sharedStorage('/shared', soon()),
      } as never),
  },
  "conserver's trusted hosts": {
    file: '/etc/conserver.cf',
    ...changing(access(''), access('  trusted 10.0.0.2;\n')),
    edit(t) {
      const networkInterfaces = () => ({ eth0: [{ address: '10.0.0.2', family: 'IPv4' }] });
      return loadWith(t, 'resources/services/consoles', { 'node:os': { networkInterfaces } }).conserver.prepare();
    },
  },
  "goconserver's log rotation": {
    file: '/etc/logrotate.d/goconserver',
    ...changing('kill -HUP `systemctl show -p MainPID goconserver.service`', 'systemctl reload goconserver.service'),
    edit: fixLogrotateRule,
  },
  "makentp's configuration": {
    file: '/etc/chrony.conf',
    ...changing('pool own.example', 'allow all'),
    edit(t, file) {
      const saved = { daemon: 'chronyd', text: readLocalFile(file).replace('pool own.example', 'allow all') };
      return timeConfig(t).restoreTimeConfig({ read: async () => saved, deadline: soon() }, recordingLog());
    },
    undo: (t) => timeConfig(t).revertTimeConfig(soon(), recordingLog()),
  },
  "DRBD's peer": {
    file: '/etc/drbd.d/xcat.res',
    ...changing(drbdHosts('mn2', '10.0.0.2'), drbdHosts('"mn3"', '10.0.0.3')),
    edit: (t) =>
      loadWith(t, 'features/drbd/steps', {
        'pacemaker/access': { thisNode: async () => 'mn1' },
        'features/drbd/control': { drbdadm: async () => {} },
      }).addReplacementPeer('mn3', { survivor: 'mn1', peer: { node: 'mn3', ip: '10.0.0.3' } }),
  },
  "the server's name in a lock holder's record": {
    file: '/var/lib/nfs/sm/cn1',
    before: '0100007f 000186b5 J\xfcrgen xcatmn\n',
    after: `0100007f 000186b5 J\xfcrgen ${os.hostname()}\n`,
    edit: resetNotifyHostname,
  },
  'a boot file': {
    file: '/tftpboot/xcat/xnba/nodes/cn1',
    ...changing('imgfetch http://10.0.0.1/kernel', `imgfetch http://${vip}/kernel`),
    edit: (_t, file) => replaceServersInFiles([file], exchange, { progress: () => {} } as never),
  },
  "a running node's server, by the printed command": {
    file: '/etc/ntp.conf',
    ...changing('\tserver 10.0.0.1', `\tserver ${vip}`),
    edit: editRunningNode,
  },
  "a running node's mounts, by the printed command": {
    file: '/etc/fstab',
    ...changing(
      '10.0.0.1:/install /a nfs\n \t10.0.0.1:/install/b /b nfs\n #10.0.0.1:/install /c nfs\n 10.0.0.1:/home /d nfs',
      `${vip}:/install /a nfs\n \t${vip}:/install/b /b nfs\n #10.0.0.1:/install /c nfs\n 10.0.0.1:/home /d nfs`,
    ),
    edit: editRunningNode,
  },
};

function createFile(t: Test, file: string, text: string, mode: number): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text, 'latin1');
  chownSync(file, site.uid, site.gid);
  chmodSync(file, mode);
  t.teardown(() => rmSync(file, { force: true }));
}

function stateOf(file: string) {
  const { mode, uid, gid } = statSync(file);
  return { text: readFileSync(file, 'latin1'), mode: (mode & 0o7777).toString(8), uid, gid };
}

function withoutOurComments(text: string): string {
  return text.replace(/^#.*(xcatha|instead of: ).*\n/gm, '');
}

for (const [name, { file, before, after, isMarked, edit, undo }] of Object.entries(rows)) {
  test(`an edit of ${file} keeps its other bytes, mode and owner: ${name}`, async (t) => {
    createFile(t, file, before, 0o660);
    const original = stateOf(file);
    await edit(t, file);
    const edited = stateOf(file);
    t.strictSame(
      { ...edited, text: isMarked ? withoutOurComments(edited.text) : edited.text },
      { ...original, text: after },
    );
    if (!undo) return;
    await undo(t, file);
    t.strictSame(stateOf(file), original, 'the edit is undone exactly');
  });
}

/** Makes pg_hba.conf a link to a new file. Returns the link, and the warnings of the plan. */
async function linkedHbaFile(t: Test, target: string, isWritable: boolean) {
  const link = '/etc/postgresql/15/main/pg_hba.conf';
  createFile(t, target, 'local all all peer\n', 0o640);
  if (isRoot) chownSync(dirname(target), nobody, nobody);
  chmodSync(dirname(target), isWritable ? 0o755 : 0o555);
  mkdirSync(dirname(link), { recursive: true });
  symlinkSync(privateRoot + target, link);
  t.teardown(() => {
    chmodSync(dirname(target), 0o755);
    rmSync(link);
  });
  const warnings = await provisionerWith(t, link).editWarnings(soon());
  await admitToPostgresql(t, link);
  return { link, warnings };
}

test('a pg_hba.conf that is a link to another shared directory of the server stays a link', async (t) => {
  const target = '/etc/postgresql/common/pg_hba.conf';
  const { link, warnings } = await linkedHbaFile(t, target, true);
  t.strictSame(warnings, []);
  t.ok(lstatSync(link).isSymbolicLink());
  t.strictSame(stateOf(target), {
    uid: site.uid,
    gid: site.gid,
    text: `${hbaRule}\nlocal all all peer\n`,
    mode: '640',
  });
});

for (const [where, target, isWritable] of [
  ['stays on this host', '/etc/site/pg_hba.conf', true],
  ['postgres cannot replace', '/etc/postgresql/locked/pg_hba.conf', false],
] as const) {
  test(`a pg_hba.conf that is a link to a file that ${where} becomes a copy, as the plan says`, async (t) => {
    const { link, warnings } = await linkedHbaFile(t, target, isWritable);
    t.match(warnings, [new RegExp(`${link} is a symbolic link.* copy of .*${target}`)]);
    t.notOk(lstatSync(link).isSymbolicLink());
    t.strictSame(stateOf(link), {
      uid: site.uid,
      gid: site.gid,
      text: `${hbaRule}\nlocal all all peer\n`,
      mode: '640',
    });
    t.equal(stateOf(target).text, 'local all all peer\n');
  });
}

test('a pg_hba.conf that is a link to a read-only file is edited there, and stays a link', async (t) => {
  const link = '/etc/postgresql/linked.conf';
  const target = '/etc/postgresql/site.conf';
  createFile(t, target, 'local all all peer\n', 0o440);
  symlinkSync('site.conf', link);
  await admitToPostgresql(t, link);
  t.ok(lstatSync(link).isSymbolicLink());
  t.match(stateOf(target), { text: `${hbaRule}\nlocal all all peer\n`, mode: '440', uid: site.uid });
});
