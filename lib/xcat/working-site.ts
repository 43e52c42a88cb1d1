import type { Deadline } from '../ocf/deadline';
import { Failure } from '../ocf/failure';
import { ask, isPerlTrue, type Row, readTable, type SiteTable, siteMap, siteOf } from './client';

// The site table as the agents read it. One with which xcatd cannot work is a mistake, such as a tabrestore of a few rows. None of its
// settings is adopted, so that DNS, DHCP and TFTP go on with the last good ones, also after a takeover.

/** xcatd's ports, and what it does without each (docs/xcat.md, section 2). The log port has a default. */
const ports = [
  { key: 'xcatdport', isRequired: true, effect: 'xcatd cannot start' },
  { key: 'xcatiport', isRequired: true, effect: 'xcatd would not listen to installing nodes' },
  { key: 'xcatlport', isRequired: false, effect: 'xcatd would not log its commands' },
];

/** The keys that siteOf and portMistake read. */
export const siteKeys =
  `master domain dhcpbackend externaldns externaldhcpservers xcatdport xcatiport xcatlport httpport installdir tftpdir
  xcatconfdir bindconf binddir bindzones dnsinterfaces tftpflags nodestatus consoleservice`.split(/\s+/);

/** Describes the first of xcatd's ports that the rows of the site table lack, or give wrongly. */
export function portMistake(rows: readonly Row[]): string | undefined {
  const values = siteMap(rows);
  const keysByPort = new Map<number, string>();
  for (const { key, isRequired, effect } of ports) {
    const value = values.get(key);
    if (!isRequired && !isPerlTrue(value)) continue;
    if (value === undefined) return `table site has no row ${key}, without which ${effect}`;
    const port = /^\s*\d+\s*$/.test(value) ? Number(value) : 0;
    if (port < 1 || port > 65_535) return `site.${key} is ${JSON.stringify(value)} and not a port, so ${effect}`;
    const other = keysByPort.get(port);
    if (other) return `site.${key} and site.${other} are both ${port}, but xcatd needs two ports`;
    keysByPort.set(port, key);
  }
  return undefined;
}

/** The settings in the rows of the site table. @throws Failure `site-invalid`. */
export function workingSiteOf(rows: readonly Row[]): SiteTable {
  const mistake = portMistake(rows);
  if (mistake) throw new Failure('site-invalid', mistake);
  return siteOf(rows);
}

/** @throws Failure `site-invalid`, or as readTable. */
export async function readWorkingSite(deadline: Deadline): Promise<SiteTable> {
  return workingSiteOf(await readTable('site', deadline));
}

/**
 * Like readWorkingSite, for a request that is repeated every minute. xcatd copies each answer to commands.log, so this asks only for the keys
 * that are read. lsdef does not say why it fails, so anything but a good answer is checked with the whole table.
 */
export async function pollWorkingSite(deadline: Deadline): Promise<SiteTable> {
  const { code, stdout } = await ask('lsdef', ['-t', 'site', '-o', 'clustersite', '-i', siteKeys.join(',')], deadline);
  const rows = Array.from(stdout.matchAll(/^ {4}(\w+)=(.*)$/gm), ([, key = '', value = '']) => ({ key, value }));
  return code === 0 && !portMistake(rows) ? siteOf(rows) : readWorkingSite(deadline);
}
