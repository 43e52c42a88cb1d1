import { chownSync, existsSync, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { type Accounts, localAccounts } from '../../../host/accounts';
import { installFile } from '../../../host/files/atomic-file';
import { readLocalFile } from '../../../host/files/local-file';
import { isBelow } from '../../../host/files/paths';
import { attachPath } from '../../../host/storage/attach-detach';
import { copyToShared } from '../../../host/storage/copy-to-shared';
import { type SharedPath, sharedPathState } from '../../../host/storage/shared-path';
import { Failure } from '../../../ocf/failure';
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
import { filterBySourceType, runOnStorage, serviceSharedPaths } from './directories';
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
  let asked: Promise<PeerReplacements> | undefined;
  const formerHosts = () => {
    asked ??= peerReplacements(master, savedState);
    return asked;
  };
  const fits = await Promise.all(services.map((service) => restoreOne(service, master, formerHosts, savedState, log)));
  return toServiceNames(services.filter((_service, index) => !fits[index]));
}

async function restoreOne(
  service: ServiceInstance,
  master: string,
  formerHosts: () => Promise<PeerReplacements>,
  savedState: SavedState,
  log: Log,
): Promise<boolean> {
  const { directory, deadline, storage } = savedState;
  const { generator } = catalogue[service.name];
  const data = await serviceDataPaths(service.name, savedState);
  if (!data) return true;
  const places = serviceSharedPaths([service], directory).filter((place) => sharedPathState(place) !== 'attached');
  const absent = await filterBySourceType('absent', places, storage);
  for (const place of absent) await copyToShared(place, directory, deadline);
  const accounts = serviceAccounts(data);
  const named = toSharedPaths(directory, data.siteDirectories ?? []);
  const ofSite = await filterBySourceType('directory', named, storage);
  const sources = [...places.filter((place) => !absent.includes(place)), ...ofSite].map(({ source }) => source);
  const saved = await remapOwners(service.name, accounts, sources, savedState, log);
  const unflushed = places.filter(({ source }) => data.unflushed?.some((path) => source === `${directory}${path}`));
  if (unflushed.length > 0) {
    // If the file system or this node does not support chattr, a power cut may lose the last seconds of writes.
    const words = ['/usr/bin/chattr', '-R', '+S', ...unflushed.map(({ source }) => source)];
    await storage.run(words).catch((error: unknown) => {
      if (error instanceof Failure) throw error;
    });
  }
  await Promise.all(places.map((place) => attachPath(place, 'bind', deadline)));
  await createSiteDirectories(named, absent, accounts, savedState);
  const isForHere = generator === undefined || saved.madeFor === configVariantId(service);
  const fitting = isForHere ? await withOwnInterfaces(service.name, saved, data, savedState) : undefined;
  const fits = fitting !== undefined;
  const { namesNode = [] } = data;
  const hosts = namesNode.length > 0 ? await formerHosts() : noPeerReplacements;
  const { servers } = hosts;
  const shared = hostSpecificFiles(data);
  const texts = Object.entries(fitting?.files ?? {});
  const moved = (path: string, text: string) =>
    readdressIfValid({ path, text }, hosts, service.name, { deadline, log });
  for (const [path, former] of texts) {
    const text = await moved(path, former);
    if (shared.includes(path)) await storage.write(directory + path, text);
    else if (readLocalFile(path) !== text) await restoreFile(path, text, accounts);
  }
  for (const path of fits && servers.size > 0 ? shared : []) {
    await editSharedFile(`${directory}${path}`, (text) => moved(path, text), savedState);
  }
  // makedns does not create the directory of its configuration.
  for (const path of data.files ?? [])
    if (namesNode.includes(path)) mkdirSync(dirname(path), { recursive: true, mode: 0o755 });
  for (const path of await staleDiscoveryFiles(data, master, servers, savedState)) {
    await editSharedFile(path, (text) => replaceServersInText(text, servers), savedState);
  }
  const single = fitting?.files && { files: Object.fromEntries(texts.filter(([path]) => !shared.includes(path))) };
  const note = fitting ?? saved;
  const updated = { ...note, ...single, accounts, ownerChange: undefined };
  // Spares a takeover the read with which a write begins.
  if (JSON.stringify(updated) !== JSON.stringify(note)) await writeDataRecord(savedState, service.name, updated);
  const mark = generator?.unfinishedMark;
  return fits && !(mark && (await storage.read(mark)) === '');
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
  { groups }: Accounts,
  { storage }: SavedState,
): Promise<void> {
  const sources = copied.map(({ source }) => source);
  const inside = named.filter(({ source }) => isBelow(source, sources));
  const [group = 0] = Object.values(groups);
  const create = ['/usr/bin/install', '--directory', `--group=${group}`, '--mode=0775', '--'];
  for (const { source } of await filterBySourceType('absent', inside, storage))
    await runOnStorage(storage, [...create, source]);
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
    const sign = kind === 'users' ? '' : ':';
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
