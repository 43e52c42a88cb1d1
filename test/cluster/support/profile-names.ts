import type { ProfileName } from '../../lab';

/** The unit names and paths of a profile. */
export interface Names {
  /** Units of the services behind xcatd. */
  readonly named: string;
  readonly dhcpd: string;
  readonly conserver: string;
  readonly http: string;
  readonly ntp: string;
  readonly namedConf: string;
  /** Where an administrator puts the file of a zone. */
  readonly zones: string;
  readonly postgresql: ServerNames;
  readonly mariadb: ServerNames;
  /** The shell that administrators move the management node with. */
  readonly shell: 'crm' | 'pcs';
}

/** A database server's unit, process name and shared paths. */
export interface ServerNames {
  readonly unit: string;
  readonly program: string;
  readonly paths: readonly string[];
}

const debian12: Names = {
  named: 'named',
  dhcpd: 'isc-dhcp-server',
  conserver: 'conserver-server',
  http: 'apache2',
  ntp: 'chrony',
  namedConf: '/etc/bind/named.conf',
  zones: '/etc/bind',
  postgresql: {
    unit: 'postgresql@15-main',
    program: 'postgres',
    paths: ['/var/lib/postgresql', '/etc/postgresql'],
  },
  mariadb: { unit: 'mariadb', program: 'mariadbd', paths: ['/var/lib/mysql', '/etc/mysql'] },
  shell: 'crm',
};

const rhel9: Names = {
  named: 'named',
  dhcpd: 'dhcpd',
  conserver: 'conserver',
  http: 'httpd',
  ntp: 'chronyd',
  namedConf: '/etc/named.conf',
  zones: '/var/named',
  postgresql: { unit: 'postgresql', program: 'postmaster', paths: ['/var/lib/pgsql'] },
  mariadb: { unit: 'mariadb', program: 'mariadbd', paths: ['/var/lib/mysql'] },
  shell: 'pcs',
};

/** The names and paths for each lab profile. */
export const namesOf: Readonly<Record<ProfileName, Names>> = {
  debian12,
  debian13: { ...debian12, postgresql: { ...debian12.postgresql, unit: 'postgresql@17-main' } },
  el8: debian12,
  rhel9,
  el9: rhel9,
  ubuntu24: { ...debian12, dhcpd: 'kea-dhcp4-server' },
  'ubuntu24-isc': debian12,
};

/** The units of the services of a management node, xcatd first. */
export function serviceUnits({ named, dhcpd, conserver, http, ntp }: Names): string[] {
  return ['xcatd', named, dhcpd, conserver, http, ntp];
}

/** The timers that the set-up starts on both nodes. */
export const timers: readonly string[] = ['xcatha-retry.timer', 'xcatha-compare.timer', 'xcatha-nightly-backup.timer'];
