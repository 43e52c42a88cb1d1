import { rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { outputFileSync } from 'fs-extra';
import type { Connection, Profile } from './profile';
import { debian12, serverDrivers, words } from './profile-debian';

const leftOut = [...serverDrivers, 'pcs', 'isc-dhcp-server'];
const notDisabled = words('pcsd pcsd-ruby isc-dhcp-server kea-dhcp4-server kea-dhcp-ddns-server');
const networkUnits = ['systemd-networkd.service', 'systemd-resolved.service'];

const files = {
  '/usr/lib/os-release':
    'PRETTY_NAME="Ubuntu 24.04.3 LTS"\nNAME="Ubuntu"\nVERSION_ID="24.04"\nVERSION_CODENAME=noble\nID=ubuntu\nID_LIKE=debian\n',
  '/etc/lsb-release': 'DISTRIB_ID=Ubuntu\nDISTRIB_RELEASE=24.04\nDISTRIB_CODENAME=noble\n',
  // The defaults of Ubuntu's build.
  '/etc/systemd/resolved.conf': '[Resolve]\nLLMNR=no\nMulticastDNS=no\nDNSSEC=no\nCache=no-negative\n',
};

/** Ubuntu 24.04 as its installer leaves a host, on Debian 12's binaries: netplan, the stub of systemd-resolved, ssh.socket, and Kea. */
export const ubuntu24 = {
  ...debian12,
  packages: [
    ...debian12.packages.filter((name) => !leftOut.includes(name)),
    ...words('netplan.io systemd-resolved kea'),
  ],
  disabled: debian12.disabled.filter((unit) => !notDisabled.includes(unit)),
  enabled: [...networkUnits, 'ssh.socket'],
  masked: debian12.masked.filter((unit) => !networkUnits.includes(unit)),
  files: { ...debian12.files, ...files },
  writeNetwork(disk, connections) {
    const netplan = `network:\n  version: 2\n  ethernets:\n${connections.map(ethernet).join('')}`;
    outputFileSync(join(disk, '/etc/netplan/50-cloud-init.yaml'), netplan, { mode: 0o600 });
    rmSync(join(disk, '/etc/resolv.conf'));
    symlinkSync('../run/systemd/resolve/stub-resolv.conf', join(disk, '/etc/resolv.conf'));
  },
} as const satisfies Profile;

/** It has the name of Debian's init script, but runs the daemon in the foreground, as another user and with another PID file. */
const iscUnit = `[Unit]
Description=ISC dhcpd, run as on Ubuntu
Wants=network-online.target
After=network-online.target
ConditionPathExists=/etc/dhcp/dhcpd.conf

[Service]
EnvironmentFile=/etc/default/isc-dhcp-server
RuntimeDirectory=dhcp-server
ExecStart=/bin/sh -ec 'cd /var/lib/dhcp; touch dhcpd.leases; \\
  chgrp dhcpd . dhcpd.leases; chmod g+w . dhcpd.leases; \\
  exec dhcpd -4 -f -user dhcpd -group dhcpd -pf /run/dhcp-server/dhcpd.pid $INTERFACESv4'

[Install]
WantedBy=multi-user.target
`;

/** The same with ISC dhcpd beside Kea. xCAT uses it up to 2.17. */
export const ubuntu24Isc = {
  ...ubuntu24,
  packages: [...ubuntu24.packages, 'isc-dhcp-server'],
  disabled: [...ubuntu24.disabled, ...words('isc-dhcp-server kea-dhcp4-server kea-dhcp6-server kea-dhcp-ddns-server')],
  files: {
    ...ubuntu24.files,
    '/usr/lib/systemd/system/isc-dhcp-server.service': iscUnit,
    '/usr/lib/sysusers.d/dhcpd.conf': 'u dhcpd -\n',
  },
} as const satisfies Profile;

function ethernet({ card, address, nameServer, domain }: Connection): string {
  return `    ${card}:
      addresses: [${address}]
      nameservers:
        addresses: [${nameServer}]
        search: [${domain}]
`;
}
