import { chownSync, existsSync, mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type Accounts, localAccounts } from '../../host/accounts';
import { replaceFile, resolveLinks } from '../../host/files/atomic-file';
import { readLocalFile } from '../../host/files/local-file';
import { isBelow } from '../../host/files/paths';
import { errorLine } from '../../host/programs/error-line';
import { type Attachment, attach, attachmentState, detach, withMountDetails } from '../../host/storage/attachment';
import { copyIn } from '../../host/storage/replacement';
import { onStorage, programOnStorage } from '../../host/storage/storage';
import type { Deadline } from '../../ocf/deadline';
import { Failure } from '../../ocf/failure';
import type { Log } from '../../ocf/log';
import type { RoleState } from '../../role-state/role-state';
import { readSavedSite } from '../../role-state/saved-site';
import { attachmentsOf, recordsDirectory } from '../../xcat/layout';
import { readShared, storageLimitMs } from '../../xcat/manifest';
import { replaceServersInText } from '../../xcat/references/replace-servers';
import { catalogue, type ServiceName, serviceNames } from '../catalogue';
import {
  type ConfiguredInterfaces,
  configuredInterfaces,
  interfacesHere,
  renamingFor,
  withRenamedInterfaces,
} from '../dhcp/interface-names';
import { running, updateState } from '../running';
import type { ServiceInstance } from '../selection';
import type { ServiceData } from '../service';
import {
  afterMove,
  discoveryFiles,
  editShared,
  type FormerHosts,
  formerHostsFor,
  noFormerHosts,
} from './peer-addresses';

// The data of a service (zones, leases, hosts, its configuration) is on the shared directory while it runs, so that the next management
// node answers as this one did, also after a power cut. Bind mounts keep the paths that the service, AppArmor and SELinux expect.

/** What is saved in the role state about the data of a service. */
interface ServiceDataRecord extends ConfiguredInterfaces {
  /** The `configFlavour` that xCAT generated the configuration for. Undefined if it has not been generated yet. */
  readonly madeFor?: string;
  /** The UIDs and GIDs that own the files in the directories. */
  readonly accounts?: Accounts;
  /** The texts of single files, by path. */
  readonly files?: Readonly<Record<string, string>>;
}

/** Returns a service's data paths, with the site table's overrides. @throws Failure `storage-*`. */
async function dataOf(name: ServiceName, roleState: RoleState): Promise<ServiceData | undefined> {
  const { data, dataAt } = catalogue[name];
  return data && { ...data, ...dataAt?.(await readSavedSite(roleState)) };
}

/**
 * Returns an attachment for each service directory that exists on this node. Those in `attached` are skipped without being accessed,
 * because their storage may be dead.
 */
export function serviceAttachments(
  services: readonly ServiceInstance[],
  directory: string,
  attached: readonly Attachment[] = [],
): Attachment[] {
  return withMountDetails(
    allServiceAttachments(services, directory, attached).filter(({ path }) => existsSync(path)),
    'bind',
  );
}

/**
 * Like serviceAttachments, but includes directories that do not exist. For a symbolic link, such as to a larger disk, the target is used.
 */
function allServiceAttachments(
  services: readonly ServiceInstance[],
  directory: string,
  attached: readonly Attachment[],
): Attachment[] {
  const paths = services.flatMap(({ name }) => catalogue[name].data?.directories ?? []);
  const others = attachmentsOf(directory, paths).filter(({ source }) => !attached.some((one) => one.source === source));
  const places = others.map((one) =>
    attachmentState(one) === 'attached' ? one : { ...one, path: resolveLinks(one.path) },
  );
  // A link may also lead into another of them, or to the shared directory itself.
  const covered = [directory, ...attached.map(({ path }) => path)];
  return places.filter(
    ({ path }, at) =>
      !isBelow(path, [...covered, ...places.slice(0, at).map((other) => other.path)]) &&
      !places.some((other) => path.startsWith(`${other.path}/`)),
  );
}

/**
 * Records and then attaches the data of the services that a resource is about to start. Returns the services whose configuration xCAT must
 * generate, because it is missing or does not fit this node.
 * @throws Failure `storage-*`, `bind`; system errors.
 */
export async function restoreServiceData(
  resource: string,
  services: readonly ServiceInstance[],
  roleState: RoleState,
  log: Log,
): Promise<ServiceName[]> {
  for (const { name, units } of services) {
    // On a node where it has never run, there would be nothing to attach, and it would write to the node's own disk.
    const missing = catalogue[name].data?.stateDirectories?.[units[0] ?? ''];
    if (missing !== undefined) mkdirSync(missing, { recursive: true, mode: 0o755 });
  }
  const places = serviceAttachments(services, roleState.directory);
  const isOther = ({ path }: Attachment) => !places.some((place) => place.path === path);
  updateState(resource, ({ knowledge = [] }) => ({ knowledge: [...knowledge.filter(isOther), ...places] }));
  const { master = '' } = running.recall(resource)?.site ?? {};
  let asked: Promise<FormerHosts> | undefined;
  const formerHosts = () => {
    asked ??= formerHostsFor(master, roleState);
    return asked;
  };
  const fits = await Promise.all(services.map((service) => restoreOne(service, master, formerHosts, roleState, log)));
  return services.filter((_service, index) => !fits[index]).map(({ name }) => name);
}

async function restoreOne(
  service: ServiceInstance,
  master: string,
  formerHosts: () => Promise<FormerHosts>,
  roleState: RoleState,
  log: Log,
): Promise<boolean> {
  const { directory, deadline } = roleState;
  const { generator } = catalogue[service.name];
  const data = await dataOf(service.name, roleState);
  if (!data) return true;
  const saved = await readDataRecord(roleState, service.name);
  const places = serviceAttachments([service], directory).filter((place) => attachmentState(place) !== 'attached');
  const absent = await filterBySharedKind('absent', places, directory, deadline);
  for (const place of absent) await copyIn(place, directory, deadline);
  const accounts = accountsOf(data);
  const ofSite = await filterBySharedKind(
    'directory',
    attachmentsOf(directory, data.siteDirectories ?? []),
    directory,
    deadline,
  );
  const sources = [...places.filter((place) => !absent.includes(place)), ...ofSite].map(({ source }) => source);
  if (sources.length > 0) await remapOwners(accounts, saved.accounts, sources, roleState, log);
  const unflushed = places.filter(({ source }) => data.unflushed?.some((path) => source === `${directory}${path}`));
  if (unflushed.length > 0) {
    // If the file system or this node does not support chattr, a power cut may lose the last seconds of writes.
    const words = ['/usr/bin/chattr', '-R', '+S', ...unflushed.map(({ source }) => source)];
    await programOnStorage(directory, words, deadline, storageLimitMs).catch((error: unknown) => {
      if (error instanceof Failure) throw error;
    });
  }
  await Promise.all(places.map((place) => attach(place, 'bind', deadline)));
  await createSiteDirectories(data, absent, accounts, roleState);
  const isForHere = generator === undefined || saved.madeFor === configFlavour(service);
  const fitting = isForHere ? await withOwnInterfaces(service.name, saved, data, roleState) : undefined;
  const fits = fitting !== undefined;
  const { namesNode = [] } = data;
  const hosts = namesNode.length > 0 ? await formerHosts() : noFormerHosts;
  const { servers } = hosts;
  const shared = sharedFiles(data);
  const texts = Object.entries(fitting?.files ?? {});
  for (const [path, former] of texts) {
    const text = afterMove(former, hosts, data);
    if (shared.includes(path))
      await onStorage(directory, { op: 'write', path: directory + path, text }, deadline, storageLimitMs);
    else if (readLocalFile(path) !== text) await restoreFile(path, text, accounts);
  }
  for (const path of fits && servers.size > 0 ? shared : []) {
    await editShared(`${directory}${path}`, (text) => afterMove(text, hosts, data), roleState);
  }
  // makedns does not create the directory of its configuration.
  for (const path of data.files ?? [])
    if (namesNode.includes(path)) mkdirSync(dirname(path), { recursive: true, mode: 0o755 });
  for (const path of await discoveryFiles(data, master, servers, roleState)) {
    await editShared(path, (text) => replaceServersInText(text, servers), roleState);
  }
  const single = fitting?.files && { files: Object.fromEntries(texts.filter(([path]) => !shared.includes(path))) };
  const note = fitting ?? saved;
  await writeDataRecord(roleState, service.name, note, { ...note, ...single, accounts });
  return fits;
}

/** Returns the host-specific files that are in shared directories. */
function sharedFiles({ namesNode = [], directories, siteDirectories = [] }: ServiceData): string[] {
  return namesNode.filter((path) => isBelow(path, [...directories, ...siteDirectories]));
}

/**
 * Returns the record with the interfaces renamed to this node's in all affected texts, or undefined if they cannot be matched. The record
 * is saved before any file is written, so that a killed start never renames twice.
 */
async function withOwnInterfaces(
  name: ServiceName,
  saved: ServiceDataRecord,
  data: ServiceData,
  roleState: RoleState,
): Promise<ServiceDataRecord | undefined> {
  const renaming = renamingFor(saved, interfacesHere());
  if (!renaming) return undefined;
  if (renaming.names.size + renaming.added.length === 0) return saved;
  const { directory, deadline } = roleState;
  const files: Record<string, string> = {};
  for (const path of new Set([...Object.keys(saved.files ?? {}), ...sharedFiles(data)])) {
    const text = saved.files?.[path] ?? (await readShared(directory, directory + path, deadline));
    if (text !== null) files[path] = withRenamedInterfaces(text, renaming);
  }
  const renamed = { ...saved, ...renaming.result, files };
  await writeDataRecord(roleState, name, saved, renamed);
  return renamed;
}

/** Creates site directories that exist only on the other node, and so are missing from those `copied` from this node at the first start. */
async function createSiteDirectories(
  { siteDirectories = [] }: ServiceData,
  copied: readonly Attachment[],
  { groups }: Accounts,
  { directory, deadline }: RoleState,
): Promise<void> {
  const inside = attachmentsOf(directory, siteDirectories).filter(({ source }) =>
    isBelow(
      source,
      copied.map((one) => one.source),
    ),
  );
  const [group = 0] = Object.values(groups);
  for (const { source } of await filterBySharedKind('absent', inside, directory, deadline)) {
    await runOnStorage(
      directory,
      ['/usr/bin/install', '--directory', `--group=${group}`, '--mode=0775', '--', source],
      deadline,
    );
  }
}

/** A file that is new on this node gets the service's group, so that the service can read it. */
async function restoreFile(path: string, text: string, { groups }: Accounts): Promise<void> {
  const isNew = !existsSync(path);
  if (isNew) mkdirSync(dirname(path), { recursive: true, mode: 0o755 });
  await replaceFile(path, text, 0o640);
  const [group] = Object.values(groups);
  if (isNew && group !== undefined) chownSync(path, 0, group);
}

/** Records the owners of the directories that the site table names, for a first start on another node. @throws Failure `storage-*`. */
export async function recordInitialOwners(roleState: RoleState): Promise<void> {
  for (const name of serviceNames) {
    const data = await dataOf(name, roleState);
    if (data?.siteDirectories?.length) await writeDataRecord(roleState, name, {}, { accounts: accountsOf(data) });
  }
}

/**
 * Returns the service directories that exist both on the shared directory and on this node. A removal copies them back with the data.
 * @throws Failure `storage-*`.
 */
export async function sharedServiceDirectories(directory: string, deadline: Deadline): Promise<string[]> {
  const paths = Object.values(catalogue).flatMap(({ data }) => existingPaths(data?.directories));
  const places = await filterBySharedKind('directory', attachmentsOf(directory, paths), directory, deadline);
  return places.map(({ path }) => path);
}

/** Returns the attachments whose source on the shared directory is of the given kind. */
async function filterBySharedKind(
  kind: 'absent' | 'directory',
  places: readonly Attachment[],
  directory: string,
  deadline: Deadline,
): Promise<Attachment[]> {
  if (places.length === 0) return [];
  const request = { op: 'kinds', paths: places.map(({ source }) => source) } as const;
  const { kinds } = await onStorage(directory, request, deadline, storageLimitMs);
  return places.filter((_place, index) => kinds[index] === kind);
}

/**
 * Backs up a service's configuration, which may have manual edits, before xCAT regenerates it. `attached` lists the attached service
 * directories. Returns the backup's path on the shared directory, or undefined if there was nothing to back up. @throws Failure
 * `storage-*`.
 */
export async function backUpConfiguration(
  { name }: ServiceInstance,
  attached: readonly Attachment[],
  roleState: RoleState,
): Promise<string | undefined> {
  const { directory, deadline } = roleState;
  const { directories = [], files = [], siteDirectories = [] } = (await dataOf(name, roleState)) ?? {};
  const isOwn = ({ source }: Attachment) => directories.some((path) => source === `${directory}${path}`);
  const own = attached.filter(isOwn).map(({ path }) => path);
  const former = [
    ...own,
    ...existingPaths([...files, ...siteDirectories.filter((path) => !isBelow(path, own)).map((path) => `${path}/`)]),
  ];
  if (former.length === 0) return undefined;
  const time = new Date().toISOString().replace(/[:.]/g, '-');
  const kept = join(recordsDirectory(directory), 'kept', `${name}-${time}`);
  const work = (...words: string[]) => runOnStorage(directory, words, deadline, kept);
  await work('/bin/mkdir', '--parents', '--mode=0700', '--', kept);
  // A chroot of dhcpd, as on SUSE, has /proc mounted in it.
  await work('/bin/cp', '--archive', '--one-file-system', '--parents', '--', ...former, kept);
  return kept;
}

async function runOnStorage(directory: string, words: string[], deadline: Deadline, place = directory): Promise<void> {
  const { code, stderr } = await programOnStorage(directory, words, deadline, storageLimitMs);
  if (code !== 0) throw new Failure('storage-error', `${place}: ${errorLine(stderr)}`);
}

/**
 * Records that a service has a configuration for this node. `edit` changes the saved texts of single files. @throws Failure `storage-*`.
 */
export async function recordGenerated(
  service: ServiceInstance,
  roleState: RoleState,
  edit = (text: string): string => text,
): Promise<void> {
  const data = await dataOf(service.name, roleState);
  if (!data) return;
  const note = await readDataRecord(roleState, service.name);
  const files = Object.fromEntries(Object.entries(filesOf(data)).map(([path, text]) => [path, edit(text)]));
  const interfaces = await interfacesIn(files, data, roleState);
  await writeDataRecord(roleState, service.name, note, {
    madeFor: configFlavour(service),
    ...interfaces,
    accounts: accountsOf(data),
    files,
  });
}

async function interfacesIn(
  files: Readonly<Record<string, string>>,
  data: ServiceData,
  { directory, deadline }: RoleState,
): Promise<ConfiguredInterfaces> {
  const shared = await Promise.all(
    existingPaths(sharedFiles(data)).map((path) => readShared(directory, path, deadline)),
  );
  return configuredInterfaces([...Object.values(files), ...shared.map((text) => text ?? '')], interfacesHere());
}

/** For a set-up that is rolled back. @throws Failure `storage-*`. */
export async function dropDataRecords(roleState: RoleState): Promise<void> {
  for (const name of serviceNames.filter((each) => catalogue[each].data)) await roleState.remove(`service-${name}`);
}

/** Returns the unit that xCAT generated a service's configuration for, if any. @throws Failure `storage-*`. */
export async function configuredUnit(name: ServiceName, roleState: RoleState): Promise<string | undefined> {
  return (await readDataRecord(roleState, name)).madeFor?.split(' ')[0];
}

/**
 * Saves the individual configuration files of services whose configuration xCAT has generated. @throws Failure `storage-*`; system errors.
 */
export async function saveServiceFiles(names: readonly ServiceName[], roleState: RoleState): Promise<void> {
  for (const name of names) {
    const data = await dataOf(name, roleState);
    if (!data || existingPaths(data.files).length === 0) continue;
    const note = await readDataRecord(roleState, name);
    // A file is empty for a moment while xCAT rewrites it.
    const texts = Object.entries(filesOf(data)).map(([path, text]) => [path, text || (note.files?.[path] ?? '')]);
    const files = Object.fromEntries(texts);
    if (note.madeFor === undefined || JSON.stringify(files) === JSON.stringify(note.files)) continue;
    await writeDataRecord(roleState, name, note, { ...note, ...(await interfacesIn(files, data, roleState)), files });
  }
}

/**
 * Copies the data of stopped services to the shared directory if they ran on the local disk, as under an earlier release. Directories in
 * `attached` are already there. @throws Failure `storage-*`; system errors.
 */
export async function saveServiceDirectories(
  services: readonly ServiceInstance[],
  attached: readonly Attachment[],
  roleState: RoleState,
): Promise<void> {
  const { directory, deadline } = roleState;
  for (const service of services) {
    const left = serviceAttachments([service], directory, attached);
    for (const place of left) await copyIn(place, directory, deadline);
    if (left.length > 0 && service.outdated === undefined) await recordGenerated(service, roleState);
  }
}

/** Detaches the directories of services from the shared data. @throws Failure `path-busy`. */
export async function detachServiceData(
  services: readonly ServiceInstance[],
  attached: readonly Attachment[],
  directory: string | undefined,
  deadline: Deadline,
  log: Log,
): Promise<void> {
  const unknown = directory === undefined ? [] : allServiceAttachments(services, directory, attached);
  const bound = [...attached, ...unknown].filter((one) => attachmentState(one) === 'attached');
  await Promise.all(bound.map((one) => detach(one, deadline, log.warning)));
}

/** Identifies the daemon and directory layout that a configuration is for. It does not fit a node where these differ. */
function configFlavour({ name, units }: ServiceInstance): string {
  return [units[0], existingPaths(catalogue[name].data?.directories)[0]].join(' ');
}

function existingPaths(paths: readonly string[] = []): string[] {
  return paths.filter((path) => existsSync(path));
}

function filesOf({ files }: ServiceData): Record<string, string> {
  return Object.fromEntries(existingPaths(files).map((path) => [path, readLocalFile(path) ?? '']));
}

function accountsOf({ accounts }: ServiceData): Accounts {
  const { users, groups } = localAccounts();
  const among = (numbers: Readonly<Record<string, number>>) =>
    Object.fromEntries(Object.entries(numbers).filter(([name]) => accounts.includes(name)));
  return { users: among(users), groups: among(groups) };
}

/**
 * Files store numeric UIDs and GIDs, and an account may have a different one on this node. Changes the owners while the service is stopped.
 */
async function remapOwners(
  own: Accounts,
  before: Accounts | undefined,
  sources: readonly string[],
  { directory, deadline }: RoleState,
  log: Log,
): Promise<void> {
  for (const kind of ['users', 'groups'] as const) {
    const sign = kind === 'users' ? '' : ':';
    for (const [name, number] of Object.entries(own[kind])) {
      const former = before?.[kind][name];
      if (former === undefined || former === number) continue;
      log.info(`${sources.join(', ')}: changing the owner from id ${former} to ${name} (${number} on this node)`);
      const change = [`--from=${sign}${former}`, `${sign}${number}`];
      const words = ['/bin/chown', '--recursive', '--no-dereference', ...change, '--', ...sources];
      await runOnStorage(directory, words, deadline);
    }
  }
}

async function readDataRecord(roleState: RoleState, name: ServiceName): Promise<ServiceDataRecord> {
  return ((await roleState.read(`service-${name}`)) ?? {}) as ServiceDataRecord;
}

async function writeDataRecord(
  roleState: RoleState,
  name: ServiceName,
  before: ServiceDataRecord,
  note: ServiceDataRecord,
): Promise<void> {
  if (JSON.stringify(before) !== JSON.stringify(note)) await roleState.write(`service-${name}`, note);
}
