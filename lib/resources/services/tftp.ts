import { existsSync, mkdirSync, realpathSync, symlinkSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { replaceFile } from '../../host/files/atomic-file';
import { readLocalFile } from '../../host/files/local-file';
import { trimSlash } from '../../host/files/paths';
import { listenerPid, listeningPorts } from '../../host/network/ports';
import { hasOurDirectory } from '../../host/programs/process-search';
import { commandLine, programName } from '../../host/programs/processes';
import { signalProcesses } from '../../host/programs/signals';
import { hasUnitFile } from '../../host/programs/unit-files';
import { unitProcesses } from '../../host/programs/unit-processes';
import { runFiles } from '../../host/run-state';
import { type Deadline, waitUntil } from '../../ocf/deadline';
import { Failure, tryCall } from '../../ocf/failure';
import type { SiteTable } from '../../xcat/client';
import { servedDirectories, xcatDirectories } from '../../xcat/directories';
import type { Service } from './service';
import { portOwnerText, tftpPort, tftpUnit as unit, xcatdRunsTftp } from './xcatd/service';

// xcatd's own TFTP server starts seconds after DHCP and stops before it. This one replaces it, with the same options.

const program = '/usr/sbin/in.tftpd';
const mapFile = '/etc/tftpmapfile4xcat.conf';
const directory = runFiles.tftpDirectory;
const optionsFile = `${directory}/options`;
const addressesFile = `${directory}/addresses`;
/**
 * xcatd kills every process named in.tftpd when it starts or stops. That match is case-sensitive; those of xcatprobe's log parser
 * and of /etc/hosts.allow are not (docs/xcat.md, section 1).
 */
const link = `${directory}/IN.tftpd`;

export const tftp: Service = {
  units: () => (hasUnitFile(`${unit}.service`) && hasTftpHpa() ? [unit] : []),
  candidates: () => [unit],
  family: 'network',
  supervisor: 'systemd',
  udp: [tftpPort],
  servesBootFiles: true,
  replacesXcatdBuiltin: true,
  prepare,
  update: updateTftp,
  isRunByXcatd: xcatdRunsTftp,
  problem: lostServer,
  ask: async (site) => formerOptions(site),
};

/** atftpd installs the same name but takes other options; it is left to xcatd. */
function hasTftpHpa(): boolean {
  return existsSync(program) && !realpathSync(program).endsWith('atftpd');
}

/** Frees the port as xcatd would, and writes the options. Returns which other server keeps the port, if one does. */
async function prepare(site: SiteTable, deadline: Deadline): Promise<string | undefined> {
  if (unitProcesses(unit).length > 0) {
    await updateTftp(site, deadline);
    return undefined;
  }
  const holder = listenerPid('udp', tftpPort);
  if (holder !== undefined) {
    if (xcatdRunsTftp()) return 'xcatd already runs its own in.tftpd';
    const isReplaceable = programName(holder) === 'in.tftpd' && hasOurDirectory(holder, servedDirectories(site).tftp);
    if (!isReplaceable) return `udp port ${tftpPort} is held by ${portOwnerText('udp', tftpPort)}`;
    signalProcesses([holder], 'SIGKILL', `unit ${unit} replaces this server on udp port ${tftpPort}`);
    await waitUntil(() => !listeningPorts().has('udp', tftpPort), deadline.within(2000), 20);
  }
  mkdirSync(directory, { recursive: true, mode: 0o755 });
  tryCall(() => symlinkSync(program, link), 'EEXIST');
  await configure(site);
  return undefined;
}

/** Restarts running servers if their options have changed or the node has a new address. @throws Failure `unit-start`; system errors. */
export async function updateTftp(site: SiteTable, deadline: Deadline): Promise<void> {
  if (unitProcesses(unit).length === 0) return;
  const served = configuredServers();
  const isCurrent =
    readLocalFile(optionsFile) === optionsText(site) && servers(site).every((one) => served.includes(one));
  if (isCurrent && !lostServer()) return;
  await configure(site);
  const { restartUnit } = await import('../../host/programs/units.js');
  await restartUnit(unit, deadline);
}

async function configure(site: SiteTable): Promise<void> {
  await replaceFile(optionsFile, optionsText(site));
  await replaceFile(addressesFile, `${servers(site).join('\n')}\n`);
}

/**
 * Returns the arguments for one server on each address. A server listening on all addresses would answer a request to a virtual address
 * from the node's own, which firmware may ignore. Empty if the site's options name an address; a single server runs then.
 */
function servers({ tftpFlags = '' }: SiteTable): string[] {
  if (/(^|\s)(-[A-Za-z]*a|--address)/.test(tftpFlags)) return [];
  const onlyFamily = /(?:^|\s)(?:-|--ipv)([46])(\s|$)/.exec(tftpFlags)?.[1];
  const all = Object.values(networkInterfaces()).flatMap((nic) => nic ?? []);
  // in.tftpd cannot bind ::1 on a host that has no other IPv6 address.
  const hasIpv6 = all.some(({ address, family }) => family === 'IPv6' && address !== '::1');
  const addresses = all
    .filter(({ family }) => hasIpv6 || family === 'IPv4')
    .filter(({ address, family }) => !address.startsWith('fe80:') && family.endsWith(onlyFamily ?? ''))
    .map(({ address, family }) => (family === 'IPv6' ? `[${address}]` : address));
  return [...new Set(addresses)].map((address) => `--address ${address}:${tftpPort}`);
}

function configuredServers(): string[] {
  return readLocalFile(addressesFile)?.match(/.+/g) ?? [];
}

/** systemd restarts the unit only when all its servers have died. */
function lostServer(): Failure | undefined {
  if (unitProcesses(unit).length >= configuredServers().length) return undefined;
  return new Failure('service-down', `tftp: a server of unit ${unit} has died; restart the unit`);
}

/** As on a single host, a change of the site table does not affect a running server, so a mistake there can be corrected in time. */
function formerOptions(site: SiteTable): Failure | undefined {
  const withoutMap = (text: string) => text.replace(` -m ${mapFile}`, '');
  const inUse = readLocalFile(optionsFile);
  if (inUse === undefined || withoutMap(inUse) === withoutMap(optionsText(site))) return undefined;
  const { tftpDirectory = xcatDirectories.tftp.path, tftpFlags } = site;
  const setting = tftpFlags === undefined ? `site.tftpdir is ${tftpDirectory}` : `site.tftpflags is ${tftpFlags}`;
  return new Failure('site-changed', `${setting}, but tftp has other options; if that is right, restart xcat-services`);
}

/** Whether xcatd runs its own server, as it does where this one has not started, with other options than the site table gives. */
export function hasXcatdOtherOptions({ tftpDirectory = xcatDirectories.tftp.path, tftpFlags }: SiteTable): boolean {
  const server = xcatdRunsTftp() ? listenerPid('udp', tftpPort) : undefined;
  if (server === undefined) return false;
  const [_program, ...inUse] = commandLine(server).split(' ');
  // Without site.tftpflags, xCAT has one form for tftp-hpa and one for atftpd.
  const usual = [`-v -l -s ${tftpDirectory} -m ${mapFile}`, `--daemon --user nobody --group nogroup ${tftpDirectory}`];
  return !(tftpFlags === undefined ? usual : [tftpFlags]).map(comparable).includes(comparable(inUse.join(' ')));
}

/** Options without quotes and final slashes, and without the -4 that xCAT adds on a host that has no IPv6. */
function comparable(options: string): string {
  const words = options.replace(/["']/g, '').match(/\S+/g) ?? [];
  return words
    .filter((word) => word !== '-4')
    .map(trimSlash)
    .join(' ');
}

/** The unit's environment file. systemd splits the value into words, honouring quotes as xcatd's shell does. */
function optionsText({ tftpDirectory = xcatDirectories.tftp.path, tftpFlags }: SiteTable): string {
  const quoted = (text: string) => `"${text.replace(/["\\]/g, '\\$&')}"`;
  // xcatd creates the map file when it first starts on a node.
  const usual = `-v -l -s ${quoted(tftpDirectory)}${existsSync(mapFile) ? ` -m ${mapFile}` : ''}`;
  return `OPTIONS=${quoted(tftpFlags ?? usual)}\n`;
}
