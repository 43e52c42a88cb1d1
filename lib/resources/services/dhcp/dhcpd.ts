import { probeSocket, type SocketAnswer } from '../../../host/network/service-requests';
import type { UnitDefinition } from '../../../host/programs/unit-definition';
import type { Deadline } from '../../../ocf/deadline';
import { Failure } from '../../../ocf/failure';
import type { SiteTable } from '../../../xcat/client';
import { type DhcpBackend, thisDistribution, type UnitNames, unitNames } from '../../../xcat/distribution';
import { isXcatAtLeast } from '../../../xcat/layout';
import { firstExistingConfig, hookCommand, installedUnits, type Service } from '../service';
import { kea } from './kea';

const iscUnit: UnitNames = {
  debian: ['isc-dhcp-server'],
  redHat: ['dhcpd'],
  suse: ['dhcpd'],
  unknown: ['dhcp3-server', 'dhcpd', 'isc-dhcp-server'],
};

export const iscConfPaths = ['/etc/dhcp/dhcpd.conf', '/etc/dhcpd.conf'];
/** ISC dhcpd's files outside its directory. The last two list its interfaces. */
const singleFiles = ['/etc/dhcpd.conf', '/etc/default/isc-dhcp-server', '/etc/sysconfig/dhcpd'];

/** ISC dhcpd or Kea. Which one xCAT uses is known only once the site table can be read. */
export const dhcpd: Service = {
  units: () => [...dhcpUnits('isc'), ...dhcpUnits('kea')],
  candidates: (on) => [iscUnit, kea.server].flatMap((names) => unitNames(names, on)),
  family: 'network',
  supervisor: 'systemd',
  critical: true,
  udp: [67],
  offersBootFiles: true,
  chosenUnits: ({ dhcpBackend }) => {
    const { backend, note } = chooseDhcp(dhcpBackend);
    return { units: dhcpUnits(backend), note };
  },
  settings: (unit) => (wrapsInitScript(unit) ? initScriptSettings : []),
  hooks: serverHooks,
  data: {
    directories: ['/etc/dhcp', '/var/lib/dhcp', '/var/lib/dhcpd', ...kea.directories],
    // ISC dhcpd flushes its leases itself.
    unflushed: kea.directories,
    stateDirectories: kea.stateDirectories,
    files: singleFiles,
    namesNode: [...iscConfPaths, ...kea.namesNode],
    offersDiscovery: true,
    accounts: ['dhcpd', ...kea.accounts],
  },
  generator: {
    writes: ['/etc/dhcp/dhcpd.conf', '/etc/dhcp/dhcpd6.conf', ...singleFiles, ...kea.files],
    mainFiles: (units) => (isIsc(units) ? firstExistingConfig('dhcpd', iscConfPaths) : kea.mainFiles(units)),
    otherFiles: (units) => (isIsc(units) ? singleFiles : []),
    before: [['makedhcp', '-n']],
    after: [['makedhcp', '-a']],
    runsOnOldConfig: true,
  },
  externalReason: ({ externalDhcp }) => (externalDhcp ? 'site.externaldhcpservers is set' : undefined),
  rivals: () => dhcpd.units(),
  companionUnits: kea.companionUnits,
  ask: hangProblem,
  hungReason: 'dhcp-silent',
};

/**
 * Without these settings systemd would not notice the exit of a daemon that Debian's init script has started, and a stop would signal only
 * the process that it knows: neither the IPv6 server nor one that was started without them.
 */
export const initScriptSettings = ['PIDFile=/run/dhcpd.pid', 'RemainAfterExit=no', 'KillMode=control-group'];

/** Ubuntu's unit has the same name, but runs the daemon itself, with another PID file. */
export function wrapsInitScript({ type, startCommands }: UnitDefinition): boolean {
  return type === 'forking' && startCommands.some((command) => command.includes('/init.d/isc-dhcp-server '));
}

/** Equals Restart=always, under which systemd before 251 also repeats a start that ExecCondition has skipped. */
const restartUnlessSkipped = ['Restart=on-failure', 'RestartForceExitStatus=0 SIGHUP SIGINT SIGTERM SIGPIPE'];

/**
 * Returns hooks that keep the server from starting on a passive node, and add the virtual addresses to its configuration before it is read.
 * Kea can be reloaded too, which makedhcp does through systemd up to xCAT 2.19.
 */
function serverHooks({ name: unit }: UnitDefinition): string[] {
  // One process does both, because every takeover waits for it.
  const beforeStart = (backend: DhcpBackend) => [
    `ExecCondition=${hookCommand('dhcp-condition', backend)}`,
    ...restartUnlessSkipped,
  ];
  if (unitNames(iscUnit).includes(unit)) return beforeStart('isc');
  if (!unitNames(kea.server).includes(unit)) return [];
  // With the `-` prefix, the server reloads even if the correction fails.
  const reload = ['', `-${hookCommand('dhcp', 'kea')}`, '/bin/kill -HUP $MAINPID'];
  return [...beforeStart('kea'), ...reload.map((line) => `ExecReload=${line}`)];
}

export function isIsc([unit = '']: readonly string[]): boolean {
  return !unit.includes('kea');
}

/** Returns the installed units of a DHCP server, the IPv4 server first. Empty if that one is not installed. */
export function dhcpUnits(backend: DhcpBackend): string[] {
  return installedUnits(backend === 'isc' ? [iscUnit] : kea.units);
}

/** The OMAPI port, through which makedhcp talks to ISC dhcpd. The server sends a greeting on every connection. */
const omapi = { host: '127.0.0.1', port: 7911 };

/** Queries both DHCP servers on the control ports that xCAT's commands use. */
export function probeControlPorts(limitMs: number): Promise<(SocketAnswer | undefined)[]> {
  return Promise.all([probeSocket(omapi, '', limitMs), kea.ask(limitMs)]);
}

/** Returns a failure if the server does not answer. A server without a control port cannot be checked. */
async function hangProblem(_site: SiteTable, deadline: Deadline): Promise<Failure | undefined> {
  if (!(await probeControlPorts(deadline.limit(deadline.remaining()))).includes('silent')) return undefined;
  return new Failure('dhcp-silent', 'dhcpd accepts connections of makedhcp and does not answer');
}

/** Returns the DHCP server that site.dhcpbackend (`asked`: auto, isc, kea or unset) selects on this node. */
export function preferredDhcp(asked: string | undefined): DhcpBackend {
  if (!xcatKnowsKea()) return 'isc';
  const word = asked?.trim().toLowerCase();
  return word === 'isc' || word === 'kea' ? word : thisDistribution().dhcp;
}

/** Before 2.18, xCAT has neither Kea nor site.dhcpbackend. */
function xcatKnowsKea(): boolean {
  return isXcatAtLeast(2, 18);
}

/** Like preferredDhcp, but falls back to the other server if only that one is installed. `note` explains a fallback. */
export function chooseDhcp(asked: string | undefined): { readonly backend: DhcpBackend; readonly note?: string } {
  const wanted = preferredDhcp(asked);
  const other = wanted === 'isc' ? 'kea' : 'isc';
  if (dhcpUnits(wanted).length > 0 || dhcpUnits(other).length === 0) return { backend: wanted };
  const source =
    asked?.trim().toLowerCase() === wanted ? 'site.dhcpbackend says so' : `usual on ${thisDistribution().name}`;
  const why = xcatKnowsKea() ? source : 'the only one that this xCAT supports';
  return { backend: other, note: `DHCP by ${other}: ${wanted} (${why}) is not installed on this node` };
}
