import { randomUUID } from 'node:crypto';
import { lookup } from 'node:dns/promises';
import { existsSync, realpathSync } from 'node:fs';
import { dirname } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { Refusal, refuseProblems } from '../../changes/runner/refusal';
import type { SetupContext } from '../../changes/runner/step';
import { filesystemId } from '../../cluster/configuration/model';
import { type FileSystemRequest, parseStorage } from '../../cluster/configuration/storage';
import { registeredParameters } from '../../cluster/state/group';
import { type Finding, problem } from '../../findings/finding';
import { remedy, rollbackCmd } from '../../findings/remedy';
import { listDir, readLocalFile } from '../../host/files/local-file';
import { currentHostname } from '../../host/names/hostname';
import { type NicAddress, nicAddresses } from '../../host/network/addresses';
import { listeningPorts } from '../../host/network/ports';
import { isEnabledAtBoot } from '../../host/programs/units';
import { type BlockDevice, blockDevice, inUseText, isSameDevice, signaturesOn } from '../../host/storage/block-device';
import { type DrbdState, drbdState, moduleVersion } from '../../host/storage/drbd';
import { fenceHandlers, readCrmHandler } from '../../host/storage/drbd-configuration';
import { mountAt, readMounts } from '../../host/storage/mounts';
import type { Cluster } from '../../inspection/facts/cluster';
import { crmHandlers, replicationFacts } from '../../inspection/facts/replication';
import { drbdPackages } from '../../inspection/rules/drbd-packages';
import { peerTimeoutFinding, promotionObstacles } from '../../inspection/rules/fence-peer';
import type { Deadline } from '../../ocf/deadline';
import type { SetupOptions } from '../../options';
import { findResource, resourceParameters } from '../../pacemaker/cib';
import { corosyncNodes } from '../../pacemaker/corosync';
import { localSetId } from '../../xcat/records/local-data-set';
import type { FenceHandlerReview, StorageInputs } from '../feature';
import { lossySettings } from './checks';
import { type ConfiguredResource, configuredResources, missingPrograms } from './installation';
import { dataSetDeviceUuid, readDeviceUuid } from './metadata';
import { drbdFileSystem } from './options';
import {
  type DrbdSetupMode,
  diskNotBlankProblem,
  diskSizeProblem,
  drbdSetupMode,
  kernelHostnameProblem,
  missingSecretProblem,
  type NewHost,
  replaceDrbdHost,
  replicationAddressProblem,
  resourceConflictProblem,
  setupModeProblem,
  thirdNodeProblem,
} from './prerequisites';
import { type DrbdRecord, parseDrbdAddress, readDrbdRecord } from './record';
import { type DrbdHost, type DrbdLayout, drbdResource, isWrittenForDataSet, resourceFile } from './resource-file';
import { drbdCloneId } from './resources';

// The preflight for --drbd: determines what it involves on this node, before anything is changed.

/** What --drbd has to set up on this node. */
export interface DrbdSetup {
  readonly part: DrbdSetupMode;
  /** The record in the CIB, or the one that the first node is about to store there. */
  readonly record: DrbdRecord;
  /** The local disk that --drbd names. */
  readonly disk: BlockDevice;
  /** The major version of the kernel module: 8 or 9. */
  readonly major: number;
  /** The file system on the DRBD device. */
  readonly filesystem: FileSystemRequest;
  /** The disk needs meta-data. */
  readonly isBlank: boolean;
  /** The resource file names this disk. */
  readonly isConfigured: boolean;
  /** Pacemaker controls the resource. */
  readonly isRegistered: boolean;
  /** This host replaces one with a different name or address, which is still in the other node's resource file. */
  readonly changesPeer: boolean;
  /** The resource file of the active node, with the site's changes, where this node needs one. */
  readonly activeFile: string | undefined;
  /** This is the first node, and it has not made the file system yet. */
  readonly needsFormat: boolean;
}

/** The set-up's context with what the preflight has found for DRBD. */
export interface DrbdContext extends SetupContext {
  readonly drbd?: DrbdSetup | undefined;
}

/** What the step "drbd" records in the journal. */
export interface DrbdUndo {
  readonly set: string;
  readonly part: DrbdSetupMode;
  readonly directory: string;
  readonly minor: number;
  readonly major: number;
  /** The disk, if this run has found it blank and begun to write to it. */
  readonly blankDisk?: string | undefined;
  readonly isFormatted?: boolean;
}

const firstPort = 7788;

/** Checks --drbd and returns what has to be set up, or undefined without that option. @throws Refusal; Error. */
export async function resolveDrbd(inputs: StorageInputs): Promise<DrbdSetup | undefined> {
  const { options, cluster, earlier, relayed, deadline } = inputs;
  const { cib, node } = cluster;
  const stored = readDrbdRecord(cib);
  const isRegistered = registeredParameters(cib) !== undefined || findResource(cib, drbdCloneId) !== undefined;
  const given = options.drbd;
  if (given === undefined) {
    if (stored && !isRegistered)
      refuseProblems(problem(`${stored.first} was set up with --drbd`, 'give --drbd on both nodes'));
    return undefined;
  }

  const interrupted = earlier?.unfinished ? earlier : undefined;
  const memo = interrupted?.memo<DrbdUndo>('drbd');
  const hasFormatted = memo?.isFormatted;
  const candidate = { node, ownSet: localSetId(), begunSet: interrupted?.set, hasFormatted, isRegistered };
  refuseProblems(setupModeProblem(stored, candidate));
  const part = drbdSetupMode(stored, candidate);

  const disk = blockDevice(given);
  if (!disk) throw new Refusal([`--drbd ${given} is not a block device on this node: see lsblk`]);
  const major = await installedMajor(stored?.fstype ?? drbdFileSystem(0, options).type, deadline);
  const resources = await configuredResources();
  const survey: Survey = {
    ...inputs,
    ...candidate,
    given,
    disk,
    part,
    stored,
    memo,
    ownResource: resources.find(({ name }) => name === drbdResource),
    otherResources: resources.filter(({ name }) => name !== drbdResource),
    held: await hostAddresses(inputs),
  };

  const { record, changesPeer } = await resolveRecord(survey);
  const filesystem = drbdFileSystem(record.minor, record);
  const state = await ownResourceState(survey, record);
  const { isBlank, isConfigured, problems: diskProblems } = await examineGivenDisk(survey, record, state);
  refuseProblems(
    ...diskProblems,
    resourceConflictProblem(given, disk, record, survey.otherResources),
    missingSecretProblem(record, part, readLocalFile(resourceFile) ?? relayed?.drbdFile),
    !state && inUseProblem(record),
    ...hostProblems(survey, record),
    isRegistered
      ? directoryProblem(options.directory, cluster)
      : mountPointProblem(options.directory, filesystem, cluster),
    await startAtBootProblem(deadline),
  );
  return {
    part,
    record,
    disk,
    major,
    filesystem,
    isBlank,
    isConfigured,
    isRegistered,
    changesPeer,
    activeFile: relayed?.drbdFile,
    needsFormat: part === 'first' && !hasFormatted,
  };
}

/** What the checks of --drbd work with. */
interface Survey extends StorageInputs, Pick<DrbdSetup, 'part' | 'disk' | 'isRegistered'> {
  /** The value of --drbd. */
  readonly given: string;
  /** The record in the CIB, once the first node has stored it. */
  readonly stored: DrbdRecord | undefined;
  /** The data set that this node belongs to. */
  readonly ownSet: string | undefined;
  /** The data set of an interrupted run. */
  readonly begunSet: string | undefined;
  /** What an interrupted run has done to the disk. */
  readonly memo: DrbdUndo | undefined;
  /** The configured resource that has the name of ours. */
  readonly ownResource: ConfiguredResource | undefined;
  readonly otherResources: readonly ConfiguredResource[];
  /** This host's addresses, without the virtual ones. */
  readonly held: readonly NicAddress[];
}

async function hostAddresses({ options, deadline }: StorageInputs): Promise<NicAddress[]> {
  const virtual = [options.ip, ...(options.extraVips ?? []).map((text) => text.split(/[/,]/)[0])];
  return (await nicAddresses(deadline)).filter(({ ip }) => !virtual.includes(ip));
}

/** The first node makes a new record. The others use the stored one, in which a new host replaces the lost one. @throws Refusal. */
async function resolveRecord(survey: Survey): Promise<Pick<DrbdSetup, 'record' | 'changesPeer'>> {
  const { options, cluster, relayed, stored } = survey;
  if (!stored) {
    const set = survey.begunSet ?? randomUUID();
    return { record: await newRecord(options, cluster, survey.disk, survey.otherResources, set), changesPeer: false };
  }
  const isNewHost = survey.isRegistered && survey.ownSet === undefined;
  if (!isNewHost) return { record: stored, changesPeer: false };

  const record = await recordWithThisHost(stored, options, cluster, survey.held);
  const changesPeer = !isDeepStrictEqual(record.hosts, stored.hosts);
  refuseProblems(thirdNodeProblem(record.hosts, cluster.node));
  if (changesPeer && relayed?.drbdFile === undefined) {
    const evidence = `the other node's DRBD must be configured with the name and address of ${cluster.node}`;
    refuseProblems(problem(evidence, 'start the management node there first'));
  }
  return { record, changesPeer };
}

/** Returns the state of our resource, or undefined if it is down. @throws Refusal if something else has its name or its file. */
async function ownResourceState(
  { ownSet, ownResource, deadline }: Survey,
  { set }: DrbdRecord,
): Promise<DrbdState | undefined> {
  const isOurs = ownSet === set || isWrittenForDataSet(readLocalFile(resourceFile), set);
  const state = await drbdState(drbdResource, deadline);
  if (!isOurs && (ownResource || state || existsSync(resourceFile))) {
    const advice = 'remove it, or register its file system in the cluster and give --after instead of --drbd';
    refuseProblems(problem(`this node has a DRBD resource ${drbdResource} or a file ${resourceFile} already`, advice));
  }
  return state;
}

interface ExaminedDisk extends Pick<DrbdSetup, 'isBlank' | 'isConfigured'> {
  readonly problems: readonly (Finding | undefined)[];
}

/** If DRBD has attached a disk, --drbd must name that one. Otherwise the content of the given disk decides whether it can be used. */
async function examineGivenDisk(
  survey: Survey,
  { set }: DrbdRecord,
  state: DrbdState | undefined,
): Promise<ExaminedDisk> {
  const { given, disk, part, stored, memo, ownResource } = survey;
  const isConfigured = ownResource?.disks.some((path) => isSameDevice(path, disk)) ?? false;
  const isAttached = state !== undefined && state.disk !== 'Diskless';
  if (isAttached)
    return { isBlank: false, isConfigured, problems: isConfigured ? [] : [otherDiskProblem(given, ownResource)] };

  const { isBlank, problem: contentProblem } = await examineDisk(given, disk, set, memo?.blankDisk);
  const problems = [contentProblem];
  if (isBlank) problems.push(diskSizeProblem(given, disk, stored));
  if (isBlank && part === 'first' && memo?.isFormatted)
    problems.push(problem(`--drbd ${given} has lost what the interrupted run wrote`, rollbackCmd));
  return { isBlank, isConfigured, problems };
}

/** Checks that the hosts' names and addresses, and this node's options, fit the record. */
function hostProblems({ options, cluster, stored, held }: Survey, record: DrbdRecord): (Finding | undefined)[] {
  const nodes = options.nodes ?? (stored ? drbdNodes(record) : cluster.clusterNodes);
  const ownAddresses = held.map(({ ip }) => ip);
  return [
    kernelHostnameProblem(currentHostname(), cluster.node),
    replicationAddressProblem(record.hosts, nodes, cluster.node, ownAddresses),
    ...(stored ? disagreements(options, record) : [offlineProblem(record, cluster)]),
  ];
}

async function startAtBootProblem(deadline: Deadline): Promise<Finding | undefined> {
  if (!(await isEnabledAtBoot('drbd', deadline))) return undefined;
  return problem('drbd.service would start the resource at boot, which only Pacemaker may', {
    command: 'systemctl disable drbd',
  });
}

/**
 * Examines the fence-peer handlers that a takeover would call after this set-up: those of the site's own DRBD, or the one that --drbd is
 * about to configure. The findings include the settings of the site's DRBD with which a takeover would lose writes.
 */
export async function examineFenceHandlers(
  { drbd, after, device }: SetupOptions,
  cluster: Cluster,
  deadline: Deadline,
): Promise<FenceHandlerReview> {
  const { cib, node } = cluster;
  const isRegistered = registeredParameters(cib) !== undefined;
  const isConfigured = isRegistered && existsSync(resourceFile);
  if (drbd !== undefined && !isConfigured) {
    const [program] = fenceHandlers(Number.parseInt((await moduleVersion(deadline)) ?? '8', 10));
    const handler = readCrmHandler(program);
    return { handlers: handler ? [handler] : [], findings: [handler && peerTimeoutFinding(cluster, handler)] };
  }
  const planned = { after: after && parseStorage(after).id, device };
  const replications = isRegistered ? cluster.replications : await replicationFacts(cib, deadline, planned);
  const handlers = crmHandlers(replications);
  const planning = { ...cluster, replications };
  const obstacles = [...promotionObstacles(planning, node), ...lossySettings(planning)];
  if (obstacles.length > 0) return { handlers, findings: obstacles };
  return { handlers, findings: handlers.map((one) => peerTimeoutFinding(cluster, one)) };
}

export function drbdNodes({ hosts }: DrbdLayout): string[] {
  return hosts.map(({ node }) => node);
}

/** Whether the replicated file system is mounted at the directory on this node. */
export function isMounted({ device }: Pick<FileSystemRequest, 'device'>, directory: string): boolean {
  return mountAt(readMounts(), directory)?.source === device;
}

/**
 * Checks a disk that DRBD has not attached: it must be blank or have this data set's meta-data. `begun` is the disk to which an interrupted
 * run was writing meta-data. That may still lack the data set's UUID, so the disk counts as blank.
 */
export async function examineDisk(
  given: string,
  disk: BlockDevice,
  set: string,
  begun?: string,
): Promise<{ readonly isBlank: boolean; readonly problem?: Finding | undefined }> {
  const use = inUseText(disk);
  if (use !== undefined)
    return { isBlank: false, problem: problem(`--drbd ${given} ${use}`, 'give a blank device that nothing uses') };
  const uuid = readDeviceUuid(disk.real, disk.bytes);
  if (uuid === dataSetDeviceUuid(set)) return { isBlank: false };
  const types = (await signaturesOn(disk.real)).map(({ type }) => type);
  if (begun === disk.path && types.every((type) => type === 'drbd')) return { isBlank: true };
  const found = diskNotBlankProblem(given, disk, types, uuid !== undefined);
  return { isBlank: found === undefined, problem: found };
}

/** Returns the major version of the kernel module. @throws Refusal if the module or a program is missing. */
async function installedMajor(fstype: string, deadline: Deadline): Promise<number> {
  const version = await moduleVersion(deadline);
  const major = Number.parseInt(version ?? '8', 10);
  refuseProblems(
    version === undefined &&
      problem('the running kernel has no module drbd', `install the package ${drbdPackages().module}`),
    ...missingPrograms(major, fstype).map(({ program, from }) =>
      problem(`--drbd needs ${program}`, `install the package ${from}`),
    ),
  );
  return major;
}

/** Creates a record with the first minor and port that are free on this node. Other DRBD resources use the same ones on both nodes. */
async function newRecord(
  options: SetupOptions,
  { node, clusterNodes }: Cluster,
  { bytes }: BlockDevice,
  others: readonly ConfiguredResource[],
  set: string,
): Promise<DrbdRecord> {
  let minor = 0;
  let port = firstPort;
  while (others.some(({ minors }) => minors.includes(minor)) || isMinorUp(minor)) minor++;
  while (others.some(({ ports }) => ports.includes(port)) || listeningPorts().has('tcp', port)) port++;
  const hosts =
    options.drbdAddresses?.map(parseDrbdAddress) ??
    (await Promise.all((options.nodes ?? clusterNodes).map(corosyncHost)));
  const { type: fstype, options: mountOptions } = drbdFileSystem(minor, options);
  const layout = { hosts, port, minor, bytes, fstype, mountOptions };
  return { set, first: node, device: options.drbd, ...layout, isReady: false, isAuthenticated: true };
}

async function corosyncHost(node: string): Promise<DrbdHost> {
  const address = corosyncNodes().find(({ name }) => name === node)?.address ?? node;
  return { node, ip: (await lookup(address).catch(() => undefined))?.address ?? '' };
}

async function recordWithThisHost(
  record: DrbdRecord,
  { drbdAddresses = [] }: SetupOptions,
  { node, clusterNodes }: Cluster,
  held: NewHost['held'],
): Promise<DrbdRecord> {
  const given = drbdAddresses.map(parseDrbdAddress).find((host) => host.node === node)?.ip;
  const host = { node, given, held, ofCorosync: (await corosyncHost(node)).ip };
  return { ...record, hosts: replaceDrbdHost(record.hosts, host, clusterNodes) };
}

function isMinorUp(minor: number): boolean {
  return existsSync(`/sys/block/drbd${minor}`);
}

function inUseProblem({ minor, port }: DrbdLayout): Finding | undefined {
  if (isMinorUp(minor))
    return problem(`/dev/drbd${minor} is in use on this node`, remedy`free it: see ${{ command: 'drbdsetup show' }}`);
  if (!listeningPorts().has('tcp', port)) return undefined;
  return problem(
    `TCP port ${port}, which DRBD is to use, is in use on this node`,
    remedy`free it: see ${{ command: 'ss -ltnp' }}`,
  );
}

function otherDiskProblem(given: string, own: ConfiguredResource | undefined): Finding {
  return problem(
    `DRBD uses ${own?.disks.join(', ')} on this node, not ${given}`,
    remedy`give that device; to replace it, while the other disk is up to date, first run ${{ command: `drbdadm detach ${drbdResource}` }}`,
  );
}

/** Requires both nodes to be online. Otherwise each could store a record of its own. */
function offlineProblem(record: DrbdRecord, { situation }: Cluster): Finding | undefined {
  const offline = situation.nodes.find(({ name, online }) => !online && drbdNodes(record).includes(name));
  if (!offline) return undefined;
  return problem(
    `${offline.name} is offline, so it is not certain that this node is the first`,
    'start the cluster there',
  );
}

/** Returns a problem for each option that differs from the first node's. Omitted options are accepted. */
function disagreements({ fstype, mountOptions, drbdAddresses }: SetupOptions, record: DrbdRecord): Finding[] {
  const addresses = record.hosts.map(({ node, ip }) => `${node}=${ip}`);
  const compared = [
    ['--fstype', fstype, record.fstype],
    ['--mount-options', mountOptions, record.mountOptions],
    ['--drbd-address', drbdAddresses?.find((text) => !addresses.includes(text)), addresses.sort().join(' ')],
  ];
  return compared
    .filter(([, here, there]) => here !== undefined && here !== there)
    .map(([flag, here, there = 'not given']) =>
      problem(`${flag} is ${here} here and was ${there} on ${record.first}`, 'give the same, or leave it out'),
    );
}

function directoryProblem(directory: string, { cib }: Cluster): Finding | undefined {
  const registered = resourceParameters(cib, filesystemId)?.directory;
  if (registered === undefined || registered === directory) return undefined;
  return problem(`${filesystemId} mounts ${registered}, not ${directory}`, `give -p ${registered}`);
}

/** Checks that the new file system neither hides any files nor replaces an existing Filesystem resource. */
function mountPointProblem(directory: string, filesystem: FileSystemRequest, { cib }: Cluster): Finding | undefined {
  if (findResource(cib, filesystemId))
    return problem(`the cluster has a resource ${filesystemId} already, which --drbd registers`, 'delete or rename it');
  if (isMounted(filesystem, directory)) return undefined;
  let existing = directory;
  while (!existsSync(existing)) existing = dirname(existing);
  if (realpathSync(existing) !== existing)
    return problem(`${existing} leads to ${realpathSync(existing)}`, 'give -p without symbolic links, on both nodes');
  const mount = mountAt(readMounts(), directory);
  if (mount) return problem(`${mount.source} is mounted at ${directory}`, 'unmount it, or give another directory');
  if (listDir(directory).length === 0) return undefined;
  return problem(
    `${directory} is not empty, and the new file system would hide its contents`,
    'give an empty directory',
  );
}
