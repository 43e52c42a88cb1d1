import { existsSync } from 'node:fs';
import { withoutComments } from '../../host/files/config-files';
import { jsonValue } from '../../host/files/json';
import { readLocalFile } from '../../host/files/local-file';
import { probeSocket } from '../../host/network/service-requests';
import { installedUnit } from '../../host/programs/units';
import { type UnitNames, unitNames } from '../../xcat/distribution';

/** The parts of Kea, each a unit and the file that it reads: the one that serves IPv4, then those beside it. */
const parts = [
  { unit: keaUnitNames('kea-dhcp4', 'kea-dhcp4-server'), file: '/etc/kea/kea-dhcp4.conf' },
  { unit: keaUnitNames('kea-dhcp6', 'kea-dhcp6-server'), file: '/etc/kea/kea-dhcp6.conf' },
  { unit: keaUnitNames('kea-dhcp-ddns', 'kea-dhcp-ddns-server'), file: '/etc/kea/kea-dhcp-ddns.conf' },
  { unit: keaUnitNames('kea-ctrl-agent', 'kea-ctrl-agent'), file: '/etc/kea/kea-ctrl-agent.conf' },
] as const;

/** Kea's own packages for Debian have names of their own, too. */
function keaUnitNames(usual: string, onDebian: string): UnitNames {
  const debian = [onDebian, `isc-${onDebian}`];
  return { debian, redHat: [usual], suse: [usual], unknown: [...new Set([usual, ...debian])] };
}

/** Where xCAT has the IPv4 server listen for commands, if it does. */
const socket = '/run/kea/kea4-ctrl-socket';

/** Kea, which provides the service dhcpd where xCAT does not work with ISC's server. */
export const kea = {
  server: parts[0].unit,
  ddnsServer: parts[2].unit,
  units: parts.map(({ unit }) => unit),
  files: parts.map(({ file }) => file),
  namesNode: [parts[0].file, parts[2].file],
  directories: ['/etc/kea', '/var/lib/kea'],
  madeByUnit: { 'kea-dhcp4-server': '/var/lib/kea' },
  accounts: ['_kea', 'kea'],

  /** The units beside the IPv4 server that have something to do. xCAT writes plain JSON; the packages' examples have comments, and no real data. */
  beside(): string[] {
    const hasData = /"ddns-domains"\s*:\s*\[\s*\{|"subnet"\s*:\s*"(?!2001:db8:)/;
    const isConfigured = (text = '') => typeof jsonValue(text) === 'object' || hasData.test(withoutComments(text));
    const configured = parts.slice(1).filter(({ file }) => isConfigured(readLocalFile(file)));
    return configured.flatMap(({ unit }) => installedUnit(unitNames(unit)) ?? []);
  },

  /** What the IPv4 server does with a command; undefined where it takes none. */
  ask(limitMs: number) {
    return existsSync(socket) ? probeSocket({ path: socket }, '{ "command": "version-get" }', limitMs) : undefined;
  },
} as const;
