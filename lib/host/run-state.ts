import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { tryCall, withPathInErrors } from '../ocf/failure';
import { type FieldTypes, ifValid } from './files/json';
import { listDir } from './files/local-file';

// What xcatha keeps below /run, until the next boot. A node that is upgraded while it is active still has the state of the last release,
// and may run its daemons, so a name never changes.

/** The name of a JSON file in `runStateDirectory`. Only `runRecords` makes one. */
export type RunRecord = string & { readonly isRunRecord: true };

const record = (name: string) => name as RunRecord;
const recordFor = (name: string) => (subject: string) => record(`${name}+${encodeURIComponent(subject)}`);
const recordForDirectory = (name: string) => (directory: string) => record(name + directory.replace(/[^\w.]/g, '-'));

/** All records. A record is replaced as a whole and without a lock, so what different processes write is kept in different records. */
export const runRecords = {
  // All agents.
  /** For each resource: the failures that its monitors have reported, and not withdrawn. */
  failedMonitors: record('failed-monitors'),
  /** The intervals of a resource's monitors that have a "degraded" attribute. An interval stays until its attribute is deleted. */
  degradedMonitors: recordFor('deferred'),
  /** The cause that a degraded monitor has published. */
  degradedCause: (resource: string, interval: number) => record(`deferred+${encodeURIComponent(resource)}+${interval}`),
  /** When a degraded monitor last ran. */
  degradedLastRun: (resource: string, interval: number) =>
    record(`deferred+${encodeURIComponent(resource)}+${interval}+last-run`),
  /** For each resource: what its start or stop is waiting for. */
  actionWait: record('action-wait'),
  /** Since when a daemon, a child process or a disk has made no progress. */
  standstill: (subject: string) => record(`standstill+${subject}`),
  /** The child process that still waits for a file system. */
  stuckChild: (fileSystem: string) => record(`storage+${fileSystem}`),

  // xcat-vip.
  /** For each resource: the address and the names that its start has set. */
  virtualAddress: record('vip'),
  /** The host's own name, and the one that has replaced it. */
  hostname: record('hostname'),
  /** Exists while NFS traffic to an address is dropped. */
  nfsBlocked: (ip: string) => record(`nfs-hold+${ip}`),
  /** The addresses that ssh reaches from this host's own address. Until they are known, no route is made. */
  sshExemptions: record('ssh-exempt'),
  /** xCAT's networks as ADDRESS/PREFIX, for ssh's routes to those behind a router. The compare timer writes it. */
  sshNetworks: record('ssh-networks'),

  // xcat-shareddata and xcat-disk.
  /** For each resource: the paths that it has attached. xCAT's commands look for it too. */
  attachedData: record('shareddata'),
  /** Whether the data is on the configured device. */
  deviceVerdict: record('device-verdict'),
  /** Whether the mount of the shared disk is older than the start of its Filesystem resource. */
  mountVerdict: record('mount-verdict'),
  /** For each resource: its shared disk. */
  disk: record('disk'),
  /** For each device number: a device on which the guard may have set the read-only flag. */
  flaggedDevice: record('flagged-device'),
  /** The last stop that could not release the owner record. */
  unreleasedStop: recordForDirectory('xcatha-stopped'),
  /** Up to when the background process has flushed the writes of unreleased stops. */
  flushedUpTo: recordForDirectory('xcatha-flushed'),
  /** The time of the last release or flush that the other nodes are told of. A start withdraws it. */
  reportedUpTo: recordForDirectory('xcatha-reported'),
  /** The former owner's record and heartbeat, as they were just after a start on this node had fenced it. */
  fencedOwner: recordFor('xcatha-fenced'),
  /** The logging units that a stop has paused, so that they are restarted even if it is killed. */
  pausedLoggers: record('paused-loggers'),

  // xcat-db.
  /** For each resource: exists while it is started. Processes cannot show that: a server may die, and SQLite has none. */
  database: record('db'),
  /** For each resource: its server, recorded before the start touches it, because a stop must know it even when the storage is gone. */
  databaseServer: record('db-server'),

  // xcat-services.
  /** For each resource: what its start has done. */
  startedServices: record('services'),
  /** For each resource: what its actions have found out about the services. */
  diagnoses: record('service-faults'),
  /** For each resource: the list of services that it has last saved. A monitor writes only when that has changed. */
  reportedServices: record('recorded-services'),
  /** The failed try of a service's start or stop that is being repeated. `status` reports it apart from the waits. */
  serviceRetry: record('retrying'),
  /** The site settings as xcatd has reported them. */
  siteFromXcatd: record('xcat-site'),
  /** The site settings that this node has last written to the shared directory. */
  savedSite: record('xcat-site-saved'),
  /** The text of the time server's configuration when it was last saved or restored. */
  timeConfig: record('time-config'),
  /** The local files whose path units have been started. */
  watchedFiles: record('watched-files'),
  /** The stamps that the watched files had before xcatha-carry last saved them. */
  savedStamps: record('saved-stamps'),
  /** The process for which xcatd holds back new requests, and until when. xcatd reads it. */
  requestHold: record('request-hold'),
  /** The last attempt to bring the shared files up to date with xCAT's packages. */
  packageUpdate: record('packaged-files'),
  /** The unknown distribution that has been warned of in this boot. */
  assumedDistribution: record('distribution'),

  // The files that xCAT reads, and the accounts.
  /** What the last process that has settled them leaves for the next. */
  hostFilesLastRun: record('host-files'),
  /** The run that still waits for a file outside the shared storage. */
  hostFilesStuckRun: record('host-files-stuck-run'),
  /** What could not be settled. It exists only while something is wrong, so that xcatd need not ask otherwise. */
  unsettledFiles: record('unsettled-files'),
  /** A cache of each local file's version. */
  hostFileReadings: record('host-file-readings'),
  /** A cache of the digests that the packages have for local files. */
  hostFilePackages: record('host-file-packages'),
  /** A copy of xCAT's tables that name files. */
  fileTables: record('file-tables'),

  // fence_xcatha.
  /** Exists if the arbiter has refused the last attempt to fence a node. */
  fencingRefused: recordFor('fencing-refused'),
  /** When the arbiter last ran for a node whose silent BMC it has skipped. */
  bmcSkipped: recordFor('bmc-skipped'),

  // Commands and timers.
  /** The preference that a move is about to set. */
  movePreference: record('failover-wish'),
  /** The ban that a move is about to set. Both constraints can exist at once. */
  moveBan: record('failover-ban'),
  /** How often the retry timer has cleared failures in this incident, and when it last did. */
  retryHistory: record('retry'),
} as const;

const inRunState = (name: string) => join(runStateDirectory(), name);

/** The other files and directories, apart from drop-ins for systemd and the network managers. */
export const runFiles = {
  /** Where the child that writes the heartbeat leaves its errors. */
  heartbeatErrors: (directory: string) => inRunState(`late-error+${encodeURIComponent(directory)}`),
  /** xCAT touches it after it has changed a table that names files. */
  changedTable: (table: string) => inRunState(`changed-table.${table}`),
  /** The administrator lists the unsettled files of which this host's version is to stay. */
  keepOwnFiles: () => inRunState('keep-own-files'),
  /** The administrator lists the unsettled files that are to get the management node's version. */
  takeSavedFiles: () => inRunState('take-saved-files'),

  // These are outside `runStateDirectory`.
  /** The drop-in that systemd has loaded for each unit, because asking systemd slows a takeover. */
  loadedUnits: '/run/xcatha-units.json',
  /** What systemd reads in place of a unit's environment files, if one of them is on the shared data. */
  unitEnvironment: (unit: string) => `/run/xcatha-environment.${unit}`,
  /** Overrides HOST_KEYS for xcatha-ssh@.service. Written whenever its socket starts, which it does with sshd. */
  sshKeyOptions: '/run/xcatha-ssh-keys',
  /** The options, addresses and program link of xcatha-tftp.service. */
  tftpDirectory: '/run/xcatha-tftp',
  /** On a full disk, a copy of xCAT's directory of schema modules, which is mounted over the original. */
  moduleCopy: '/run/xcatha-modules',
  /** The records of the readiness test and the comparison of the hosts (readiness/cache.ts). */
  comparisonDirectory: '/run/xcatha-compare',
  /** The mount point of the disk that the shared data is copied to. */
  newDiskMount: '/run/xcatha-new-disk',
  /** The mount point of the former shared disk, for the last pass of the copy. */
  oldDiskMount: '/run/xcatha-old-disk',
  /** Names the process of the backup timer's last run on this node, as a lock does. Its modification time is when that run began. */
  nightlyBackup: '/run/xcatha-nightly-backup',
} as const;

/** The files for lock.ts. */
export const locks = {
  /** A set-up, rollback, restore or removal. */
  setup: '/run/xcatha-setup.lock',
  /** A move or a drill. */
  failover: '/run/xcatha-failover.lock',
  /** A backup, by the command or the timer. */
  backup: '/run/xcatha-backup.lock',
  /** The name files and the host name, which all virtual addresses of a node change. */
  names: '/run/xcatha-names.lock',
  /** The routes that give ssh to the nodes its source address. */
  sshRoutes: () => inRunState('ssh-routes.lock'),
  /** Keeps the guard from setting its flag between the start of xcat-disk and the mount. */
  diskGuard: '/run/xcatha-disk.lock',
  /** Generating configurations. In parallel, xCAT's commands block each other. */
  generateConfig: '/run/xcatha-making.lock',
  /** Saving an accepted configuration, which a monitor and the unit's hook may do at the same time. */
  acceptConfig: '/run/xcatha-accepting.lock',
  /** Saving local files. Without it, a process that has read an older text could save it last. */
  saveFiles: '/run/xcatha-saving.lock',
  /** Saving or changing the NFS exports and clients. */
  nfs: '/run/xcatha-nfs.lock',
  /** Settling or copying the files that xCAT reads. */
  hostFiles: () => inRunState('host-files.lock'),
  /** Listing this host. */
  listing: '/run/xcatha-compare/lock',
  /** The readiness test. Two at a time would share the table that records the firewall's probes. */
  readinessTest: '/run/xcatha-readiness.lock',
} as const;

/** The directory for the state that agents keep between actions. HA_RSCTMP is in memory, so it needs no disk and is cleared at boot. */
export function runStateDirectory(): string {
  return join(process.env.HA_RSCTMP || '/run/resource-agents', 'xcatha');
}

/** The remembered value, or undefined when there is none (or none that can be read). */
export function loadState(name: RunRecord): unknown {
  return tryCall(() => JSON.parse(readFileSync(recordFile(name), 'utf8')));
}

export function recordFile(name: RunRecord): string {
  return inRunState(`${name}.json`);
}

/** Whether any stored name starts with `beginning`. */
export function hasStateWithPrefix(beginning: string): boolean {
  return filesHere().some((file) => file.startsWith(beginning));
}

/** Returns the values whose names start with `beginning`. */
export function loadStates(beginning: string): unknown[] {
  return filesHere().flatMap((file) =>
    file.startsWith(beginning) ? [loadState(record(file.replace(/\.json$/, '')))] : [],
  );
}

/** Stores a value atomically. Throws system errors. */
export function storeState(name: RunRecord, value: unknown): void {
  mkdirSync(runStateDirectory(), { recursive: true, mode: 0o700 });
  const temporary = join(runStateDirectory(), `.${name}.${process.pid}`);
  withPathInErrors(temporary, () => writeFileSync(temporary, JSON.stringify(value), { mode: 0o600 }));
  renameSync(temporary, recordFile(name));
}

/** Deletes a value, if it exists, and the temporary files of killed actions. */
export function dropState(name: RunRecord): void {
  rmSync(recordFile(name), { force: true });
  dropLeftovers();
}

/** Removes temporary files whose writer is gone. Their names end with the writer's PID. Throws system errors. */
function dropLeftovers(): void {
  for (const file of filesHere()) {
    const writer = /^\..*\.(\d+)$/.exec(file)?.[1];
    if (writer !== undefined && !existsSync(`/proc/${writer}`))
      rmSync(join(runStateDirectory(), file), { force: true, recursive: true });
  }
}

/** Runs `work` with a new directory in memory that only root can enter. What a killed process leaves is removed by the next one. */
export async function runWithTempDirectory<T>(work: (directory: string) => Promise<T>): Promise<T> {
  dropLeftovers();
  const directory = join(runStateDirectory(), `.${crypto.randomUUID()}.${process.pid}`);
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  try {
    return await work(directory);
  } finally {
    rmSync(directory, { force: true, recursive: true });
  }
}

/** The suffix of the entry of a resource that is stopping. It cannot clash with an id, because ids are URI-encoded. */
const leaving = '=leaving';
const whileLeaving = (name: RunRecord) => record(name + leaving);

/** The run state of one agent's resources, by resource id. A node may run several, such as one for each address. */
export class PerResourceState<T> {
  /**
   * `registered` is the id that xcatha-setup gives the agent's resource. Its entry has the plain `name`, and the others have their ids
   * appended. An entry without the `fields` counts as missing, which every action can handle.
   */
  constructor(
    private readonly name: RunRecord,
    private readonly registered: string,
    private readonly fields: FieldTypes<T>,
  ) {}

  /** Returns the resource's state, or undefined if it does not run on this node. */
  recall(resource: string): T | undefined {
    const name = this.nameOf(resource);
    return ifValid(loadState(name), this.fields) ?? ifValid(loadState(whileLeaving(name)), this.fields);
  }

  /** Throws system errors. */
  remember(resource: string, value: T): void {
    const name = this.nameOf(resource);
    storeState(name, value);
    dropState(whileLeaving(name));
  }

  /** Marks the resource as stopping: `all` no longer includes it, but `recall` still finds it. Throws system errors. */
  leave(resource: string): void {
    const name = this.nameOf(resource);
    if (loadState(name) !== undefined) renameSync(recordFile(name), recordFile(whileLeaving(name)));
  }

  forget(resource: string): void {
    const name = this.nameOf(resource);
    for (const each of [name, whileLeaving(name)]) dropState(each);
  }

  /** The ids of the agent's resources that have state on this node and are not stopping. */
  resources(): string[] {
    const names = filesHere().map((file) => file.replace(/\.json$/, ''));
    const ofAgent = names.filter((name) => name === this.name || name.startsWith(`${this.name}+`));
    const staying = ofAgent.filter((name) => !name.endsWith(leaving)).sort();
    return staying.map((name) =>
      name === this.name ? this.registered : decodeURIComponent(name.slice(this.name.length + 1)),
    );
  }

  /** Returns the state of all resources that are not stopping, except `exceptFor`. */
  all(exceptFor?: string): T[] {
    const counted = this.resources().filter((resource) => resource !== exceptFor);
    return counted.flatMap((resource) => this.recall(resource) ?? []);
  }

  private nameOf(resource: string): RunRecord {
    return resource === this.registered ? this.name : recordFor(this.name)(resource);
  }
}

function filesHere(): string[] {
  return listDir(runStateDirectory());
}

/** This boot's id: a value with another id, on disk or on shared storage, is from before the last reboot. */
export function bootId(): string {
  return readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
}
