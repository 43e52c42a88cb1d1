import { existsSync } from 'node:fs';
import { tokenize } from '../../../host/files/config-tokens';
import { tryParseJson } from '../../../host/files/json';
import { readLocalFile } from '../../../host/files/local-file';
import { probeSocket } from '../../../host/network/service-requests';
import { installedUnit } from '../../../host/programs/unit-files';
import { type UnitNames, unitNames } from '../../../xcat/distribution';
import type { MainConfig } from '../data/checkers';

/** Kea's daemons, each with its unit and configuration file. The IPv4 server comes first. */
const parts = [
  daemon('kea-dhcp4', 'kea-dhcp4-server'),
  daemon('kea-dhcp6', 'kea-dhcp6-server'),
  daemon('kea-dhcp-ddns', 'kea-dhcp-ddns-server'),
  daemon('kea-ctrl-agent', 'kea-ctrl-agent'),
] as const;

/** ISC's own packages for Debian add the prefix `isc-`. */
function daemon(server: MainConfig['server'], onDebian: string): MainConfig & { readonly unit: UnitNames } {
  const debian = [onDebian, `isc-${onDebian}`];
  const unit = { debian, redHat: [server], suse: [server], unknown: [...new Set([server, ...debian])] };
  return { server, path: `/etc/kea/${server}.conf`, unit };
}

/** The control socket of the IPv4 server, if xCAT has configured one. */
const socket = '/run/kea/kea4-ctrl-socket';

/** Kea, which provides the service dhcpd when xCAT does not use ISC dhcpd. */
export const kea = {
  server: parts[0].unit,
  ddnsServer: parts[2].unit,
  units: parts.map(({ unit }) => unit),
  files: parts.map(({ path }) => path),
  namesNode: [parts[0].path, parts[2].path],
  directories: ['/etc/kea', '/var/lib/kea'],
  stateDirectories: { 'kea-dhcp4-server': '/var/lib/kea' },
  accounts: ['_kea', 'kea'],

  /**
   * Returns the other Kea units that are configured. xCAT writes plain JSON, whereas the packaged examples have comments and no real data.
   */
  companionUnits(): string[] {
    const hasData = /"ddns-domains":\[\{|"subnet":"(?!2001:db8:)/;
    const compact = (content: string) => Array.from(tokenize(content), ({ text }) => text).join('');
    const isConfigured = (text = '') => typeof tryParseJson(text) === 'object' || hasData.test(compact(text));
    const configured = parts.slice(1).filter(({ path }) => isConfigured(readLocalFile(path)));
    return configured.flatMap(({ unit }) => installedUnit(unitNames(unit)) ?? []);
  },

  /** Returns the files of the IPv4 server and of the other daemons that are configured. */
  mainFiles(units: readonly string[]): MainConfig[] {
    const inUse = [...units.slice(0, 1), ...kea.companionUnits()];
    return parts.filter(({ server }) => inUse.some((unit) => unit.includes(server)));
  },

  /** Sends a command to the IPv4 server. Returns undefined if it has no control socket. */
  ask(limitMs: number) {
    return existsSync(socket) ? probeSocket({ path: socket }, '{ "command": "version-get" }', limitMs) : undefined;
  },
} as const;
