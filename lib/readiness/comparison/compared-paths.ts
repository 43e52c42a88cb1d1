import { trimSlash } from '../../host/files/paths';
import { textLines } from '../../host/files/text-file';
import { dbServerPaths, type ServerEngine, serverEngines } from '../../xcat/database-servers';
import { xcatRoot } from '../../xcat/layout';

// Everything in /etc, /opt/xcat and `adminFilePatterns` is compared, except what is known to belong to one host.

/** The site's list of the differences that it intends. */
export const ignoreFile = '/etc/xcatha.ignore';

const inEtc = (names: string) =>
  names
    .trim()
    .split(/\s+/)
    .map((name) => `/etc/${name}`);

/** The units of the services at the virtual address, on any distribution. */
const serviceUnits = `xcatd httpd apache2 named bind9 dhcpd isc-dhcp-server kea-* chrony chronyd rsyslog nfs-server ssh sshd conserver*
  goconserver`;

const serviceFiles = `sysconfig/httpd apache2/envvars sysconfig/apache2 chrony.conf chrony.keys chrony/chrony.conf chrony/chrony.keys
  sysconfig/chronyd default/chrony ntp.conf ntpsec/ntp.conf rsyslog.conf sysconfig/rsyslog ssh/sshd_config sysconfig/sshd default/ssh pam.d/sshd
  nfs.conf idmapd.conf sysconfig/nfs default/nfs-kernel-server tftpmapfile4xcat.conf sysconfig/named default/named sysconfig/xcat`;
const serviceDirectories = `httpd/conf.d httpd/conf.modules.d apache2/*-enabled apache2/conf.d apache2/vhosts.d chrony.d chrony/*.d rsyslog.d
  syslog-ng syslog-ng/conf.d ssh/sshd_config.d nfs.conf.d ${serviceUnits.replace(/\S+/g, 'systemd/system/$&.service.d')}`;

/** Where the services at the virtual address have their configuration on each host. All have comment lines that begin with `#`. */
export const serviceConfigPaths = inEtc(
  `${serviceFiles} ${serviceDirectories} httpd/conf apache2/*.conf profile.d/xcat.*`,
);

/** In a home directory, without their dot. */
export const loginNamesInHome =
  'ssh k5login rhosts shosts profile bash_profile bash_login bash_logout bashrc bash_aliases cshrc tcshrc login zshenv zshrc zprofile zlogin'.split(
    ' ',
  );

/** What decides who can log in or become root, and what runs in each login or each program. */
export const loginPaths = [
  // Becoming root.
  ...inEtc('sudoers* sudo.conf sudo-ldap.conf doas.conf suauth polkit-1 dbus-1'),
  // Authentication, and where accounts come from.
  ...inEtc(`pam.d pam.conf pam_*.conf security authselect login.defs securetty shells nologin nsswitch.conf netgroup sssd nslcd.conf
    nscd.conf ldap.conf libnss-ldap.conf ldap/ldap.conf openldap/ldap.conf krb5.conf krb5.conf.d yp.conf ipa samba/smb.conf userdb systemd/logind.conf*`),
  // Access over the network.
  ...inEtc(`ssh systemd/system/ssh* hosts.allow hosts.deny hosts.equiv crypto-policies nftables* iptables ufw sysconfig/nftables.conf
    sysconfig/ip*tables`),
  // What a shell reads when it starts.
  ...inEtc(`environment environment.d profile profile.d profile.local bashrc bash.bashrc bash.bash_logout bash_completion bash_completion.d
    csh.* csh zsh zshenv zshrc zprofile zlogin zlogout kshrc fish`),
  ...loginNamesInHome.map((name) => `/root/.${name}`),
  // What every program loads, and what may forbid it to run.
  ...inEtc('ld.so.* selinux apparmor.d fapolicyd'),
  ...['/lib/security', '/lib64/security', '/lib/*/security', '/share/polkit-1'].map((path) => `/usr${path}`),
];

/** These stay on each host even if a synclist names them, because a mistake there must not reach the other host. */
export const ownConfigPaths = [
  ...serviceConfigPaths,
  ...loginPaths,
  ...inEtc(`corosync pacemaker sysconfig/pacemaker default/pacemaker sysconfig/sbd default/sbd drbd.* multipath* lvm firewalld
    xcatha.conf`),
];

/** What they load of it. They load any other file only if one of these includes it. */
export const loadedConfigPatterns =
  inEtc(`${serviceFiles} ${serviceDirectories.replace(/\S+/g, '$&/*.conf')} httpd/conf/httpd.conf
  apache2/apache2.conf apache2/httpd.conf apache2/ports.conf apache2/mods-enabled/*.load profile.d/xcat.sh profile.d/xcat.csh`);

/** What a database server loads from each host. It counts only while that server's data is shared. */
const databaseConfigs: Readonly<Record<ServerEngine, readonly string[]>> = {
  mariadb: inEtc(`my.cnf my.cnf.d/*.cnf sysconfig/mysql default/mariadb systemd/system/mariadb.service.d/*.conf
    systemd/system/mysql*.service.d/*.conf`),
  postgresql: inEtc('sysconfig/postgresql systemd/system/postgresql*.service.d/*.conf'),
};

export function databaseConfigPatterns(shared: readonly string[]): string[] {
  const isShared = (engine: ServerEngine) => dbServerPaths(engine).shared.some((path) => shared.includes(path));
  return serverEngines.filter(isShared).flatMap((engine) => databaseConfigs[engine]);
}

/** These two and the rest of /etc are compared for a note. */
export const adminFilePatterns = ['/root/.*', '/root/bin', '/usr/local'];
export const rootCrontabs = ['/var/spool/cron/root', '/var/spool/cron/*tabs/root'];

/** What differs between two hosts that were installed alike. */
const hostSpecificPatterns = [
  // Identity and keys.
  ...inEtc(`hostname HOSTNAME mailname machine-id machine-info hostid shadow gshadow security/opasswd krb5.keytab
    ssh/ssh_host_* ssl/*/ssl-cert-snakeoil.* ssl/*/localhost.* pki/tls/*/localhost.* pki/tls/*/postfix.* cockpit/ws-certs.d brlapi.key
    iscsi/initiatorname.iscsi nvme/host* pki/consumer pki/entitlement rhsm insights-client yum.repos.d/redhat.repo
    popularity-contest.conf rndc.key bind/rndc.key unbound/unbound_*.* pki/tls/*/sendmail.* pki/fwupd pki/katello ubuntu-advantage landscape
    puppetlabs/puppet/ssl salt/minion_id salt/pki libvirt/nwfilter libvirt/qemu/networks`),
  // The network.
  ...inEtc(`NetworkManager/system-connections sysconfig/network sysconfig/network-scripts netplan network/interfaces* systemd/network
    udev/rules.d/70-persistent-* cloud`),
  // Disks and booting.
  ...inEtc(`fstab crypttab mtab adjtime blkid.tab lvm/archive lvm/backup lvm/cache lvm/devices mdadm.conf mdadm multipath/bindings
    multipath/wwids default/grub kernel/cmdline initramfs-tools/conf.d/resume sysconfig/anaconda iscsi/nodes iscsi/send_targets
    zfs/zpool.cache`),
  // What programs generate from other files.
  ...inEtc(`ld.so.cache udev/hwdb.bin aliases.db postfix/*.db pki/ca-trust/extracted pki/nssdb selinux/*/active selinux/*/policy
    selinux/*/contexts/files/*.bin apparmor.d/cache console-setup/cached* alternatives rc?.d .pwd.lock .updated .git .etckeeper
    ssl/certs/????????.? ssl/certs/ca-certificates.crt ssl/certs/java passwd- group- *shadow- sub?id- apt/apt.conf.d/01autoremove-kernels ld.so.conf.d/kernel-* dconf/db cups/subscriptions.conf*
    systemd/system/snap-*.mount systemd/system/*.wants/snap-*.mount`),
  // What programs write into root's home as they are used.
  ...`cache local/share local/state *history* *hst* viminfo rnd Xauthority dbus npm ansible ssh/known_hosts*`
    .split(' ')
    .map((name) => `/root/.${name}`),
  // xcatha's own, and what is shared even before an active node has said so.
  ...inEtc(
    'ssh/xcatha xcatha.ignore xcatha.disk udev/rules.d/99-xcatha-disk.rules systemd/system/*.service.d/xcat.conf xcat postgresql mysql',
  ),
  `${xcatRoot}/xcatinfo`,
];

/** The copies that editors, package managers, xCAT and xcatha leave beside a file, and Python's compiled modules. */
const leftover =
  /(~|\.(bak|old|orig|save|sw[op]|pyc|rpm(new|save|orig)|(dpkg|ucf|xcatha)-[\w-]+|xcatbak|xcatsave|XCATORIG))$/;

export const isLoadedByService = globMatcher(loadedConfigPatterns);
export const isOnHostOnlyList = globMatcher(hostSpecificPatterns);

const isOwnConfig = globMatcher(ownConfigPaths);
const isServiceConfig = globMatcher(serviceConfigPaths);

/** Whether a mistake in a file could cost both hosts their logins, storage or cluster. */
export function isCopiedOnlyByName(path: string): boolean {
  return isOwnConfig(path) && !isServiceConfig(path);
}

export function isHostSpecific(path: string): boolean {
  return leftover.test(path) || isOnHostOnlyList(path);
}

/** Returns a test for the names that match one of the patterns, or lie below a match. `*` and `?` do not match a slash. */
export function globMatcher(patterns: readonly string[]): (name: string) => boolean {
  if (patterns.length === 0) return () => false;
  const sources = patterns.map((pattern) =>
    pattern.replace(/[^\w/]/g, (mark) => ({ '*': '[^/]*', '?': '[^/]' })[mark] ?? `\\${mark}`),
  );
  const all = new RegExp(`^(?:${sources.join('|')})(?:/|$)`);
  return (name) => all.test(name);
}

/** The patterns in the text of `ignoreFile`. */
export function ignoredPatterns(text: string): string[] {
  return textLines(text).flatMap((line) => trimSlash(line.replace(/(^|\s)#.*/, '').trim()) || []);
}

/** The programs that accept more than comment lines with `#`, by the paths of their files. The group is what precedes the comment. */
const commentSyntax = [
  { paths: /^\/etc\/chrony/, comment: /^()[#!;%].*/ },
  { paths: /^\/etc\/(nfs\.conf|systemd\/|my\.cnf)/, comment: /^()[#;].*/ },
  {
    paths: /^\/etc\/(rsyslog|ntp|ssh\/|sysconfig\/|default\/|pam\.d\/)/,
    comment: /^((?:"(?:\\.|[^"\\])*"|'[^']*'|[^"'])*?)(?:^|\s)#.*/,
  },
];

/** A configuration file without comments, empty lines and spacing, other than in quotes. */
export function stripCommentsAndSpace(text: string, path: string): string {
  const comment = commentSyntax.find(({ paths }) => paths.test(path))?.comment ?? /^()#.*/;
  return text
    .split('\n')
    .map((line) => line.trim().replace(comment, '$1').trim())
    .map((line) => line.replace(/("(?:\\.|[^"\\])*"|'[^']*')|\s+/g, (_all, quoted?: string) => quoted ?? ' '))
    .filter(Boolean)
    .join('\n');
}
