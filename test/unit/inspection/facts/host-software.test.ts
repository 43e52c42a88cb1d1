import { createHash } from 'node:crypto';
import { test } from 'tap';
import { autoUpgradedPackages, rpmFiles } from '../../../../lib/host/packages';
import { selinuxMode } from '../../../../lib/host/selinux/mode';
import { missingKeaDdns } from '../../../../lib/inspection/facts/services';
import { Deadline } from '../../../../lib/ocf/deadline';
import { noLog } from '../../../../lib/ocf/log';
import { firewallCheck } from '../../../../lib/readiness/firewall';
import { pendingUpgrade } from '../../../../lib/resources/database/mariadb/server';
import {
  installedServices,
  missingServices,
  packagesText,
} from '../../../../lib/resources/services/required/required-services';
import { machine, type Program } from '../../agents/machine';
import { checked, goodFacts, networkdLink, passiveFacts } from '../../commands/check/samples';
import { remedyLines } from '../../printed';

const soon = () => Deadline.in(60_000);

test('the SELinux mode is determined for now and for the next boot', async (t) => {
  const enforce = '/sys/fs/selinux/enforce';
  const config = '/etc/selinux/config';
  const cases = [
    [{}, 'disabled'],
    [{ [config]: 'SELINUX=enforcing\n' }, 'disabled'],
    [{ [enforce]: '0', [config]: 'SELINUX=disabled\n', '/proc/self/attr/current': 'kernel\0' }, 'disabled'],
    [{ [enforce]: '1', [config]: 'SELINUX=disabled\n' }, 'enforcing'],
    [{ [enforce]: '0', [config]: '# SELINUX=enforcing\nSELINUX=permissive\nSELINUXTYPE=targeted\n' }, 'permissive'],
    [{ [enforce]: '0', [config]: 'SELINUX=Enforcing\r\n' }, 'enforcing at boot'],
    [{ [enforce]: '0', [config]: 'SELINUX=enforcing\n', '/proc/cmdline': 'ro enforcing=0\n' }, 'permissive'],
    [{ [enforce]: '0', [config]: 'SELINUX=permissive\n', '/proc/cmdline': 'enforcing=1 ro\n' }, 'enforcing at boot'],
  ] as const;
  for (const [index, [files, mode]] of cases.entries()) {
    await t.test(`case ${index} is ${mode}`, async (t) => {
      machine(t, { files });
      t.equal(selinuxMode(), mode);
    });
  }
});

const built = 1_700_000_000;
const digest = (kind: string, data: string | Buffer) => createHash(kind).update(data).digest('hex');

test("a file that was made after an rpm's build had begun counts as the package's", async (t) => {
  const line = `xnba-undi ${built} ${built + 40} ${digest('sha256', 'new')} /tftpboot/xcat/xnba.efi\n`;
  const rpm: Program = (args) => (args.includes('--all') ? 'xnba-undi\n' : line);
  machine(t, { files: { '/usr/bin/rpm': '' }, programs: { rpm } });
  t.match(await rpmFiles(/xnba/, soon()), [{ built: built + 40 }]);
});

test('mariadb-upgrade is due after a new series, not after a new patch level', async (t) => {
  let server = '10.11.9';
  const files = {
    '/data/mysql_upgrade_info': '10.11.6-MariaDB',
    '/usr/bin/mariadb-upgrade': '',
    '/usr/sbin/mariadbd': '',
  };
  machine(t, { files, programs: { mariadbd: () => `mariadbd  Ver ${server}-MariaDB for Linux` } });
  const context = { deadline: soon(), log: noLog, statementTimeoutMs: 5000 };
  t.equal(await pendingUpgrade('/data', context), undefined);
  server = '11.4.2';
  t.strictSame(await pendingUpgrade('/data', context), { server: '11.4', data: '10.11', command: 'mariadb-upgrade' });
  t.equal(await pendingUpgrade('/other', context), undefined, 'data without mysql_upgrade_info');
});

test("MariaDB's version is also found where Enterprise Linux 8 has the server", async (t) => {
  const files = { '/data/mysql_upgrade_info': '5.5.68-MariaDB', '/usr/libexec/mysqld': '' };
  machine(t, { files, programs: { '/usr/libexec/mysqld': () => 'mysqld  Ver 10.3.39-MariaDB for Linux' } });
  t.match(await pendingUpgrade('/data', { deadline: soon(), log: noLog, statementTimeoutMs: 5000 }), {
    server: '10.3',
  });
});

test("Kea's DDNS package is reported as missing only if the site needs it", async (t) => {
  let site = '"dhcpbackend","kea",,\n"dnshandler","ddns",,\n';
  const mn1 = machine(t, {
    units: { xcatd: { processes: ['xcatd: SSL listener'] }, 'kea-dhcp4-server': { processes: ['kea-dhcp4'] } },
    programs: { tabdump: () => `#key,value,comments,disable\n${site}` },
  });
  mn1.systemd.systemctl(['start', 'xcatd'], '');
  t.equal(await missingKeaDdns(soon()), 'kea-dhcp-ddns-server');
  for (site of ['"dnshandler","ddns",,\n', '"dhcpbackend","kea",,\n"dnshandler","ddns",,"1"\n'])
    await t.rejects(missingKeaDdns(soon()), /does not use Kea with DDNS/);
  const running = ['kea-dhcp4-server', 'kea-dhcp-ddns-server'].map((unit) => ({ name: 'dhcpd', unit }) as const);
  t.equal(
    packagesText(missingServices(running, ['dhcpd'], installedServices())),
    'package kea-dhcp-ddns-server (service dhcpd)',
    'a passive node goes by what the active one runs',
  );
});

test('packages that unattended-upgrades may upgrade are listed, unless they are blacklisted', async (t) => {
  let dump = 'APT::Periodic::Unattended-Upgrade "0";\n';
  machine(t, { files: { '/usr/bin/unattended-upgrade': '' }, programs: { 'apt-config': () => dump } });
  const packages = ['corosync', 'pacemaker', 'mariadb'];
  t.strictSame(await autoUpgradedPackages(packages, soon()), []);
  const list = 'Unattended-Upgrade::Package-Blacklist';
  dump = `APT::Periodic::Unattended-Upgrade "1";\n${list} "";\n${list}:: "coro";\n${list}:: "mariadb-server.*";\n`;
  t.strictSame(await autoUpgradedPackages(packages, soon()), ['pacemaker']);
});

test('each command that opens the firewall has a line of its own, below the first line of the advice', async (t) => {
  const blocked = [{ protocol: 'udp', port: 53, service: 'named' }] as const;
  const firewalld = { known: { nic: 'eth0', zone: 'public', blocked, commands: ['firewall-cmd a', 'firewall-cmd b'] } };
  const { remedy } = firewallCheck.judge({ firewalld });
  t.strictSame(remedyLines(remedy), ['open them:', '  firewall-cmd a', '  firewall-cmd b']);
});

test('upgrade-unattended and vip-kept are ok when no action is required', async (t) => {
  const result = (facts: Parameters<typeof checked>[0], id: string) => checked(facts).find((one) => one.id === id);
  t.match(result(await goodFacts({ unattended: { known: ['pacemaker'] } }), 'upgrade-unattended'), {
    state: 'ok',
    advice: /Package-Blacklist \{ "%s"; \};\\n' pacemaker >>/,
  });
  const passive = await passiveFacts({ networkdLinks: { known: [{ ...networkdLink, keeps: false }] } });
  t.match(result(passive, 'vip-kept'), { state: 'ok', evidence: /when it starts/ });
});

test('upgrade-unattended names the units that needrestart may restart, although their packages are excluded', async (t) => {
  const facts = await goodFacts({ autoRestarted: { known: ['corosync', 'pacemaker'] } });
  const result = checked(facts).find(({ id }) => id === 'upgrade-unattended');
  t.match(result, { state: 'ok', evidence: /^needrestart may restart corosync and pacemaker/, advice: /override_rc/ });
  t.notMatch(result.evidence, 'excludes');
});
