import type { EngineName } from '../support/databases';

/** Damage to the passive node, as shell text. */
export interface Damage {
  readonly what: string;
  readonly make: string;
  readonly undo: string;
  /** The preparation that this fault needs on the active node. */
  readonly onActive?: { readonly make: string; readonly undo: string };
  /** The expected reasons, each prefixed with its id. */
  readonly reason: RegExp;
}

function removed(files: string): Pick<Damage, 'make' | 'undo'> {
  const away = files.replace(/\S+/g, '$&.away');
  return {
    make: `for file in ${files}; do mv $file $file.away; done`,
    undo: `for file in ${away}; do mv $file \${file%.away}; done`,
  };
}

function edited(file: string, command: string): Pick<Damage, 'make' | 'undo'> {
  return { make: `cp -p ${file} ${file}.good; ${command}`, undo: `mv ${file}.good ${file}` };
}

function firewall(table: string, rule: string): Pick<Damage, 'make' | 'undo'> {
  return {
    make: `nft 'table inet ${table} { chain in { type filter hook input priority 0; ${rule}; }; }'`,
    undo: `nft delete table inet ${table}`,
  };
}

function listening(port: number): Pick<Damage, 'make' | 'undo'> {
  const file = `/etc/apache2/conf-enabled/port-${port}.conf`;
  return {
    make: `echo Listen ${port} > ${file}; systemctl reload apache2`,
    undo: `rm ${file}; systemctl reload apache2`,
  };
}

const alias = '/etc/apache2/conf-enabled/repos.conf';
const addAlias = `echo Alias /repos /install/postscripts > ${alias}`;
const forward = 'echo 1 > /proc/sys/net/ipv4/conf/eth0/forwarding';
const masquerade = `nft 'table ip site_nat { chain out { type nat hook postrouting priority 100; ip saddr 10.88.0.0/24 oifname "wan" masquerade; }; }'`;

const drivers = { sqlite: 'SQLite', postgresql: 'Pg', mariadb: 'mysql' } as const;
const versionFile = '/opt/xcat/lib/perl/xCAT/Version.pm';
const plugins = '/opt/xcat/lib/perl/xCAT_plugin';
const lan = (host: number) =>
  `ip link add lan type veth; ip address add 10.91.0.${host}/24 dev lan; ip link set veth0 up`;

const ofServers: Readonly<Record<EngineName, readonly Damage[]>> = {
  sqlite: [],
  postgresql: [
    {
      what: 'the database server has another version',
      ...removed('/usr/lib/postgresql/15/bin/postgres'),
      reason: /^standby-programs: postgresql cannot start: \/usr\/lib\/postgresql\/15\/bin\/postgres is missing/m,
    },
    {
      what: 'a locale is missing',
      onActive: {
        make: `localedef --no-archive -i de_DE -f UTF-8 de_DE.UTF-8; su - postgres -c "psql -v ON_ERROR_STOP=1 -c \\"ALTER SYSTEM SET lc_time = 'de_DE.UTF-8'\\" -c 'SELECT pg_reload_conf()'"`,
        undo: '',
      },
      make: '',
      undo: 'localedef --no-archive -i de_DE -f UTF-8 de_DE.UTF-8',
      reason: /^standby-locales: PostgreSQL needs the locale de_DE.UTF-8/m,
    },
  ],
  mariadb: [
    {
      what: 'the database server has another version',
      make: `printf '#!/bin/sh\\necho mariadbd Ver 10.5.1-MariaDB\\n' > /usr/local/sbin/mariadbd; chmod +x /usr/local/sbin/mariadbd`,
      undo: 'rm /usr/local/sbin/mariadbd',
      reason: /^nodes-versions: .*mn\d has the database server 10\.11, this node 10\.5/m,
    },
  ],
};

/** The faults by test title. Those of one test are injected together. */
export function damagesFor(engine: EngineName): Record<string, readonly Damage[]> {
  return {
    'faults in packages, the firewall, disks and ports are reported until repaired': [
      {
        what: 'bind9 is removed',
        ...removed('/usr/sbin/named /usr/lib/systemd/system/named.service'),
        reason: /^services-installed: not installed: package bind9/m,
      },
      {
        what: "Perl's database driver is removed",
        ...removed(`/usr/lib/*/perl5/*/DBD/${drivers[engine]}.pm`),
        reason: new RegExp(
          `^standby-modules: xcatd cannot load the Perl module DBD::${drivers[engine]}: Can't locate`,
          'm',
        ),
      },
      {
        what: 'UDP is dropped',
        ...firewall('a', 'udp dport 53 drop'),
        reason: /^standby-firewall: .*udp port 53 \(named\)/m,
      },
      {
        what: 'TCP is rejected, as if nothing listened',
        ...firewall('b', 'tcp dport 3001 reject with tcp reset'),
        reason: /^standby-firewall: .*tcp port 3001 \(xcatd\)/m,
      },
      {
        what: 'a firewall rule matches the virtual address',
        ...firewall('c', 'ip daddr 10.88.0.100 tcp dport 80 drop'),
        reason: /^standby-firewall: (?!.*tcp port 53).*tcp port 80 \(http\)/m,
      },
      {
        what: 'only the active node has a second web server port',
        onActive: listening(8443),
        make: '',
        undo: '',
        reason: /^standby-web-server: the web server would not listen at 10\.88\.0\.100, port 8443/m,
      },
      {
        what: "only the active node's firewall allows that port",
        ...firewall('web', 'tcp dport 8443 drop'),
        reason: /^standby-firewall: .*tcp port 8443 \(http\)/m,
      },
      {
        what: 'an alias is missing',
        onActive: { make: `${addAlias}; chtab imagename=aliased linuximage.pkgdir=/repos/el9`, undo: '' },
        make: '',
        undo: addAlias,
        reason: /^standby-web-server: the web server would not serve \/repos\/el9\/ /m,
      },
      {
        what: 'the web server listens at another address only',
        ...edited('/etc/apache2/ports.conf', 'echo Listen 127.0.0.1:80 > /etc/apache2/ports.conf'),
        reason: /^standby-web-server: the web server would not listen at 10\.88\.0\.100/m,
      },
      {
        what: 'only the active node masquerades for the compute nodes',
        onActive: { make: `${forward}; ${masquerade}; chtab net=10.88.0.0 networks.gateway=10.88.0.100`, undo: '' },
        make: forward,
        undo: masquerade,
        reason: /^standby-gateway: 10\.88\.0\.100 is the gateway of 10\.88\.0\.0\/24, but only mn\d masquerades/m,
      },
      {
        what: 'the nodes have different versions of a plugin',
        onActive: { make: `mkdir -p ${plugins}; echo '1;' > ${plugins}/site.pm`, undo: `rm ${plugins}/site.pm` },
        make: `mkdir -p ${plugins}; echo '2;' > ${plugins}/site.pm`,
        undo: `rm ${plugins}/site.pm`,
        reason: /^nodes-plugins: .*site\.pm differs on/m,
      },
      {
        what: 'the nodes have different versions of a Perl module of xcatd',
        onActive: { make: "echo '1;' > /opt/xcat/lib/perl/Site.pm", undo: 'rm /opt/xcat/lib/perl/Site.pm' },
        make: "echo '2;' > /opt/xcat/lib/perl/Site.pm",
        undo: 'rm /opt/xcat/lib/perl/Site.pm',
        reason: /^nodes-files: .*Site\.pm differs on/m,
      },
      {
        what: 'the state directory is full',
        make: `cd /var/lib; cp -a xcatha /root/state; mount -t tmpfs -o size=2m full xcatha; cp -a /root/state/. xcatha
          cat /dev/zero > xcatha/filler || true`,
        undo: 'umount --lazy /var/lib/xcatha',
        reason: /^room-here: .*\/var\/lib\/xcatha has 0 B free/m,
      },
      {
        what: 'no inode is free',
        make: 'mount -t tmpfs -o nr_inodes=1,size=1g full /tmp',
        undo: 'umount --lazy /tmp',
        reason: /^room-here: .*\/tmp has 0 free inodes/m,
      },
      {
        what: 'a unit is masked',
        make: 'systemctl --quiet mask isc-dhcp-server',
        undo: 'systemctl --quiet unmask isc-dhcp-server',
        reason: /^standby-units: the unit isc-dhcp-server is masked/m,
      },
      {
        what: "another program listens on a service's port",
        make: `systemd-run --quiet --unit=other perl -MIO::Socket::INET -e 'my $s = IO::Socket::INET->new(LocalPort => 3002, Listen => 1); sleep'`,
        undo: 'systemctl stop other',
        reason: /^standby-ports: tcp port 3002 of xcatd is held by process \d+ \(perl, unit other\)/m,
      },
    ],
    'faults in accounts, libraries, versions, interfaces and the shared directory are reported until repaired': [
      {
        what: 'the account of a daemon is deleted',
        make: "grep '^bind:' /etc/passwd >/root/bind-line; sed -i '/^bind:/d' /etc/passwd",
        // A copy of the whole file would lack the account of the next fault, which would then count as deleted here.
        undo: 'cat /root/bind-line >>/etc/passwd',
        reason: /^standby-accounts: named lacks the user bind/m,
      },
      {
        what: 'an owner of shared files has another uid',
        onActive: { make: 'useradd -M -u 4711 keeper; install -d -o keeper /install/kept', undo: '' },
        // This host may have merged the account already.
        make: 'useradd -M -u 4712 keeper || usermod -u 4712 keeper',
        undo: 'usermod -u 4711 keeper',
        reason: /^nodes-accounts: user 4711, who owns files there, is keeper/m,
      },
      {
        what: 'a library is removed',
        ...removed('/usr/lib/*/libns-9*.so'),
        reason: /^standby-programs: named cannot start: \/usr\/sbin\/named lacks libns-/m,
      },
      {
        what: "the web server's configuration has an error",
        ...edited('/etc/apache2/ports.conf', 'echo Lisen 81 >> /etc/apache2/ports.conf'),
        reason: /^standby-web-server: .*(Lisen|ports\.conf)/m,
      },
      {
        what: 'xCAT has another version',
        ...edited(versionFile, `sed -i "/'Version '/s/'2\\./'1./" ${versionFile}`),
        reason: /^nodes-versions: mn\d has xCAT 2\.\S+, this node 1\./m,
      },
      {
        what: 'rsyslog has an additional rule',
        make: "echo '*.* stop' > /etc/rsyslog.d/quiet.conf",
        undo: 'rm /etc/rsyslog.d/quiet.conf',
        reason: /^nodes-files: (?!.*\/opt\/xcat).*quiet\.conf is missing on/m,
      },
      {
        what: 'an interface that xCAT serves is down',
        onActive: {
          make: `${lan(1)}; ip link set lan up; chdef -t site dnsinterfaces=eth0,lan`,
          undo: '',
        },
        make: lan(2),
        undo: 'ip link set lan up',
        reason: /^nodes-interfaces: site.dnsinterfaces names lan, which has no address on/m,
      },
      {
        what: 'the shared directory is not mounted',
        make: 'mount -t tmpfs empty /shared',
        undo: 'umount --lazy /shared',
        reason: /^(storage-answers: there is no directory|data-set: \S+ holds no data set)/m,
      },
      ...ofServers[engine],
    ],
  };
}
