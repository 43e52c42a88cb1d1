import { registeredParameters } from '../../cluster/state/group';
import { configuredExports } from '../../host/exports';
import { isBelow } from '../../host/files/paths';
import { askWebServer } from '../../host/network/service-requests';
import { clientTrackingProgram } from '../../host/nfs/client-records';
import { isInstalled } from '../../host/programs/run';
import { installedUnit } from '../../host/programs/unit-files';
import { unitProcesses } from '../../host/programs/unit-processes';
import { isEnabledAtBoot } from '../../host/programs/units';
import type { SharedPath } from '../../host/storage/shared-path';
import type { Deadline } from '../../ocf/deadline';
import type { Cib } from '../../pacemaker/cib';
import { dhcpUnits, preferredDhcp } from '../../resources/services/dhcp/dhcpd';
import { kea } from '../../resources/services/dhcp/kea';
import { bootScriptPath, hasXcatConfiguration, usualPort } from '../../resources/services/http';
import { allSharedPaths, exportsSharedPaths, hasEditedExports, nfs } from '../../resources/services/nfs/service';
import { unitPackage } from '../../resources/services/packages';
import { configuredServices, managedServices } from '../../resources/services/required/managed-services';
import { installedServices, missingServices } from '../../resources/services/required/required-services';
import { isAnyStartRunning, startedState } from '../../resources/services/started-services';
import { hasFlushHook } from '../../resources/services/xcatd/flush-hook';
import { xcatdPsTitles } from '../../resources/services/xcatd/service';
import { cachingFileSystems, flushUnit } from '../../resources/shared-data/flush';
import { type SiteTable, siteMap, siteOf } from '../../xcat/client';
import { xcatDirectories } from '../../xcat/directories';
import { unitNames } from '../../xcat/distribution';
import { findXcatProcesses } from '../../xcat/processes';
import { NotApplicable } from '../fact';
import type { Cluster } from './cluster';
import { readLocalTable } from './local-xcat';
import type { ServiceState } from './service-states';

/** Undefined if the group is not registered or its services are not known. `directory`: the shared directory, if this node can read it. */
export async function serviceListFacts(
  cluster: Cluster | undefined,
  directory: string | undefined,
  deadline: Deadline,
) {
  const parameters = cluster && registeredParameters(cluster.cib);
  const services = parameters && (await managedServices(parameters, cluster.situation.activeNode, directory, deadline));
  if (!services) return undefined;
  const expected = [...services.running, ...startedState.all().flatMap(({ missing = [] }) => missing)];
  return {
    /** The services that the management node runs, on whichever node. */
    running: services.running,
    /** Those that it runs, or was to start here, and that this node has not installed. */
    missing: missingServices(expected, services.asked, installedServices()),
  };
}

const webAnswerMs = 10_000;

/** Whether the cluster runs the web server on this node, and has found no fault in it. */
export function seemsToServeWeb(services: readonly ServiceState[]): boolean {
  return services.some(({ name, problem }) => name === 'http' && problem === undefined);
}

/**
 * The web server's status for a file that every compute node needs; undefined if it is not expected to serve it. The monitor asks only for
 * a listing, which a healthy server may forbid too. @throws Error if there is no answer.
 */
export async function bootScriptStatus(
  ip: string,
  { httpPort = usualPort, installDirectory = xcatDirectories.install.path }: SiteTable,
  services: readonly ServiceState[],
  deadline: Deadline,
): Promise<number | undefined> {
  if (!seemsToServeWeb(services) || !hasXcatConfiguration()) return undefined;
  const status = await askWebServer(ip, httpPort, bootScriptPath, deadline, webAnswerMs);
  if (status === undefined) throw new Error(`the web server at ${ip} has not answered a request for ${bootScriptPath}`);
  // With another site.installdir, the file need not exist under this path.
  return status === 404 && !isBelow(bootScriptPath, [installDirectory]) ? undefined : status;
}

/** What protects recent writes from a power cut. Undefined unless the cluster runs xcatd on this node. */
export function writeFlushFacts() {
  const listeners = findXcatProcesses((title) => title.startsWith(xcatdPsTitles[0]));
  if (listeners.length === 0 || isAnyStartRunning() || !startedState.all().some(({ hostsRestored }) => hostsRestored))
    return undefined;
  return {
    /** xcatd flushes before it reports a command as done. */
    commands: listeners.some(hasFlushHook),
    /** Other writes are flushed every second, or by the file system itself. */
    otherWrites: cachingFileSystems().length === 0 || unitProcesses(flushUnit).length > 0,
  };
}

/** The package of Kea's DDNS server, if this node's xCAT needs it and it is not installed. @throws as readLocalTable. */
export async function missingKeaDdns(deadline: Deadline): Promise<string | undefined> {
  const [server, ...others] = dhcpUnits('kea');
  if (server === undefined) throw new NotApplicable('Kea is not installed');
  const candidates = unitNames(kea.ddnsServer);
  if (others.some((unit) => candidates.includes(unit))) return undefined;
  const rows = await readLocalTable('site', deadline);
  const { dhcpBackend, externalDhcp } = siteOf(rows);
  const usesDdns = siteMap(rows).get('dnshandler')?.includes('ddns');
  if (preferredDhcp(dhcpBackend) !== 'kea' || externalDhcp || !usesDdns)
    throw new NotApplicable('xCAT does not use Kea with DDNS');
  // From the same source as the server: the distribution's packages, or ISC's.
  return unitPackage(server.replace('dhcp4', 'dhcp-ddns'));
}

/** Red Hat's other units for BIND. xCAT stops and starts only `named`, so the cluster does not run them either. */
const variants = ['named-chroot', 'named-sdb-chroot', 'named-sdb', 'named-pkcs11'];

/**
 * The variants that run on this node or start at boot, and so would hold the port of the cluster's name server. Empty if the cluster runs
 * no name server, because of its parameters or `hasExternalDns`.
 */
export async function conflictingDnsUnits(
  cib: Cib | undefined,
  hasExternalDns: () => Promise<boolean>,
  deadline: Deadline,
): Promise<string[]> {
  const inUse: string[] = [];
  // Where named.service is a link to one of them, xCAT and the cluster run that one.
  for (const unit of variants.filter((name) => installedUnit([name]) === name && installedUnit(['named']) !== name)) {
    if (unitProcesses(unit).length > 0 || (await isEnabledAtBoot(unit, deadline))) inUse.push(unit);
  }
  const runsNamed = configuredServices(cib && registeredParameters(cib)).includes('named');
  return inUse.length > 0 && runsNamed && !(await hasExternalDns()) ? inUse : [];
}

/** This node's NFS server. Undefined where the management node exports nothing, as far as this node knows. Throws system errors. */
export function nfsFacts(attachments: readonly SharedPath[]) {
  const places = [...allSharedPaths(), ...attachments.flatMap(({ path, source }) => [path, source])];
  const paths = [...new Set(configuredExports().map(({ path }) => path))];
  const shared = paths.filter((path) => isBelow(path, places));
  if (nfs.units().length === 0 || (shared.length === 0 && !hasEditedExports())) return undefined;
  return {
    /** The paths in the exports files: those of the shared data, and the host's own. */
    shared,
    own: paths.filter((path) => !shared.includes(path)),
    /** Programs that a failover of NFS needs and that are not installed. */
    missing: [...(isInstalled('nft') ? [] : ['nft']), ...(clientTrackingProgram() ? [] : ['nfsdcld'])],
    isTracked: unitProcesses('xcatha-clients').length > 0,
  };
}

/** The exported paths of the shared data whose file handles would differ on the other node; undefined if none is exported. */
export function exportsWithoutFsid(attachments: readonly SharedPath[]): string[] | undefined {
  if (!exportsSharedPaths()) return undefined;
  const shared = attachments.flatMap((one) => [one.path, one.source]);
  const without = configuredExports().filter(({ options }) => !options.some((option) => option.startsWith('fsid=')));
  return [...new Set(without.map(({ path }) => path))].filter((path) => isBelow(path, shared));
}
