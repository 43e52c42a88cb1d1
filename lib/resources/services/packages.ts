import { type PackageNames, packageName } from '../../xcat/distribution';

/** A unit's daemon, and the package that has it. */
interface Software extends PackageNames {
  readonly program: string;
}

const named: Software = { program: 'named', deb: 'bind9', rpm: 'bind' };
const dhcpd: Software = { program: 'dhcpd', deb: 'isc-dhcp-server', rpm: 'dhcp-server' };
const kea: Software = { program: 'kea-dhcp4', deb: 'kea-dhcp4-server', rpm: 'kea' };
const keaDdns: Software = { program: 'kea-dhcp-ddns', deb: 'kea-dhcp-ddns-server', rpm: 'kea' };
const nfs: Software = { program: 'rpc.nfsd', deb: 'nfs-kernel-server', rpm: 'nfs-utils', suse: 'nfs-kernel-server' };
const chrony: Software = { program: 'chronyd', deb: 'chrony', rpm: 'chrony' };
const ntp: Software = { program: 'ntpd', deb: 'ntp', rpm: 'ntp' };

/** By the name of the unit that runs a service. */
const software: Readonly<Record<string, Software>> = {
  xcatd: { program: 'xcatd', deb: 'xcat-server', rpm: 'xCAT-server' },
  named,
  bind9: named,
  dhcpd,
  'dhcp3-server': dhcpd,
  'isc-dhcp-server': dhcpd,
  'kea-dhcp4': kea,
  'kea-dhcp4-server': kea,
  'isc-kea-dhcp4-server': { ...kea, deb: 'isc-kea-dhcp4' },
  'kea-dhcp-ddns': keaDdns,
  'kea-dhcp-ddns-server': keaDdns,
  'isc-kea-dhcp-ddns-server': { ...keaDdns, deb: 'isc-kea-dhcp-ddns' },
  conserver: { program: 'conserver', deb: 'conserver-xcat', rpm: 'conserver-xcat' },
  'conserver-server': { program: 'conserver', deb: 'conserver-server', rpm: 'conserver' },
  goconserver: { program: 'goconserver', deb: 'goconserver', rpm: 'goconserver' },
  apache2: { program: 'apache2ctl', deb: 'apache2', rpm: 'apache2' },
  httpd: { program: 'httpd', deb: 'apache2', rpm: 'httpd' },
  nfs,
  nfsserver: nfs,
  'nfs-server': nfs,
  'nfs-kernel-server': nfs,
  chrony,
  chronyd: chrony,
  ntp,
  ntpd: ntp,
  ntpsec: { ...ntp, deb: 'ntpsec', rpm: 'ntpsec' },
};

/** The daemon that a unit runs; undefined where that is not known. */
export function unitProgram(unit: string): string | undefined {
  return software[unit]?.program;
}

/** The package to install for a unit. */
export function unitPackage(unit: string): string {
  return packageName(software[unit] ?? unit);
}
