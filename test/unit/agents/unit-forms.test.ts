import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { type Test, test } from 'tap';
import { cleanUpAfterCrash } from '../../../lib/commands/daemons/boot-cleanup';
import { runInternalCommand } from '../../../lib/commands/daemons/internal-commands';
import { readLocalFile } from '../../../lib/host/files/local-file';
import { noLog } from '../../../lib/ocf/log';
import { chooseDhcp } from '../../../lib/resources/services/dhcp/dhcpd';
import { ownedUnits } from '../../../lib/resources/services/unit-settings';
import { machine } from './machine';

// The cluster's drop-ins for units that have one name and different forms. A boot writes them all.

const packaged = (unit: string) => `/lib/systemd/system/${unit}.service`;
const ofSite = (unit: string, name: string) => `/etc/systemd/system/${unit}.service.d/${name}`;
const ofCluster = (unit: string) => `/run/systemd/system/${unit}.service.d/50-xcatha.conf`;
const service = (...lines: string[]) => `${['[Service]', ...lines].join('\n')}\n`;

/** Boots a node with these files. Returns the lines that the cluster adds to a unit. */
async function boot(t: Test, unit: string, files: Readonly<Record<string, string>>) {
  const node = machine(t, { files: { '/usr/sbin/dhcpd': '', ...files } });
  chmodSync('/usr/sbin/dhcpd', 0o755);
  t.strictSame(await cleanUpAfterCrash([], noLog), []);
  return { node, lines: readFileSync(ofCluster(unit), 'utf8').split('\n') };
}

const keyed = (lines: readonly string[], key: string) => lines.filter((line) => line.startsWith(`${key}=`));

const dhcpd = 'isc-dhcp-server';
const ubuntu = service("ExecStart=/bin/sh -ec '\\", "  exec dhcpd -f -4 -pf /run/dhcp-server/dhcpd.pid'");
const debian = {
  [`/run/systemd/generator.late/${dhcpd}.service`]: service('Type=forking', `ExecStart=/etc/init.d/${dhcpd} start`),
};
const foreground = service('Type = simple', 'ExecStart=', 'ExecStart=/usr/sbin/dhcpd -f');
const forInitScript = service('PIDFile=/run/dhcpd.pid', 'RemainAfterExit=no', 'KillMode=control-group');

for (const [form, files, pidFile] of [
  ["Debian's init script", debian, ['PIDFile=/run/dhcpd.pid']],
  ["Ubuntu's unit", { [packaged(dhcpd)]: ubuntu }, []],
  ["a site's unit in place of the init script", { ...debian, [`/etc/systemd/system/${dhcpd}.service`]: ubuntu }, []],
  ["a site's drop-in that replaces the init script", { ...debian, [ofSite(dhcpd, 'override.conf')]: foreground }, []],
  ['a forking unit with its own command', { [packaged(dhcpd)]: service('Type=forking', 'ExecStart=dhcpd') }, []],
] as const) {
  test(`ISC dhcpd under ${form} gets ${pidFile[0] ?? 'no PID file'}`, async (t) => {
    const { lines } = await boot(t, dhcpd, files);
    t.strictSame(keyed(lines, 'PIDFile'), pidFile);
    t.match(keyed(lines, 'ExecCondition'), [/"dhcp-condition" "isc"$/]);
  });
}

test("the PID file that 0.4.0 gave Ubuntu's unit is removed, also where a removal made it permanent", async (t) => {
  const left = { [ofCluster(dhcpd)]: forInitScript, [ofSite(dhcpd, 'xcat.conf')]: forInitScript };
  const { node, lines } = await boot(t, dhcpd, { [packaged(dhcpd)]: ubuntu, ...left });
  t.strictSame(keyed(lines, 'PIDFile'), []);
  t.notOk(existsSync(ofSite(dhcpd, 'xcat.conf')));
  t.ok(node.changes().includes('systemctl daemon-reload'));
});

for (const [what, files, text] of [
  ['fits the unit', debian, forInitScript],
  ['the site has edited', { [packaged(dhcpd)]: ubuntu }, `${forInitScript}Nice=1\n`],
] as const) {
  test(`a permanent drop-in that ${what} is kept`, async (t) => {
    await boot(t, dhcpd, { ...files, [ofSite(dhcpd, 'xcat.conf')]: text });
    t.equal(readFileSync(ofSite(dhcpd, 'xcat.conf'), 'utf8'), text);
  });
}

test("while a daemon-reload has removed the init script's unit, its permanent drop-in is not obsolete", async (t) => {
  machine(t, { files: { [`/etc/init.d/${dhcpd}`]: '' } });
  const obsolete = () => ownedUnits([{ name: 'dhcpd', units: [dhcpd] }])[0].obsolete;
  t.equal(obsolete(), undefined);
  mkdirSync('/lib/systemd/system', { recursive: true });
  writeFileSync(packaged(dhcpd), ubuntu);
  const settings = ['PIDFile=/run/dhcpd.pid', 'RemainAfterExit=no', 'KillMode=control-group'];
  t.strictSame(obsolete(), settings, 'Ubuntu has the script too, but its unit counts');
});

const conserver = 'conserver-server';
const forking = { [packaged(conserver)]: service('Type=forking', 'ExecStart=/usr/sbin/conserver -d $OPTS') };
const replaced = (options: string) => ['ExecStart=', `ExecStart=/usr/sbin/conserver ${options} -p 782`];
const inBackground = replaced('-d -C /etc/conserver.cf');

for (const [form, files, commands] of [
  ['a forking unit goes into the background', forking, inBackground],
  [
    'a simple unit stays in the foreground',
    { [packaged(conserver)]: service('ExecStart=/usr/sbin/conserver') },
    replaced('-C /etc/conserver.cf'),
  ],
  [
    "a site's command that reads xCAT's file keeps its options",
    { ...forking, [ofSite(conserver, '10-site.conf')]: service(...replaced('-d -m 64 -C /etc/conserver.cf')) },
    [],
  ],
  [
    'the drop-in of an earlier removal keeps its settings',
    { ...forking, [ofSite(conserver, 'xcat.conf')]: service(...inBackground) },
    inBackground,
  ],
] as const) {
  test(`conserver runs as root with the expected command under ${form}`, async (t) => {
    const { lines } = await boot(t, conserver, files);
    t.strictSame(keyed(lines, 'ExecStart'), commands);
    t.strictSame(keyed(lines, 'User'), ['User=root']);
  });
}

const nfs = 'nfs-server';
const threads = service('ExecStart=', '# ExecStart=/bin/false \\', 'ExecStart = -/usr/sbin/rpc.nfsd\\', '64');

for (const [form, dropIns, commands] of [
  ["the package's command", {}, ['RENAMED /usr/sbin/rpc.nfsd']],
  ["the command of a site's earlier drop-in", { '10-site.conf': threads }, ['-RENAMED /usr/sbin/rpc.nfsd 64']],
  ['no command of a later drop-in', { 'site.conf': service('ExecStart=/bin/true') }, ['RENAMED /usr/sbin/rpc.nfsd']],
  [
    'no command that names its argv[0]',
    { '10-site.conf': service('ExecStart=-@/bin/true x') },
    ['RENAMED /usr/sbin/rpc.nfsd', '-@/bin/true x'],
  ],
] as const) {
  test(`the NFS server's scope is set for ${form}`, async (t) => {
    const { lines } = await boot(t, nfs, {
      '/etc/exports': '/install *(ro)\n',
      [packaged(nfs)]: service('Type=oneshot', 'ExecStart=/usr/sbin/rpc.nfsd'),
      ...Object.fromEntries(Object.entries(dropIns).map(([name, text]) => [ofSite(nfs, name), text])),
    });
    t.strictSame(
      keyed(lines, 'ExecStart').map((line) => line.replace(/\/usr\/bin\/unshare .*' sh/, 'RENAMED')),
      ['', ...commands].map((command) => `ExecStart=${command}`),
    );
  });
}

for (const [type, restart] of [
  ['notify', 'Restart=always'],
  ['oneshot', 'Restart=no'],
]) {
  test(`a name server's unit of Type=${type} gets ${restart}`, async (t) => {
    const { lines } = await boot(t, 'named', { [packaged('named')]: service(`Type=${type}`, 'ExecStart=/bin/true') });
    t.equal(keyed(lines, 'Restart').at(-1), restart);
  });
}

test('Kea is chosen only from xCAT 2.18 on, whatever the site table says', async (t) => {
  const file = '/opt/xcat/lib/perl/xCAT/Version.pm';
  machine(t, { files: { [file]: '' } });
  t.intercept(require('../../../lib/xcat/distribution'), 'thisDistribution', {
    value: () => ({ name: 'ubuntu 24.04', dhcp: 'kea' }),
  });
  const chosen = (version: string, asked?: string) => {
    writeFileSync(file, `$version = 'Version '    . '${version}' . ' (git)';\n`);
    return chooseDhcp(asked).backend;
  };
  for (const version of ['2.9.4', '2.16.5', '2.17.0'])
    t.strictSame([chosen(version), chosen(version, 'kea')], ['isc', 'isc'], version);
  for (const version of ['2.18', '2.19.0', '3.0.0', 'unknown'])
    t.strictSame([chosen(version), chosen(version, 'isc')], ['kea', 'isc'], version);
});

const environmentCopy = '/run/xcatha-environment.xcatd';
const sysconfig = 'EnvironmentFile=-/etc/sysconfig/xcat';
const withSharedFile = { [packaged('xcatd')]: service('EnvironmentFile=-/etc/xcat/xcatroot.env', sysconfig) };

async function copyEnvironment() {
  const said: string[] = [];
  const code = await runInternalCommand(['unit-environment', 'xcatd'], (text) => said.push(text));
  return { code, said: said.join(''), lines: readLocalFile(environmentCopy)?.split('\n').filter(Boolean) };
}

test('systemd reads a copy in place of an environment file on the shared data', async (t) => {
  const { lines } = await boot(t, 'xcatd', withSharedFile);
  t.strictSame(keyed(lines, 'EnvironmentFile'), ['EnvironmentFile=', `EnvironmentFile=-${environmentCopy}`]);
  t.match(keyed(lines, 'ExecCondition'), [/"unit-environment" "xcatd"$/]);
});

test('a unit whose environment files are all local keeps them', async (t) => {
  const { lines } = await boot(t, 'xcatd', { [packaged('xcatd')]: service(sysconfig) });
  t.strictSame([...keyed(lines, 'EnvironmentFile'), ...keyed(lines, 'ExecCondition')], []);
});

test("the copy has the replaced files in systemd's order, as they are at each start", async (t) => {
  await boot(t, 'xcatd', {
    ...withSharedFile,
    [ofSite('xcatd', '10-site.conf')]: service('EnvironmentFile=/etc/%N.d/*.env', 'EnvironmentFile=-/etc/absent'),
    [ofSite('xcatd', 'override.conf')]: service('EnvironmentFile=/etc/later'),
    '/etc/xcat/xcatroot.env': 'XCATROOT=/opt/xcat',
    '/etc/sysconfig/xcat': 'A=1\n',
    '/etc/xcatd.d/b.env': 'A=3\n',
    '/etc/xcatd.d/a.env': 'A=2\n',
    '/etc/later': 'A=4\n',
  });
  t.strictSame(await copyEnvironment(), { code: 0, said: '', lines: ['XCATROOT=/opt/xcat', 'A=1', 'A=2', 'A=3'] });
  t.equal(statSync(environmentCopy).mode & 0o777, 0o600);
  rmSync('/etc/xcat/xcatroot.env');
  t.strictSame((await copyEnvironment()).lines, ['A=1', 'A=2', 'A=3']);
  rmSync('/etc/xcatd.d', { recursive: true });
  t.match(
    await copyEnvironment(),
    { code: 255, said: '/etc/xcatd.d/*.env' },
    'a missing required file fails the start',
  );
});
