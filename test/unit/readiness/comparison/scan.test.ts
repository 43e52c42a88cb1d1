import fs from 'node:fs';
import { type Test, test } from 'tap';
import { findingText } from '../../../../lib/findings/finding';
import { remedyText } from '../../../../lib/findings/remedy';
import { parseCib } from '../../../../lib/pacemaker/cib';
import { comparisons, runComparisons } from '../../../../lib/readiness/comparison/comparisons';
import { makePair } from '../../../../lib/readiness/comparison/pair';
import { scanHost } from '../../../../lib/readiness/comparison/scan';
import { clusterMountPoints, configuredLocalPaths, networksToReach } from '../../../../lib/readiness/comparison/scope';
import { key, listed, minute, onHost } from './hosts';

interface Preparation {
  /** What the synclists name. */
  readonly sources?: readonly string[];
  readonly mounted?: readonly string[];
  readonly shared?: readonly string[];
  /** What the other tables name. */
  readonly named?: readonly string[];
  /** The files of a package that both hosts have. */
  readonly packaged?: string;
  readonly onFirst?: () => void;
  readonly onSecond?: () => void;
}

/** What is found on an active host mn1 and a passive host mn2 with these files. */
async function findings(
  t: Test,
  first: object,
  second: object,
  { sources = [], named = [], packaged, mounted, shared = ['/install'], onFirst, onSecond }: Preparation = {},
) {
  const rpm = () => `installed xCAT 2.17-1\n${packaged.replace(/\s*(\S+)/g, ' $1\n')}`;
  const software = packaged ? { '/usr/bin/rpm': '' } : {};
  const tables = { sources, named, users: [], networks: [], connected: [] };
  const list = (node: string, files: object, scope, prepare?: () => void, ignoredByOthers = []) =>
    onHost(t, node, { files: { ...files, ...software }, programs: { rpm } }, async () => {
      prepare?.();
      return {
        ...(await scanHost({ isActive: node === 'mn1', scope, ignoredByOthers }, key, {}, minute())).listing,
        node,
      };
    });
  const own = await list('mn1', first, { shared, following: [], setUpAt: 0, tables, mounted }, onFirst);
  return runComparisons(comparisons, makePair(own, await list('mn2', second, own.scope, onSecond, own.ignored), 'mn1'));
}

async function reported(...given: Parameters<typeof findings>): Promise<string[]> {
  return (await findings(...given))
    .filter(({ remedy = '' }) => remedyText(remedy) !== '')
    .map(({ severity, evidence }) => `${severity}: ${evidence.replace(/ \(changed last on mn.\)/g, '')}`);
}

const version = '/opt/xcat/lib/perl/xCAT/Version.pm';
const filled = (names: string, text: string) => Object.fromEntries(names.split(/\s+/).map((name) => [name, text]));

test("a file in syslog-ng's conf.d that only one host has is a warning", async (t) => {
  t.strictSame(await reported(t, { '/etc/syslog-ng/conf.d/nodes.conf': 'rule' }, {}), [
    'warning: /etc/syslog-ng/conf.d/nodes.conf is missing on mn2',
  ]);
});

test("an edit below /opt/xcat or in a service's configuration gives a warning, and any other a note", async (t) => {
  const names =
    '/opt/xcat/share/compute.tmpl /etc/chrony.conf /etc/httpd/conf.d/a.conf /etc/sudoers /var/spool/cron/root';
  const first = { ...filled(names, 'edited'), '/etc/rsyslog.d/nodes.conf': 'rule', '/etc/exports': '/home *(rw)' };
  t.same(await reported(t, first, filled(names, 'stock')), [
    'warning: /etc/chrony.conf differs on mn2, /etc/httpd/conf.d/a.conf differs on mn2, /etc/rsyslog.d/nodes.conf is missing on mn2, the NFS export of /home is missing on mn2 and /opt/xcat/share/compute.tmpl differs on mn2',
    'ok: files that differ: /etc/sudoers and /var/spool/cron/root',
  ]);
});

test('host-specific, generated and backup files are not reported as differences', async (t) => {
  const own = `/etc/hostname /etc/rc2.d/K01named /etc/machine-id /etc/hosts /etc/fstab /etc/shadow /etc/passwd- /etc/ssh/ssh_host_rsa_key /etc/resolv.conf
    /etc/NetworkManager/system-connections/eno1.nmconnection /etc/netplan/50-cloud-init.yaml /etc/lvm/backup/vg0 /etc/ld.so.cache
    /etc/xcat/site.sqlite /etc/dhcp/dhcpd.conf /etc/named.conf /opt/xcat/xcatinfo`;
  const onlyActive = `/opt/xcat/lib/perl/xCAT_schema/xcatha.pm /opt/xcat/lib/python/__pycache__/a.pyc /opt/xcat/share/a.tmpl.orig
    /etc/httpd/conf.d/ssl.conf.rpmnew /etc/rsyslog.conf.XCATORIG`;
  const first = { ...filled(own, 'one'), ...filled(onlyActive, 'x'), '/etc/exports': '/install *(rw)' };
  t.same(await reported(t, first, filled(own, 'two')), []);
});

test('a file that no package owns, no table names and no program loads gives only a note', async (t) => {
  // What xcatprobe, an upgrade of the rpms, xCAT's installation of the host, and an administrator leave.
  const left = `/opt/xcat/probe/subcmds/bin/switchprobe /opt/xcat/share/xcat/install/sles/sles /opt/xcat/xcatdsklspost
    /opt/xcat/xcatpostinit1 /opt/xcat/lib/perl/xCAT_plugin/dhcp.pm.20240101 /etc/httpd/conf/httpd.conf.20240101 /etc/httpd/conf/old.conf
    /etc/httpd/conf.d/a.conf.off /etc/apache2/apache2-old.conf /etc/profile.d/xcat.sh.1 /etc/ssh/sshd_config.d/README`.split(
    /\s+/,
  );
  for (const path of left)
    for (const [first, second, host] of [
      [{ [path]: 'Include /srv/gone', '/srv/gone': '' }, {}, 'mn1'],
      [{}, { [path]: '' }, 'mn2'],
    ])
      t.same(await reported(t, first, second), [`ok: files only on ${host}: ${path}`]);
  const [one, two] = ['one', 'two'].map((text) => ({ [version]: '', '/opt/xcat/xcatinstallpost': text }));
  t.same(await reported(t, one, two, { packaged: version }), ['ok: files that differ: /opt/xcat/xcatinstallpost']);
});

test('a missing file that a package owns, a table or an include names, or a program loads gives one warning', async (t) => {
  const both = { [version]: '', '/etc/httpd/conf/httpd.conf': 'Include conf/extra/*.inc\nInclude conf.d/*.conf' };
  const given = {
    packaged: `${version} /opt/xcat/bin/lsdef /etc/httpd/conf/magic`,
    named: ['/opt/xcat/share/site.tmpl'],
  };
  const paths =
    `/opt/xcat/bin/lsdef /etc/httpd/conf/magic /opt/xcat/share/site.tmpl /etc/httpd/conf/extra/a.inc /etc/httpd/conf.d/a.conf
    /opt/xcat/lib/perl/xCAT_plugin/site.pm /opt/xcat/lib/perl/Site/Helper.pm /etc/apache2/mods-enabled/ssl.load /etc/profile.d/xcat.sh
    /etc/ssh/sshd_config.d/a.conf /etc/chrony/conf.d/a.conf /etc/sysconfig/xcat`.split(/\s+/);
  for (const path of paths) {
    t.same(await reported(t, { ...both, [path]: '' }, both, given), [`warning: ${path} is missing on mn2`]);
    t.same(await reported(t, both, { ...both, [path]: '' }, given), [`warning: ${path} is missing on mn1`]);
  }
});

test("files below /opt/xcat that xCAT's tables name are compared, with their includes", async (t) => {
  const files = { '/opt/xcat/share/a.tmpl': '#INCLUDE:/opt/xcat/share/post#', '/opt/xcat/share/post': '' };
  const tables = { linuximage: [{ imagename: 'a', template: '/opt/xcat/share/a.tmpl' }] };
  t.same(await onHost(t, 'mn1', { files }, async () => configuredLocalPaths(tables, '/shared')), Object.keys(files));
});

test('identical links to a host-specific file are not reported, unless it is an account database', async (t) => {
  const linked = (targets: string[]) => {
    const [first, second] = ['one', 'two'].map((text) => filled(`${targets.join(' ')} /srv/image/etc/a`, text));
    const [onFirst, onSecond] = [targets[0], targets.at(-1)].map((target) => () => {
      fs.unlinkSync('/srv/image/etc/a');
      fs.symlinkSync(target, '/srv/image/etc/a');
    });
    return reported(t, first, second, { named: ['/srv/image'], onFirst, onSecond });
  };
  t.same(await linked(['/etc/machine-id']), []);
  for (const targets of [['/etc/shadow'], ['/srv/other'], ['/etc/machine-id', '/etc/hostid']])
    t.same(await linked(targets), ['warning: /srv/image/etc/a differs on mn2']);
});

test("differences in root's configuration, root's keys and /usr/local give a note, and history and caches are ignored", async (t) => {
  const noted =
    '/root/.bashrc /root/.ssh/config /root/.ssh/authorized_keys /root/bin/a /usr/local/sbin/b /root/.ssh/id_ed25519';
  for (const path of noted.split(' '))
    t.same(await reported(t, { [path]: '' }, {}), [`ok: files only on mn1: ${path.replace(/^\/(?=.*id_)/, '~')}`]);
  const used =
    '/root/.bash_history /root/.cache/a /root/.lesshst /root/.ssh/known_hosts /root/.ssh/id_rsa /root/rocky.iso';
  t.same(await reported(t, filled(used, 'one'), filled(used, 'two')), []);
});

test('a line of /etc/xcatha.ignore that matches nothing on either host gives a note', async (t) => {
  const lines = '/etc/only1 /etc/only2* /etc/typo etc/only1 net.ipv4.ip_forward /install/tmp xCAT user:eve'.split(' ');
  const ignore = { '/etc/xcatha.ignore': lines.join('\n') };
  t.same(await reported(t, { ...ignore, '/etc/only1': '' }, { '/etc/only2': '' }, { packaged: version }), [
    'ok: lines of /etc/xcatha.ignore that match nothing: /etc/typo and etc/only1',
  ]);
});

test('too many files in /etc affect only the note on other files, and the message names the directory', async (t) => {
  const crowd = (directory: string) => () => {
    // Each name leads to the same file, which is quicker than making them.
    const { readdirSync, lstatSync } = fs;
    const names = Array.from({ length: 62_000 }, (_, at) => `n${at}`);
    const stats = Object.assign(lstatSync(`${directory}/n0`), { size: 0 });
    fs.readdirSync = (path, ...rest) => (path === directory ? names : readdirSync(path, ...rest));
    fs.lstatSync = (path, ...rest) => (path.startsWith(`${directory}/n`) ? stats : lstatSync(path, ...rest));
  };
  const found = (directory: string, ignore = {}) => {
    const files = { [`${directory}/n0`]: '', '/srv/sync/a': '' };
    const given = { sources: ['/srv/sync'], onFirst: crowd(directory), onSecond: crowd(directory) };
    return reported(t, { ...files, ...ignore }, files, given);
  };
  t.match(await found('/etc/big'), {
    length: 1,
    0: /^ok: not all were compared: on mn1, the limit of 60000 files is reached at \/etc\/big\//,
  });
  t.match((await found('/opt/xcat/big'))[0], /^unknown: .* is reached at \/opt\/xcat\/big\//);
  t.same(await found('/opt/xcat/big', { '/etc/xcatha.ignore': '/opt/xcat/big' }), []);
});

test("comments and whitespace are ignored in a service's configuration, but not in quotes or templates", async (t) => {
  const differs = async (path: string, one: string, two: string) =>
    (await reported(t, { [path]: one }, { [path]: two })).length > 0;
  t.notOk(await differs('/etc/ssh/sshd_config', '# ours\n\n  Port \t22\r\n', 'Port 22'));
  t.ok(await differs('/etc/ssh/sshd_config', '#Port 22', 'Port 22'));
  t.ok(await differs('/etc/rsyslog.conf', 'if $msg == "a  b"', 'if $msg == "a b"'));
  t.ok(await differs('/opt/xcat/a.tmpl', '#INCLUDE:one#', '#INCLUDE:two#'));
});

test('comments are ignored in the syntax of each program', async (t) => {
  const same = {
    '/etc/chrony.conf': '! a\n; b\n% c\nallow',
    '/etc/rsyslog.d/a.conf': 'allow   # "why',
    '/etc/nfs.conf': '; a\nallow',
    '/var/spool/cron/crontabs/root': '# (- installed on Monday)\nallow',
  };
  t.same(await reported(t, same, filled(Object.keys(same).join(' '), 'allow')), []);
  const [one, two] = ['a', 'b'].map((text) => ({
    '/etc/rsyslog.conf': `if $msg == "x #${text}"`,
    '/etc/httpd/conf/httpd.conf': `Redirect / #${text}`,
  }));
  t.match(await reported(t, one, two), [/httpd.conf differs on mn2 and \/etc\/rsyslog.conf differs/]);
});

test("files that a service's configuration includes are compared in any directory", async (t) => {
  const both = {
    '/etc/httpd/conf/httpd.conf': 'IncludeOptional sites-enabled/*.conf\n# Include /srv/unused.conf\n',
    '/etc/httpd/sites-enabled/a.conf':
      ' SSLCertificateFile "/srv/tls/a b.crt"\nSSLCertificateKeyFile /etc/pki/tls/private/localhost.key',
    '/etc/rsyslog.conf': 'include(file="/srv/log/*.conf" mode="optional")\n$IncludeConfig /etc/rsyslog.conf',
    '/etc/chrony.conf': 'sourcedir /run/chrony-dhcp\nconfdir /srv/time',
  };
  const names =
    '/srv/log/a.conf /srv/time/a.conf /srv/time/a.conf.1 /srv/unused.conf /etc/pki/tls/private/localhost.key /run/chrony-dhcp/a';
  t.same(await reported(t, { ...both, ...filled(names, 'x'), '/srv/tls/a b.crt': '' }, both), [
    'warning: /srv/log/a.conf is missing on mn2, /srv/time/a.conf is missing on mn2 and /srv/tls/a b.crt is missing on mn2',
  ]);
});

test("the database's configuration on each host is compared like a service's, if its data is shared", async (t) => {
  const second = { '/etc/my.cnf': '!includedir /srv/sql\n!include /srv/one.ini\n', '/etc/my.cnf.d/a.cnf': 'a=1' };
  const first = {
    ...filled('/etc/my.cnf.d/slurm.cnf /etc/my.cnf.d/notes /srv/sql/a.cnf /srv/sql/notes /srv/one.ini', 'x'),
    ...filled('/etc/systemd/system/mariadb.service.d/limits.conf /etc/systemd/system/mariadb.service.d/xcat.conf', 'x'),
    '/etc/systemd/system/postgresql-16.service.d/limits.conf': 'x',
    '/etc/my.cnf': `${second['/etc/my.cnf']}innodb_lock_wait_timeout=900\n`,
    '/etc/my.cnf.d/a.cnf': '; tuned\n# for Slurm\na=1',
  };
  const warned = async (...shared: string[]) =>
    (await reported(t, first, second, { shared }))
      .filter((line) => line.startsWith('warning'))
      .flatMap((line) => line.match(/\/\S+/g));
  t.strictSame(await warned('/var/lib/mysql'), [
    '/etc/my.cnf',
    '/etc/my.cnf.d/slurm.cnf',
    '/etc/systemd/system/mariadb.service.d/limits.conf',
    '/srv/one.ini',
    '/srv/sql/a.cnf',
  ]);
  t.strictSame(await warned('/var/lib/pgsql', '/var/lib/postgresql'), [
    '/etc/systemd/system/postgresql-16.service.d/limits.conf',
  ]);
  t.strictSame(await warned('/install'), []);
});

test("a site's drop-in that one host lacks gives a warning, but the set-up's drop-in does not", async (t) => {
  const first = filled(
    '/etc/systemd/system/xcatd.service.d/limits.conf /etc/systemd/system/named.service.d/xcat.conf',
    'x',
  );
  t.same(await reported(t, first, {}), ['warning: /etc/systemd/system/xcatd.service.d/limits.conf is missing on mn2']);
});

test("directory modes are compared, and empty directories only in a synclist's source", async (t) => {
  const files = filled('/opt/xcat/share/a /srv/sync/a', 'x');
  const onFirst = () => {
    for (const path of ['/opt/xcat/empty', '/srv/sync/empty']) fs.mkdirSync(path);
    for (const path of ['/opt/xcat/share', '/srv/sync/empty']) fs.chmodSync(path, 0o755);
  };
  const onSecond = () => fs.chmodSync('/opt/xcat/share', 0o700);
  const found = await findings(t, { ...files, '/srv/sync/new/b': '' }, files, {
    sources: ['/srv/sync'],
    onFirst,
    onSecond,
  });
  t.match(
    found.filter(({ severity }) => severity === 'warning').map((one) => findingText(one)),
    {
      length: 2,
      0: /^\/srv\/sync\/new\/b is missing on mn2 and the directory \/srv\/sync\/empty is missing on mn2: .*run xcatha-setup sync;/,
      1: /^\/opt\/xcat\/share has mode 755 on mn1 and 700 on mn2: .*run xcatha-setup sync;/,
    },
  );
});

test('a synclist source that links to shared storage on only one host gives a warning', async (t) => {
  const link = () => fs.symlinkSync('/install/motd', '/srv/motd');
  const files = { '/srv/a': '' };
  const given = { sources: ['/srv/motd'], onFirst: link };
  t.same(await reported(t, files, files, given), ['warning: /srv/motd leads to shared or network storage only on mn1']);
  t.same(await reported(t, files, files, { ...given, onSecond: link }), []);
});

test('a synclist source on a file system that the cluster mounts is not compared', async (t) => {
  const first = filled('/srv/data/a /srv/data2/a', 'x');
  t.same(await reported(t, first, {}, { sources: Object.keys(first), mounted: ['/srv/data'] }), [
    'warning: /srv/data2/a is missing on mn2',
  ]);
  const mount = (id: string, type: string) =>
    `<primitive id="${id}" type="${type}"><instance_attributes id="${id}-1"><nvpair name="directory" value="/${id}/"/></instance_attributes></primitive>`;
  const resources = `<resources><group id="g">${mount('a', 'Filesystem')}</group>${mount('b', 'exportfs')}</resources>`;
  t.same(clusterMountPoints(await parseCib(`<cib><configuration>${resources}</configuration><status/></cib>`)), ['/a']);
});

test("a site's TLS certificate and key are compared, but the distribution's default ones are not", async (t) => {
  const names = ['site', 'ssl-cert-snakeoil'].flatMap((name) => [
    `/etc/ssl/certs/${name}.pem`,
    `/etc/ssl/private/${name}.key`,
  ]);
  const conf = { '/etc/apache2/sites-enabled/a.conf': names.map((name) => `SSLCertificateFile ${name}\n`).join('') };
  const [first, second] = ['one', 'two'].map((text) => ({ ...conf, ...filled(names.join(' '), text) }));
  t.equal(
    (await reported(t, first, second))[0],
    'warning: /etc/ssl/certs/site.pem differs on mn2 and /etc/ssl/private/site.key differs on mn2',
  );
});

test('unusual file names are compared and quoted, and a file above the size limit is compared by size', async (t) => {
  t.same(await reported(t, { '/opt/xcat/a\nb': '', '/opt/xcat/rh-/c': '' }, {}, { named: ['/opt/xcat'] }), [
    'warning: "/opt/xcat/a\\nb" is missing on mn2 and /opt/xcat/rh-/c is missing on mn2',
  ]);
  const grow = () => fs.truncateSync('/opt/xcat/big', 2 ** 27);
  const files = { '/opt/xcat/big': '' };
  const found = await findings(t, files, files, { onFirst: grow, onSecond: grow });
  t.equal(found.filter(({ evidence }) => evidence.endsWith(', 1 above 64 MiB only by size')).length, 1);
});

test('the NTP configuration is not compared while the active node has the one from makentp', async (t) => {
  const [ofMakentp, own] = ['# This file is generated by xCAT\nallow', 'pool a'].map((text) => ({
    '/etc/chrony.conf': text,
  }));
  t.same(await reported(t, ofMakentp, own), []);
  t.same(await reported(t, own, ofMakentp), ['warning: /etc/chrony.conf differs on mn2']);
});

test('/etc/xcatha.ignore may have comments, CRLF and trailing slashes', async (t) => {
  const first = filled('/etc/rsyslog.d/a.conf /opt/xcat/ours/b /opt/xcat/ours2', 'x');
  const second = {
    '/etc/xcatha.ignore': '\uFEFF# intended\r\n\r\n /etc/rsyslog.d/*.conf  # why\r\n/opt/xcat/ours/\r\n',
  };
  t.same(await reported(t, first, second), ['ok: files only on mn1: /opt/xcat/ours2']);
});

test('a run without changes reads no file, and does not query the package manager', async (t) => {
  const files = {
    ...filled('/etc/chrony.conf /etc/crontab /etc/exports /opt/xcat/a /usr/bin/rpm /var/lib/rpm/Packages', 'x'),
  };
  let queries = 0;
  const rpm = () => `installed kernel ${++queries}\ninstalled kernel 0\n`;
  await onHost(t, 'mn1', { files, programs: { rpm } }, async () => {
    const { scope } = await listed();
    const later = Date.now() + 60_000;
    const now = t.capture(Date, 'now', () => later);
    const first = await scanHost({ isActive: false, scope }, key, {}, minute());
    const opened = ['readFileSync', 'openSync'].map((name) => t.capture(fs, name, fs[name]));
    const second = await scanHost({ isActive: false, scope }, key, JSON.parse(JSON.stringify(first.memory)), minute());
    const paths = opened.flatMap((calls) => calls.args().map(([path]) => path));
    for (const calls of [now, ...opened]) calls.restore();
    t.same(
      paths.filter((path) => path in files),
      [],
    );
    t.same([second.listing, second.memory], [first.listing, undefined]);
    t.same(second.listing.sections.packages.files, { kernel: ['0 and 2', 0] });
  });
});

test('the networks to compare come from the networks table and site.mnroutenames', async (t) => {
  const networks = [
    { net: '10.1.0.0', mask: '255.255.0.0' },
    { net: 'fd00::/64', mask: '/64' },
    { net: '10.2.0.0', mask: '255.255.0.0', disable: '1' },
    { net: 'junk', mask: '8' },
  ];
  const routes = ['ours', 'theirs'].map((routename, at) => ({ routename, net: `10.${8 + at}.0.0`, mask: '16' }));
  const site = [{ key: 'mnroutenames', value: 'other, ours' }];
  t.same(networksToReach({ networks, routes, site }), ['10.1.0.0/16', '10.8.0.0/16', 'fd00::/64']);
});

test('a file with rules of sudo that only the passive host has is a warning, with a command that names it', async (t) => {
  const rules = filled('/etc/sudoers.d/old /etc/sudoers.d/old.disabled', 'rule');
  const [found] = (await findings(t, {}, rules)).filter(({ severity }) => severity === 'warning');
  t.match(findingText(found), /^\/etc\/sudoers.d\/old is missing on mn1.*still apply/s);
  t.match(remedyText(found.remedy), /xcatha-setup sync \/etc\/sudoers.d\/old\b(?!\.)/);
  t.match(await reported(t, rules, {}), [/^ok: files only on mn1/]);
  t.strictSame(await reported(t, { '/etc/xcatha.ignore': '/etc/sudoers.d' }, rules), []);
});

test('a source on a FUSE mount is not read, and is named', async (t) => {
  const mountinfo = '1 0 8:1 / / rw - ext4 /dev/sda1 rw\n2 1 0:9 / /mnt/cloud rw - fuse.rclone cloud: rw\n';
  const [first, second] = ['one', 'two'].map((text) => ({ '/proc/self/mountinfo': mountinfo, '/mnt/cloud/a': text }));
  const [found] = await findings(t, first, second, { sources: ['/mnt/cloud/a'] });
  t.match(found, { severity: 'ok', evidence: 'not read, because it is not on a local disk: /mnt/cloud/a' });
});
