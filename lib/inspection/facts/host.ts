import { accessSync, constants, existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { agentDefinitions } from '../../cluster/configuration/resources';
import { registeredParameters } from '../../cluster/state/group';
import { areMonitorsPaused } from '../../cluster/state/maintenance';
import type { ClusterStatus } from '../../cluster/state/status';
import { problemWhileUnmanaged } from '../../cluster/state/unmanaged-reason';
import { configuredExports } from '../../host/exports';
import { readLocalFile } from '../../host/files/local-file';
import { isBelow } from '../../host/files/paths';
import { currentHostname, isHostnamePinned } from '../../host/names/hostname';
import { readHosts } from '../../host/names/hosts-file';
import { hostsEncodingProblem, isApplied, missingSettingText, nameSettings } from '../../host/names/name-service';
import { findDuplicateHost } from '../../host/network/neighbours';
import { type ListeningPorts, listeningPorts } from '../../host/network/ports';
import { run } from '../../host/programs/run';
import { unitProcesses } from '../../host/programs/unit-processes';
import { isEnabledAtBoot } from '../../host/programs/units';
import { escapeRegExp } from '../../host/regexp';
import { strayMounts, strayMountTexts } from '../../host/storage/attach-detach';
import { freeSpace } from '../../host/storage/directory';
import { localSubmounts } from '../../host/storage/local-tree';
import { newerCopyDirs, type SharedPath, sharedPathState } from '../../host/storage/shared-path';
import { sharedStorage } from '../../host/storage/storage';
import { isPseudo, outermostMounts } from '../../host/storage/submounts';
import { bootUnits } from '../../local-services';
import { Deadline } from '../../ocf/deadline';
import { messagesOf, type Problem, toProblem, tryCall } from '../../ocf/failure';
import { corosyncConf, hasQuorumDevice } from '../../pacemaker/corosync';
import { databaseFor } from '../../resources/database/engines';
import { nextStartProblem } from '../../resources/services/actions/review-config';
import { unfinishedStartProblem } from '../../resources/services/actions/unfinished-start';
import { unreadableFiles } from '../../resources/services/boot-access';
import { catalogue } from '../../resources/services/catalogue';
import { hostDataProblem } from '../../resources/services/data/host-data';
import { type CachedDiagnosis, diagnosesOf } from '../../resources/services/faults/diagnosis-cache';
import { serviceProblem, type WatchedService, watchedServices } from '../../resources/services/monitor/processes';
import { exportsSharedPaths } from '../../resources/services/nfs/service';
import { isExcluded } from '../../resources/services/required/managed-services';
import { unitsToDisable } from '../../resources/services/selection';
import {
  isAnyStartRunning,
  latestSite,
  type StartedState,
  startedState,
} from '../../resources/services/started-services';
import { attachedPaths } from '../../xcat/attached-data';
import type { DatabaseEngine } from '../../xcat/layout';
import { unmergedFilesText } from '../../xcat/records/baselines';
import { NotApplicable } from '../fact';
import type { Cluster } from './cluster';
import { whyPathCannotBeShared } from './local-path';
import type { Settings } from './settings';

/** The agents that are not installed on this node. */
export function missingAgents(): string[] {
  return agentDefinitions
    .map(({ name }) => name)
    .filter((name) => !existsSync(join('/usr/lib/ocf/resource.d/xcat', name)));
}

/** The state of all units of the management node, including the database's. @throws Failure as run. */
export async function unitFacts(database: DatabaseEngine, deadline: Deadline) {
  const atBoot = bootUnits(database);
  // On Debian an umbrella unit starts the database servers. Only that unit is enabled by hand; a generator enables the others.
  const names = [...new Set([...atBoot, ...databaseFor(database).runningUnits()])];
  const maintained = unitsToDisable(startedState.all().flatMap(({ services }) => services));
  return Promise.all(
    names.map(async (unit) => ({
      unit,
      enabled: atBoot.includes(unit) && (await isEnabledAtBoot(unit, deadline)),
      /** A resource that runs here disables it again. */
      ...(maintained.includes(unit) && { isMaintained: true }),
      running: unitProcesses(unit).length > 0,
    })),
  );
}

/** Whether Pacemaker and the quorum device daemon are enabled and running. Corosync is left out, because Pacemaker starts it. */
export async function clusterUnitStates(deadline: Deadline) {
  const units = ['pacemaker', ...(hasQuorumDevice(readLocalFile(corosyncConf) ?? '') ? ['corosync-qdevice'] : [])];
  return Promise.all(
    units.map(async (unit) => ({
      unit,
      enabled: await isEnabledAtBoot(unit, deadline),
      running: unitProcesses(unit).length > 0,
    })),
  );
}

/** The running time service, and whether the clock is synchronised, if timedatectl reports that. */
export async function timeFacts(deadline: Deadline) {
  const candidates = [...catalogue.ntp.candidates(), 'systemd-timesyncd'];
  const service = candidates.find((unit) => unitProcesses(unit).length > 0);
  const args = ['show', '--property=NTPSynchronized', '--value'];
  const answer = await run('timedatectl', args, { deadline, timeoutMs: 5000 });
  const said = answer.code === 0 ? answer.stdout.trim() : '';
  const isKnown = said === 'yes' || said === 'no';
  return { service, synchronised: isKnown ? said === 'yes' : undefined };
}

const ownDirectory = '/var/lib/xcatha';

/** The free space in the local directories that a management node writes to. @throws Failure as runOk. */
export function localFreeSpace(deadline: Deadline) {
  const places = ['/run', '/tmp', existsSync(ownDirectory) ? ownDirectory : '/var/lib', '/var/log', '/etc'];
  return Promise.all(
    places.map(async (path) => {
      const { bytes, inodes } = await freeSpace(path, deadline);
      return {
        path,
        freeBytes: bytes,
        /** Undefined where the file system has no fixed number. */
        freeInodes: inodes,
        isReadOnly: !tryCall(() => accessSync(path, constants.W_OK) ?? true, 'EROFS'),
      };
    }),
  );
}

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

/**
 * The state of each xCAT path, read only from the local disk and the mount table. `obstacle`: why it could not be attached in a takeover.
 * `newer`: local directories with content that replaced the path and is not in the shared data. `mountPoints`: where the `mounts`
 * really are, which can be at both the path and its source.
 */
export function pathFacts({ attachments, attach }: Settings) {
  return attachments.map((attachment) => {
    const obstacle = whyPathCannotBeShared(attachment, attach);
    const { path } = attachment;
    const attached = attachedPaths().find((one) => one.path === path) ?? attachment;
    const uncollected = unmergedFilesText(path);
    return {
      ...attachment,
      ...(uncollected !== undefined && { uncollected }),
      state: sharedPathState(attachment),
      newer: newerCopyDirs(path),
      obstacle,
      mounts: strayMountTexts(attached),
      mountPoints: outermostMounts(strayMounts(attached)).map(({ mountPoint }) => mountPoint),
    };
  });
}

/**
 * This node's own mounts below the paths, which the shared data covers. Those whose content the set-up has copied are left out, unless
 * others can write to them. If the shared `directory` cannot be seen from here, the node's own disks are taken to be such.
 */
export async function coveredMounts(
  attachments: readonly SharedPath[],
  directory: string | undefined,
  deadline: Deadline,
) {
  const covered = new Set<string>();
  for (const attachment of attachments) {
    for (const { name, isOwnDisk, hasOtherWriters } of localSubmounts(attachment).filter((mount) => !isPseudo(mount))) {
      const words = ['/usr/bin/find', attachment.source + name, '-maxdepth', '0', '!', '-empty'];
      const isCopied = directory ? (await sharedStorage(directory, deadline).run(words)).stdout !== '' : isOwnDisk;
      if (!isCopied || hasOtherWriters) covered.add(attachment.path + name);
    }
  }
  return [...covered];
}

/** Finds another host that answers for the virtual address. Skipped while the group runs on another node, which is meant to answer. */
export async function findDuplicateAddress(
  { ip, nic }: Settings,
  isActive: boolean,
  situation: ClusterStatus | undefined,
  deadline: Deadline,
): Promise<string | undefined> {
  const isFree = situation?.resources.every(({ nodes }) => nodes.length === 0) ?? false;
  if (nic === undefined) throw new NotApplicable('the interface is not configured');
  if (!isActive && !isFree) throw new NotApplicable('the management node may run on another node, which then answers');
  return findDuplicateHost(ip, nic, deadline, isActive);
}

/**
 * This node's hosts file and host name. `lost`: the name resolution settings of the management node that are not in effect. Pass `settings`
 * only on the active node. Throws system errors.
 */
export function hostnameFacts(settings: Settings | undefined) {
  const misread = hostsEncodingProblem();
  const names = {
    hosts: readHosts(),
    hostname: currentHostname(),
    isFixed: isHostnamePinned(),
    ...(misread && { misread }),
  };
  if (!settings) return { ...names, lost: [] };
  const { ip, hostname, setHostname, setNameserver } = settings;
  const wanted = nameSettings(ip, setHostname ? hostname : undefined, setNameserver);
  return { ...names, lost: wanted.filter((setting) => !isApplied(setting)).map(missingSettingText) };
}

const checkersMs = 20_000;

/** A service that the cluster has started on this node. */
export interface ServiceState {
  readonly name: WatchedService['name'];
  /** Its systemd units. */
  readonly units: readonly string[];
  /** What is wrong with it. Undefined if it works. */
  readonly problem: string | undefined;
  /** The parts of `problem`, and whether its resource is unmanaged. They decide the advice. */
  readonly reasonFacts?: { readonly problems: readonly Problem[]; readonly isUnmanaged?: boolean | undefined };
  /** Says that it runs on its last accepted configuration, because it has rejected an edit. */
  readonly notice?: string;
}

/**
 * The services that xcat-services has started on this node and still manages, each with any problem that /proc, its checker or the last
 * request shows.
 */
export async function serviceFacts(cluster?: Cluster): Promise<ServiceState[]> {
  const parameters = cluster && registeredParameters(cluster.cib);
  const listening = listeningPorts();
  const deadline = Deadline.in(checkersMs);
  const factsOf = (resource: string, known: StartedState) => {
    const started = { ...known, site: latestSite(known) };
    const isUnmanaged = cluster?.situation.resources.some(({ id, managed }) => id === resource && !managed);
    const isMonitored = cluster === undefined || !areMonitorsPaused(cluster, resource);
    const services = watchedServices(known).filter(({ name }) => !isExcluded(name, parameters));
    return services.map(async (service) => {
      const diagnosis = diagnosesOf(resource)[service.name] ?? {};
      // Only a monitor repeats the request that has failed, so nothing would withdraw that result after a repair.
      const current = isMonitored ? diagnosis : { ...diagnosis, unanswered: undefined };
      const { name, units } = service;
      const problems = (await serviceProblems(service, resource, current, started, listening, deadline))
        .filter((one) => one !== undefined)
        .map((one) => ({ ...toProblem(one), details: { ...one.details, subject: name } }))
        .map((one) => (isUnmanaged ? problemWhileUnmanaged(one, resource) : one));
      const notice = diagnosis.replaced && { notice: diagnosis.replaced.message };
      const problem = messagesOf(problems) || undefined;
      return { name, units, problem, reasonFacts: { problems, isUnmanaged }, ...notice };
    });
  };
  const facts = await Promise.all(
    startedState.resources().flatMap((resource) => {
      const known = startedState.recall(resource);
      return known ? factsOf(resource, known) : [];
    }),
  );
  // Until its next start, a resource still lists a service that another resource has taken over.
  return facts.filter(({ name }, at) => facts.findIndex((other) => other.name === name) === at);
}

/** Combines what /proc and the service's checker show now with what the monitors have found. */
async function serviceProblems(
  service: WatchedService,
  resource: string,
  { down, unanswered, refusal }: CachedDiagnosis,
  started: StartedState,
  listening: ListeningPorts,
  deadline: Deadline,
): Promise<(Problem | undefined)[]> {
  const { name } = service;
  // xcatd may also run outside its unit.
  const stillStarting = name === 'xcatd' ? undefined : await unfinishedStartProblem(service, deadline);
  const loss = serviceProblem(service, started, listening) ?? stillStarting;
  if (loss && down) return [stillStarting ?? down];

  // A start that is under way has yet to attach the directories.
  const hostData = isAnyStartRunning() ? undefined : await hostDataProblem(name, resource, deadline);
  if (hostData) return [hostData, loss];

  const rejection = await nextStartProblem(service, started.site, deadline, refusal);
  // Until a monitor has found the cause of a loss, both are shown.
  if (loss) return [loss, rejection];

  const unserved = unanswered ?? (await unreadableFiles(service, started.site, deadline));
  // A test that could not run is no problem of the service. The monitor reports it for the resource.
  if (unserved?.id === 'service-unchecked') return [rejection];
  return [rejection ?? unserved];
}

/** The exported paths of the shared data whose file handles would differ on the other node; undefined if none is exported. */
export function exportsWithoutFsid(attachments: readonly SharedPath[]): string[] | undefined {
  if (!exportsSharedPaths()) return undefined;
  const shared = attachments.flatMap((one) => [one.path, one.source]);
  const without = configuredExports().filter(({ options }) => !options.some((option) => option.startsWith('fsid=')));
  return [...new Set(without.map(({ path }) => path))].filter((path) => isBelow(path, shared));
}
