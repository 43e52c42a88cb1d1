import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { readLocalFile } from '../../host/files/local-file';
import { escapeRegExp } from '../../host/regexp';

/** Where scheduled jobs are configured. */
const schedulePlaces = [
  '/etc/crontab',
  ...['d', 'hourly', 'daily', 'weekly'].map((name) => `/etc/cron.${name}`),
  ...['/var/spool/cron', '/var/spool/cron/crontabs', '/var/spool/cron/tabs', '/etc/systemd/system'],
];

export function findJobFiles(test: (text: string) => boolean): string[] {
  return filesIn(schedulePlaces).filter((file) => test(readLocalFile(file) ?? ''));
}

/** Where distributions keep the boot-time configuration of network interfaces. */
const networkPlaces = [
  '/etc/network/interfaces',
  '/etc/network/interfaces.d',
  '/etc/netplan',
  '/etc/systemd/network',
  '/etc/sysconfig/network-scripts',
  '/etc/sysconfig/network',
  '/etc/NetworkManager/system-connections',
];

/** Local files that give this address to an interface at boot: not those that only name it as a name server. Throws system errors. */
export function filesWithAddress(ip: string): string[] {
  const quoted = escapeRegExp(ip);
  const given = new RegExp(
    `^(?!\\s*#).*(?:(?<![\\d.])${quoted}/\\d|(?:IPADDR\\w*=|\\baddress\\s+)["']?${quoted}(?![\\d.]))`,
    'm',
  );
  return filesIn(networkPlaces).filter((file) => given.test(readLocalFile(file) ?? ''));
}

/** Lists the given files, and the files directly inside the given directories. */
function filesIn(places: readonly string[]): string[] {
  return places.flatMap((place) => {
    const stat = statSync(place, { throwIfNoEntry: false });
    if (stat?.isFile()) return [place];
    if (!stat?.isDirectory()) return [];
    return readdirSync(place, { withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(place, entry.name));
  });
}
