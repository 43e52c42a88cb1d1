import { existsSync, lstatSync } from 'node:fs';
import { type Accounts, localAccounts } from '../../../host/accounts';
import { uptimeSeconds } from '../../../host/clock';
import { readLocalFile } from '../../../host/files/local-file';
import { isBelow } from '../../../host/files/paths';
import { dataSetInUse } from '../../../xcat/attached-data';
import { readSavedSite } from '../../saved-state/saved-site';
import type { SavedState } from '../../saved-state/saved-state';
import { catalogue, type ServiceName, serviceNames } from '../catalogue';
import { type ConfiguredInterfaces, configuredInterfaces, localInterfaces } from '../dhcp/interface-names';
import type { ServiceInstance } from '../selection';
import type { ServiceData } from '../service';

/** The move of one account's files to another UID or GID. */
export interface OwnerChange {
  readonly kind: keyof Accounts;
  readonly account: string;
  readonly from: number;
  readonly to: number;
}

/** What is saved in the saved state about the data of a service. */
export interface ServiceDataRecord extends ConfiguredInterfaces {
  /** The `configVariantId` that xCAT generated the configuration for. Undefined if it has not been generated yet. */
  readonly madeFor?: string;
  /** The UIDs and GIDs that own the files in the directories. */
  readonly accounts?: Accounts;
  /** A change of owners that may be incomplete. `accounts` is as it was before that change. */
  readonly ownerChange?: OwnerChange | undefined;
  /** The texts of single files, by path. */
  readonly files?: Readonly<Record<string, string>>;
}

/** Returns a service's data paths, with the site table's overrides. @throws Failure `storage-*`. */
export async function serviceDataPaths(name: ServiceName, savedState: SavedState): Promise<ServiceData | undefined> {
  const { data, dataAt } = catalogue[name];
  return data && { ...data, ...dataAt?.(await readSavedSite(savedState)) };
}

export async function readDataRecord(savedState: SavedState, name: ServiceName): Promise<ServiceDataRecord> {
  return ((await savedState.read(`service-${name}`)) ?? {}) as ServiceDataRecord;
}

export function writeDataRecord(savedState: SavedState, name: ServiceName, record: ServiceDataRecord): Promise<void> {
  return savedState.write(`service-${name}`, record);
}

/** For a set-up that is rolled back. @throws Failure `storage-*`. */
export async function dropDataRecords(savedState: SavedState): Promise<void> {
  for (const name of serviceNames)
    for (const kind of ['service', 'accepted', 'failed', 'kept']) await savedState.remove(`${kind}-${name}`);
}

/** Returns the unit that xCAT generated a service's configuration for, if any. @throws Failure `storage-*`. */
export async function configuredUnit(name: ServiceName, savedState: SavedState): Promise<string | undefined> {
  return (await readDataRecord(savedState, name)).madeFor?.split(' ')[0];
}

/** Records the owners of the directories that the site table names, for a first start on another node. @throws Failure `storage-*`. */
export async function recordInitialOwners(savedState: SavedState): Promise<void> {
  for (const name of serviceNames) {
    const data = await serviceDataPaths(name, savedState);
    if (data?.siteDirectories?.length) await writeDataRecord(savedState, name, { accounts: serviceAccounts(data) });
  }
}

/**
 * Records that a service has a configuration for this node. `edit` changes the saved texts of single files. @throws Failure `storage-*`.
 */
export async function markConfigured(
  service: ServiceInstance,
  savedState: SavedState,
  edit = (text: string): string => text,
): Promise<void> {
  const data = await serviceDataPaths(service.name, savedState);
  if (!data) return;
  const files = Object.fromEntries(Object.entries(filesOf(data)).map(([path, text]) => [path, edit(text)]));
  const interfaces = await interfacesIn(files, data, savedState);
  await writeDataRecord(savedState, service.name, {
    madeFor: configVariantId(service),
    ...interfaces,
    accounts: serviceAccounts(data),
    files,
  });
}

/**
 * Saves the individual configuration files of services whose configuration xCAT has generated, and the interfaces of DHCP.
 * @throws Failure `storage-*`; system errors.
 */
export async function saveServiceFiles(names: readonly ServiceName[], savedState: SavedState): Promise<void> {
  for (const name of names) {
    const data = await serviceDataPaths(name, savedState);
    // Kea names its interfaces only in a shared file.
    const hasInterfaces = name === 'dhcpd';
    if (!data || (!hasInterfaces && existingPaths(data.files).length === 0)) continue;
    const note = await readDataRecord(savedState, name);
    // A file is empty for a moment while xCAT rewrites it.
    const texts = Object.entries(filesOf(data)).map(([path, text]) => [path, text || (note.files?.[path] ?? '')]);
    const files = Object.fromEntries(texts);
    const areChanged = texts.length > 0 && JSON.stringify(files) !== JSON.stringify(note.files);
    if (note.madeFor === undefined || !(areChanged || hasInterfaces)) continue;
    const named = await interfacesIn(files, data, savedState);
    // An interface that has only lost its link or address must keep its recorded network.
    if (areChanged || named.interfaces?.some((nic) => !note.interfaces?.includes(nic)))
      await writeDataRecord(savedState, name, { ...note, ...named, files });
  }
}

/**
 * Whether a single file of a service was changed since this node got the shared data, and differs from the saved text that a start is about
 * to restore. An older file merely dates from when the node was last active. @throws Failure `storage-*`; system errors.
 */
export async function hasFilesEditedHere(name: ServiceName, savedState: SavedState): Promise<boolean> {
  const since = dataSetInUse()?.since;
  if (since === undefined) return false;
  const attachedAt = Date.now() - 1000 * (uptimeSeconds() - since);
  const isRecent = (path: string) => (lstatSync(path, { throwIfNoEntry: false })?.ctimeMs ?? 0) > attachedAt;
  const recent = catalogue[name].data?.files?.filter(isRecent) ?? [];
  if (recent.length === 0) return false;
  const { files = {} } = await readDataRecord(savedState, name);
  return recent.some((path) => path in files && files[path] !== readLocalFile(path));
}

async function interfacesIn(
  files: Readonly<Record<string, string>>,
  data: ServiceData,
  { storage }: SavedState,
): Promise<ConfiguredInterfaces> {
  const shared = await Promise.all(existingPaths(hostSpecificFiles(data)).map((path) => storage.read(path)));
  return configuredInterfaces([...Object.values(files), ...shared.map((text) => text ?? '')], localInterfaces());
}

/** Identifies the daemon and directory layout that a configuration is for. It does not fit a node where these differ. */
export function configVariantId({ name, units }: ServiceInstance): string {
  return [units[0], existingPaths(catalogue[name].data?.directories)[0]].join(' ');
}

/** Returns the host-specific files that are in shared directories. */
export function hostSpecificFiles({ namesNode = [], directories, siteDirectories = [] }: ServiceData): string[] {
  return namesNode.filter((path) => isBelow(path, [...directories, ...siteDirectories]));
}

export function existingPaths(paths: readonly string[] = []): string[] {
  return paths.filter((path) => existsSync(path));
}

function filesOf({ files }: ServiceData): Record<string, string> {
  return Object.fromEntries(existingPaths(files).map((path) => [path, readLocalFile(path) ?? '']));
}

export function serviceAccounts({ accounts }: ServiceData): Accounts {
  const { users, groups } = localAccounts();
  const among = (numbers: Readonly<Record<string, number>>) =>
    Object.fromEntries(Object.entries(numbers).filter(([name]) => accounts.includes(name)));
  return { users: among(users), groups: among(groups) };
}
