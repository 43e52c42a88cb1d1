import { createHash } from 'node:crypto';
import { copyFileSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { test } from 'tap';
import { Lab, type LabNode } from '../lab';
import { ensurePrograms } from '../lab/prerequisites';
import { makePackage, run } from './made';

// The packages of `make deb` and `make rpm`: their contents, and their effect on a clean node.

const agents = ['xcat-vip', 'xcat-shareddata', 'xcat-db', 'xcat-services'];
const commands = ['xcatha-setup', 'xcatha-failover'];
const wanted = [
  ...agents.map((name) => `/usr/lib/ocf/resource.d/xcat/${name}`),
  ...agents.map((name) => `/usr/share/man/man7/ocf_xcat_${name}.7.gz`),
  ...[...commands, 'fence_xcatha'].flatMap((name) => [`/usr/sbin/${name}`, `/usr/share/man/man8/${name}.8.gz`]),
  ...commands.map((name) => `/usr/share/bash-completion/completions/${name}`),
  '/usr/share/man/man5/xcatha.conf.5.gz',
  '/usr/lib/systemd/system/xcatha-tidy.service',
  '/usr/lib/systemd/system/basic.target.wants/xcatha-tidy.service',
  '/usr/lib/systemd/system/pacemaker.service.wants/xcatha-retry.timer',
  '/usr/lib/firewalld/services/xcatha.xml',
  '/usr/lib/NetworkManager/dispatcher.d/90-xcatha',
  '/usr/share/doc/xcatha/README.md',
  '/usr/share/doc/xcatha/THIRD-PARTY-NOTICES',
  '/usr/share/doc/xcatha/docs/guide/install.md',
  '/usr/share/doc/xcatha/xcatha.conf.example',
  '/usr/share/crmsh/scripts/xcat-mn/main.yml',
  '/usr/share/xcatha/crm-templates/group.crm',
  '/usr/share/xcatha/mail-alert',
  '/usr/share/xcatha/xcatha.rules.yml',
  '/usr/share/xcatha/rsyslog.conf',
];

let deb: string;
let lab: Lab;
let node: LabNode;

test('the packaging tools are installed', async (t) => {
  await ensurePrograms({ 'dpkg-deb': 'dpkg', rpmbuild: 'rpm', mandoc: 'mandoc', man: 'man-db' }, (line) =>
    t.comment(line),
  );
});

test('the packages for Node are for all architectures, and the same each time they are made', async (t) => {
  const sum = (file: string) => createHash('sha256').update(readFileSync(file)).digest('hex');
  const all = await makePackage('deb', 'node');
  t.match(basename(all), /^xcatha_[\d.]+-\d{14}\.\d+_all\.deb$/);
  t.match(await run('dpkg-deb', ['--field', all, 'Depends']), /pacemaker, .*rsync, .*nodejs \(>= 26\)/);
  const files = (await run('dpkg-deb', ['--contents', all])).split('\n');
  for (const path of wanted)
    t.ok(
      files.some((line) => line.includes(` .${path}`)),
      `the deb has ${path}`,
    );
  const control = await run('dpkg-deb', ['--info', all]);
  const afterRemoval = await run('dpkg-deb', ['--info', all, 'postrm']);
  t.notMatch(control + afterRemoval, /preinst|postinst|systemctl/, 'nothing is started or stopped by it');
  t.match(afterRemoval, 'blockdev --setrw', 'its removal makes the shared disk writable');
  t.equal((await run('dpkg-deb', ['--field', all, 'Homepage'])).trim(), '', 'the deb names no home page');
  const first = sum(all);
  t.equal(sum(await makePackage('deb', 'node')), first);

  const noarch = await makePackage('rpm', 'node');
  t.match(basename(noarch), /^xcatha-[\d.]+-\d{14}\.\d+\.noarch\.rpm$/);
  const listed = (await run('rpm', ['-qpl', noarch])).split('\n');
  for (const path of [...wanted, '/etc/rsyslog.d/00-xcatha.conf']) t.ok(listed.includes(path), `the rpm has ${path}`);
  t.match(await run('rpm', ['-qp', '--queryformat=%{LICENSE}', noarch]), /^EPL-2\.0 AND .*MIT/);
  t.equal(await run('rpm', ['-qp', '--queryformat=%{URL}', noarch]), '(none)', 'the rpm names no home page');
  const needs = (await run('rpm', ['-qpR', noarch])).split('\n');
  for (const need of ['pacemaker', 'corosync', 'resource-agents', '(iproute or iproute2)', 'iputils', 'rsync'])
    t.ok(needs.includes(need), `it needs ${need}`);
  t.ok(
    needs.some((need) => need.includes('nodejs(engine) >= 26')),
    'it needs Node',
  );
  const scripts = await run('rpm', ['-qp', '--scripts', noarch]);
  t.notMatch(scripts, /(preinstall|postinstall) |systemctl/, 'nothing is started or stopped by it');
  t.match(scripts, /preuninstall [\s\S]*set\.json/, 'it prevents removal from a node that is set up');
  t.match(scripts, /postuninstall [\s\S]*blockdev --setrw/, 'its removal makes the shared disk writable');
});

test('rpm -U replaces 0.1.0-1, the version of both earlier releases', async (t) => {
  const spec =
    'Name: xcatha\nVersion: 0.1.0\nRelease: 1\nSummary: old\nLicense: EPL-2.0\nBuildArch: noarch\n%description\n%files\n';
  const top = t.testdir({ 'old.spec': spec, root: {} });
  await run('rpmbuild', ['-bb', '--define', `_topdir ${top}`, join(top, 'old.spec')]);
  const upgrade = (file: string) => run('rpm', ['--root', join(top, 'root'), '-U', '--justdb', '--nodeps', file]);
  await upgrade(join(top, 'RPMS/noarch/xcatha-0.1.0-1.noarch.rpm'));
  await t.resolves(upgrade(await makePackage('rpm', 'node')));
});

test('the package installs on a clean node, and its agents and manual pages work', async (t) => {
  deb = await makePackage('deb', 'bun');
  lab = await Lab.up({ name: 'packages', log: (line) => t.comment(line) });
  node = lab.node('mn1');
  // Images of the lab are made without documents.
  await node.run(['sh', '-c', 'rm -f /etc/dpkg/dpkg.cfg.d/*']);
  copyFileSync(deb, join(lab.sharedDirectory, basename(deb)));
  await install();
  t.match(
    await node.run(['dpkg-query', '--control-show', 'xcatha', 'md5sums']),
    /^\w{32} {2}usr\/lib\/xcatha\/xcatha$/m,
  );
  for (const agent of agents) {
    const metadata = await node.run([`/usr/lib/ocf/resource.d/xcat/${agent}`, 'meta-data']);
    t.match(metadata, `<resource-agent name="${agent}"`);
  }
  for (const command of commands) t.match(await node.run([command, '--version']), new RegExp(`^${command} \\d`));
  for (const path of wanted.filter((one) => one.includes('/man/'))) {
    t.equal(await run('mandoc', ['-T', 'lint', join(node.root, path)]), '', `${basename(path)} passes mandoc's lint`);
    t.match(await run('man', ['--warnings', '-l', join(node.root, path)]), /NAME[\s\S]*SEE ALSO/);
  }
  t.match(await node.run(['crm', 'ra', 'info', 'ocf:xcat:xcat-vip']), /virtual/i, "the cluster's shell finds them");
});

test("rsyslog's filter drops only what systemd 239 logs for the timers' successful runs", async (t) => {
  const descriptions = await node.run([
    'sh',
    '-c',
    'sed -n s/^Description=//p /usr/lib/systemd/system/xcatha-retry.service /usr/lib/systemd/system/xcatha-compare.service /usr/lib/systemd/system/xcatha-answer.service',
  ]);
  const dropped = [
    ...descriptions
      .trim()
      .split('\n')
      .flatMap((text) => [`Starting ${text}...`, `Started ${text}.`]),
    'xcatha-retry.service: Succeeded.',
    'xcatha-compare.service: Succeeded.',
    'xcatha-answer.service: Succeeded.',
  ];
  const kept = [
    'Started Retry failed xCAT resources periodically.',
    "xcatha-retry.service: Failed with result 'timeout'.",
  ];
  const configuration = [
    'module(load="imuxsock" SysSock.Use="off")',
    'input(type="imuxsock" Socket="/run/filter.sock")',
    'include(file="/usr/share/xcatha/rsyslog.conf")',
    ':programname, isequal, "systemd" /run/kept.log',
  ];
  await node.writeFile('/run/filter.conf', `${configuration.join('\n')}\n`);
  await node.run(['rsyslogd', '-N1', '-f', '/run/filter.conf']);
  await node.run(['systemd-run', '--property=Type=forking', '/usr/sbin/rsyslogd', '-f', '/run/filter.conf']);
  for (const line of [...dropped, ...kept])
    await node.run(['logger', '--socket', '/run/filter.sock', '-t', 'systemd', '-p', 'daemon.info', line]);
  await node.run(['sh', '-c', 'until grep -qs timeout /run/kept.log; do sleep 0.1; done']);
  const log = await node.run(['cat', '/run/kept.log']);
  t.same(
    [...dropped, ...kept].filter((line) => log.includes(line)),
    kept,
  );
});

test('an upgrade leaves running services alone', async (t) => {
  const agent = ['/usr/lib/ocf/resource.d/xcat/xcat-vip'];
  const env = { OCF_RESKEY_ip: lab.vip, OCF_RESKEY_nic: 'eth0', OCF_RESKEY_hostname: lab.vipHostname };
  await node.run([...agent, 'start'], { env });
  await install('--reinstall');
  t.match(await node.run(['ip', '-4', '-o', 'address', 'show', 'dev', 'eth0']), lab.vip, 'the address is still there');
  t.equal((await node.exec([...agent, 'monitor'], { env })).code, 0, 'and the agent knows it');
  await node.run([...agent, 'stop'], { env });
});

test('on a processor that cannot run the executable, no way of installing replaces anything', async (t) => {
  const refusal = /x86-64-v2 processor, and this one lacks: ssse3 sse4_1 sse4_2 popcnt\.[\s\S]*RUNTIME=node/;
  const cpuinfo = join(lab.sharedDirectory, 'cpuinfo');
  // The flags of QEMU's model qemu64 that matter here.
  writeFileSync(cpuinfo, 'processor\t: 0\nflags\t\t: fpu mmx fxsr sse sse2 lm pni cx16 hypervisor lahf_lm\n');
  const onQemu64 = (file: string) => ['--mount', 'sh', '-c', 'mount --bind "$0" /proc/cpuinfo && exec "$@"', file];

  const inode = () => node.run(['stat', '--format=%i', '/usr/lib/xcatha/xcatha']);
  const before = await inode();
  const dpkg = ['dpkg', '--install', `/shared/${basename(deb)}`];
  t.match(await node.exec(['unshare', ...onQemu64('/shared/cpuinfo'), ...dpkg]), { code: 1, stderr: refusal });
  t.equal(await inode(), before);
  t.match(await node.run(['dpkg', '--status', 'xcatha']), /^Status: install ok installed$/m);

  const script = await run('rpm', ['-qp', '--queryformat', '%{PREIN}', await makePackage('rpm', 'bun')]);
  await t.rejects(run('unshare', [...onQemu64(cpuinfo), 'sh', '-c', script]), refusal);
  await t.resolves(run('sh', ['-c', script]));

  const prefix = t.testdir();
  await t.rejects(run('unshare', [...onQemu64(cpuinfo), 'make', 'install', `PREFIX=${prefix}`]), refusal);
  t.same(readdirSync(prefix), []);
  await run('make', ['install', `PREFIX=${prefix}`]);
  t.match(await run(join(prefix, 'sbin/xcatha-setup'), ['--version']), /^xcatha-setup \d/);
});

test('crm lists the wizard, which registers the same configuration as generate', async (t) => {
  t.match(await node.run(['crm', 'script', 'list', 'all']), /xcat-mn/);
  t.match(await node.run(['crm', 'script', 'show', 'xcat-mn']), /shared-directory/);
  const values = ['vip=10.88.0.100', 'shared-directory=/shared/xcat', 'nic=eth0', 'after=fs-xcat'];
  // In maintenance mode nothing is started: the node has no data.
  await node.run(['crm', 'configure', 'property', 'maintenance-mode=true']);
  await node.run(['crm', 'configure', 'primitive', 'fs-xcat', 'ocf:pacemaker:Dummy']);
  const plan = await node.run(['crm', 'script', 'verify', 'xcat-mn', ...values]);
  t.match(plan, /ip=10\.88\.0\.100 nic=eth0/);
  await node.run(['crm', 'script', 'run', 'xcat-mn', ...values, 'nodes=mn1']);
  const configured = () => node.run(['cibadmin', '--query', '--scope', 'configuration']);
  const before = await configured();
  t.match(before, /g-xcat-after-storage/);
  const words = ['-v', '10.88.0.100', '-p', '/shared/xcat', '-i', 'eth0', '--after', 'fs-xcat', '--format', 'crm'];
  await node.writeFile('/root/group.crm', await node.run(['xcatha-setup', 'generate', ...words]));
  await node.run(['crm', 'configure', 'load', 'update', '/root/group.crm']);
  t.equal(await configured(), before);
});

test('removing the package leaves no files', async (t) => {
  await node.writeFile('/var/lib/xcatha/set.json', '{"set":"one"}');
  const refused = await node.exec(['dpkg', '--purge', 'xcatha']);
  t.not(refused.code, 0, 'removal is refused on a node that is set up');
  t.match(refused.stderr, /this node is set up: .*[\s\S]*xcatha-setup remove first/);
  await node.run(['/usr/lib/ocf/resource.d/xcat/xcat-vip', 'meta-data']);
  await node.run(['rm', '-r', '/var/lib/xcatha']);
  await node.run(['dpkg', '--purge', 'xcatha']);
  const found = await node.run([
    'sh',
    '-c',
    'find /usr /etc /var/lib -xdev -iname "*xcatha*" -o -path "*resource.d/xcat*" -o -name "xcat-mn"',
  ]);
  t.equal(found.trim(), '');
});

test('the lab is taken down', async () => {
  await lab.down();
});

function install(...options: string[]): Promise<string> {
  const env = { DEBIAN_FRONTEND: 'noninteractive' };
  const file = `/shared/${basename(deb)}`;
  return node.run(['apt-get', 'install', '--yes', '--no-install-recommends', ...options, file], {
    env,
    timeoutMs: 120_000,
  });
}
