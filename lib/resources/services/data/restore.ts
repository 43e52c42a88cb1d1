import { chownSync, existsSync, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { type Accounts, localAccounts } from '../../../host/accounts';
import { installFile } from '../../../host/files/atomic-file';
import { readLocalFile } from '../../../host/files/local-file';
import { isBelow } from '../../../host/files/paths';
import { errorLine } from '../../../host/programs/error-line';
import { unitProcesses } from '../../../host/programs/unit-processes';
import { stopUnit } from '../../../host/programs/units';
import { attachPath } from '../../../host/storage/attach-detach';
import { copyToShared } from '../../../host/storage/copy-to-shared';
import { isNfs, readMounts, resolveMount } from '../../../host/storage/mounts';
import { type SharedPath, sharedPathState } from '../../../host/storage/shared-path';
import { errorText, Failure } from '../../../ocf/failure';
import type { Log } from '../../../ocf/log';
import type { SiteTable } from '../../../xcat/client';
import { toSharedPaths } from '../../../xcat/layout';
import { replaceServersInText } from '../../../xcat/references/replace-servers';
import type { SavedState } from '../../saved-state/saved-state';
import { catalogue, type ServiceName } from '../catalogue';
import { interfacesAfterRenaming, localInterfaces, nicRenaming, renameInterfaces } from '../dhcp/interface-names';
import { type ServiceInstance, toServiceNames } from '../selection';
import type { ServiceData } from '../service';
import { recordServicePaths } from '../started-services';
import { createWithGroup, filterBySourceType, runOnStorage, serviceSharedPaths } from './directories';
import {
  editSharedFile,
  noPeerReplacements,
  type PeerReplacements,
  peerReplacements,
  readdressIfValid,
  staleDiscoveryFiles,
} from './peer-addresses';
import {
  configVariantId,
  hostSpecificFiles,
  type OwnerChange,
  readDataRecord,
  type ServiceDataRecord,
  serviceAccounts,
  serviceDataPaths,
  writeDataRecord,
} from './record';

/** How long a daemon that has the host's own files may take to stop, ms. */
export const stopLimitMs = 20_000;

/**
 * Records and then attaches the data of the services that a resource is about to start. Returns those whose configuration xCAT must
 * generate, because it is missing, unfinished, or does not fit this node.
 * @throws Failure `storage-*`, `bind`; system errors.
 */
export async function restoreServiceData(
  resource: string,
  services: readonly ServiceInstance[],
  { master }: SiteTable,
  savedState: SavedState,
  log: Log,
): Promise<ServiceName[]> {
  for (const { name, units } of services) {
    // On a node where it has never run, there would be nothing to attach, and it would write to the node's own disk.
    const missing = catalogue[name].data?.stateDirectories?.[units[0] ?? ''];
    if (missing !== undefined) mkdirSync(missing, { recursive: true, mode: 0o755 });
  }
  recordServicePaths(resource, serviceSharedPaths(services, savedState.directory));
  let replacements: Promise<PeerReplacements> | undefined;
  const formerHosts = () => {
    replacements ??= peerReplacements(master, savedState);
    return replacements;
  };
  const context: RestoreContext = { master, formerHosts, savedState, log };
  const isConfigured = await Promise.all(services.map((service) => restoreService(service, context)));
  return toServiceNames(services.filter((_service, index) => !isConfigured[index]));
}

interface RestoreContext {
  /** The value of site.master. */
  readonly master: string;
  /** Finds what replaces the other hosts' addresses, once for all services. */
  readonly formerHosts: () => Promise<PeerReplacements>;
  readonly savedState: SavedState;
  readonly log: Log;
}

/** Returns whether the service can start on the configuration that it has now. */
async function restoreService(service: ServiceInstance, context: RestoreContext): Promise<boolean> {
  const { master, formerHosts, savedState } = context;
  const { name } = service;
  const { generator } = catalogue[name];
  const data = await serviceDataPaths(name, savedState);
  if (!data) return true;

  const { saved, accounts, hasAttached } = await attachDirectories(service, data, context);

  const isSameVariant = generator === undefined || saved.madeFor === configVariantId(service);
  const adapted = isSameVariant ? await withOwnInterfaces(name, saved, data, savedState) : undefined;
  const { namesNode = [], files = [] } = data;
  const hosts = namesNode.length > 0 ? await formerHosts() : noPeerReplacements;
  const sharedFiles = hostSpecificFiles(data);
  if (adapted) await restoreConfigFiles({ name, record: adapted, sharedFiles, accounts }, hosts, context);

  // An xCAT command or an administrator may have started it just before its directories were attached.
  const early = hasAttached ? service.units.filter((unit) => unitProcesses(unit).length > 0) : [];
  for (const unit of early) await stopUnit(unit, savedState.deadline, stopLimitMs);

  // makedns does not create the directory of its configuration.
  for (const path of files.filter((file) => namesNode.includes(file)))
    mkdirSync(dirname(path), { recursive: true, mode: 0o755 });
  for (const path of await staleDiscoveryFiles(data, master, hosts.servers, savedState))
    await editSharedFile(path, (text) => replaceServersInText(text, hosts.servers), savedState);

  const stored = adapted ?? saved;
  const kept = adapted ? withoutFiles(adapted, sharedFiles) : saved;
  const updated = { ...kept, accounts, ownerChange: undefined };
  // A write begins by reading the record again, which would slow every takeover.
  if (JSON.stringify(updated) !== JSON.stringify(stored)) await writeDataRecord(savedState, name, updated);

  if (!adapted) return false;
  const mark = generator?.unfinishedMark;
  const isUnfinished = mark && (await savedState.storage.read(mark)) === '';
  return !isUnfinished;
}

/**
 * Attaches a service's directories, after copying those that are not shared yet and giving the others this node's owners. Returns the
 * service's record as it is stored, its accounts on this node, and whether there was anything to attach.
 */
async function attachDirectories(
  service: ServiceInstance,
  data: ServiceData,
  { savedState, log }: RestoreContext,
): Promise<{ readonly saved: ServiceDataRecord; readonly accounts: Accounts; readonly hasAttached: boolean }> {
  const { directory, deadline, storage } = savedState;
  const places = serviceSharedPaths([service], directory).filter((place) => sharedPathState(place) !== 'attached');
  const absent = await filterBySourceType('absent', places, storage);
  for (const place of absent) await copyToShared(place, directory, deadline);

  const accounts = serviceAccounts(data);
  const siteDirectories = toSharedPaths(directory, data.siteDirectories ?? []);
  const alreadyShared = [
    ...places.filter((place) => !absent.includes(place)),
    ...(await filterBySourceType('directory', siteDirectories, storage)),
  ];
  const sources = alreadyShared.map(({ source }) => source);
  const saved = await remapOwners(service.name, accounts, sources, savedState, log);

  await makeWritesSynchronous(places, data, savedState, log);
  await Promise.all(places.map((place) => attachPath(place, 'bind', deadline)));
  await createSiteDirectories(siteDirectories, absent, accounts, savedState);
  return { saved, accounts, hasAttached: places.length > 0 };
}

/** For the directories whose files the service does not flush. Where chattr fails, a power cut may lose the last seconds of writes. */
async function makeWritesSynchronous(
  places: readonly SharedPath[],
  data: ServiceData,
  { directory, storage }: SavedState,
  log: Log,
): Promise<void> {
  const unflushed = places.filter(({ source }) => data.unflushed?.some((path) => source === `${directory}${path}`));
  if (unflushed.length === 0) return;
  const sources = unflushed.map(({ source }) => source);
  // chattr -R would fail for each symbolic link or socket.
  const find = ['/usr/bin/find', ...sources, '(', '-type', 'f', '-o', '-type', 'd', ')'];
  const { code, stderr } = await storage
    .run([...find, '-exec', '/usr/bin/chattr', '+S', '{}', '+'])
    .catch((error: unknown) => {
      if (error instanceof Failure) throw error;
      return { code: 1, stderr: errorText(error) };
    });
  // NFS has no such attribute. There, the mount option `sync` decides.
  if (code === 0 || isNfs(resolveMount(readMounts(), directory)?.type)) return;
  const cause = errorLine(stderr) || 'no error message';
  log.warning(`chattr +S failed (${cause}): a power cut may lose the last seconds of writes to ${sources.join(', ')}`);
}

/** A service's configuration, with the names of this node's interfaces. */
interface AdaptedConfig {
  readonly name: ServiceName;
  readonly record: ServiceDataRecord;
  /** The files that name a host and are in a shared directory. The record's other files belong on this node's own disk. */
  readonly sharedFiles: readonly string[];
  readonly accounts: Accounts;
}

/** Writes the files in a service's record, and replaces the other hosts' addresses in them and in its shared files. */
async function restoreConfigFiles(
  { name, record, sharedFiles, accounts }: AdaptedConfig,
  hosts: PeerReplacements,
  { savedState, log }: RestoreContext,
): Promise<void> {
  const { directory, deadline, storage } = savedState;
  const readdress = (path: string, text: string) => readdressIfValid({ path, text }, hosts, name, { deadline, log });
  for (const [path, savedText] of Object.entries(record.files ?? {})) {
    const text = await readdress(path, savedText);
    if (sharedFiles.includes(path)) await storage.write(directory + path, text);
    else if (readLocalFile(path) !== text) await restoreFile(path, text, accounts);
  }
  if (hosts.servers.size === 0) return;
  for (const path of sharedFiles) await editSharedFile(directory + path, (text) => readdress(path, text), savedState);
}

function withoutFiles(record: ServiceDataRecord, paths: readonly string[]): ServiceDataRecord {
  if (!record.files) return record;
  const others = Object.entries(record.files).filter(([path]) => !paths.includes(path));
  return { ...record, files: Object.fromEntries(others) };
}

/**
 * Returns the record with the interfaces renamed to this node's in all affected texts, or undefined if they cannot be matched. The record
 * is saved before any file is written, so that a killed start never renames twice.
 */
async function withOwnInterfaces(
  name: ServiceName,
  saved: ServiceDataRecord,
  data: ServiceData,
  savedState: SavedState,
): Promise<ServiceDataRecord | undefined> {
  const renaming = nicRenaming(saved, localInterfaces());
  if (!renaming) return undefined;
  if (renaming.names.size + renaming.added.length === 0) return saved;
  const { directory, storage } = savedState;
  const texts = new Map<string, string>();
  for (const path of new Set([...Object.keys(saved.files ?? {}), ...hostSpecificFiles(data)])) {
    const text = saved.files?.[path] ?? (await storage.read(directory + path));
    if (text !== null) texts.set(path, text);
  }
  const files = Object.fromEntries([...texts].map(([path, text]) => [path, renameInterfaces(text, renaming)]));
  const renamed = { ...saved, ...interfacesAfterRenaming([...texts.values()], renaming), files };
  await writeDataRecord(savedState, name, renamed);
  return renamed;
}

/** Creates site directories that exist only on the other node, and so are missing from those `copied` from this node at the first start. */
async function createSiteDirectories(
  named: readonly SharedPath[],
  copied: readonly SharedPath[],
  accounts: Accounts,
  { storage }: SavedState,
): Promise<void> {
  const sources = copied.map(({ source }) => source);
  const inside = named.filter(({ source }) => isBelow(source, sources));
  const absent = await filterBySourceType('absent', inside, storage);
  // In sorted order, a parent comes before its children.
  for (const path of absent.map(({ source }) => source).sort())
    await createWithGroup('directory', path, accounts, storage);
}

/** A file that is new on this node gets the service's group, so that the service can read it. */
export async function restoreFile(path: string, text: string, { groups }: Accounts): Promise<void> {
  const isNew = !existsSync(path);
  await installFile(path, text, 0o640);
  const [group] = Object.values(groups);
  if (isNew && group !== undefined) chownSync(path, 0, group);
}

/** Spare ids are counted down from here: above the ids of ordinary accounts, and valid in a user namespace. */
const highestSpareId = 64_999;

/**
 * Files store numeric UIDs and GIDs, and an account may have a different one on this node. Gives the files below `sources` the ids in
 * `own`, while the service is stopped. Each change is recorded before it begins, so that the next start on any node can complete it.
 * Returns the service's record as it is stored; the caller replaces its `accounts` and `ownerChange`. @throws Failure `storage-*`.
 */
async function remapOwners(
  name: ServiceName,
  own: Accounts,
  sources: readonly string[],
  savedState: SavedState,
  log: Log,
): Promise<ServiceDataRecord> {
  let record = await readDataRecord(savedState, name);
  let ids = record.accounts;
  if (!ids || sources.length === 0) return record;
  const { ownerChange: begun } = record;
  // An earlier release may have changed the owners since, and kept the entry.
  let change = begun && ids[begun.kind][begun.account] === begun.from ? begun : nextChange(ids, own);
  while (change) {
    const { kind, account, from, to } = change;
    record = { ...record, accounts: ids, ownerChange: change };
    await writeDataRecord(savedState, name, record);
    log.info(
      `${sources.join(', ')}: changing the files of ${account} from ${kind === 'users' ? 'UID' : 'GID'} ${from} to ${to}`,
    );
    const sign = kind === 'users' ? '+' : ':+';
    const words = ['/bin/chown', '--recursive', '--no-dereference', `--from=${sign}${from}`, `${sign}${to}`, '--'];
    await runOnStorage(savedState.storage, [...words, ...sources]);
    ids = { ...ids, [kind]: { ...ids[kind], [account]: to } } as Accounts;
    change = nextChange(ids, own);
  }
  return record;
}

/** Never moves files to an id that another account has yet to leave. Where ids are swapped, one account moves to a spare id first. */
function nextChange(ids: Accounts, own: Accounts): OwnerChange | undefined {
  for (const kind of ['users', 'groups'] as const) {
    const needed = Object.entries(own[kind]).flatMap(([account, to]) => {
      const from = ids[kind][account];
      return from === undefined || from === to ? [] : [{ kind, account, from, to }];
    });
    const [first] = needed;
    if (!first) continue;
    const unblocked = needed.find(({ to }) => !needed.some(({ from }) => from === to));
    return unblocked ?? { ...first, to: spareId([ids[kind], localAccounts()[kind]].flatMap(Object.values)) };
  }
  return undefined;
}

function spareId(taken: readonly number[]): number {
  let id = highestSpareId;
  while (taken.includes(id)) id--;
  return id;
}
